/**
 * Searches instances and incidents by conditions on named fields, for the Camunda APIs, whose clients compose their queries.
 *
 * C1 Roots and called instances are searched alike, ended ones too.
 * C2 Times are compared and ordered in whole milliseconds, as they are shown.
 * C3 Null comes last in either direction, and the id settles every tie.
 */
import type { Knex } from 'knex';
import { isUuid } from '../../../base/new-id.ts';
import type { Database } from '../driver/database.ts';
import { opening } from '../encryption/open-rows.ts';
import { instancesAndCalls } from './called-instances.ts';
import { HAS_BUSINESS_KEY } from './compat-instances.ts';
import type { IncidentRow } from './incidents.ts';
import { runComposed } from './list.ts';
import type { Scoped } from './scope.ts';

export type Cell = string | number | boolean | Date | null;

export type Condition<Field extends string = string> = { readonly field: Field } & (
  | { readonly operator: 'in' | 'notIn'; readonly value: readonly Cell[] }
  | { readonly operator: '<' | '<=' | '>' | '>='; readonly value: Date }
  | { readonly operator: 'exists'; readonly value: boolean }
);

export interface Order<Field extends string = string> {
  readonly field: Field;
  readonly isDescending: boolean;
}

export interface RowSearch extends Scoped {
  readonly conditions: readonly Condition[];
  readonly orders: readonly Order[];
  /** The search begins after the row with these values, which are one for each order and then its id. */
  readonly after?: readonly Cell[] | undefined;
}

export interface FoundInstance {
  readonly id: string;
  /** This equals `id` for an instance. It differs in rows that extend this type, such as incidents. */
  readonly instanceId: string;
  readonly rootId: string;
  readonly callId: number;
  readonly parentId: string | null;
  /** The id of the call activity that started this instance, or null for a root instance. */
  readonly callElementId: string | null;
  readonly tenant: string;
  readonly deploymentId: string;
  readonly processId: string;
  /** The business key with which the instance was started. */
  readonly businessKey: string | null;
  /** The outcome `interrupted` means that a called instance was terminated without its root being cancelled. */
  readonly outcome: 'active' | 'completed' | 'cancelled' | 'interrupted';
  readonly startedAt: Date;
  readonly endedAt: Date | null;
  readonly durationMs: number | null;
  readonly hasIncident: boolean;
}

export interface FoundIncident
  extends FoundInstance, Pick<IncidentRow, 'kind' | 'elementId' | 'subjectId' | 'code' | 'message'> {
  readonly raisedAt: Date;
  readonly resolvedAt: Date | null;
  /** The idempotency key of the incident's task or delivery, or null once that is deleted. */
  readonly idempotencyKey: string | null;
}

/** Search fields that support only the operator `in`, and are not returned in the rows. */
export type InstanceRelation =
  | 'definition'
  | 'within'
  | 'childId'
  | 'liveChildId'
  | 'isLeaf'
  | 'currentBusinessKey'
  | 'mayHaveJobs';

type Column = readonly [sql: string, type: 'uuid' | 'text' | 'bigint' | 'boolean' | 'timestamptz'];

const OUTCOME = `CASE
  WHEN instance.ended_at IS NULL THEN 'active'
  WHEN instance.status = 'completed' THEN 'completed'
  ELSE (
    SELECT CASE
      WHEN r.status = 'terminated' AND r.is_terminated_by_model IS NULL AND r.ended_at = instance.ended_at THEN 'cancelled'
      WHEN instance.call_id = 0 THEN 'completed'
      ELSE 'interrupted' END
    FROM instance AS r
    WHERE r.id = instance.root_id) END`;

/** A root counts the incidents of its called instances too. A called instance counts its own, and any failure, which stops all. */
const HAS_INCIDENT = `EXISTS (
  SELECT FROM incident AS i
  WHERE i.instance_id = instance.root_id AND i.resolved_at IS NULL
    AND (instance.call_id IN (0, i.call_id) OR (i.kind = 'instance-failed' AND instance.ended_at IS NULL)))`;

const inMs = (time: string): string => `date_trunc('milliseconds', ${time})`;

const INSTANCE = {
  id: ['instance.id', 'uuid'],
  instanceId: ['instance.id', 'uuid'],
  rootId: ['instance.root_id', 'uuid'],
  callId: ['instance.call_id', 'bigint'],
  parentId: ['instance.parent_id', 'uuid'],
  callElementId: ['instance.element_id', 'text'],
  tenant: ['instance.tenant', 'text'],
  deploymentId: ['instance.deployment_id', 'text'],
  processId: ['instance.process_id', 'text'],
  businessKey: ['instance.business_key', 'text'],
  outcome: [OUTCOME, 'text'],
  startedAt: ['instance.created_at', 'timestamptz'],
  endedAt: ['instance.ended_at', 'timestamptz'],
  durationMs: [
    `(extract(epoch FROM ${inMs('instance.ended_at')} - ${inMs('instance.created_at')}) * 1000)::bigint`,
    'bigint',
  ],
  hasIncident: [HAS_INCIDENT, 'boolean'],
} as const satisfies Record<keyof FoundInstance, Column>;

const INCIDENT = {
  ...INSTANCE,
  id: ['incident.id', 'uuid'],
  kind: ['incident.kind', 'text'],
  elementId: ['incident.element_id', 'text'],
  subjectId: ['incident.subject_id', 'uuid'],
  code: ['incident.code', 'text'],
  message: ['incident.message', 'text'],
  raisedAt: ['incident.created_at', 'timestamptz'],
  resolvedAt: ['incident.resolved_at', 'timestamptz'],
  idempotencyKey: [
    `COALESCE((SELECT idempotency_key FROM external_task WHERE id = incident.subject_id),
      (SELECT idempotency_key FROM outbox WHERE id = incident.subject_id))`,
    'text',
  ],
} as const satisfies Record<keyof FoundIncident, Column>;

/**
 * `definition` is the deployment's id, a space and the process's id. `within` finds instances and all that they have called.
 * `mayHaveJobs` takes only true: the root has a timer, or an open incident that is not a task's.
 * `isLeaf` takes only true: the instance has no running call. `currentBusinessKey` also finds keys that were set after the start.
 */
const RELATIONS: Readonly<Record<string, Column>> = {
  definition: [`instance.deployment_id || ' ' || instance.process_id = ANY (?::text[])`, 'text'],
  childId: [
    'instance.id = ANY (ARRAY(SELECT parent_id FROM called_instance WHERE id = ANY (?::uuid[])))',
    'uuid',
  ],
  liveChildId: [
    'instance.id = ANY (ARRAY(SELECT parent_id FROM called_instance WHERE id = ANY (?::uuid[]) AND ended_at IS NULL))',
    'uuid',
  ],
  isLeaf: [
    `true = ANY (?::boolean[])
      AND NOT EXISTS (SELECT FROM called_instance AS c WHERE c.parent_id = instance.id AND c.ended_at IS NULL)`,
    'boolean',
  ],
  currentBusinessKey: [HAS_BUSINESS_KEY, 'text'],
  mayHaveJobs: [
    `true = ANY (?::boolean[]) AND instance.root_id IN (
      SELECT instance_id FROM timer
      UNION ALL
      SELECT instance_id FROM incident WHERE resolved_at IS NULL AND kind <> 'task-terminal')`,
    'boolean',
  ],
  within: [
    `instance.id = ANY (ARRAY(
      WITH RECURSIVE below (id) AS (
        SELECT unnest(?::uuid[])
        UNION ALL
        SELECT c.id FROM below JOIN called_instance AS c ON c.parent_id = below.id)
      SELECT id FROM below))`,
    'uuid',
  ],
} satisfies Record<InstanceRelation, Column>;

export function isInstanceField(field: string): boolean {
  return field !== 'id' && (Object.hasOwn(INSTANCE, field) || Object.hasOwn(RELATIONS, field));
}

export interface Table<Row> {
  /** Returns at most `limit` rows after the first `offset`. */
  find(database: Database, search: RowSearch, offset: number, limit: number): Promise<readonly Row[]>;
  /** Stops counting at `limit`. */
  count(database: Database, search: RowSearch, limit: number | null): Promise<number>;
}

/** Searches instances. Uses the primary keys, and the indexes for business keys, ends, callers and live instances. */
export const instanceTable = tableOf<FoundInstance>('search_instances', INSTANCE, '');

/** Searches the incidents of instances that are still stored. Uses the primary keys, `incident_open` or `incident_instance`. */
export const incidentTable = tableOf<FoundIncident>(
  'search_incidents',
  INCIDENT,
  'JOIN incident ON incident.instance_id = instance.root_id AND COALESCE(incident.call_id, 0) = instance.call_id',
  opening((row) => row.subjectId ?? row.rootId, ['message']),
);

function tableOf<Row>(
  name: string,
  columns: Readonly<Record<string, Column>>,
  join: string,
  open?: ReturnType<typeof opening<Row>>,
): Table<Row> {
  const columnOf = (field: string): Column => {
    const column = columns[field] ?? RELATIONS[field];
    if (column === undefined) throw new Error(`${name} has no field ${field}`);
    return column;
  };
  const matching = (database: Database, { scope, conditions }: RowSearch): Knex.QueryBuilder => {
    const builder = instancesAndCalls(database, scope).joinRaw(join);
    for (const condition of conditions)
      builder.whereRaw(...conditionSql(columnOf(condition.field), condition));
    return builder;
  };
  const selected = Object.entries(columns).map(([field, [sql]]) => `${sql} AS "${field}"`);
  return {
    find: async (database, search, offset, limit) => {
      const builder = matching(database, search).select(database.knex.raw(selected.join(', ')));
      const orders = [...search.orders, { field: 'id', isDescending: false }];
      const keys = orders.map(({ field, isDescending }) => ({ column: columnOf(field), isDescending }));
      for (const { column, isDescending } of keys)
        builder.orderByRaw(`${shown(column)} ${isDescending ? descending(column) : 'ASC'}`);
      if (search.after !== undefined) builder.whereRaw(...afterSql(keys, search.after));
      const rows = await runComposed<Row>(database, builder.offset(offset).limit(limit));
      return open?.(database.cipher, rows) ?? rows;
    },
    count: async (database, search, limit) => {
      const { knex } = database;
      const rows = matching(database, search).select(knex.raw('1'));
      const builder = knex
        .from((limit === null ? rows : rows.limit(limit)).as('found'))
        .count({ count: '*' });
      return (await runComposed<{ count: number }>(database, builder))[0]?.count ?? 0;
    },
  };
}

type Sql = [text: string, bindings: Knex.RawBinding[]];

function shown([sql, type]: Column): string {
  return type === 'timestamptz' ? inMs(sql) : sql;
}

/** An instance's id is never null, and its index cannot serve `NULLS LAST` backwards. */
function descending([sql]: Column): string {
  return sql === INSTANCE.id[0] ? 'DESC' : 'DESC NULLS LAST';
}

function conditionSql(column: Column, condition: Condition): Sql {
  const [sql, type] = column;
  if (condition.operator === 'exists') return [`${sql} IS ${condition.value ? 'NOT NULL' : 'NULL'}`, []];
  if (condition.value instanceof Date) {
    // This compares in whole milliseconds (C2) without truncating the column, so that an index can be used.
    const atMs = condition.value.getTime() + (['>', '<='].includes(condition.operator) ? 1 : 0);
    return [`${sql} ${condition.operator.startsWith('<') ? '<' : '>='} ?::timestamptz`, [new Date(atMs)]];
  }
  const values = condition.value.map(cellToString).filter((text) => type !== 'uuid' || isUuid(text));
  if (Object.hasOwn(RELATIONS, condition.field)) return [sql, Array.from(sql.matchAll(/\?/g), () => values)];
  // The planner turns a bare EXISTS into a join, but not one that is compared with a value.
  if (type === 'boolean' && condition.operator === 'in' && values.join() === 'true') return [sql, []];
  const isIn = `(${shown(column)}) = ANY (?::${type}[])`;
  return [condition.operator === 'in' ? isIn : `(${isIn}) IS NOT TRUE`, [values]];
}

/** Builds the SQL condition for the rows that sort after the given values, with nulls last (C3). */
function afterSql(
  [key, ...later]: readonly { readonly column: Column; readonly isDescending: boolean }[],
  [value = null, ...others]: readonly Cell[],
): Sql {
  if (key === undefined) return ['false', []];
  const [tie, bindings] = afterSql(later, others);
  const [sql, given] = [`(${shown(key.column)})`, `?::${key.column[1]}`];
  if (value === null) return [`(${sql} IS NULL AND ${tie})`, bindings];
  const beyond = `${sql} ${key.isDescending ? '<' : '>'} ${given}`;
  if (later.length === 0) return [beyond, [cellToString(value)]];
  return [
    `(${beyond} OR ${sql} IS NULL OR (${sql} = ${given} AND ${tie}))`,
    [cellToString(value), cellToString(value), ...bindings],
  ];
}

function cellToString(cell: Cell): string {
  return cell instanceof Date ? cell.toISOString() : String(cell);
}

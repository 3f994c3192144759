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
import { opening, type OpenRows } from '../encryption/open-rows.ts';
import { SHOWN_BUSINESS_KEY } from '../instances/aliases.ts';
import { CALLS, instancesAndCalls, ROOTS } from '../queries/called-instances.ts';
import type { IncidentRow } from '../queries/incidents.ts';
import { calledWalks, rootWalks, type InstanceBounds } from '../queries/instance-walks.ts';
import { byIdText, runComposed } from '../queries/list.ts';
import { rowsInScope, type Scoped } from '../queries/scope.ts';
import { walkRows, type Walk } from '../queries/walks.ts';
import { HAS_BUSINESS_KEY, SHOWS_BUSINESS_KEY } from './instances.ts';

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
  /** A called instance is paused with its root. */
  readonly isPaused: boolean;
}

export interface FoundIncident
  extends FoundInstance, Pick<IncidentRow, 'kind' | 'elementId' | 'subjectId' | 'code' | 'message'> {
  /** The ids of the deployment, the process and the element, with a space between them. */
  readonly place: string;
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
  | 'messageBusinessKey'
  | 'mayHaveJobs';

type Column = readonly [sql: string, type: 'uuid' | 'text' | 'bigint' | 'boolean' | 'timestamptz'];

/** A call was cancelled with its root if both ended in one commit. An export's horizon may have given the root a later end. */
const OUTCOME = `CASE
  WHEN instance.ended_at IS NULL THEN 'active'
  WHEN instance.status = 'completed' THEN 'completed'
  ELSE (
    SELECT CASE
      WHEN r.status = 'terminated' AND r.is_terminated_by_model IS NULL AND instance.ended_at IN (r.ended_at, r.updated_at) THEN 'cancelled'
      WHEN instance.call_id = 0 THEN 'completed'
      ELSE 'interrupted' END
    FROM instance AS r
    WHERE r.id = instance.root_id) END`;

/** A root counts the incidents of its called instances too. A called instance counts its own, and any failure, which stops all. */
const HAS_INCIDENT = `EXISTS (
  SELECT FROM incident AS i
  WHERE i.instance_id = instance.root_id AND i.resolved_at IS NULL
    AND (instance.call_id IN (0, i.call_id) OR (i.kind = 'instance-failed' AND instance.ended_at IS NULL)))`;

const IS_PAUSED = `(instance.ended_at IS NULL
  AND EXISTS (SELECT FROM instance AS r WHERE r.id = instance.root_id AND r.paused_at IS NOT NULL))`;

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
  businessKey: [SHOWN_BUSINESS_KEY, 'text'],
  outcome: [OUTCOME, 'text'],
  startedAt: ['instance.created_at', 'timestamptz'],
  endedAt: ['instance.ended_at', 'timestamptz'],
  durationMs: [
    `(extract(epoch FROM ${inMs('instance.ended_at')} - ${inMs('instance.created_at')}) * 1000)::bigint`,
    'bigint',
  ],
  hasIncident: [HAS_INCIDENT, 'boolean'],
  isPaused: [IS_PAUSED, 'boolean'],
} as const satisfies Record<keyof FoundInstance, Column>;

const INCIDENT = {
  ...INSTANCE,
  id: ['incident.id', 'uuid'],
  kind: ['incident.kind', 'text'],
  elementId: ['incident.element_id', 'text'],
  place: [`concat_ws(' ', instance.deployment_id, instance.process_id, incident.element_id)`, 'text'],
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
 * `messageBusinessKey` finds hidden keys too, so it is not for readers.
 */
const RELATIONS: Readonly<Record<string, Column>> = {
  definition: [`instance.deployment_id || ' ' || instance.process_id = ANY (?::text[])`, 'text'],
  childId: [
    'instance.id = ANY (ARRAY(SELECT parent_id FROM called_instance WHERE id = ANY (?::uuid[])))',
    'uuid',
  ],
  liveChildId: [
    'instance.id = ANY (ARRAY(SELECT parent_id FROM called_instance WHERE id = ANY (?::uuid[]) AND (ended_at IS NULL) IS TRUE))',
    'uuid',
  ],
  isLeaf: [
    `true = ANY (?::boolean[])
      AND NOT EXISTS (SELECT FROM called_instance AS c WHERE c.parent_id = instance.id AND c.ended_at IS NULL)`,
    'boolean',
  ],
  currentBusinessKey: [SHOWS_BUSINESS_KEY, 'text'],
  messageBusinessKey: [HAS_BUSINESS_KEY, 'text'],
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
        SELECT c.id FROM below, LATERAL (SELECT id FROM called_instance WHERE parent_id = below.id OFFSET 0) AS c)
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
  /** Returns each combination of the fields' values that the matching rows have. */
  distinct<Field extends keyof Row & string>(
    database: Database,
    search: RowSearch,
    fields: readonly Field[],
  ): Promise<readonly Pick<Row, Field>[]>;
}

/** The instances of a search that is not in the order of ids are first found by walks, if they are at most so many. */
const MAX_WALKED_ROWS = 1_000;

/** An index finds the rows of these fields, and they are few. */
const NARROW_FIELDS = new Set(
  'id instanceId rootId parentId childId liveChildId within businessKey currentBusinessKey messageBusinessKey'.split(
    ' ',
  ),
);

/** Searches instances. Uses the walks of `instance-walks.ts`, the primary keys, and the indexes for business keys and callers. */
export const instanceTable = tableOf<FoundInstance>('search_instances', INSTANCE, {
  from: (database, { scope }) => instancesAndCalls(database, scope),
  walks: (database, search) => {
    const bounds = boundsOf(search);
    return [...rootWalks(database, bounds, ROOTS), ...calledWalks(database, bounds, CALLS)];
  },
});

/** Searches the incidents of instances that are still stored. Uses the primary keys, `incident_open` or `incident_instance`. */
export const incidentTable = tableOf<FoundIncident>('search_incidents', INCIDENT, {
  from: incidentsWithInstances,
  open: opening<FoundIncident>((row) => row.subjectId ?? row.rootId, ['message']),
});

/** Begins with the incidents, which are fewer, and looks up the instance of each. */
function incidentsWithInstances(database: Database, { scope, conditions }: RowSearch): Knex.QueryBuilder {
  const ofIncident = 'root_id = incident.instance_id AND call_id = COALESCE(incident.call_id, 0)';
  const builder = rowsInScope(database, 'instance', scope).fromRaw(
    `incident CROSS JOIN LATERAL (SELECT * FROM (${ROOTS} UNION ALL ${CALLS}) AS i WHERE ${ofIncident} OFFSET 0) AS instance`,
  );
  const ids = (valuesOf(conditions, 'rootId') ?? valuesOf(conditions, 'instanceId'))?.filter(isUuid);
  if (ids === undefined) return builder;
  const roots = 'SELECT instance_id FROM called_instance WHERE id = ANY (?::uuid[])';
  return builder.whereRaw(`incident.instance_id = ANY (?::uuid[] || ARRAY(${roots}))`, [ids, ids]);
}

/** Returns the values of which the field must have one, or null if no condition names any. */
function valuesOf(conditions: readonly Condition[], field: string): string[] | null {
  const condition = conditions.find((each) => each.field === field && each.operator === 'in');
  return condition?.operator === 'in' ? condition.value.map(cellToString) : null;
}

function mustExist(conditions: readonly Condition[], field: string, value: boolean): boolean {
  return conditions.some(
    (each) => each.field === field && each.operator === 'exists' && each.value === value,
  );
}

function boundsOf({ scope, conditions }: RowSearch): InstanceBounds {
  const definitions = valuesOf(conditions, 'definition');
  const outcomes = valuesOf(conditions, 'outcome');
  const startedAt = (sign: string): Date | undefined =>
    conditions
      .map(({ field, operator, value }) => field === 'startedAt' && operator.startsWith(sign) && value)
      .find((value) => value instanceof Date);
  const isLive = mustExist(conditions, 'endedAt', false) || outcomes?.join() === 'active';
  const hasEnded = mustExist(conditions, 'endedAt', true) || outcomes?.includes('active') === false;
  const isTerminated = outcomes?.every((outcome) => outcome === 'cancelled' || outcome === 'interrupted');
  return {
    scope,
    tenant: valuesOf(conditions, 'tenant'),
    deploymentId:
      valuesOf(conditions, 'deploymentId') ?? definitions?.map((text) => text.replace(/ .*/s, '')),
    processId: valuesOf(conditions, 'processId') ?? definitions?.map((text) => text.replace(/^\S* /, '')),
    status: isLive ? 'live' : isTerminated ? 'terminated' : hasEnded ? 'ended' : null,
    createdAfter: startedAt('>'),
    createdBefore: startedAt('<'),
  };
}

interface Source<Row> {
  readonly from: (database: Database, search: RowSearch) => Knex.QueryBuilder;
  readonly walks?: (database: Database, search: RowSearch) => readonly Walk[];
  readonly open?: OpenRows<Row>;
}

function tableOf<Row>(
  name: string,
  columns: Readonly<Record<string, Column>>,
  source: Source<Row>,
): Table<Row> {
  const columnOf = (field: string): Column => {
    const column = columns[field] ?? RELATIONS[field];
    if (column === undefined) throw new Error(`${name} has no field ${field}`);
    return column;
  };
  const selecting = (fields: readonly string[]): string =>
    fields.map((field) => `${columnOf(field)[0]} AS "${field}"`).join(', ');
  return {
    distinct: async (database, search, fields) => {
      const { builder } = await matching(database, search, source, columnOf);
      return runComposed(database, builder.distinct(database.knex.raw(selecting(fields))));
    },
    find: async (database, search, offset, limit) => {
      const orders = [...search.orders, { field: 'id', isDescending: false }];
      const keys = orders.map(({ field, isDescending }) => ({ column: columnOf(field), isDescending }));
      const byId = keys[0]?.column[0] === INSTANCE.id[0] ? keys[0] : undefined;
      const inOrder = byId && {
        isDescending: byId.isDescending,
        afterId: search.after?.[0],
        count: offset + limit,
      };
      const { builder, isFew } = await matching(database, search, source, columnOf, inOrder);
      for (const { column, isDescending } of keys) {
        const sorted = isFew && column[1] === 'uuid' ? byIdText(column[0]) : shown(column);
        builder.orderByRaw(`${sorted} ${isDescending ? descending(column) : 'ASC'}`);
      }
      if (search.after !== undefined) builder.whereRaw(...afterSql(keys, search.after));
      builder
        .select(database.knex.raw(selecting(Object.keys(columns))))
        .offset(offset)
        .limit(limit);
      const rows = await runComposed<Row>(database, builder);
      return source.open?.(database.cipher, rows) ?? rows;
    },
    count: async (database, search, limit) => {
      const { knex } = database;
      const rows = (await matching(database, search, source, columnOf)).builder.select(knex.raw('1'));
      const builder = knex
        .from((limit === null ? rows : rows.limit(limit)).as('found'))
        .count({ count: '*' });
      return (await runComposed<{ count: number }>(database, builder))[0]?.count ?? 0;
    },
  };
}

/**
 * Builds the query for the rows that match, and says whether an index finds few. Where walks can find the rows, it names their ids.
 * @param inOrder is given if only the first rows in the order of ids are wanted
 */
async function matching<Row>(
  database: Database,
  search: RowSearch,
  source: Source<Row>,
  columnOf: (field: string) => Column,
  inOrder?: { readonly isDescending: boolean; readonly afterId: Cell | undefined; readonly count: number },
): Promise<{ readonly builder: Knex.QueryBuilder; readonly isFew: boolean }> {
  const { conditions } = search;
  const builder = source.from(database, search);
  const isNarrow = ({ field, operator }: Condition): boolean => operator === 'in' && NARROW_FIELDS.has(field);
  const hasNarrow = conditions.some(isNarrow);
  for (const condition of conditions) {
    const [text, bindings] = conditionSql(columnOf(condition.field), condition);
    // `IS TRUE` keeps the planner from reading the index of a wide condition as well.
    builder.whereRaw(hasNarrow && !isNarrow(condition) ? `(${text}) IS TRUE` : text, bindings);
  }
  const isFew = hasNarrow || mustExist(conditions, 'resolvedAt', false);
  const walks = isFew ? undefined : source.walks?.(database, search);
  if (!walks?.some(({ index }) => index !== undefined)) return { builder, isFew };
  const count = inOrder?.count ?? MAX_WALKED_ROWS;
  const { rows } = await walkRows<{ id: string }>(database, {
    builder: builder.clone().select('id'),
    alias: 'instance',
    walks,
    order: inOrder?.isDescending === false ? 'asc' : 'desc',
    afterId: typeof inOrder?.afterId === 'string' ? inOrder.afterId : null,
    count,
    maxScannedRows: null,
  });
  if (inOrder === undefined && rows.length === count) return { builder, isFew };
  // The conditions are not tested again: if a row had changed meanwhile, a short page would look like the last one.
  const ids = rows.map(({ id }) => id);
  return { builder: builder.clear('where').whereRaw('instance.id = ANY (?::uuid[])', [ids]), isFew: true };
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
  // No index has the key as it is shown.
  if (sql === SHOWN_BUSINESS_KEY && condition.operator === 'in')
    return ['instance.business_key = ANY (?::text[]) AND NOT instance.is_key_hidden', [values]];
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

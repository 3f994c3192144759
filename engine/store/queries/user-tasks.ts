/**
 * Lists of user tasks. They have only the open ones, unless the filter has `outcomes`.
 *
 * The best index depends on the values: a group may have ten tasks or a million. So these statements, unlike the engine's
 * others, are planned for each call.
 */
import type { Knex } from 'knex';
import * as lists from '../../../base/operate/list-filters.ts';
import { partsOfName } from '../../../definitions/model/user-task.ts';
import type { Scope } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { CALLS_BY_BUSINESS_KEYS } from '../camunda/instances.ts';
import type { Database } from '../driver/database.ts';
import { returningFirst } from '../driver/returning.ts';
import { SET_SETTINGS } from '../driver/session-settings.ts';
import { opening } from '../encryption/open-rows.ts';
import { KEPT_COLUMNS, type UserTaskWrite } from '../instances/user-tasks.ts';
import { inInstancesSql, type InstanceRef } from './called-instances.ts';
import {
  bound,
  either,
  whereFiltered,
  type Conditions,
  type Filter,
  type FilterOf,
  type Sql,
} from './filters.ts';
import {
  decodeCursor,
  encodeCursor,
  readWindowedPage,
  runComposed,
  UUID_PART,
  type Page,
  type PageRequest,
} from './list.ts';
import { inScopeSql } from './scope.ts';
import { isIndexedSql, type Lookup } from './search.ts';

export interface UserTaskRow extends Omit<UserTaskWrite, 'excludedUsers'> {
  readonly id: string;
  readonly createdAt: Date;
  /** The rows have these three only if the filter has `outcomes`. */
  readonly outcome?: UserTaskOutcome;
  readonly completedBy?: string | null;
  readonly endedAt?: Date | null;
}

/** A row has its excluded users only if the filter has `inboxOf`. They may be sensitive values. */
export type ListedUserTask = UserTaskRow & Partial<Pick<UserTaskWrite, 'excludedUsers'>>;

export type UserTaskOutcome = 'open' | 'completed' | 'canceled';

/** A user, with the groups that they are in. */
export interface Person {
  readonly name: string;
  readonly groups: readonly string[];
}

/** A caller may see every task in `all`, and the tasks in `own` that name the person or one of their groups. */
export interface UserTaskAccess {
  readonly all: Scope;
  readonly own: Scope;
  readonly person: Person | null;
}

export type UserTaskFilter = FilterOf<typeof lists.userTasks> & Filter<FurtherFilters>;

/** The Camunda APIs and the search by value need more than the filters of our own list. */
interface FurtherFilters {
  outcomes: readonly UserTaskOutcome[];
  isPaused: boolean;
  callId: number;
  tokenId: number;
  instances: readonly InstanceRef[];
  businessKeys: readonly string[];
  tenants: readonly string[];
  deploymentIds: readonly string[];
  processIds: readonly string[];
  elementIds: readonly string[];
  /** A task matches if any of these groups is among its candidates. */
  candidateGroups: readonly string[];
  /** Matches the tasks assigned to this person, and unassigned tasks that the person may claim. It cannot go with `outcomes`. */
  inboxOf: Person;
  /** Only the tasks of the instances that this lookup finds are listed. */
  lookup: Lookup;
}

const DUE = `COALESCE(due_at, 'infinity')`;
/** Tests whether arrays overlap. Without the check for an empty array, the planner scans a table whose arrays are all empty. */
const overlaps = (column: string): string => `(${column} <> '{}' AND ${column} && ?::text[])`;
const IS_CANDIDATE = `(${overlaps('candidate_users')} OR ${overlaps('candidate_groups')})`;
/** Such a task is in nobody's inbox. Other engines' models can make the assignee an empty string. */
export const IS_OWNERLESS = `COALESCE(assignee = '', candidate_users = '{}' AND candidate_groups = '{}')`;

const WITH_ENDED = `(
  SELECT ${KEPT_COLUMNS}, title, NULL AS completed_by, 'open' AS outcome, 'infinity'::timestamptz AS ended_at FROM user_task
  UNION ALL
  SELECT ${KEPT_COLUMNS}, title, completed_by, outcome, ended_at FROM ended_user_task) AS user_task`;

const CALL_ID = 'COALESCE(call_id, 0)';

const CONDITIONS: Conditions<UserTaskFilter> = {
  ids: bound('id = ANY (?::uuid[])'),
  outcomes: bound('outcome = ANY (?::text[])'),
  isPaused: (isPaused) => [
    `instance_id ${isPaused ? 'IN' : 'NOT IN'} (SELECT id FROM instance WHERE paused_at IS NOT NULL)`,
  ],
  callId: bound(`${CALL_ID} = ?`),
  tokenId: bound('token_id = ?'),
  instances: (instances) => inInstancesSql(CALL_ID, instances),
  businessKeys: (keys) => [`(instance_id, ${CALL_ID}) IN (${CALLS_BY_BUSINESS_KEYS})`, [...keys], [...keys]],
  tenants: bound('tenant = ANY (?::text[])'),
  deploymentIds: bound('deployment_id = ANY (?::text[])'),
  // A single id is compared with `=`, so that the index also provides the sort order.
  processIds: (ids) =>
    ids.length === 1 ? ['process_id = ?', ...ids] : ['process_id = ANY (?::text[])', [...ids]],
  elementIds: bound('element_id = ANY (?::text[])'),
  assigned: either('assignee IS NOT NULL', 'assignee IS NULL'),
  candidateGroup: (group) => [overlaps('candidate_groups'), [group]],
  candidateUser: (name) => [overlaps('candidate_users'), [name]],
  candidateGroups: (groups) => [overlaps('candidate_groups'), [...groups]],
  inboxOf: ({ name, groups }) => [
    `(assignee = ? OR assignee IS NULL AND ${IS_CANDIDATE} AND (excluded_users @> ?::text[]) IS NOT TRUE)`,
    name,
    [name],
    [...groups],
    partsOfName(name),
  ],
  overdue: (isOverdue, { outcomes }) => [
    `${DUE} ${isOverdue ? '<' : '>='} ${outcomes ? 'LEAST(ended_at, now())' : 'now()'}`,
  ],
  ownerless: either(IS_OWNERLESS, `NOT ${IS_OWNERLESS}`),
  dueBefore: (at) => [`${DUE} < ?`, at],
  dueAfter: (at) => [`${DUE} > ? AND ${DUE} < 'infinity'`, at],
  lookup: (lookup) => isIndexedSql(lookup),
  // The route turns these into `inboxOf`, `outcomes`, and searches by title and by value.
  mine: null,
  completed: null,
  title: null,
  variable: null,
  value: null,
};

/** Lists the given filters that no index serves in this order. Only they can end a page early. */
function unindexedFilters(filter: UserTaskFilter, { order }: UserTaskPageRequest): readonly string[] {
  const byTime = order === 'due' ? [] : (['dueBefore', 'dueAfter'] as const);
  const byClock = order === 'due' && !filter.outcomes ? [] : (['overdue'] as const);
  return (['elementId', 'module', 'assigned', 'ownerless', ...byTime, ...byClock] as const).filter(
    (name) => (filter[name] ?? null) !== null,
  );
}

const TIME_PART = /^(?:infinity|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)$/;

/** Each order sorts by its key and then by the id, which follows creation. Ascending, `priority` has the highest first. */
const ORDERS = {
  created: null,
  due: {
    sql: DUE,
    type: 'timestamptz',
    form: TIME_PART,
    keyOf: ({ dueAt }: UserTaskRow) => dueAt?.toISOString() ?? 'infinity',
  },
  // This order needs the filter `outcomes`.
  ended: {
    sql: 'ended_at',
    type: 'timestamptz',
    form: TIME_PART,
    keyOf: ({ endedAt }: UserTaskRow) => endedAt?.toISOString() ?? 'infinity',
  },
  priority: {
    sql: '-priority',
    type: 'integer',
    form: /^-?\d{1,9}$/,
    keyOf: ({ priority }: UserTaskRow) => String(-priority),
  },
} as const;

export const USER_TASK_ORDERS = ['created', 'due', 'priority'] as const;

export interface UserTaskPageRequest extends PageRequest {
  readonly order: keyof typeof ORDERS;
  readonly isReversed?: boolean;
  /** Rows to skip, for the Camunda APIs. */
  readonly offset?: number;
}

export const USER_TASK_COLUMNS = `id, title AS name, element_id AS "elementId", process_id AS "processId", instance_id AS "instanceId",
  token_id AS "tokenId", part_id AS "partId", deployment_id AS "deploymentId", tenant, module, assignee,
  candidate_users AS "candidateUsers", candidate_groups AS "candidateGroups", due_at AS "dueAt",
  follow_up_at AS "followUpAt", priority, form_key AS "formKey", created_at AS "createdAt",
  COALESCE(call_id, 0) AS "callId"`;

const open = opening<UserTaskRow>((row) => row.instanceId, ['name']);

export async function listUserTasks(
  database: Database,
  access: UserTaskAccess,
  filter: UserTaskFilter,
  page: UserTaskPageRequest,
): Promise<Page<ListedUserTask>> {
  const order = ORDERS[page.order];
  const [direction, after, upTo] =
    page.isReversed === true ? (['DESC', '<', '>='] as const) : (['ASC', '>', '<='] as const);
  const list = listOf(page);
  const compared = (operator: string, key: readonly string[]): Sql => [
    order === null ? `id ${operator} ?` : `(${order.sql}, id) ${operator} (?::text::${order.type}, ?::uuid)`,
    ...key,
  ];
  const shape = order === null ? [UUID_PART] : [order.form, UUID_PART];
  const [start, ...key]: Sql =
    page.cursor === null ? ['true'] : compared(after, decodeCursor(list, page.cursor, shape));
  const ordered = (given: UserTaskFilter): Knex.QueryBuilder =>
    matching(database, access, given)
      .select(
        database.knex.raw(
          given.outcomes
            ? `${USER_TASK_COLUMNS}, outcome, completed_by AS "completedBy", NULLIF(ended_at, 'infinity') AS "endedAt"`
            : USER_TASK_COLUMNS,
        ),
      )
      .select(given.inboxOf ? ['excluded_users AS excludedUsers'] : [])
      .whereRaw(start, key)
      .orderByRaw(order === null ? `id ${direction}` : `${order.sql} ${direction}, id ${direction}`);
  const unindexed = unindexedFilters(filter, page);
  const query = {
    list,
    builder: ordered(filter).offset(page.offset ?? 0),
    passed: ordered({ ...filter, ...Object.fromEntries(unindexed.map((name) => [name, null])) }),
    upTo: (last: readonly string[]) => compared(upTo, last),
    page: unindexed.length === 0 ? { ...page, maxScannedRows: null } : page,
    open,
  };
  return withCustomPlan(database, (runner) => readWindowedPage(runner, query, (row) => keyOf(page, row)));
}

function listOf({ order, isReversed }: UserTaskPageRequest): string {
  return `list_user_tasks_${order}_${isReversed === true ? 'desc' : 'asc'}`;
}

function keyOf(page: UserTaskPageRequest, row: UserTaskRow): readonly string[] {
  const order = ORDERS[page.order];
  return order === null ? [row.id] : [order.keyOf(row), row.id];
}

/** The cursor of the rows after this one, in the page's order. */
export function cursorAfterTask(page: UserTaskPageRequest, row: UserTaskRow): string {
  return encodeCursor(listOf(page), keyOf(page, row));
}

/** Counting stops at `limit`, unless that is null. */
export async function countUserTasks(
  database: Database,
  access: UserTaskAccess,
  filter: UserTaskFilter,
  limit: number | null,
): Promise<number> {
  const found = matching(database, access, filter).select('id');
  const builder = database.knex.from((limit === null ? found : found.limit(limit)).as('found')).count();
  const [row] = await withCustomPlan(database, (runner) => runComposed<{ count: number }>(runner, builder));
  return row?.count ?? 0;
}

/** The order makes the planner take the primary key. With `id = $1`, it may read all of another index that ends with the id. */
export const READ_USER_TASK = {
  name: 'read_user_task',
  text: `
SELECT ${USER_TASK_COLUMNS}
FROM user_task
WHERE id BETWEEN $1::uuid AND $1::uuid
ORDER BY id
LIMIT 1`,
};

export const readUserTask = returningFirst<UserTaskRow, [id: string]>(READ_USER_TASK, { open });

function matching({ knex }: Database, access: UserTaskAccess, filter: UserTaskFilter): Knex.QueryBuilder {
  const rows = filter.outcomes ? knex.fromRaw(WITH_ENDED) : knex('user_task');
  const builder = whereFiltered(rows, filter, lists.userTasks, CONDITIONS);
  const { all, own, person } = access;
  if (all === null) return builder;
  return builder.where((visible) => {
    whereInScope(visible, all);
    if (person === null) return;
    const { name, groups } = person;
    visible.orWhere((theirs) => {
      theirs.where((named) => {
        named.whereRaw(`(assignee = ? OR ${IS_CANDIDATE})`, [name, [name], [...groups]]);
        if (filter.outcomes) named.orWhere('completed_by', name);
      });
      if (own !== null) whereInScope(theirs, own);
    });
  });
}

/** The planner can estimate the list of tenants, and use an index for it. */
function whereInScope(builder: Knex.QueryBuilder, scope: NonNullable<Scope>): void {
  const tenants = scope.flatMap(({ tenant }) => tenant ?? []);
  if (tenants.length === scope.length) builder.whereIn('tenant', tenants);
  builder.whereRaw(inScopeSql('?', 'user_task', false), [JSON.stringify(scope)]);
}

function withCustomPlan<Result>(
  database: Database,
  read: (runner: StatementRunner) => Promise<Result>,
): Promise<Result> {
  return database.transaction(
    async (transaction) => {
      await transaction.run(SET_SETTINGS, [['plan_cache_mode'], ['force_custom_plan'], true]);
      return read(transaction);
    },
    { judgesNoLocks: true },
  );
}

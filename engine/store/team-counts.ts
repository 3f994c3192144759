/** Counts one tenant's open and completed user tasks by process, group and person. */
import type { Scope } from '../ports/scope.ts';
import type { Database } from './driver/database.ts';
import { onlyRow } from './driver/returning.ts';
import { runComposed } from './queries/list.ts';
import { inScopeSql, rowsInScope } from './queries/scope.ts';
import { IS_OWNERLESS } from './queries/user-tasks.ts';
import { withoutSorting } from './queries/walks.ts';

/** So many open tasks and so many ended ones are read, which is a guess at half a second. Each table has at most `rows`. */
export const TEAM_LIMITS = { tasks: 50_000, rows: 200 };

/** The condition of each figure. An open task has no `ended_at`, and a comparison without a due time is never true. */
const FIGURES = {
  open: 'ended_at IS NULL',
  overdue: 'ended_at IS NULL AND due_at < now()',
  unassigned: 'ended_at IS NULL AND assignee IS NULL',
  ownerless: `ended_at IS NULL AND ${IS_OWNERLESS}`,
  inTime: 'ended_at <= due_at',
  late: 'ended_at > due_at',
  withoutDue: 'ended_at IS NOT NULL AND due_at IS NULL',
};

export type TaskCounts = Readonly<Record<keyof typeof FIGURES, number>>;

export interface TeamRow {
  readonly kind: 'total' | 'process' | 'group' | 'person';
  /** Only a process has a module. */
  readonly module: string;
  readonly name: string;
  readonly counts: TaskCounts;
}

export interface TeamCounts {
  /** The rows of each kind with the most overdue tasks come first, and then those with the most open ones. */
  readonly rows: readonly TeamRow[];
  readonly firstCompletedAt: Date | null;
  readonly isOpenCut: boolean;
  readonly isCompletedCut: boolean;
  readonly areRowsCut: boolean;
}

const COLUMNS = 'tenant, module, process_id, assignee, candidate_users, candidate_groups, due_at';

const eachFigure = (sql: (name: string, condition: string) => string): string =>
  Object.entries(FIGURES)
    .map(([name, condition]) => sql(name, condition))
    .join(', ');

/**
 * Uses `user_task_tenant` and `ended_user_task_period`. With `tenant =`, the planner could take the order from an index of all
 * tenants. The scope is applied after the limits, so that it cannot make the statement read more.
 */
const COUNT = `
WITH oldest_open AS (
  SELECT ${COLUMNS}, assignee AS person, NULL::timestamptz AS ended_at, 'open' AS outcome
  FROM user_task
  WHERE tenant = ANY (ARRAY[:tenant])
  ORDER BY tenant, id
  LIMIT :tasks + 1
), latest_ended AS (
  SELECT ${COLUMNS}, completed_by AS person, ended_at, outcome
  FROM ended_user_task
  WHERE tenant = ANY (ARRAY[:tenant]) AND ended_at >= :since
  ORDER BY tenant DESC, ended_at DESC
  LIMIT :tasks + 1
), alike AS (
  SELECT module, process_id, candidate_groups, person, min(ended_at) AS first_at,
    ${eachFigure((name, condition) => `count(*) FILTER (WHERE ${condition}) AS "${name}"`)}
  FROM ((TABLE oldest_open LIMIT :tasks) UNION ALL (TABLE latest_ended LIMIT :tasks)) AS task
  WHERE outcome <> 'canceled' AND ${inScopeSql('(:scope)', 'task', false)}
  GROUP BY module, process_id, candidate_groups, person
), summed AS (
  SELECT kind, part.module, name, json_build_object(${eachFigure((name) => `'${name}', sum("${name}")`)}) AS counts,
    row_number() OVER (PARTITION BY kind ORDER BY sum(overdue) DESC, sum(open) DESC, name COLLATE "C", part.module) AS place
  FROM alike
  CROSS JOIN LATERAL (
    VALUES ('total', '', ''), ('process', module, process_id)
    UNION ALL
    SELECT 'person', '', person WHERE person <> ''
    UNION ALL
    SELECT DISTINCT 'group', '', unnest(candidate_groups)
  ) AS part (kind, module, name)
  GROUP BY kind, part.module, name
)
SELECT
  (SELECT COALESCE(json_agg(summed ORDER BY place), '[]') FROM summed WHERE place <= :rows) AS rows,
  (SELECT min(first_at) FROM alike) AS "firstCompletedAt",
  (SELECT count(*) > :tasks FROM oldest_open) AS "isOpenCut",
  (SELECT count(*) > :tasks FROM latest_ended) AS "isCompletedCut",
  EXISTS (SELECT FROM summed WHERE place > :rows) AS "areRowsCut"`;

export async function countTeamTasks(
  database: Database,
  { scope, tenant, since }: { readonly scope: Scope; readonly tenant: string; readonly since: Date },
  limits = TEAM_LIMITS,
): Promise<TeamCounts> {
  const bindings = { tenant, since, scope: JSON.stringify(scope ?? [{ tenant }]), ...limits };
  const builder = database.knex.from(database.knex.raw(`(${COUNT}) AS counted`, bindings));
  return onlyRow(await withoutSorting(database, (runner) => runComposed<TeamCounts>(runner, builder)));
}

/** Lists who completed the tenant's latest tasks. Uses `ended_user_task_period`, as the counts do. */
export async function listCompleters(
  database: Database,
  tenant: string,
  limit: number,
): Promise<Set<string>> {
  const builder = database
    .knex('ended_user_task')
    .select('completed_by AS name')
    .whereRaw('tenant = ANY (ARRAY[?])', [tenant])
    .orderByRaw('tenant DESC, ended_at DESC')
    .limit(limit);
  const rows = await withoutSorting(database, (runner) =>
    runComposed<{ name: string | null }>(runner, builder),
  );
  return new Set(rows.flatMap(({ name }) => name ?? []));
}

/** Whether the tenant has a deployment in the scope, in any state. Only such a tenant can have user tasks. */
export async function hasDeploymentIn(database: Database, scope: Scope, tenant: string): Promise<boolean> {
  const builder = rowsInScope(database, 'deployment', scope).select('id').where({ tenant }).limit(1);
  return (await runComposed(database, builder)).length > 0;
}

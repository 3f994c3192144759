/**
 * Counts the open, locked, delayed and terminal tasks of each channel.
 *
 * - A count reads at most `MAX_COUNT` rows of each kind for each channel, deployment and priority. A count that reaches that
 *   limit is a lower bound.
 * - Within one priority, `external_task_fetch` has the fetchable tasks in one range, and the locked and delayed tasks in
 *   another. So a million locked tasks hide no fetchable one. Locked and delayed tasks share their limit: if they exceed
 *   `MAX_COUNT` together, only those that become visible first are counted.
 */
import type { Scope } from '../../ports/scope.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { inScopeSql } from '../queries/scope.ts';
import { isQueuedOn, LEVELS, maxLevels } from './claim.ts';
import type { LivePair } from './fetch.ts';

/**
 * The most tasks of one kind that are counted on a channel. Counting two channels, each with 500,000 tasks in three priorities,
 * read 120,000 rows in 100 ms.
 */
export const MAX_COUNT = 10_000;

export interface OpenCounts {
  readonly channel: string;
  /** The number of tasks that can be fetched now. */
  readonly open: number;
  readonly locked: number;
  /** The number of unlocked tasks that wait for a later time, such as their next retry. */
  readonly delayed: number;
  /** The oldest open task has been fetchable for this long. The age is null if none is open. */
  readonly oldestAgeSeconds: number | null;
}

/** Builds the query for the tasks of one priority level that meet the condition `visibility`. */
const tasksOfLevel = (priorities: string, visibility: string): string => `
    SELECT t.visible_at, t.lock_owner IS NOT NULL AS is_locked,
      t.visible_at <= now() AND (t.deadline IS NULL OR t.deadline > now()) AS is_open
    FROM external_task AS t
    WHERE ${isQueuedOn('level')}
      AND t.priority ${priorities} level.priority
      ${visibility}`;

/**
 * Uses `external_task_fetch`. The last level covers all lower priorities, whose ranges are not contiguous, so only its first rows
 * are counted.
 */
export const COUNT_OPEN_TASKS: Statement = {
  name: 'count_open_tasks',
  text: `
WITH RECURSIVE
pair (channel, deployment_id, queue, wanted) AS (
  SELECT p.channel, p.deployment_id, 0, 1
  FROM unnest((SELECT $1::text[]), (SELECT $2::text[])) AS p (channel, deployment_id)
),${LEVELS},
seen AS (
  SELECT level.channel, task.visible_at, task.is_locked, task.is_open
  FROM level
  CROSS JOIN LATERAL (${tasksOfLevel('=', 'AND t.visible_at <= now()')}
    ORDER BY t.visible_at
    LIMIT $3::integer
  ) AS task
  WHERE level.depth < ${maxLevels}
  UNION ALL
  SELECT level.channel, task.visible_at, task.is_locked, task.is_open
  FROM level
  CROSS JOIN LATERAL (${tasksOfLevel('=', 'AND t.visible_at > now()')}
    ORDER BY t.visible_at
    LIMIT $3::integer
  ) AS task
  WHERE level.depth < ${maxLevels}
  UNION ALL
  SELECT level.channel, task.visible_at, task.is_locked, task.is_open
  FROM level
  CROSS JOIN LATERAL (${tasksOfLevel('<=', '')}
    ORDER BY t.priority DESC, t.visible_at
    LIMIT 2 * $3::integer
  ) AS task
  WHERE level.depth = ${maxLevels}
)
SELECT s.channel,
  LEAST(count(*) FILTER (WHERE s.is_open), $3::integer)::integer AS "open",
  LEAST(count(*) FILTER (WHERE s.is_locked AND s.visible_at > now()), $3::integer)::integer AS "locked",
  LEAST(count(*) FILTER (WHERE NOT s.is_locked AND s.visible_at > now()), $3::integer)::integer AS "delayed",
  EXTRACT(EPOCH FROM now() - min(s.visible_at) FILTER (WHERE s.is_open))::double precision AS "oldestAgeSeconds"
FROM seen AS s
GROUP BY s.channel`,
};

/** Channels without open tasks are absent from the result. Tasks of failed instances are not counted. */
export function countOpenTasks(
  connection: Connection,
  pairs: readonly LivePair[],
): Promise<readonly OpenCounts[]> {
  return connection.run<OpenCounts>(COUNT_OPEN_TASKS, [
    pairs.map((pair) => pair.channel),
    pairs.map((pair) => pair.deploymentId),
    MAX_COUNT,
  ]);
}

/**
 * Counts terminal tasks by stepping through the channels in `external_task_terminal`. It ignores deployments, because a terminal
 * task's deployment may have retired.
 */
const countingTerminal = (condition: string): string => `
WITH RECURSIVE
named (channel) AS (
  (
    SELECT t.channel
    FROM external_task AS t
    WHERE t.failed_at IS NOT NULL
      AND t.channel > ''
    ORDER BY t.channel
    LIMIT 1
  )
  UNION ALL
  SELECT next.channel
  FROM named
  CROSS JOIN LATERAL (
    SELECT t.channel
    FROM external_task AS t
    WHERE t.failed_at IS NOT NULL
      AND t.channel > named.channel
    ORDER BY t.channel
    LIMIT 1
  ) AS next
)
SELECT named.channel, counted.terminal
FROM named
CROSS JOIN LATERAL (
  SELECT count(*)::integer AS terminal
  FROM (
    SELECT
    FROM external_task AS t
    WHERE t.failed_at IS NOT NULL
      AND t.channel = named.channel${condition}
    LIMIT $1::integer
  ) AS bounded
) AS counted
WHERE counted.terminal > 0`;

export const COUNT_TERMINAL_TASKS: Statement = { name: 'count_terminal_tasks', text: countingTerminal('') };

export const COUNT_TERMINAL_TASKS_IN_SCOPE: Statement = {
  name: 'count_terminal_tasks_in_scope',
  text: countingTerminal(` AND ${inScopeSql('$2', 't', true)}`),
};

/** Returns a count for each channel. */
export async function countTerminalTasks(
  connection: Connection,
  scope: Scope,
): Promise<ReadonlyMap<string, number>> {
  const rows = await connection.run<{ readonly channel: string; readonly terminal: number }>(
    scope === null ? COUNT_TERMINAL_TASKS : COUNT_TERMINAL_TASKS_IN_SCOPE,
    scope === null ? [MAX_COUNT] : [MAX_COUNT, JSON.stringify(scope)],
  );
  return new Map(rows.map(({ channel, terminal }) => [channel, terminal]));
}

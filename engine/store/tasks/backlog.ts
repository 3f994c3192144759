/** Counts ready and locked tasks exactly. Unlike `topics.ts`, it reads all of them. */
import type { Statement } from '../driver/database.ts';
import { returningOne, returningRows } from '../driver/returning.ts';
import { isQueuedOn } from './claim.ts';
import { FAIRNESS_KEY } from './fair-claim.ts';
import { keyGate } from './key-limits.ts';

export interface BacklogRow {
  readonly deploymentId: string;
  readonly channel: string;
  /** The number of tasks that a worker could fetch now. */
  readonly ready: number;
  readonly locked: number;
  /** The oldest ready task has been ready for this long. The age is 0 if none is ready. */
  readonly oldestAgeSeconds: number;
  /** The most attempts of a task that is locked or waits for its next attempt. */
  readonly mostAttempts: number;
}

const OF_DEPLOYMENT = `t.deployment_id = d.id COLLATE "C"
      AND t.state = 'open'
      AND NOT t.held`;

/**
 * Uses `external_task_fetch`. The ready tasks, which may be millions, are counted from the index alone. So a task past its
 * deadline counts until its timer withdraws it.
 */
export const COUNT_BACKLOG: Statement = {
  name: 'count_backlog',
  text: `
SELECT d.id AS "deploymentId", counted.channel, sum(counted.ready)::integer AS ready,
  sum(counted.locked)::integer AS locked, max(counted.attempts) AS "mostAttempts",
  COALESCE(EXTRACT(EPOCH FROM now() - min(counted.ready_at)), 0)::double precision AS "oldestAgeSeconds"
FROM unnest($1::text[]) AS d (id)
CROSS JOIN LATERAL (
  SELECT t.channel COLLATE "C" AS channel, count(*) AS ready, 0 AS locked, min(t.visible_at) AS ready_at, 0 AS attempts
  FROM external_task AS t
  WHERE ${OF_DEPLOYMENT}
    AND t.visible_at <= now()
  GROUP BY 1
  UNION ALL
  SELECT t.channel COLLATE "C", 0, count(t.lock_owner), NULL, max(t.generation)
  FROM external_task AS t
  WHERE ${OF_DEPLOYMENT}
    AND t.visible_at > now()
  GROUP BY 1
) AS counted
GROUP BY d.id, counted.channel
ORDER BY ready DESC
LIMIT $2::integer`,
};

/** Returns the `limit` channels with the most ready tasks. Channels without open tasks are left out. */
export const countBacklog = returningRows<BacklogRow, [deploymentIds: readonly string[], limit: number]>(
  COUNT_BACKLOG,
);

const KEY_LIMIT = { scope: '$3::text COLLATE "C"', maxConcurrent: '$4::integer', perMinute: '$5::integer' };

/** Uses `external_task_fetch` and the primary key of `task_key`. It reads all ready tasks of the queue. */
export const COUNT_WITHIN_KEY_LIMITS: Statement = {
  name: 'count_within_key_limits',
  text: `
WITH pair (channel, deployment_id, queue) AS (
  SELECT $1::text, d.id, 0
  FROM unnest($2::text[]) AS d (id)
)
SELECT COALESCE(sum(CASE WHEN k.key IS NULL THEN k.ready ELSE LEAST(k.ready, GREATEST(gate.room, 0)) END), 0)::integer AS count
FROM (
  SELECT pair.queue, task.key, count(*) AS ready
  FROM pair
  CROSS JOIN LATERAL (
    SELECT ${FAIRNESS_KEY} AS key
    FROM external_task AS t
    WHERE ${isQueuedOn('pair')}
      AND t.visible_at <= now()
    OFFSET 0
  ) AS task
  GROUP BY pair.queue, task.key
) AS k${keyGate('k', 'k.key', KEY_LIMIT)}`,
};

/** Counts the ready tasks of a queue for which their concurrency keys have room. */
export const countWithinKeyLimits = returningOne<
  { readonly count: number },
  [
    channel: string,
    deploymentIds: readonly string[],
    scope: string,
    maxConcurrent: number | null,
    perMinute: number | null,
  ]
>(COUNT_WITHIN_KEY_LIMITS);

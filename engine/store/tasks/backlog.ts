/** Counts ready and locked tasks exactly. Unlike `topics.ts`, it reads all of them. */
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';

export interface BacklogRow {
  readonly deploymentId: string;
  readonly channel: string;
  /** The number of tasks that a worker could fetch now. */
  readonly ready: number;
  readonly locked: number;
  /** The oldest ready task has been ready for this long. The age is 0 if none is ready. */
  readonly oldestAgeSeconds: number;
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
  sum(counted.locked)::integer AS locked,
  COALESCE(EXTRACT(EPOCH FROM now() - min(counted.ready_at)), 0)::double precision AS "oldestAgeSeconds"
FROM unnest($1::text[]) AS d (id)
CROSS JOIN LATERAL (
  SELECT t.channel COLLATE "C" AS channel, count(*) AS ready, 0 AS locked, min(t.visible_at) AS ready_at
  FROM external_task AS t
  WHERE ${OF_DEPLOYMENT}
    AND t.visible_at <= now()
  GROUP BY 1
  UNION ALL
  SELECT t.channel COLLATE "C", 0, count(t.lock_owner), NULL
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

/**
 * Stores what a pause changes beside the snapshot. Tasks, timers and signals are held as those of a failed instance are.
 *
 * A `held` outbox row is not claimed. An attempt that was under way ends as usual, and leaves the row held if it fails.
 */
import { returningIds, returningIdSet, returningNothing } from '../driver/returning.ts';

/** Uses `instance_pkey` and `outbox_instance`. */
export const MARK_PAUSES = {
  name: 'mark_pauses',
  text: `
WITH marked AS (
  UPDATE instance
  SET paused_at = to_timestamp(($2::double precision[])[array_position($1::uuid[], id)] / 1000)
  WHERE id = ANY ($1::uuid[])
)
UPDATE outbox
SET state = 'held'
WHERE instance_id = ANY ($1::uuid[]) AND state NOT IN ('poisoned', 'held')`,
};

/** Marks the instances as paused since these times, and holds their deliveries. */
export const markPauses =
  returningNothing<[instanceIds: readonly string[], timesMs: readonly number[]]>(MARK_PAUSES);

/** Uses `instance_pkey` and `outbox_instance`. */
export const END_PAUSES = {
  name: 'end_pauses',
  text: `
WITH marked AS (
  UPDATE instance
  SET paused_at = NULL
  WHERE id = ANY ($1::uuid[])
)
UPDATE outbox
SET state = 'open', visible_at = GREATEST(visible_at, now())
WHERE instance_id = ANY ($1::uuid[]) AND state = 'held'
RETURNING transport AS id`,
};

/** Returns the transport of each released delivery. Each is due from now, because a claim looks first among the recent rows. */
export const endPauses = returningIds<[instanceIds: readonly string[]]>(END_PAUSES);

/** Uses `instance_pkey`. */
export const FIND_PAUSED_INSTANCES = {
  name: 'find_paused_instances',
  text: `
SELECT id
FROM instance
WHERE id = ANY ($1::uuid[]) AND num_nonnulls(paused_at) = 1`,
};

/** Returns those of the instances that are paused. */
export const findPausedInstances = returningIdSet(FIND_PAUSED_INSTANCES);

export interface MovedDeadline {
  readonly instanceId: string;
  readonly idempotencyKey: string;
  readonly deadlineMs: number;
}

const movingDeadlines = (table: string): string => `
  UPDATE ${table} AS t
  SET deadline = to_timestamp(c.deadline_ms / 1000)
  FROM unnest($1::uuid[], $2::text[], $3::double precision[]) AS c (instance_id, key, deadline_ms)
  WHERE t.instance_id = ANY ($1::uuid[]) AND t.instance_id = c.instance_id AND t.idempotency_key = c.key
    AND t.deadline IS NOT NULL`;

/** Uses `outbox_instance` and `external_task_instance`. */
export const MOVE_DEADLINES = {
  name: 'move_deadlines',
  text: `
WITH deliveries AS (${movingDeadlines('outbox')}
)${movingDeadlines('external_task')}`,
};

/** Sets the time after which no attempt of a call begins. */
export const moveDeadlines = returningNothing<[calls: readonly MovedDeadline[]]>(MOVE_DEADLINES, {
  bind: (calls) => [
    calls.map(({ instanceId }) => instanceId),
    calls.map(({ idempotencyKey }) => idempotencyKey),
    calls.map(({ deadlineMs }) => deadlineMs),
  ],
});

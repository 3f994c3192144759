/**
 * An operator can send a poisoned delivery again, or give it up. Each action closes the row's incident in the same statement, so that an open
 * incident always has its row. An operator can also end the wait of a failing delivery for its next attempt.
 */
import { returningFirst } from '../driver/returning.ts';
import { doubtSinceOf, hasIncident, IS_ADDRESS_CHANGED, isOnce, policyWithAddress } from './doubt.ts';

/** The row that was requeued or discarded. */
export interface RepairedDelivery {
  readonly id: string;
  readonly transport: string;
  readonly channel: string;
  readonly instanceId: string;
}

/** Uses `outbox_poisoned` and `incident_instance`. */
const repairing = (change: string): string => `
WITH repaired AS (
  ${change}
  WHERE id = $1::uuid AND state = 'poisoned'
  RETURNING id, instance_id, transport, channel
), resolved AS (
  UPDATE incident AS i
  SET resolved_at = now()
  WHERE i.instance_id = (SELECT instance_id FROM repaired)
    AND i.subject_id = $1::uuid
    AND i.kind = 'delivery-poisoned'
    AND i.resolved_at IS NULL
)
SELECT id, transport, channel, instance_id AS "instanceId"
FROM repaired`;

/** Uses `instance_pkey`. The lock keeps a pause or a resume from missing the row. */
const REQUEUED_STATE = `CASE
      WHEN (SELECT i.paused_at FROM instance AS i WHERE i.id = outbox.instance_id FOR SHARE) IS NULL THEN 'open' ELSE 'held' END`;

/**
 * Resets the attempt count, so that the delivery gets all its retries again. With `effect: once`, the retry says that nothing has
 * happened, unless the incident reports a plain failure, as one from before a migration may.
 * The lifetime of a key begins anew, and another address is allowed, only if the incident has told the operator of that risk.
 */
export const REQUEUE_DELIVERY = {
  name: 'requeue_delivery',
  text: repairing(
    `UPDATE outbox
  SET state = ${REQUEUED_STATE}, visible_at = now(), attempts = 0, failed_attempt = NULL, judged_attempt = 0, claimed_at = now(),
    retries = GREATEST(retries - free_attempts, 0), free_attempts = 0,
    policy = CASE WHEN NOT $2::boolean AND ${IS_ADDRESS_CHANGED} THEN ${policyWithAddress('NULL::text')} ELSE policy END,
    doubt_since = CASE
      WHEN $2::boolean THEN ${doubtSinceOf('outbox')}
      WHEN ${isOnce('outbox')}
        AND NOT ${hasIncident('SUTRA.OUTBOX.REFUSED')}
        AND NOT ${hasIncident('SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED')} THEN NULL
      WHEN ${hasIncident('SUTRA.OUTBOX.KEY_EXPIRED')} THEN now()
      ELSE ${doubtSinceOf('outbox')} END`,
  ),
};

/**
 * Returns null if no poisoned row has this id. The caller must wake the relay's loop for the row's transport.
 * @param keepsDoubt nobody has looked at this delivery's incident, so a request that needs a decision raises it again
 */
export const requeueDelivery = returningFirst<RepairedDelivery, [id: string, keepsDoubt?: boolean]>(
  REQUEUE_DELIVERY,
  { bind: (id, keepsDoubt = true) => [id, keepsDoubt] },
);

export const DISCARD_DELIVERY = { name: 'discard_delivery', text: repairing('DELETE FROM outbox') };

/** Returns null if no poisoned row has this id. An instance that waits for the answer goes on waiting. */
export const discardDelivery = returningFirst<RepairedDelivery, [id: string]>(DISCARD_DELIVERY);

/**
 * Uses `outbox_pkey`. It leaves a row whose attempt is under way, because a second request beside it could overtake a later ordered send.
 * The attempts are not reset, so the limit and the backoff go on as they would have.
 */
export const HASTEN_DELIVERY = {
  name: 'hasten_delivery',
  text: `
UPDATE outbox
SET visible_at = LEAST(visible_at, now())
WHERE id = (
  SELECT id
  FROM outbox
  WHERE id = $1::uuid AND state <> 'poisoned' AND failed_attempt = attempts AND (deadline > now()) IS NOT FALSE
  FOR UPDATE SKIP LOCKED)
RETURNING id, transport, channel, instance_id AS "instanceId"`,
};

/** Returns null unless the delivery waits for its next attempt. The caller must wake the relay's loop for the row's transport. */
export const hastenDelivery = returningFirst<RepairedDelivery, [id: string]>(HASTEN_DELIVERY);

/**
 * The statements for deliveries that pass the gate of a service. A row that waits at a gate stays due and unchanged, so it uses
 * no attempt and has no error.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Delivery } from '../../ports/transport.ts';
import { returningOne, returningRows } from '../driver/returning.ts';
import { withoutDamaged } from '../encryption/open-rows.ts';
import { CHANNEL_KEY, COLUMNS, isDue, lateness, openDeliveries } from './delivery.ts';
import { BEGIN_ATTEMPT } from './doubt.ts';

/**
 * The row `o` has passed a gate, and its request is under way. The claim notes until when it has hidden the row. So this ends
 * when a failure sets another time, and when that time passes because the replica has died.
 */
export const IS_IN_FLIGHT = `o.state <> 'poisoned' AND o.visible_at > now()
      AND o.policy -> 'claimedUntil' = to_jsonb(extract(epoch FROM o.visible_at))`;

export interface WaitingDelivery extends Pick<Delivery, 'id' | 'deploymentId' | 'channel'> {
  readonly channelKey: string;
  readonly bodyBytes: number;
  readonly lateMs: number;
}

/** Uses `outbox_due`. The row locks end with the statement, and only serve to skip the rows that a turn holds. */
export const FIND_WAITING_DELIVERIES = {
  name: 'find_waiting_deliveries',
  text: `
SELECT id, deployment_id AS "deploymentId", channel, ${CHANNEL_KEY} AS "channelKey", octet_length(body) AS "bodyBytes",
  ${lateness('visible_at')}
FROM outbox AS due
WHERE transport = $1
  AND state = 'open'
  AND ${isDue('$5')}
  AND (deadline IS NULL OR deadline > now())
  AND (${CHANNEL_KEY} = ANY($3::text[])) IS NOT FALSE
  AND (octet_length(body) > $4::integer) IS NOT TRUE
ORDER BY visible_at, id
LIMIT $2::integer
FOR UPDATE SKIP LOCKED`,
};

/** Lists the oldest due rows of some channels, without their contents. */
export const findWaitingDeliveries = returningRows<
  WaitingDelivery,
  [
    transport: string,
    limit: number,
    channelKeys: readonly string[],
    maxBodyBytes: number | null,
    maxLateMs: number | null,
  ]
>(FIND_WAITING_DELIVERIES);

const HIDDEN_UNTIL = `now() + ($2::double precision[])[array_position($1::uuid[], id)] * interval '1 millisecond'`;

/** Uses `outbox_pkey`. */
export const CLAIM_GATED_DELIVERIES = {
  name: 'claim_gated_deliveries',
  text: `
UPDATE outbox
SET visible_at = ${HIDDEN_UNTIL}, ${BEGIN_ATTEMPT},
  policy = policy || jsonb_build_object('claimedUntil', extract(epoch FROM ${HIDDEN_UNTIL}))
WHERE id = ANY(ARRAY(
  SELECT due.id
  FROM outbox AS due
  WHERE due.id = ANY($1::uuid[]) AND due.state NOT IN ('poisoned', 'held') AND due.visible_at <= now()
    AND (due.deadline IS NULL OR due.deadline > now())
  FOR UPDATE SKIP LOCKED))
RETURNING ${COLUMNS}, attempts AS attempt, policy -> 'probe' AS probe`,
};

/** Claims those of the rows that are still due, and hides each for its `lockMs`. The transaction must hold their gates. */
export async function claimGatedDeliveries(
  transaction: StatementRunner,
  rows: readonly { readonly id: string; readonly lockMs: number }[],
): Promise<readonly Delivery[]> {
  const values = [rows.map(({ id }) => id), rows.map(({ lockMs }) => lockMs)];
  const claimed = await transaction.run<Delivery>(CLAIM_GATED_DELIVERIES, values);
  return withoutDamaged(openDeliveries, transaction.cipher, claimed);
}

/** Uses `outbox_due`, once for each transport. */
export const NEXT_LATER_DELIVERY = {
  name: 'next_later_delivery',
  text: `
SELECT (extract(epoch FROM min(next.visible_at) - now()) * 1000)::double precision AS "dueInMs"
FROM unnest($1::text[]) AS t (transport)
CROSS JOIN LATERAL (
  SELECT o.visible_at
  FROM outbox AS o
  WHERE o.transport = t.transport
    AND o.state = 'open'
    AND o.visible_at > now()
    AND (o.deadline IS NULL OR o.deadline > now())
  ORDER BY o.visible_at
  LIMIT 1
) AS next`,
};

/** Returns the time until the next row becomes due. It passes over the rows that are due already, as those at a gate are. */
export const nextLaterDelivery = returningOne<
  { readonly dueInMs: number | null },
  [transports: readonly string[]]
>(NEXT_LATER_DELIVERY);

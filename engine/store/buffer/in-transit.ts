/** Finds the messages that the engine has accepted, and is about to offer to an instance. */
import type { Acceptance } from '../../core/mailbox/mailbox.ts';
import type { ChannelName } from '../../ports/transport.ts';
import { returningRows } from '../driver/returning.ts';
import { ACCEPTED_AT_MS } from './messages.ts';

/** Uses `buffered_message_keys` and `buffer_check_pkey`. A message without an open check has been tried, and was not taken. */
export const READ_IN_TRANSIT = {
  name: 'read_in_transit',
  text: `
SELECT k.key, oldest.id, oldest."atMs"
FROM unnest($1::text[]) AS k (key)
CROSS JOIN LATERAL (
  SELECT id, ${ACCEPTED_AT_MS} AS "atMs"
  FROM (
    SELECT id, created_at, expires_at, lookup_keys
    FROM buffered_message
    WHERE lookup_keys @> ARRAY[k.key] AND instance_id IS NULL
    OFFSET 0
  ) AS m
  WHERE EXISTS (
    SELECT FROM buffer_check AS c
    WHERE c.id > 0 AND c.created_at < m.expires_at AND c.lookup_key = ANY(m.lookup_keys))
  ORDER BY created_at, id
  LIMIT 1
) AS oldest`,
};

/** Reads the oldest such message of each wait key that has one. */
export const readInTransit = returningRows<
  Acceptance & { readonly key: string },
  [waitKeys: readonly string[]]
>(READ_IN_TRANSIT);

/** Uses `send_queue_channel`. */
export const READ_OLDEST_SENT = {
  name: 'read_oldest_sent',
  text: `
SELECT k.tenant, k.module, k.channel, oldest.id, oldest."atMs"
FROM unnest($1::text[], $2::text[], $3::text[]) AS k (tenant, module, channel)
CROSS JOIN LATERAL (
  SELECT id, ${ACCEPTED_AT_MS} AS "atMs"
  FROM send_queue
  WHERE kind = 'message' AND tenant = k.tenant AND module = k.module AND channel = k.channel
  ORDER BY position
  LIMIT 1
) AS oldest`,
};

/** Reads the first row of the send queue for each channel that has one. */
export const readOldestSent = returningRows<Acceptance & ChannelName, [channels: readonly ChannelName[]]>(
  READ_OLDEST_SENT,
  {
    bind: (channels) => [
      channels.map(({ tenant }) => tenant),
      channels.map(({ module }) => module),
      channels.map(({ channel }) => channel),
    ],
  },
);

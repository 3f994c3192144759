/**
 * Keeps the reply to a later request of an instance for as long as the request's dedup key, whether or not its sender still waits.
 *
 * The commit that replies knows only the request's id, which is a hash of the key. So it adds a row of its own to the inbox, in the
 * instance's tenant, where it is encrypted, erased and purged as keys are. Its key is `instance/request/turn/holder`. If one reply
 * answers several requests, only the row of the request `holder` has it.
 */
import type { InboxRow, StoredReply } from './inbox.ts';

const CHANNEL = '/sutra/replies';

/** The id of a request with a dedup key (`requestIdOf`). No repetition could ask for the reply to any other. */
const KEYED_REQUEST = /^[\da-f]{16}$/;

export function keptReplies(
  { id: instanceId, tenant }: { readonly id: string; readonly tenant: string },
  turn: number,
  replies: ReadonlyMap<string, StoredReply>,
): (InboxRow & { readonly reply: StoredReply | null })[] {
  const holders = new Map<StoredReply, string>();
  return [...replies]
    .filter(([id]) => KEYED_REQUEST.test(id))
    .map(([id, reply]) => {
      const holder = holders.get(reply) ?? id;
      holders.set(reply, holder);
      const dedupKey = [instanceId, id, String(turn).padStart(10, '0'), holder].join('/');
      const own = holder === id ? reply : null;
      return { tenant, module: '', channel: CHANNEL, dedupKey, instanceId, reply: own };
    });
}

/**
 * SQL for the reply to the request `w`, whose key has the inbox row `own`. Uses `inbox_pkey`.
 *
 * A key can be used again once it is purged, so an older reply does not count. The margin is for a transaction that began before
 * that of the key, and locked the instance after it.
 */
export const KEPT_REPLY = `(
    SELECT held.reply
    FROM (
      SELECT string_to_array(r.dedup_key, '/') AS parts
      FROM inbox AS r
      WHERE r.tenant = w.tenant AND r.module = '' AND r.channel = '${CHANNEL}'
        AND r.dedup_key > w.id || '/' || w.request_id || '/0000000000'
        AND r.dedup_key < w.id || '/' || w.request_id || '/9999999999'
        AND r.received_at > own.received_at - interval '1 minute'
      ORDER BY r.dedup_key DESC
      LIMIT 1
    ) AS latest
    CROSS JOIN LATERAL (
      SELECT reply
      FROM inbox
      WHERE tenant = w.tenant AND module = '' AND channel = '${CHANNEL}'
        AND dedup_key = w.id || '/' || parts[4] || '/' || parts[3] || '/' || parts[4]
      OFFSET 0
    ) AS held
  )`;

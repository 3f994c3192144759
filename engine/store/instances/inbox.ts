/**
 * The inbox as a turn's commit uses it: find duplicates first, record the keys last.
 *
 * The keys are looked up before anything runs and inserted with the other writes. Inserting first and
 * adding the outcome later would write every row twice; two commits racing for one key are caught by
 * the primary key at the end, and the later one runs again and finds the duplicate.
 */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing, returningOne } from '../driver/returning.ts';
import { RowParameters, type Columns } from '../driver/row-parameters.ts';
import { RECORDED_INSTANCE } from '../erasure/erased-keys.ts';

export interface InboxKey {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
  readonly dedupKey: string;
}

export const INBOX_KEY_COLUMNS: Columns<InboxKey> = {
  tenant: ['text', (row) => row.tenant],
  module: ['text', (row) => row.module],
  channel: ['text', (row) => row.channel],
  dedup_key: ['text', (row) => row.dedupKey],
};

export const INBOX_KEYS = new RowParameters(INBOX_KEY_COLUMNS);

/** A reply in its stored form. It is kept for duplicate messages, and for a request that waits on another replica. */
export interface StoredReply {
  readonly contentType: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly bodyBase64: string;
  /** This stands for the reply of a handler whose run has ended without one. */
  readonly runOutcome?: 'finished' | 'interrupted';
}

export function sealReply(cipher: PayloadCipher, reply: StoredReply | null, owner: string): string | null {
  return reply === null ? null : cipher.sealJson(JSON.stringify(reply), owner);
}

export interface InboxRow extends InboxKey {
  readonly instanceId: string;
  /** Only a key that a sender has chosen has one (`engine/turns/content-digest.ts`). */
  readonly contentDigest?: string | null | undefined;
}

/** Stands for the digest of a key that a release before 0.9.0 has stored without one. It is never stored. */
export const UNHASHED = 'unhashed';

export interface StoredDigest extends Pick<InboxRow, 'tenant' | 'contentDigest'> {
  readonly isUnhashed: boolean;
}

/**
 * Decrypts a stored digest. It is null if its key is gone: `sutra db rekey` of release 0.7.0 passes digests by, and a repeat must
 * not fail for that.
 */
export function openDigest(cipher: PayloadCipher, row: StoredDigest): string | null {
  if (row.isUnhashed) return UNHASHED;
  try {
    return cipher.open(row.contentDigest ?? null, row.tenant);
  } catch {
    return null;
  }
}

/** Builds SQL for the key under which the task's result is recorded. It is what `publicKeyOf` gives for the task of an instance. */
export const publicKeyIn = (
  task: string,
): string => `CASE WHEN strpos(${task}.idempotency_key, '~') = 0 THEN ${task}.idempotency_key
      ELSE split_part(${task}.idempotency_key, ':', 1) || ':' || split_part(${task}.idempotency_key, '~', 2) END`;

/** Uses `inbox_pkey` and `external_task_pkey`. It always returns a row, so that the turn learns the database's time. */
export const FIND_INBOX_ROWS = {
  name: 'find_inbox_rows',
  text: `
SELECT (extract(epoch FROM clock.now_at) * 1000)::float8 AS "nowMs", i.tenant, i.module, i.channel,
  i.dedup_key AS "dedupKey", i.instance_id AS "instanceId", i.content_digest AS "contentDigest", i.is_unhashed AS "isUnhashed"
FROM (SELECT date_trunc('milliseconds', now()) AS now_at) AS clock
LEFT JOIN (
  SELECT k.tenant, k.module, k.channel, k.dedup_key, found.instance_id, found.content_digest, found.is_unhashed
  FROM (
    SELECT given.tenant, given.module, given.channel, given.dedup_key
    FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) AS given (tenant, module, channel, dedup_key)
    UNION ALL
    SELECT t.tenant, t.module, t.channel, ${publicKeyIn('t')}
    FROM external_task AS t
    WHERE t.id = ANY($5::uuid[])
  ) AS k
  CROSS JOIN LATERAL (${RECORDED_INSTANCE}
    OFFSET 0
  ) AS found
) AS i ON true`,
};

/** A batch without keys to look up reads only the time, which costs a fraction of the search. */
export const READ_TURN_TIME = {
  name: 'read_turn_time',
  text: `
SELECT (extract(epoch FROM date_trunc('milliseconds', now())) * 1000)::float8 AS "nowMs"`,
};

export const readTurnTime = returningOne<{ readonly nowMs: number }>(READ_TURN_TIME);

/** If no key is found, the statement returns one row that has only the database's time. */
type FoundRow =
  | (InboxRow & StoredDigest & { readonly nowMs: number })
  | { readonly instanceId: null; readonly nowMs: number };

/**
 * Returns the inbox rows that already exist, and the transaction's time in milliseconds.
 * @param taskIds tasks whose idempotency keys are looked up too, because their results are recorded under those keys
 */
export async function findInboxRows(
  runner: StatementRunner,
  keys: readonly InboxKey[],
  taskIds: readonly string[],
): Promise<{ readonly nowMs: number; readonly rows: readonly InboxRow[] }> {
  if (keys.length + taskIds.length === 0) {
    const [clock] = await runner.run<Pick<FoundRow, 'nowMs'>>(READ_TURN_TIME, []);
    return { nowMs: clock?.nowMs ?? 0, rows: [] };
  }
  const found = await runner.run<FoundRow>(FIND_INBOX_ROWS, [...INBOX_KEYS.values('many', keys), taskIds]);
  const rows = found
    .filter((row) => row.instanceId !== null)
    .map((row) => ({ ...row, contentDigest: openDigest(runner.cipher, row) }));
  return { nowMs: found[0]?.nowMs ?? 0, rows };
}

/**
 * Keys are inserted in one order everywhere, so that two commits that race for several keys wait for
 * each other instead of deadlocking.
 */
export const INSERT_INBOX_ROWS = {
  name: 'insert_inbox_rows',
  text: `
INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id, reply, content_digest)
SELECT k.tenant, k.module, k.channel, k.dedup_key, k.instance_id, k.reply, k.content_digest
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::uuid[], $6::jsonb[], $7::text[])
  AS k (tenant, module, channel, dedup_key, instance_id, reply, content_digest)
ORDER BY k.tenant, k.module, k.channel, k.dedup_key
ON CONFLICT DO NOTHING
RETURNING dedup_key`,
};

/** Returns the number of inserted rows. If it is lower than was given, another commit has taken a key meanwhile. */
export async function insertInboxRows(
  runner: StatementRunner,
  rows: readonly (InboxRow & { readonly reply: StoredReply | null })[],
): Promise<number> {
  const inserted = await runner.run(INSERT_INBOX_ROWS, [
    ...INBOX_KEYS.values('many', rows),
    rows.map((row) => row.instanceId),
    rows.map((row) => sealReply(runner.cipher, row.reply, row.tenant)),
    rows.map((row) => runner.cipher.seal(row.contentDigest ?? null, row.tenant)),
  ]);
  return inserted.length;
}

/** Finds rows by `inbox_pkey`, and updates them by `ctid`. It keeps an earlier reply, and ignores keys that were purged. */
export const RECORD_REPLIES = {
  name: 'record_replies',
  text: `
UPDATE inbox SET reply = k.reply
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::jsonb[])
  AS k (tenant, module, channel, dedup_key, reply)
CROSS JOIN LATERAL (
  SELECT kept.ctid
  FROM inbox AS kept
  WHERE kept.tenant = k.tenant AND kept.module = k.module
    AND kept.channel = k.channel AND kept.dedup_key = k.dedup_key
  OFFSET 0
) AS found
WHERE inbox.ctid = found.ctid
  AND inbox.reply IS NULL`,
};

export async function recordReplies(
  runner: StatementRunner,
  rows: readonly (InboxKey & { readonly reply: StoredReply })[],
): Promise<void> {
  await runner.run(RECORD_REPLIES, [
    ...INBOX_KEYS.values('many', rows),
    rows.map((row) => sealReply(runner.cipher, row.reply, row.tenant)),
  ]);
}

/** A cleared digest is null, or begins with this. The id of its submission may follow, by which that submission's own retry is still known. */
export const CLEARED_DIGEST = 'submission ';

/** A digest ends with the JSON of its terms (engine/turns/content-digest.ts). */
const TERMS = `substr(content_digest, strpos(content_digest, '{'))::jsonb`;
const COVERED_TERM = '"covered":';
const COVERS_SECRET = `strpos(content_digest, '${COVERED_TERM}') > 0`;

export function coversSecret(digest: string): boolean {
  return digest.includes(COVERED_TERM);
}

/**
 * Builds SQL that clears the digests against which a guess of these instances' secrets could be tested. The instance is locked,
 * so a row that another transaction has locked is being deleted or encrypted. Uses `inbox_secret_digest`.
 */
export const clearSecretDigests = (instanceIds: string, condition = 'true'): string => `
  UPDATE inbox SET content_digest = '${CLEARED_DIGEST}' || (${TERMS} ->> 'submissionId'), may_be_unhashed = false
  WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM inbox
    WHERE instance_id = ANY (${instanceIds}) AND ${COVERS_SECRET} AND ${condition}
    FOR UPDATE SKIP LOCKED
  ))`;

/** The CASE keeps the cast away from digests that have no terms. */
export const CLEAR_SECRET_DIGESTS = {
  name: 'clear_secret_digests',
  text: clearSecretDigests(
    'ARRAY[$1::uuid]',
    `CASE WHEN ${COVERS_SECRET} THEN jsonb_exists_any(${TERMS} -> 'covered', $2::text[]) END`,
  ),
};

export const clearDigestsOf =
  returningNothing<[instanceId: string, lostNames: readonly string[]]>(CLEAR_SECRET_DIGESTS);

/** Uses `inbox_pkey`. */
export const READ_INBOX_REPLY = {
  name: 'read_inbox_reply',
  text: `
SELECT inbox.reply
FROM inbox
WHERE tenant = $1::text AND module = $2::text AND channel = $3::text AND dedup_key = $4::text`,
};

export async function readInboxReply(runner: StatementRunner, key: InboxKey): Promise<StoredReply | null> {
  const rows = await runner.run<{ reply: StoredReply | null }>(
    READ_INBOX_REPLY,
    INBOX_KEYS.values('one', [key]),
  );
  return runner.cipher.openJson(rows[0]?.reply ?? null, key.tenant);
}

/** Only the editor of `sutra dev` does this, so that a trial can send a message again. */
export const FORGET_MESSAGES = {
  name: 'forget_messages',
  text: `
WITH unbuffered AS (
  DELETE FROM buffered_message
  WHERE tenant = $1::text AND module = $2::text AND channel = ANY ($3::text[])
)
DELETE FROM inbox
WHERE tenant = $1::text AND module = $2::text AND channel = ANY ($3::text[])`,
};

export const forgetMessages =
  returningNothing<[tenant: string, module: string, channels: readonly string[]]>(FORGET_MESSAGES);

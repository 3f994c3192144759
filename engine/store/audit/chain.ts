/**
 * Builds the hash chain of the audit log. Triggers write its links; this file seals them, which gives each a position and a
 * hash that covers all links before it.
 *
 * - No request waits for the chain. Only sealing takes its lock.
 * - A link is committed with the write that it describes, so a kill leaves only unsealed links, which any replica seals.
 * - Retention deletes links only from the front, and leaves one whose time shows that the rest was due.
 */
import { sha256 } from '../../../base/sha256.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Database, Statement } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import type { BackfillPass, FilledBatch } from '../format/backfills.ts';
import type { Purge, Purged } from '../maintenance/purge-walk.ts';

/** The name of the backfill that links the entries from before the chain. */
export const AUDIT_BACKFILL = 'audit-links';

/** The number of links in one batch. It is a guess, so that a batch takes tens of milliseconds. */
const BATCH = 1_000;

export interface LinkContent {
  readonly kind: 'open' | 'closed' | 'purged';
  readonly entryId: string | null;
  readonly entryAt: Date;
  readonly requestHash: Buffer | null;
  readonly outcomeHash: Buffer | null;
  readonly writtenAt: Date;
}

export const LINK_CONTENT = `l.kind, l.entry_id AS "entryId", l.entry_at AS "entryAt", l.request_hash AS "requestHash",
  l.outcome_hash AS "outcomeHash", l.written_at AS "writtenAt"`;

/** SQL for the hashes of the audit entry `e`. It repeats the trigger's, so that a check trusts no function in the database. */
export const REQUEST_HASH = `sha256(convert_to(jsonb_build_array(e.id, (extract(epoch FROM e.at) * 1000000)::bigint, e.actor_id,
  e.actor_name, e.action, e.target)::text, 'UTF8'))`;
export const OUTCOME_HASH = `sha256(convert_to(jsonb_build_array(e.tenant, e.module, e.tenants, e.status, e.code, e.detail)::text, 'UTF8'))`;

/** The time of the newest entry that retention has deleted. Uses `audit_link_purged`. */
export const PURGED_UP_TO = `(SELECT max(entry_at) FROM audit_link WHERE kind = 'purged')`;

export function hashOfLink(position: number, previousHash: Buffer | null, link: LinkContent): Buffer {
  const hashes = [previousHash, link.requestHash, link.outcomeHash].map((hash) => hash?.toString('hex'));
  return sha256(JSON.stringify([position, link.kind, link.entryId, link.entryAt, link.writtenAt, hashes]));
}

export const LOCK_AUDIT_CHAIN: Statement = {
  name: 'lock_audit_chain',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.auditChain})`,
};

export const READ_LAST_LINK: Statement = {
  name: 'read_last_link',
  text: `
SELECT position, hash
FROM audit_link
WHERE position IS NOT NULL
ORDER BY position DESC
LIMIT 1`,
};

export const READ_UNSEALED_LINKS: Statement = {
  name: 'read_unsealed_links',
  text: `
SELECT l.id, ${LINK_CONTENT}
FROM audit_link AS l
WHERE l.position IS NULL
ORDER BY l.written_at
LIMIT ${BATCH}`,
};

export const SEAL_LINKS: Statement = {
  name: 'seal_links',
  text: `
UPDATE audit_link AS l
SET position = s.position, previous_hash = decode(s.previous, 'hex'), hash = decode(s.hash, 'hex')
FROM jsonb_to_recordset($2::jsonb) AS s (id uuid, position bigint, previous text, hash text)
WHERE l.id = ANY ($1::uuid[]) AND l.id = s.id`,
};

/** Seals the oldest unsealed links, and returns true if more may be left. */
export function sealLinks(database: Database): Promise<boolean> {
  return database.transaction(async (transaction) => {
    const [, [last], links] = await Promise.all([
      transaction.run(LOCK_AUDIT_CHAIN, []),
      transaction.run<{ position: number; hash: Buffer | null }>(READ_LAST_LINK, []),
      transaction.run<LinkContent & { id: string }>(READ_UNSEALED_LINKS, []),
    ]);
    if (links.length === 0) return false;
    let { position, hash } = last ?? { position: 0, hash: null };
    const sealed = links.map((link) => {
      const previous = hash?.toString('hex');
      position += 1;
      hash = hashOfLink(position, hash, link);
      return { id: link.id, position, previous, hash: hash.toString('hex') };
    });
    await transaction.run(SEAL_LINKS, [links.map(({ id }) => id), JSON.stringify(sealed)]);
    return links.length === BATCH;
  });
}

/** A link is never older than its entry, so the entries of the deleted links are gone. */
export const PURGE_AUDIT_LINKS: Statement = {
  name: 'purge_audit_links',
  text: `
WITH front AS (
  SELECT position, (written_at <= ${PURGED_UP_TO} AND written_at < COALESCE((SELECT min(at) FROM audit_entry), 'infinity')) AS is_due
  FROM audit_link
  WHERE position >= $2::bigint
  ORDER BY position
  LIMIT $1::integer + 1
), gone AS (
  DELETE FROM audit_link
  WHERE position >= $2::bigint
    AND position < (SELECT COALESCE(min(position) FILTER (WHERE is_due IS NOT TRUE) - 1, max(position)) FROM front)
  RETURNING position
)
SELECT count(*) AS deleted, 0 AS kept, count(*) = $1::integer AS "hasMore", max(position)::text AS reached, NULL AS "behindMs"
FROM gone`,
};

export const purgeAuditLinks: Purge = async (runner, _retentionMs, limit, range) =>
  onlyRow(await runner.run<Purged>(PURGE_AUDIT_LINKS, [limit, range?.from ?? 0]));

export const LINK_OLD_AUDIT_ENTRIES: Statement = {
  name: 'link_old_audit_entries',
  text: `
WITH page AS (
  SELECT id FROM audit_entry WHERE id > $1::uuid ORDER BY id LIMIT ${BATCH}
), linked AS (
  INSERT INTO audit_link (kind, entry_id, entry_at, request_hash, outcome_hash)
  SELECT CASE WHEN e.status IS NULL THEN 'open' ELSE 'closed' END, e.id, e.at, ${REQUEST_HASH}, ${OUTCOME_HASH}
  FROM audit_entry AS e
  WHERE e.id = ANY (ARRAY(SELECT id FROM page)) AND (SELECT count(*) FROM audit_link WHERE entry_id = e.id) = 0
)
SELECT id FROM page ORDER BY id DESC LIMIT 1`,
};

export async function linkOldEntries(database: Database, { afterId }: BackfillPass): Promise<FilledBatch> {
  const [last] = await database.run<{ id: string }>(LINK_OLD_AUDIT_ENTRIES, [afterId]);
  await sealLinks(database);
  return { lastId: last?.id ?? null, isWhole: true };
}

/**
 * Checks the audit log against its chain: first that each entry has a link, then each link against its entry and its predecessor.
 * Each page is one statement, so requests and retention may go on meanwhile.
 */
import type { Database, Statement } from '../driver/database.ts';
import { decodeCursor, DIGITS_PART, encodeCursor, UUID_PART } from '../queries/list.ts';
import {
  AUDIT_BACKFILL,
  hashOfLink,
  LINK_CONTENT,
  OUTCOME_HASH,
  PURGED_UP_TO,
  REQUEST_HASH,
  sealLinks,
  type LinkContent,
} from './chain.ts';

export const VIOLATION_KINDS = [
  'changed',
  'missing',
  'inserted',
  'chain-broken',
  'anchor-not-found',
] as const;

export interface AuditViolation {
  readonly kind: (typeof VIOLATION_KINDS)[number];
  /** The id is null if the damage is in the hash chain and not in an entry. */
  readonly entryId: string | null;
  /** This is the time of the entry, or of the link at which the chain is broken. */
  readonly at: Date | null;
}

export interface Verification {
  readonly faults: AuditViolation[];
  entryCount: number;
  /** The number of entries that are older than the hash chain, and that the backfill has not linked yet. */
  unchainedCount: number;
  purgedUpTo: Date | null;
  /** The anchor names the last link that was read. */
  anchor: string | null;
  /** The cursor is null when the check is complete. */
  nextCursor: string | null;
}

/** A link's position and hash. */
export const ANCHOR_FORM = /^[1-9]\d{0,14}:[0-9a-f]{64}$/;

const PAGE_ROWS = 2_000;
/** A verification request starts no further page after it has run this long. */
const STEP_MS = 2_000;
const FIRST_ID = '00000000-0000-0000-0000-000000000000';
const LIST = 'verify_audit';

export const CHECK_AUDIT_ENTRIES: Statement = {
  name: 'check_audit_entries',
  text: `
SELECT e.id, e.at, l.count AS "linkCount", e.status IS NOT NULL AND l.closed = 0 AS "lacksOutcome",
  EXISTS (SELECT FROM backfill WHERE name = '${AUDIT_BACKFILL}') AS "mayBeOld"
FROM (SELECT id, at, status FROM audit_entry WHERE id >= $1::uuid ORDER BY id LIMIT ${PAGE_ROWS + 1}) AS e,
  LATERAL (SELECT count(*), count(*) FILTER (WHERE kind = 'closed') AS closed FROM audit_link WHERE entry_id = e.id) AS l
ORDER BY e.id`,
};

interface EntryRow {
  readonly id: string;
  readonly at: Date;
  readonly linkCount: number;
  readonly lacksOutcome: boolean;
  readonly mayBeOld: boolean;
}

export const CHECK_AUDIT_LINKS: Statement = {
  name: 'check_audit_links',
  text: `
SELECT l.position, l.previous_hash AS "previousHash", l.hash, ${LINK_CONTENT}, ${PURGED_UP_TO} AS "purgedUpTo",
  (SELECT (l.request_hash = ${REQUEST_HASH}
      AND (l.kind = 'open' AND e.status IS NOT NULL OR l.outcome_hash = ${OUTCOME_HASH})) IS TRUE
    FROM audit_entry AS e
    WHERE e.id BETWEEN l.entry_id AND l.entry_id
    ORDER BY e.id
    LIMIT 1) AS "isSame"
FROM audit_link AS l
WHERE l.position >= $1::bigint
ORDER BY l.position
LIMIT ${PAGE_ROWS}`,
};

interface LinkRow extends LinkContent {
  readonly position: number;
  readonly previousHash: Buffer | null;
  readonly hash: Buffer | null;
  readonly purgedUpTo: Date | null;
  /** Whether the audit entry matches the link's hashes, or null if the entry does not exist. */
  readonly isSame: boolean | null;
}

export const READ_LINK_HASH: Statement = {
  name: 'read_link_hash',
  text: `
SELECT encode(hash, 'hex') AS hash
FROM audit_link
WHERE position = $1::bigint`,
};

/**
 * Verifies as much of the audit log as fits into one request.
 * @param anchor the last link of an earlier check, which must still be in the chain
 * @throws EngineError SUTRA.OPERATE.CURSOR_INVALID
 */
export async function verifyAudit(
  database: Database,
  anchor: string | null,
  cursor: string | null,
): Promise<Verification> {
  const found: Verification = {
    faults: [],
    entryCount: 0,
    unchainedCount: 0,
    purgedUpTo: null,
    anchor: null,
    nextCursor: cursor ?? encodeCursor(LIST, [FIRST_ID, '0']),
  };
  const endsAt = performance.now() + STEP_MS;
  while (found.nextCursor !== null && found.faults.length < PAGE_ROWS && performance.now() < endsAt) {
    const [id = '', position] = decodeCursor(LIST, found.nextCursor, [ID_OR_DONE, DIGITS_PART]);
    if (id !== '') found.nextCursor = encodeCursor(LIST, [await checkEntries(database, id, found), '0']);
    else if (position !== '0' || !(await sealLinks(database))) {
      const next = await checkLinks(database, Number(position), found);
      found.nextCursor = next === null ? null : encodeCursor(LIST, ['', String(next)]);
    }
  }
  if (anchor !== null && found.nextCursor === null) {
    const [position, hash] = anchor.split(':');
    const [link] = await database.run<{ hash: string }>(READ_LINK_HASH, [Number(position)]);
    if (link?.hash !== hash) found.faults.push({ kind: 'anchor-not-found', entryId: null, at: null });
  }
  return found;
}

const ID_OR_DONE = new RegExp(`^$|${UUID_PART.source}`);

/** Returns the id with which the next page begins, or an empty string after the last. */
async function checkEntries(database: Database, fromId: string, found: Verification): Promise<string> {
  const rows = await database.run<EntryRow>(CHECK_AUDIT_ENTRIES, [fromId]);
  for (const { id: entryId, at, linkCount, lacksOutcome, mayBeOld } of rows.slice(0, PAGE_ROWS)) {
    found.entryCount += 1;
    if (linkCount === 0 && mayBeOld) found.unchainedCount += 1;
    else if (linkCount === 0) found.faults.push({ kind: 'inserted', entryId, at });
    else if (lacksOutcome) found.faults.push({ kind: 'changed', entryId, at });
  }
  return rows[PAGE_ROWS]?.id ?? '';
}

/** Pages overlap by one link. Returns the position with which the next one begins, or null after the last. */
async function checkLinks(database: Database, from: number, found: Verification): Promise<number | null> {
  const links = await database.run<LinkRow>(CHECK_AUDIT_LINKS, [from]);
  let before: LinkRow | undefined;
  for (const link of links) {
    if (link.position !== from || from === 0) found.faults.push(...violationsOf(link, before));
    before = link;
  }
  if (before === undefined) return null;
  found.purgedUpTo = before.purgedUpTo;
  found.anchor = `${before.position}:${before.hash?.toString('hex') ?? ''}`;
  return links.length < PAGE_ROWS ? null : before.position;
}

function violationsOf(link: LinkRow, before: LinkRow | undefined): readonly AuditViolation[] {
  const { position, previousHash, hash, entryId, entryAt: at, writtenAt, purgedUpTo, isSame } = link;
  const isPurged = (time: Date): boolean => purgedUpTo !== null && time <= purgedUpTo;
  const faults: AuditViolation[] = [];
  const follows =
    before === undefined
      ? position === 1 || isPurged(writtenAt)
      : position === before.position + 1 &&
        before.hash !== null &&
        previousHash?.equals(before.hash) === true;
  if (!follows || hash?.equals(hashOfLink(position, previousHash, link)) !== true)
    faults.push({ kind: 'chain-broken', entryId: null, at: writtenAt });
  if (isSame === false) faults.push({ kind: 'changed', entryId, at });
  if (isSame === null && link.kind !== 'purged' && !isPurged(at))
    faults.push({ kind: 'missing', entryId, at });
  return faults;
}

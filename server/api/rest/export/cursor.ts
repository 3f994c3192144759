/** The cursor of an export. It is bound to one database and one selection, because it would skip instances in any other. */
import { EngineError } from '../../../../base/engine-error.ts';
import { sha256 } from '../../../../base/sha256.ts';
import { covers, type Scope } from '../../../../engine/ports/scope.ts';
import type { Position, Selection } from '../../../../engine/store/export/selection.ts';
import { decodeCursor, encodeCursor, isCursorOf, UUID_PART } from '../../../../engine/store/queries/list.ts';

/** The cursor that is kept between runs. */
export interface Bookmark {
  readonly databaseId: string;
  /** The digest of the selection and of `endedAfter`. */
  readonly filters: string;
  readonly after: Position;
  /** The sum of the counts in the records of deletions after that position, of which the caller has been told. */
  readonly knownLossCount: number;
}

/** What the pages of one run hand on beside the bookmark. */
export interface Run {
  /** The run takes the instances that have ended by this time, in microseconds. */
  readonly untilUs: number;
  readonly acceptsLoss: boolean;
  /** The earlier pages have this much of an instance that is larger than a page. */
  readonly sent: SentPart | null;
}

export interface SentPart {
  readonly instanceId: string;
  readonly turn: number;
  readonly tokenId: number;
}

const BOOKMARK_LIST = 'export';
const RUN_LIST = 'export_run';
const NUMBER = /^\d{1,18}$/;
const BOOKMARK_SHAPE = [UUID_PART, /^[\w-]{16}$/, NUMBER, UUID_PART, NUMBER];
const SENT_SHAPE = new RegExp(`^(?:${UUID_PART.source.slice(1, -1)} \\d{1,9} -?\\d{1,9})?$`);
const RUN_SHAPE = [...BOOKMARK_SHAPE, NUMBER, /^(?:true|false)$/, SENT_SHAPE];

export function cursorOf({ databaseId, filters, after, knownLossCount }: Bookmark, run?: Run): string {
  const parts = [databaseId, filters, String(after.endedAtUs), after.id, String(knownLossCount)];
  if (run === undefined) return encodeCursor(BOOKMARK_LIST, parts);
  const sent = run.sent === null ? '' : `${run.sent.instanceId} ${run.sent.turn} ${run.sent.tokenId}`;
  return encodeCursor(RUN_LIST, [...parts, String(run.untilUs), String(run.acceptsLoss), sent]);
}

/** @throws EngineError SUTRA.OPERATE.CURSOR_INVALID */
export function readCursor(cursor: string): { readonly bookmark: Bookmark; readonly run: Run | null } {
  const parts = isCursorOf(RUN_LIST, cursor)
    ? decodeCursor(RUN_LIST, cursor, RUN_SHAPE)
    : decodeCursor(BOOKMARK_LIST, cursor, BOOKMARK_SHAPE);
  const [databaseId = '', filters = '', endedAtUs, id = '', lossCount, untilUs, acceptsLoss, part = ''] =
    parts;
  const after = { endedAtUs: Number(endedAtUs), id };
  const bookmark = { databaseId, filters, after, knownLossCount: Number(lossCount) };
  if (untilUs === undefined) return { bookmark, run: null };
  const [instanceId = '', turn, tokenId] = part.split(' ');
  const sent = part === '' ? null : { instanceId, turn: Number(turn), tokenId: Number(tokenId) };
  return { bookmark, run: { untilUs: Number(untilUs), acceptsLoss: acceptsLoss === 'true', sent } };
}

/** Narrows a scope to a tenant and module, in one spelling. So a grant that changes nothing for the filters leaves a cursor valid. */
export function narrowedScope(scope: Scope, tenant: string | null, module: string | null): Scope {
  const fits = (granted: string | null, asked: string | null): boolean =>
    granted === null || asked === null || granted === asked;
  const entries = (scope ?? [{ tenant: null, module: null, channels: null }])
    .filter((entry) => entry.channels === null && fits(entry.tenant, tenant) && fits(entry.module, module))
    .map((entry) => ({ tenant: entry.tenant ?? tenant, module: entry.module ?? module, channels: null }));
  if (entries.some((entry) => entry.tenant === null && entry.module === null)) return null;
  const distinct = [...new Map(entries.map((entry) => [JSON.stringify(entry), entry]))]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([, entry]) => entry);
  return distinct.filter((entry) => !distinct.some((other) => other !== entry && covers([other], entry)));
}

export function digestOf({ scope, processId }: Selection, endedAfter: Date | null): string {
  return sha256(JSON.stringify([scope, processId, endedAfter])).toString('base64url', 0, 12);
}

/** @throws EngineError SUTRA.EXPORT.CURSOR_MISMATCH */
export function requireMatch(bookmark: Bookmark, databaseId: string | null, filters: string): void {
  if (bookmark.databaseId !== databaseId)
    throw new EngineError('SUTRA.EXPORT.CURSOR_MISMATCH', 'the cursor belongs to another database');
  if (bookmark.filters !== filters)
    throw new EngineError(
      'SUTRA.EXPORT.CURSOR_MISMATCH',
      'the cursor began with other filters, or with grants for other tenants or modules',
    );
}

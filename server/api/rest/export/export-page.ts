/**
 * Makes one page of an export. A run goes from a cursor to the horizon that its first page has settled.
 *
 * E1 The pages of all runs from one cursor have each selected instance once, in the order of their ends.
 * E2 No cursor passes an instance that retention has deleted, unless the run accepts losses. Its page then names the process.
 * E3 A run without a cursor accepts losses, because it would otherwise fail wherever retention is at work.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { listDeletedEnds, type DeletedEnd } from '../../../../engine/store/export/deleted-ends.ts';
import { readHorizon, settleHorizon } from '../../../../engine/store/export/horizon.ts';
import { findNextEnds } from '../../../../engine/store/export/next-ends.ts';
import {
  isAfter,
  listSelectedDeployments,
  type Selection,
} from '../../../../engine/store/export/selection.ts';
import { LAST_ID } from '../../../../engine/store/queries/list.ts';
import type { Services } from '../../services.ts';
import {
  cursorOf,
  digestOf,
  narrowedScope,
  readCursor,
  requireMatch,
  type Bookmark,
  type Run,
} from './cursor.ts';
import { readExported } from './exported-instances.ts';

export interface ExportRequest {
  readonly tenant: string | null;
  readonly module: string | null;
  readonly processId: string | null;
  readonly endedAfter: Date | null;
  readonly acceptLoss: boolean | null;
  readonly limit: number;
  readonly cursor: string | null;
}

interface Loss extends Pick<DeletedEnd, 'tenant' | 'module' | 'processId'> {
  readonly lastEndedAt: Date;
}

/** A refusal's message names at most this many processes. Its attributes have all. */
const MAX_NAMED_LOSSES = 5;

/** @throws EngineError the codes `SUTRA.EXPORT.*`, and SUTRA.OPERATE.CURSOR_INVALID */
export async function exportPage(
  services: Pick<Services, 'database' | 'deployments'>,
  scope: Scope,
  request: ExportRequest,
): Promise<object> {
  const { database } = services;
  const { tenant, module, processId, endedAfter } = request;
  const selection = { scope: narrowedScope(scope, tenant, module), processId };
  if (request.cursor === null && (tenant ?? module ?? processId) !== null)
    await requireSelected(services, selection);
  const { bookmark, run } = await placeOf(database, request, digestOf(selection, endedAfter));
  // An instance that has begun in parts ends on a page of its own.
  const limit = run.sent === null ? request.limit : 1;
  const next = await findNextEnds(database, selection, {
    after: bookmark.after,
    untilUs: run.untilUs,
    limit,
  });
  const { sent, ...content } = await readExported(services, next, run.sent);
  // The deletions are read last, so that they include those which this page has run into.
  const deleted = await listDeletedEnds(database, selection, bookmark.after);
  const lost = countOf(deleted) === bookmark.knownLossCount ? [] : lossesOf(deleted);
  if (lost.length > 0 && !run.acceptsLoss) throw overtaken(lost);
  const after = sent === null && isAfter(next.reached, bookmark.after) ? next.reached : bookmark.after;
  const moved = { ...bookmark, after, knownLossCount: countOf(deleted.filter((end) => isAfter(end, after))) };
  const hasMore = isAfter({ endedAtUs: run.untilUs, id: LAST_ID }, after);
  return {
    ...content,
    lost,
    cursor: cursorOf(moved),
    nextCursor: hasMore ? cursorOf(moved, { ...run, sent }) : null,
  };
}

/** A misspelt filter would export nothing each night, while retention deletes. A cursor keeps its filters, so one check is enough. */
async function requireSelected(
  { database, deployments }: Pick<Services, 'database' | 'deployments'>,
  selection: Selection,
): Promise<void> {
  const { processId } = selection;
  const selected = await listSelectedDeployments(database, selection);
  if (selected.some(({ hasInstances }) => processId === null || hasInstances)) return;
  for (const { id } of selected.filter(({ isActive }) => isActive))
    if ((await deployments.model(id))?.processes.has(processId ?? '') === true) return;
  throw new EngineError(
    'SUTRA.EXPORT.NOTHING_SELECTED',
    'no deployment that you may read matches the tenant, module and process',
  );
}

/** Goes on with the run of the request's cursor, or begins one. */
async function placeOf(
  database: Database,
  { cursor, endedAfter, acceptLoss }: ExportRequest,
  filters: string,
): Promise<{ readonly bookmark: Bookmark; readonly run: Run }> {
  const given = cursor === null ? null : readCursor(cursor);
  const acceptsLoss = given === null || acceptLoss === true || given.run?.acceptsLoss === true;
  if (given !== null) {
    const stored = await readHorizon(database);
    requireMatch(given.bookmark, stored?.databaseId ?? null, filters);
    // After a restore, the database may not know the run's horizon.
    if (given.run !== null && given.run.untilUs < (stored?.atUs ?? 0))
      return { bookmark: given.bookmark, run: { ...given.run, acceptsLoss } };
  }
  const { databaseId, atUs } = await settleHorizon(database);
  const start = { endedAtUs: Math.max(0, endedAfter?.getTime() ?? 0) * 1000, id: LAST_ID };
  const bookmark = given?.bookmark ?? { databaseId, filters, after: start, knownLossCount: 0 };
  const { endedAtUs } = bookmark.after;
  if (endedAtUs >= atUs && endedAtUs > start.endedAtUs) {
    const message = `the cursor has reached ${dateOf(endedAtUs).toISOString()}, but the database's time is ${dateOf(atUs).toISOString()}`;
    throw new EngineError('SUTRA.EXPORT.CLOCK_BEHIND', message);
  }
  return { bookmark, run: { untilUs: atUs - 1, acceptsLoss, sent: null } };
}

function countOf(deleted: readonly DeletedEnd[]): number {
  return deleted.reduce((sum, { count }) => sum + count, 0);
}

/** A process may have several records, of which the last has the latest end. */
function lossesOf(deleted: readonly DeletedEnd[]): readonly Loss[] {
  const losses = new Map<string, Loss>();
  for (const { tenant, module, processId, endedAtUs } of deleted) {
    const loss = { tenant, module, processId, lastEndedAt: dateOf(endedAtUs) };
    losses.set(JSON.stringify([tenant, module, processId]), loss);
  }
  return [...losses.values()];
}

function overtaken(losses: readonly Loss[]): EngineError {
  const lost = losses.map((loss) => ({ ...loss, lastEndedAt: loss.lastEndedAt.toISOString() }));
  const named = lost
    .slice(0, MAX_NAMED_LOSSES)
    .map(
      ({ tenant, module, processId, lastEndedAt }) => `${tenant}/${module}/${processId} up to ${lastEndedAt}`,
    );
  if (lost.length > named.length) named.push(`${lost.length - named.length} more`);
  const message = `retention has deleted instances that the cursor had yet to export: ${named.join(', ')}. To go on without them, give --accept-loss, or acceptLoss in the API`;
  return new EngineError('SUTRA.EXPORT.CURSOR_OVERTAKEN', message, { attributes: { lost } });
}

function dateOf(microseconds: number): Date {
  return new Date(Math.floor(microseconds / 1000));
}

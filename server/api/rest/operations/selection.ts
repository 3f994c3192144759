/** Selects an operation's instances by paging through the list of instances. */
import { isDeepStrictEqual } from 'node:util';
import { EngineError } from '../../../../base/engine-error.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import { listOperations, type Selection } from '../../../../engine/store/operations/operations.ts';
import type { Services } from '../../services.ts';
import { findInstances } from '../instance-list.ts';
import { isApplicable, shownRequest, type OperationRequest } from './request.ts';

/** One call ends after this many instances, or with the first page after `MAX_MS`. Both are guesses; a call takes some 100 ms. */
const MAX_IDS = 10_000;
const MAX_MS = 1_000;
const PAGE_ROWS = 1_000;

export interface SelectionStart {
  readonly nextCursor: string | null;
  /** The number of instances that were selected before the cursor. */
  readonly matched: number;
}

export const FROM_START: SelectionStart = { nextCursor: null, matched: 0 };

/** Selects the next batch of instances that match the operation's filter. */
export async function selectInstances(
  services: Services,
  scope: Scope,
  request: OperationRequest,
  from: SelectionStart,
): Promise<Selection> {
  const wanted = (request.limit ?? Infinity) - from.matched;
  const until = performance.now() + MAX_MS;
  const ids = new Set<string>();
  let cursor = from.nextCursor;
  do {
    const page = await findInstances(services, scope, request.filter, { limit: PAGE_ROWS, cursor });
    for (const row of page.rows) if (!request.onlyApplicable || isApplicable(request, row)) ids.add(row.id);
    if (ids.size >= wanted) return { ids: [...ids].slice(0, wanted), nextCursor: null };
    cursor = page.nextCursor;
  } while (cursor !== null && ids.size < MAX_IDS && performance.now() < until);
  return { ids: [...ids], nextCursor: cursor };
}

/** A repeated rerun is looked for among so many of the latest operations. The number is a guess. */
const RECENT_OPERATIONS = { limit: 200, cursor: null };

/**
 * Refuses a repeated rerun whose filter now matches newer instances. Its copies may have started them by a send or a signal, which
 * leaves no link, and their work would then be done once more with each repetition.
 */
export async function refuseNewMatches(
  services: Services,
  scope: Scope,
  request: OperationRequest,
): Promise<void> {
  const { action, filter, json } = request;
  if (action !== 'rerun' || filter.createdBefore !== null) return;
  const filterOf = (text: string): unknown => shownRequest(text, true)['filter'];
  const { rows } = await listOperations(
    services.database,
    { scope, administered: [] },
    {},
    RECENT_OPERATIONS,
  );
  const first = rows.findLast(
    (row) =>
      row.action === action && row.succeeded > 0 && isDeepStrictEqual(filterOf(row.request), filterOf(json)),
  );
  if (first === undefined) return;
  const newer = {
    ...request,
    filter: { ...filter, createdAfter: first.createdAt },
    onlyApplicable: true,
    limit: 1,
  };
  const { ids, nextCursor } = await selectInstances(services, scope, newer, FROM_START);
  if (ids.length === 0 && nextCursor === null) return;
  throw new EngineError(
    'SUTRA.HTTP.FIELD_INVALID',
    `operation ${first.id} had the same filter, which may now match instances that its copies have started. Give createdBefore (--created-before) ${first.createdAt.toISOString()} to leave out newer instances, or a later time to include them`,
    { attributes: { field: 'filter.createdBefore' } },
  );
}

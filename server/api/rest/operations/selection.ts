/** Selects an operation's instances by paging through the list of instances. */
import { EngineError } from '../../../../base/engine-error.ts';
import { tagOf } from '../../../../engine/deployments/version-summary.ts';
import { alwaysHasSender, refuseFutureTime, unknownLink } from '../../../../engine/intake/rerun/causes.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type { Selection } from '../../../../engine/store/operations/operations.ts';
import type { Services } from '../../services.ts';
import { deploymentsWithin } from '../../views/value-search.ts';
import { findInstances } from '../instance-list.ts';
import { isApplicable, type OperationRequest } from './request.ts';

/** One call ends after this many instances, or with the first page after `MAX_MS`. Both are guesses; a call takes some 100 ms. */
const MAX_IDS = 10_000;
const MAX_MS = 1_000;
const PAGE_ROWS = 1_000;
/** The search for a second process ends well before proxies and clients give up. */
const MAX_SEARCH_MS = 10_000;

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
  // A cursor that release 0.7.0 stored goes by the ids. Only a limit and a dry run's sample need the newest first.
  const filter = { ...request.filter, isInIdOrder: request.limit === undefined && !request.dryRun };
  let cursor = from.nextCursor;
  do {
    const page = await findInstances(services, scope, filter, { limit: PAGE_ROWS, cursor });
    for (const row of page.rows) if (!request.onlyApplicable || isApplicable(request, row)) ids.add(row.id);
    if (ids.size >= wanted) return { ids: [...ids].slice(0, wanted), nextCursor: null };
    cursor = page.nextCursor;
  } while (cursor !== null && ids.size < MAX_IDS && performance.now() < until);
  return { ids: [...ids], nextCursor: cursor };
}

/** @throws EngineError SUTRA.RERUN.SEVERAL_PROCESSES, SUTRA.RERUN.MAY_BE_LINKED */
export async function refuseLinkedOriginals(
  services: Services,
  scope: Scope,
  request: OperationRequest,
): Promise<void> {
  // The time could pass during the operation, which would then start copies that its dry run has refused.
  refuseFutureTime(request.includeUntil);
  await refuseSeveralProcesses(services, scope, request);
  if (request.includeUntil === null) throw unknownLink('a filter or a list can take several instances', null);
}

/**
 * Refuses to run the instances of two processes again at once, before any copy has started. One may have started the other through
 * an outside system, which no record shows. Instances that already have a copy count too, so that a limit changes nothing.
 */
async function refuseSeveralProcesses(
  services: Services,
  scope: Scope,
  { filter, includeCopies, includeTriggered }: OperationRequest,
): Promise<void> {
  if (namesOneProcess(services, scope, filter)) return;
  const refusal = (found: string): EngineError =>
    new EngineError(
      'SUTRA.RERUN.SEVERAL_PROCESSES',
      `${found}. If one has started another through an outside system, the second's work would be repeated twice; name only the first with module and processId (--module, --process), or each in turn if they are independent`,
    );
  const until = performance.now() + MAX_SEARCH_MS;
  const names = new Set<string>();
  let cursor: string | null = null;
  do {
    if (performance.now() > until)
      throw refusal('the filter matches too many instances to tell whether they are of several processes');
    const page = await findInstances(services, scope, filter, { limit: PAGE_ROWS, cursor });
    for (const { module, processId, deploymentId, endedAt, rerunOf } of page.rows) {
      const name = `${module}/${processId}`;
      if (endedAt === null || (rerunOf !== null && includeCopies !== true) || names.has(name)) continue;
      const isRefusedItself =
        includeTriggered !== true &&
        alwaysHasSender(await services.deployments.model(deploymentId), processId);
      if (!isRefusedItself) names.add(name);
    }
    if (names.size > 1) throw refusal(`the instances are of the processes ${[...names].sort().join(', ')}`);
    cursor = page.nextCursor;
  } while (cursor !== null);
}

/** Two modules may each have a process with the same id. */
function namesOneProcess(
  { deployments }: Services,
  scope: Scope,
  filter: OperationRequest['filter'],
): boolean {
  const { processId } = filter;
  if (processId === null) return false;
  const isMeant = deploymentsWithin(scope, filter);
  const having = deployments
    .live()
    .filter(
      ({ id, model }) => isMeant({ id, ...model.identity }) && tagOf(model, 'process', processId) !== null,
    );
  return new Set(having.map(({ model }) => model.identity.module)).size <= 1;
}

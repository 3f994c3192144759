/** Filters and lists instances. The list route and the operations on sets share it, so they match the same instances. */
import type { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import * as lists from '../../../base/operate/list-filters.ts';
import { isStepPath, parseStepName } from '../../../base/operate/step-names.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import {
  listInstances,
  type InstanceFilter,
  type InstanceSummary,
} from '../../../engine/store/queries/instances.ts';
import type { PageRequest } from '../../../engine/store/queries/list.ts';
import {
  listIndexedInstances,
  listScannedInstances,
  type InstanceCandidate,
} from '../../../engine/store/queries/search.ts';
import type { Services } from '../services.ts';
import { deploymentsWithin, searchList, type SearchedList, type SearchPage } from '../views/value-search.ts';
import { resolveEnd } from './end-filter.ts';
import * as q from './query-parameters.ts';
import { instancesAt } from './steps/instances-at.ts';
import { narrowPage } from './steps/narrow-page.ts';
import { valueQueryOf } from './value-filter.ts';

/** Each field is given as a string, as in a query. */
export const instanceFilter = q.filters(lists.instances);

export type InstanceQuery = z.output<z.ZodObject<typeof instanceFilter>>;

/**
 * A page of the instances that match, newest first. Only a `nextCursor` of null ends the list: a page may be short, or
 * even empty, before that. A search by value lists what an index finds before what it scans, each newest first.
 * @param ids only among these instances, which the same filter has found before
 * @throws EngineError SUTRA.HTTP.QUERY_INVALID, SUTRA.OPERATE.CURSOR_INVALID
 */
export function findInstances(
  services: Pick<Services, 'database' | 'deployments'>,
  scope: Scope,
  query: InstanceQuery & Pick<InstanceFilter, 'isInIdOrder'>,
  page: PageRequest,
  ids: readonly string[] | null = null,
): Promise<SearchPage<InstanceSummary>> {
  const { elementId, failureElement } = query;
  if (![elementId, failureElement].some(isStepPath)) return findCandidates(services, scope, query, page, ids);
  // A row does not name the calls around a step, so the store gets a wider filter and the snapshots decide.
  const wider = {
    ...query,
    ...(isStepPath(elementId) && ({ elementId: null, isLive: true } as const)),
    failureElement: failureElement && parseStepName(failureElement).elementId,
  };
  const read = (batch: PageRequest) => findCandidates(services, scope, wider, batch, ids);
  return narrowPage(page, read, (rows) => instancesAt(services, query, rows));
}

async function findCandidates(
  services: Pick<Services, 'database' | 'deployments'>,
  scope: Scope,
  {
    variable,
    value,
    valueFrom,
    valueTo,
    ends: end,
    ...same
  }: InstanceQuery & Pick<InstanceFilter, 'isLive' | 'isInIdOrder'>,
  page: PageRequest,
  ids: readonly string[] | null,
): Promise<SearchPage<InstanceSummary>> {
  const { database } = services;
  requireWholeAlias(same.aliasName, same.aliasValue);
  const ends = end === null ? null : await resolveEnd(services, scope, same, end);
  const filter = { scope, ...same, ends, ids: ids ?? same.ids };
  const wanted = valueQueryOf({ variable, value, valueFrom, valueTo });
  if (wanted === null) return listInstances(database, filter, page);
  const list: SearchedList<InstanceCandidate, InstanceSummary> = {
    concerns: deploymentsWithin(scope, filter),
    indexed:
      filter.ids === null ? (lookup, batch) => listIndexedInstances(database, filter, lookup, batch) : null,
    scanned: (deploymentIds, batch) => listScannedInstances(database, filter, deploymentIds, batch),
    cursorAfter: ({ cursor }) => cursor,
    resultOf: (_, instance) => instance,
  };
  return searchList(services, list, wanted, page);
}

function requireWholeAlias(name: string | null, value: string | null): void {
  if ((name === null) === (value === null)) return;
  const missing = name === null ? 'aliasName' : 'aliasValue';
  throw new EngineError(
    'SUTRA.HTTP.QUERY_INVALID',
    'aliasName and aliasValue are given together or not at all',
    {
      attributes: { parameter: missing },
    },
  );
}

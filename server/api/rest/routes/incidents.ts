/** Routes that list and summarise incidents. */
import * as lists from '../../../../base/operate/list-filters.ts';
import { isStepPath } from '../../../../base/operate/step-names.ts';
import {
  listOpenIncidents,
  summarizeOpenIncidents,
  type IncidentFilter,
  type IncidentRow,
} from '../../../../engine/store/queries/incidents.ts';
import { MAX_SCANNED_ROWS, type PageRequest } from '../../../../engine/store/queries/list.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { checkStepName, type StepFilter } from '../steps/check-name.ts';
import { listWorkAt } from '../steps/work-at.ts';

const filters = q.filters(lists.incidents);

export const incidentRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/incidents',
    concerns: about.incidents,
    grant: 'read',
    operationId: 'listIncidents',
    tag: 'incidents',
    summary:
      'Open incidents, oldest first: failed instances, tasks and deliveries that are out of attempts, dead letters.',
    query: { ...filters, ...q.largePaging() },
    answers: { 200: jsonDoc('A page of incidents.', 'IncidentPage') },
    handle: async ({ query, scope }, services) => {
      const [filter, paging] = q.splitPage(query);
      const { rows, ...rest } = await listIncidents(services, { scope, ...filter }, paging);
      const incidents = rows.map(({ callNumber, idempotencyKey: _, ...row }) =>
        callNumber === null ? row : { callNumber, ...row },
      );
      return jsonAnswer(200, { incidents, ...rest });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/incidents/summary',
    concerns: about.incidents,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'summarizeIncidents',
    tag: 'incidents',
    summary:
      'How many open incidents there are by kind, code, process and element, most first; 200 groups at most.',
    query: filters,
    answers: { 200: jsonDoc('The groups.', 'IncidentSummary') },
    handle: async ({ query, scope }, services) =>
      jsonAnswer(200, await summarize(services, { scope, ...query })),
  }),
];

type Filter = IncidentFilter & StepFilter;

function listIncidents(
  services: Services,
  filter: Filter,
  paging: PageRequest,
): ReturnType<typeof listWorkAt<IncidentRow>> {
  const withKeys = isStepPath(filter.elementId);
  return listWorkAt(services, filter, paging, (elementId, page) =>
    listOpenIncidents(services.database, { ...filter, elementId, withKeys }, page),
  );
}

async function summarize(services: Services, filter: Filter): Promise<object> {
  if (!isStepPath(filter.elementId)) {
    const summary = await summarizeOpenIncidents(services.database, filter);
    const use = { kind: 'work', hasMatches: summary.incidentCount > 0 } as const;
    const warnings = await checkStepName(services, filter.scope, filter, use);
    return { ...summary, ...(warnings.length > 0 && { warnings }) };
  }
  const { rows, nextCursor, ...rest } = await listIncidents(services, filter, {
    limit: MAX_SCANNED_ROWS,
    cursor: null,
  });
  const ids = rows.map(({ id }) => id);
  const summary = await summarizeOpenIncidents(services.database, { scope: filter.scope, ids });
  if (nextCursor === null) return { ...summary, ...rest };
  const warning =
    'only the oldest incidents were counted, because a path is checked in each instance; a bare name counts all';
  return { ...summary, isCut: true, warnings: [...(rest.warnings ?? []), warning] };
}

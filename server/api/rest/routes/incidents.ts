/** Routes that list and summarise incidents. */
import * as lists from '../../../../base/operate/list-filters.ts';
import { listOpenIncidents, summarizeOpenIncidents } from '../../../../engine/store/queries/incidents.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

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
    handle: async ({ query, scope }, { database }) => {
      const [filter, paging] = q.splitPage(query);
      const page = await listOpenIncidents(database, { scope, ...filter }, paging);
      const incidents = page.rows.map(({ callNumber, ...row }) =>
        callNumber === null ? row : { callNumber, ...row },
      );
      return jsonAnswer(200, { incidents, nextCursor: page.nextCursor });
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
    handle: async ({ query, scope }, { database }) =>
      jsonAnswer(200, await summarizeOpenIncidents(database, { scope, ...query })),
  }),
];

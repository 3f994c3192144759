/** The route that exports ended instances. */
import * as lists from '../../../../base/operate/list-filters.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';
import { exportPage } from './export-page.ts';

export const exportRoute = defineRoute({
  method: 'GET',
  path: '/sutra/export',
  concerns: about.exported,
  grant: 'read',
  operationId: 'exportInstances',
  tag: 'instances',
  summary: 'Ended instances with their variables, user tasks and history, the earliest end first.',
  query: {
    ...q.filters(lists.exported),
    acceptLoss: q.flag('Goes on although retention has deleted instances that the cursor had yet to export.'),
    ...q.paging(200),
    cursor: q.text('`nextCursor` of the page before, or the `cursor` that an earlier run has saved.'),
  },
  answers: { 200: jsonDoc('A page of the export.', 'ExportPage') },
  codes: [
    'SUTRA.EXPORT.CURSOR_OVERTAKEN',
    'SUTRA.EXPORT.CURSOR_MISMATCH',
    'SUTRA.EXPORT.NOTHING_SELECTED',
    'SUTRA.EXPORT.CLOCK_BEHIND',
    'SUTRA.EXPORT.COMMIT_PENDING',
  ],
  handle: async ({ query, scope }, services) => jsonAnswer(200, await exportPage(services, scope, query)),
});

/** The route that reads the audit log. */
import { listAuditEntries } from '../../../../engine/store/identity/audit.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';

export const auditRoute = defineRoute({
  method: 'GET',
  path: '/admin/audit',
  grant: 'admin',
  operationId: 'listAuditEntries',
  tag: 'principals',
  summary: 'Lists the changes that people and deployers asked for, newest first.',
  query: {
    actor: q.text('Only those by the principal with this name or id.'),
    action: q.text('Only this method and route, such as `POST /admin/deployments`.'),
    target: q.text('Only those whose target or detail contains this text, such as an instance id.'),
    tenant: q.text('Only those by actors whose role was limited to this tenant.'),
    after: q.instant('Only those after it.'),
    before: q.instant('Only those before it.'),
    ...q.paging(),
  },
  answers: { 200: jsonDoc('A page of entries.', 'AuditPage') },
  codes: ['SUTRA.OPERATE.CURSOR_INVALID'],
  handle: async ({ scope, query: { limit, cursor, ...filter } }, { database }) => {
    const { rows, nextCursor } = await listAuditEntries(database, scope, filter, { limit, cursor });
    return jsonAnswer(200, { entries: rows, nextCursor });
  },
});

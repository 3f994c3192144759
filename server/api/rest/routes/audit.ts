/** The routes that read and verify the audit log. */
import { EngineError } from '../../../../base/engine-error.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { listAuditEntries } from '../../../../engine/store/audit/entries.ts';
import { ANCHOR_FORM, verifyAudit } from '../../../../engine/store/audit/verify.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';

const listRoute = defineRoute({
  method: 'GET',
  path: '/admin/audit',
  concerns: about.nothing,
  grant: 'admin',
  operationId: 'listAuditEntries',
  tag: 'principals',
  summary: 'Lists the changes that people and deployers asked for, refused requests and recorded reads.',
  query: {
    ...q.filters(lists.auditEntries),
    order: q.choice(['newest', 'oldest'] as const, 'Which come first. Default: `newest`.'),
    ...q.largePaging(),
  },
  answers: { 200: jsonDoc('A page of entries.', 'AuditPage') },
  handle: async ({ scope, query }, { database }) => {
    const [filter, paging] = q.splitPage(query);
    const { rows, nextCursor } = await listAuditEntries(database, scope, filter, paging);
    return jsonAnswer(200, { entries: rows, nextCursor });
  },
});

const verifyRoute = defineRoute({
  method: 'GET',
  path: '/admin/audit/verify',
  concerns: about.nothing,
  grant: 'admin',
  operationId: 'verifyAudit',
  tag: 'principals',
  summary: 'Checks the audit log against its chain. A long log takes several requests.',
  query: {
    anchor: q.text('The `anchor` of an earlier check. It must still be in the chain.'),
    cursor: q.paging().cursor,
  },
  answers: { 200: jsonDoc('What this part of the check has found.', 'AuditVerification') },
  handle: async ({ scope, query: { anchor, cursor } }, { database }) => {
    if (scope !== null)
      throw new EngineError(
        'SUTRA.AUTH.FORBIDDEN',
        'the chain spans all tenants, so this needs the role admin for all of them',
      );
    if (anchor !== null && !ANCHOR_FORM.test(anchor)) {
      const message = 'query parameter "anchor" must be a position, a colon and 64 hexadecimal digits';
      throw new EngineError('SUTRA.HTTP.QUERY_INVALID', message, { attributes: { parameter: 'anchor' } });
    }
    return jsonAnswer(200, await verifyAudit(database, anchor, cursor));
  },
});

export const auditRoutes = [listRoute, verifyRoute];

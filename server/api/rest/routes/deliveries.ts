/** Lists pending and poisoned deliveries. */
import * as lists from '../../../../base/operate/list-filters.ts';
import { withPublicKey } from '../../../../engine/core/keys/public-key.ts';
import { listDeliveries } from '../../../../engine/store/queries/deliveries.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

export const deliveryRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/deliveries',
    concerns: about.deliveries,
    grant: 'read',
    operationId: 'listDeliveries',
    tag: 'deliveries',
    summary: 'Lists undelivered outgoing messages, oldest first, without their bodies.',
    query: { ...q.filters(lists.deliveries), ...q.largePaging() },
    answers: { 200: jsonDoc('A page of deliveries.', 'DeliveryPage') },
    handle: async ({ query, scope }, { database }) => {
      const [filter, paging] = q.splitPage(query);
      const page = await listDeliveries(database, { scope, ...filter }, paging);
      return jsonAnswer(200, { deliveries: page.rows.map(withPublicKey), nextCursor: page.nextCursor });
    },
  }),
];

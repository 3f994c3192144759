/** Lists pending and poisoned deliveries, and the channels on which some keep failing. */
import * as lists from '../../../../base/operate/list-filters.ts';
import { withPublicKey } from '../../../../engine/core/keys/public-key.ts';
import { listDeliveries, listFailingChannels } from '../../../../engine/store/queries/deliveries.ts';
import { MAX_COUNTED_ROWS } from '../../../../engine/store/queries/statistics.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { listWorkAt } from '../steps/work-at.ts';

const MAX_CHANNELS = 100;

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
    handle: async ({ query, scope }, services) => {
      const { database, policies } = services;
      const [filter, paging] = q.splitPage(query);
      const { rows, ...rest } = await listWorkAt(services, { scope, ...filter }, paging, (elementId, page) =>
        listDeliveries(database, { scope, ...filter, elementId }, page),
      );
      const deliveries = await policies.withHolds(rows.map(withPublicKey));
      return jsonAnswer(200, { deliveries, ...rest });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/deliveries/failing',
    concerns: about.failingChannels,
    grant: 'read',
    operationId: 'listFailingChannels',
    tag: 'deliveries',
    summary: `Counts the deliveries that have failed and are still being tried, for the ${MAX_CHANNELS} channels that have failed for longest.`,
    answers: { 200: jsonDoc('The channels, the longest failing first.', 'FailingChannelList') },
    handle: async ({ scope }, { database }) => {
      const rows = await listFailingChannels(database, scope, MAX_CHANNELS + 1);
      const isCut =
        rows.length > MAX_CHANNELS || rows.reduce((sum, { count }) => sum + count, 0) >= MAX_COUNTED_ROWS;
      return jsonAnswer(200, { channels: rows.slice(0, MAX_CHANNELS), isCut });
    },
  }),
];

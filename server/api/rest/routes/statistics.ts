/** Routes with the counts that a dashboard shows. */
import { countQueues, countThroughput, INTERVAL_COUNT } from '../../../../engine/store/queries/statistics.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

export const statisticsRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/queues',
    grant: 'read',
    operationId: 'listQueues',
    tag: 'statistics',
    summary: 'How many tasks are in each state, for every channel that has any.',
    answers: { 200: jsonDoc('The queues.', 'QueueList') },
    handle: async ({ scope }, { database }) => {
      const { rows, isCut } = await countQueues(database, scope);
      return jsonAnswer(200, { queues: rows, isCut });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/throughput',
    grant: 'read',
    operationId: 'getThroughput',
    tag: 'statistics',
    summary: `Started and ended instances, and completed tasks by channel, in ${INTERVAL_COUNT} intervals up to now.`,
    query: {
      minutes: q.integer({ minimum: 1, maximum: 10_080, default: 60 }, 'The length of the period.'),
    },
    answers: { 200: jsonDoc('The counts.', 'Throughput') },
    handle: async ({ scope, query }, { database }) =>
      jsonAnswer(200, await countThroughput(database, scope, query.minutes * 60_000)),
  }),
];

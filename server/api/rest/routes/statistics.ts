/** Routes with the counts that a dashboard shows. */
import { EngineError } from '../../../../base/engine-error.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { tagOf } from '../../../../engine/deployments/version-summary.ts';
import { OPERATION_RETENTION_MS, WORKER_RETENTION_MS } from '../../../../engine/scheduler/retention.ts';
import {
  countQueues,
  countThroughput,
  INTERVAL_COUNT,
  readClock,
} from '../../../../engine/store/queries/statistics.ts';
import { listTenants } from '../../../../engine/store/tenant-list.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { callersOf, type Caller } from '../../views/called-visits.ts';
import { timingsOf } from '../../views/timings.ts';
import { deploymentsWithin } from '../../views/value-search.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

export const statisticsRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/queues',
    concerns: about.nothing,
    showsNoPayloads: true,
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
    concerns: about.nothing,
    showsNoPayloads: true,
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
  defineRoute({
    method: 'GET',
    path: '/sutra/tenants',
    concerns: about.nothing,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'listTenants',
    tag: 'statistics',
    summary: "Each tenant's live work, and its share of the recent load.",
    query: {
      minutes: q.integer({ minimum: 1, maximum: 10_080, default: 60 }, 'How far to look back for the load.'),
    },
    answers: { 200: jsonDoc('The tenants, by name.', 'TenantList') },
    handle: async ({ scope, query }, { database }) =>
      jsonAnswer(200, await listTenants(database, scope, query.minutes * 60_000)),
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/timings',
    concerns: about.place,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'getTimings',
    tag: 'statistics',
    summary: 'How long each element of a process took in a period: count, p50, p95 and trend, slowest first.',
    query: {
      processId: q.requiredText('The process.'),
      ...q.filters(lists.timings),
      minutes: q.integer({ minimum: 1, maximum: 366 * 1_440, default: 1_440 }, 'The length of the period.'),
      to: q.instant('The end of the period. Default: now.'),
    },
    answers: { 200: jsonDoc('The timings.', 'Timings') },
    codes: ['SUTRA.PROCESS.NOT_FOUND'],
    handle: async ({ scope, query: { minutes, to: given, ...filter } }, services) => {
      const to = given ?? (await readClock(services.database));
      const from = new Date(to.getTime() - minutes * 60_000);
      const { deployments } = services;
      const { deploymentId, processId } = filter;
      const live = deployments.live().map(({ model }) => model);
      const models = deploymentId === null ? live : [await deployments.model(deploymentId)];
      const isMeant = deploymentsWithin(scope, filter);
      const homes = models
        .filter((model) => model !== null)
        .filter(
          (model) =>
            tagOf(model, 'process', processId) !== null &&
            isMeant({ id: model.deploymentId, ...model.identity }),
        );
      const callers: Caller[] = [];
      for (const home of homes)
        callers.push(...callersOf(home, processId, await deployments.modelsOfTenant(home.identity.tenant)));
      const timings = await timingsOf(services, { scope, ...filter }, { from, to }, callers);
      if (homes.length > 0 || timings.instanceCount > 0) return jsonAnswer(200, timings);
      throw new EngineError(
        'SUTRA.PROCESS.NOT_FOUND',
        `no deployment that the filters match has a process ${JSON.stringify(processId.slice(0, 100))}`,
      );
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/retention',
    concerns: about.nothing,
    showsNoPayloads: true,
    grant: 'user-tasks:read',
    operationId: 'getRetention',
    tag: 'statistics',
    summary: 'How long ended work is kept, which is how far back the lists look.',
    answers: { 200: jsonDoc('The retentions. A package can give a process another one.', 'Retention') },
    handle: (_, { settings }) =>
      Promise.resolve(
        jsonAnswer(200, {
          instanceMs: settings.instance.retentionMs,
          runMs: settings.run.retentionMs,
          idleRunMs: settings.run.idleRetentionMs,
          operationMs: OPERATION_RETENTION_MS,
          workerMs: WORKER_RETENTION_MS,
          auditMs: settings.audit.retentionMs,
        }),
      ),
  }),
];

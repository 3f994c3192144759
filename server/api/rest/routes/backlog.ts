/** The backlog of tasks as one number, for autoscalers. See docs/reference/monitoring.md. */
import { EngineError } from '../../../../base/engine-error.ts';
import { isInScope, type Place } from '../../../../engine/ports/scope.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';

export const backlogRoute = defineRoute({
  method: 'GET',
  path: '/sutra/backlog',
  concerns: about.place,
  showsNoPayloads: true,
  grant: 'read',
  operationId: 'getBacklog',
  tag: 'releases and workers',
  summary: 'Counts the tasks that wait for a worker or are with one. An autoscaler reads `runnable`.',
  query: {
    channel: q.text('Only this channel, or several separated by commas.'),
    tenant: q.text('Only this tenant.'),
    module: q.text('Only this module.'),
  },
  answers: { 200: jsonDoc('The sums, and the queues that they are of.', 'Backlog') },
  codes: ['SUTRA.WORKER.CHANNEL_UNKNOWN'],
  handle: async ({ query, scope }, { backlog }) => {
    const names = query.channel?.split(',') ?? null;
    const isRequested = (place: Place): boolean =>
      (query.tenant ?? place.tenant) === place.tenant &&
      (query.module ?? place.module) === place.module &&
      isInScope(scope, place);
    const queues = (await backlog.read()).filter(
      (queue) => isRequested(queue) && (names?.includes(queue.channel) ?? true),
    );
    // An unknown channel is refused, because a backlog of zero for a misspelt name would make an autoscaler stop the workers.
    const unknown = names?.find(
      (channel) =>
        !queues.some((queue) => queue.channel === channel) &&
        !backlog.openEnded().some(({ tenant, module }) => isRequested({ tenant, module, channel })),
    );
    if (unknown !== undefined) {
      const message = `No live deployment has a pull channel ${JSON.stringify(unknown.slice(0, 255))} there.`;
      throw new EngineError('SUTRA.WORKER.CHANNEL_UNKNOWN', message);
    }
    const sum = (field: 'ready' | 'locked' | 'paused'): number =>
      queues.reduce((all, queue) => all + queue[field], 0);
    const [ready, locked, paused] = [sum('ready'), sum('locked'), sum('paused')];
    const oldestAgeSeconds = queues.reduce((most, queue) => Math.max(most, queue.oldestAgeSeconds), 0);
    const total = ready + locked;
    return jsonAnswer(200, {
      total,
      workable: total - paused,
      runnable: await backlog.runnable(queues),
      ready,
      locked,
      paused,
      oldestAgeSeconds,
      queues: queues.map(({ mostAttempts: _mostAttempts, ...queue }) => queue),
    });
  },
});

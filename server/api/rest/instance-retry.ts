/** The route that retries an instance: its failed elements, or else its tasks and deliveries that are out of attempts. */
import { EngineError } from '../../../base/engine-error.ts';
import { hastenDelivery, requeueDelivery } from '../../../engine/store/outbox/repair.ts';
import { readStuckWork, type StuckWork } from '../../../engine/store/queries/incidents.ts';
import { taskRefusal } from '../../../engine/tasks/refusals.ts';
import { undecidedDelivery } from '../errors/undecided-delivery.ts';
import { jsonAnswer } from '../http/answer.ts';
import type { Services } from '../services.ts';
import * as about from './concerns.ts';
import { instanceParams } from './path-parameters.ts';
import * as q from './query-parameters.ts';
import { dryRun, object, reason } from './request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL } from './rest-route.ts';
import { answerCommand, COMMAND_CODES } from './routes/instances.ts';

/** One request retries at most this many tasks and deliveries, so many at a time. Both numbers are guesses. */
const MAX_RETRIED = 1_000;
const AT_ONCE = 50;

export const retryRoute = defineRoute({
  method: 'POST',
  path: '/admin/instances/{id}/retry',
  concerns: about.instance,
  grant: 'operate',
  operationId: 'retryInstance',
  tag: 'admin',
  summary:
    'Runs the failed elements of a failed instance again. Of a running instance, it retries the tasks and deliveries that are out of attempts, unless that could do their work twice.',
  params: instanceParams,
  query: {
    keepDoubt: q.flag('It does nothing, because this route never ends a doubt.').meta({ deprecated: true }),
  },
  body: jsonBody('RetryRequest', object({ reason, dryRun }), OPTIONAL),
  answers: { 200: jsonDoc('Run again; the status says how it went.', 'CommandAnswer') },
  codes: [
    ...COMMAND_CODES,
    'SUTRA.CORE.SUSPENDED',
    'SUTRA.CORE.OUTCOME_UNKNOWN',
    'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN',
    'SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN',
    'SUTRA.OUTBOX.OUTCOME_UNKNOWN',
  ],
  auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : {}),
  handle: (call, services) => {
    return answerCommand(services.instances, call, { kind: 'retry' }, call.body).catch(
      async (error: unknown) => {
        if (!(error instanceof EngineError) || error.code !== 'SUTRA.CORE.NOT_FAILED') throw error;
        const counts = await retryStuckWork(services, call.params.id, call.body.dryRun);
        if (counts === null) throw error;
        const dry = call.body.dryRun && { isDryRun: true };
        return jsonAnswer(200, { instanceId: call.params.id, status: 'running', ...dry, ...counts });
      },
    );
  },
});

/** Returns null if the instance is not stuck. @throws EngineError if a person must decide about all of its work */
async function retryStuckWork(
  services: Services,
  instanceId: string,
  isDryRun: boolean,
): Promise<{ readonly retriedCount: number; readonly leftCount: number } | null> {
  const stuck = await readStuckWork(services.database, instanceId, MAX_RETRIED);
  const [first] = stuck;
  if (first === undefined) return null;
  const retriable = stuck.filter(({ obstacle }) => obstacle === null);
  if (retriable.length === 0) throw refusalOf(instanceId, first);
  if (!isDryRun)
    for (let from = 0; from < retriable.length; from += AT_ONCE)
      await Promise.all(retriable.slice(from, from + AT_ONCE).map((each) => retry(services, each)));
  return { retriedCount: retriable.length, leftCount: first.totalCount - retriable.length };
}

function refusalOf(instanceId: string, { kind, subjectId, obstacle }: StuckWork): EngineError {
  if (obstacle === 'replay-forbidden') {
    const message = `task ${subjectId} must not be repeated; record its result with \`sutra task resolve ${subjectId}\``;
    return new EngineError('SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN', message);
  }
  if (kind === 'outcome-unknown') {
    const message = `a call may have had its effect; \`sutra incident list --instance ${instanceId}\` says what to look up, and how to run \`sutra instance resolve\``;
    return new EngineError('SUTRA.CORE.OUTCOME_UNKNOWN', message);
  }
  if (kind === 'delivery-poisoned') return undecidedDelivery(subjectId);
  return taskRefusal('IN_DOUBT', subjectId);
}

/** These refusals mean that another request has retried or ended the task since it was read. */
const ALREADY_HANDLED = new Set([
  'SUTRA.EXTERNAL_TASK.NOT_TERMINAL',
  'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN',
  'SUTRA.EXTERNAL_TASK.NOT_FOUND',
  'SUTRA.EXTERNAL_TASK.WITHDRAWN',
]);

async function retry(services: Services, { kind, subjectId }: StuckWork): Promise<void> {
  if (kind === 'delivery-poisoned') {
    await retryDelivery(services, subjectId);
    return;
  }
  await services.tasks.rearm(subjectId, null, true).catch((error: unknown) => {
    if (!(error instanceof EngineError && ALREADY_HANDLED.has(error.code))) throw error;
  });
}

/** Gives a poisoned delivery new attempts, or has a failing one tried now. Returns null for any other. */
export async function retryDelivery(
  { database, relay, log }: Services,
  id: string,
  keepsDoubt = true,
): ReturnType<typeof requeueDelivery> {
  const delivery = (await requeueDelivery(database, id, keepsDoubt)) ?? (await hastenDelivery(database, id));
  if (delivery === null) return null;
  log.info('outbox.delivery-requeued', { deliveryId: id, transport: delivery.transport });
  relay.wake(new Set([delivery.transport]));
  return delivery;
}

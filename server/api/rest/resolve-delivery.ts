/**
 * An operator ends a delivery that is out of attempts with the outcome found at its remote service. Under the hold that may be any
 * delivery: none is in flight, and one that waits may have been sent after the backup.
 */
import { databaseNowMs } from '../../../base/database-time.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { invalidField } from '../../../channels/pull/task-limits.ts';
import { checkBpmnError } from '../../../channels/pull/task-service.ts';
import { TurnBudget } from '../../../definitions/feel.ts';
import { withPublicKey } from '../../../engine/core/keys/public-key.ts';
import { withheldText } from '../../../engine/core/secrets/masking.ts';
import { commandCause } from '../../../engine/intake/command-cause.ts';
import { resolutionStimulus } from '../../../engine/intake/delivery-resolution.ts';
import { RESOLVE_DELIVERY } from '../../../engine/store/instances/history-search.ts';
import { addHistoryEntry } from '../../../engine/store/instances/interrupted-calls.ts';
import { deleteOutboxRows } from '../../../engine/store/outbox/outbox.ts';
import { discardDelivery } from '../../../engine/store/outbox/repair.ts';
import { readDeliveryState } from '../../../engine/store/queries/deliveries.ts';
import { jsonAnswer } from '../http/answer.ts';
import * as about from './concerns.ts';
import { deliveryCodes, refuse } from './delivery-refusals.ts';
import { uuidOf } from './path-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from './rest-route.ts';
import { outcomeOf, resolveRequest } from './routes/contracts.ts';
import { COMMAND_CODES } from './routes/instances.ts';
import { taskBody } from './tasks/task-requests.ts';

export const resolveDeliveryRoute: RestRoute = defineRoute({
  method: 'POST',
  path: '/admin/deliveries/{id}/resolve',
  concerns: about.deliveries,
  grant: 'operate',
  operationId: 'resolveDelivery',
  tag: 'admin',
  summary:
    'Ends a delivery that is out of attempts, or any under the hold, with the response, or the BPMN error, that a person found at its service. A send needs neither.',
  params: { id: uuidOf('a delivery id') },
  body: taskBody('ResolveDeliveryRequest', resolveRequest),
  answers: {
    200: jsonDoc('The instance has the outcome, and the delivery is gone.', 'ResolveDeliveryAnswer'),
  },
  codes: [
    ...deliveryCodes,
    ...COMMAND_CODES,
    'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
    'SUTRA.DELIVERY.RESULT_REFUSED',
    'SUTRA.CORE.REQUEST_IN_FLIGHT',
    'SUTRA.CORE.BLOCKED',
  ],
  handle: async ({ params: { id }, body, caller }, services) => {
    const { database, deployments, instances, secrets, settings, heldSince, log } = services;
    const row = await readDeliveryState(database, id);
    const isWaiting = row?.state === 'open';
    if (row === null || (isWaiting && heldSince === undefined)) return refuse(services, id);
    const { tenant, module, channel, transport, instanceId, idempotencyKey: dedupKey } = withPublicKey(row);
    // A person who resolves a delivery may quote its request, as its service would have.
    const cause = await secrets.hiddenBy(row);
    const reason = body.reason && (cause === null ? body.reason : withheldText(cause, 'reason'));
    if (row.expectsAnswer) {
      const outcome = outcomeOf(body);
      if (outcome.kind === 'bpmnError') checkBpmnError(outcome);
      const model = await deployments.modelToRun(row.deploymentId);
      if (model === null) throw new InvariantError(`the deployment of delivery ${id} has no model`);
      const budget = new TurnBudget(databaseNowMs(), settings.feel);
      const answer = await resolutionStimulus(row, outcome, model, budget).catch(refuseResult);
      const stimulus = isWaiting ? answer : { ...answer, isResolution: true as const };
      // With the key in the inbox, a response that still comes is a duplicate. A success after an error is none, and must be noted.
      const own = instances.by(caller.principal);
      const commands =
        outcome.kind === 'bpmnError' ? own : own.withKey({ tenant, module, channel, dedupKey });
      // The row goes, so only this entry can tell a later callback that the call has undo steps.
      const call = row.undoableCall && {
        idempotencyKey: dedupKey,
        undoableCall: String(row.undoableCall.number),
      };
      await commands.run(instanceId, stimulus, reason, RESOLVE_DELIVERY, call ?? {});
    } else {
      if (body.errorCode !== null)
        throw invalidField('errorCode', 'needs a call, and this delivery is a send');
      const entry = commandCause({ command: RESOLVE_DELIVERY, reason }, caller.principal);
      const isRemoved = isWaiting
        ? (await deleteOutboxRows(database, [id])) > 0
        : (await discardDelivery(database, id)) !== null;
      if (!isRemoved) return refuse(services, id);
      await addHistoryEntry(database, instanceId, entry);
    }
    log.info('outbox.delivery-resolved', { deliveryId: id, transport });
    return jsonAnswer(200, { deliveryId: id, channel, transport, instanceId, status: 'RESOLVED' });
  },
});

function refuseResult(cause: unknown): never {
  if (!(cause instanceof EngineError)) throw cause;
  const attributes = { code: cause.code };
  throw new EngineError('SUTRA.DELIVERY.RESULT_REFUSED', cause.message, { attributes, cause });
}

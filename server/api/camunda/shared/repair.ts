/** Retries the work that caused an incident, as the admin routes do. The route must have the grant `operate`. */
import { EngineError } from '../../../../base/engine-error.ts';
import type { FoundIncident } from '../../../../engine/store/camunda/search.ts';
import { requeueDelivery } from '../../../../engine/store/outbox/repair.ts';
import { readDeliveryState } from '../../../../engine/store/queries/deliveries.ts';
import { undecidedDelivery } from '../../errors/undecided-delivery.ts';
import type { Services } from '../../services.ts';
import type { CamundaCall } from './camunda-route.ts';

/** Retries a failed instance or a poisoned delivery. A task is repaired by giving it retries instead. */
export async function repair(
  { instances, database, relay, log }: Services,
  { caller }: Pick<CamundaCall, 'caller'>,
  { kind, rootId, subjectId }: FoundIncident,
): Promise<void> {
  if (kind === 'outcome-unknown') {
    const message = `A retry cannot tell whether the call had its effect. Look it up as the incident says, then run \`sutra instance resolve ${rootId} <call>\`.`;
    throw new EngineError('SUTRA.CORE.OUTCOME_UNKNOWN', message);
  }
  if (subjectId === null) {
    await instances.by(caller.principal).run(rootId, { kind: 'retry' }, 'retried by a client of Camunda');
    return;
  }
  if ((await readDeliveryState(database, subjectId))?.needsDecision === true)
    throw undecidedDelivery(subjectId);
  const delivery = await requeueDelivery(database, subjectId);
  // Another request has just requeued the delivery.
  if (delivery === null) return;
  log.info('outbox.delivery-requeued', { deliveryId: subjectId, transport: delivery.transport });
  relay.wake(new Set([delivery.transport]));
}

/** Tells a call that its request has ended without a response. The turn's commit deletes the outbox row. */
import type { Delivery } from '../ports/transport.ts';
import { busyError, instanceTarget } from '../turns/turn-answers.ts';
import {
  turnFor,
  type CallFailure,
  type InstanceTarget,
  type SubmitTurn,
  type TurnAnswer,
} from '../turns/turn.ts';

/** These refusals mean that the instance does not handle a failed delivery, so the relay must. */
const NOT_TAKEN_OVER: ReadonlySet<string> = new Set([
  'SUTRA.CORE.CALL_NOT_RETRIED',
  'SUTRA.CORE.WAIT_GONE',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.CORE.BLOCKED',
  'SUTRA.INBOUND.NOT_CORRELATED',
]);

export async function failRequest(
  submit: SubmitTurn,
  delivery: Delivery,
  failure: CallFailure,
): Promise<boolean> {
  const key = delivery.idempotencyKey;
  const answer = await tell(submit, delivery, { kind: 'callFailed', key, isKept: true, ...failure });
  if (answer.kind !== 'refused') return true;
  if (NOT_TAKEN_OVER.has(answer.error.code)) return false;
  throw answer.error;
}

/** The turn only makes the wait visible, so no refusal of it may have the request sent again. */
export async function acceptRequest(
  submit: SubmitTurn,
  delivery: Delivery,
  status: number,
): Promise<boolean> {
  const answer = await tell(submit, delivery, { kind: 'callAccepted', key: delivery.idempotencyKey, status });
  return answer.kind === 'applied';
}

async function tell(
  submit: SubmitTurn,
  { id, instanceId }: Delivery,
  stimulus: InstanceTarget['stimulus'],
): Promise<TurnAnswer> {
  const answer = await submit(turnFor(instanceTarget(instanceId, stimulus), { kind: 'outbox', id }));
  if (answer.kind === 'busy') throw busyError(instanceId);
  return answer;
}

/** Turns the outcome that an operator has found at a remote service into the answer of the call that sent the request. */
import type { TurnBudget } from '../../definitions/feel.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { checkedMessage } from '../codec/checked-message.ts';
import { withKey } from '../codec/dedup.ts';
import { channelOfResult, deliveryOfResult } from '../codec/task-result.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import type { Stimulus } from '../core/state/stimulus.ts';
import type { Outcome, TaskResult } from '../ports/task-completion.ts';
import type { Sent } from '../ports/transport.ts';
import { callErrorOf } from './completion-plan.ts';
import { connectorStimulus } from './connector-answer.ts';

/**
 * A result stands for the body of a 200, so the channel's codec, schema and `response.result` apply. A failed instance keeps the
 * outcome until its repair.
 * @throws EngineError if the channel refuses the result
 */
export async function resolutionStimulus(
  call: Sent,
  outcome: Exclude<Outcome, { kind: 'callFailed' }>,
  model: PackageModel,
  budget: TurnBudget,
): Promise<Extract<Stimulus, { kind: 'message' | 'callError' }>> {
  const { channel, idempotencyKey: key } = call;
  if (outcome.kind === 'bpmnError') return { ...callErrorOf(key, outcome), isKept: true };
  const result: TaskResult = outcome.result ?? { contentType: 'application/json', body: Buffer.from('{}') };
  const settings = channelOfResult(model, channel) ?? { name: channel, codec: null, schemaName: null };
  const decode = (): InboundMessage => checkedMessage(model, settings, deliveryOfResult(call, result));
  const connector = model.channels.get(channel)?.connector;
  if (connector === undefined) {
    const message = withKey(decode(), publicKeyOf(key));
    return { kind: 'message', channel, key, aliases: [], message, isKept: true };
  }
  const stimulus = await connectorStimulus(
    { ...connector, statuses: new Map() },
    call,
    { status: 200, headers: {}, ...result },
    () => Promise.resolve(decode()),
    budget,
  );
  return { ...stimulus, isKept: true };
}

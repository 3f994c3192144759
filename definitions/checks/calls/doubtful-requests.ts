/** Tells a package of an earlier edition where a call over HTTP takes an unknown outcome for work that was not done. */
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour, keptMeaning } from '../../edition.ts';
import { backoffMs } from '../../model/backoff.ts';
import { channelUsesOf } from '../../model/channel-uses.ts';
import { DEFAULT_KEY_LIFETIME_MS, READING_METHODS } from '../../model/connector.ts';
import type { ProcessDefinition, ServiceTask } from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import { backoffOfTask } from '../../model/retry.ts';
import type { Backoff } from '../../model/task-contract.ts';
import { undoableCallsOf } from '../../model/undoable-calls.ts';
import { http } from '../../notations/channels/transports.ts';
import { GIVEN_UP, TERMINAL, isCall } from '../lint/engine-errors.ts';
import type { LintCheck } from '../lint/lint-check.ts';

/** A call with more attempts counts as endless. */
const MAX_SUMMED_DELAYS = 10_000;

export function isCalledOverHttp({ name, transport }: ChannelDefinition, model: PackageModel): boolean {
  return transport === http.name && channelUsesOf(model).called.has(name);
}

/** Whether the channel sends requests over HTTP that may have an effect, and repeats them although they are in doubt. */
export function repeatsInDoubt({ transport, direction, connector, effect }: ChannelDefinition): boolean {
  const isReading = READING_METHODS.some((method) => method === connector?.method);
  return transport === http.name && direction !== 'inbound' && !isReading && effect === undefined;
}

export const checkDoubtfulRequests: LintCheck = (model) =>
  [...model.processes.values()].flatMap((process) => {
    const undoable = undoableCallsOf(process);
    const hasHandler = takesFailedRequests(process);
    return [...process.nodes.values()].filter(isCall).flatMap((call) => {
      const { implementation, place } = call;
      const channel = implementation.kind === 'channel' && model.channels.get(implementation.channel);
      // A model's own connector has no channel to change.
      if (!channel || !repeatsInDoubt(channel) || channel.connector?.isOfModel === true) return [];
      const isFailureHandled = hasHandler || undoable.has(call.id);
      const effects = [
        guessedOutcome(call, channel, process, isFailureHandled),
        outlivedKey(call, channel, model),
      ];
      return effects.flatMap((effect) => (effect === null ? [] : { ...keptMeaning(effect, 6), place }));
    });
  });

function guessedOutcome(
  call: ServiceTask,
  channel: ChannelDefinition,
  process: ProcessDefinition,
  isFailureHandled: boolean,
): string | null {
  if (hasBehaviour(process, 'doubt-of-requests')) return null;
  const hasAttempts = (call.taskRetry ?? channel.service) !== undefined;
  const isActedOn = call.retry !== null || (hasAttempts && isFailureHandled);
  const ruled = [...(channel.connector?.statuses ?? [])].some(
    ([status, { kind }]) => status.endsWith('xx') && kind === 'error',
  );
  if (!isActedOn && !ruled) return null;
  return `a 303, a 5xx such as 500, or a 409 after a timeout on channel ${quoteText(channel.name)} counts as work not done, although the service may have done it; give the channel effect: once to have a person decide`;
}

function outlivedKey(call: ServiceTask, channel: ChannelDefinition, model: PackageModel): string | null {
  if (channel.keyLifetimeMs !== undefined || hasBehaviour(model, 'default-key-lifetime')) return null;
  const service = model.services?.find(({ name }) => name === channel.service);
  const backoff = backoffOfTask(call.taskRetry, null, service?.policy.backoff ?? null);
  if (!outlastsKey(backoff) || (call.timeoutMs ?? Infinity) <= DEFAULT_KEY_LIFETIME_MS) return null;
  return `after a timeout or a 5xx, the call on channel ${quoteText(channel.name)} is repeated for more than a day, when the service may have forgotten its idempotency key; give the channel a key-lifetime`;
}

/** Without a backoff, a call is repeated without end. */
function outlastsKey(backoff: Backoff | null): boolean {
  if (backoff === null) return true;
  let totalMs = 0;
  for (let failures = 1; failures < Math.min(backoff.maxAttempts, MAX_SUMMED_DELAYS); failures += 1)
    totalMs += backoffMs(backoff, failures, 0.5);
  return totalMs > DEFAULT_KEY_LIFETIME_MS || backoff.maxAttempts > MAX_SUMMED_DELAYS;
}

function takesFailedRequests({ nodes }: ProcessDefinition): boolean {
  const triggers = [...nodes.values()].flatMap((node) => ('triggers' in node ? node.triggers : []));
  return triggers.some(
    (each) => each.kind === 'error' && [TERMINAL, ...GIVEN_UP].includes(each.errorCode ?? ''),
  );
}

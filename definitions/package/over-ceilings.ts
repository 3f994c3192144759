/**
 * Finds the retry policies that exceed an operator's ceiling, although the readers of their keys accept them. A delay follows
 * from several keys of a call, its channel and its service, so only the compiled package shows it.
 */
import { growingDelayMs } from '../../base/backoff.ts';
import type { Finding, Place } from '../../base/engine-error.ts';
import { describeExcess, MAX_RETRY_TIMEOUT, type Excess } from '../../base/operate/ceiling-excess.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { ServiceTask } from '../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../model/package-model.ts';
import { backoffOfTask, type RetrySettings } from '../model/retry.ts';
import { serviceOf } from '../model/service-policy.ts';
import type { Backoff } from '../model/task-contract.ts';
import { hasService, transportKindOf } from '../notations/channels/transports.ts';

export interface RetryCeilings {
  readonly maxRetries: number;
  readonly maxRetryTimeoutMs: number;
}

type PlacedExcess = Excess & { readonly place: Place };

/** Judges the delay before the last attempt, which is the longest, without its jitter. */
export function delayExcess(
  source: string,
  backoff: Omit<Backoff, 'jitterPercent'> | null,
  { maxRetryTimeoutMs: ceiling }: Pick<RetryCeilings, 'maxRetryTimeoutMs'>,
  attempts = backoff?.maxAttempts ?? 1,
): Excess | null {
  if (backoff === null || attempts < 2) return null;
  const amount = Math.round(
    growingDelayMs(attempts - 1, backoff.initialMs, backoff.maxMs, backoff.multiplier),
  );
  return amount > ceiling ? { setting: MAX_RETRY_TIMEOUT, source, amount, ceiling } : null;
}

export function packageExcesses(model: PackageModel, ceilings: RetryCeilings): PlacedExcess[] {
  const found: PlacedExcess[] = [];
  const add = (place: Place, excess: Excess | null): void => {
    if (excess !== null) found.push({ place, ...excess });
  };
  const backoffOn = (channel: ChannelDefinition | undefined, call?: RetrySettings): Backoff | null => {
    const service =
      channel && hasService(channel)
        ? model.services?.find(({ name }) => name === serviceOf(channel))
        : undefined;
    return backoffOfTask(call, channel?.task ?? null, service?.policy.backoff ?? null);
  };
  for (const { name, policy, place } of model.services ?? [])
    add(place, delayExcess(`the retry of service ${quoteText(name)}`, policy.backoff, ceilings));
  for (const channel of model.channels.values()) {
    const { name, task, place } = channel;
    if (task === null || (task.retries ?? task.contract?.terms.backoff ?? null) === null) continue;
    add(
      place,
      delayExcess(
        `the retry of channel ${quoteText(name)}`,
        backoffOn(channel),
        ceilings,
        task.retries ?? undefined,
      ),
    );
  }
  for (const process of model.processes.values()) {
    for (const node of process.nodes.values()) {
      if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask') continue;
      const { id, implementation, taskRetry, place } = node;
      const channel = channelOf(node, model);
      const source = `the retry of ${quoteText(id)} in ${quoteText(process.id)}`;
      if (taskRetry !== undefined) add(place, delayExcess(source, backoffOn(channel, taskRetry), ceilings));
      if (implementation.kind !== 'registered' && !(channel && transportKindOf(channel)?.hasWorkers))
        continue;
      for (const excess of repeatedCallExcesses(source, node, ceilings)) add(place, excess);
    }
  }
  return found;
}

export function ceilingFindings(model: PackageModel, ceilings: RetryCeilings): Finding[] {
  return packageExcesses(model, ceilings).map(({ place, ...excess }): Finding => {
    const remedy =
      excess.setting === MAX_RETRY_TIMEOUT
        ? 'set its delay and its max-delay to at most that'
        : 'give it fewer attempts';
    const message = `${describeExcess(excess)}; ${remedy}.`;
    return { code: 'SUTRA.CHANNELS.CEILING_EXCEEDED', severity: 'error', message, place };
  });
}

function channelOf(
  { implementation }: ServiceTask,
  { channels }: PackageModel,
): ChannelDefinition | undefined {
  if (implementation.kind === 'channel') return channels.get(implementation.channel);
  return implementation.kind === 'registered' ? channels.get(`registered:${implementation.name}`) : undefined;
}

/** A retry with `maxAttempts` repeats the whole call, with a new task each time. */
function repeatedCallExcesses(
  source: string,
  { retry }: ServiceTask,
  ceilings: RetryCeilings,
): (Excess | null)[] {
  if (retry === null) return [];
  const { maxAttempts, initialDelayMs: initialMs, maxDelayMs: maxMs, backoffCoefficient: multiplier } = retry;
  const { maxRetries: ceiling } = ceilings;
  return [
    delayExcess(source, { maxAttempts, initialMs, maxMs, multiplier }, ceilings),
    maxAttempts > ceiling
      ? { setting: 'sutra.external-task.max-retries', source, amount: maxAttempts, ceiling }
      : null,
  ];
}

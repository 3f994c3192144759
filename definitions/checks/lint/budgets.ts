/**
 * Reports times and sizes of a package that contradict each other or the operator's settings.
 *
 * The readers and `over-ceilings.ts` report a task policy over a ceiling. Without the operator's settings, only the
 * package's own values are compared.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { formatDuration } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { backoffMs } from '../../model/backoff.ts';
import type { FlowNode, ServiceTask } from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import { backoffOfTask } from '../../model/retry.ts';
import { serviceOf } from '../../model/service-policy.ts';
import type { Backoff } from '../../model/task-contract.ts';
import { hasService, transportKindOf } from '../../notations/channels/transports.ts';
import { labelOf, warning, type LintCheck, type OperatorLimits } from './lint-check.ts';

export const checkBudgets: LintCheck = (model, { operator }) => [
  ...callsOf(model).flatMap(({ node, channel }) => {
    const service = model.services?.find(({ name }) => hasService(channel) && name === serviceOf(channel));
    const own =
      node.taskRetry && backoffOfTask(node.taskRetry, channel.task, service?.policy.backoff ?? null);
    if (transportKindOf(channel)?.hasWorkers !== true) return (own && cutRetries(node, own)) ?? [];
    const timeout = own ? cutRetries(node, own) : shortTimeout(node, channel, operator);
    return [timeout, callOnlyRetry(node, channel)].filter((finding) => finding !== null);
  }),
  ...functionTimeouts(model, operator),
  ...[...model.channels.values()].flatMap((channel) => largeCap(channel, operator) ?? []),
];

function functionTimeouts(
  { processes, channels, services }: PackageModel,
  operator: OperatorLimits | null,
): readonly Finding[] {
  return [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()])
    .flatMap((node) => {
      if (!('implementation' in node) || node.implementation.kind !== 'registered') return [];
      const name = `registered:${node.implementation.name}`;
      const channel = channels.get(name) ?? { name, task: null };
      const service = services?.find((each) => each.name === serviceOf(channel));
      const own =
        node.taskRetry && backoffOfTask(node.taskRetry, channel.task, service?.policy.backoff ?? null);
      return (own ? cutRetries(node, own) : shortTimeout(node, channel, operator)) ?? [];
    });
}

interface ChannelCall {
  readonly node: ServiceTask;
  readonly channel: ChannelDefinition;
}

function callsOf({ processes, channels }: PackageModel): readonly ChannelCall[] {
  return [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()])
    .flatMap((node: FlowNode) => {
      if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask') return [];
      const { implementation } = node;
      const channel = implementation.kind === 'channel' ? channels.get(implementation.channel) : undefined;
      return channel === undefined ? [] : [{ node, channel }];
    });
}

/** Warns that a call's `maxAttempts` does not retry a worker's failure, unless the channel has a `retry` too. */
function callOnlyRetry(node: ServiceTask, { name, task }: ChannelDefinition): Finding | null {
  if (node.retry === null || task?.retry !== undefined) return null;
  const message = `q:retry of ${labelOf(node)} has maxAttempts, so it repeats the call only after a timeout, and does not retry a worker's failure; for that, write attempts in its place, or give channel ${quoteText(name)} a retry`;
  return warning('SUTRA.LINT.FAILURE_NOT_RETRIED', node.place, message);
}

/** Warns if a call's timeout cuts its retries short. It covers all attempts, but is easily taken to cover only one. */
function cutRetries(node: ServiceTask, backoff: Backoff): Finding | null {
  const { timeoutMs } = node;
  if (timeoutMs === null) return null;
  let waitedMs = 0;
  for (let attempt = 1; attempt < backoff.maxAttempts; attempt += 1) {
    waitedMs += backoffMs(backoff, attempt, 0.5);
    if (waitedMs < timeoutMs) continue;
    const message = `q:timeout of ${labelOf(node)} is ${formatDuration(timeoutMs)} for all attempts together, and the delays of its q:retry leave time for only ${attempt} of ${backoff.maxAttempts}; make q:timeout longer, or remove it and limit one attempt with a timeout on its channel`;
    return warning('SUTRA.LINT.TIMEOUT_TOO_SHORT', node.place, message);
  }
  return null;
}

/** A second attempt begins when the lock of a worker that died expires, or the time after a failure has passed. */
function shortTimeout(
  node: ServiceTask,
  { name, task }: Pick<ChannelDefinition, 'name' | 'task'>,
  operator: OperatorLimits | null,
): Finding | null {
  const { timeoutMs } = node;
  const backoff = task?.contract?.terms.backoff ?? null;
  const retries = task?.retries ?? backoff?.maxAttempts ?? operator?.retries ?? null;
  if (timeoutMs === null || retries === 1) return null;
  const waits = [
    waitOf('lock-duration', task?.lockDurationMs, operator?.defaultLockDurationMs),
    backoff === null
      ? waitOf('retry-timeout', task?.retryTimeoutMs, operator?.retryTimeoutMs)
      : waitOf(task?.retry === undefined ? 'backoff' : 'delay', backoff.initialMs, undefined),
  ];
  const wait = waits.find((each) => each !== null && timeoutMs <= each.ms);
  if (wait === undefined || wait === null) return null;
  const message = `q:timeout of ${labelOf(node)} is ${formatDuration(timeoutMs)}, not longer than ${wait.what} ${formatDuration(wait.ms)} of channel ${quoteText(name)}, so the call is given up before the work can be tried again; make q:timeout longer or ${wait.key} shorter`;
  return warning('SUTRA.LINT.TIMEOUT_TOO_SHORT', node.place, message);
}

interface RetryWait {
  readonly key: string;
  readonly what: string;
  readonly ms: number;
}

function waitOf(
  key: string,
  own: number | null | undefined,
  operators: number | undefined,
): RetryWait | null {
  if (own !== null && own !== undefined) return { key, what: `the ${key}`, ms: own };
  return operators === undefined ? null : { key, what: `the operator's ${key}`, ms: operators };
}

function largeCap(
  { name, payloadCapBytes, place }: ChannelDefinition,
  operator: OperatorLimits | null,
): Finding | null {
  if (operator === null || payloadCapBytes === null || payloadCapBytes <= operator.maxPayloadBytes)
    return null;
  const message = `payload-cap-bytes of channel ${quoteText(name)} is ${payloadCapBytes}, and the operator's sutra.codec.max-payload-bytes is ${operator.maxPayloadBytes}, which holds; lower the one or have the other raised`;
  return warning('SUTRA.LINT.PAYLOAD_CAP_OVER_CEILING', place, message);
}

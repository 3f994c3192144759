/**
 * The task of a job. It is made as a process would send it, so that a channel's and a service's policy apply alike.
 *
 * T1 Attempts come from the job, else the channel, else its service, else the preset `standard`. The timeout likewise.
 */
import type { TraceContext } from '../../base/http/trace-context.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { BACKOFF_PRESETS } from '../../definitions/model/backoff.ts';
import { jobTermsOf } from '../../definitions/model/job-defaults.ts';
import type { RetrySettings } from '../../definitions/model/retry.ts';
import type { TaskTerms } from '../../definitions/model/task-contract.ts';
import type { RetryCeilings } from '../../definitions/package/over-ceilings.ts';
import type { OutboxRowOf } from '../commit/write/outbox-row.ts';
import type { ServiceCatalog } from '../deployments/service-catalog.ts';
import type { OutgoingRow } from '../ports/transport.ts';
import { JOB_ELEMENT, type JobTime } from '../store/runs/jobs.ts';
import type { RunHead } from '../store/runs/runs.ts';
import { termsOf } from '../store/tasks/stored-terms.ts';
import type { JobOrder } from './job-order.ts';
import type { ServedChannel } from './run-channels.ts';

/** A job's own settings. The channel's policy decides those that are null. */
export interface JobSettings extends JobOrder {
  readonly input: Value;
  readonly idempotencyKey: string;
  readonly maxAttempts: number | null;
  readonly retry?: RetrySettings | null;
  readonly timeoutMs: number | null;
  /** The delay begins when the job is added, or is released by the job that it waits for. */
  readonly delayMs?: number | null;
  readonly runAtMs?: number | null;
  /** The task continues the trace of the request that adds the job. */
  readonly trace?: TraceContext | null;
}

export interface TaskMaking {
  readonly outboxRowOf: OutboxRowOf;
  readonly services: Pick<ServiceCatalog, 'ofChannel'>;
  readonly ceilings: RetryCeilings;
}

export interface JobTask extends OutgoingRow {
  readonly policy: { readonly contract: TaskTerms };
  /** A task without a time is due at once. */
  readonly time: JobTime | null;
}

/** Returns the task that a send to the channel would make now. */
export function taskOn(
  { outboxRowOf }: TaskMaking,
  { model, channel }: ServedChannel,
  { id, name: processId }: Pick<RunHead, 'id' | 'name'>,
  { input, idempotencyKey, priority, fairnessKey, retry = null, trace }: JobSettings,
): OutgoingRow {
  const { deploymentId } = model;
  const send = {
    kind: 'send',
    deploymentId,
    processId,
    elementId: JOB_ELEMENT,
    channel: channel.name,
    idempotencyKey,
    headers: trace ?? {},
    contentType: 'application/json',
    body: input,
    expectsAnswer: false,
    priority,
    registeredName: null,
    deadlineMs: null,
    terminalWait: null,
    ...(fairnessKey === undefined ? {} : { fairnessKey }),
    ...(retry === null ? {} : { retry }),
  } as const;
  return outboxRowOf({ id }, send, model);
}

export function jobTask(
  making: TaskMaking,
  served: ServedChannel,
  run: Pick<RunHead, 'id' | 'name'>,
  wishes: JobSettings,
): JobTask {
  const row = taskOn(making, served, run, wishes);
  const { task } = served.channel;
  const given = termsOf(row.policy);
  const hasRetryPolicy = given.backoff !== null || (task?.retryTimeoutMs ?? null) !== null;
  const fallback = hasRetryPolicy ? null : BACKOFF_PRESETS.standard;
  const contract: TaskTerms = {
    isStep: true,
    policyVersion: making.services.ofChannel(served.model, served.channel)?.policyVersion ?? 0,
    ...given,
    ...jobTermsOf(served.channel),
    onTerminal: 'wait',
    timeoutMs: wishes.timeoutMs ?? given.timeoutMs,
    backoff: given.backoff ?? fallback,
  };
  const hasAttempts = fallback === null || (task?.retries ?? null) !== null;
  const retries =
    wishes.maxAttempts ??
    (hasAttempts ? row.retries : Math.min(fallback.maxAttempts, making.ceilings.maxRetries));
  const { delayMs = null, runAtMs = null } = wishes;
  const time = (delayMs ?? runAtMs) === null ? null : { delayMs, runAtMs };
  // A channel may have no retries; its task still gets one attempt.
  return Object.assign(row, {
    time,
    retries: Math.max(retries, 1),
    policy: Object.assign(row.policy, { contract }),
  });
}

/** Reads `task:` of a pull channel, the policy for its tasks. A value over the operator's ceiling is refused, never lowered. */
import { formatDuration } from '../../../base/iso8601.ts';
import type { CompiledExpression } from '../../feel.ts';
import { constantOf } from '../../model/constant-values.ts';
import type { TaskPolicy } from '../../model/package-model.ts';
import { MAX_ATTEMPTS } from '../../model/retry.ts';
import { MAX_CONCURRENT, MAX_PER_MINUTE } from '../../model/service-policy.ts';
import { MAX_TASK_PRIORITY, MIN_TASK_PRIORITY, priorityProblem } from '../../model/task-priority.ts';
import { channelNameProblem } from '../bpmn/q-values.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readDuration } from './read-duration.ts';
import { readRetry } from './read-retry.ts';
import { CONTRACT_KEYS, readContract } from './task-contract.ts';
import { readWorkerRules } from './worker-rules.ts';

/** The operator's ceilings, from the settings `sutra.external-task.max-*`. */
export interface TaskCeilings {
  readonly maxLockDurationMs: number;
  readonly maxRetries: number;
  readonly maxRetryTimeoutMs: number;
  /** The value of the setting `sutra.buffer.max-duration`. */
  readonly maxBufferMs?: number;
  /** The value of the setting `sutra.instance.max-retention`. */
  readonly maxRetentionMs?: number | undefined;
}

const taskKeys = [
  'lock-duration',
  'retries',
  'retry-timeout',
  'priority',
  'service',
  'fairness-key',
  'sticky',
  'errors',
  ...CONTRACT_KEYS,
] as const;
const LIMIT_KEYS = ['max-concurrent-per-key', 'per-minute-per-key'] as const;
export const TASK_KEYS = ['retry', ...taskKeys, 'concurrency-key', ...LIMIT_KEYS];
export const MAX_STICKY_MS = 60_000;

/** Reads a channel's `task`. Returns null if it is absent, or after reporting that it is not a mapping. */
export function readTaskPolicy(channel: YamlEntry, ceilings: TaskCeilings | null): TaskPolicy | null {
  const entry = channel.entry('task', 'task');
  if (entry === undefined) return null;
  entry.refuseUnknownKeys(TASK_KEYS);
  const retry = readRetry(entry, ceilings?.maxRetries);
  const contract = readContract(entry, retry, ceilings?.maxRetries);
  return {
    lockDurationMs: readDuration(entry, 'lock-duration', ' of task', 1, ceilings?.maxLockDurationMs),
    retries: retry?.maxAttempts ?? readRetries(entry, ceilings?.maxRetries),
    retryTimeoutMs: readDuration(entry, 'retry-timeout', ' of task', 0, ceilings?.maxRetryTimeoutMs),
    priority: readPriority(entry),
    ...(retry === null ? {} : { retry }),
    ...readSharing(entry),
    ...readKeyLimit(entry),
    ...readSticky(entry),
    ...readErrors(entry),
    ...readWorkerRules(entry),
    ...(contract === null ? {} : { contract }),
  };
}

/**
 * Reads `priority`. An invalid constant is refused now, and an invalid computed value fails the sending element later. A constant
 * that yields null without being the literal `null` is left to the expression check, which locates its error.
 */
function readPriority(entry: YamlEntry): CompiledExpression | null {
  const expression = entry.expression('priority') ?? null;
  const value = expression === null ? undefined : constantOf(expression);
  const isNullWithin = value === null && expression?.tree.kind !== 'null';
  const problem = value === undefined || isNullWithin ? null : priorityProblem(value);
  if (problem === null) return expression;
  const message = `priority of task ${problem}; it must be a whole number from ${MIN_TASK_PRIORITY} to ${MAX_TASK_PRIORITY}`;
  entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'priority');
  return null;
}

function readSharing(entry: YamlEntry): Pick<TaskPolicy, 'service' | 'fairnessKey'> {
  const [service, fairnessKey] = [entry.text('service'), entry.expression('fairness-key')];
  if (service !== undefined && channelNameProblem(service) !== null) {
    const message = 'service of task must be a name of 1 to 255 characters without spaces';
    entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'service');
  }
  return {
    ...(service === undefined ? {} : { service }),
    ...(fairnessKey === undefined ? {} : { fairnessKey }),
  };
}

function readKeyLimit(entry: YamlEntry): Pick<TaskPolicy, 'fairnessKey' | 'keyLimit'> {
  const contradict = (key: string, why: string): void =>
    entry.error('SUTRA.CHANNELS.KEYS_CONTRADICT', why, key);
  const limits = LIMIT_KEYS.filter((key) => entry.has(key));
  if (!entry.has('concurrency-key')) {
    for (const key of limits) contradict(key, `${key} needs a concurrency-key, such as payload.customerId`);
    return {};
  }
  if (limits.length === 0) contradict('concurrency-key', `concurrency-key needs ${LIMIT_KEYS.join(' or ')}`);
  if (entry.has('fairness-key'))
    contradict(
      'fairness-key',
      'a channel has one key, and concurrency keys take turns too; remove fairness-key',
    );
  if (entry.has('sticky'))
    contradict('sticky', 'a task with a concurrency-key cannot prefer a worker; remove sticky');
  const fairnessKey = entry.expression('concurrency-key');
  const keyLimit = {
    maxConcurrent: entry.integer('max-concurrent-per-key', 1, MAX_CONCURRENT) ?? null,
    perMinute: entry.integer('per-minute-per-key', 1, MAX_PER_MINUTE) ?? null,
  };
  return fairnessKey === undefined ? {} : { fairnessKey, keyLimit };
}

function readSticky(entry: YamlEntry): Pick<TaskPolicy, 'stickyMs'> {
  const stickyMs = readDuration(entry, 'sticky', ' of task', 1, undefined);
  if (stickyMs === null) return {};
  if (stickyMs <= MAX_STICKY_MS) return { stickyMs };
  const message = `sticky of task is ${formatDuration(stickyMs)}; it must be at most ${formatDuration(MAX_STICKY_MS)}`;
  entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'sticky');
  return {};
}

function readErrors(entry: YamlEntry): Pick<TaskPolicy, 'errors'> {
  if (!entry.has('errors')) return {};
  entry.markNewKey('errors');
  const codes: unknown = entry.node('errors')?.toJSON();
  const isCode = (code: unknown): code is string => typeof code === 'string' && code.trim() !== '';
  if (Array.isArray(codes) && codes.every(isCode)) return { errors: [...new Set(codes)] };
  const message = 'errors of task must be a list of codes, such as [DECLINED]; quote a code that is a number';
  entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'errors');
  return {};
}

function readRetries(entry: YamlEntry, ceiling: number | undefined): number | null {
  const retries = entry.integer('retries', 1, MAX_ATTEMPTS);
  if (retries === undefined) return null;
  if (ceiling !== undefined && retries > ceiling) {
    const message = `retries of task is ${retries}; the operator's ceiling is ${ceiling}`;
    entry.error('SUTRA.CHANNELS.CEILING_EXCEEDED', message, 'retries');
    return null;
  }
  return retries;
}

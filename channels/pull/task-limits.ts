/**
 * The bounds on what a worker or an operator may ask of a task. Every API checks them before it calls the task service,
 * and names its own field in the refusal. A value over a ceiling is refused, never lowered.
 */
import { EngineError } from '../../base/engine-error.ts';
import { formatDuration } from '../../base/iso8601.ts';
import type { Settings } from '../../config/settings.ts';
import type { PullCode } from './codes.ts';

/** The limit applies to worker ids, channel names, lock tokens, completion ids and BPMN error codes. */
export const MAX_NAME_LENGTH = 255;
const MAX_RETRY_AFTER_MS = 86_400_000;

export interface Limit {
  readonly min: number;
  readonly max: number;
  /** The key of the setting that gives `max`, or null if the limit is fixed. */
  readonly maxKey: string | null;
}

/** Durations are in milliseconds. */
export type TaskLimits = Readonly<
  Record<
    | 'maxTasks'
    | 'lockDuration'
    | 'wait'
    | 'retries'
    | 'attempts'
    | 'retryTimeout'
    | 'retryAfter'
    | 'priority',
    Limit
  >
>;

/** Each `max` follows a reload of the settings, so keep the limit and not its number. */
export function taskLimits(settings: Settings['externalTask']): TaskLimits {
  const limit = (
    min: number,
    field: Exclude<keyof typeof settings & `max${string}`, 'maxAttempts'>,
    key: string,
  ): Limit => ({
    min,
    get max() {
      return settings[field];
    },
    maxKey: `sutra.external-task.${key}`,
  });
  const bindsRetryAfter = (): boolean => settings.maxRetryTimeoutMs < MAX_RETRY_AFTER_MS;
  return {
    maxTasks: limit(1, 'maxTasks', 'max-tasks'),
    lockDuration: limit(1, 'maxLockDurationMs', 'max-lock-duration'),
    wait: limit(0, 'maxAsyncResponseTimeoutMs', 'max-async-response-timeout'),
    retries: limit(0, 'maxRetries', 'max-retries'),
    attempts: limit(1, 'maxRetries', 'max-retries'),
    retryTimeout: limit(0, 'maxRetryTimeoutMs', 'max-retry-timeout'),
    retryAfter: {
      min: 1_000,
      get max() {
        return bindsRetryAfter() ? settings.maxRetryTimeoutMs : MAX_RETRY_AFTER_MS;
      },
      get maxKey() {
        return bindsRetryAfter() ? 'sutra.external-task.max-retry-timeout' : null;
      },
    },
    // The range of PostgreSQL's `integer`.
    priority: { min: -(2 ** 31), max: 2 ** 31 - 1, maxKey: null },
  };
}

/** Why a value is refused. */
export interface Violation {
  /** The reason follows the field's name in the error message. */
  readonly reason: string;
  readonly attributes?: Readonly<Record<string, unknown>>;
}

export function countViolation(value: number, limit: Limit): Violation | null {
  return boundViolation(value, limit, (bound) => bound, value);
}

/** @param written the duration as the caller wrote it */
export function durationViolation(ms: number, limit: Limit, written: string | null = null): Violation | null {
  return boundViolation(ms, limit, formatDuration, written ?? formatDuration(ms));
}

function boundViolation(
  amount: number,
  { min, max, maxKey }: Limit,
  show: (bound: number) => string | number,
  value: string | number,
): Violation | null {
  if (amount >= min && amount <= max) return null;
  const limit = show(amount > max ? max : min);
  const ceiling = maxKey === null ? limit : `${maxKey}, which is ${limit}`;
  const reason = amount > max ? `${value} exceeds ${ceiling}` : `${value} is less than ${limit}`;
  return {
    reason,
    attributes: { value, limit, ...(amount > max && maxKey !== null && { ceiling: maxKey }) },
  };
}

export function lengthViolation({ length }: string, limit: number): Violation | null {
  if (length <= limit) return null;
  return {
    reason: `has ${length} characters; at most ${limit} are taken`,
    attributes: { value: length, limit },
  };
}

/** Refuses a string that PostgreSQL cannot store exactly. */
export function storageViolation(text: string): Violation | null {
  if (!text.includes('\u0000') && text.isWellFormed()) return null;
  return { reason: 'has a NUL or half of a surrogate pair, which cannot be stored' };
}

export function nameViolation(name: string): Violation | null {
  if (name.trim() === '') return { reason: 'must not be blank' };
  return lengthViolation(name, MAX_NAME_LENGTH) ?? storageViolation(name);
}

/** @throws EngineError SUTRA.EXTERNAL_TASK.REQUEST_INVALID if there is a violation */
export function checkField(field: string, violation: Violation | null): void {
  if (violation !== null) throw invalidField(field, violation.reason, violation.attributes);
}

export function invalidField(
  field: string,
  reason: string,
  attributes: Violation['attributes'] = {},
): EngineError {
  const code: PullCode = 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID';
  return new EngineError(code, `${field} ${reason}`, { attributes: { field, ...attributes } });
}

/**
 * Reads `q:retry`. With `maxAttempts` it repeats the whole call. Otherwise it is the retry policy of the call's task.
 *
 * Settings that contradict each other are refused here. cross-check.ts refuses those that contradict the call's channel.
 */
import { parseDuration } from '../../../../base/iso8601.ts';
import { attributeOf, findAttribute, type XmlElement } from '../../../data/xml/document.ts';
import type { RetryDefinition, ServiceTask } from '../../../model/model.ts';
import { parseRetry, RETRY_KEYS, type RetryKey, type RetrySettings } from '../../../model/retry.ts';
import { label, qChild, type ReadContext } from './context.ts';

const DEFAULT_INITIAL_DELAY_MS = 1_000;
const DEFAULT_COEFFICIENT = 2;
const DEFAULT_MAX_DELAY_MS = 300_000;

const CALL_ATTRIBUTES = ['maxAttempts', 'initialDelay', 'backoffCoefficient', 'nonRetryableCodes'];
const TASK_ATTRIBUTES = RETRY_KEYS.filter((key) => key !== 'max-delay');

function attributeOfKey(key: RetryKey): string {
  return key === 'max-delay' ? 'maxDelay' : key;
}

export function readRetry(
  context: ReadContext,
  element: XmlElement,
): Pick<ServiceTask, 'retry' | 'taskRetry'> {
  const retry = qChild(element, 'retry');
  if (retry === null) return { retry: null };
  const has = (name: string): boolean => attributeOf(retry, name) !== null;
  const [ofCall, ofTask] = [CALL_ATTRIBUTES.find(has), TASK_ATTRIBUTES.find(has)];
  const what = `q:retry of ${label(element)}`;
  if (ofCall !== undefined && ofTask !== undefined) {
    const message = `${what} has ${ofTask}, which retries a worker's task, and ${ofCall}, which repeats the whole call; keep one kind`;
    context.report.error('SUTRA.Q.RETRY_CONTRADICTORY', retry, message);
  } else if (ofCall === 'maxAttempts') {
    return { retry: readCallRetry(context, element, retry) };
  } else if (ofCall !== undefined) {
    context.report.error('SUTRA.Q.ATTRIBUTE_MISSING', retry, `${what} needs the attribute maxAttempts`);
  } else if (ofTask === undefined && !has('maxDelay')) {
    context.report.error(
      'SUTRA.Q.ATTRIBUTE_MISSING',
      retry,
      `${what} is empty; give it attempts or a preset`,
    );
  } else {
    const taskRetry = readTaskRetry(context, retry, what);
    if (taskRetry !== null) return { retry: null, taskRetry };
  }
  return { retry: null };
}

function readTaskRetry({ report }: ReadContext, retry: XmlElement, what: string): RetrySettings | null {
  // An invalid `maxDelay` has already been reported by check/q.ts.
  const isReported = (key: RetryKey): boolean => key === 'max-delay' && !durationOf(retry, 'maxDelay');
  return parseRetry(
    (key) => (isReported(key) ? null : attributeOf(retry, attributeOfKey(key))),
    (key, problem) => {
      const attribute = findAttribute(retry, attributeOfKey(key));
      if (attribute !== null)
        report.attributeError(
          'SUTRA.Q.VALUE_INVALID',
          retry,
          attribute,
          `${attributeOfKey(key)} of ${what} ${problem}`,
        );
    },
  );
}

/** Returns null after reporting settings that contradict each other. */
function readCallRetry(context: ReadContext, element: XmlElement, retry: XmlElement): RetryDefinition | null {
  const maxAttempts = Number(attributeOf(retry, 'maxAttempts') ?? NaN);
  const initialDelayMs = durationOf(retry, 'initialDelay') ?? DEFAULT_INITIAL_DELAY_MS;
  const maxDelayMs = durationOf(retry, 'maxDelay');
  const problem = contradictionOf(maxAttempts, initialDelayMs, maxDelayMs);
  if (problem !== null) {
    context.report.error('SUTRA.Q.RETRY_CONTRADICTORY', retry, `q:retry of ${label(element)} ${problem}`);
    return null;
  }
  return {
    maxAttempts,
    initialDelayMs,
    backoffCoefficient: Number(attributeOf(retry, 'backoffCoefficient') ?? DEFAULT_COEFFICIENT),
    // The default maximum is raised to the initial delay, so that a long initial delay is not cut short.
    maxDelayMs: maxDelayMs ?? Math.max(DEFAULT_MAX_DELAY_MS, initialDelayMs),
    nonRetryableCodes: (attributeOf(retry, 'nonRetryableCodes') ?? '')
      .split(/[\s,]+/)
      .filter((code) => code !== ''),
  };
}

/** Returns null for a missing attribute, and for an invalid duration, which has been reported. */
function durationOf(retry: XmlElement, attribute: string): number | null {
  const written = attributeOf(retry, attribute);
  const duration = written === null ? null : parseDuration(written);
  return duration?.ok === true ? duration.ms : null;
}

/** Describes how the retry settings contradict each other, as the end of an error message. Returns null if they do not. */
function contradictionOf(
  maxAttempts: number,
  initialDelayMs: number,
  maxDelayMs: number | null,
): string | null {
  if (maxAttempts === 1) return 'allows one attempt, which is none more; leave q:retry out, or allow 2';
  return maxDelayMs !== null && maxDelayMs < initialDelayMs
    ? 'has a maxDelay below its initialDelay; raise the one or lower the other'
    : null;
}

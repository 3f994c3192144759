/** `retry` of a channel's task or of a service: a number of attempts, a preset's name, or a mapping. */
import { isScalar } from 'yaml';
import { parseRetry, RETRY_KEYS, type RetryKey, type RetrySettings } from '../../model/retry.ts';
import type { YamlEntry } from '../yaml/reader.ts';

const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';
/** The keys that `retry` takes the place of. */
const OLDER_KEYS = ['retries', 'retry-timeout', 'backoff'];

/** Reads `retry`. Returns null if it is absent, or after reporting an error. */
export function readRetry(owner: YamlEntry, maxRetries: number | undefined): RetrySettings | null {
  if (!owner.has('retry')) return null;
  for (const key of OLDER_KEYS.filter((older) => owner.has(older))) {
    const message = `${key} and retry both say how a task is retried; remove ${key}, and set attempts or delay under retry`;
    owner.error('SUTRA.CHANNELS.KEYS_CONTRADICT', message, key);
  }
  const settings = owner.isMapping('retry') ? readMapping(owner) : readShort(owner);
  const attempts = settings?.maxAttempts ?? 0;
  if (maxRetries !== undefined && attempts > maxRetries) {
    const message = `retry has ${attempts} attempts; the operator's ceiling is ${maxRetries}`;
    owner.error('SUTRA.CHANNELS.CEILING_EXCEEDED', message, 'retry');
  }
  return settings;
}

function readShort(owner: YamlEntry): RetrySettings | null {
  const node = owner.node('retry');
  const value = isScalar(node) ? node.value : null;
  if (typeof value !== 'number' && typeof value !== 'string') return refuseForm(owner);
  const meant: RetryKey = typeof value === 'number' ? 'attempts' : 'preset';
  return parseRetry(
    (key) => (key === meant ? String(value) : null),
    (_, problem) => owner.error(INVALID, `retry ${problem}`, 'retry'),
  );
}

function readMapping(owner: YamlEntry): RetrySettings | null {
  const entry = owner.entry('retry', 'retry');
  if (entry === undefined || entry.keys().length === 0) return refuseForm(owner);
  entry.refuseUnknownKeys(RETRY_KEYS);
  const isNumber = (key: RetryKey): boolean => ['attempts', 'multiplier', 'jitter'].includes(key);
  return parseRetry(
    (key) => (isNumber(key) ? entry.number(key, -Infinity, Infinity)?.toString() : entry.text(key)) ?? null,
    (key, problem) => entry.error(INVALID, `${key} of retry ${problem}`, key),
  );
}

function refuseForm(owner: YamlEntry): null {
  const forms = `a number of attempts, the name of a preset, or a mapping with some of ${RETRY_KEYS.join(', ')}`;
  owner.error(INVALID, `retry must be ${forms}`, 'retry');
  return null;
}

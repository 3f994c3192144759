/** `retry` of a channel's task or of a service, and the older `backoff` that it replaces. */
import { formatDuration } from '../../../base/iso8601.ts';
import {
  BACKOFF_PRESETS,
  MAX_BACKOFF_ATTEMPTS,
  MAX_BACKOFF_MS,
  MAX_MULTIPLIER,
  PRESET_NAMES,
} from '../../model/backoff.ts';
import { parseRetry, RETRY_KEYS, type RetryKey, type RetrySettings } from '../../model/retry.ts';
import type { Backoff } from '../../model/task-contract.ts';
import { filledForm, optional, required } from '../yaml/forms.ts';
import { mapped, named, shortOrLong, withSchema, type Kind } from '../yaml/kinds.ts';
import { anyNumber, choice, durationText, integer, number, text } from '../yaml/scalars.ts';
import type { YamlMapping, YamlValue } from '../yaml/value.ts';
import { checkAttempts, CONTRADICTS, duration, INVALID, type ChannelContext } from './kinds.ts';

// `parseRetry` checks the ranges, because BPMN and the API share them.
const retryFields = {
  preset: optional(
    withSchema(text, { enum: PRESET_NAMES }),
    'The policy that gives the other keys their values.',
  ),
  attempts: optional(withSchema(anyNumber, { type: 'integer' }), 'How often a worker tries the task in all.'),
  delay: optional(durationText, 'The time between the first failure and the second attempt.'),
  multiplier: optional(anyNumber, 'By how much each delay is longer than the one before.'),
  'max-delay': optional(durationText, 'The longest delay.'),
  jitter: optional(anyNumber, 'By how many percent a delay varies at random.'),
} satisfies Record<RetryKey, unknown>;

function refuseForm(value: YamlValue): null {
  return value.invalid(
    `retry must be a number of attempts, the name of a preset, or a mapping with some of ${RETRY_KEYS.join(', ')}`,
  );
}

const longRetry = mapped(filledForm(retryFields), (entry, value) =>
  entry.entries.length === 0
    ? refuseForm(value)
    : parseRetry(
        (key) => entry.values[key]?.toString() ?? null,
        (key, problem) => entry.errorAt(key, INVALID, `${key} of retry ${problem}`),
      ),
);

const shortRetry: Kind<RetrySettings> = {
  what: 'a number of attempts or the name of a preset',
  schema: { anyOf: [retryFields.attempts.kind.schema, retryFields.preset.kind.schema] },
  read: (value) => {
    const { scalar } = value;
    if (typeof scalar !== 'number' && typeof scalar !== 'string') return refuseForm(value);
    const meant: RetryKey = typeof scalar === 'number' ? 'attempts' : 'preset';
    return parseRetry(
      (key) => (key === meant ? String(scalar) : null),
      (_, problem) => value.invalid(`retry ${problem}`),
    );
  },
};

const anyRetry = named('retry', shortOrLong(shortRetry, longRetry));

export const retry = mapped(anyRetry, (settings, value, context: ChannelContext) => {
  const attempts = settings.maxAttempts ?? 0;
  checkAttempts(value, attempts, `retry has ${attempts} attempts`, context);
  return settings;
});

/** Reports the keys that `retry` takes the place of, if the mapping has it. */
export function refuseOlderKeys(owner: YamlMapping): void {
  if (!owner.has('retry')) return;
  for (const key of ['retries', 'retry-timeout', 'backoff']) {
    const reason = `and retry both say how a task is retried; remove ${key}, and set attempts or delay under retry`;
    owner.refuse(key, reason, CONTRADICTS);
  }
}

const backoffForm = filledForm({
  'max-attempts': required(integer(1, MAX_BACKOFF_ATTEMPTS), 'Like `attempts` of `retry`.'),
  initial: required(duration(), 'Like `delay` of `retry`.'),
  multiplier: required(number(1, MAX_MULTIPLIER), 'Like `multiplier` of `retry`.'),
  max: required(duration(), 'Like `max-delay` of `retry`.'),
  jitter: required(number(0, 100), 'Like `jitter` of `retry`.'),
});

const ownBackoff = mapped(backoffForm, (entry): Backoff => {
  const { 'max-attempts': maxAttempts, initial: initialMs, multiplier, max: maxMs, jitter } = entry.values;
  if (maxMs < initialMs || maxMs > MAX_BACKOFF_MS) {
    const range = `from initial, which is ${formatDuration(initialMs)}, to ${formatDuration(MAX_BACKOFF_MS)}`;
    entry.refuse('max', `of backoff is ${formatDuration(maxMs)}; it must be ${range}`, INVALID);
  }
  return { maxAttempts, initialMs, multiplier, maxMs, jitterPercent: jitter };
});

const presetBackoff = mapped(choice(PRESET_NAMES), (name): Backoff => BACKOFF_PRESETS[name]);

export const backoff = named('backoff', shortOrLong(presetBackoff, ownBackoff));

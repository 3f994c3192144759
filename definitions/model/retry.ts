/**
 * `retry` says how often, and after which delays, a worker's task is attempted. A value that the call leaves out comes from its
 * channel, and then from its service. See docs/failures.md.
 */
import { formatDuration, minutesHint, parseDuration } from '../../base/iso8601.ts';
import { quoteText } from '../../base/quote-text.ts';
import { BACKOFF_PRESETS, MAX_BACKOFF_MS, MAX_MULTIPLIER, PRESET_NAMES } from './backoff.ts';
import type { Backoff } from './task-contract.ts';

/** The largest value of `sutra.external-task.max-retries`. */
export const MAX_ATTEMPTS = 1_000_000;

export const RETRY_KEYS = ['preset', 'attempts', 'delay', 'multiplier', 'max-delay', 'jitter'] as const;
export type RetryKey = (typeof RETRY_KEYS)[number];

/** These are only the values that the author wrote. A preset gives all of them. */
export type RetrySettings = Partial<Backoff>;

/** Reports a wrong value. `problem` is the rest of a sentence that begins with the key. */
type Refuse = (key: RetryKey, problem: string) => void;

/** Returns null if a value was refused. @param readKey returns null for a key that is left out */
export function parseRetry(readKey: (key: RetryKey) => string | null, refuse: Refuse): RetrySettings | null {
  const refused: RetryKey[] = [];
  const read = <Value>(key: RetryKey, must: string, parse: (text: string) => Value | undefined) => {
    const text = readKey(key);
    const value = text === null ? undefined : parse(text);
    if (text !== null && value === undefined) {
      refused.push(key);
      refuse(key, `is ${quoteText(text)}; it must be ${must}${minutesHint(text)}`);
    }
    return value;
  };
  const duration = `a duration such as PT30S, longer than PT0S and at most ${formatDuration(MAX_BACKOFF_MS)}`;
  const attempts = `a whole number from 1 to ${MAX_ATTEMPTS}; it includes the first attempt, so 1 means no retry`;
  const preset = read('preset', `one of ${PRESET_NAMES.join(', ')}`, (text) =>
    PRESET_NAMES.find((name) => name === text),
  );
  const values = Object.entries({
    maxAttempts: read('attempts', attempts, (text) =>
      text.includes('.') ? undefined : within(text, 1, MAX_ATTEMPTS),
    ),
    initialMs: read('delay', duration, delayMs),
    multiplier: read('multiplier', `from 1 to ${MAX_MULTIPLIER}`, (text) => within(text, 1, MAX_MULTIPLIER)),
    maxMs: read('max-delay', duration, delayMs),
    jitterPercent: read('jitter', 'a percentage from 0 to 100', (text) => within(text, 0, 100)),
  }).filter(([, value]) => value !== undefined);
  if (refused.length > 0) return null;
  const settings: RetrySettings = Object.fromEntries(values);
  const { initialMs = 0, maxMs = Infinity } = settings;
  if (maxMs < initialMs) {
    refuse(
      'max-delay',
      `is ${formatDuration(maxMs)}; it must be at least delay, which is ${formatDuration(initialMs)}`,
    );
    return null;
  }
  if (preset === undefined) return settings;
  return values.length === 0 ? BACKOFF_PRESETS[preset] : completed(settings, BACKOFF_PRESETS[preset]);
}

function within(text: string, min: number, max: number): number | undefined {
  const value = /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : NaN;
  return value >= min && value <= max ? value : undefined;
}

function delayMs(text: string): number | undefined {
  const duration = parseDuration(text);
  return duration.ok && duration.ms > 0 && duration.ms <= MAX_BACKOFF_MS ? duration.ms : undefined;
}

/** Fills in missing settings from `defaults`. If the two delays would contradict each other, the written one sets both. */
export function completed(settings: RetrySettings, defaults: Backoff | null = null): Backoff {
  const base = defaults ?? BACKOFF_PRESETS.standard;
  const initialMs = settings.initialMs ?? Math.min(base.initialMs, settings.maxMs ?? Infinity);
  return { ...base, ...settings, initialMs, maxMs: settings.maxMs ?? Math.max(base.maxMs, initialMs) };
}

/** The part of a channel's `task` that concerns retries. */
interface ChannelRetry {
  readonly retry?: RetrySettings;
  readonly retries: number | null;
  readonly retryTimeoutMs: number | null;
  readonly contract?: { readonly terms: { readonly backoff: Backoff | null } };
}

/** Returns a new task's backoff from its call, or else its channel, or else its service. Null means a fixed delay. */
export function backoffOfTask(
  call: RetrySettings | undefined,
  channel: ChannelRetry | null,
  service: Backoff | null,
): Backoff | null {
  const fixedMs = channel?.retryTimeoutMs ?? null;
  const own =
    channel?.retry === undefined ? channel?.contract?.terms.backoff : completed(channel.retry, service);
  const inherited = own ?? (fixedMs === null ? service : null);
  if (call === undefined) return inherited;
  // A channel's fixed delay stays fixed, unless the call says something about delays.
  const shape = Object.keys(call).every((key) => key === 'maxAttempts')
    ? { multiplier: 1, jitterPercent: 0 }
    : {};
  const base = fixedMs === null ? inherited : completed({ initialMs: fixedMs, ...shape });
  const maxAttempts = call.maxAttempts ?? channel?.retries ?? null;
  return completed(maxAttempts === null ? call : { ...call, maxAttempts }, base);
}

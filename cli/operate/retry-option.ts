/** The option `--retry` takes a number of attempts, a preset, or settings such as `attempts=20,delay=PT1S`. */
import { InvalidArgumentError, Option } from 'commander';
import { formatDuration } from '../../base/iso8601.ts';
import { parseRetry, RETRY_KEYS, type RetrySettings } from '../../definitions/model/retry.ts';
import type { Row } from '../client/row.ts';

/** @param requestOf turns the text into the fields of a request. Default: a job's `retry`. */
export function retryOption(requestOf: (text: string) => Row = jobRetryOf): Option {
  return new Option(
    '--retry <policy>',
    'a number of attempts, standard, aggressive, relaxed, or settings such as attempts=20,delay=PT1S',
  ).argParser(requestOf);
}

export function retrySettingsOf(text: string): RetrySettings {
  const whole = text.includes('=') ? text : `${/^[\d.-]+$/.test(text) ? 'attempts' : 'preset'}=${text}`;
  const pairs = whole.split(',').map((pair) => pair.split('='));
  const given = new Map(pairs.map(([key, value]) => [key, value]));
  if (
    given.size < pairs.length ||
    pairs.some((pair) => pair.length !== 2 || !RETRY_KEYS.some((key) => key === pair[0]))
  )
    throw new InvalidArgumentError(
      `Each setting must be key=value, with one of the keys ${RETRY_KEYS.join(', ')}, once.`,
    );
  const settings = parseRetry(
    (key) => given.get(key) ?? null,
    (key, problem) => {
      throw new InvalidArgumentError(`Its ${key} ${problem}.`);
    },
  );
  return settings ?? {};
}

function jobRetryOf(text: string): Row {
  const { maxAttempts, initialMs, multiplier, maxMs, jitterPercent } = retrySettingsOf(text);
  const [delay, maxDelay] = [initialMs, maxMs].map((ms) => ms && formatDuration(ms));
  return { attempts: maxAttempts, delay, multiplier, maxDelay, jitter: jitterPercent };
}

/** Holds what a `registered:` function returns to the SDK's rule: JSON must not lose its content. */
import { asError } from '../base/as-error.ts';
import type { Log } from '../engine/telemetry/observe.ts';
import { wholeJson } from '../worker/http/whole-json.ts';

/** Its task is not retried: the function has done its work, and would return the same again. */
export class UnwritableError extends Error {
  override readonly name = 'UnwritableError';
}

/** @throws UnwritableError */
export function requireWhole(value: unknown, what: string, log: Log): void {
  try {
    wholeJson(value, (notice) => log.warn('registered-value-emptied', { notice }));
  } catch (cause) {
    throw new UnwritableError(`${what} cannot be written as JSON: ${asError(cause).message}`, { cause });
  }
}

/** Checks, as the SDK does, that the result of a `registered:` function loses no content as JSON. */
import { asError } from '../base/as-error.ts';
import { EngineError } from '../base/engine-error.ts';
import type { Log } from '../engine/telemetry/observe.ts';
import { RESULT_MISSING } from '../worker/attempt/outcome.ts';
import { isTooLarge } from '../worker/attempt/refusals.ts';
import { wholeJson } from '../worker/http/whole-json.ts';

/** A task with a missing or unwritable result is not retried, because its function has done the work and would return the same again. */
class UnwritableError extends Error {
  override readonly name = 'UnwritableError';
}

export class MissingResultError extends UnwritableError {
  constructor() {
    super(RESULT_MISSING);
  }
}

/** The result is missing, cannot be written or is too large, so a retry would repeat the work in vain. */
export function isUnusableResult(error: unknown): boolean {
  return error instanceof UnwritableError || (error instanceof EngineError && isTooLarge(error));
}

/** @throws UnwritableError */
export function requireWhole(value: unknown, what: string, log: Log): void {
  try {
    wholeJson(value, (notice) => log.warn('registered-value-emptied', { notice }));
  } catch (cause) {
    throw new UnwritableError(`${what} cannot be written as JSON: ${asError(cause).message}`, { cause });
  }
}

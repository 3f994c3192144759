import assert from 'node:assert/strict';

/** Set by `npm run test:fast`, which makes a tenth of the property runs and leaves out the corpus. */
export const hasFewerRuns = process.env['SUTRA_TEST_FEWER_RUNS'] === 'true';

/**
 * Asserts that a property met enough interesting inputs to mean something. Such a count only holds for all of its runs, so
 * `npm run test:fast` does not check it.
 */
export function assertEnoughRuns(isEnough: boolean, message: string): void {
  if (!hasFewerRuns) assert.ok(isEnough, message);
}

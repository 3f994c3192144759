import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';

const FIRST_PAUSE_MS = 5;
const LONGEST_PAUSE_MS = 25;

/**
 * Polls until `probe` gives a truthy value, and returns that value. Use it for a state that no event announces.
 * An error thrown by `probe` fails the test at once.
 *
 * @param what names the awaited state in the failure; a function is called only then. Default: the source of `probe`.
 */
export async function eventually<Value>(
  probe: () => Value | Promise<Value>,
  what: string | (() => string) = String(probe),
  timeoutMs = 60_000,
): Promise<Exclude<Value, false | null | undefined>> {
  const deadline = performance.now() + timeoutMs;
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(pauseMs + 1, LONGEST_PAUSE_MS)) {
    const value = await probe();
    if (value) return value as Exclude<Value, false | null | undefined>;
    if (performance.now() > deadline) {
      assert.fail(`not reached within ${timeoutMs} ms: ${typeof what === 'string' ? what : what()}`);
    }
    await setTimeout(pauseMs);
  }
}

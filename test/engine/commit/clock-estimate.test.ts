import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClockEstimate } from '../../../engine/commit/read/clock-estimate.ts';

/** Takes a reading every 200 ms from a clock that is `offsetMs` ahead, with `delayMs` each way. */
function clockAfter(...readings) {
  const clock = new ClockEstimate();
  for (const [index, { offsetMs, delayMs }] of readings.entries()) {
    const readAt = 200 * index;
    clock.note(readAt + offsetMs, readAt - delayMs, readAt + delayMs);
  }
  return clock;
}

test('the quickest reading decides, and the estimate is not later than the clock', () => {
  const clock = clockAfter(...[40, 1, 70].map((delayMs) => ({ offsetMs: 5_000, delayMs })));
  assert.equal(clock.at(1_000), 5_998);
});

test("the estimate follows at once when the database's clock is set", () => {
  for (const offsetMs of [-120_000, -50, 50, 120_000])
    assert.equal(clockAfter({ offsetMs: 0, delayMs: 1 }, { offsetMs, delayMs: 1 }).at(1_000), offsetMs + 998);
});

test('there is no estimate without a quick and recent reading', () => {
  assert.equal(clockAfter().at(0), null);
  assert.equal(clockAfter({ offsetMs: 0, delayMs: 15 }).at(100), null);
  assert.equal(clockAfter({ offsetMs: 0, delayMs: 1 }).at(20_000), null);
});

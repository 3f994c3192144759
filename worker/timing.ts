/**
 * The worker's monotonic clock, and waits that can end early.
 *
 * Setting the wall clock changes nothing here. Waits may have any length, although the runtimes' own timers fire at once beyond
 * 2^31 - 1 ms. The timers keep the process alive on purpose, because a waiting worker is still at work. A worker that has stopped
 * leaves no timer.
 */
import type { StopSignal } from './stop-signal.ts';

const MAX_TIMER_MS = 2_147_483_647;
const MAX_PAUSE_MS = 0.5;
const MAX_CLOCK_READS = 5;

/** Returns milliseconds by a clock that never goes back. */
export function monotonicNow(): number {
  return performance.now();
}

/**
 * Converts a time of the monotonic clock to a date. The date is too early by any pause between the reads of the two clocks, so
 * they are read again after a pause.
 */
export function dateOf(monotonicMs: number): Date {
  for (let tries = 1; ; tries += 1) {
    const [before, wallMs, after] = [monotonicNow(), Date.now(), monotonicNow()];
    if (after - before <= MAX_PAUSE_MS || tries === MAX_CLOCK_READS)
      return new Date(wallMs + monotonicMs - after);
  }
}

/** Resolves after `ms`, or at once when `signal` aborts. Never rejects. */
export function sleep(ms: number, signal: StopSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted || ms <= 0) {
      resolve();
      return;
    }
    const cancel = startTimer(ms, done);
    function done(): void {
      cancel();
      signal.removeEventListener('abort', done);
      resolve();
    }
    signal.addEventListener('abort', done);
  });
}

/** Returns a function that cancels the timer, and does nothing once it has fired. */
export function startTimer(ms: number, onTime: () => void): () => void {
  const endsAt = monotonicNow() + ms;
  let timer = setTimeout(step, Math.min(Math.max(ms, 0), MAX_TIMER_MS));
  function step(): void {
    const leftMs = endsAt - monotonicNow();
    // A timer may go off a little early.
    if (leftMs <= 1) onTime();
    else timer = setTimeout(step, Math.min(leftMs, MAX_TIMER_MS));
  }
  return () => clearTimeout(timer);
}

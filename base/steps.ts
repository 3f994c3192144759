/**
 * Long computations that can pause. The engine has one thread, so it runs them in slices and answers requests in between.
 * Commands and tests run them in one go.
 */
import { setImmediate as nextRound } from 'node:timers/promises';
import { InvariantError } from './invariant-error.ts';

/** A computation that yields wherever it may pause. It yields a promise when it cannot go on before that has settled. */
export type Steps<Result> = Generator<Promise<void> | void, Result, void>;

/** A computation blocks the thread for about this long before requests are served again. The value is a guess. */
const SLICE_MS = 20;

export function runAtOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (step.value !== undefined) throw new InvariantError('a computation that must wait was run at once');
  }
}

/** Runs a computation in slices, the first of them at once, whatever other computations are under way. */
export async function runWithPauses<Result>(steps: Steps<Result>): Promise<Result> {
  for (let since = performance.now(); ;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (step.value !== undefined) await step.value;
    if (performance.now() - since < SLICE_MS) continue;
    await nextRound();
    since = performance.now();
  }
}

let last: Promise<unknown> = Promise.resolve();

/** Computations run one after the other, so that the heap holds the intermediate data of only one. */
export function runInSlices<Result>(steps: Steps<Result>): Promise<Result> {
  const result = last.then(() => runWithPauses(steps));
  // The chain must not keep the result alive.
  last = result.then(ignore, ignore);
  return result;
}

function ignore(): void {}

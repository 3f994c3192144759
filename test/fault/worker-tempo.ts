/**
 * "Within 2 s", so that it says something of the worker and not of the machine. The time is that of the event loop on
 * which the worker runs, and the server's: ten steps a second, each also as long as the server takes to commit a
 * turn, as it must before a worker's slot is free. On a machine that keeps up these are two seconds by the clock. One that stands still for a while, or a
 * server that does, adds one step, however long that while was.
 */
import { pause } from '../support/fault-load.ts';
import { STEP_PATH } from './worker-package.ts';

const STEPS_A_SECOND = 10;

type Question = () => boolean | Promise<boolean>;

/** Whether it is reached while `seconds` of the worker's time, 2 unless they are named, pass. */
export function isReachedInTime(isReached: Question, serverUrl: string, seconds = 2): Promise<boolean> {
  return isReachedWhileMoving(isReached, () => 0, serverUrl, seconds);
}

/**
 * Whether it is reached, however long that takes, while something moves on: no without being reached only when
 * `movedCount` has stayed the same for `seconds` of the worker's time.
 */
export async function isReachedWhileMoving(
  isReached: Question,
  movedCount: () => number,
  serverUrl: string,
  seconds: number,
): Promise<boolean> {
  let moved = movedCount();
  for (let step = 0; step < STEPS_A_SECOND * seconds; step += 1) {
    if (await isReached()) return true;
    await nextStep(serverUrl);
    if (movedCount() !== moved) step = 0;
    moved = movedCount();
  }
  return isReached();
}

/** By server: all who wait share its steps, so that it is asked ten times a second by however many. */
const steps = new Map<string, Promise<void>>();

/** The one that is under way, or one that begins now: it may be shorter than a step, never longer. */
function nextStep(serverUrl: string): Promise<void> {
  const underWay = steps.get(serverUrl);
  if (underWay !== undefined) return underWay;
  const step = Promise.all([pause(1_000 / STEPS_A_SECOND), ask(serverUrl)]).then(() => {
    steps.delete(serverUrl);
  });
  steps.set(serverUrl, step);
  return step;
}

/** A server that does not answer at all is no reason to wait for ever: the step is what the pause is. */
async function ask(url: string): Promise<void> {
  try {
    const answer = await fetch(`${url}${STEP_PATH}`, { method: 'POST', signal: AbortSignal.timeout(5_000) });
    await answer.arrayBuffer();
  } catch {
    // It is down.
  }
}

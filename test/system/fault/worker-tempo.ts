/**
 * Measures "within 2 s" so that it judges the worker and not the machine. A second is ten steps. A step lasts 100 ms on the
 * worker's event loop, and at least until the server has accepted a connection and committed a turn, since a worker that
 * recovers needs both. So a standstill of the machine or the server counts as one step, however long it is.
 */
import { request } from 'node:http';
import { pause } from '../../support/fault-load.ts';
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

/** Uses a new connection, because a kept one would pass those that wait to be accepted. It also resolves if the server is down. */
function ask(url: string): Promise<void> {
  return new Promise((resolve) => {
    request(`${url}${STEP_PATH}`, { method: 'POST', agent: false, signal: AbortSignal.timeout(5_000) })
      .on('response', (answer) => answer.resume())
      .on('error', () => resolve())
      .on('close', resolve)
      .end();
  });
}

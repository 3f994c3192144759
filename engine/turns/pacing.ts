/**
 * Under overload, lets messages into batches only as fast as earlier work is finished.
 *
 * A place at the head of a batch is not enough for a completion: its worker also waits for the thread, several times for
 * each task. If the thread takes in every message that it can, tasks pile up and few are done.
 *
 * - Messages are paced only while three things hold: they have queued for a while, the engine is saturated, and
 *   continuing turns keep coming. So time that absent or slow workers leave unused still goes to messages.
 * - An instance that ends makes room for one message. Any other continuing turn makes room for a fraction of one, so that
 *   messages also get in beside instances that never end.
 * - A message that has waited for twice `maxWaitMs` is not held back.
 */
import type { TurnAnswer } from './turn.ts';

export interface PacingOptions {
  readonly maxWaitMs: number;
  /** The most room that is saved up, in turns. */
  readonly maxRoom: number;
  /** The share of the time since the last call in which the thread was busy. */
  readonly busyShare: () => number;
}

/** A shorter wait only shows a burst, or clients that wait for their answers. It is a guess: ten batches under load. */
const QUEUED_MS = 100;
/**
 * The engine is saturated if its thread is full. If the database fills first, the thread is only half busy, but many
 * continuing turns are in flight. Both are averaged over about `MEMORY_MS`. All four numbers are guesses.
 */
const FULL_SHARE = 0.9;
const HALF_SHARE = 0.5;
const MANY_CONTINUING = 16;
const MEMORY_MS = 50;
/**
 * Workers that only wait for the engine are back within this time. Their calls may lie unread behind a burst of messages, so
 * with 25 ms they were taken for absent, and the next burst got in. A guess.
 */
const RETURN_MS = 250;
const ROOM_PER_STEP = 1 / 8;

/** Returns a function that gives the share of time, from 0 to 1, that the thread was busy since its last call. */
export function eventLoopShare(): () => number {
  let last = performance.eventLoopUtilization();
  return () => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, last);
    last = now;
    return utilization;
  };
}

export class Pacing {
  readonly #options: PacingOptions;
  #room = 0;
  #continuingCount = 0;
  #continuedAt = -Infinity;
  #busyShare = 0;
  #meanContinuing = 0;
  #sampledAt = -Infinity;

  constructor(options: PacingOptions) {
    this.#options = options;
  }

  /** Returns how many messages the next batch may take. @param waitMs how long the oldest message has waited */
  room(waitMs: number, nowMs: number): number {
    if (waitMs <= QUEUED_MS || waitMs >= 2 * this.#options.maxWaitMs) return Infinity;
    const isContinued = this.#continuingCount > 0 || nowMs - this.#continuedAt < RETURN_MS;
    return isContinued && this.#isSaturated(nowMs) ? Math.floor(this.#room) : Infinity;
  }

  messagesTaken(count: number): void {
    this.#room = Math.max(0, this.#room - count);
  }

  continuingArrived(): void {
    this.#continuingCount += 1;
  }

  /** A turn has left its batch. Without an answer it has failed. */
  left(isContinuing: boolean, answer: TurnAnswer | undefined, nowMs: number): void {
    if (isContinuing) {
      this.#continuingCount -= 1;
      this.#continuedAt = nowMs;
    }
    const room = endsInstance(answer) ? 1 : isContinuing ? ROOM_PER_STEP : 0;
    this.#room = Math.min(this.#options.maxRoom, this.#room + room);
  }

  #isSaturated(nowMs: number): boolean {
    const sinceMs = nowMs - this.#sampledAt;
    if (sinceMs >= 1) {
      const kept = Math.exp(-sinceMs / MEMORY_MS);
      this.#busyShare = this.#busyShare * kept + this.#options.busyShare() * (1 - kept);
      this.#meanContinuing = this.#meanContinuing * kept + this.#continuingCount * (1 - kept);
      this.#sampledAt = nowMs;
    }
    return this.#busyShare > (this.#meanContinuing >= MANY_CONTINUING ? HALF_SHARE : FULL_SHARE);
  }
}

/** Tells whether the turn has ended an instance that an earlier commit started. */
function endsInstance(answer: TurnAnswer | undefined): boolean {
  return (
    answer?.kind === 'applied' && answer.instances.some(({ isNew, status }) => !isNew && status !== 'running')
  );
}

/** Keeps tasks locked without running them, so that a test can end them in an order of its own. */
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import type { Task, WorkerHandler } from '../../worker/task.ts';
import type { HeldTask } from './test-engine.ts';

/** These end an attempt, and leave the work that follows from it to the caller. */
export interface AttemptEnds {
  /** Reports the outcome of the task's own handler, or that of `instead`. */
  run(task: LockedTask, instead?: WorkerHandler): Promise<void>;
  /** Lets the lock run out. With `isAfterWork` the handler runs too, and its outcome reaches nobody. */
  loseLock(task: LockedTask, isAfterWork: boolean): Promise<void>;
  /** Returns the task as a handler gets it. */
  read(task: LockedTask): Task;
  hasHandler(channel: string): boolean;
}

export class HeldTasks {
  channels: readonly string[] = [];
  readonly #held = new Set<HeldTask>();
  readonly #ends: AttemptEnds;
  readonly #thenRest: (act: () => Promise<void>) => Promise<void>;

  constructor(ends: AttemptEnds, thenRest: (act: () => Promise<void>) => Promise<void>) {
    this.#ends = ends;
    this.#thenRest = thenRest;
  }

  get all(): readonly HeldTask[] {
    return [...this.#held];
  }

  add(task: LockedTask): void {
    const ends = this.#ends;
    const end = async (act: () => Promise<void>, runsHandler = false): Promise<void> => {
      if (runsHandler && !ends.hasHandler(task.channel))
        throw new TypeError(`the channel ${task.channel} has no handler; end its task with complete or fail`);
      if (!this.#held.delete(held))
        throw new TypeError(`this attempt at a task of ${task.channel} has ended already`);
      await this.#thenRest(act);
    };
    const held: HeldTask = {
      task: ends.read(task),
      run: () => end(() => ends.run(task), true),
      complete: (result) => end(() => ends.run(task, () => result)),
      fail: (error) => end(() => ends.run(task, () => Promise.reject(error))),
      loseLock: ({ afterWork = false } = {}) => end(() => ends.loseLock(task, afterWork), afterWork),
    };
    this.#held.add(held);
  }
}

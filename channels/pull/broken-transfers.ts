/**
 * Notices the broken transfers of tasks that no worker reports. `engine/tasks/next-attempt.ts` counts them, and decides what follows.
 *
 * Only the largest task of a transfer is blamed, so that the others do not wait and fail with it. No method rejects: if the
 * database has failed, the locks expire at their usual time.
 */
import type { LockProof } from '../../engine/ports/task-completion.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { suspectTransfer } from '../../engine/store/tasks/tasks.ts';
import type { LockedTask } from './dispatch/claim-plan.ts';
import type { TaskDispatcher } from './dispatch/dispatcher.ts';

interface BrokenTransfersOptions {
  readonly database: Database;
  readonly dispatcher: TaskDispatcher;
  readonly unlockAsBroken: (lock: LockProof) => Promise<unknown>;
}

export class BrokenTransfers {
  readonly #options: BrokenTransfersOptions;

  constructor(options: BrokenTransfersOptions) {
    this.#options = options;
  }

  /** Gives back tasks whose stream broke before they were written in full. */
  async giveBack(workerId: string, tasks: readonly LockedTask[]): Promise<void> {
    const { dispatcher, unlockAsBroken } = this.#options;
    const largest = largestOf(tasks);
    if (largest === undefined) return;
    await Promise.all([
      dispatcher.release(tasks.filter((task) => task !== largest)),
      // An engine that is stopping takes no more turns, but can still release a lock.
      unlockAsBroken({ taskId: largest.id, workerId, lockToken: largest.lockToken }).catch(() =>
        dispatcher.release([largest]),
      ),
    ]);
  }

  /** Notes tasks that a broken stream has written, but whose arrival was not confirmed. They are about to lose their locks. */
  async noteUnconfirmed(tasks: readonly LockedTask[]): Promise<void> {
    const largest = largestOf(tasks);
    if (largest === undefined) return;
    await suspectTransfer(this.#options.database, largest.id, largest.tokenHash).catch(() => undefined);
  }
}

function largestOf(tasks: readonly LockedTask[]): LockedTask | undefined {
  return tasks.toSorted((one, other) => bytesOf(other) - bytesOf(one))[0];
}

function bytesOf({ body, bodyValues = [] }: LockedTask): number {
  return bodyValues.reduce((sum, { length }) => sum + length, body.length);
}

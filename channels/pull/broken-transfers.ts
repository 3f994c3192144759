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

/** Forgetting a transfer costs only one more download. */
const MAX_REMEMBERED_TRANSFERS = 10_000;

interface BrokenTransfersOptions {
  readonly database: Database;
  readonly dispatcher: TaskDispatcher;
  readonly unlockAsBroken: (lock: LockProof) => Promise<unknown>;
}

export class BrokenTransfers {
  readonly #options: BrokenTransfersOptions;
  /** Each entry is a task's id followed by the id of a worker to which it was sent. */
  readonly #sent = new Set<string>();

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
    if (largest !== undefined) await this.#suspect(largest, 'lockLost');
  }

  /**
   * Notes a large answer for an SDK of 0.6.0, which sends the same unlock after a broken transfer and when it stops. After a
   * break it asks for one task at a time, and after a start for as many as it has slots. So its unlock counts only if it has asked
   * for one task, and has got the same one again.
   */
  async noteLargeAnswer(
    { workerId, maxTasks }: { readonly workerId: string; readonly maxTasks: number },
    tasks: readonly LockedTask[],
  ): Promise<void> {
    const largest = largestOf(tasks);
    if (largest === undefined) return;
    const transfer = largest.id + workerId;
    if (maxTasks === 1 && this.#sent.has(transfer)) return this.#suspect(largest, 'unlocked');
    if (this.#sent.size >= MAX_REMEMBERED_TRANSFERS) this.#sent.clear();
    this.#sent.add(transfer);
  }

  async #suspect({ id, tokenHash }: LockedTask, ending: 'unlocked' | 'lockLost'): Promise<void> {
    await suspectTransfer(this.#options.database, id, tokenHash, ending).catch(() => undefined);
  }
}

function largestOf(tasks: readonly LockedTask[]): LockedTask | undefined {
  return tasks.toSorted((one, other) => bytesOf(other) - bytesOf(one))[0];
}

function bytesOf({ body, bodyValues = [] }: LockedTask): number {
  return bodyValues.reduce((sum, { length }) => sum + length, body.length);
}

/**
 * Adds the id and the settings of a user task to the history's entries for its beginning and its end. The task's row is deleted
 * when it ends, and Camunda 7's clients still ask who did it. The core cannot write these notes, because it does not know the id.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { UserTaskWrite } from '../../store/instances/user-tasks.ts';
import type { InstanceWork, JournalEntry } from '../../turns/instance-work.ts';

export interface UserTaskNote {
  readonly tokenId: number;
  /** Only the entry for the task's beginning has the id. */
  readonly userTaskId?: string;
  readonly assignee: string | null;
  readonly priority: number;
  readonly dueAt: string | null;
  readonly followUpAt: string | null;
}

type Moment = 'begun' | 'ended';

const MOMENTS: Readonly<Record<string, Moment>> = {
  entered: 'begun',
  completed: 'ended',
  interrupted: 'ended',
  moved: 'ended',
};

export class UserTaskNotes {
  /** The entries that have no note yet, by their moment, call, element and run. */
  readonly #free = new Map<string, { readonly entries: JournalEntry[]; readonly index: number }[]>();

  constructor({ journal }: InstanceWork) {
    for (const { entries } of journal) {
      for (const [index, { event, elementId, detail }] of entries.entries()) {
        const key = JSON.stringify([MOMENTS[event], detail['callId'] ?? 0, elementId, detail['loopCounter']]);
        getOrAdd(this.#free, key, () => []).push({ entries, index });
      }
    }
  }

  /** @param loopCounter the number of the task's run, if the task itself loops */
  add(moment: Moment, task: UserTaskWrite, loopCounter: number | undefined): void {
    const { id, tokenId, callId, elementId, assignee, priority, dueAt, followUpAt } = task;
    const place = this.#free.get(JSON.stringify([moment, callId, elementId, loopCounter]))?.shift();
    const entry = place?.entries[place.index];
    if (place === undefined || entry === undefined) return;
    const note: UserTaskNote = {
      tokenId,
      ...(moment === 'begun' && id !== null && { userTaskId: id }),
      assignee,
      priority,
      dueAt: dueAt?.toISOString() ?? null,
      followUpAt: followUpAt?.toISOString() ?? null,
    };
    place.entries[place.index] = { ...entry, detail: { ...entry.detail, ...note } };
  }
}

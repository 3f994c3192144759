/**
 * Marks the history's entries for the beginning and the end of a user task, so that followers learn of the task and its id. A
 * Camunda 7 process also notes the task's settings, because its clients ask who did a task whose row is deleted. The core cannot
 * write these notes, because it does not know the id.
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

  readonly #lastTurn: JournalEntry[];

  constructor({ journal }: InstanceWork) {
    this.#lastTurn = journal.at(-1)?.entries ?? [];
    for (const { entries } of journal) {
      for (const [index, { event, elementId, detail }] of entries.entries()) {
        const key = JSON.stringify([MOMENTS[event], detail['callId'] ?? 0, elementId, detail['loopCounter']]);
        getOrAdd(this.#free, key, () => []).push({ entries, index });
      }
    }
  }

  /** @param loopCounter the number of the task's run, if the task itself loops */
  add(moment: Moment, task: UserTaskWrite, loopCounter: number | undefined, hasSettings: boolean): void {
    const { id: userTaskId, callId, elementId } = task;
    const place = this.#free.get(JSON.stringify([moment, callId, elementId, loopCounter]))?.shift();
    const entry = place?.entries[place.index];
    const id = moment === 'begun' && userTaskId !== null ? { userTaskId } : null;
    if (place !== undefined && entry !== undefined) {
      const detail = { ...entry.detail, isUserTask: true, ...id, ...(hasSettings && settingsOf(task)) };
      place.entries[place.index] = { ...entry, detail };
    } else if (id !== null) {
      // Listeners have run since the element was entered.
      this.#lastTurn.push({ event: 'userTaskCreated', elementId, detail: id });
    }
  }
}

function settingsOf({ tokenId, assignee, priority, dueAt, followUpAt }: UserTaskWrite): UserTaskNote {
  return {
    tokenId,
    assignee,
    priority,
    dueAt: dueAt?.toISOString() ?? null,
    followUpAt: followUpAt?.toISOString() ?? null,
  };
}

/**
 * Reads a stream's rows a page at a time, and writes them as Server-Sent Events.
 *
 * P1 An event has only the fields that are named here, so a new detail of the history cannot leak a variable or a message.
 * P2 The followers at one position share one read, and a replica runs only a few reads at once.
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { MemoryGate } from '../../../../base/memory-gate.ts';
import { parseExactJsonText } from '../../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import { WITHHELD_TEXT } from '../../../../engine/core/secrets/masking.ts';
import { type SensitiveDeps } from '../../../../engine/intake/instance-secrets.ts';
import {
  PAGE_BYTES,
  readStreamRows,
  type StreamHead,
  type StreamOwner,
  type StreamRow,
} from '../../../../engine/store/instances/events.ts';
import { hasOldSecrets } from '../../views/old-secrets.ts';
import { journalOf, type JournalEntry } from '../../views/timeline.ts';
import { END_INDEX, idOf, type Position } from './event-ids.ts';

/** An instance that has been deleted has no deployment. */
export type Followed = Pick<StreamOwner, 'id' | 'instanceId' | 'deploymentId'>;

export interface Page {
  readonly text: string;
  /** The position from which to read on. It is null after the event `ended`. */
  readonly next: Position | null;
}

type Fields = Readonly<Record<string, unknown>> & { readonly type: string };

/** Followers take at most this many connections of the pool from turns. */
const CONCURRENT_READS = 2;

export class EventPages {
  readonly #deps: SensitiveDeps;
  readonly #gate = new MemoryGate(CONCURRENT_READS * PAGE_BYTES);
  readonly #reading = new Map<string, Promise<Page>>();

  constructor(deps: SensitiveDeps) {
    this.#deps = deps;
  }

  /** Reads the events from `from` on, up to `head` at most. `from` must not be beyond it. */
  read(stream: Followed, from: Position, head: StreamHead): Promise<Page> {
    const key = `${stream.id} ${idOf(from)}`;
    return getOrAdd(this.#reading, key, async () => {
      const leave = await this.#gate.enter(PAGE_BYTES);
      try {
        const rows = await readStreamRows(this.#deps.database, stream, from, head);
        if (rows.length === 0)
          return { text: '', next: { turn: head.turn, number: head.number + 1, index: 0 } };
        const hasValues = rows.some(({ facts }) => facts?.type === 'published');
        return pageOf(rows, from, hasValues && (await this.#hidesValues(stream)));
      } finally {
        leave();
        this.#reading.delete(key);
      }
    });
  }

  /** A published value is hidden when it is stored, unless an earlier release stored it. A job has no secrets. */
  async #hidesValues({ id, instanceId, deploymentId }: Followed): Promise<boolean> {
    return id === instanceId && hasOldSecrets(this.#deps, { instanceId, deploymentId });
  }
}

/** A page also ends within a row, because one turn can have a hundred thousand entries. */
function pageOf(rows: readonly StreamRow[], from: Position, hidesValues: boolean): Page {
  let text = '';
  let next = from;
  for (const row of rows) {
    const { turn, number, at } = row;
    const first = turn === from.turn && number === from.number ? from.index : 0;
    for (const [index, fields] of eventsOf(row, hidesValues).entries()) {
      if (index < first) continue;
      if (fields.type === 'ended')
        return { text: text + eventText({ turn, number, index: END_INDEX }, { at, ...fields }), next: null };
      if (text.length >= PAGE_BYTES) return { text, next: { turn, number, index } };
      text += eventText({ turn, number, index }, { at, ...fields });
    }
    next = { turn, number: number + 1, index: 0 };
  }
  return { text, next };
}

/** Events have no `event` line, so that `onmessage` of a browser gets all types. */
export function eventText(position: Position, { type, ...fields }: Fields): string {
  const id = idOf(position);
  return `id: ${id}\ndata: ${toPlainJson({ id, type, ...fields })}\n\n`;
}

function eventsOf({ facts, taskId, data }: StreamRow, hidesValues: boolean): readonly Fields[] {
  if (facts === null) return journalOf(data ?? '').flatMap(eventsOfEntry);
  const fields = taskId === null ? facts : { ...facts, taskId };
  if (data === null) return [fields];
  const parsed = parseExactJsonText(data);
  const values = (parsed.ok ? parsed.value : []) as readonly Value[];
  return values.map((value) => ({ ...fields, value: hidesValues ? WITHHELD_TEXT : value }));
}

/** The events of an entry are numbered in this order. So that old ids stay valid, a release must not add one before another. */
function eventsOfEntry({ event, elementId, detail }: JournalEntry): readonly Fields[] {
  const { processId, status, loopCounter, isUserTask, userTaskId = null, taskId, attempts: attempt } = detail;
  const step = loopCounter === undefined ? { elementId } : { elementId, loopCounter };
  const created = { type: 'userTaskCreated', ...step, userTaskId };
  switch (event) {
    case 'started':
      return [{ type: 'started', processId }];
    case 'entered':
      return [{ type: 'stepStarted', ...step }, ...(isUserTask === true ? [created] : [])];
    case 'userTaskCreated':
      return [created];
    case 'userTaskAssigned':
      return [{ type: 'userTaskAssigned', elementId }];
    case 'completed':
    case 'interrupted':
    case 'moved': {
      const end = { ...step, outcome: event === 'completed' ? event : 'interrupted' };
      return [
        ...(isUserTask === true ? [{ type: 'userTaskEnded', ...end }] : []),
        { type: 'stepEnded', ...end },
      ];
    }
    case 'taskCompleted':
      return [{ type: 'attemptSucceeded', elementId, taskId, attempt }];
    case 'taskFailed':
    case 'taskBpmnError':
      return [{ type: 'attemptFailed', elementId, taskId, attempt }];
    case 'ended':
      return [{ type: 'ended', status }];
    default:
      return [];
  }
}

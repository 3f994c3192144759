/**
 * The large values that the worker of one stream holds, so that its tasks can leave them out.
 *
 * V1 The engine alone decides what the worker keeps and forgets, and tells it in the order of the frames. So the two never
 *    disagree, and a worker never has to ask for a value.
 * V2 A worker cannot claim to have a value. It learns only of those in its own tasks, on this connection.
 */
import { SizedCache } from '../../../../base/sized-cache.ts';
import type { LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';
import { bodyPieces, storedIdOf, valueBytes } from '../../../../engine/store/tasks/bodies.ts';
import { encodeFetchAnswer } from '../tasks/task-json.ts';

/** The engine tracks this many values for one stream. Each costs it about 150 bytes. */
const MAX_VALUES = 1_000;

const NULL = Buffer.from('null');

type Head = Readonly<Record<string, unknown>>;

export class SentValues {
  readonly #kept: SizedCache<{ readonly length: number; readonly storedId: string }>;
  readonly #leastBytes: number;

  /** @param maxBytes how many bytes of JSON the worker is willing to cache */
  constructor(maxBytes: number) {
    this.#kept = new SizedCache(maxBytes);
    this.#leastBytes = maxBytes / MAX_VALUES;
  }

  /** Sends the values that the worker lacks, and then the frame with the tasks. */
  send(head: Head, tasks: readonly LockedTask[], sendFrame: (head: Head, body: Uint8Array) => void): void {
    const values: Head[] = [];
    const lacking = new Map<string, readonly [bytes: Uint8Array, storedId: string]>();
    tasks.forEach(({ body, bodyValues = [] }, task) => {
      if (body instanceof Uint8Array) return;
      for (const [index, value] of bodyValues.entries()) {
        const { id, path } = value;
        values.push({ task, path, id });
        const bytes = body.values[index];
        if (bytes !== undefined && this.#kept.get(id) === undefined)
          lacking.set(id, [bytes, storedIdOf(value)]);
      }
    });
    const forget = this.#dropFinished();
    for (const [id, [bytes, storedId]] of lacking) {
      sendFrame({ type: 'value', id }, bytes);
      const length = Math.max(bytes.length, this.#leastBytes);
      forget.push(...(this.#kept.set(id, { length, storedId }) ?? [id]));
    }
    const isPlain = values.length + forget.length === 0;
    sendFrame(isPlain ? head : { ...head, values, forget }, encodeFetchAnswer(tasks.map(withoutValues)));
  }

  /** Evicts the values that the engine has dropped, as it does when an instance ends, so the worker caches only those in use. */
  #dropFinished(): string[] {
    const dropped: string[] = [];
    for (const [id, { storedId }] of this.#kept.entries()) {
      if (valueBytes.has(storedId)) break;
      this.#kept.delete(id);
      dropped.push(id);
    }
    return dropped;
  }
}

/** Replaces each large value in the task's body with `null`, which keeps the order of the keys. */
function withoutValues(task: LockedTask): LockedTask {
  const { body } = task;
  if (body instanceof Uint8Array) return task;
  const nulls = body.values.map(() => NULL);
  return { ...task, body: bodyPieces(body.around, nulls), bodyValues: [] };
}

/** Takes the values that a handler publishes for the followers of its instance or job, within the limits on size and rate. */
import { EngineError } from '../../base/engine-error.ts';
import type { Settings } from '../../config/settings.ts';
import type { LockProof } from '../../engine/ports/task-completion.ts';
import type { HeldLock } from '../../engine/store/tasks/lock.ts';
import { publishValues, type PublishedValues } from '../../engine/store/tasks/publish.ts';
import { claimantOf } from '../../engine/tasks/refusals.ts';
import { invalidField } from './task-limits.ts';
import { storeNote, type NoteDeps } from './worker-notes.ts';

/** One call is one row, which a follower reads whole. The SDKs have the same number. */
export const MAX_PUBLISH_BYTES = 64 * 1024;

export class Publishing {
  readonly #deps: NoteDeps;
  readonly #settings: Settings['externalTask'];
  /** Counts the calls of each lock in the present second. It goes by this machine's clock, which also runs in a simulation. */
  readonly #calls = new Map<string, number>();
  #second = 0;

  constructor(deps: NoteDeps, settings: Settings['externalTask']) {
    this.#deps = deps;
    this.#settings = settings;
  }

  /** @throws EngineError SUTRA.EXTERNAL_TASK.*, and the refusals of a format */
  async publish(lock: LockProof, values: PublishedValues): Promise<HeldLock> {
    const [database, limit] = [this.#deps.database, this.#settings.maxPublishedBytes];
    checkSize(values.json);
    this.#countCall(lock);
    const claimant = claimantOf(lock);
    const held = await storeNote(this.#deps, claimant, { json: values.json, form: 'list' }, (stored) =>
      publishValues(database, claimant, values, limit, stored),
    );
    if (!held.isOverLimit) return held;
    const message = `an attempt may publish ${limit} bytes in all, which is sutra.external-task.max-published-bytes`;
    throw new EngineError('SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_MUCH', message, { attributes: { limit } });
  }

  #countCall({ taskId, workerId }: LockProof): void {
    const second = Math.floor(performance.now() / 1000);
    if (second !== this.#second) this.#calls.clear();
    this.#second = second;
    const key = `${taskId} ${workerId}`;
    const count = (this.#calls.get(key) ?? 0) + 1;
    this.#calls.set(key, count);
    const limit = this.#settings.maxPublishRate;
    if (count <= limit) return;
    const message = `a task may publish ${limit} times a second, which is sutra.external-task.max-publish-rate`;
    throw new EngineError('SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_OFTEN', message, { attributes: { limit } });
  }
}

function checkSize(json: string): void {
  const [value, limit] = [Buffer.byteLength(json), MAX_PUBLISH_BYTES];
  if (value > limit)
    throw invalidField('values', `has ${value} bytes of JSON; at most ${limit} are taken`, { value, limit });
}

/** Applies `max-concurrent-instances` within a batch. An instance that ends in it frees its place for the next batch. */
import { EngineError } from '../../../base/engine-error.ts';
import type { StartTarget } from '../../turns/turn.ts';
import { aliasText } from './key-texts.ts';

export class ChannelPlaces {
  /** This counts the taken places by `aliasText`, including those of the batch's accepted turns. */
  readonly #taken: Map<string, number>;
  /** The current turn has asked for these places. A broadcast takes several places or none. */
  #pending: string[] = [];

  constructor(stored: ReadonlyMap<string, number>) {
    this.#taken = new Map(stored);
  }

  /** Returns null if the start has a place. @param isOver the instance ends in its first turn, and so gives its place back */
  take({ key, maxCount }: NonNullable<StartTarget['limit']>, isOver: boolean): EngineError | null {
    const text = aliasText(key);
    const count = (this.#taken.get(text) ?? 0) + this.#pending.filter((each) => each === text).length;
    if (count >= maxCount) {
      const message = `Channel ${key.value} has its ${maxCount} live instances, as many as max-concurrent-instances allows.`;
      return new EngineError('SUTRA.INBOUND.CHANNEL_FULL', message, {
        attributes: { channel: key.value, limit: maxCount, retryable: true },
      });
    }
    if (!isOver) this.#pending.push(text);
    return null;
  }

  keep(): void {
    for (const text of this.#pending) this.#taken.set(text, (this.#taken.get(text) ?? 0) + 1);
    this.drop();
  }

  drop(): void {
    this.#pending = [];
  }
}

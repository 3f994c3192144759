/** Finds which of many strings occur in a text, at a cost that does not grow with their number. */
import { getOrAdd } from '../../../base/get-or-add.ts';

/** A shorter sensitive value is at most searched for as a word, because it would match too many unrelated strings. */
export const MIN_CHARACTERS = 4;
/** Up to this many strings are searched for one by one, which is faster than the index. */
const MAX_UNINDEXED = 100;
/** The index knows a string by at most this many of its first characters, its key. */
const MAX_KEY_LENGTH = 64;

export class TextSearch {
  readonly #wanted: readonly string[];
  /** Maps the first `MIN_CHARACTERS` of the keys to the lengths of those keys. */
  readonly #keyLengths = new Map<string, Set<number>>();
  readonly #byKey = new Map<string, string[]>();
  /** These are `MIN_CHARACTERS`, and the lengths of the keys that are shorter. */
  readonly #startLengths = new Set([MIN_CHARACTERS]);

  constructor(wanted: Iterable<string>) {
    this.#wanted = [...wanted];
    if (this.#wanted.length <= MAX_UNINDEXED) return;
    for (const each of this.#wanted) {
      const key = each.slice(0, MAX_KEY_LENGTH);
      const start = key.slice(0, MIN_CHARACTERS);
      this.#startLengths.add(start.length);
      getOrAdd(this.#keyLengths, start, () => new Set()).add(key.length);
      getOrAdd(this.#byKey, key, () => []).push(each);
    }
  }

  foundIn(text: string): readonly string[] {
    const candidates = this.#byKey.size === 0 ? this.#wanted : this.#candidatesIn(text);
    const isCertain = (each: string): boolean => this.#byKey.has(each);
    return candidates.filter((each) => isCertain(each) || text.includes(each));
  }

  #candidatesIn(text: string): readonly string[] {
    const found = new Set<string[]>();
    for (const startLength of this.#startLengths)
      for (let at = 0; at <= text.length - startLength; at += 1) {
        for (const length of this.#keyLengths.get(text.slice(at, at + startLength)) ?? []) {
          const withKey = this.#byKey.get(text.slice(at, at + length));
          if (withKey !== undefined) found.add(withKey);
        }
      }
    return [...found].flat();
  }
}

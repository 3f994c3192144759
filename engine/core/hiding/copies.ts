/** A worker may return a tiny secret under another name. The snapshot lists each such value (outside-quotations.ts). */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import type { NamedValue } from '../state/snapshot.ts';
import type { Span } from './cut-values.ts';
import { byValue, ShortWords, wordsLike, type TinySecret } from './lookalikes.ts';

/** No text matches a listed value that begins so, because texts are searched in lower case. */
const COPY = 'COPY ';
/** Both booleans have one entry, because hiding only one of them would tell it. */
const BOOLEAN = 'BOOLEAN';

export function copyTextOf(value: Value): string {
  const text =
    typeof value === 'string' || typeof value === 'boolean' || isFeelNumber(value) ? String(value) : '';
  return COPY + text.toLowerCase().replace(/^(?:true|false)$/, BOOLEAN);
}

export function isCopy([text]: NamedValue): boolean {
  return text.startsWith(COPY);
}

const copiesOfLists = new WeakMap<readonly NamedValue[], Copies>();

export class Copies {
  readonly #owners: ReadonlyMap<string, string>;
  readonly #words: ShortWords;
  readonly #lookalikes: ReturnType<typeof wordsLike>;

  static among(listed: readonly NamedValue[]): Copies | null {
    const copies = getOrAdd(copiesOfLists, listed, () => new Copies(listed.filter(isCopy)));
    return copies.#owners.size === 0 ? null : copies;
  }

  private constructor(entries: readonly NamedValue[]) {
    this.#owners = new Map(entries.map(([text, name]) => [text, name]));
    const values = entries.flatMap(([entry, name]): readonly TinySecret[] => {
      const texts = entry === COPY + BOOLEAN ? ['true', 'false'] : [entry.slice(COPY.length)];
      return texts.map((text) => ({ text, name, field: null }));
    });
    this.#words = new ShortWords(values, byValue);
    this.#lookalikes = wordsLike(values);
  }

  /** The model may have put a copy into a text. */
  ownerOf(value: Value): string | undefined {
    const quoted = typeof value === 'string' ? this.#words.firstIn(value) : undefined;
    return quoted?.name ?? this.#owners.get(copyTextOf(value));
  }

  /** The copy's place alone would tell its value, so the words that look like it are hidden too. */
  spansIn(text: string): readonly Span[] {
    if (this.ownerOf(text) === undefined) return [];
    const spans = this.#lookalikes?.spansIn(text) ?? [];
    return spans.length > 0 ? spans : [[0, text.length]];
  }
}

/** Finds the secrets inside longer texts, which templates may have escaped or joined to other characters. */
import type { Value } from '../../../../definitions/data/values/value.ts';
import type { Effect } from '../../state/effect.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import { keysIn } from '../former-names.ts';
import { sampleLike, THREE_LETTERS, type TinySecret } from '../lookalikes.ts';
import { isEscapable, possibleIn, quotedAmong, readingOf, type Reading } from '../quoted-values.ts';
import type { CutSecrets, ReadTexts } from '../read-secrets.ts';
import { asWordIfShort, isText } from '../sent-secrets.ts';
import { TextSearch } from '../text-search.ts';
import { isTiny } from '../tiny-secrets.ts';
import { withPlainSigma } from '../value-table.ts';

/** The texts from which a turn has computed others, directly or not, and the sensitive names under which it has read them. */
interface Origins {
  readonly texts: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
}

export interface Held {
  /** A text quotes these. */
  readonly quoted: readonly NamedValue[];
  /** A text has the characters of these, and is computed from them. That may still be chance, as when they were only tested. */
  readonly likely: readonly NamedValue[];
}

/** The lower-case texts in which secrets are looked for. */
export class Holders {
  readonly #texts: ReadonlySet<string>;
  readonly #sources: CutSecrets['sources'];
  readonly #turn: readonly Effect[];
  #reading: Reading | undefined;
  #origins: Origins | undefined;

  constructor(texts: readonly string[], sources: CutSecrets['sources'], turn: readonly Effect[]) {
    this.#texts = new Set(texts.filter((text) => text !== ''));
    this.#sources = sources;
    this.#turn = turn;
  }

  get isEmpty(): boolean {
    return this.#texts.size === 0;
  }

  /** Returns the texts that this turn has computed. */
  computed(): Holders {
    const texts = [...this.#texts].filter((text) => this.#sources.has(text));
    return new Holders(texts, this.#sources, this.#turn);
  }

  /** Returns the values whose characters a longer text has, even if only by chance. A short one is returned as a word. */
  containing(values: readonly NamedValue[]): readonly NamedValue[] {
    if (this.isEmpty) return [];
    const wanted = values.filter(isSearchable);
    const parts = wanted.flatMap(([text, name]): NamedValue[] =>
      this.#texts.has(text) ? [] : [[text, name]],
    );
    const found = this.#quoting(parts);
    const others = parts.flatMap(([text]) => (found.has(text) || !isEscapable(text) ? [] : text));
    const possible = others.length === 0 ? null : possibleIn(this.#read().unread, others);
    const inner = this.#insideOthers(wanted.flatMap(([text]) => (this.#texts.has(text) ? text : [])));
    return wanted
      .filter(([text]) => found.has(text) || inner.has(text) || possible?.has(text))
      .map((value) => (value[2] ? value : asWordIfShort(value)));
  }

  holding(values: readonly NamedValue[]): Held {
    const parts = this.containing(values);
    const found = this.#quoting(parts);
    return {
      quoted: parts.filter(([text]) => found.has(text)),
      likely: this.computedFrom(parts.filter(([text]) => !found.has(text))),
    };
  }

  /** Returns the values that a computed text quotes, or that this turn has read to compute one. */
  computedFrom(values: readonly NamedValue[]): readonly NamedValue[] {
    if (values.length === 0) return values;
    const read = foundAmong(values, readingOf([...this.#traced().texts], this.#turn).readable);
    return values.filter(([text]) => read.has(text));
  }

  /** Returns the tiny secrets from which this turn may have computed a text. It goes by shapes, which tell nothing of a value. */
  tinySourcesAmong(secrets: () => readonly TinySecret[]): readonly TinySecret[] {
    const { texts, names } = this.#traced();
    if (names.size === 0) return [];
    const shapes = new Set([...texts].filter(isTinyText).map(sampleLike));
    // The texts that a computation has read lack its booleans.
    if ([...this.#texts].some((text) => this.#sources.has(text) && /true|false/.test(text)))
      shapes.add('true');
    if (shapes.size === 0) return [];
    return secrets().filter(
      ({ text, name }) => names.has(name) && shapes.has(sampleLike(text.toLowerCase())),
    );
  }

  /** Returns those of its own texts that another one contains, as when a loop keeps a secret beside the text that has it. */
  #insideOthers(own: readonly string[]): ReadonlySet<string> {
    const shortest = own.reduce((least, { length }) => Math.min(least, length), Infinity);
    const [search, inner] = [new TextSearch(own), new Set<string>()];
    const escapable = own.filter(isEscapable);
    for (const text of this.#texts) {
      if (text.length <= shortest) continue;
      const { readable, unread } =
        escapable.length === 0 ? { readable: text, unread: '' } : readingOf(text, this.#turn);
      for (const part of [...search.foundIn(readable), ...possibleIn(unread, escapable)])
        if (part.length < text.length) inner.add(part);
    }
    return inner;
  }

  /** Undoes the escapes only if that may find more, because it is slow. */
  #quoting(values: readonly NamedValue[]): ReadonlySet<string> {
    if (values.length === 0) return new Set();
    const found = foundAmong(values, [...this.#texts].join('\0'));
    const others = values.filter(
      ([text, , field]) => !found.has(text) && (field !== undefined || isEscapable(text)),
    );
    return others.length === 0 ? found : new Set([...found, ...foundAmong(others, this.#read().readable)]);
  }

  #read(): Reading {
    return (this.#reading ??= readingOf([...this.#texts], this.#turn));
  }

  #traced(): Origins {
    if (this.#origins !== undefined) return this.#origins;
    const texts = new Set([...this.#texts].filter((text) => this.#sources.has(text)));
    const [names, seen] = [new Set<string>(), new Set<ReadTexts>()];
    // A set's iterator also visits the texts that are added meanwhile.
    for (const text of texts)
      for (const read of this.#sources.get(text) ?? []) {
        if (seen.has(read)) continue;
        seen.add(read);
        for (const other of read.others) texts.add(other);
        for (const [field, name] of read.fields) {
          texts.add(field);
          names.add(name);
        }
      }
    return (this.#origins = { texts, names });
  }
}

/** A key may be a secret or hold one, and no variable hides it by its value. So it counts as a text that is longer than itself. */
export function keyTextsOf(value: Value): readonly string[] {
  return [...keysIn(value)].map((key) => `${key.toLowerCase()}:`);
}

function isTinyText(text: string): boolean {
  return /^(?:.{1,2}|\D{3}|true|false)$/su.test(text);
}

/** A search for a tiny secret would give it away, but a word of three letters is known by its value (tiny-secrets.ts). */
function isSearchable(value: NamedValue): boolean {
  return isText(value) && (!isTiny(value) || THREE_LETTERS.test(value[0]));
}

/** Returns the texts of the values that are quoted. A common word counts without its key. */
function foundAmong(values: readonly NamedValue[], joined: string): ReadonlySet<string> {
  if (values.length === 0) return new Set();
  const words = values.map(([text, name, field]): NamedValue =>
    field ? [text, name, { key: field.key }] : [text, name],
  );
  const found = new Set(quotedAmong(words, joined).map(([text]) => withPlainSigma(text)));
  return new Set(values.flatMap(([text]) => (found.has(withPlainSigma(text)) ? text : [])));
}

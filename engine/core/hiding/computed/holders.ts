/** Finds the secrets inside longer texts, which templates may have escaped or joined to other characters. */
import { isContext, type Value } from '../../../../definitions/data/values/value.ts';
import type { Effect } from '../../state/effect.ts';
import type { NamedValue } from '../../state/snapshot.ts';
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
  readonly keys: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
  readonly tiny: readonly TinySecret[];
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

  /** Returns only the `quoted` values of `holding`, which needs no look at the sources. */
  quoted(values: readonly NamedValue[]): readonly NamedValue[] {
    const parts = this.containing(values);
    const found = this.#quoting(parts);
    return parts.filter(([text]) => found.has(text));
  }

  holding(values: readonly NamedValue[]): Held {
    const parts = this.containing(values);
    const found = this.#quoting(parts);
    const joined = this.#joinedAmong(
      parts.filter(([text, , field]) => field !== undefined && found.has(text)),
    );
    return {
      quoted: parts.filter(([text]) => found.has(text)),
      likely: this.computedFrom(parts.filter(([text]) => !found.has(text) || joined.has(text))),
    };
  }

  /** Returns the values that a computed text quotes, or that this turn has read to compute one. */
  computedFrom(values: readonly NamedValue[]): readonly NamedValue[] {
    if (values.length === 0) return values;
    const { texts, keys } = this.#traced();
    const read = foundAmong(values, readingOf([...texts, ...keys], this.#turn).readable);
    return values.filter(([text]) => read.has(text));
  }

  /** Returns the tiny results that this turn has computed from secrets and put into a text. */
  tinyResults(): readonly TinySecret[] {
    return this.#traced().tiny;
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

  /** Returns the words that a computed text has joined to other characters, although another text may have them as words. */
  #joinedAmong(words: readonly NamedValue[]): ReadonlySet<string> {
    const byText = new Map(words.map((word) => [word[0], word]));
    const [search, joined] = [new TextSearch(byText.keys()), new Set<string>()];
    for (const text of words.length === 0 ? [] : this.#texts) {
      if (!this.#sources.has(text)) continue;
      const inside = search
        .foundIn(text)
        .map((part) => byText.get(part))
        .filter((word) => word !== undefined);
      const quoted = new Holders([text], this.#sources, this.#turn).#quoting(inside);
      for (const [part] of inside) if (!quoted.has(part)) joined.add(part);
    }
    return joined;
  }

  /** Returns those of its own texts that another one contains, as when a loop keeps a secret beside the text that has it. */
  #insideOthers(own: readonly string[]): ReadonlySet<string> {
    const shortest = own.reduce((least, { length }) => Math.min(least, length), Infinity);
    const longer = [...this.#texts].filter(({ length }) => length > shortest);
    if (longer.length === 0) return new Set();
    const [search, escapable] = [new TextSearch(own), own.filter(isEscapable)];
    const inner = longer.flatMap((text) =>
      search
        .foundIn(escapable.length === 0 ? text : readingOf(text, this.#turn).readable)
        .filter(({ length }) => length < text.length),
    );
    // A text that cannot be read would be found in itself.
    const readable = escapable.filter((text) => readingOf(text, this.#turn).unread === '');
    const unread = readable.length === 0 ? '' : readingOf(longer, this.#turn).unread;
    return new Set([...inner, ...possibleIn(unread, readable)]);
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
    const [names, keys, seen] = [new Set<string>(), new Set<string>(), new Set<ReadTexts>()];
    // A set's iterator also visits the texts that are added meanwhile.
    for (const text of texts)
      for (const read of this.#sources.get(text) ?? []) {
        if (seen.has(read)) continue;
        seen.add(read);
        for (const other of read.others) texts.add(other);
        for (const key of read.keys ?? []) keys.add(key);
        for (const [field, name] of read.fields) {
          texts.add(field);
          names.add(name);
        }
      }
    return (this.#origins = { texts, keys, names, tiny: [...seen].flatMap(({ tiny = [] }) => tiny) });
  }
}

/** Returns the keys at any depth, which may hold a secret too. A colon keeps each from being taken for that secret's own variable. */
export function keyTextsOf(value: Value, texts = new Set<string>()): ReadonlySet<string> {
  if (Array.isArray(value)) for (const item of value as readonly Value[]) keyTextsOf(item, texts);
  else if (isContext(value))
    for (const [key, inner] of Object.entries(value)) keyTextsOf(inner, texts.add(`${key.toLowerCase()}:`));
  return texts;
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

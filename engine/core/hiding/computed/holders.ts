/** Finds the secrets inside longer texts, which templates may have escaped or joined to other characters. */
import type { Effect } from '../../state/effect.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import { sampleLike, THREE_LETTERS, type TinySecret } from '../lookalikes.ts';
import { isEscapable, possibleIn, quotedAmong, readingOf, type Reading } from '../quoted-values.ts';
import type { CutSecrets, ReadTexts } from '../read-secrets.ts';
import { asWordIfShort, isText } from '../sent-secrets.ts';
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

  /** Returns the values whose characters a text has, even if only by chance. A short one is returned as a word. */
  containing(values: readonly NamedValue[]): readonly NamedValue[] {
    if (this.isEmpty) return [];
    const parts = values.filter((value) => isSearchable(value) && !this.#texts.has(value[0]));
    if (parts.length === 0) return parts;
    const anywhere = parts.map(([text, name]): NamedValue => [text, name]);
    const found = this.#quoting(anywhere);
    const others = parts.flatMap(([text]) => (found.has(text) || !isEscapable(text) ? [] : text));
    const possible = others.length === 0 ? null : possibleIn(this.#read().unread, others);
    return parts
      .filter(([text]) => found.has(text) || possible?.has(text))
      .map((value) => (value[2] ? value : asWordIfShort(value)));
  }

  holding(values: readonly NamedValue[]): Held {
    const parts = this.containing(values);
    if (parts.length === 0) return { quoted: parts, likely: parts };
    const found = this.#quoting(parts);
    const others = parts.filter(([text]) => !found.has(text));
    const origins = others.length === 0 ? '' : readingOf([...this.#traced().texts], this.#turn).readable;
    const read = foundAmong(others, origins);
    return {
      quoted: parts.filter(([text]) => found.has(text)),
      likely: others.filter(([text]) => read.has(text)),
    };
  }

  /** Returns the tiny secrets from which this turn may have computed a text. It goes by shapes, which tell nothing of a value. */
  computedFrom(secrets: () => readonly TinySecret[]): readonly TinySecret[] {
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

  /** Undoes the escapes only if that may find more, because it is slow. */
  #quoting(values: readonly NamedValue[]): ReadonlySet<string> {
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

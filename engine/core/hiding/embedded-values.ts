/**
 * Finds the secrets inside a sensitive text, such as a rendered request. A call may send that text after their variables have
 * gone, and the answer may quote one of them alone.
 */
import type { Effect } from '../state/effect.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { isBare } from './arrivals.ts';
import { byShape, ShortWords, type TinySecret } from './lookalikes.ts';
import { quotedAmong, readingOf, writtenAmong } from './quoted-values.ts';
import type { CutSecrets, ReadTexts } from './read-secrets.ts';
import { asWordIfShort, isText } from './sent-secrets.ts';
import { MAX_SHORT_CHARACTERS } from './short-fields.ts';
import { MIN_CHARACTERS } from './text-search.ts';

/** A shorter secret is known only by its shape (tiny-secrets.ts). */
const MIN_LISTED = MIN_CHARACTERS - 1;

export function isLong([text, , field]: NamedValue): boolean {
  return field === undefined && text.length > MAX_SHORT_CHARACTERS;
}

/** The lower-case texts in which secrets are looked for. */
export class Holders {
  readonly #texts: ReadonlySet<string>;
  readonly #sources: CutSecrets['sources'];
  readonly #turn: readonly Effect[];
  #origins: string | undefined;

  constructor(texts: readonly string[], sources: CutSecrets['sources'], turn: readonly Effect[]) {
    this.#texts = new Set(texts.filter((text) => !isBare(text)));
    this.#sources = sources;
    this.#turn = turn;
  }

  get isEmpty(): boolean {
    return this.#texts.size === 0;
  }

  /** Returns the values that are a part of a text, even if only by chance. A short one is returned as a word. */
  containing(values: readonly NamedValue[], minLength = MIN_LISTED): readonly NamedValue[] {
    if (this.isEmpty) return [];
    const parts = values.filter(
      (value) => isText(value) && value[0].length >= minLength && !this.#texts.has(value[0]),
    );
    const short = parts.filter((value) => !isLong(value));
    const anywhere = short.map(([text, name]): NamedValue => [text, name]);
    const found = this.#foundIn([...this.#texts], anywhere);
    return [
      ...writtenAmong(parts.filter(isLong), [...this.#texts], this.#turn),
      ...short.filter(([text]) => found.has(text)).map((value) => (value[2] ? value : asWordIfShort(value))),
    ];
  }

  /**
   * Leaves out the short values that the texts have by chance, since a transient one must not be stored. A short value counts if
   * it is a word of a text, or of something from which this turn has computed one.
   */
  holding(values: readonly NamedValue[]): readonly NamedValue[] {
    const parts = this.containing(values);
    const words = parts.flatMap(([text, name, field]): NamedValue[] =>
      field ? [[text, name, { key: field.key }]] : [],
    );
    if (words.length === 0) return parts;
    const found = new Set(quotedAmong(words, this.#withSources()).map(([text]) => text));
    return parts.filter(([text, , field]) => field === undefined || found.has(text));
  }

  /** Returns the short values that are no word of any text. */
  joining(values: readonly NamedValue[]): readonly NamedValue[] {
    const short = values.filter((value) => !isLong(value));
    const words = this.#foundIn([...this.#texts], short);
    return short.filter(([text]) => !words.has(text));
  }

  /** Returns the texts that this turn has computed. */
  computed(): Holders {
    return new Holders(
      [...this.#texts].filter((text) => this.#sources.has(text)),
      this.#sources,
      this.#turn,
    );
  }

  /** Whether a text, or one of its sources, has a word that looks like one of the secrets. */
  hasLookalike(secrets: readonly TinySecret[]): boolean {
    if (secrets.length === 0 || this.isEmpty) return false;
    // The texts have lost their case.
    const words = new ShortWords(
      secrets.map((each) => ({ ...each, text: each.text.toLowerCase() })),
      byShape,
    );
    return this.#withSources()
      .split('\0')
      .some((text) => words.firstIn(text) !== undefined);
  }

  #foundIn(texts: readonly string[], values: readonly NamedValue[]): ReadonlySet<string> {
    return new Set(writtenAmong(values, texts, this.#turn).map(([text]) => text));
  }

  /** Joins the texts and their sources by NUL, each also without its escapes. */
  #withSources(): string {
    if (this.#origins !== undefined) return this.#origins;
    const [all, seen] = [new Set(this.#texts), new Set<ReadTexts>()];
    // A set's iterator also visits the texts that are added meanwhile.
    for (const text of all)
      for (const read of this.#sources.get(text) ?? []) {
        if (seen.has(read)) continue;
        seen.add(read);
        for (const other of read.others) all.add(other);
        for (const [field] of read.fields) all.add(field);
      }
    return (this.#origins = readingOf([...all], this.#turn).readable);
  }
}

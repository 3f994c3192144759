/** Finds the words of a text that could be a tiny secret. All of them are hidden, so that the hidden places tell nothing. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { NamedValue } from '../state/snapshot.ts';
import type { Span } from './cut-values.ts';
import { standsOut } from './short-fields.ts';
import { MIN_CHARACTERS } from './text-search.ts';

export interface TinySecret {
  /** The text keeps its case. */
  readonly text: string;
  readonly name: string;
  /** The value's key inside a sensitive object, or null if the value is sensitive by itself. */
  readonly field: string | null;
}

/** Finds the places of a lower-case text that may quote a value which is no longer known. */
export interface UnknownValues {
  readonly name: string;
  readonly spansIn: (text: string) => readonly Span[];
}

const SMALL_NUMBER = /(?<!\p{Nd})\p{Nd}{1,2}(?!\p{Nd})/u;

/** Pairs a kind of letter with the words that look like a secret of that kind. */
const LETTER_LOOKALIKES: readonly (readonly [letter: RegExp, pattern: RegExp])[] = [
  [/\p{LC}/u, /(?<!\p{LC})\p{LC}{1,2}(?!\p{LC})[+-]?/u],
  // A script without case may put no spaces between words, so any of its letters could be the secret.
  [/[\p{Lo}\p{Lm}]/u, /[\p{Lo}\p{Lm}]+/u],
];

/** Finds them also where they are joined to a word, as in "age17". */
export function lookalikesOf(secrets: readonly NamedValue[]): UnknownValues | null {
  const [, name] = secrets[0] ?? [];
  if (name === undefined) return null;
  const lookalikes = LETTER_LOOKALIKES.filter(([letter]) => secrets.some(([text]) => letter.test(text)));
  const patterns = [SMALL_NUMBER, ...lookalikes.map(([, pattern]) => pattern)];
  return matchesOf(new RegExp(patterns.map(({ source }) => source).join('|'), 'gu'), name);
}

export function matchesOf(pattern: RegExp, name: string): UnknownValues {
  return {
    name,
    spansIn: (text) => [...text.matchAll(pattern)].map(({ 0: word, index }) => [index, index + word.length]),
  };
}

const OF_ONE_KIND = /^(?:\p{Nd}{4}|\p{L}{4})$/u;

/** Finds the secrets of three characters also where they are joined to a word, as in "ref737". Digits inside a number, or letters inside a word, are there by chance. */
export function joinedCodesOf(secrets: readonly NamedValue[]): UnknownValues | null {
  const [, name] = secrets[0] ?? [];
  if (name === undefined) return null;
  const codes = new Set(secrets.map(([text]) => text));
  const spansIn: UnknownValues['spansIn'] = (text) => {
    const spans: Span[] = [];
    for (let from = 0, to = MIN_CHARACTERS - 1; to <= text.length; from += 1, to += 1) {
      if (!codes.has(text.slice(from, to))) continue;
      const isInside = [text.substring(from - 1, to), text.substring(from, to + 1)].some((wider) =>
        OF_ONE_KIND.test(wider),
      );
      if (!isInside) spans.push([from, to]);
    }
    return spans;
  };
  return { name, spansIn };
}

const CASELESS = /[\p{Lo}\p{Lm}]/u;
export const THREE_LETTERS = /^\p{L}{3}$/u;
const SIGNS = /^[^\p{L}\p{Nd}]+$/u;

/** Pairs a kind of secret with the words that could be one. A long text is searched only for the kinds at hand. */
const SHORT_WORDS: readonly (readonly [secret: RegExp, words: RegExp])[] = [
  [/\p{LC}/u, /(?<![\p{LC}\p{Nd}])(?:\p{LC}\p{Nd}|\p{Nd}\p{LC})(?![\p{LC}\p{Nd}])/u],
  // The parts of a time of day do not count.
  [/\p{Nd}/u, /(?<!\p{Nd}:?)\p{Nd}{1,2}(?!:?\p{Nd})/u],
  [/^(?:true|false)$/, /(?<!\p{LC})(?:true|false)(?!\p{LC})/u],
  [/^(?!true$|false$).*\p{LC}/u, /(?<!\p{LC})\p{LC}{1,3}(?!\p{LC})/u],
  [CASELESS, /[\p{Lo}\p{Lm}]+/u],
  // Other signs beside a word are its punctuation.
  [SIGNS, /(?<![^\s"'(=:])[^\p{L}\p{Nd}\s"']{1,3}(?![^\s"'),.;])|[+-](?![\p{L}\p{Nd}])/u],
];

/** The hyphen in "17-year-old" makes no id. */
const HYPHEN_BEFORE_UNIT = /(?<=\d)-(?=\p{Ll}{2}(?![\p{Ll}_-]{0,20}\d))/gu;
const AMOUNT = /^[\d,]+\.\d\d$/;
const THOUSANDS = /^,\d{3}(?!\d)/;
/** Each word is tried with this many secrets of its group, whose keys may be joined to it. The number is a guess. */
const MAX_IN_GROUP = 16;

/** Says which words stand for each other. */
type Grouping = (word: string) => readonly string[];

/** Words of three letters are too many to hide, so each is a group of its own. */
export const byShape: Grouping = (word) => {
  if (CASELESS.test(word)) return ['without case'];
  if (SIGNS.test(word)) return ['sign'];
  if (/^\p{Nd}+$/u.test(word)) return ['number'];
  if (/^(?:true|false)$/.test(word)) return ['boolean'];
  if (word.length >= MIN_CHARACTERS - 1) return [word];
  return [word === word.toUpperCase() ? 'capitals' : 'letters'];
};

/** Returns a text of the same shape, which tells nothing of the value. */
export function sampleLike(text: string): string {
  if (/^(?:true|false)$/.test(text)) return 'true';
  if (SIGNS.test(text)) return '+';
  if (CASELESS.test(text)) return '一';
  if (!/\p{LC}/u.test(text)) return '0';
  if (THREE_LETTERS.test(text)) return 'xxx';
  return text === text.toUpperCase() ? 'A' : 'a';
}

/** A month is written as 6 or 06. A script without case has no spaces, so each of its letters counts. */
export const byValue: Grouping = (word) =>
  CASELESS.test(word) ? Array.from(word) : [word.replace(/^0(?=\d)/, '')];

/** Finds only the words that stand by themselves, and not those inside an id or a date. */
export class ShortWords {
  readonly #grouping: Grouping;
  readonly #secrets = new Map<string, Map<string, TinySecret>>();
  readonly #pattern: RegExp;

  constructor(secrets: readonly TinySecret[], grouping: Grouping) {
    this.#grouping = grouping;
    const kinds = SHORT_WORDS.filter(([kind]) => secrets.some(({ text }) => kind.test(text)));
    this.#pattern = new RegExp(kinds.map(([, { source }]) => source).join('|'), 'giu');
    // Fields come last, because they are excused in more places.
    for (const secret of secrets.toSorted(
      (one, other) => Number(one.field !== null) - Number(other.field !== null),
    )) {
      const { text, field } = secret;
      // The country `IT` is not the word "it".
      const written = field !== null && text === text.toUpperCase() ? text : text.toLowerCase();
      const words = SIGNS.test(text) ? [text.trim()] : (written.match(/[\p{L}\p{Nd}]+/gu) ?? []);
      for (const group of words.flatMap(grouping)) {
        const byKey = getOrAdd(this.#secrets, group, () => new Map());
        const key = (field ?? secret.name).toLowerCase();
        if (byKey.size < MAX_IN_GROUP && !byKey.has(key)) byKey.set(key, secret);
      }
    }
  }

  *in(text: string): Generator<readonly [Span, TinySecret]> {
    if (this.#secrets.size === 0) return;
    const lower = text.toLowerCase().replace(HYPHEN_BEFORE_UNIT, ' ');
    const isAmount = AMOUNT.test(text);
    for (const { 0: word, index: from } of text.matchAll(this.#pattern)) {
      const to = from + word.length;
      const forms = [word, word.toLowerCase(), ...(word.match(/\p{Nd}+/u) ?? [])];
      const isInAmount = isAmount || THOUSANDS.test(text.slice(to, to + 5));
      // Lower-casing changes the length of a few letters, and the positions would then be wrong.
      const needsNoGap = CASELESS.test(word) || SIGNS.test(word) || lower.length !== text.length;
      const [, secret] =
        [...new Set(forms.flatMap(this.#grouping))]
          .flatMap((group) => [...(this.#secrets.get(group) ?? [])])
          .find(
            ([key, { field }]) =>
              (field === null || !isInAmount) && (needsNoGap || standsOut(lower, from, to, key)),
          ) ?? [];
      if (secret !== undefined) yield [[from, to], secret];
    }
  }

  firstIn(text: string): TinySecret | undefined {
    for (const [, secret] of this.in(text)) return secret;
    return undefined;
  }
}

/** A text that is only one such word does not count, or a card's month would hide a progress of 50. */
export function wordsLike(secrets: readonly TinySecret[]): UnknownValues | null {
  const [first] = secrets;
  if (first === undefined) return null;
  const words = new ShortWords(
    secrets.map((each) => ({ ...each, text: each.text.toLowerCase() })),
    byShape,
  );
  return {
    name: first.name,
    spansIn: (text) =>
      [...words.in(text)].flatMap(([span]) => (span[1] - span[0] < text.length ? [span] : [])),
  };
}

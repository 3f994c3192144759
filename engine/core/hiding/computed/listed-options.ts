/**
 * `if salary > 50000 then "high" else "low"` makes a secret of a value that other data may have too. Hiding it wherever it stands
 * would tell the choice, as in the plans "low" and [withheld]. So the snapshot lists all the options for as long as the instance
 * exists, and they are looked for only in answers: a value that is an option counts as a copy (copies.ts), and a longer text with
 * one is withheld (outside-quotations.ts).
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, type Value } from '../../../../definitions/data/values/value.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import type { Span } from '../cut-values.ts';
import type { UnknownValues } from '../lookalikes.ts';
import { searchableText, SensitiveValues } from '../sensitive-values.ts';
import { listed, MAX_SHORT_CHARACTERS, runsIn } from '../short-fields.ts';
import { MIN_CHARACTERS } from '../text-search.ts';

/** No text matches a listed value that begins so, because texts are searched in lower case. */
const OPTION = 'OPTION ';

/** A variable has got one of these options as its value. */
const HELD_OPTION = `${OPTION}HELD `;

/** This entry stands for options that are not listed, so any value of an answer may be one. */
const ANY_OPTION = `${OPTION}null`;

/** Every turn parses the list, so more options than this are not listed. */
export const MAX_OPTIONS = 1_000;

/** A longer option is known by so many characters at its start. */
const MAX_OPTION_CHARACTERS = 64;

/** What one evaluation has chosen by a secret. */
export interface Choice {
  readonly secret: string;
  /** The options that are not tiny, in lower case. */
  readonly options: readonly string[];
  readonly hasUnlisted: boolean;
  /** The texts of the value that the evaluation has given, or null if that is a part of a request. */
  readonly result: readonly string[] | null;
}

/** A shorter option is a tiny secret, which is hidden by its shape (tiny-results.ts). */
export function isListable(text: string): boolean {
  return text.length >= MIN_CHARACTERS - 1 && runsIn(text).length > 0;
}

function startOf(text: string): string {
  return text.slice(0, MAX_OPTION_CHARACTERS).replace(/\p{Cs}$/u, '');
}

/** Returns the entries of the earlier options, and of the turn's choices. */
export function optionEntries(
  earlier: readonly NamedValue[],
  choices: readonly Choice[],
): readonly NamedValue[] {
  const entries = new Map(earlier.filter(isOption).map((each) => [each[0], each]));
  for (const { secret, options, hasUnlisted, result } of choices) {
    const isHeld = result?.some((text) => options.includes(text)) === true;
    const own = options.map((text) => (isHeld ? HELD_OPTION : OPTION) + JSON.stringify(startOf(text)));
    for (const entry of hasUnlisted ? [...own, ANY_OPTION] : own) {
      const key = entries.has(entry) || entries.size < MAX_OPTIONS ? entry : ANY_OPTION;
      if (!entries.has(key)) entries.set(key, [key, secret]);
    }
  }
  return [...entries.values()];
}

function isOption([entry]: NamedValue): boolean {
  return entry.startsWith(OPTION);
}

const optionsOfLists = new WeakMap<readonly NamedValue[], Options | null>();

export function optionsIn(list: readonly NamedValue[]): Options | null {
  return getOrAdd(optionsOfLists, list, () => optionsOf(list.filter(isOption)));
}

function optionsOf(entries: readonly NamedValue[]): Options | null {
  return entries[0] === undefined ? null : new Options(entries[0][1], entries);
}

/** A variable that holds an option hides that value wherever it stands. The other options must then be hidden there too. */
export function addHeldOptions(values: SensitiveValues, list: readonly NamedValue[]): void {
  const entries = list.filter(([entry]) => entry.startsWith(HELD_OPTION));
  const options = entries.some(([entry]) => values.get(textOf(entry)) !== undefined) && optionsOf(entries);
  if (options) values.addOptions(options);
}

function textOf(entry: string): string {
  return JSON.parse(entry.slice(entry.indexOf('"'))) as string;
}

export class Options implements UnknownValues {
  readonly name: string;
  readonly #search = new SensitiveValues();
  readonly #hasUnlisted: boolean;

  constructor(name: string, entries: readonly NamedValue[]) {
    this.name = name;
    this.#hasUnlisted = entries.some(([entry]) => entry === ANY_OPTION);
    this.#search.addQuoted(
      entries.flatMap(([entry, secret]): NamedValue[] => {
        if (entry === ANY_OPTION) return [];
        const text = textOf(entry);
        // An id has a short number by chance.
        const isNumber = text.length <= MAX_SHORT_CHARACTERS && !/\p{L}/u.test(text);
        return [isNumber ? [text, secret, { key: '\0' }] : listed(text, secret)];
      }),
    );
  }

  /** Whether the lower-case text is one of the listed options. */
  has(text: string): boolean {
    return this.#search.get(startOf(text)) !== undefined;
  }

  /** Whether the lower-case text has an option beside other characters. */
  isQuotedIn(text: string): boolean {
    return !this.#mayBe(text) && this.spansIn(text).length > 0;
  }

  readonly spansIn = (text: string): readonly Span[] => {
    if (this.#hasUnlisted) return text === '' ? [] : [[0, text.length]];
    // The end of a long option is not known.
    return this.#search
      .spansIn(text)
      .map(([from, to]) => [from, to - from < MAX_OPTION_CHARACTERS - 1 ? to : text.length]);
  };

  /** Returns the keys under which the value has an option, as a scalar or as a key. A value outside any object has the key null. */
  keysOfCopiesIn(value: Value, hidden: ReadonlySet<string>): ReadonlySet<string | null> {
    const keys = new Set<string | null>();
    const visit = (node: Value, key: string | null): void => {
      if (Array.isArray(node)) for (const item of node as readonly Value[]) visit(item, key);
      else if (isContext(node))
        for (const [name, inner] of Object.entries(node)) {
          if (this.has(name.toLowerCase())) keys.add(key);
          if (!hidden.has(name)) visit(inner, name);
        }
      else if (node !== null && this.#mayBe(searchableText(node))) keys.add(key);
    };
    visit(value, null);
    return keys;
  }

  #mayBe(text: string): boolean {
    return this.has(text) || (this.#hasUnlisted && !/\s/.test(text));
  }
}

/**
 * `if salary > 50000 then "high" else "low"` makes a secret of a value that other data may have too. Hiding only that value would
 * tell the choice, as in the plans "low" and [withheld]. So the snapshot lists all the options.
 *
 * They are looked for in answers, whose texts with an option become secrets (outside-quotations.ts). Other data shows the options
 * of a choice until one of them is a secret, and then shows none.
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import type { Span } from '../cut-values.ts';
import type { UnknownValues } from '../lookalikes.ts';
import { SensitiveValues } from '../sensitive-values.ts';
import { listed, MAX_SHORT_CHARACTERS } from '../short-fields.ts';

/** No text matches a listed value that begins so, because texts are searched in lower case. */
const OPTION = 'OPTION:';

/** This entry stands for options that are not listed, so any value of an answer may be one. */
export const ANY_OPTION = `${OPTION}ANY`;

/** Every turn parses and indexes the list, so more options than this are not listed. */
export const MAX_OPTIONS = 300;

/** A longer option is known by so many characters at its start. */
const MAX_OPTION_CHARACTERS = 64;

export interface ChosenOption {
  /** The text is in lower case. It is null if there are options that were not collected. */
  readonly text: string | null;
  readonly secret: string;
  readonly processId: string;
  readonly elementId: string;
  /** All views hide the option from now on, because the hiding of the chosen value would otherwise differ by the choice. */
  readonly isHidden: boolean;
  readonly origin: 'constant' | 'calculation' | 'data';
}

/** The options of one element are hidden together. An option without an element is always hidden. */
type Entry = readonly [text: string, elementId: string | null, isConstant: boolean];

export function entryOf({ text, elementId, isHidden, origin }: ChosenOption): string {
  if (text === null) return ANY_OPTION;
  const entry: Entry = [startOf(text), isHidden ? null : elementId, origin === 'constant'];
  return OPTION + JSON.stringify(entry);
}

function parsed(entry: string): Entry {
  return JSON.parse(entry.slice(OPTION.length)) as Entry;
}

/** Returns the text of an entry, or null if it is a constant of the model or has none. */
export function dataIn(entry: string): string | null {
  if (entry === ANY_OPTION) return null;
  const [text, , isConstant] = parsed(entry);
  return isConstant ? null : text;
}

function startOf(text: string): string {
  return text.slice(0, MAX_OPTION_CHARACTERS).replace(/\p{Cs}$/u, '');
}

export function isOption([entry]: NamedValue): boolean {
  return entry.startsWith(OPTION);
}

const optionsOfLists = new WeakMap<readonly NamedValue[], Options | null>();

export function optionsIn(list: readonly NamedValue[]): Options | null {
  return getOrAdd(optionsOfLists, list, () => {
    const entries = list.filter(isOption);
    if (entries[0] === undefined) return null;
    const known = entries.filter(([entry]) => entry !== ANY_OPTION);
    return new Options(
      entries[0][1],
      known.map(([entry]) => parsed(entry)),
      known.length < entries.length,
    );
  });
}

export class Options implements UnknownValues {
  readonly name: string;
  readonly hasUnlisted: boolean;
  readonly #entries: readonly Entry[];
  readonly #search = new SensitiveValues();

  constructor(name: string, entries: readonly Entry[], hasUnlisted: boolean) {
    this.name = name;
    this.hasUnlisted = hasUnlisted;
    this.#entries = entries;
    this.#search.addQuoted(entries.map(([text]) => this.#asValue(text)));
  }

  /** Returns the value by which the lower-case text is hidden, if it is one of the listed options. */
  get(text: string): NamedValue | undefined {
    return this.#search.get(startOf(text));
  }

  isListedIn(text: string): boolean {
    return this.#search.quotedIn(text).length > 0;
  }

  readonly spansIn = (text: string): readonly Span[] => {
    if (this.hasUnlisted) return text === '' ? [] : [[0, text.length]];
    // The end of a long option is not known.
    return this.#search
      .spansIn(text)
      .map(([from, to]) => [from, to - from < MAX_OPTION_CHARACTERS - 1 ? to : text.length]);
  };

  /** Makes the values hide all the options of each choice of which they have one. */
  addTo(values: SensitiveValues): void {
    const held = this.#entries.filter(([text]) => values.get(text) !== undefined);
    const elementIds = new Set([null, ...held.map(([, elementId]) => elementId)]);
    const hidden = this.#entries.filter(([, elementId]) => elementIds.has(elementId));
    if (hidden.length > 0) values.addOptions(new Options(this.name, hidden, false));
  }

  /** An id has a short number by chance, so that counts only as a word of its own. */
  #asValue(text: string): NamedValue {
    const isNumber = text.length <= MAX_SHORT_CHARACTERS && !/\p{L}/u.test(text);
    return isNumber ? [text, this.name, { key: '#' }] : listed(text, this.name);
  }
}

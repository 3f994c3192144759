/**
 * `if salary > 50000 then "high" else "low"` makes a secret of a value that other data may have too. Hiding only that value would
 * tell the choice, as in the plans "low" and [withheld]. So the snapshot lists all the options for as long as the instance exists.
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
type Entry = readonly [text: string, elementId: string | null];

export function entryOf({ text, elementId, isHidden }: ChosenOption): string {
  return text === null ? ANY_OPTION : written([startOf(text), isHidden ? null : elementId]);
}

function written(entry: Entry): string {
  return OPTION + JSON.stringify(entry);
}

function parsed(entry: string): Entry {
  return JSON.parse(entry.slice(OPTION.length)) as Entry;
}

/** Once one option of an element is a secret, all are marked as hidden. They must stay hidden after that secret is cleared. */
export function withHiddenMarks(
  entries: readonly NamedValue[],
  values: () => SensitiveValues,
): readonly NamedValue[] {
  const hidden = optionsIn(entries)?.elementIdsIn(values());
  return entries.map(([entry, name]) => {
    const [text, elementId] = entry === ANY_OPTION ? ['', null] : parsed(entry);
    return [elementId !== null && hidden?.has(elementId) === true ? written([text, null]) : entry, name];
  });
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

  /** Returns the elements that have an option among the sensitive values. */
  elementIdsIn(values: SensitiveValues): ReadonlySet<string | null> {
    return new Set(this.#entries.flatMap(([text, id]) => (values.get(text) === undefined ? [] : [id])));
  }

  /** Makes the values hide all the options of those elements. */
  addTo(values: SensitiveValues): void {
    const elementIds = new Set([null, ...this.elementIdsIn(values)]);
    const hidden = this.#entries.filter(([, elementId]) => elementIds.has(elementId));
    if (hidden.length > 0) values.addOptions(new Options(this.name, hidden, false));
  }

  /** An id has a short number by chance, so that counts only as a word of its own. */
  #asValue(text: string): NamedValue {
    const isNumber = text.length <= MAX_SHORT_CHARACTERS && !/\p{L}/u.test(text);
    return isNumber ? [text, this.name, { key: '#' }] : listed(text, this.name);
  }
}

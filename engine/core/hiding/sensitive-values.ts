/**
 * Finds the values of an instance's sensitive variables in other data, and takes them out. It applies the rule of the
 * history (audit.ts) to data that is stored in full, such as a task's body or a worker's error message.
 *
 * A view hides every occurrence of a value that a variable holds, because that ends with the variable. Whatever is stored, or
 * outlasts the variable, hides only quotations (short-fields.ts, ordinary-data.ts). In what is said about a request, every
 * occurrence of a value that the request has held is one (intake/request-values.ts).
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { knownMemorySize } from '../../../definitions/data/values/memory-size.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, Temporal, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { withOffsets, ZONED_DATE_TIME, zonesIn } from '../../../definitions/feel/temporal/offsets.ts';
import { REDACTED_VALUES } from '../../../definitions/model/messaging.ts';
import { REDACTED, Redactions } from '../messages/redactions.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { cutValuesIn, mayBeCut, type Span } from './cut-values.ts';
import { withoutSpans, WITHHELD_TEXT } from './hidden-spans.ts';
import type { UnknownValues } from './lookalikes.ts';
import { isShort, MAX_SHORT_CHARACTERS, QuotingText, runsIn, shortValue } from './short-fields.ts';
import { MIN_CHARACTERS } from './text-search.ts';
import { ValueTable, type Form } from './value-table.ts';

/** If an instance holds more sensitive values than this, views withhold its free text completely. */
export const MAX_SEARCHED = 100;

/** This quoted value stands for more than could be listed, so any text may quote it. Real values are in lower case. */
export const UNLISTED = 'UNLISTED';

/** A document that does not fit into that list is recognised by so many characters at its start. */
export const PREFIX_CHARACTERS = 4_096;

/** A key such as an account's number or an e-mail address is no field's name, but a value of its object. A date is too common. */
export const DATA_KEY =
  /^(?!\d{4}-\d\d(?:-\d\d)?$).*?\p{Nd}(?:[^\p{L}\p{Nd}]{0,3}\p{Nd}){5}|[^\s@]@[\p{L}\p{Nd}]/su;

type Purpose = 'view' | 'store';

interface Ordinary {
  /** Returns a collected value as it must be searched for in a stored text, or null if it is no secret. */
  narrow(value: NamedValue): NamedValue | null;
  /** Whether the value is only a repeated input, which is not searched for at all. */
  isEcho(value: NamedValue): boolean;
}

const NOTHING_ORDINARY: Ordinary = { narrow: (value) => value, isEcho: () => false };

interface Options {
  readonly ordinary?: Ordinary;
  /** Values under `MIN_CHARACTERS` are collected too, and recognised as words (short-fields.ts). */
  readonly findsShort?: boolean;
  /** The keys that are data are collected too. */
  readonly findsKeys?: boolean;
}

/** A loop's turns see the same large variables and the same list of quoted values, so each of them is indexed only once. */
const tablesOfVariables = new WeakMap<object, Map<string, ValueTable>>();
const tablesOfLists = new WeakMap<readonly NamedValue[], ValueTable>();

export class SensitiveValues {
  readonly #own = new ValueTable();
  /** The collected values. Each table but the first is shared with other turns, and has more than `MAX_SEARCHED` values. */
  readonly #held = new Set([this.#own]);
  readonly #quoted: ValueTable[] = [];
  readonly #redactions = new Redactions();
  readonly #ordinary: Ordinary;
  readonly #unknown: UnknownValues[] = [];
  readonly #findsKeys: boolean;
  #unlisted: NamedValue | undefined;
  #options: UnknownValues | undefined;
  readonly findsShort: boolean;

  constructor({ ordinary = NOTHING_ORDINARY, findsShort = false, findsKeys = findsShort }: Options = {}) {
    this.#findsKeys = findsKeys;
    this.#ordinary = ordinary;
    this.findsShort = findsShort;
  }

  get isEmpty(): boolean {
    return this.#own.byText.size === 0 && this.#held.size === 1 && this.#quoted.length === 0;
  }

  get hasUnlisted(): boolean {
    return this.#unlisted !== undefined;
  }

  /** Returns the collected values that `known` lacks, or has only as a short field. */
  collected(known = new SensitiveValues()): readonly NamedValue[] {
    const isNew = ([text, , field]: NamedValue): boolean => {
      const other = known.get(text);
      return other === undefined || (field === undefined && other[2] !== undefined);
    };
    const tables = [...this.#held].filter((table) => !known.#held.has(table));
    return tables.flatMap(({ byText }) => [...byText.values()].filter(isNew));
  }

  /** Looks up a value by its lower-case text. */
  get(text: string): NamedValue | undefined {
    return [...this.#held, ...this.#quoted].find(({ byText }) => byText.has(text))?.byText.get(text);
  }

  /** Whether the lower-case text is a value that is recognised anywhere, and not only as a word of its own. */
  hasWhole(text: string): boolean {
    const found = this.get(text);
    return found !== undefined && found[2] === undefined;
  }

  /** Adds values that no variable at hand holds. They do not count for `MAX_SEARCHED`. */
  addQuoted(values: readonly NamedValue[]): void {
    if (values[0]?.[0] === UNLISTED) this.#unlisted = values[0];
    if (values.length > 0) this.#quoted.push(getOrAdd(tablesOfLists, values, () => new ValueTable(values)));
  }

  /** Makes `hide`, `hideIn` and `spansIn` cover these places too. */
  addUnknown(unknown: UnknownValues): void {
    this.#unknown.push(unknown);
  }

  /** Hides these places too. `mask` gives them all one name, which does not tell the option that is among the values. */
  addOptions(options: UnknownValues): void {
    this.addUnknown((this.#options = options));
  }

  hasOptionIn(text: string): boolean {
    return this.#options?.spansIn(text)[0] !== undefined;
  }

  /** Collects all scalar values inside properties that have one of the names, at any depth. */
  collect(value: Value, names: ReadonlySet<string>, under: string | null = null): void {
    this.#collect(value, names, under, null);
  }

  /** Does the same as `collect`, without walking a large variable again. */
  collectVariables(variables: Context, names: ReadonlySet<string>): void {
    if (names.size === 0) return;
    for (const [name, value] of Object.entries(variables)) {
      const under = names.has(name) ? name : null;
      if (knownMemorySize(value) === 0 || name === REDACTED_VALUES) {
        this.collect(value, names, under);
        continue;
      }
      const tables = getOrAdd(tablesOfVariables, value as object, () => new Map<string, ValueTable>());
      const table = getOrAdd(tables, JSON.stringify([this.findsShort, under, ...names]), () => {
        const inner = new SensitiveValues({ findsShort: this.findsShort });
        inner.collect(value, names, under);
        return inner.#own;
      });
      if (table.byText.size > MAX_SEARCHED) this.#held.add(table);
      else for (const each of table.byText.values()) this.#own.add(each);
    }
  }

  /** @param field the value's key inside a sensitive object, or null if the value is sensitive by itself */
  #collect(value: Value, names: ReadonlySet<string>, under: string | null, field: string | null): void {
    if (Array.isArray(value)) {
      for (const item of value as readonly Value[]) this.#collect(item, names, under, field);
    } else if (isContext(value)) {
      if (under === REDACTED_VALUES) this.#redactions.add(value);
      const hasDataKeys = this.#findsKeys && under !== null && under !== REDACTED_VALUES;
      for (const [key, inner] of Object.entries(value)) {
        if (hasDataKeys && DATA_KEY.test(key)) this.#collect(key, names, under, 'key');
        if (names.has(key) || under === REDACTED_VALUES) this.#collect(inner, names, under ?? key, null);
        else this.#collect(inner, names, under, key);
      }
    } else if (under !== null) {
      // A time in a zone may have left the instance with its offset.
      if (zonesIn(value) === ZONED_DATE_TIME) this.#collect(withOffsets(value), names, under, field);
      const text = searchableText(value);
      if (text.length < MIN_CHARACTERS) {
        if (this.findsShort && runsIn(text).length > 0) this.#own.add(shortValue(text, under, field));
        return;
      }
      const isShortField = field !== null && text.length <= MAX_SHORT_CHARACTERS;
      this.#own.add(isShortField ? [text, under, { key: field.toLowerCase() }] : [text, under]);
    }
  }

  /**
   * Replaces each property with one of the names, and each part that holds a sensitive value, by `{withheld: <variable>}`. A
   * field that a redactor hides becomes `[REDACTED]`. Returns the same object if nothing is masked.
   * @param name the variable that holds the value
   */
  mask(value: Value, names: ReadonlySet<string>, name?: string): Value {
    return this.#masked(this.#redactions.applied(value, name), names, 'view');
  }

  /** Does the same as `mask`, for a value that is about to be stored. */
  hideIn(value: Value, names: ReadonlySet<string>): Value {
    return this.#masked(this.#redactions.applied(value), names, 'store');
  }

  #masked(value: Value, names: ReadonlySet<string>, purpose: Purpose): Value {
    if (this.isEmpty && names.size === 0) return value;
    if (Array.isArray(value)) {
      const items = value as readonly Value[];
      const masked = items.map((item) => this.#masked(item, names, purpose));
      return masked.some((item, index) => item !== items[index]) ? masked : items;
    }
    // A report hides the words of a sensitive boolean, and so the boolean itself.
    const isWord = typeof value === 'boolean' && this.findsShort && purpose === 'store';
    const texts = isContext(value) ? Object.keys(value) : [isWord ? String(value) : searchableText(value)];
    const found = this.#findAny(texts, purpose);
    if (found !== null) return found === REDACTED_VALUES ? REDACTED : { withheld: found };
    if (!isContext(value)) return value;
    const entries = Object.entries(value).map(
      ([key, inner]) =>
        [key, names.has(key) ? { withheld: key } : this.#masked(inner, names, purpose)] as const,
    );
    return entries.some(([key, inner]) => inner !== value[key]) ? Object.fromEntries(entries) : value;
  }

  /** Hides the sensitive values in a text that a view shows. */
  redact(text: string): string {
    return this.#isCrowded() ? WITHHELD_TEXT : withoutSpans(text, this.spansIn(text, 'view'));
  }

  /** Replaces each quotation in a text that is about to be stored with `[withheld]`, however many values there are. */
  hide(text: string): string {
    return withoutSpans(text, this.spansIn(text));
  }

  /** Finds the sensitive values in the text, including fragments that truncation has left. */
  spansIn(text: string, purpose: Purpose = 'store'): readonly Span[] {
    if (this.#unlistedIn(text).length > 0) return [[0, text.length]];
    // A text may be searched again, and a word inside a placeholder is no secret.
    const lower = text.toLowerCase().replaceAll(WITHHELD_TEXT, '\0'.repeat(WITHHELD_TEXT.length));
    const found = this.#quotedInOne(lower, purpose);
    const fragmented = mayBeCut(lower) ? this.#wanted((table) => table.fragmented, purpose) : [];
    const cut = cutValuesIn(
      lower,
      fragmented.flatMap(([form, , field]) => (field === undefined ? form : [])),
      MIN_CHARACTERS,
    );
    const spans = [...cut, ...this.#unknown.flatMap((each) => each.spansIn(lower))];
    if (found.length + spans.length === 0) return [];
    // Lower-casing changes the length of a few letters. The match positions would then be wrong, so everything is withheld.
    if (lower.length !== text.length) return [[0, text.length]];
    const isHidden = new Uint8Array(text.length + 1);
    for (const [from, to] of spans) isHidden.fill(1, from, to);
    const quoting = new QuotingText(lower);
    for (const secret of found) {
      const [{ length }] = secret;
      // The end of a document is not known from its prefix, which may be escaped, or have lost half of a surrogate pair.
      const mayGoOn = length >= PREFIX_CHARACTERS - 1;
      for (const at of quoting.positionsOf(secret)) isHidden.fill(1, at, mayGoOn ? text.length : at + length);
    }
    const joined: Span[] = [];
    let from = isHidden.indexOf(1);
    while (from !== -1) {
      const to = isHidden.indexOf(0, from);
      joined.push([from, to]);
      from = isHidden.indexOf(1, to);
    }
    return joined;
  }

  /** Returns the values that occur anywhere in a lower-case text, each as it is written there. Short values are left out, because most texts contain one by chance. */
  foundIn(text: string): readonly NamedValue[] {
    return this.#wanted((table) => table.formsIn(text), 'store').filter((value) => !isShort(value));
  }

  /** Returns the values that lower-case texts quote, each as it is written there. The texts are joined by NUL. */
  quotedIn(joined: string): readonly NamedValue[] {
    const found = this.#wanted((table) => table.formsIn(joined), 'store');
    const quoted = new ValueTable(found.filter(([, , field]) => field === undefined));
    // A short field is judged by the one text in which it stands.
    if (found.some(([, , field]) => field !== undefined))
      for (const text of new Set(joined.split('\0')))
        for (const value of this.#quotedInOne(text, 'store')) quoted.add(value);
    return [...quoted.byText.values(), ...this.#unlistedIn(joined)];
  }

  #unlistedIn(text: string): readonly NamedValue[] {
    return this.#unlisted === undefined || text.length < MIN_CHARACTERS ? [] : [this.#unlisted];
  }

  /** Whether the variable's value is, as a whole, a sensitive one or a text with an option, or has a field that a redactor hides. */
  has(value: Value, name: string): boolean {
    const found = this.get(searchableText(value));
    const isSecret = found !== undefined && !isShort(found) && !this.#ordinary.isEcho(found);
    return (
      isSecret || this.hasOptionIn(searchableText(value)) || this.#redactions.applied(value, name) !== value
    );
  }

  #isCrowded(): boolean {
    return this.#held.size > 1 || this.#own.byText.size > MAX_SEARCHED;
  }

  #quotedInOne(text: string, purpose: Purpose): readonly NamedValue[] {
    if (text === '') return [];
    const found = this.#wanted((table) => table.formsIn(text), purpose);
    const quoting = new QuotingText(text);
    return found.filter((value) => value[2] === undefined || quoting.has(value));
  }

  /** Picks forms from all tables, and returns them as the values to search for. */
  #wanted(pick: (table: ValueTable) => readonly Form[], purpose: Purpose): readonly NamedValue[] {
    const wanted: NamedValue[] = [];
    const add = (written: string, [, name, field]: NamedValue): void => {
      wanted.push(field === undefined ? [written, name] : [written, name, field]);
    };
    for (const table of this.#held) {
      for (const [written, value] of pick(table)) {
        if (this.#ordinary.isEcho(value)) continue;
        const narrowed = purpose === 'store' || isShort(value) ? this.#ordinary.narrow(value) : value;
        if (purpose === 'view' && !this.#isCrowded() && !isShort(value)) wanted.push([written, value[1]]);
        else if (narrowed !== null) add(written, narrowed);
      }
    }
    for (const table of this.#quoted) for (const [written, value] of pick(table)) add(written, value);
    return wanted;
  }

  #findAny(texts: readonly string[], purpose: Purpose): string | null {
    for (const text of texts.map((each) => each.toLowerCase())) {
      if (this.#options !== undefined && this.hasOptionIn(text)) return this.#options.name;
      const found = this.#quotedInOne(text, purpose);
      const best = found.find(([form]) => form === text) ?? found[0] ?? this.#unlistedIn(text)[0];
      if (best !== undefined) return best[1];
      const unknown = this.#unknown.find((each) => each.spansIn(text).length > 0);
      if (unknown !== undefined) return unknown.name;
    }
    return null;
  }
}

/** Returns a scalar as a lower-case string for comparison, or an empty string if the value is not distinctive, such as a boolean. */
export function searchableText(value: Value): string {
  if (typeof value === 'string') return value.toLowerCase();
  if (value instanceof Temporal) return value.text.toLowerCase();
  return isFeelNumber(value) ? String(value) : '';
}

/**
 * Finds the values of an instance's sensitive variables in other data, and takes them out. It applies the rule of the
 * history (audit.ts) to data that is stored in full, such as a task's body or a worker's error message.
 */
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, Temporal, type Value } from '../../../definitions/data/values/value.ts';
import { REDACTED_VALUES } from '../../../definitions/model/messaging.ts';
import { REDACTED, Redactions } from '../messages/redactions.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { cutValuesIn, type Span } from './cut-values.ts';
import { withoutSpans, WITHHELD_TEXT } from './hidden-spans.ts';
import { MIN_CHARACTERS, TextSearch } from './text-search.ts';

/** If an instance holds more sensitive values than this, views withhold its free text completely. */
export const MAX_SEARCHED = 100;
/** Fragments are looked for value by value, so only those of this many values are. */
const MAX_FRAGMENTED = 1_000;

interface SearchIndex {
  /** The index was built for this many values. */
  readonly size: number;
  /** Maps each way in which a value may be written to the name of its variable. */
  readonly forms: ReadonlyMap<string, string>;
  readonly search: TextSearch;
  readonly fragmented: readonly string[];
}

export class SensitiveValues {
  /** Maps each sensitive value, as a lower-case string, to the name of its variable. */
  readonly #names = new Map<string, string>();
  readonly #redactions = new Redactions();
  #quotedCount = 0;
  #index: SearchIndex | null = null;

  get all(): ReadonlyMap<string, string> {
    return this.#names;
  }

  /** Adds values that no variable at hand holds. They do not count for `MAX_SEARCHED`. */
  addQuoted(values: Iterable<NamedValue>): void {
    const { size } = this.#names;
    for (const [text, name] of values) if (!this.#names.has(text)) this.#names.set(text, name);
    this.#quotedCount += this.#names.size - size;
  }

  /** Collects all scalar values inside properties that have one of the names, at any depth. */
  collect(value: Value, names: ReadonlySet<string>, under: string | null = null): void {
    if (Array.isArray(value)) {
      for (const item of value as readonly Value[]) this.collect(item, names, under);
    } else if (isContext(value)) {
      if (under === REDACTED_VALUES) this.#redactions.add(value);
      for (const [key, inner] of Object.entries(value))
        this.collect(inner, names, under ?? (names.has(key) ? key : null));
    } else if (under !== null) {
      const text = searchableText(value);
      if (text.length >= MIN_CHARACTERS) this.#names.set(text, under);
    }
  }

  /**
   * Replaces each property with one of the names, and each part that holds a sensitive value, by `{withheld: <variable>}`. A
   * field that a redactor hides becomes `[REDACTED]`. Returns the same object if nothing is masked.
   * @param name the variable that holds the value
   */
  mask(value: Value, names: ReadonlySet<string>, name?: string): Value {
    return this.#masked(this.#redactions.applied(value, name), names);
  }

  #masked(value: Value, names: ReadonlySet<string>): Value {
    if (this.#names.size === 0 && names.size === 0) return value;
    if (Array.isArray(value)) {
      const items = value as readonly Value[];
      const masked = items.map((item) => this.#masked(item, names));
      return masked.some((item, index) => item !== items[index]) ? masked : items;
    }
    const found = isContext(value)
      ? this.#findAny(Object.keys(value))
      : this.#findAny([searchableText(value)]);
    if (found !== null) return found === REDACTED_VALUES ? REDACTED : { withheld: found };
    if (!isContext(value)) return value;
    const entries = Object.entries(value).map(
      ([key, inner]) => [key, names.has(key) ? { withheld: key } : this.#masked(inner, names)] as const,
    );
    return entries.some(([key, inner]) => inner !== value[key]) ? Object.fromEntries(entries) : value;
  }

  /** Hides the sensitive values in a text that a view shows. */
  redact(text: string): string {
    return this.#names.size - this.#quotedCount > MAX_SEARCHED ? WITHHELD_TEXT : this.hide(text);
  }

  /** Replaces each sensitive value in the text with `[withheld]`, however many values there are. */
  hide(text: string): string {
    return withoutSpans(text, this.spansIn(text));
  }

  /** Finds the sensitive values in the text, including fragments that truncation has left. */
  spansIn(text: string): readonly Span[] {
    const lower = text.toLowerCase();
    const { search, fragmented } = this.#indexed();
    const found = search.foundIn(lower);
    const cut = cutValuesIn(lower, fragmented, MIN_CHARACTERS);
    if (found.length + cut.length === 0) return [];
    // Lower-casing changes the length of a few letters. The match positions would then be wrong, so everything is withheld.
    if (lower.length !== text.length) return [[0, text.length]];
    const isHidden = new Uint8Array(text.length + 1);
    for (const [from, to] of cut) isHidden.fill(1, from, to);
    for (const secret of found) {
      for (let at = lower.indexOf(secret); at !== -1; at = lower.indexOf(secret, at + secret.length))
        isHidden.fill(1, at, at + secret.length);
    }
    const spans: Span[] = [];
    let from = isHidden.indexOf(1);
    while (from !== -1) {
      const to = isHidden.indexOf(0, from);
      spans.push([from, to]);
      from = isHidden.indexOf(1, to);
    }
    return spans;
  }

  /** Returns the values that occur in a lower-case text, each as it is written there. */
  quotedIn(text: string): readonly NamedValue[] {
    const { search, forms } = this.#indexed();
    return search.foundIn(text).map((form) => [form, forms.get(form) ?? '']);
  }

  #indexed(): SearchIndex {
    const { size } = this.#names;
    if (this.#index?.size === size) return this.#index;
    const forms = new Map<string, string>();
    // A message that quotes a value escapes its quotes and line breaks.
    for (const [text, name] of this.#names)
      forms.set(text, name).set(JSON.stringify(text).slice(1, -1), name);
    const fragmented = [...forms.keys()].slice(0, MAX_FRAGMENTED);
    return (this.#index = { size, forms, fragmented, search: new TextSearch(forms.keys()) });
  }

  /** Whether the variable's value is, as a whole, a sensitive one, or has a field that a redactor hides. */
  has(value: Value, name: string): boolean {
    return this.#names.has(searchableText(value)) || this.#redactions.applied(value, name) !== value;
  }

  #findAny(texts: readonly string[]): string | null {
    for (const text of texts.map((each) => each.toLowerCase())) {
      const name = this.#names.get(text) ?? this.quotedIn(text)[0]?.[1];
      if (name !== undefined) return name;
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

/**
 * Finds the values of an instance's sensitive variables in other data, and takes them out. It applies the rule of the
 * history (audit.ts) to data that is stored in full, such as a task's body or a worker's error message.
 */
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, Temporal, type Value } from '../../../definitions/data/values/value.ts';
import { REDACTED_VALUES } from '../../../definitions/model/messaging.ts';
import { REDACTED, Redactions } from '../messages/redactions.ts';
import { cutValuesIn } from './cut-values.ts';

/** A shorter sensitive value is not searched for, because it would match too many unrelated strings. */
const MIN_CHARACTERS = 4;
/** With more sensitive values than this, data is checked only for exact matches, and free text is withheld completely. */
export const MAX_SEARCHED = 100;

const WITHHELD_TEXT = '[withheld]';

export class SensitiveValues {
  /** Maps each sensitive value, as a lower-case string, to the name of its variable. */
  readonly #names = new Map<string, string>();
  readonly #redactions = new Redactions();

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

  /** Replaces each sensitive value in the string with `[withheld]`, including fragments that truncation has left. */
  redact(text: string): string {
    if (this.#names.size > MAX_SEARCHED) return WITHHELD_TEXT;
    const lower = text.toLowerCase();
    // A message that quotes a value escapes its quotes and line breaks.
    const secrets = [
      ...new Set([...this.#names.keys()].flatMap((each) => [each, JSON.stringify(each).slice(1, -1)])),
    ];
    const found = secrets.filter((secret) => lower.includes(secret));
    const cut = cutValuesIn(lower, secrets, MIN_CHARACTERS);
    if (found.length + cut.length === 0) return text;
    // Lower-casing changes the length of a few letters. The match positions would then be wrong, so everything is withheld.
    if (lower.length !== text.length) return WITHHELD_TEXT;
    const isHidden = new Uint8Array(text.length);
    for (const [from, to] of cut) isHidden.fill(1, from, to);
    for (const secret of found) {
      for (let at = lower.indexOf(secret); at !== -1; at = lower.indexOf(secret, at + secret.length))
        isHidden.fill(1, at, at + secret.length);
    }
    let shown = '';
    for (let at = 0; at < text.length; at += 1) {
      if (isHidden[at] === 0) shown += text.charAt(at);
      else if (isHidden[at - 1] !== 1) shown += WITHHELD_TEXT;
    }
    return shown;
  }

  /** Whether the variable's value is, as a whole, a sensitive one, or has a field that a redactor hides. */
  has(value: Value, name: string): boolean {
    return this.#names.has(searchableText(value)) || this.#redactions.applied(value, name) !== value;
  }

  #findAny(texts: readonly string[]): string | null {
    for (const text of texts.map((each) => each.toLowerCase())) {
      const equal = this.#names.get(text);
      if (equal !== undefined) return equal;
      if (this.#names.size > MAX_SEARCHED) continue;
      for (const [secret, name] of this.#names) if (text.includes(secret)) return name;
    }
    return null;
  }
}

/** Returns a scalar as a lower-case string for comparison, or an empty string if the value is not distinctive, such as a boolean. */
function searchableText(value: Value): string {
  if (typeof value === 'string') return value.toLowerCase();
  if (value instanceof Temporal) return value.text.toLowerCase();
  return isFeelNumber(value) ? String(value) : '';
}

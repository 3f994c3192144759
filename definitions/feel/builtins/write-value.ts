/**
 * Formats values as FEEL's `string()` does.
 *
 * Inside of lists, contexts and ranges strings have quotes, so that numbers and strings are told apart. A range is written
 * so that `range()` reads it. The standard says nothing of all this.
 */
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { Temporal } from '../../data/values/value.ts';
import { FeelRange, type FeelContext, type FeelValue, type Run } from '../runtime.ts';
import { temporalUnits } from '../temporal-units.ts';
import { fieldsOf } from '../temporal/fields.ts';
import { formatTemporal } from '../temporal/print.ts';
import { isFeelContext, isList, isScalar, propertyOf, type Scalar } from '../value-kind.ts';
import { payForProperties } from './cost.ts';

/** The base cost of formatting any value, in budget units. It takes 230 ns. */
const VALUE_UNITS = 6;
/** The cost factor for the characters of a quoted string, which must be scanned for escapes. */
const QUOTED_CHARACTER_COST = 3;
/** The budget units for escaping one character, which takes 120 ns. */
const ESCAPE_UNITS = 3;
/** The budget units for formatting a date, time or duration, which takes 1.5 µs. */
const PRINT_UNITS = 50;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** Matches most context keys that need no quotes. It is tried first, because the Unicode pattern is slow. */
const ASCII_WORD = /^[A-Za-z_]\w*$/;
const WORD = /^[\p{L}_][\p{L}\p{N}_]*$/u;

/**
 * Formats a value as a string. A string is returned unchanged.
 * @param hasBareKeys writes `{a b:1}`, as Camunda does, and not `{"a b": 1}`
 * @throws if the budget is exceeded
 */
export function writeValue(value: FeelValue, run: Run, hasBareKeys = false): string {
  if (typeof value === 'string') return value;
  const writer = new ValueWriter(run, hasBareKeys);
  writer.write(value);
  return writer.text;
}

/** A list or a context that is being written. */
interface Open {
  readonly values: readonly FeelValue[];
  /** The keys of a context, or null for a list. */
  readonly keys: readonly string[] | null;
  next: number;
}

class ValueWriter {
  readonly #run: Run;
  readonly #hasBareKeys: boolean;
  readonly #open: Open[] = [];
  /** The output so far. Appending is cheap, because JavaScript copies the pieces only once, at the end. */
  text = '';

  constructor(run: Run, hasBareKeys: boolean) {
    this.#hasBareKeys = hasBareKeys;
    this.#run = run;
  }

  /** Writes a value without recursion, because deeply nested lists would overflow the stack. */
  write(value: FeelValue): void {
    this.#begin(value);
    for (let inner = this.#open.at(-1); inner !== undefined; inner = this.#open.at(-1)) {
      const { values, keys, next } = inner;
      if (next === values.length) {
        this.text += keys === null ? ']' : '}';
        this.#open.pop();
        continue;
      }
      if (next > 0) this.text += ', ';
      if (keys !== null) this.text += this.#key(keys[next] ?? '');
      inner.next += 1;
      this.#begin(values[next] ?? null);
    }
  }

  /** Writes a scalar or range completely, or only the opening bracket of a list or context. */
  #begin(value: FeelValue): void {
    this.#run.meter.spend(VALUE_UNITS);
    if (isList(value)) {
      this.text += '[';
      this.#open.push({ values: value, keys: null, next: 0 });
    } else if (value instanceof FeelRange && value.operator !== null) {
      this.text += `(${value.operator} ${this.#end(value.start)})`;
    } else if (value instanceof FeelRange) {
      this.text += `${value.isStartIncluded ? '[' : '('}${this.#end(value.start)}..`;
      this.text += `${this.#end(value.end)}${value.isEndIncluded ? ']' : ')'}`;
    } else if (isFeelContext(value)) {
      this.#beginContext(value);
    } else {
      this.text += this.#scalar(value);
    }
  }

  #beginContext(context: FeelContext): void {
    const keys = Object.keys(context);
    payForProperties(this.#run.meter, keys.length);
    this.text += '{';
    this.#open.push({ values: keys.map((key) => propertyOf(context, key) ?? null), keys, next: 0 });
  }

  #scalar(value: Scalar): string {
    if (value === null) return 'null';
    if (typeof value === 'boolean') return String(value);
    if (typeof value === 'string') return this.#quoted(value);
    if (isFeelNumber(value)) return this.#paid(toText(value));
    if (value instanceof Temporal) return this.#temporal(value);
    return '<function>';
  }

  /** Formats an endpoint of a range. An unbounded side gives an empty string. */
  #end(end: FeelValue): string {
    if (end === null) return '';
    if (end instanceof Temporal) return `@${this.#quoted(this.#temporal(end))}`;
    // Endpoints are comparable values, so they are never lists or contexts.
    return isScalar(end) ? this.#scalar(end) : '';
  }

  #key(key: string): string {
    if (this.#hasBareKeys) return `${this.#paid(key)}:`;
    return `${ASCII_WORD.test(key) || WORD.test(key) ? this.#paid(key) : this.#quoted(key)}: `;
  }

  #paid(text: string): string {
    this.#run.meter.spendCharacters(text.length);
    return text;
  }

  #quoted(text: string): string {
    this.#run.meter.spendCharacters(text.length * QUOTED_CHARACTER_COST);
    this.#run.meter.spend(escapeCount(text) * ESCAPE_UNITS);
    return `"${text.replaceAll(/["\\]/g, '\\$&')}"`;
  }

  /** Writes the value in its normal form, whatever text it was read from. */
  #temporal(temporal: Temporal): string {
    this.#run.meter.spend(temporalUnits(temporal) + PRINT_UNITS);
    return formatTemporal(fieldsOf(temporal));
  }
}

function escapeCount(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit === QUOTE || unit === BACKSLASH) count += 1;
  }
  return count;
}

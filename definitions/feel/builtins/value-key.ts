/**
 * Turns FEEL values into map keys, so that finding an equal value takes one look-up instead of a scan.
 *
 * - Two values have the same key if and only if `=` is true for them (../equality.ts). So the order of a context's entries does
 *   not matter, and times are keyed by their instants.
 * - No key is a prefix of another: a part of variable length starts with its length, or ends with a terminator.
 * - A key is charged as it is built. A value that two lists share counts twice, as it does when copied.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { Temporal } from '../../data/values/value.ts';
import { FeelRange, type FeelContext, type FeelFunction, type FeelValue, type Run } from '../runtime.ts';
import { temporalUnits } from '../temporal-units.ts';
import { pointOf, timeOffset } from '../temporal/date-time.ts';
import { fieldsOf } from '../temporal/fields.ts';
import { NANOS_PER_SECOND, type DateTimeFields, type TimeFields } from '../temporal/shapes.ts';
import { isList, isScalar, propertyOf, type Scalar } from '../value-kind.ts';
import { payForSorting } from './cost.ts';

/** The base cost of building the key of any value, in budget units. It takes 250 ns. */
const UNITS = 8;
/** The budget units for building the key of a date, time or duration, which takes 700 ns. */
const TEMPORAL_UNITS = 20;
/** The budget units for comparing two keys of a context while sorting them. */
const COMPARE_UNITS = 4;

/** Builds map keys for the values of one search. A function equals only itself, so functions are numbered as they appear. */
export class ValueKeys {
  readonly #run: Run;
  readonly #functions = new Map<FeelFunction, number>();

  constructor(run: Run) {
    this.#run = run;
  }

  /** Returns a key that exactly the equal values share. It throws if the budget is exceeded. */
  keyOf(value: FeelValue): string | number {
    // Most values are plain numbers, which serve as their own keys.
    if (typeof value !== 'number') return this.#walk(value);
    this.#run.meter.spend(UNITS);
    return value;
  }

  /** Builds the key without recursion, because deeply nested lists would overflow the stack. */
  #walk(value: FeelValue): string {
    const open = [[value].values()];
    let key = '';
    for (let inner = open.at(-1); inner !== undefined; inner = open.at(-1)) {
      const { value: item, done } = inner.next();
      if (done === true) {
        open.pop();
        continue;
      }
      this.#run.meter.spend(UNITS);
      if (isList(item)) {
        key += `L${item.length}:`;
        open.push(item.values());
      } else if (item instanceof FeelRange) {
        key += `R${item.operator ?? ''}${item.isStartIncluded ? '[' : '('}${item.isEndIncluded ? ']' : ')'}`;
        open.push([item.start, item.end].values());
      } else if (isScalar(item)) {
        key += this.#scalar(item);
      } else {
        const names = Object.keys(item).sort();
        payForSorting(this.#run.meter, names.length, COMPARE_UNITS);
        key += `C${names.length}:`;
        open.push(entriesOf(item, names).values());
      }
    }
    return key;
  }

  #scalar(value: Scalar): string {
    if (value === null) return 'n';
    if (typeof value === 'boolean') return value ? 't' : 'f';
    if (typeof value === 'string') {
      this.#run.meter.spendCharacters(value.length);
      return `s${value.length}:${value}`;
    }
    // Equal numbers have the same representation, so their strings are equal too.
    if (isFeelNumber(value)) return `N${value.toString()};`;
    return value instanceof Temporal ? this.#temporal(value) : `F${this.#functionNumber(value)};`;
  }

  #functionNumber(fn: FeelFunction): number {
    return getOrAdd(this.#functions, fn, () => this.#functions.size);
  }

  #temporal(temporal: Temporal): string {
    this.#run.meter.spend(temporalUnits(temporal) + TEMPORAL_UNITS);
    const fields = fieldsOf(temporal);
    switch (fields.kind) {
      case 'date':
        return `d${fields.day};`;
      case 'time':
        return timeKey(fields, this.#run.meter.nowMs);
      case 'date-time':
        return dateTimeKey(fields);
      case 'days-time-duration':
        return `P${fields.nanos};`;
      case 'years-months-duration':
        return `M${fields.months};`;
    }
  }
}

/** Flattens a context into a list of alternating names and values. */
function entriesOf(context: FeelContext, names: readonly string[]): readonly FeelValue[] {
  return names.flatMap((name): FeelValue[] => [name, propertyOf(context, name) ?? null]);
}

function timeKey(fields: TimeFields, nowMs: number): string {
  const offset = timeOffset(fields, nowMs);
  return offset === null ? `h${fields.nanos};` : `z${fields.nanos - offset * NANOS_PER_SECOND};`;
}

function dateTimeKey(fields: DateTimeFields): string {
  const { day, nanos } = pointOf(fields);
  return `${fields.zone === null ? 'l' : 'u'}${day};${nanos};`;
}

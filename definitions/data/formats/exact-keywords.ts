/**
 * Makes JSON Schema's checks of numbers as exact as our numbers. ajv knows only doubles, so that 19.99 is no multiple of
 * 0.01 for it, and 9007199254740993 is not above 9007199254740992.
 *
 * ajv gets a copy of the schema and of the data, with a double as the stand-in for each `Decimal`. The keywords that look
 * at a number find the original through the list or object that holds the stand-in.
 */
import type { Ajv } from 'ajv';
import { Decimal } from 'decimal.js';
import { isKnownPlain } from '../values/as-json.ts';
import { changedEntries, changedList } from '../values/changed-copy.ts';
import { LargeValueMemo } from '../values/large-value-memo.ts';
import { numberLiteral } from '../values/number-literal.ts';
import { compare, isFeelNumber, toDecimal, type FeelNumber } from '../values/number.ts';
import { toPlainJson, withDoubles } from '../values/plain-json.ts';
import { Temporal } from '../values/value.ts';

const originals = new WeakMap<object, object>();

/** Many calls may carry the same large value, which is then searched for long numbers only once. */
const exactCopies = new LargeValueMemo<object>();
const nearestCopies = new LargeValueMemo<object>();

/**
 * Prepares data for a check whose schema was compiled with `replaceNumberKeywords`. Returns the data itself if it holds no
 * `Decimal`. The caller has bounded its depth.
 */
export function withNumberStandIns(data: unknown): unknown {
  if (typeof data !== 'object' || data === null || data instanceof Temporal) return data;
  if (data instanceof Decimal) {
    const double = withDoubles(data);
    // ajv's own check of `type: integer` cannot be replaced, so a number with a fraction needs a stand-in with a fraction.
    return Number.isInteger(double) && !data.isInteger() ? 0.5 : double;
  }
  return exactCopies.of(data, () => copyOf(data, withNumberStandIns));
}

/** Uses the nearest doubles as stand-ins. A schema always has these, because documents and generated types show its bounds. */
export function withNearestDoubles(data: unknown): unknown {
  if (typeof data !== 'object' || data === null || data instanceof Temporal) return data;
  if (data instanceof Decimal) return withDoubles(data);
  return nearestCopies.of(data, () => copyOf(data, withNearestDoubles));
}

function copyOf(data: object, change: (item: unknown) => unknown): object {
  if (isKnownPlain(data)) return data;
  const copy = Array.isArray(data)
    ? changedList(data, 0, change)
    : changedEntries(data as Record<string, unknown>, 0, change);
  if (copy !== data) originals.set(copy, data);
  return copy;
}

/** Returns the list or object with its exact numbers. */
export function originalOf<Data>(data: Data): Data {
  return typeof data === 'object' && data !== null
    ? ((originals.get(data) as Data | undefined) ?? data)
    : data;
}

/** Two values have the same text exactly if JSON Schema calls them equal. */
export function comparableText(data: unknown): string {
  if (typeof data !== 'object' || data === null || isFeelNumber(data) || data instanceof Temporal)
    return toPlainJson(data);
  if (Array.isArray(data)) return `[${data.map(comparableText).join()}]`;
  const entries = Object.entries(data).sort(([one], [other]) => (one < other ? -1 : 1));
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${comparableText(item)}`).join()}}`;
}

interface Holder {
  readonly parentData: object | undefined;
  readonly parentDataProperty: string | number;
}

function exactData(data: unknown, holder: Holder | undefined): unknown {
  if (typeof data !== 'number' || holder?.parentData === undefined) return originalOf(data);
  return Reflect.get(originalOf(holder.parentData), holder.parentDataProperty);
}

type Test = (data: unknown) => boolean;

interface Keyword {
  /** Builds the test for the keyword's value in a schema. */
  readonly test: (given: unknown) => Test;
  readonly message: (given: unknown) => string;
}

function bound(relation: string, holds: (number: FeelNumber, bound: FeelNumber) => boolean): Keyword {
  return {
    test: (given) => (data) => !isFeelNumber(data) || holds(data, given as FeelNumber),
    message: (given) => `must be ${relation} ${numberLiteral(given as FeelNumber)}`,
  };
}

function isOneOf(values: readonly unknown[]): Test {
  const scalars = new Set(values);
  const texts = new Set(
    values.filter((each) => typeof each === 'object' && each !== null).map(comparableText),
  );
  return (data) => scalars.has(data) || (texts.size > 0 && texts.has(comparableText(data)));
}

/** The messages are those of ajv. */
const KEYWORDS: Readonly<Record<string, Keyword>> = {
  maximum: bound('<=', (number, limit) => compare(number, limit) <= 0),
  minimum: bound('>=', (number, limit) => compare(number, limit) >= 0),
  exclusiveMaximum: bound('<', (number, limit) => compare(number, limit) < 0),
  exclusiveMinimum: bound('>', (number, limit) => compare(number, limit) > 0),
  multipleOf: bound('multiple of', (number, unit) => toDecimal(number).modulo(unit).isZero()),
  const: { test: (given) => isOneOf([given]), message: () => 'must be equal to constant' },
  enum: {
    test: (given) => isOneOf(given as readonly unknown[]),
    message: () => 'must be equal to one of the allowed values',
  },
};

export function replaceNumberKeywords(ajv: Ajv): void {
  for (const [keyword, { test, message }] of Object.entries(KEYWORDS)) {
    ajv.removeKeyword(keyword).addKeyword({
      keyword,
      ...(keyword === 'const' || keyword === 'enum' ? { before: 'not' } : { type: 'number' }),
      errors: false,
      error: { message: ({ parentSchema }) => message(originalOf(parentSchema)?.[keyword]) },
      compile: (_, schema) => {
        const holds = test(originalOf(schema)[keyword]);
        return (data: unknown, holder?: Holder) => holds(exactData(data, holder));
      },
    });
  }
}

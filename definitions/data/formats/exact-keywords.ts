/**
 * Makes JSON Schema's checks of numbers as exact as our numbers. ajv knows only doubles, so that 19.99 is no multiple of
 * 0.01 for it, and 9007199254740993 is not above 9007199254740992.
 *
 * ajv gets a copy of the schema and of the data, with a double as the stand-in for each `Decimal`. The keywords that look
 * at a number find the original through the list or object that holds the stand-in.
 */
import type { Ajv, AnySchemaObject } from 'ajv';
import { Decimal } from 'decimal.js';
import { changedEntries, changedList } from '../values/changed-copy.ts';
import { numberLiteral } from '../values/number-literal.ts';
import { compare, isFeelNumber, toDecimal, type FeelNumber } from '../values/number.ts';
import { toPlainJson, withDoubles } from '../values/plain-json.ts';
import { Temporal } from '../values/value.ts';

const originals = new WeakMap<object, object>();

/** Returns the data itself if it holds no `Decimal`. The caller has bounded its depth. */
export function withNumberStandIns(data: unknown): unknown {
  if (typeof data !== 'object' || data === null || data instanceof Temporal) return data;
  if (data instanceof Decimal) {
    const double = withDoubles(data);
    // ajv's own check of `type: integer` cannot be replaced, so a number with a fraction needs a stand-in with a fraction.
    return Number.isInteger(double) && !data.isInteger() ? 0.5 : double;
  }
  return copyOf(data, withNumberStandIns);
}

/** A schema keeps the nearest doubles, because documents and generated types show its bounds. */
export function schemaWithDoubles(schema: unknown): unknown {
  if (typeof schema !== 'object' || schema === null) return schema;
  return schema instanceof Decimal ? withDoubles(schema) : copyOf(schema, schemaWithDoubles);
}

function copyOf(data: object, change: (item: unknown) => unknown): object {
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

const BOUNDS: readonly (readonly [
  keyword: string,
  relation: string,
  holds: (number: FeelNumber, bound: FeelNumber) => boolean,
])[] = [
  ['maximum', '<=', (number, bound) => compare(number, bound) <= 0],
  ['minimum', '>=', (number, bound) => compare(number, bound) >= 0],
  ['exclusiveMaximum', '<', (number, bound) => compare(number, bound) < 0],
  ['exclusiveMinimum', '>', (number, bound) => compare(number, bound) > 0],
  ['multipleOf', 'multiple of', (number, bound) => toDecimal(number).modulo(bound).isZero()],
];

/** Replaces the keywords that compare numbers, and keeps ajv's messages. */
export function useExactNumbers(ajv: Ajv): void {
  for (const [keyword, relation, holds] of BOUNDS) {
    const boundOf = (schema: AnySchemaObject | undefined): FeelNumber =>
      originalOf(schema)?.[keyword] as FeelNumber;
    ajv.removeKeyword(keyword).addKeyword({
      keyword,
      type: 'number',
      errors: false,
      error: { message: ({ parentSchema }) => `must be ${relation} ${numberLiteral(boundOf(parentSchema))}` },
      compile: (_, schema) => {
        const bound = boundOf(schema);
        return (data, holder) => holds(exactData(data, holder) as FeelNumber, bound);
      },
    });
  }
  for (const keyword of ['const', 'enum']) {
    ajv.removeKeyword(keyword).addKeyword({
      keyword,
      before: 'not',
      errors: false,
      error: {
        message: `must be equal to ${keyword === 'const' ? 'constant' : 'one of the allowed values'}`,
      },
      compile: (_, schema) => {
        const given: unknown = originalOf(schema)[keyword];
        const values = keyword === 'const' ? [given] : (given as readonly unknown[]);
        const scalars = new Set(values);
        const texts = new Set(
          values.filter((each) => typeof each === 'object' && each !== null).map(comparableText),
        );
        return (data, holder) => {
          const exact = exactData(data, holder);
          return scalars.has(exact) || (texts.size > 0 && texts.has(comparableText(exact)));
        };
      },
    });
  }
}

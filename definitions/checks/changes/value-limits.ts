/** Compares the keywords of JSON Schema that limit one value, such as `minimum` and `maxLength`. */
import { comparableText } from '../../data/formats/exact-keywords.ts';
import { compare, isFeelNumber, toDecimal, type FeelNumber } from '../../data/values/number.ts';
import { requiredIn, type Kind, type Shape } from './schema-shapes.ts';

/** Values of one kind and shape. A value that the shape lists is a variant by itself. */
export interface Variant {
  readonly shape: Shape;
  readonly kind: Kind;
  readonly value?: unknown;
}

interface Limit {
  readonly kinds: readonly Kind[];
  /** Tells whether all values of the variant keep the limit. */
  readonly holds: (given: Variant, limit: FeelNumber) => boolean;
}

const NUMBERS = ['integer', 'fraction'] as const;
const [LOWER, UPPER] = [1, -1];

const LIMITS: Readonly<Record<string, Limit>> = {
  minimum: numberLimit(LOWER, false),
  exclusiveMinimum: numberLimit(LOWER, true),
  maximum: numberLimit(UPPER, false),
  exclusiveMaximum: numberLimit(UPPER, true),
  multipleOf: {
    kinds: NUMBERS,
    holds: ({ shape, kind, value }, unit) =>
      [value, kind === 'integer' ? 1 : null, ...numbersAt(shape, 'multipleOf')]
        .filter(isFeelNumber)
        .some((each) => toDecimal(each).modulo(unit).isZero()),
  },
  minLength: sizeLimit('string', 'minLength', LOWER),
  maxLength: sizeLimit('string', 'maxLength', UPPER),
  minItems: sizeLimit('array', 'minItems', LOWER),
  maxItems: sizeLimit('array', 'maxItems', UPPER),
  minProperties: sizeLimit('object', 'minProperties', LOWER),
  maxProperties: sizeLimit('object', 'maxProperties', UPPER),
};

/** Lists the limits of `wanted` that a value of the variant may break, such as `minimum: 1`. */
export function brokenLimits(given: Variant, wanted: Shape): readonly string[] {
  const broken = Object.entries(LIMITS).flatMap(([keyword, { kinds, holds }]) =>
    numbersAt(kinds.includes(given.kind) ? wanted : [], keyword)
      .filter((limit) => !holds(given, limit))
      .map((limit) => `${keyword}: ${comparableText(limit)}`),
  );
  const isUnique = (shape: Shape): boolean => shape.some(({ schema }) => schema['uniqueItems'] === true);
  return given.kind === 'array' && isUnique(wanted) && !isUnique(given.shape)
    ? [...broken, 'uniqueItems: true']
    : broken;
}

function numbersAt(shape: Shape, keyword: string): readonly FeelNumber[] {
  return shape.map(({ schema }) => schema[keyword]).filter(isFeelNumber);
}

function numberLimit(side: number, isExclusive: boolean): Limit {
  const holds: Limit['holds'] = ({ shape, kind, value }, limit) => {
    const excluded = numbersAt(shape, side === LOWER ? 'exclusiveMinimum' : 'exclusiveMaximum');
    const nextIntegers = excluded.map((bound) =>
      (side === LOWER ? toDecimal(bound).floor() : toDecimal(bound).ceil()).plus(side),
    );
    const included = [
      ...numbersAt(shape, side === LOWER ? 'minimum' : 'maximum'),
      ...(kind === 'integer' ? nextIntegers : []),
      ...(isFeelNumber(value) ? [value] : []),
    ];
    const marginOf = (bound: FeelNumber): number => side * toDecimal(bound).comparedTo(limit);
    return (
      excluded.some((bound) => marginOf(bound) >= 0) ||
      included.some((bound) => (isExclusive ? marginOf(bound) > 0 : marginOf(bound) >= 0))
    );
  };
  return { kinds: NUMBERS, holds };
}

function sizeLimit(kind: Kind, keyword: string, side: number): Limit {
  const holds: Limit['holds'] = ({ shape, value }, limit) => {
    const sizes = [...numbersAt(shape, keyword)];
    if (typeof value === 'string') sizes.push(Array.from(value).length);
    if (side === LOWER) sizes.push(kind === 'object' ? requiredIn(shape).size : 0);
    return sizes.some((size) => side * compare(size, limit) >= 0);
  };
  return { kinds: [kind], holds };
}

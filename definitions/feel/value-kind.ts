/** The kinds of FEEL values, and guards for those that TypeScript cannot tell apart by itself. */
import { isFeelNumber, type FeelNumber } from '../data/values/number.ts';
import { Temporal, type TemporalKind } from '../data/values/value.ts';
import { FeelFunction, FeelRange, type FeelContext, type FeelValue } from './runtime.ts';

export type ValueKind =
  | 'null'
  | 'boolean'
  | 'number'
  | 'string'
  | TemporalKind
  | 'list'
  | 'context'
  | 'range'
  | 'function';

/** Kinds of values that have an order. */
export const orderedKinds: readonly ValueKind[] = [
  'number',
  'string',
  'date',
  'time',
  'date-time',
  'days-time-duration',
  'years-months-duration',
];

export function kindOf(value: FeelValue): ValueKind {
  if (value === null) return 'null';
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'boolean';
  if (isFeelNumber(value)) return 'number';
  if (isList(value)) return 'list';
  if (value instanceof Temporal) return value.kind;
  if (value instanceof FeelRange) return 'range';
  return value instanceof FeelFunction ? 'function' : 'context';
}

export function isList(value: FeelValue): value is readonly FeelValue[] {
  return Array.isArray(value);
}

export function isFeelContext(value: FeelValue): value is FeelContext {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Temporal) &&
    !(value instanceof FeelRange) &&
    !(value instanceof FeelFunction) &&
    !isFeelNumber(value)
  );
}

/** A scalar is a value without elements. */
export type Scalar = null | boolean | string | FeelNumber | Temporal | FeelFunction;

export function isScalar(value: FeelValue): value is Scalar {
  return (
    value === null ||
    typeof value !== 'object' ||
    isFeelNumber(value) ||
    value instanceof Temporal ||
    value instanceof FeelFunction
  );
}

/** The own property `key`, or undefined. Never a member of the prototype. */
export function propertyOf(context: FeelContext, key: string): FeelValue | undefined {
  return Object.hasOwn(context, key) ? context[key] : undefined;
}

/**
 * Checks values against types, and applies implicit conversions.
 *
 * T1 Null is an instance only of `Null`. Inside a list, context or range, and as an argument, it fits every type.
 * T2 A context has a type if it has all the type's entries. It may have more.
 * T3 A function may accept wider parameters than its type says, and return a narrower result. An unknown result is `Any`.
 *    `instance of` needs proof, but a function that is passed or returned is trusted wherever it or the type says `Any`.
 * T4 A type may be recursive, as a tree's is. So neither types nor values are walked recursively, and values may nest to any
 *    depth.
 *
 * Source: DMN 1.5, 10.3.2.9 (type conformance and conversion), 10.3.2.15, table 61 (instance of). The standard has no bare `list`
 * or `context` type; here they mean any list and any context.
 */
import { isFeelNumber } from '../../data/values/number.ts';
import { Temporal, type TemporalKind } from '../../data/values/value.ts';
import { FeelFunction, FeelRange, type FeelValue } from '../runtime.ts';
import { dateTimeOf, timeFrom } from '../temporal/functions.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';
import { CallArguments } from './arguments.ts';
import type { Evaluation } from './evaluation.ts';

export type FeelType =
  | { readonly kind: 'any' | 'null' | 'boolean' | 'number' | 'string' }
  | { readonly kind: TemporalKind }
  | { readonly kind: 'list' | 'range'; readonly element: FeelType }
  | { readonly kind: 'context'; readonly entries: ReadonlyMap<string, FeelType> }
  | FunctionType;

export interface FunctionType {
  readonly kind: 'function';
  readonly parameters: readonly FeelType[];
  readonly result: FeelType;
}

export const anyType: FeelType = { kind: 'any' };

/** The types that have a name in the standard. */
export const namedTypes: ReadonlyMap<string, FeelType> = new Map<string, FeelType>([
  ['Any', anyType],
  ['Null', { kind: 'null' }],
  ['boolean', { kind: 'boolean' }],
  ['number', { kind: 'number' }],
  ['string', { kind: 'string' }],
  ['date', { kind: 'date' }],
  ['time', { kind: 'time' }],
  ['date and time', { kind: 'date-time' }],
  ['days and time duration', { kind: 'days-time-duration' }],
  ['years and months duration', { kind: 'years-months-duration' }],
  ['list', { kind: 'list', element: anyType }],
  ['range', { kind: 'range', element: anyType }],
  ['context', { kind: 'context', entries: new Map() }],
]);

/** A function that knows the types of its parameters and of its result. */
export class TypedFunction extends FeelFunction {
  readonly type: FunctionType;

  constructor(signatures: FeelFunction['signatures'], type: FunctionType, invoke: FeelFunction['invoke']) {
    super(signatures, invoke);
    this.type = type;
  }
}

/** Evaluates `value instance of type`. */
export function isInstance(value: FeelValue, type: FeelType, run: Evaluation): boolean {
  return value === null ? type.kind === 'null' : conforms(value, type, run, false);
}

/** A value or type that has yet to be checked, with the type that it must conform to. */
type Pending<Subject> = readonly [subject: Subject, type: FeelType];

/** Whether the value has the type; null always does (T1). With `isTrusting`, `Any` in a function's type fits everything (T3). */
export function conforms(value: FeelValue, type: FeelType, run: Evaluation, isTrusting = true): boolean {
  const pending: Pending<FeelValue>[] = [[value, type]];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    run.meter.spend(1);
    if (next[0] !== null && !conformsOutside(next[0], next[1], run, pending, isTrusting)) return false;
  }
  return true;
}

/** Checks only the outermost level of a value against the type, and adds its elements or entries to `pending`. */
function conformsOutside(
  value: FeelValue,
  type: FeelType,
  run: Evaluation,
  pending: Pending<FeelValue>[],
  isTrusting: boolean,
): boolean {
  switch (type.kind) {
    case 'any':
      return true;
    case 'null':
      return false;
    case 'boolean':
    case 'string':
      return typeof value === type.kind;
    case 'number':
      return isFeelNumber(value);
    case 'list':
      if (!isList(value)) return false;
      if (type.element.kind === 'any') run.meter.spend(value.length);
      else for (const element of value) pending.push([element, type.element]);
      return true;
    case 'range':
      if (!(value instanceof FeelRange)) return false;
      pending.push([value.start, type.element], [value.end, type.element]);
      return true;
    case 'context':
      return hasEntries(value, type.entries, pending);
    case 'function':
      return (
        value instanceof FeelFunction &&
        typesConform(typeOfFunction(value, type, isTrusting), type, run, isTrusting)
      );
    default:
      return value instanceof Temporal && value.kind === type.kind;
  }
}

function hasEntries(
  value: FeelValue,
  entries: ReadonlyMap<string, FeelType>,
  pending: Pending<FeelValue>[],
): boolean {
  if (!isFeelContext(value)) return false;
  for (const [name, type] of entries) {
    const entry = propertyOf(value, name);
    if (entry === undefined) return false;
    pending.push([entry, type]);
  }
  return true;
}

/** Returns a function's type. A built-in function declares none, so its type is derived from the argument counts that it accepts. */
function typeOfFunction(value: FeelFunction, wanted: FunctionType, isTrusting: boolean): FunctionType {
  if (value instanceof TypedFunction) return value.type;
  if (isTrusting && new CallArguments(wanted.parameters.length).placesIn(value.signatures) !== null)
    return wanted;
  const [signature] = value.signatures;
  return { kind: 'function', parameters: signature?.names.map(() => anyType) ?? [], result: anyType };
}

/** Whether every value of `type` also has the type `other`. Recursive types conform unless a mismatch is found (T4). */
function typesConform(type: FeelType, other: FeelType, run: Evaluation, isTrusting: boolean): boolean {
  const pending: Pending<FeelType>[] = [[type, other]];
  const seen = new Map<FeelType, Set<FeelType>>();
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    run.meter.spend(1);
    const [subject, expected] = next;
    const known = seen.get(subject) ?? new Set();
    if (known.has(expected) || (isTrusting && subject.kind === 'any')) continue;
    seen.set(subject, known.add(expected));
    if (!typesConformOutside(subject, expected, pending)) return false;
  }
  return true;
}

function typesConformOutside(type: FeelType, other: FeelType, pending: Pending<FeelType>[]): boolean {
  if (other.kind === 'any' || type.kind === 'null') return true;
  if (type.kind === 'function') return other.kind === 'function' && functionsConform(type, other, pending);
  if (type.kind === 'context') {
    if (other.kind !== 'context') return false;
    for (const [name, entry] of other.entries) {
      const own = type.entries.get(name);
      if (own === undefined) return false;
      pending.push([own, entry]);
    }
    return true;
  }
  if (type.kind === 'list' || type.kind === 'range') {
    if (other.kind !== 'list' && other.kind !== 'range') return false;
    pending.push([type.element, other.element]);
    return other.kind === type.kind;
  }
  return type.kind === other.kind;
}

function functionsConform(type: FunctionType, other: FunctionType, pending: Pending<FeelType>[]): boolean {
  if (type.parameters.length !== other.parameters.length) return false;
  pending.push([type.result, other.result]);
  for (const [index, parameter] of type.parameters.entries()) {
    pending.push([other.parameters[index] ?? anyType, parameter]);
  }
  return true;
}

/**
 * Converts a value to the type if needed, by wrapping it in a list, unwrapping a list of one, or turning a date into its midnight
 * in UTC. Returns undefined if no conversion fits. Null stays null.
 */
export function coerced(value: FeelValue, type: FeelType, run: Evaluation): FeelValue | undefined {
  if (conforms(value, type, run)) return value;
  if (type.kind === 'list' && !isList(value) && conforms(value, type.element, run)) return [value];
  const only = isList(value) && value.length === 1 ? value[0] : undefined;
  if (only !== undefined && conforms(only, type, run)) return only;
  if (type.kind === 'date-time' && value instanceof Temporal && value.kind === 'date') return midnight(value);
  return undefined;
}

function midnight(date: Temporal): Temporal | undefined {
  const time = timeFrom(date);
  return time === null ? undefined : (dateTimeOf(date, time) ?? undefined);
}

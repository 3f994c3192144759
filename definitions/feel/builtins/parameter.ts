/**
 * Defines the parameter types of built-in functions, and the warnings for wrong arguments.
 *
 * P1 A list of one is unwrapped where a single value is expected, and a single value is wrapped where a list is expected. Null is
 *    never wrapped.
 * P2 A warning names the type of an argument, never its value.
 * P3 `read` refuses every type that `takes` does not list, except perhaps null and a list of one.
 *
 * Source: DMN 1.5, 10.3.2.9.4 (implicit conversions); 10.3.4 for the parameters that may be omitted or null.
 */
import { isFeelNumber, type FeelNumber } from '../../data/values/number.ts';
import { Temporal } from '../../data/values/value.ts';
import { round } from '../number-rounding.ts';
import { FeelFunction, FeelRange, type FeelContext, type FeelValue, type Run } from '../runtime.ts';
import { isFeelContext, isList, kindOf, type ValueKind } from '../value-kind.ts';

/** Reading an argument that is not of its parameter's kind gives this symbol. */
export const wrong: unique symbol = Symbol('wrong argument');

/** The type of a built-in function's parameter. It checks an argument and converts it to `T`. */
export interface Kind<T> {
  /** The text completes a sentence such as "must be a number". */
  readonly what: string;
  /** The kinds of value that the parameter accepts (P3). Null means every kind, though a null argument may still be refused. */
  readonly takes: ReadonlySet<ValueKind> | null;
  /** The argument may be left out. */
  readonly isOptional: boolean;
  /** Checks and converts an argument, which is undefined if it was omitted. Returns `wrong` if it does not fit. */
  readonly read: (value: FeelValue | undefined) => T | typeof wrong;
}

export type Parameter<T> = readonly [name: string, kind: Kind<T>];

function scalar<T extends FeelValue>(
  what: string,
  kinds: readonly ValueKind[],
  isOne: (value: FeelValue) => value is T,
): Kind<T> {
  return {
    what,
    takes: new Set(kinds),
    isOptional: false,
    read: (value) => {
      if (value === undefined) return wrong;
      if (isOne(value)) return value;
      const single = isList(value) && value.length === 1 ? value[0] : undefined;
      return single !== undefined && isOne(single) ? single : wrong;
    },
  };
}

const dateKinds = ['date', 'date-time'] as const;
const temporalKinds = [...dateKinds, 'time', 'days-time-duration', 'years-months-duration'] as const;

export const text: Kind<string> = scalar('a string', ['string'], (value) => typeof value === 'string');
export const number: Kind<FeelNumber> = scalar('a number', ['number'], isFeelNumber);
export const truth: Kind<boolean> = scalar('a boolean', ['boolean'], (value) => typeof value === 'boolean');
export const temporal: Kind<Temporal> = scalar(
  'a date, a time or a duration',
  temporalKinds,
  (value) => value instanceof Temporal,
);
export const date: Kind<Temporal> = scalar(
  'a date, or a date and time',
  dateKinds,
  (value): value is Temporal =>
    value instanceof Temporal && (value.kind === 'date' || value.kind === 'date-time'),
);
export const dateTime: Kind<Temporal> = scalar(
  'a date and time',
  ['date-time'],
  (value): value is Temporal => value instanceof Temporal && value.kind === 'date-time',
);
export const context: Kind<FeelContext> = scalar('a context', ['context'], isFeelContext);
export const callable: Kind<FeelFunction> = scalar(
  'a function',
  ['function'],
  (value) => value instanceof FeelFunction,
);
export const range: Kind<FeelRange> = scalar('a range', ['range'], (value) => value instanceof FeelRange);

export const list: Kind<readonly FeelValue[]> = {
  what: 'a list',
  takes: null,
  isOptional: false,
  read: (value) => {
    if (value === undefined || value === null) return wrong;
    return isList(value) ? value : [value];
  },
};

/** The parameter type that accepts any value, including null. */
export const any: Kind<FeelValue> = {
  what: 'a value',
  takes: null,
  isOptional: false,
  read: (value) => (value === undefined ? wrong : value),
};

/** Makes a parameter accept null. */
export function nullable<T>(kind: Kind<T>): Kind<T | null> {
  return {
    what: `${kind.what} or null`,
    takes: kind.takes,
    isOptional: false,
    read: (value) => (value === undefined || value === null ? null : kind.read(value)),
  };
}

/** Makes a parameter optional. An omitted argument and null mean the same. */
export function optional<T>(kind: Kind<T>): Kind<T | null> {
  return { ...nullable(kind), isOptional: true };
}

/** Makes a parameter optional, but refuses an explicit null. An omitted argument is read as null. */
export function omittable<T>(kind: Kind<T>): Kind<T | null> {
  return {
    what: kind.what,
    takes: kind.takes,
    isOptional: true,
    read: (value) => (value === undefined ? null : kind.read(value)),
  };
}

export function either<A, B>(first: Kind<A>, second: Kind<B>): Kind<A | B> {
  return {
    what: `${first.what} or ${second.what}`,
    takes: first.takes === null || second.takes === null ? null : new Set([...first.takes, ...second.takes]),
    isOptional: false,
    read: (value) => {
      const read = first.read(value);
      return read === wrong ? second.read(value) : read;
    },
  };
}

/** Reads an argument for a function, and warns if it is `wrong`. */
export function readArgument<T>(
  functionName: string,
  [name, kind]: Parameter<T>,
  value: FeelValue | undefined,
  run: Run,
): T | typeof wrong {
  const read = kind.read(value);
  if (read === wrong)
    refuse(run, `"${name}" of ${functionName}() must be ${kind.what}, and is ${described(value)}`);
  return read;
}

const descriptions: Readonly<Record<ValueKind, string>> = {
  null: 'null',
  boolean: 'a boolean',
  number: 'a number',
  string: 'a string',
  date: 'a date',
  time: 'a time',
  'date-time': 'a date and time',
  'days-time-duration': 'a duration of days and time',
  'years-months-duration': 'a duration of years and months',
  list: 'a list',
  context: 'a context',
  range: 'a range',
  function: 'a function',
};

/** Names the kind of a value for a warning. */
export function described(value: FeelValue | undefined): string {
  return value === undefined ? 'not given' : descriptions[kindOf(value)];
}

/** Warns that an argument is invalid, and returns null as the function's result. A leading name in quotes is a parameter's. */
export function refuse(run: Run, message: string, reason = message): null {
  run.warn('ARGUMENT', message, reason.replace(/^"/, 'the argument "'));
  return null;
}

/** Refuses a list for one item that breaks a rule, such as "the items of sum() must be numbers". */
export function refuseItem(run: Run, rule: string, item: FeelValue): null {
  return refuse(run, `${rule}, unlike ${described(item)}`, `${rule}, but one is ${described(item)}`);
}

/** Warns that the result is not a number that FEEL can hold, and returns null. */
export function noNumber(run: Run, message: string): null {
  run.warn('NUMBER', message);
  return null;
}

/** Truncates a position or length to an integer, as other engines do. Returns null if it is too large for any list. */
export function wholeNumber(n: FeelNumber): number | null {
  const whole = round(n, 0, 'down');
  return typeof whole === 'number' ? whole : null;
}

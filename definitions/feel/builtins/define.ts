/**
 * Defines built-in functions from their parameters and their bodies.
 *
 * D1 The body runs only if each argument has its parameter's type. Otherwise the result is null.
 * D2 A variadic function gets its arguments as one list, and a single list argument stands for that list. So `min(1, 2)` and
 *    `min([1, 2])` are the same.
 */
import { FeelFunction, type FeelValue, type Invoke, type Run, type Signature } from '../runtime.ts';
import { isList } from '../value-kind.ts';
import { readArgument, wrong, type Parameter } from './parameter.ts';

/** A built-in function together with its FEEL name. */
export type Builtin = readonly [name: string, fn: FeelFunction];

/** The base cost of calling a built-in function, in budget units. */
const CALL_UNITS = 5;

/** A signature that includes its parameters' types. A variadic parameter has the type of a single argument. */
export interface BuiltinSignature extends Signature {
  readonly parameters: readonly Parameter<unknown>[];
}

export function isBuiltinSignature(signature: Signature): signature is BuiltinSignature {
  return 'parameters' in signature;
}

/** Whether the parameter at this index accepts null. */
export function takesNull(signature: Signature, index: number): boolean {
  const parameter = isBuiltinSignature(signature) ? signature.parameters[index] : undefined;
  return parameter !== undefined && parameter[1].read(null) !== wrong;
}

/** Builds a signature from its parameters. Optional parameters must come last. */
export function signatureOf(...parameters: readonly Parameter<unknown>[]): BuiltinSignature {
  return {
    names: parameters.map(([name]) => name),
    least: parameters.filter(([, kind]) => !kind.isOptional).length,
    parameters,
  };
}

/** The last parameter takes any number of arguments. */
export function variadicSignatureOf(
  least: number,
  ...parameters: readonly Parameter<unknown>[]
): BuiltinSignature {
  return { ...signatureOf(...parameters), least, isVariadic: true };
}

export function nullary(name: string, body: (run: Run) => FeelValue): Builtin {
  const fn = new FeelFunction([signatureOf()], (_args, run) => {
    run.meter.spend(CALL_UNITS);
    return body(run);
  });
  return [name, fn];
}

export function unary<A>(name: string, a: Parameter<A>, body: (a: A, run: Run) => FeelValue): Builtin {
  const fn = new FeelFunction([signatureOf(a)], (args, run) => {
    run.meter.spend(CALL_UNITS);
    const readA = readArgument(name, a, args[0], run);
    return readA === wrong ? null : body(readA, run);
  });
  return [name, fn];
}

export function binary<A, B>(
  name: string,
  a: Parameter<A>,
  b: Parameter<B>,
  body: (a: A, b: B, run: Run) => FeelValue,
): Builtin {
  const fn = new FeelFunction([signatureOf(a, b)], (args, run) => {
    run.meter.spend(CALL_UNITS);
    const readA = readArgument(name, a, args[0], run);
    if (readA === wrong) return null;
    const readB = readArgument(name, b, args[1], run);
    return readB === wrong ? null : body(readA, readB, run);
  });
  return [name, fn];
}

export function ternary<A, B, C>(
  name: string,
  a: Parameter<A>,
  b: Parameter<B>,
  c: Parameter<C>,
  body: (a: A, b: B, c: C, run: Run) => FeelValue,
): Builtin {
  const fn = new FeelFunction([signatureOf(a, b, c)], (args, run) => {
    run.meter.spend(CALL_UNITS);
    const readA = readArgument(name, a, args[0], run);
    if (readA === wrong) return null;
    const readB = readArgument(name, b, args[1], run);
    if (readB === wrong) return null;
    const readC = readArgument(name, c, args[2], run);
    return readC === wrong ? null : body(readA, readB, readC, run);
  });
  return [name, fn];
}

export function quaternary<A, B, C, D>(
  name: string,
  a: Parameter<A>,
  b: Parameter<B>,
  c: Parameter<C>,
  d: Parameter<D>,
  body: (a: A, b: B, c: C, d: D, run: Run) => FeelValue,
): Builtin {
  const fn = new FeelFunction([signatureOf(a, b, c, d)], (args, run) => {
    run.meter.spend(CALL_UNITS);
    const readA = readArgument(name, a, args[0], run);
    if (readA === wrong) return null;
    const readB = readArgument(name, b, args[1], run);
    if (readB === wrong) return null;
    const readC = readArgument(name, c, args[2], run);
    if (readC === wrong) return null;
    const readD = readArgument(name, d, args[3], run);
    return readD === wrong ? null : body(readA, readB, readC, readD, run);
  });
  return [name, fn];
}

/** Defines a function that takes one or more arguments, or one list of any length (D2). */
export function variadic(name: string, body: (items: readonly FeelValue[], run: Run) => FeelValue): Builtin {
  const fn = new FeelFunction([{ names: ['list'], least: 1, isVariadic: true }], ([given], run) => {
    run.meter.spend(CALL_UNITS);
    return body(itemsOf(given), run);
  });
  return [name, fn];
}

/** Returns the arguments of a variadic parameter, or the items of a single list that stands for them (D2). */
export function itemsOf(given: FeelValue | undefined): readonly FeelValue[] {
  const all = givenOf(given);
  const [first] = all;
  return all.length === 1 && first !== undefined && isList(first) ? first : all;
}

/** Returns the arguments of a variadic parameter as a list. */
export function givenOf(given: FeelValue | undefined): readonly FeelValue[] {
  if (given === undefined) return [];
  return isList(given) ? given : [given];
}

/** Combines overloads into one function that chooses by the number of arguments. List them with the fewest parameters first. */
export function overloaded(name: string, parts: readonly Builtin[]): Builtin {
  const functions = parts.map(([, fn]) => ({
    fn,
    most: Math.max(...fn.signatures.map(({ names }) => names.length)),
  }));
  const signatures = functions.flatMap(({ fn }) => fn.signatures);
  const fn = new FeelFunction(signatures, (args, run) => {
    const count = args.findLastIndex((arg) => arg !== undefined) + 1;
    const part = functions.find(({ most }) => count <= most) ?? functions.at(-1);
    return part === undefined ? null : part.fn.invoke(args, run);
  });
  return [name, fn];
}

/** Defines a function that checks its own arguments. For a call with named arguments, `body` also gets the matching signature. */
export function custom(name: string, signatures: readonly Signature[], body: Invoke): Builtin {
  const fn = new FeelFunction(signatures, (args, run, byNames) => {
    run.meter.spend(CALL_UNITS);
    return body(args, run, byNames);
  });
  return [name, fn];
}

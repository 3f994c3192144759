/**
 * Compiles function calls.
 *
 * - A called name means the built-in function unless the expression declares that name. A filtered element's property does not
 *   hide a built-in function.
 * - A call gives null, without evaluating its arguments, if they fit no signature or the callee is not a function.
 *
 * Source: DMN 1.5, 10.3.2.15, table 63.
 */
import { argumentValues, type Arguments, type Expression, type Invocation, type Span } from '../ast.ts';
import { takesNull } from '../builtins/define.ts';
import { FeelFunction, type FeelValue, type Signature } from '../runtime.ts';
import { arranged, CallArguments, type Arrangement } from './arguments.ts';
import { evaluateAll, guarded, type Code, type Frame } from './evaluation.ts';
import { compileBorrowed } from './names.ts';
import { readerOf, type Scope } from './scope.ts';
import { describe, warn } from './warnings.ts';

/** These functions keep no reference to their list argument, so a loop's growing `partial` list need not be copied for them. */
const borrowers: ReadonlySet<string> = new Set([
  'count',
  'sum',
  'product',
  'mean',
  'min',
  'max',
  'all',
  'any',
  'list contains',
]);

/** These functions of Camunda test their first argument for null. */
const nullTests: ReadonlySet<string> = new Set(['get or else', 'is defined']);

/** These functions give null without a warning if a null item leaves their result open, as `and` and `or` do. */
const junctions: ReadonlySet<string> = new Set(['all', 'any']);

export function compileInvocation(node: Invocation, scope: Scope): Code {
  const { callee } = node;
  const builtin = builtinOf(callee, scope);
  if (builtin !== undefined) return compileKnown(node, builtin, scope);
  const target = compileCallee(callee, scope);
  const values = argumentValues(node.arguments).map((value) => scope.compile(value));
  const args = CallArguments.of(node.arguments);
  return (frame) => {
    const called = target(frame);
    if (!(called instanceof FeelFunction)) return warn(frame, callee, 'CALL', noFunction(callee, called));
    const places = args.placesIn(called.signatures);
    if (places === null) return warn(frame, node, 'CALL', noSignature(node));
    return callArranged(node, called, places, evaluateAll(values, frame), frame);
  };
}

function builtinOf(callee: Expression, scope: Scope): FeelFunction | undefined {
  if (callee.kind !== 'name' || scope.declares(callee.name)) return undefined;
  return scope.program.builtins.get(callee.name);
}

/** Compiles a call of a built-in function, with a fast path for the usual one or two positional arguments. */
function compileKnown(node: Invocation, called: FeelFunction, scope: Scope): Code {
  const { callee } = node;
  const [firstArgument] = argumentValues(node.arguments);
  if (callee.kind === 'name' && callee.name === 'juelHasVariable' && firstArgument?.kind === 'name') {
    const read = readerOf(scope.find(firstArgument.name));
    return (frame) => read(frame) !== undefined;
  }
  const isBorrower = callee.kind === 'name' && borrowers.has(callee.name);
  const isNullTest = callee.kind === 'name' && nullTests.has(callee.name);
  const isJunction = callee.kind === 'name' && junctions.has(callee.name);
  const values = argumentValues(node.arguments).map((value) => {
    if (isNullTest && value === firstArgument) return guarded(scope.compile(value));
    return isBorrower && value.kind === 'name' ? compileBorrowed(value, scope) : scope.compile(value);
  });
  const places = CallArguments.of(node.arguments).placesIn(called.signatures);
  if (places === null) return (frame) => warn(frame, node, 'CALL', noSignature(node));
  const accepts = (index: number): boolean => acceptsNull(called, places, index);
  const call = (given: readonly FeelValue[], frame: Frame): FeelValue => {
    const before = frame.run.failures.first;
    const result = callArranged(node, called, places, given, frame);
    if (result === null && before === null && !isNullTest) blameNullArgument(node, accepts, given, frame);
    if (result === null && isJunction) frame.run.noteFailure(node, 'one of its items is null', node);
    return result;
  };
  const [first, second] = values;
  if (first === undefined || values.length > 2) return (frame) => call(evaluateAll(values, frame), frame);
  return second === undefined
    ? (frame) => call([first(frame)], frame)
    : (frame) => call([first(frame), second(frame)], frame);
}

/** Whether the parameter that gets the argument at this index accepts null. */
function acceptsNull({ signatures }: FeelFunction, places: Arrangement, index: number): boolean {
  return places === 'in order' || places.byNames === undefined
    ? signatures.some((each) => takesNull(each, index))
    : takesNull(places.byNames, places.ofParameters.indexOf(index));
}

/** Names the argument for which a built-in function gave null. Some, such as `not`, give no warning of their own. */
function blameNullArgument(
  node: Invocation,
  accepts: (index: number) => boolean,
  given: readonly FeelValue[],
  { run }: Frame,
): void {
  // A function that has given its own reason did not fail for a null that it accepts.
  const hasReason = run.failures.first !== null;
  const operand = argumentValues(node.arguments).find(
    ({ kind }, index) => given[index] === null && kind !== 'null' && !(hasReason && accepts(index)),
  );
  if (operand === undefined) return;
  run.noteFailure(node, run.failures.takeSince(null)?.reason ?? 'the function does not take null', operand);
}

/** Calls a function with the values of arguments that fit it. @param node where the call stands */
export function callArranged(
  node: Span,
  called: FeelFunction,
  places: Arrangement,
  values: readonly FeelValue[],
  frame: Frame,
): FeelValue {
  const byNames = places === 'in order' ? undefined : places.byNames;
  return invoke(node, called, arranged(places, values), frame, byNames);
}

function invoke(
  node: Span,
  called: FeelFunction,
  args: readonly (FeelValue | undefined)[],
  { run }: Frame,
  byNames?: Signature,
): FeelValue {
  run.place = node;
  return called.invoke(args, run, byNames);
}

/** Compiles the expression that gives a call's function. The code returns undefined for an unknown name. */
function compileCallee(callee: Expression, scope: Scope): (frame: Frame) => FeelValue | undefined {
  if (callee.kind !== 'name') return scope.compile(callee);
  if (!scope.declares(callee.name)) scope.program.call(callee.name, callee);
  return readerOf(scope.find(callee.name));
}

function noFunction(callee: Expression, called: FeelValue | undefined): string {
  const name = callee.kind === 'name' ? `'${callee.name}'` : 'what is called';
  return called === undefined
    ? `there is no function ${name}`
    : `${name} is ${describe(called)}, not a function`;
}

function noSignature({ callee, arguments: args }: Invocation): string {
  const name = callee.kind === 'name' ? `'${callee.name}'` : 'the function';
  return args.kind === 'positional'
    ? `${name} does not take ${args.values.length} arguments`
    : `${name} does not take these arguments: ${namesOf(args)}`;
}

function namesOf(args: Extract<Arguments, { readonly kind: 'named' }>): string {
  return args.entries.map(({ name }) => name.name).join(', ');
}

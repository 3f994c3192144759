/** Boxed function definitions and invocations. Source: DMN 1.5, 7.3.3 (invocations), 7.3.8 (functions). */
import { quoteText } from '../../../base/quote-text.ts';
import { CallArguments } from '../../feel/compile/arguments.ts';
import { anyType, type FunctionType } from '../../feel/compile/conformance.ts';
import { evaluateAll } from '../../feel/compile/evaluation.ts';
import { makeFunction, type Accept, type FunctionBody } from '../../feel/compile/functions.ts';
import { callArranged } from '../../feel/compile/invocation.ts';
import { FunctionScope } from '../../feel/compile/scope.ts';
import { describe, warn } from '../../feel/compile/warnings.ts';
import { FeelFunction } from '../../feel/runtime.ts';
import { textAt } from '../decision-run.ts';
import type { BoxedFunction, BoxedInvocation, TypeReference, Variable } from '../model.ts';
import { namesOnly } from '../types/inferred-type.ts';
import { conform, TypeMismatch } from '../types/item-conformance.ts';
import { anyItem, functionItem, type ItemType } from '../types/item-types.ts';
import { nothing } from './context.ts';
import type { BoxedScope, Compiled } from './scope.ts';
import { inText } from './text.ts';
import { reportMismatch, isAny, typed } from './typed.ts';

/** The budget units for a call, in addition to the cost of its arguments and body. */
const CALL_UNITS = 8;
/** A call adds this much to the stack height of its arguments. */
const CALL_HEIGHT = 4;
/** This empty span serves a construct that has a place in the file but no text. */
const start = { from: 0, to: 0 };

/** The compiled body and the types of a boxed function, from which function values are created. */
export interface CompiledFunction {
  readonly body: FunctionBody;
  readonly type: FunctionType;
  /** This is the type of the function itself. */
  readonly item: ItemType;
  readonly result: ItemType;
}

/** Compiles a boxed function. Each `declared` type describes the function or its result, and the result must satisfy them all. */
export function compileFunctionBody(
  node: BoxedFunction,
  declared: readonly (TypeReference | null)[],
  scope: BoxedScope,
): CompiledFunction {
  const names = node.parameters.map(({ name }) => name);
  const functionScope = new FunctionScope(scope.scope, names);
  const types = node.parameters.map(({ type }) => scope.typeOf(type));
  const known = names.map((name, index): [string, ItemType] => [name, types[index] ?? anyItem]);
  const inner = scope.declaring(functionScope, new Map(known));
  let result = node.body === null ? nothing : inner.compile(node.body);
  for (const reference of declared) {
    if (reference === null) continue;
    const type = resultOf(scope.typeOf(reference));
    result = typed(result, type, 'the result of the function', reference.place);
  }
  const parameters = node.parameters.map((parameter, index) => acceptAs(parameter, types[index] ?? anyItem));
  const { code, height } = result;
  const item = functionItem(types, result.type);
  return {
    body: { scope: functionScope, parameters, code, units: CALL_UNITS, height },
    type: {
      kind: 'function',
      parameters: types.map(({ feelType }) => feelType),
      result: result.type.feelType,
    },
    item,
    result: result.type,
  };
}

/** Returns the result type of a function type. Any other type is taken for the result type already. */
export function resultOf(type: ItemType): ItemType {
  if (type.feelType.kind !== 'function') return type;
  const { result } = type.feelType;
  return result === anyType ? anyItem : { ...anyItem, name: 'the type of the result', feelType: result };
}

/** An argument of the wrong type leaves the function without a result. Source: the conformance tests (0082). */
function acceptAs({ name, place }: Variable, type: ItemType): Accept {
  if (isAny(type)) return (value) => value;
  const subject = `the argument ${quoteText(name)}`;
  return (value, frame) => {
    const argument = conform(value, type, frame.run);
    if (!(argument instanceof TypeMismatch)) return argument;
    reportMismatch(argument, subject, place, frame);
    return undefined;
  };
}

export function compileFunctionDefinition(node: BoxedFunction, scope: BoxedScope): Compiled {
  const { body, type, item } = compileFunctionBody(node, [node.type], scope);
  return { code: inText(textAt(node.place), CALL_UNITS, makeFunction(body, type)), type: item, height: 2 };
}

/** Compiles a boxed invocation. Arguments are bound by name, and an unbound parameter is null. */
export function compileInvocation(node: BoxedInvocation, scope: BoxedScope): Compiled {
  const callee = scope.compile(node.callee);
  const values = node.bindings.map(({ value }) => (value === null ? nothing : scope.compile(value)));
  const codes = values.map(({ code }) => code);
  const args = new CallArguments(node.bindings.map(({ parameter }) => parameter.name));
  const code = inText(textAt(node.place), CALL_UNITS + codes.length, (frame) => {
    const called = callee.code(frame);
    if (!(called instanceof FeelFunction)) {
      return warn(frame, start, 'CALL', `what is called is ${describe(called)}, not a function`);
    }
    const places = args.placesIn(called.signatures);
    if (places === null) {
      return warn(frame, start, 'CALL', 'the parameters that are bound are not those of the function');
    }
    return callArranged(start, called, places, evaluateAll(codes, frame), frame);
  });
  return {
    code,
    type: namesOnly(callee.type),
    height: CALL_HEIGHT + [callee, ...values].reduce((most, { height }) => Math.max(most, height), 0),
  };
}

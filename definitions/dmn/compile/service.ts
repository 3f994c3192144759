/**
 * Compiles decision services.
 *
 * S1 A service is a function of its input data and input decisions, whose values the arguments replace. It sees nothing else of
 *    its caller, and shares no intermediate result with it.
 * S2 An argument of the wrong type leaves the service without a result.
 * S3 A single output is returned as it is, and several as a context keyed by their names.
 *
 * Source: DMN 1.5, 6.3.10 and 10.4; for S2 the standard's conformance tests (0085).
 */
import { quoteText } from '../../../base/quote-text.ts';
import type { FunctionType } from '../../feel/compile/conformance.ts';
import type { Evaluation } from '../../feel/compile/evaluation.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import { Environment } from '../environment.ts';
import type { Element, Link, Links, ServiceNode } from '../requirement-graph.ts';
import { conform, TypeMismatch } from '../types/item-conformance.ts';
import { contextItem, functionItem, type ItemType } from '../types/item-types.ts';
import { namedFunction, typeOf, type CompiledElement, type Known, type Parameter } from './elements.ts';
import { resultOf } from './function.ts';
import type { Compilation } from './scope.ts';
import { conformed, reportMismatch, isAny } from './typed.ts';

/** The budget units for calling a decision service, in addition to the cost of its decisions. */
const CALL_UNITS = 20;
/** A service adds this much to the stack height of its decisions. */
const SERVICE_HEIGHT = 6;

export function compileService(
  { node }: ServiceNode,
  { inputs, outputs }: Links,
  compilation: Compilation,
  known: Known,
): CompiledElement {
  const parameters = inputs.map(({ element }): Parameter => ({
    name: element.node.name,
    type: typeOf(element, known),
  }));
  const own = typeOfOutputs(outputs, known);
  const declared = resultOf(compilation.types.resolve(node.variable.type, compilation.report));
  const result = isAny(declared) ? own : declared;
  const type: FunctionType = {
    kind: 'function',
    parameters: parameters.map((parameter) => parameter.type.feelType),
    result: result.feelType,
  };
  const subject = `the result of the decision service ${quoteText(node.name)}`;
  const fn = namedFunction(
    parameters.map(({ name }) => name),
    type,
    (args, run) => {
      run.meter.spend(CALL_UNITS);
      const given = bindArguments(inputs, parameters, args, run);
      if (given === null) return null;
      run.enter(SERVICE_HEIGHT);
      const environment = new Environment(
        run,
        (element) => known(element)?.compute,
        () => undefined,
        given,
      );
      const value = valueOfOutputs(outputs, environment);
      run.leave(SERVICE_HEIGHT);
      return isAny(declared) ? value : conformed(value, declared, subject, node.variable.place, { run });
    },
  );
  const item = functionItem(
    parameters.map((parameter) => parameter.type),
    result,
  );
  return { type: item, compute: () => fn, callable: { fn, parameters, result } };
}

function typeOfOutputs(outputs: readonly Link[], known: Known): ItemType {
  const [only, ...others] = outputs;
  if (only !== undefined && others.length === 0) return typeOf(only.element, known);
  return contextItem(new Map(outputs.map(({ element }) => [element.node.name, typeOf(element, known)])));
}

function valueOfOutputs(outputs: readonly Link[], environment: Environment): FeelValue {
  const [only, ...others] = outputs;
  if (only !== undefined && others.length === 0) return environment.valueOf(only);
  environment.run.meter.spend(outputs.length);
  return Object.fromEntries(outputs.map((link) => [link.element.node.name, environment.valueOf(link)]));
}

/** Binds the arguments to the service's inputs. It returns null if an argument has the wrong type (S2). */
function bindArguments(
  inputs: readonly Link[],
  parameters: readonly Parameter[],
  args: readonly (FeelValue | undefined)[],
  run: Evaluation,
): ReadonlyMap<Element, FeelValue> | null {
  const given = new Map<Element, FeelValue>();
  let areFitting = true;
  for (const [index, { element, place }] of inputs.entries()) {
    const parameter = parameters[index];
    if (parameter === undefined) continue;
    const value = conform(args[index] ?? null, parameter.type, run);
    if (value instanceof TypeMismatch) {
      reportMismatch(value, `the argument ${quoteText(parameter.name)}`, place, { run });
      areFitting = false;
    } else given.set(element, value);
  }
  return areFitting ? given : null;
}

/**
 * Compiles the inputs, decisions and knowledge models of a decision model.
 *
 * E1 Elements are compiled in the order of the requirement graph, so the types of an element's requirements are known. For a
 *    recursive function, only the parameter types are known.
 * E2 A function sees only its arguments and other functions, so its result depends on nothing else.
 * E3 Computing an element adds to the evaluation's stack height (feel/compile/evaluation.ts, V3).
 *
 * Source: DMN 1.5, 10.4 (execution semantics of decision services and decisions).
 */
import { quoteText } from '../../../base/quote-text.ts';
import { TypedFunction, type FunctionType } from '../../feel/compile/conformance.ts';
import { Evaluation, Frame, nowhere, Variables } from '../../feel/compile/evaluation.ts';
import { callBody } from '../../feel/compile/functions.ts';
import type { FeelFunction, FeelValue } from '../../feel/runtime.ts';
import { converted } from '../camunda/camunda7-types.ts';
import { noteStep, textAt } from '../decision-run.ts';
import { typesOf, valueIn, visibleBy, type DecisionNames } from '../decision-scope.ts';
import type { Compute, Environment } from '../environment.ts';
import { placeKey } from '../model-parts.ts';
import type { BoxedFunction } from '../model.ts';
import type { DecisionNode, Element, Link, Links } from '../requirement-graph.ts';
import { TypeMismatch } from '../types/item-conformance.ts';
import { anyItem, functionItem, type ItemType } from '../types/item-types.ts';
import { readInput } from '../types/read-input.ts';
import { nothing } from './context.ts';
import { compileFunctionBody } from './function.ts';
import { BoxedScope, type Compilation } from './scope.ts';
import { reportMismatch, typed } from './typed.ts';

/** The look-up that asks for a decision adds this much to the stack height of its logic. */
const LOOKUP_HEIGHT = 4;

/** The compiled form of an input, decision, knowledge model or decision service. */
export interface CompiledElement {
  /** For a function, this is the type of the function and not of its result. */
  readonly type: ItemType;
  readonly compute: Compute;
  /** The element as a callable function, or null unless it is a knowledge model or a decision service. */
  readonly callable: Callable | null;
  /** The names of the caller's variables that a decision reads without declaring them as input data. */
  readonly variables?: readonly string[];
}

/** A knowledge model or decision service as a function that the engine can call directly. */
export interface Callable {
  readonly fn: FeelFunction;
  readonly parameters: readonly Parameter[];
  readonly result: ItemType;
}

export interface Parameter {
  readonly name: string;
  readonly type: ItemType;
}

/** Looks up an element among those that have been compiled so far. */
export type Known = (element: Element) => CompiledElement | undefined;

/** Compiles an input data element, which reads the caller's value and checks its type. */
export function compileInput(
  element: Extract<Element, { readonly kind: 'input' }>,
  type: ItemType,
): CompiledElement {
  const { name, variable } = element.node;
  const subject = `the input ${quoteText(name)}`;
  return {
    type,
    callable: null,
    compute: (environment) => {
      const given = environment.lookup(name);
      if (given === undefined)
        environment.run.noteFailure(
          nowhere,
          `there is no variable for ${subject}`,
          nowhere,
          textAt(variable.place),
        );
      const value = readInput(given ?? null, type, environment.run);
      return value instanceof TypeMismatch
        ? reportMismatch(value, subject, variable.place, environment)
        : value;
    },
  };
}

export function compileDecision(
  { node, model }: DecisionNode,
  visible: DecisionNames,
  compilation: Compilation,
): CompiledElement {
  const { dialect } = compilation;
  const boxedScope = BoxedScope.outside(
    { ...compilation, isOpen: dialect !== 'standard' || model.isOpen === true },
    visible.types,
  );
  const logic = node.logic === null ? nothing : boxedScope.compile(node.logic);
  const { variable } = node;
  const subject = `the value of the decision ${quoteText(node.name)}`;
  const { code, type, height } =
    dialect === 'camunda7'
      ? converted(logic, node.logic?.kind === 'literal' ? variable.type : null, subject, variable.place)
      : typed(logic, boxedScope.typeOf(variable.type), subject, variable.place);
  const { program, layout } = boxedScope.scope;
  const { names } = program;
  // A decision table records its own evaluation step, so only other kinds of logic get a key for recording here.
  const key = node.logic === null || node.logic.kind === 'decision-table' ? null : placeKey(node.logic.place);
  const compute = (environment: Environment): FeelValue => {
    const { run } = environment;
    const { place } = run;
    const variables = new Variables(names, (name) => visible.valueOf(name, environment));
    run.enter(height + LOOKUP_HEIGHT);
    const value = code(new Frame(run, variables, new Array<FeelValue | undefined>(layout.size)));
    run.leave(height + LOOKUP_HEIGHT);
    run.place = place;
    return key === null ? value : noteStep(run, { key, inputs: [], hits: [], value });
  };
  const ofCaller = names.filter((name) => visible.isOfCaller(name) && !program.calledNames.has(name));
  return { type, compute, callable: null, variables: ofCaller };
}

/** Returns the type of the element's value, as far as it is known (E1). */
export function typeOf(element: Element, known: Known): ItemType {
  return known(element)?.type ?? anyItem;
}

const noFunction: Omit<BoxedFunction, 'place'> = { kind: 'function', type: null, parameters: [], body: null };

export function compileKnowledge(
  element: Extract<Element, { readonly kind: 'knowledge' }>,
  { knowledge }: Links,
  compilation: Compilation,
  known: Known,
): CompiledElement {
  const { node } = element;
  const logic = node.logic ?? { ...noFunction, place: node.place };
  const self: Link = { element, via: null, place: node.place };
  const visible = visibleBy([self, ...knowledge]);
  const outside = BoxedScope.outside(compilation, new Map());
  const types = logic.parameters.map(({ type }) => outside.typeOf(type));
  const provisional = functionItem(types, anyItem);
  const scope = BoxedScope.outside(
    compilation,
    typesOf(visible, (other) => (other === element ? provisional : typeOf(other, known))),
  );
  const { body, type, item, result } = compileFunctionBody(logic, [logic.type, node.variable.type], scope);
  const functionOf = ({ element: other }: Link): FeelValue =>
    other === element ? fn : (known(other)?.callable?.fn ?? null);
  const variables = new Variables(scope.scope.program.names, (name) => valueIn(visible, name, functionOf));
  const names = logic.parameters.map(({ name }) => name);
  const fn = namedFunction(names, type, (args, run) => callBody(body, args, [], variables, run));
  const parameters = names.map((name, index): Parameter => ({ name, type: types[index] ?? anyItem }));
  return { type: item, compute: () => fn, callable: { fn, parameters, result } };
}

/** Creates a FEEL function with named parameters, which restores the evaluation's source position after each call. */
export function namedFunction(
  names: readonly string[],
  type: FunctionType,
  call: (args: readonly (FeelValue | undefined)[], run: Evaluation) => FeelValue,
): TypedFunction {
  return new TypedFunction([{ names }], type, (args, givenRun) => {
    const run = Evaluation.of(givenRun);
    const { place } = run;
    const value = call(args, run);
    // The position is restored so that a later warning of the caller points at the call.
    run.place = place;
    return value;
  });
}

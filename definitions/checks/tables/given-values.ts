/** Describes the values that reach a table's column or a choice, as far as a schema, a form or a decision tells. */
import type { CompiledExpression } from '../../feel.ts';
import { anyType, choicesOf, type StaticType } from '../../feel/check/static-type.ts';
import type { FlowNode } from '../../model/model.ts';
import { reachedFrom } from '../../model/variables/write-graph.ts';
import type { VariableTypes } from '../types/variable-types.ts';
import type { DeclaredType } from './declared-types.ts';

export interface GivenValue {
  /** The node gets this part of the expression's value. */
  readonly expression: CompiledExpression;
  readonly path: readonly string[];
}

export function typeOfGiven(
  { expression, path }: GivenValue,
  node: FlowNode,
  types: VariableTypes,
): StaticType {
  const { type, isDeclared } = types.evaluate(expression, types.graph.beginOf(node));
  return path.reduce(
    (outer, name) => (outer.kind === 'context' ? (outer.entries.get(name) ?? anyType) : anyType),
    isDeclared ? type : anyType,
  );
}

/** An earlier condition may keep some values away from the node. */
export function isTestedEarlier(
  { expression, path }: GivenValue,
  node: FlowNode,
  types: VariableTypes,
): boolean {
  const { graph, facts } = types;
  const text = [expression.text.trim(), ...path].join('.');
  const sources = [...graph.process.flows.values()]
    .filter(({ sourceId, condition }) => sourceId !== node.id && condition?.text.includes(text))
    .map(({ sourceId }) => graph.at(sourceId).exit);
  if (sources.length === 0 || facts.isExhausted) return facts.isExhausted;
  const earlier = reachedFrom(graph.beginOf(node).points, 'previous');
  facts.spend(earlier.size);
  return sources.some((point) => earlier.has(point));
}

/** Returns the limits that hold for the values of all these types. The name is empty unless a schema tells the kind of number. */
export function limitsOf(types: readonly StaticType[]): DeclaredType {
  const tests = types.map(testsOf);
  const limits = types.map((type) => ('limits' in type ? type.limits : undefined));
  const numberName = limits.every((each) => each?.isInteger) ? 'integer' : 'number';
  return {
    name: limits.includes(undefined) ? '' : numberName,
    allowed: tests.includes(null) ? [] : [tests.join(', ')],
  };
}

function testsOf(type: StaticType): string | null {
  const choices = choicesOf(type);
  if (choices !== null) return choices.map((choice) => JSON.stringify(choice)).join(', ');
  return 'limits' in type ? type.limits.test : null;
}

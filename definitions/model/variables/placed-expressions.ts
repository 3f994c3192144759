/** Places each expression of a node at the points of the write graph where it reads its variables. */
import type { CompiledExpression } from '../../feel.ts';
import { endedScopeOf } from '../exits.ts';
import type { FlowNode } from '../model.ts';
import { readsAndWrites } from './reads-and-writes.ts';
import type { Point, WriteGraph } from './write-graph.ts';

export interface PlacedExpression {
  readonly expression: CompiledExpression;
  readonly points: readonly Point[];
}

/** The list includes the conditions of the node's outgoing flows, and the result of a process that the node ends. */
export function placedExpressionsOf(graph: WriteGraph, node: FlowNode): readonly PlacedExpression[] {
  const { process } = graph;
  const { expressions, writes } = readsAndWrites(node);
  const { ran, exit } = graph.at(node.id);
  const sites = graph.sitesIn(node);
  // These expressions read the variables of a called process.
  const foreign = writes.flatMap(({ origin }) => (origin.kind === 'called' ? origin.expression : []));
  const endsProcess = node.kind === 'endEvent' && endedScopeOf(process, node) === process.id;
  return [
    ...expressions
      .filter((expression) => !foreign.includes(expression))
      .map((expression) => ({ expression, points: sites.get(expression)?.points ?? [ran] })),
    ...(endsProcess ? (process.result ?? []) : []).map(({ expression }) => ({
      expression,
      points: [graph.at(process.id).worked],
    })),
    ...node.outgoing
      .flatMap((id) => process.flows.get(id)?.condition ?? [])
      .map((expression) => ({ expression, points: [exit] })),
  ];
}

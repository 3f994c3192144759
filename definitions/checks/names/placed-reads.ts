/** Lists the expressions of a process with their places, and with the variables and fields that each reads. */
import type { Place } from '../../../base/engine-error.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { placedExpressionsOf } from '../../model/variables/placed-expressions.ts';
import type { Site, WriteGraph } from '../../model/variables/write-graph.ts';
import { pathOf } from '../nulls/guards.ts';

export interface PlacedReads {
  readonly expression: CompiledExpression;
  /** Each path begins with a variable. */
  readonly paths: readonly (readonly string[])[];
  readonly site: Site;
  readonly place: Place;
}

export function placedReadsOf(graph: WriteGraph): readonly PlacedReads[] {
  const { nodes, flows } = graph.process;
  return [...nodes.values()].flatMap((node) => {
    const outgoing = node.outgoing.flatMap((id) => flows.get(id) ?? []);
    const places = new Map(outgoing.map(({ condition, place }) => [condition, place]));
    return placedExpressionsOf(graph, node).map(({ expression, points }) => {
      const { tree, text, names, templateReads } = expression;
      const paths = templateReads?.map(({ path }) => path) ?? pathsIn(tree, text);
      // An event may evaluate its expressions at any time, and a boundary event sees the variables of its activity.
      const scopeId = node.kind === 'boundaryEvent' ? node.attachedToId : node.id;
      return {
        expression,
        paths: paths.filter(([name = '']) => names.includes(name)),
        site: 'triggers' in node ? graph.anyTimeIn(scopeId) : { points, scopeId },
        place: places.get(expression) ?? node.place,
      };
    });
  });
}

function pathsIn(node: Expression, text: string): readonly (readonly string[])[] {
  let root = node;
  while (root.kind === 'path') root = root.source;
  if (root.kind === 'name') return [pathOf(node, text)];
  // A name in a filter may be a field of the item.
  return (root.kind === 'filter' ? [root.source] : childExpressions(root)).flatMap((child) =>
    pathsIn(child, text),
  );
}

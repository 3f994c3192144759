/**
 * Estimates at compile time what a node costs in budget units, and how much stack it needs (its height).
 *
 * C1 A node's cost includes all its children, even those that will be skipped, so that nothing need be counted while it runs.
 *    Loop bodies, filter conditions and function bodies are charged each time they run.
 */
import { childExpressions, type Expression, type Iteration } from '../ast.ts';

/** The budget units for advancing to the next element of an iteration or a filter. */
const ELEMENT_UNITS = 2;

/** The budget units for each kind of node, without its children. An unlisted kind costs 1. */
const nodeUnits: Partial<Record<Expression['kind'], number>> = {
  name: 2,
  path: 2,
  context: 4,
  list: 3,
  range: 4,
  function: 8,
  invocation: 5,
  'instance-of': 2,
  for: 5,
  quantified: 3,
  filter: 5,
};
/** The additional budget units for each entry of a context, item of a list or argument of a call. */
const CHILD_UNITS = 2;
const costlyChildren: ReadonlySet<Expression['kind']> = new Set(['context', 'list', 'invocation']);

/** Returns the budget units for evaluating a node and its children once (C1). */
export function unitsOf(node: Expression): number {
  const children = onceEvaluated(node);
  const own =
    (nodeUnits[node.kind] ?? 1) + (costlyChildren.has(node.kind) ? children.length * CHILD_UNITS : 0);
  return sum(children.map(unitsOf)) + own;
}

/** Returns the cost of one step of a loop or filter that evaluates these nodes for each element. */
export function unitsPerElement(nodes: readonly Expression[]): number {
  return ELEMENT_UNITS + sum(nodes.map(unitsOf));
}

/** Lists the children that run at most once for each evaluation of the node, which excludes loop and function bodies. */
function onceEvaluated(node: Expression): readonly Expression[] {
  switch (node.kind) {
    case 'for':
    case 'quantified':
      return node.iterations.slice(0, 1).flatMap(domainParts);
    case 'filter':
      return [node.source];
    case 'function':
      return [];
    default:
      return childExpressions(node);
  }
}

/** The expressions that an iteration's domain consists of. */
export function domainParts({ domain }: Iteration): readonly Expression[] {
  return domain.kind === 'iteration-range' ? [domain.start, domain.end] : [domain];
}

/** The stack that each kind of node needs without its children, by default 1. One unit is about 140 bytes, measured cold. */
const nodeHeights: Partial<Record<Expression['kind'], number>> = {
  conjunction: 2,
  disjunction: 2,
  list: 2,
  context: 3,
  invocation: 3,
  in: 4,
  quantified: 5,
  for: 5,
};

/** Estimates the stack that a node needs. The bodies of functions are left out, because they have a height of their own. */
export function heightOf(node: Expression): number {
  const own = nodeHeights[node.kind] ?? 1;
  if (node.kind === 'function') return own;
  const levels = node.kind === 'for' || node.kind === 'quantified' ? node.iterations.length : 0;
  return own + levels + heightOfAll(childExpressions(node));
}

/** Nodes that are evaluated one after another need only the stack of the highest. */
export function heightOfAll(nodes: readonly Expression[]): number {
  return nodes.reduce((height, node) => Math.max(height, heightOf(node)), 0);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

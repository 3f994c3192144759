/** Works out what the outcome of a condition rules out: after `limit != null`, that `limit` is null. */
import type { CompiledExpression } from '../../feel.ts';
import { argumentValues, childExpressions, type Comparison, type Expression } from '../../feel/ast.ts';

/** A value may be null, and a list may be empty. */
export type Lack = 'null' | 'empty';

/** A guard says that the value at a path does not have a lack. */
export type Guard = `${Lack} ${string}`;

export interface GuardContext {
  readonly text: string;
  /** Returns the one expression that gives a variable its value, as in `set: { hasLimit: =limit != null }`. */
  readonly definitionOf?: (name: string) => CompiledExpression | undefined;
  /** Whether `x > 0` guards `x`. It does for the steps after it, but not for another operand of the same `and`. */
  readonly isDecided: boolean;
}

/** Returns a variable and the properties after it. Any other expression stands for itself, by its text. */
export function pathOf(node: Expression, text: string): readonly string[] {
  if (node.kind === 'path') return [...pathOf(node.source, text), node.property.name];
  return [node.kind === 'name' ? node.name : text.slice(node.from, node.to).replaceAll(/[\s()]/g, '')];
}

/** Lists the guards of which any one rules out the lack. If `lines` is not empty, then neither is `lines.price`. */
export function guardsAgainst(lack: Lack, path: readonly string[]): readonly Guard[] {
  return lack === 'null'
    ? [`null ${path.join('.')}`]
    : path.map((_, index) => notEmpty(path.slice(0, index + 1)));
}

export function notEmpty(path: readonly string[]): Guard {
  return `empty ${path.join('.')}`;
}

export function callOf(node: Expression): readonly [name: string, ...args: Expression[]] {
  return node.kind === 'invocation' && node.callee.kind === 'name'
    ? [node.callee.name, ...argumentValues(node.arguments)]
    : [''];
}

/** These functions give null for an empty list. */
export const AGGREGATES = ['sum', 'min', 'max', 'mean', 'median', 'product', 'stddev'];

export function guardsOf(node: Expression, outcome: boolean, context: GuardContext): readonly Guard[] {
  switch (node.kind) {
    case 'conjunction':
    case 'disjunction': {
      const each = node.operands.map((operand) => guardsOf(operand, outcome, context));
      if (outcome === (node.kind === 'conjunction')) return each.flat();
      return (each[0] ?? []).filter((guard) => each.every((guards) => guards.includes(guard)));
    }
    case 'comparison':
      return guardsOfComparison(node, outcome, context);
    case 'instance-of':
      return outcome ? notNull(node.value, context.text) : [];
    case 'in':
    case 'between':
      return outcome && context.isDecided ? notNull(node.value, context.text) : [];
    case 'quantified':
      return outcome === (node.quantifier === 'some')
        ? childExpressions(node)
            .slice(0, -1)
            .map((domain) => notEmpty(pathOf(domain, context.text)))
        : [];
    default: {
      const [name, argument] = callOf(node);
      if (name === 'not' && argument !== undefined) return guardsOf(argument, !outcome, context);
      const defined = definitionIn(node, context);
      return [
        ...(context.isDecided ? notNull(node, context.text) : []),
        ...(defined
          ? guardsOf(defined.tree, outcome, { text: defined.text, isDecided: context.isDecided })
          : []),
      ];
    }
  }
}

function definitionIn(node: Expression, { definitionOf }: GuardContext): CompiledExpression | undefined {
  return node.kind === 'name' ? definitionOf?.(node.name) : undefined;
}

function guardsOfComparison(node: Comparison, outcome: boolean, context: GuardContext): readonly Guard[] {
  const { operator, left, right } = node;
  const { text, isDecided } = context;
  const isEqual = outcome === (operator === '=');
  const ofSide = (side: Expression, other: Expression): readonly Guard[] => {
    if (operator !== '=' && operator !== '!=') return isDecided ? notNull(side, text) : [];
    if (other.kind === 'null') return isEqual ? [] : notNull(side, text);
    if (other.kind === 'list' && other.items.length === 0)
      return isEqual ? [] : [notEmpty(pathOf(side, text))];
    if (!isEqual) return [];
    return other.kind === 'boolean'
      ? guardsOf(side, other.value, { ...context, isDecided: true })
      : notNull(side, text);
  };
  const ofCount = (side: Expression, other: Expression): readonly Guard[] => {
    const counted = definitionIn(side, context) ?? { tree: side, text };
    const [name, list] = callOf(counted.tree);
    if (name !== 'count' || list === undefined) return [];
    // A bound that is computed is taken to be positive.
    const bound = other.kind === 'number' ? Number(other.text) : 1;
    const holdsIfEmpty = holdsForDifference[operator](side === left ? -bound : bound);
    return holdsIfEmpty === outcome ? [] : [notEmpty(pathOf(list, counted.text))];
  };
  return [ofSide, ofCount].flatMap((guards) => [...guards(left, right), ...guards(right, left)]);
}

const holdsForDifference: Record<Comparison['operator'], (difference: number) => boolean> = {
  '=': (difference) => difference === 0,
  '!=': (difference) => difference !== 0,
  '<': (difference) => difference < 0,
  '<=': (difference) => difference <= 0,
  '>': (difference) => difference > 0,
  '>=': (difference) => difference >= 0,
};

/** If a value is not null, then neither are the operands from which it was computed. */
function notNull(node: Expression, text: string): readonly Guard[] {
  const [name, argument] = callOf(node);
  const list = node.kind === 'filter' ? node.source : argument;
  const hasItem = node.kind === 'filter' ? node.condition.kind === 'number' : AGGREGATES.includes(name);
  const operands = ['path', 'arithmetic', 'negation'].includes(node.kind) ? childExpressions(node) : [list];
  return [
    ...guardsAgainst('null', pathOf(node, text)),
    ...(hasItem && list !== undefined ? [notEmpty(pathOf(list, text))] : []),
    ...operands.flatMap((operand) => (operand === undefined ? [] : notNull(operand, text))),
  ];
}

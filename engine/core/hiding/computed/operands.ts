/** Finds the data that an expression calculates with, tests or cuts. A value that it only passes on is no operand. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import {
  argumentValues,
  childExpressions,
  type Expression,
  type Invocation,
} from '../../../../definitions/feel/ast.ts';
import { CUTTING_FUNCTIONS } from '../../../../definitions/package/derivations.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { valuesGivenTo } from './choices.ts';
import { calleeOf, isLookup } from './computed-parts.ts';

/** An `added` operand is calculated with if it is a number. If it is a text, it is only joined to another. */
export type Use = 'computed' | 'added' | 'cut';

export interface Operand {
  readonly path: Path;
  readonly use: Use;
}

/** The results of these functions have the values of their arguments. */
const COLLECTORS = new Set([
  ...['append', 'concatenate', 'insert before', 'union', 'distinct values', 'flatten', 'reverse'],
  ...['context', 'context put', 'context merge', 'put', 'put all', 'get entries', 'get or else'],
]);
const TEXT_MAKERS = new Set([
  ...['string', 'string join', 'upper case', 'lower case', 'trim', 'to json', 'from json'],
  ...['juelText', 'juelJson'],
]);
const CONVERSIONS = new Set(['number', 'date', 'time', 'date and time', 'duration']);

/** These functions tell only what views show too. */
const COUNTERS = new Set(['count', 'is defined', 'is empty', 'juelHasVariable']);

const operandsOfTrees = new WeakMap<Expression, readonly Operand[]>();

export function operandsOf(expression: CompiledExpression): readonly Operand[] {
  return getOrAdd(operandsOfTrees, expression.tree, () => {
    const search = new OperandSearch(expression);
    // A template's `#if` alone tests only whether there is a value.
    const lookups = expression.templateChoices?.filter(({ kind }) => kind === 'filter');
    for (const each of lookups ?? [expression.tree]) search.visit(each, [], null, []);
    return [...search.operands.values()];
  });
}

class OperandSearch {
  readonly operands = new Map<string, Operand>();
  readonly #expression: CompiledExpression;
  readonly #followed = new Set<string>();

  constructor(expression: CompiledExpression) {
    this.#expression = expression;
  }

  /**
   * @param keys the expression reads these fields of the node's value, one after the other
   * @param use null if the value is only passed on
   * @param tables the lists that the filters around the node select from
   */
  visit(node: Expression, keys: Path, use: Use | null, tables: readonly Expression[]): void {
    const visitAll = (children: readonly Expression[], own: Use | null, path: Path = []): void => {
      for (const child of children) this.visit(child, path, own, tables);
    };
    const children = childExpressions(node);
    switch (node.kind) {
      case 'name':
        return use === null ? undefined : this.#visitName(node.name, keys, use, tables);
      case 'path':
        // In `date(born).year`, the field is cut from the function's argument.
        if (CONVERSIONS.has(calleeOf(node.source))) visitAll(children, 'computed');
        return visitAll(children, use, [node.property.name, ...keys]);
      case 'filter':
        this.visit(node.condition, [], 'computed', [...tables, node.source]);
        return visitAll([node.source], use, keys);
      case 'if':
        visitAll([node.condition], 'computed');
        return visitAll([node.consequent, node.alternative], use, keys);
      case 'context':
        for (const { key, value } of node.entries)
          visitAll([value], (keys[0] ?? key.name) === key.name ? use : null, keys.slice(1));
        return;
      case 'for':
        for (const { domain } of node.iterations)
          if (domain.kind === 'iteration-range') visitAll([domain.start, domain.end], 'computed');
          else visitAll([domain], null);
        return visitAll([node.body], use, keys);
      case 'quantified':
        visitAll(children.slice(0, -1), null);
        return visitAll([node.condition], 'computed');
      case 'list':
      case 'function':
        return visitAll(children, use, keys);
      case 'arithmetic':
        if (use === 'cut') visitAll(children, use);
        return visitAll(children, node.operator === '+' && use !== 'computed' ? 'added' : 'computed');
      case 'invocation':
        return this.#visitCall(node, keys, use, tables);
      default:
        // `paid.echo = null` tells only whether there is a value.
        return visitAll(children, children.some(({ kind }) => kind === 'null') ? null : 'computed');
    }
  }

  /** The name may be a variable, a name that the expression gives itself, or a field of a filter's items. */
  #visitName(name: string, keys: Path, use: Use, tables: readonly Expression[]): void {
    const { names, tree } = this.#expression;
    const id = JSON.stringify([name, keys, use]);
    if (names.includes(name)) this.operands.set(id, { path: [name, ...keys], use });
    // Only the first key is followed, because a function may call itself with one more.
    const first = keys.slice(0, 1);
    const place = JSON.stringify([name, first, use, tables.at(-1)?.from]);
    if (this.#followed.has(place)) return;
    this.#followed.add(place);
    for (const value of valuesGivenTo(name, tree)) this.visit(value, first, use, []);
    for (const table of tables) this.visit(table, name === 'item' ? first : [name, ...first], use, []);
  }

  #visitCall(node: Invocation, keys: Path, use: Use | null, tables: readonly Expression[]): void {
    const [callee, values] = [calleeOf(node), argumentValues(node.arguments)];
    const [table, key] = values;
    if (callee === '') this.visit(node.callee, keys, use, tables);
    if (isLookup(node) && node.arguments.kind === 'positional' && table !== undefined) {
      this.visit(table, key?.kind === 'string' ? [key.value, ...keys] : keys, use, tables);
      for (const each of values.slice(1)) this.visit(each, [], 'computed', tables);
    } else {
      const path = COLLECTORS.has(callee) ? keys : [];
      for (const each of values) this.visit(each, path, useOfArguments(callee, use), tables);
    }
  }
}

function useOfArguments(callee: string, use: Use | null): Use | null {
  if (COUNTERS.has(callee)) return null;
  if (COLLECTORS.has(callee)) return use;
  if (TEXT_MAKERS.has(callee)) return use === 'added' ? null : use;
  if (CONVERSIONS.has(callee)) return use === 'added' ? 'computed' : use;
  const isCutting = CUTTING_FUNCTIONS.includes(callee) || callee === 'to base64';
  return isCutting && use !== 'computed' ? 'cut' : 'computed';
}

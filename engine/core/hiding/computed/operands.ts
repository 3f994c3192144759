/** Finds the parts of an expression that compute with their data. A part computes unless it is known to pass its values on whole. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { partOf, type CompiledExpression } from '../../../../definitions/feel.ts';
import { argumentValues, childExpressions, type Expression } from '../../../../definitions/feel/ast.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { calleeOf, isLookup } from './computed-parts.ts';

export interface Operands {
  /** Any data that these parts read may change the result. */
  readonly parts: readonly Expression[];
  /** The expression passes on a property of the value at each path. If that is a date, the property is a piece of it. */
  readonly owners: readonly Path[];
}

const TEXT_MAKERS = new Set([
  ...['string', 'string join', 'upper case', 'lower case', 'trim', 'to json'],
  ...['juelText', 'juelJson'],
]);

/** The results of these functions have the values of their arguments, or tell only what views show too. */
const PASSERS = new Set([
  ...TEXT_MAKERS,
  ...['append', 'concatenate', 'flatten', 'reverse', 'context put', 'context merge', 'get or else'],
  ...['count', 'is defined', 'is empty', 'not', 'juelHasVariable'],
]);

/** A comparison inside one of these is a part of its own. */
const PASSING_KINDS: readonly Expression['kind'][] = ['list', 'if', 'conjunction', 'disjunction'];

const operandsOfTrees = new WeakMap<Expression, Operands>();

export function operandsOf({ tree }: CompiledExpression): Operands {
  return getOrAdd(operandsOfTrees, tree, () => {
    const parts: Expression[] = [];
    const owners: Path[] = [];
    const visit = (node: Expression): void => {
      const path = placeOf(node);
      if (path !== null) {
        if (path.length > 1) owners.push(path.slice(0, -1));
      } else if (node.kind === 'context') {
        const keys = node.entries.map(({ key }) => key.name);
        // An entry that a later one reads may hold any data of the context.
        if (node.entries.some(({ value }, index) => readsAny(value, keys.slice(0, index)))) parts.push(node);
        else for (const { value } of node.entries) visit(value);
      } else if (PASSERS.has(calleeOf(node)) && node.kind === 'invocation')
        for (const value of argumentValues(node.arguments)) visit(value);
      else if (PASSING_KINDS.includes(node.kind) || isText(node) || isNullTest(node))
        for (const child of childExpressions(node)) visit(child);
      else parts.push(node);
    };
    visit(tree);
    return { parts, owners };
  });
}

const pathsOfParts = new WeakMap<Expression, readonly Path[]>();

/** Returns the paths of the data that a part can see, beginning with a variable's name. */
export function pathsReadBy(expression: CompiledExpression, part: Expression): readonly Path[] {
  const placesIn = (node: Expression): readonly Path[] => {
    const path = placeOf(node);
    return path === null ? childExpressions(node).flatMap(placesIn) : [path];
  };
  return getOrAdd(pathsOfParts, part, () => {
    const places = placesIn(part);
    return partOf(expression, part).names.flatMap((name) => {
      const own = places.filter(([variable]) => variable === name);
      // A script may name a variable in a text.
      return own.length > 0 ? own : [[name]];
    });
  });
}

function readsAny(node: Expression, names: readonly string[]): boolean {
  if (node.kind === 'name') return names.includes(node.name);
  return childExpressions(node).some((child) => readsAny(child, names));
}

/** Returns the names on the way to the value that the node selects by constants, as `paid.lines[1].sku` does. */
function placeOf(node: Expression): Path | null {
  const within = (source: Expression | undefined, ...keys: Path): Path | null => {
    const path = source === undefined ? null : placeOf(source);
    return path && [...path, ...keys];
  };
  if (node.kind === 'name') return [node.name];
  if (node.kind === 'path') return within(node.source, node.property.name);
  if (node.kind === 'filter' && node.condition.kind === 'number') return within(node.source);
  if (node.kind !== 'invocation' || !isLookup(node)) return null;
  const [table, key] = argumentValues(node.arguments);
  return key?.kind === 'string' ? within(table, key.value) : null;
}

/** A `+` joins texts if one of its sides surely is one. */
function isText(node: Expression): boolean {
  if (node.kind === 'arithmetic') return node.operator === '+' && childExpressions(node).some(isText);
  return node.kind === 'string' || TEXT_MAKERS.has(calleeOf(node));
}

function isNullTest(node: Expression): boolean {
  return node.kind === 'comparison' && [node.left, node.right].some(({ kind }) => kind === 'null');
}

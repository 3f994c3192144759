/** Finds the parts of an expression's result that are computed from a secret, by walking the expression and the result together. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, ownProperty, type Value } from '../../../../definitions/data/values/value.ts';
import { partOf, type CallObserver, type CompiledExpression } from '../../../../definitions/feel.ts';
import {
  argumentValues,
  childExpressions,
  type Expression,
  type Identifier,
} from '../../../../definitions/feel/ast.ts';
import { UNKNOWN_PATH } from '../../../../definitions/model/variables/template-names.ts';
import { UNPACKING_FUNCTIONS } from '../../../../definitions/package/derivations.ts';
import { isSelection, mentionsOf } from '../../../../definitions/package/sensitive-names.ts';

const SPLITTERS = ['split', 'extract'];

interface Options {
  /** A value counts too if an `if` or a filter has chosen it by a secret. */
  readonly withChoices?: boolean;
  /** Recognises the copies that the tree alone does not show. */
  readonly isCopy?: (node: Expression, value: Value) => boolean;
}

/** Leaves out the copies, and whatever only stands beside a secret in a context or a list. */
export function partsComputedFrom(
  names: readonly string[],
  expression: CompiledExpression,
  result: Value,
  options: Options = {},
): readonly Value[] {
  const { tree } = expression;
  const secretNames = [...names];
  const namesSecret = (node: Expression): boolean => mentionsAny(secretNames, withTree(expression, node));
  const partsOfNode = (node: Expression, value: Value = null): readonly Value[] =>
    namesSecret(node) ? partsComputedFrom(secretNames, withTree(expression, node), value, options) : [];
  if (tree.kind === 'if') {
    const parts = [tree.consequent, tree.alternative].flatMap((node) => partsOfNode(node, result));
    return options.withChoices && testsSecret(tree.condition, namesSecret) ? [result, ...parts] : parts;
  }
  if (options.withChoices && filtersOf(tree).some(namesSecret)) return [result];
  if (Array.isArray(result)) {
    const items = result as readonly Value[];
    if (tree.kind === 'list') return tree.items.flatMap((node, index) => partsOfNode(node, items[index]));
    // A loop over a secret reads it under another name, so only a loop over ordinary data is taken apart.
    if (
      tree.kind === 'for' &&
      !childExpressions(tree).some((node) => node !== tree.body && namesSecret(node))
    ) {
      // In FEEL, `partial` holds the results of the earlier rounds.
      secretNames.push('partial');
      return items.flatMap((item) => partsOfNode(tree.body, item));
    }
  }
  if (tree.kind !== 'context' || !isContext(result))
    return isSelection(tree) || options.isCopy?.(tree, result) ? [] : [result];
  return tree.entries.flatMap(({ key, value }) => {
    // A later entry may read this one.
    if (namesSecret(value)) secretNames.push(key.name);
    return partsOfNode(value, ownProperty(result, key.name));
  });
}

export type NodeTest = (node: Expression) => boolean;

/** Returns a test for the names that also knows those which the expression itself gives to their values, or to what it computes from them. */
export function nameTestOf(names: readonly string[], expression: CompiledExpression): NodeTest {
  // A template's helper may have computed such a value from anything.
  const locals = new Set(expression.templateChoices ? UNKNOWN_PATH : []);
  // The text in `method = "card"` mentions the variable `card`, but only a look-up can read it by that.
  const readsByText = mentionsAny(UNPACKING_FUNCTIONS, expression);
  const reads = (node: Expression): boolean =>
    (node.kind === 'name' && names.includes(node.name)) ||
    (node.kind === 'path' && names.includes(node.property.name)) ||
    childExpressions(node).some((child) =>
      child.kind === 'string' ? (readsByText || isLookup(node)) && names.includes(child.value) : reads(child),
    );
  const namesSecret = (node: Expression): boolean =>
    reads(node) || (locals.size > 0 && partOf(expression, node).names.some((name) => locals.has(name)));
  const bind = ({ name }: Identifier, values: readonly Expression[]): void => {
    for (const value of values) visit(value);
    if (values.some(namesSecret)) locals.add(name);
  };
  function visit(node: Expression): void {
    if (node.kind === 'context') for (const { key, value } of node.entries) bind(key, [value]);
    else if (node.kind === 'for' || node.kind === 'quantified') {
      for (const { variable, domain } of node.iterations)
        bind(variable, domain.kind === 'iteration-range' ? [domain.start, domain.end] : [domain]);
      visit(node.kind === 'for' ? node.body : node.condition);
    } else {
      // A function may be called with anything.
      if (node.kind === 'function') for (const { name } of node.parameters) locals.add(name.name);
      for (const child of childExpressions(node)) visit(child);
    }
  }
  visit(expression.tree);
  return namesSecret;
}

/** Returns the conditions and indexes by which a selection filters. */
function filtersOf(selection: Expression): readonly Expression[] {
  if (selection.kind === 'filter') return [selection.condition, ...filtersOf(selection.source)];
  return selection.kind === 'path' ? filtersOf(selection.source) : [];
}

/** Whether the node only names a place in a variable, as `cards[1].month` does. */
export function isPlace(node: Expression): boolean {
  if (node.kind === 'filter') return node.condition.kind === 'number' && isPlace(node.source);
  return node.kind === 'path' ? isPlace(node.source) : node.kind === 'name';
}

/** `card = null` tells only whether there is a secret, which views show too. They do not show whether it has a field. */
export function testsSecret(condition: Expression, namesSecret: NodeTest): boolean {
  const tests = (operand: Expression): boolean => testsSecret(operand, namesSecret);
  if (condition.kind === 'conjunction' || condition.kind === 'disjunction')
    return condition.operands.some(tests);
  if (condition.kind === 'invocation' && calleeOf(condition) === 'not')
    return argumentValues(condition.arguments).some(tests);
  const sides = condition.kind === 'comparison' ? [condition.left, condition.right] : [];
  const isWhole = (node: Expression): boolean =>
    node.kind === 'name' || (node.kind === 'path' && isPlace(node) && !namesSecret(node.source));
  const isNullTest = sides.some(({ kind }) => kind === 'null') && sides.some(isWhole);
  return !isNullTest && namesSecret(condition);
}

export function calleeOf(call: Expression): string {
  return call.kind === 'invocation' && call.callee.kind === 'name' ? call.callee.name : '';
}

/** These functions give a part of their first argument, which the others select. */
const LOOKUPS = ['get value', 'sublist', 'remove', 'juelElement', 'juelIndex', 'juelProperty', 'juelProp'];

export function isLookup(node: Expression): boolean {
  return LOOKUPS.includes(calleeOf(node));
}

const expressionsOfNodes = new WeakMap<Expression, CompiledExpression>();

/** Returns the same object for a node each time, so that its mentions are collected only once. */
function withTree(expression: CompiledExpression, tree: Expression): CompiledExpression {
  return getOrAdd(expressionsOfNodes, tree, () => ({ ...expression, tree }));
}

export function mentionsAny(names: readonly string[], expression: CompiledExpression): boolean {
  const mentions = mentionsOf(expression);
  return names.some((name) => mentions.has(name));
}

type CallTest = (call: CompiledExpression) => boolean;

/** Keeps the texts that the functions of one evaluation give, because an answer may quote a number without the `"pan="` before it. */
export class CallResults {
  readonly #byCall = new Map<Expression, Set<string>>();
  readonly #taken = new Map<Expression, Set<unknown>>();

  readonly note: CallObserver = (call, result, isChoice = false) => {
    if (isChoice || isLookup(call)) getOrAdd(this.#taken, call, () => new Set()).add(result);
    if (isChoice) return;
    // Of the functions that give a list, only these make new texts.
    const isSplit = SPLITTERS.includes(calleeOf(call)) && Array.isArray(result);
    for (const text of isSplit ? (result as readonly unknown[]) : [result])
      if (typeof text === 'string' || typeof text === 'boolean')
        getOrAdd(this.#byCall, call, () => new Set()).add(String(text));
  };

  get isEmpty(): boolean {
    return this.#byCall.size === 0;
  }

  /** Returns the values that a branch, a filter or a look-up has given. */
  takenAt(node: Expression): readonly Value[] {
    return [...(this.#taken.get(node) ?? [])] as readonly Value[];
  }

  /** Returns the texts of the calls that may have read a secret. */
  from(expression: CompiledExpression, readsSecret: CallTest): readonly string[] {
    return this.byCall(expression, readsSecret).flatMap(([, texts]) => [...texts]);
  }

  /** A name that the expression declares itself may hold a secret too. */
  byCall(
    expression: CompiledExpression,
    readsSecret: CallTest,
  ): readonly (readonly [call: CompiledExpression, texts: ReadonlySet<string>])[] {
    const isOwn = (name: string): boolean => !expression.names.includes(name);
    return [...this.#byCall].flatMap(([call, texts]) => {
      const part = partOf(expression, call);
      return part.names.some(isOwn) || readsSecret(part) ? [[part, texts] as const] : [];
    });
  }
}

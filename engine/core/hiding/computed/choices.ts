/** Finds where an expression chooses a part of its result by a secret: with an `if`, a filter, a look-up, `min` or `max`. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import { argumentValues, childExpressions, type Expression } from '../../../../definitions/feel/ast.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { calleeOf, isLookup, nameTestOf, testsSecret, type NodeTest } from './computed-parts.ts';

/** A part of an expression that a secret may choose. */
export interface Option {
  readonly node: Expression;
  /** The expression reads these fields of the node's value, one after the other. */
  readonly keys: Path;
  /** The node is the list or object in which a secret selects. The selection is an option too. */
  readonly isTable: boolean;
}

/** Says how a node is used. Its `role` is null if no secret chooses it. */
interface Use {
  readonly role: 'option' | 'table' | null;
  readonly keys: Path;
}

const UNCHOSEN: Use = { role: null, keys: [] };

/** A look-up takes its table under one of these names. */
const TABLE_PARAMETERS = ['m', 'context', 'list'];

const EXTREMES = ['min', 'max'];

/** What these give has none of the values that they read. */
const MEASURES = ['count', 'sum', 'mean', 'string length', 'list contains', 'contains'];
const TESTS: readonly Expression['kind'][] = ['comparison', 'between', 'in', 'quantified', 'instance-of'];

const optionsOfTrees = new WeakMap<Expression, Map<string, readonly Option[]>>();

/** Returns the options that name no secret themselves. A branch that names one may have such options inside. */
export function optionsChosenBy(names: readonly string[], expression: CompiledExpression): readonly Option[] {
  const known = getOrAdd(optionsOfTrees, expression.tree, () => new Map<string, readonly Option[]>());
  return getOrAdd(known, JSON.stringify(names), () => {
    const search = new OptionSearch(nameTestOf(names, expression));
    for (const tree of expression.templateChoices ?? [expression.tree]) search.visit(tree, UNCHOSEN);
    return search.options;
  });
}

class OptionSearch {
  readonly options: Option[] = [];
  readonly #namesSecret: NodeTest;

  constructor(namesSecret: NodeTest) {
    this.#namesSecret = namesSecret;
  }

  visit(node: Expression, use: Use): void {
    const { role, keys } = use;
    if (node.kind === 'if') {
      const isChoice = testsSecret(node.condition, this.#namesSecret);
      for (const branch of [node.consequent, node.alternative])
        this.visit(branch, { role: isChoice ? 'option' : role, keys });
      return;
    }
    // The text "card" mentions the variable `card`, but does not read it.
    if (role !== null && (node.kind === 'string' || !this.#namesSecret(node))) this.#add(node, use);
    if (node.kind === 'path') this.#visitField(node, node.source, node.property.name, use);
    else if (node.kind === 'filter') this.#visitSelection(node, node.source, [node.condition], use);
    else if (node.kind === 'invocation') this.#visitCall(node, use);
    else if (node.kind === 'context')
      for (const { key, value } of node.entries)
        this.visit(value, (keys[0] ?? key.name) === key.name ? { role, keys: keys.slice(1) } : UNCHOSEN);
    else if (node.kind === 'list' || (node.kind === 'arithmetic' && node.operator === '+'))
      for (const child of childExpressions(node)) this.visit(child, use);
    else if (!TESTS.includes(node.kind))
      for (const child of childExpressions(node))
        this.visit(child, node.kind === 'for' && child === node.body ? use : UNCHOSEN);
  }

  #add(node: Expression, { role, keys }: Use): void {
    this.options.push({ node, keys, isTable: role === 'table' });
  }

  #visitField(node: Expression, source: Expression, key: string, { role, keys }: Use): void {
    const isSecretField = this.#namesSecret(node) && !this.#namesSecret(source);
    this.visit(source, isSecretField ? UNCHOSEN : { role, keys: [key, ...keys] });
  }

  #visitSelection(node: Expression, table: Expression, selectors: readonly Expression[], use: Use): void {
    const isChoice = selectors.some(this.#namesSecret);
    if (isChoice && !this.#namesSecret(table)) this.#add(node, { ...use, role: 'option' });
    this.visit(table, { ...use, role: isChoice || use.role !== null ? 'table' : null });
  }

  #visitCall(node: Extract<Expression, { kind: 'invocation' }>, use: Use): void {
    const given = node.arguments;
    const values = argumentValues(given);
    const named = given.kind === 'named' ? given.entries : [];
    const first = named.find(({ name }) => TABLE_PARAMETERS.includes(name.name))?.value ?? values[0];
    const others = values.filter((each) => each !== first);
    this.visit(node.callee, UNCHOSEN);
    if (first === undefined || MEASURES.includes(calleeOf(node))) return;
    if (isLookup(node)) {
      if (others[0]?.kind === 'string') this.#visitField(node, first, others[0].value, use);
      else this.#visitSelection(node, first, others, use);
    } else if (EXTREMES.includes(calleeOf(node)) && this.#namesSecret(node)) {
      for (const each of values) this.visit(each, { role: 'option', keys: [] });
    } else {
      // Most functions change their first argument, as `upper case` and `sort` do.
      this.visit(first, use);
      for (const each of others) this.visit(each, UNCHOSEN);
    }
  }
}

/** Finds where an expression chooses a part of its result by a secret: with an `if`, a filter, a look-up, `min` or `max`. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import {
  argumentValues,
  childExpressions,
  pathOf,
  type ContextLiteral,
  type Expression,
  type If,
  type Invocation,
} from '../../../../definitions/feel/ast.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { calleeOf, isLookup, nameTestOf, testsSecret, type NodeTest } from './computed-parts.ts';

/** Says how the result uses a node. */
interface Use {
  /** This is null if no secret chooses the node. In a table, a secret selects, and the selection is an option too. */
  readonly role: 'option' | 'table' | null;
  /** The expression reads these fields of the node's value, one after the other. */
  readonly keys: Path;
  /** The value may become a part of a longer text. */
  readonly isJoined: boolean;
  /** Both branches of the choice have the same value under these keys. */
  readonly sharedKeys: readonly string[];
}

/** A part of an expression that a secret may choose. */
export interface Option extends Omit<Use, 'role'> {
  readonly node: Expression;
  readonly isTable: boolean;
  readonly isBranch: boolean;
}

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
    const { templateChoices, tree } = expression;
    const search = new OptionSearch(names, expression);
    for (const each of templateChoices ?? [tree])
      search.visit(each, { role: null, keys: [], isJoined: templateChoices !== undefined, sharedKeys: [] });
    return search.options;
  });
}

function unchosen({ isJoined }: Use): Use {
  return { role: null, keys: [], isJoined, sharedKeys: [] };
}

/** Returns the parts of the tree from which a name that it declares itself may get its value. */
function valuesGivenTo(name: string, tree: Expression): readonly Expression[] {
  const nodes = [tree];
  // An array's iterator also visits the nodes that are added meanwhile.
  for (const node of nodes) for (const child of childExpressions(node)) nodes.push(child);
  const isParameter = nodes.some(
    (node) => node.kind === 'function' && node.parameters.some((each) => each.name.name === name),
  );
  const keys = nodes.flatMap((node) =>
    node.kind === 'context' ? node.entries.map(({ key }) => key.name) : [],
  );
  return nodes.flatMap((node): readonly Expression[] => {
    if (node.kind === 'context')
      return node.entries.flatMap(({ key, value }) => (key.name === name ? value : []));
    if (node.kind === 'for')
      return node.iterations.flatMap(({ variable, domain }) =>
        variable.name === name && domain.kind !== 'iteration-range' ? domain : [],
      );
    const isOwnCall = isParameter && node.kind === 'invocation' && ['', ...keys].includes(calleeOf(node));
    return isOwnCall ? argumentValues(node.arguments) : [];
  });
}

class OptionSearch {
  readonly options: Option[] = [];
  readonly #names: readonly string[];
  readonly #namesSecret: NodeTest;
  readonly #expression: CompiledExpression;
  readonly #branches = new Set<Expression>();
  readonly #followed = new Set<string>();

  constructor(names: readonly string[], expression: CompiledExpression) {
    this.#names = names;
    this.#namesSecret = nameTestOf(names, expression);
    this.#expression = expression;
  }

  visit(node: Expression, use: Use): void {
    if (use.role !== null && node.kind !== 'if' && this.#mayBeOrdinary(node)) this.#add(node, use);
    if (node.kind === 'if') this.#visitBranches(node, use);
    else if (node.kind === 'path') this.#visitField(node, node.source, node.property.name, use);
    else if (node.kind === 'filter') this.#visitSelection(node, node.source, [node.condition], use);
    else if (node.kind === 'invocation') this.#visitCall(node, use);
    else if (node.kind === 'context') this.#visitEntries(node, use);
    else if (node.kind === 'list') for (const item of node.items) this.visit(item, use);
    else if (node.kind === 'arithmetic' && node.operator === '+')
      for (const child of childExpressions(node)) this.visit(child, { ...use, isJoined: true });
    else if (!TESTS.includes(node.kind))
      for (const child of childExpressions(node))
        this.visit(child, node.kind === 'for' && child === node.body ? use : unchosen(use));
  }

  /** A name that the expression gives itself, as to a function's parameter, is judged by its value. */
  #mayBeOrdinary(node: Expression): boolean {
    return node.kind === 'name' ? !this.#names.includes(node.name) : !this.#namesSecret(node);
  }

  #add(node: Expression, { role, ...use }: Use): void {
    this.options.push({ ...use, node, isTable: role === 'table', isBranch: this.#branches.has(node) });
    if (node.kind !== 'name' || this.#expression.names.includes(node.name)) return;
    // Each name is followed once for its fields, because a function may call itself.
    const id = JSON.stringify([node.name, use.keys[0]]);
    if (this.#followed.has(id)) return;
    this.#followed.add(id);
    for (const value of valuesGivenTo(node.name, this.#expression.tree))
      this.visit(value, { ...use, role: 'table' });
  }

  #visitBranches({ condition, consequent, alternative }: If, use: Use): void {
    const isChoice = testsSecret(condition, this.#namesSecret);
    const [one, other] = [this.#entriesOf(consequent), this.#entriesOf(alternative)];
    const shared = [...one].flatMap(([key, text]) => (other.get(key) === text ? key : []));
    const own: Use = isChoice ? { ...use, role: 'option', sharedKeys: use.role === null ? shared : [] } : use;
    this.#branches.add(consequent).add(alternative);
    for (const branch of [consequent, alternative]) this.visit(branch, own);
  }

  /** Maps each key of a context that has a constant or a path to that value as it is written. */
  #entriesOf(node: Expression): ReadonlyMap<string, string> {
    const entries = node.kind === 'context' ? node.entries : [];
    // A path may begin with an earlier entry, which the branches need not share.
    const plain = entries.filter(({ value }, at) => {
      const [name] = pathOf(value) ?? [];
      return name === undefined
        ? value.kind === 'string'
        : entries.slice(0, at).every(({ key }) => key.name !== name);
    });
    return new Map(
      plain.map(({ key, value }) => [key.name, this.#expression.text.slice(value.from, value.to)]),
    );
  }

  #visitEntries({ entries }: ContextLiteral, use: Use): void {
    const [wanted, ...keys] = use.keys;
    for (const { key, value } of entries) {
      const isUsed = (wanted ?? key.name) === key.name && !use.sharedKeys.includes(key.name);
      this.visit(value, isUsed ? { ...use, keys, sharedKeys: [] } : unchosen(use));
    }
  }

  #visitField(node: Expression, source: Expression, key: string, use: Use): void {
    const isSecretField = this.#namesSecret(node) && !this.#namesSecret(source);
    this.visit(source, isSecretField ? unchosen(use) : { ...use, keys: [key, ...use.keys] });
  }

  #visitSelection(node: Expression, table: Expression, selectors: readonly Expression[], use: Use): void {
    const isChoice = selectors.some(this.#namesSecret);
    if (isChoice && !this.#namesSecret(table)) this.#add(node, { ...use, role: 'option' });
    this.visit(table, { ...use, role: isChoice || use.role !== null ? 'table' : null });
  }

  #visitCall(node: Invocation, use: Use): void {
    const given = node.arguments;
    const values = argumentValues(given);
    const named = given.kind === 'named' ? given.entries : [];
    const first = named.find(({ name }) => TABLE_PARAMETERS.includes(name.name))?.value ?? values[0];
    const others = values.filter((each) => each !== first);
    this.visit(node.callee, unchosen(use));
    if (first === undefined || MEASURES.includes(calleeOf(node))) return;
    if (isLookup(node)) {
      if (others[0]?.kind === 'string') this.#visitField(node, first, others[0].value, use);
      else this.#visitSelection(node, first, others, use);
    } else if (EXTREMES.includes(calleeOf(node)) && this.#namesSecret(node)) {
      for (const each of values) this.visit(each, { ...unchosen(use), role: 'option' });
    } else {
      // Most functions change their first argument, as `upper case` and `sort` do.
      this.visit(first, use);
      for (const each of others) this.visit(each, unchosen(use));
    }
  }
}

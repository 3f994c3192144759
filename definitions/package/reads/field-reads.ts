/** Finds the fields of variables that an expression reads, also through its filters, loops and contexts. */
import { argumentValues, childExpressions, type Expression, type Iteration } from '../../feel/ast.ts';
import { anyType, elementsOf, membersOf, type StaticType } from '../../feel/check/static-type.ts';

/** Describes the part of a value that is used. */
export interface Use {
  /** A list stands for each of its items, so the path has no indexes. */
  readonly path: readonly string[];
  /** The value at the path leaves the process whole, and its receiver asks for this type. */
  readonly sentAs?: StaticType | undefined;
  /** The receiver refuses null. */
  readonly isRequired?: boolean;
  /** The expression tests for null, or may mean something else by the name. The field then counts only if a type requires it. */
  readonly mayBeAbsent?: boolean;
  /** This use counts only if a type requires the field. Unlike a test for null, it excuses no other use. */
  readonly isConditional?: boolean;
}

export interface FieldRead extends Use {
  readonly name: string;
}

export const PLAIN_USE: Use = { path: [] };

type Reader = (use: Use) => readonly FieldRead[];
/** Resolves a name as it is bound at one place in an expression. */
type Names = (name: string, use: Use) => readonly FieldRead[];

/** The results of these functions consist of their arguments, or of those arguments' items. */
const PASSING_FUNCTIONS: ReadonlySet<string> = new Set([
  'append',
  'concatenate',
  'distinct values',
  'flatten',
  'get or else',
  'insert before',
  'remove',
  'reverse',
  'sort',
  'sublist',
  'union',
]);
const NULL_TESTS: ReadonlySet<string> = new Set(['get or else', 'is defined']);

/** Entries that each use the one before twice would double the work, so a walk ends after this many nodes. */
const MAX_VISITS = 20_000;

/** @param use how the expression's own result is used */
export function fieldReadsOf(tree: Expression, use: Use): readonly FieldRead[] {
  return new Walk().reads(tree, use, (name, own) => [{ ...own, name }]);
}

/** Returns the use of one entry of a context that is used so, or null if that entry is not used. */
export function useOfEntry(use: Use, key: string): Use | null {
  const { path, sentAs } = use;
  if (path.length > 0) return path[0] === key ? { ...use, path: path.slice(1) } : null;
  if (sentAs === undefined) return null;
  const type = itemTypeOf(sentAs);
  if (type.kind !== 'context') return { path, sentAs: anyType };
  const entry = type.entries.get(key) ?? anyType;
  const refusesNull = entry.kind !== 'any' && type.nullable?.includes(key) === false;
  return { path, sentAs: entry, isRequired: refusesNull && type.required?.includes(key) === true };
}

/** Returns the type of the innermost items, since a use does not tell a list from its items. */
export function itemTypeOf(type: StaticType): StaticType {
  return membersOf(type).some(({ kind }) => kind === 'list') ? itemTypeOf(elementsOf(type)) : type;
}

class Walk {
  #visitCount = 0;

  reads(node: Expression, use: Use, names: Names): readonly FieldRead[] {
    this.#visitCount += 1;
    if (this.#visitCount > MAX_VISITS) return [];
    const within = (nodes: readonly Expression[], own = PLAIN_USE): readonly FieldRead[] =>
      nodes.flatMap((each) => this.reads(each, own, names));
    switch (node.kind) {
      case 'name':
        return names(node.name, use);
      case 'path':
        return within([node.source], { ...use, path: [node.property.name, ...use.path] });
      case 'filter': {
        const inner = inFilter(names, (own) => within([node.source], own));
        return [...within([node.source], use), ...this.reads(node.condition, PLAIN_USE, inner)];
      }
      case 'if':
        return [
          ...within([node.condition]),
          ...within([node.consequent, node.alternative], { ...use, isRequired: false }),
        ];
      case 'list':
        return within(node.items, use);
      case 'for':
        return this.#loop(node.iterations, node.body, use, names);
      case 'quantified':
        return this.#loop(node.iterations, node.condition, PLAIN_USE, names);
      case 'context':
        return this.#context(node, use, names);
      case 'function': {
        const inner = node.parameters.reduce((outer, { name }) => bind(outer, name.name, () => []), names);
        return this.reads(node.body, PLAIN_USE, inner);
      }
      case 'invocation': {
        const callee = node.callee.kind === 'name' ? node.callee.name : '';
        const own = PASSING_FUNCTIONS.has(callee) ? { ...use, sentAs: use.sentAs && anyType } : PLAIN_USE;
        return within(argumentValues(node.arguments), {
          ...own,
          isRequired: false,
          mayBeAbsent: NULL_TESTS.has(callee),
        });
      }
      default: {
        const children = childExpressions(node);
        return within(children, { path: [], mayBeAbsent: children.some(({ kind }) => kind === 'null') });
      }
    }
  }

  #loop(
    [first, ...others]: readonly Iteration[],
    body: Expression,
    use: Use,
    names: Names,
  ): readonly FieldRead[] {
    if (first === undefined) return this.reads(body, use, names);
    const { variable, domain } = first;
    const sources = domain.kind === 'iteration-range' ? [domain.start, domain.end] : [domain];
    const items: Reader = (own) => sources.flatMap((source) => this.reads(source, own, names));
    return [...items(PLAIN_USE), ...this.#loop(others, body, use, bind(names, variable.name, items))];
  }

  #context(
    { entries }: Extract<Expression, { kind: 'context' }>,
    use: Use,
    outer: Names,
  ): readonly FieldRead[] {
    let names = outer;
    return entries.flatMap(({ key, value }) => {
      const before = names;
      const entry: Reader = (own) => this.reads(value, own, before);
      names = bind(before, key.name, entry);
      return entry(useOfEntry(use, key.name) ?? PLAIN_USE);
    });
  }
}

function bind(outer: Names, boundName: string, reader: Reader): Names {
  return (name, use) => (name === boundName ? reader(use) : outer(name, use));
}

/** A name in a filter is a field of the item, or else a variable. */
function inFilter(outer: Names, items: Reader): Names {
  const either: Names = (name, use) => [
    ...items({ ...use, path: [name, ...use.path], mayBeAbsent: true }),
    ...outer(name, use),
  ];
  return bind(either, 'item', items);
}

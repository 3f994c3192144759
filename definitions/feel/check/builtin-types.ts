/**
 * Lists the result types of built-in functions, and the item types of variadic ones. An unlisted function may return any type. A
 * test compares the table with the functions themselves.
 */
import type { Expression } from '../ast.ts';
import { orderedKinds, type ValueKind } from '../value-kind.ts';
import {
  anyType,
  describe,
  describeKind,
  elementsOf,
  listOf,
  mayBe,
  openContext,
  simple,
  unionOf,
  type StaticType,
} from './static-type.ts';

/** Computes a function's result type from its arguments' types, in parameter order, and their syntax nodes. */
type Result = (types: readonly StaticType[], nodes: readonly Expression[]) => StaticType;

function always(type: StaticType): Result {
  return () => type;
}

const number = always(simple('number'));
const string = always(simple('string'));
const boolean = always(simple('boolean'));

/** The result is a list with the first argument's element type. A single value counts as a list of one. */
const sameList: Result = ([list = anyType]) => listOf(elementsOf(list));
/** The result is a list whose elements come from the first argument's list or are the other arguments. */
const withItem: Result = ([list = anyType, ...items]) => listOf(unionOf([elementsOf(list), ...items]));
const joined: Result = (lists) => listOf(unionOf(lists.map(elementsOf)));

/** Returns the type of variadic arguments. A single list stands for its items. */
function itemsOf(types: readonly StaticType[]): StaticType {
  const [first = anyType] = types;
  return types.length === 1 ? elementsOf(first) : unionOf(types);
}

const duration = unionOf([simple('days-time-duration'), simple('years-months-duration')]);
const range: StaticType = { kind: 'range', element: anyType };
const entries = listOf({
  kind: 'context',
  entries: new Map([
    ['key', simple('string')],
    ['value', anyType],
  ]),
  others: 'impossible',
});

/** The result type of `get value`, which is known only if the key is a string literal. */
const valueOf: Result = ([context = anyType], [, key]) => {
  if (context.kind !== 'context' || key?.kind !== 'string') return anyType;
  return context.entries.get(key.value) ?? anyType;
};

/** The result type of each built-in function, by its name. */
const results: ReadonlyMap<string, Result> = new Map<string, Result>([
  ...named(['number'], number),
  ...named(['string'], string),
  ...named(['date'], always(simple('date'))),
  ...named(['time'], always(simple('time'))),
  ...named(['date and time', 'now'], always(simple('date-time'))),
  ...named(['today'], always(simple('date'))),
  ...named(['duration'], always(duration)),
  ...named(['years and months duration'], always(simple('years-months-duration'))),
  ...named(['range'], always(range)),
  ...named(['not', 'is'], boolean),
  ...named(
    ['substring', 'upper case', 'lower case', 'substring before', 'substring after', 'replace'],
    string,
  ),
  ...named(['string join', 'day of week', 'month of year'], string),
  ...named(['string length', 'count', 'day of year', 'week of year'], number),
  ...named(
    ['contains', 'starts with', 'ends with', 'matches', 'list contains', 'all', 'any', 'odd', 'even'],
    boolean,
  ),
  ...named(['split'], always(listOf(simple('string')))),
  ...named(['index of', 'mode'], always(listOf(simple('number')))),
  ...named(['sum', 'mean', 'product', 'median', 'stddev'], number),
  ...named(
    ['decimal', 'floor', 'ceiling', 'round up', 'round down', 'round half up', 'round half down'],
    number,
  ),
  ...named(['modulo', 'sqrt', 'log', 'exp'], number),
  ...named(['abs'], ([n = anyType]) => (['any', 'list'].includes(n.kind) ? anyType : n)),
  ...named(['min', 'max'], itemsOf),
  ...named(['sublist', 'remove', 'reverse', 'distinct values', 'sort'], sameList),
  ...named(['append'], withItem),
  ...named(['insert before', 'list replace'], ([list = anyType, , item = anyType]) =>
    listOf(unionOf([elementsOf(list), item])),
  ),
  ...named(['concatenate', 'union'], joined),
  ...named(['flatten'], always(listOf(anyType))),
  ...named(['before', 'after', 'meets', 'met by', 'overlaps', 'overlaps before', 'overlaps after'], boolean),
  ...named(['finishes', 'finished by', 'includes', 'during', 'starts', 'started by', 'coincides'], boolean),
  ...named(['get value'], valueOf),
  ...named(['get entries'], always(entries)),
  ...named(['context', 'context put', 'context merge'], always(openContext)),
]);

function named(names: readonly string[], result: Result): [string, Result][] {
  return names.map((name) => [name, result]);
}

export function resultOf(
  name: string,
  types: readonly StaticType[],
  nodes: readonly Expression[],
): StaticType {
  return results.get(name)?.(types, nodes) ?? anyType;
}

/** Lists the kinds that the items of each variadic function must have. */
export const itemKinds: ReadonlyMap<string, readonly ValueKind[]> = new Map<string, readonly ValueKind[]>([
  ...['sum', 'mean', 'product', 'median', 'stddev', 'mode'].map((name): [string, ValueKind[]] => [
    name,
    ['number'],
  ]),
  ...['all', 'any'].map((name): [string, ValueKind[]] => [name, ['boolean']]),
  ...['min', 'max'].map((name): [string, readonly ValueKind[]] => [name, orderedKinds]),
]);

/** A single item can decide the result of these functions, even if the other items have wrong types. */
const decidedByOne: ReadonlySet<string> = new Set(['all', 'any']);

/** Finds the first item of a wrong type in a call such as `sum(…)`, or returns null. A single list stands for its items. */
export function itemsError(
  name: string,
  types: readonly StaticType[],
): { readonly index: number; readonly message: string } | null {
  const wanted = itemKinds.get(name);
  if (wanted === undefined) return null;
  const items = types.length === 1 ? types.map(elementsOf) : types;
  const wrong = items.map((item) => !mayBe(item, ...wanted));
  const index = wrong.indexOf(true);
  const item = items[index];
  if (item === undefined || (decidedByOne.has(name) && wrong.includes(false))) return null;
  const what = wanted.length === 1 ? wanted.map(describeKind).join('') : 'what has an order';
  return { index, message: `the items of ${name}() must each be ${what}, not ${describe(item)}` };
}

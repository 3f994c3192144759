/**
 * Defines the types of decision models: FEEL's types, restricted by allowed values.
 *
 * I1 A type may be recursive, as a tree's is, and then `feelType`, `knownNames` and `shape` are cyclic. Code that walks a type
 *    must follow a finite value, or track the types that it has visited.
 * I2 An alias shares `feelType`, `shape` and `knownNames` with the type that it names, and has that type as its `base`.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { anyType, namedTypes, type FeelType } from '../../feel/compile/conformance.ts';
import type { TestProgram } from '../../feel/compile/program.ts';
import type { TypeLookup } from '../../feel/compile/scope.ts';
import type { KnownNames } from '../../feel/parse-names.ts';
import type { TypeReference } from '../model.ts';

export interface ItemType {
  /** Messages call the type by this name, such as `tLoan`, `number` or `list of tLoan`. */
  readonly name: string;
  /** The underlying FEEL type, without the restriction to allowed values. */
  readonly feelType: FeelType;
  /** The names of the type's properties, which the parser needs. It is null if there are none. */
  readonly knownNames: KnownNames | null;
  readonly shape: ItemShape;
  /** Unary tests that a value must pass, besides those of `base`. */
  readonly checks: readonly TestProgram[];
  /** This type restricts its base (I2). The base is null if there is none, or if it has no checks. */
  readonly base: ItemType | null;
}

export type ItemShape =
  /** The type has no inner item types, so `feelType` describes its whole structure. */
  | { readonly kind: 'simple' }
  | { readonly kind: 'list'; readonly element: ItemType }
  | { readonly kind: 'context'; readonly entries: ReadonlyMap<string, ItemType> };

/** The types that one model can name. */
export interface ItemTypes {
  /** Returns the type that a reference names. A missing or invalid reference gives `Any`. */
  readonly resolve: (reference: TypeReference | null, report: (finding: Finding) => void) => ItemType;
  /** `instance of` finds types with this look-up. */
  readonly lookup: TypeLookup;
}

export const anyItem: ItemType = simpleItem('Any', anyType);

export function simpleItem(name: string, feelType: FeelType): ItemType {
  return { name, feelType, knownNames: null, shape: { kind: 'simple' }, checks: [], base: null };
}

/** Creates the type of a list with the given element type. */
export function listItem(element: ItemType): ItemType {
  return {
    name: `list of ${element.name}`,
    feelType: { kind: 'list', element: element.feelType },
    knownNames: element.knownNames,
    shape: { kind: 'list', element },
    checks: [],
    base: null,
  };
}

/** Creates the type of a context with these entries, as for a boxed context or the elements of an import. */
export function contextItem(entries: ReadonlyMap<string, ItemType>): ItemType {
  const feelTypes = new Map([...entries].map(([name, { feelType }]) => [name, feelType]));
  return {
    name: 'context',
    feelType: { kind: 'context', entries: feelTypes },
    knownNames: new Map([...entries].map(([name, { knownNames }]) => [name, knownNames])),
    shape: { kind: 'context', entries },
    checks: [],
    base: null,
  };
}

/** Creates the type of a function. Its known property names are those of its result. */
export function functionItem(parameters: readonly ItemType[], result: ItemType): ItemType {
  const feelType: FeelType = {
    kind: 'function',
    parameters: parameters.map((parameter) => parameter.feelType),
    result: result.feelType,
  };
  return { ...simpleItem('function', feelType), knownNames: result.knownNames };
}

/** Maps the type names of DMN 1.1, which tools still write, to FEEL's names. */
const olderNames: Readonly<Record<string, string>> = {
  any: 'Any',
  dateTime: 'date and time',
  dayTimeDuration: 'days and time duration',
  yearMonthDuration: 'years and months duration',
};

function namedItems(): ReadonlyMap<string, ItemType> {
  const items = new Map<string, ItemType>();
  for (const [name, feelType] of namedTypes) {
    const simple = name === 'Any' ? anyItem : simpleItem(name, feelType);
    items.set(name, name === 'list' ? { ...simple, shape: { kind: 'list', element: anyItem } } : simple);
  }
  for (const [older, name] of Object.entries(olderNames)) items.set(older, items.get(name) ?? anyItem);
  return items;
}

/** FEEL's own types, by all of their names. */
export const feelItems: ReadonlyMap<string, ItemType> = namedItems();

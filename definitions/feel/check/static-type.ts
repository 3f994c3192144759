/**
 * Defines static types, which describe a value before the expression runs.
 *
 * T1 Null has every type. A type describes the value only if it is not null.
 * T2 A type never claims too much. An unknown value is `any`, and so is a union of more than MAX_MEMBERS kinds.
 * T3 Types share parts, so a type may be much larger than its expression. A walk therefore descends only through lists, and never
 *    into a context's entries.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FeelType } from '../compile/conformance.ts';
import { kindWords } from '../compile/warnings.ts';
import type { Signature } from '../runtime.ts';
import type { ValueKind } from '../value-kind.ts';

type SimpleKind = Exclude<ValueKind, 'list' | 'range' | 'context' | 'function'>;

/** A choice is one of the values that an enumeration allows. */
export type Choice = string | number;

export type StaticType =
  | { readonly kind: 'any' }
  /** A simple type. Only the literal null has the kind `null`. `values` restricts a string or number to an enumeration. */
  | { readonly kind: SimpleKind; readonly values?: readonly Choice[]; readonly limits?: NumberLimits }
  /** With `hasItems`, a schema rules out the empty list. */
  | { readonly kind: 'list' | 'range'; readonly element: StaticType; readonly hasItems?: true }
  | ContextType
  | FunctionType
  | UnionType;

/** A schema says this of a number. A value that is computed from it may keep the limits, so they only ever silence a finding. */
export interface NumberLimits {
  readonly isInteger: boolean;
  /** The bounds as a unary test, or null if there are none. */
  readonly test: string | null;
}

export interface ContextType {
  readonly kind: 'context';
  readonly entries: ReadonlyMap<string, StaticType>;
  /** Whether the context may have unlisted entries. `unlikely` means that its schema allows them but does not mention them. */
  readonly others: 'impossible' | 'unlikely' | 'possible';
  /** These entries are always there. If this is absent, all are. */
  readonly required?: readonly string[];
  /** The schema allows null in these entries. If this is absent, any entry may be null. */
  readonly nullable?: readonly string[];
  /** A schema lets these entries be missing or null. Nothing follows for the others. */
  readonly optional?: readonly string[];
  /** A schema gives entries these titles, under which people see them. */
  readonly titles?: readonly (readonly [name: string, title: string])[];
}

export interface FunctionType {
  readonly kind: 'function';
  /** The function's parameter names, or null if they are not known. */
  readonly signature: Signature | null;
  /** Lists the types of the parameters in order. A missing one is `any`. */
  readonly parameters: readonly StaticType[];
  readonly result: StaticType;
}

/** Any static type except a union. */
type Member = Exclude<StaticType, UnionType>;

/** The type of a value that may have one of several kinds. */
export interface UnionType {
  readonly kind: 'union';
  /** The alternatives, at least two. None of them is a union, `any` or null. */
  readonly members: readonly Member[];
}

/** A union of more kinds than this becomes `any` (T2). */
const MAX_MEMBERS = 4;
/** If merged context types have more entries than this, the result is a context with unknown entries. */
const MAX_MERGED_ENTRIES = 100;

export const anyType: Member = { kind: 'any' };
export const openContext: ContextType = { kind: 'context', entries: new Map(), others: 'possible' };

export function simple(kind: SimpleKind): StaticType {
  return { kind };
}

export function listOf(element: StaticType): StaticType {
  return { kind: 'list', element };
}

/** Returns the only values that the type allows, or null if it does not list them. */
export function choicesOf(type: StaticType): readonly Choice[] | null {
  return 'values' in type ? type.values : null;
}

/** Lists the kinds that a value of the type may have, or returns null if it may have any kind. */
export function kindsOf(type: StaticType): readonly ValueKind[] | null {
  switch (type.kind) {
    case 'any':
    case 'null':
      return null;
    case 'union':
      return type.members.flatMap((member) => kindsOf(member) ?? []);
    default:
      return [type.kind];
  }
}

/** Whether a value of the type may be of one of the kinds. */
export function mayBe(type: StaticType, ...kinds: readonly ValueKind[]): boolean {
  return kindsOf(type)?.some((kind) => kinds.includes(kind)) ?? true;
}

/** Whether every non-null value of the type has this kind. */
export function isSurely(type: StaticType, kind: ValueKind): boolean {
  return type.kind === kind;
}

/** Lists the members of a union. Any other type is its own only member. */
export function membersOf(type: StaticType): readonly Member[] {
  return type.kind === 'union' ? type.members : [type];
}

/** Returns the type of a value that has one of these types. */
export function unionOf(types: readonly StaticType[]): StaticType {
  const members = new Set(types.flatMap(membersOf));
  const byKind = new Map<ValueKind, Member[]>();
  for (const member of members) {
    if (member.kind === 'any') return anyType;
    if (member.kind === 'null') continue;
    getOrAdd(byKind, member.kind, () => []).push(member);
  }
  if (byKind.size === 0) return types.length === 0 ? anyType : simple('null');
  if (byKind.size > MAX_MEMBERS) return anyType;
  const merged = [...byKind.values()].map(mergedOf);
  const [only] = merged;
  return merged.length === 1 && only !== undefined ? only : { kind: 'union', members: merged };
}

/** Merges types of the same kind into one type that covers them all. */
function mergedOf(types: readonly Member[]): Member {
  const [first = anyType] = types;
  if (types.length === 1) return first;
  switch (first.kind) {
    case 'list':
    case 'range':
      return {
        kind: first.kind,
        element: unionOf(types.map(elementOf)),
        ...(types.every((type) => 'hasItems' in type) && { hasItems: true }),
      };
    case 'context':
      return mergedContexts(types.filter((type) => type.kind === 'context'));
    case 'function':
      return { kind: 'function', signature: null, parameters: [], result: anyType };
    case 'string':
    case 'number': {
      const choices = types.map(choicesOf);
      if (choices.includes(null)) return { kind: first.kind };
      return { kind: first.kind, values: [...new Set(choices.flatMap((each) => each ?? []))] };
    }
    default:
      return first;
  }
}

/** Merges context types. An entry whose types differ becomes `any` (T3). A context that cannot have an entry does not affect it. */
function mergedContexts(types: readonly ContextType[]): ContextType {
  const names = new Set<string>();
  for (const { entries } of types) {
    for (const name of entries.keys()) {
      names.add(name);
      if (names.size > MAX_MERGED_ENTRIES) return openContext;
    }
  }
  const others = (['possible', 'unlikely'] as const).find((degree) =>
    types.some((type) => type.others === degree),
  );
  const entries = new Map([...names].map((name) => [name, mergedEntry(name, types)]));
  return { kind: 'context', entries, others: others ?? 'impossible', required: [] };
}

function mergedEntry(name: string, types: readonly ContextType[]): StaticType {
  let merged: StaticType | null = null;
  for (const { entries, others } of types) {
    const entry = entries.get(name);
    if (entry === undefined && others === 'impossible') continue;
    if (entry === undefined || (merged !== null && !isAlike(merged, entry))) return anyType;
    merged = merged === null || choicesOf(entry) === null ? entry : unionOf([merged, entry]);
  }
  return merged ?? anyType;
}

function isAlike(one: StaticType, other: StaticType): boolean {
  if (one === other) return true;
  const isSimple = !['union', 'list', 'range', 'context', 'function'].includes(one.kind);
  return isSimple && one.kind === other.kind;
}

/** Returns the type of the elements of a list or a range, and `any` for other types. */
export function elementOf(type: StaticType): StaticType {
  return type.kind === 'list' || type.kind === 'range' ? type.element : anyType;
}

/** Returns the type of the items that a loop visits. A value that is no list counts as a list of one. */
export function elementsOf(type: StaticType): StaticType {
  return unionOf(membersOf(type).map((member) => (member.kind === 'list' ? member.element : member)));
}

/** Caches the conversions of declared types, which may share parts and be recursive. */
const ofDeclared = new WeakMap<FeelType, StaticType>();

/** Converts a declared type to a static type. A context may have more entries than it declares. */
export function staticTypeOf(type: FeelType): StaticType {
  const known = ofDeclared.get(type);
  if (known !== undefined) return known;
  if (type.kind === 'context') return contextTypeOf(type, type.entries);
  // Nothing more is known about a list that contains itself without a context in between (T3).
  ofDeclared.set(type, anyType);
  const converted = plainTypeOf(type);
  ofDeclared.set(type, converted);
  return converted;
}

function contextTypeOf(type: FeelType, declared: ReadonlyMap<string, FeelType>): ContextType {
  const entries = new Map<string, StaticType>();
  const others = declared.size === 0 ? 'possible' : 'unlikely';
  const converted: ContextType = { kind: 'context', entries, others };
  ofDeclared.set(type, converted);
  for (const [name, entry] of declared) entries.set(name, staticTypeOf(entry));
  return converted;
}

function plainTypeOf(type: Exclude<FeelType, { readonly kind: 'context' }>): StaticType {
  switch (type.kind) {
    case 'list':
    case 'range':
      return { kind: type.kind, element: staticTypeOf(type.element) };
    case 'function':
      return {
        kind: 'function',
        signature: null,
        parameters: type.parameters.map(staticTypeOf),
        result: staticTypeOf(type.result),
      };
    default:
      return { kind: type.kind };
  }
}

const durationKinds: readonly ValueKind[] = ['days-time-duration', 'years-months-duration'];

/** Names a type for a sentence such as "is a number or a string". */
export function describe(type: StaticType): string {
  const kinds = kindsOf(type);
  if (kinds === null) return type.kind === 'null' ? 'null' : 'any value';
  const isAnyDuration = durationKinds.every((kind) => kinds.includes(kind));
  const named = isAnyDuration ? kinds.filter((kind) => !durationKinds.includes(kind)) : kinds;
  const words = named.map(describeKind);
  return (isAnyDuration ? [...words, 'a duration'] : words).join(' or ');
}

export function describeKind(kind: ValueKind): string {
  return kindWords[kind];
}

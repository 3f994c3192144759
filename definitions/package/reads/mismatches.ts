/** Compares a stored value with what later steps read of it. A mismatch has names from the model, and nothing of the value. */
import { isContext, ownProperty, Temporal, type Context, type Value } from '../../data/values/value.ts';
import {
  anyType,
  choicesOf,
  describe,
  describeKind,
  elementsOf,
  mayBe,
  membersOf,
  openContext,
  type ContextType,
  type StaticType,
} from '../../feel/check/static-type.ts';
import { kindOf } from '../../feel/value-kind.ts';
import { itemTypeOf, type Use } from './field-reads.ts';
import type { LaterRead } from './later-reads.ts';

type Path = readonly string[];

interface Problem {
  readonly path: Path;
  /** The text follows the words "which the instance". */
  readonly text: string;
  /** No type says whether the field must be there. */
  readonly isUndeclared?: boolean;
}

export interface Mismatch extends Problem {
  readonly elementId: string;
}

/** @param types the types that the model's own steps give the variable. The value has to fit only one of them. */
export function mismatchesOf(
  name: string,
  value: Value,
  types: readonly StaticType[],
  reads: readonly LaterRead[],
): readonly Mismatch[] {
  const tested = reads.filter(({ mayBeAbsent, path }) => mayBeAbsent === true && path.length > 0);
  const isTested = ({ path }: Use): boolean =>
    tested.some((test) => test.path.every((key, index) => key === path[index]));
  const against = (type: StaticType): readonly Mismatch[] =>
    reads.flatMap((read) => {
      const isOfOtherType = types.some(
        (other) => other !== type && contextIn(other).entries.has(read.path[0] ?? ''),
      );
      const use = { ...read, mayBeAbsent: isOfOtherType || read.isConditional === true || isTested(read) };
      return problemsOf(value, type, use, [name]).map((problem) => ({
        ...problem,
        elementId: read.elementId,
      }));
    });
  return (types.length === 0 ? [anyType] : types)
    .map(against)
    .reduce((best, each) => (each.length < best.length ? each : best));
}

function problemsOf(value: Value, type: StaticType, use: Use, path: Path): readonly Problem[] {
  if (value === null) return [];
  const text = differenceFrom(type, value);
  if (text !== null) return [{ path, text }];
  if (isList(value)) return ofItems(value, (item) => problemsOf(item, elementsOf(type), use, path));
  const [key, ...rest] = use.path;
  if (key === undefined) {
    if (use.sentAs === undefined) return [];
    return use.sentAs.kind === 'any'
      ? problemsOfWhole(value, type, path, false)
      : problemsOfWhole(value, itemTypeOf(use.sentAs), path, true);
  }
  // Dates and durations have properties of their own.
  if (value instanceof Temporal) return [];
  const context = contextIn(type);
  const field = isContext(value) ? ownProperty(value, key) : undefined;
  const inner = [...path, key];
  if (field !== undefined && field !== null)
    return problemsOf(field, context.entries.get(key) ?? anyType, { ...use, path: rest }, inner);
  if (isLacking(context, key, field) || (use.isRequired === true && use.mayBeAbsent !== true))
    return [{ path: inner, text: 'lacks' }];
  const isOptional = field === null || context.entries.has(key) || use.mayBeAbsent === true;
  return isOptional ? [] : [{ path: inner, text: 'lacks', isUndeclared: true }];
}

/** @param isEnforced the type is that of a receiver's schema, which sees the value as JSON and may forbid other fields */
function problemsOfWhole(
  value: Value,
  type: StaticType,
  path: Path,
  isEnforced: boolean,
): readonly Problem[] {
  if (value === null || type.kind === 'any') return [];
  if (isEnforced && value instanceof Temporal && mayBe(type, 'string')) return [];
  const text = differenceFrom(type, value);
  if (text !== null) return [{ path, text }];
  if (isList(value))
    return ofItems(value, (item) => problemsOfWhole(item, elementsOf(type), path, isEnforced));
  if (!isContext(value)) return [];
  const context = contextIn(type);
  const problems = [...new Set([...context.entries.keys(), ...(context.required ?? [])])].flatMap((key) => {
    const field = ownProperty(value, key);
    if (isLacking(context, key, field)) return [{ path: [...path, key], text: 'lacks' }];
    return problemsOfWhole(field ?? null, context.entries.get(key) ?? anyType, [...path, key], isEnforced);
  });
  if (problems.length > 0 || !isEnforced || !hasForbiddenField(value, context)) return problems;
  return [{ path, text: 'holds with a field that the new schema forbids' }];
}

function hasForbiddenField(value: Context, { others, entries }: ContextType): boolean {
  return others === 'impossible' && Object.keys(value).some((key) => !entries.has(key));
}

function isLacking(
  { entries, required, nullable }: ContextType,
  key: string,
  field: Value | undefined,
): boolean {
  if (!(required?.includes(key) ?? entries.has(key))) return false;
  const refusesNull = nullable?.includes(key) === false && (entries.get(key) ?? anyType).kind !== 'any';
  return field === undefined || (field === null && refusesNull);
}

function differenceFrom(type: StaticType, value: Value): string | null {
  const kind = kindOf(value);
  if (!mayBe(type, kind)) return `holds as ${describeKind(kind)} and not as ${describe(type)}`;
  const isChoice = typeof value === 'string' || typeof value === 'number';
  return isChoice && choicesOf(type)?.includes(value) === false
    ? 'holds with a value that the new model does not list'
    : null;
}

function contextIn(type: StaticType): ContextType {
  return membersOf(type).find((member) => member.kind === 'context') ?? openContext;
}

function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

/** The items of a list mostly share their problems, so each is named once. */
function ofItems(
  items: readonly Value[],
  problemsOfItem: (item: Value) => readonly Problem[],
): readonly Problem[] {
  const problems = new Map<string, Problem>();
  for (const item of items)
    for (const problem of problemsOfItem(item))
      problems.set(`${problem.path.join('.')} ${problem.text}`, problem);
  return [...problems.values()];
}

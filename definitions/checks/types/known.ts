/** Describes lint's knowledge of a value, and combines the values that several writes may have left in one variable. */
import { anyType, unionOf, type ContextType, type StaticType } from '../../feel/check/static-type.ts';

export interface Known {
  readonly type: StaticType;
  /** The type comes from a schema, a form or a decision. Such a type outlasts a step that may write any variable. */
  readonly isDeclared: boolean;
  /** A writer that lint cannot see may have replaced the value, so it may have more fields. */
  readonly mayBeReplaced: boolean;
  /** The value was computed through this many expressions. */
  readonly depth: number;
}

export const unknown: Known = { type: anyType, isDeclared: false, mayBeReplaced: false, depth: 0 };

/** The value of a declared variable that nothing can have set. It differs from `unknown` only by its identity. */
export const unset: Known = { ...unknown };

export function declared(type: StaticType): Known {
  return { ...unknown, type, isDeclared: type.kind !== 'any' };
}

export function derived(type: StaticType, sources: readonly Known[]): Known {
  return {
    type,
    isDeclared: sources.some(({ isDeclared }) => isDeclared),
    mayBeReplaced: sources.some(({ mayBeReplaced }) => mayBeReplaced),
    depth: sources.reduce((most, { depth }) => Math.max(most, depth), 0),
  };
}

/** A field is a value that is written at a path. An empty path stands for the whole. */
export interface Field {
  readonly path: readonly string[];
  readonly value: Known;
}

export const emptyContext: ContextType = { kind: 'context', entries: new Map(), others: 'impossible' };
/** No author writes a longer path, and following one would only deepen the recursion. */
const MAX_PATH_LENGTH = 20;

/** Returns the type of a value in which the path may have been assigned. As at run time, null becomes a context. */
export function withField(
  base: StaticType | undefined,
  path: readonly string[],
  type: StaticType,
): StaticType {
  const [name, ...rest] = path;
  if (name === undefined) return base === undefined ? type : unionOf([base, type]);
  const context = contextOf(base);
  if (context === null || path.length > MAX_PATH_LENGTH) return anyType;
  const before =
    context.entries.get(name) ?? (context.others === 'possible' && rest.length > 0 ? anyType : undefined);
  const entries = new Map(context.entries).set(name, withField(before, rest, type));
  return {
    kind: 'context',
    entries,
    others: context.others,
    required: context.required ?? [...context.entries.keys()],
  };
}

function contextOf(type: StaticType | undefined): ContextType | null {
  if (type === undefined || type.kind === 'null') return emptyContext;
  return type.kind === 'context' ? type : null;
}

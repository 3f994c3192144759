/**
 * A mark says which parts of a value came from a secret. It is worked out from names and keys, and never from a value's content.
 *
 * A list has the mark of its items. A property with a declared name needs no mark, because its key travels with it.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { contentOf, isJavaObject } from '../../../definitions/data/values/java-object.ts';
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { knownMemorySize } from '../../../definitions/data/values/memory-size.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { Mark } from './mark-types.ts';

export { REDACTED } from '../../../definitions/model/package-secrets.ts';

/** The names that are declared sensitive. */
export type Names = ReadonlySet<string>;

export const CLEAN: Mark = { cause: null };
/** The cause if the engine cannot tell what is secret, as in the data of a release before 0.9.0. */
export const UNKNOWN = '*';

/** A loop may nest a value deeper with each run. Below this depth, a value has one mark as a whole. */
const MAX_DEPTH = 8;

export function hidden(cause: string | null | undefined): Mark {
  return cause === null || cause === undefined ? CLEAN : { cause };
}

export function isClean({ cause, fields }: Mark): boolean {
  return cause === null && fields === undefined;
}

/** Returns the cause for which the value itself is hidden, apart from its fields, or null. */
export function hiddenBy({ cause, isShown }: Mark): string | null {
  return isShown === true ? null : cause;
}

/** Returns the mark of what a value tells without its fields, such as the length of a list. */
export function ownMark(mark: Mark): Mark {
  if (mark.fields === undefined) return mark;
  return mark.isShown === true ? { cause: mark.cause, isShown: true } : hidden(mark.cause);
}

function rankOf({ cause, isShown }: Mark): number {
  if (cause === null) return 0;
  return isShown === true ? 1 : 2;
}

function stricter(one: Mark, other: Mark): Mark {
  return rankOf(other) > rankOf(one) ? other : one;
}

const fieldIndexes = new WeakMap<Mark, ReadonlyMap<string, Mark>>();

function markedField(mark: Mark, key: string): Mark {
  if (mark.fields === undefined) return mark;
  return getOrAdd(fieldIndexes, mark, () => new Map(mark.fields)).get(key) ?? ownMark(mark);
}

export function fieldOf(mark: Mark, key: string, names: Names): Mark {
  return names.has(key) ? hidden(key) : markedField(mark, key);
}

/** Returns the mark of a context with these fields. Any other field has the mark `rest`. */
export function withFields(fields: Iterable<readonly [string, Mark]>, rest = CLEAN): Mark {
  const own = ownMark(rest);
  const differing = [...fields].filter(
    ([, mark]) => mark.fields !== undefined || rankOf(mark) !== rankOf(own),
  );
  return differing.length === 0 ? own : { ...own, fields: differing };
}

/** Returns the mark of a context in which one field has been replaced. */
export function withField(mark: Mark, key: string, field: Mark): Mark {
  const others = (mark.fields ?? []).filter(([each]) => each !== key);
  return withFields([...others, [key, field]], mark);
}

/** Returns the mark of a context that has a value with this mark at the path. */
export function atPath(path: readonly string[], mark: Mark): Mark {
  return path.reduceRight((inner, key) => withFields([[key, inner]]), mark);
}

/** Returns the mark of a value that may have either mark. It is `one` itself if `other` adds nothing. */
export function join(one: Mark, other: Mark, depth = 0): Mark {
  const own = stricter(ownMark(one), ownMark(other));
  if (one.fields === undefined && other.fields === undefined) return own;
  if (depth >= MAX_DEPTH) return stricter(strictestIn(one), strictestIn(other));
  const keys = new Set([...(one.fields ?? []), ...(other.fields ?? [])].map(([key]) => key));
  const fields = [...keys].map(
    (key) => [key, join(markedField(one, key), markedField(other, key), depth + 1)] as const,
  );
  const isSame = (mark: Mark, old: Mark): boolean =>
    mark === old || (!mark.fields && !old.fields && rankOf(mark) === rankOf(old));
  const isUnchanged =
    rankOf(own) === rankOf(one) && fields.every(([key, mark]) => isSame(mark, markedField(one, key)));
  return isUnchanged ? one : withFields(fields, own);
}

export function joinAll(marks: readonly Mark[]): Mark {
  return marks.reduce((all, mark) => join(all, mark), CLEAN);
}

function strictestIn(mark: Mark): Mark {
  return (mark.fields ?? []).reduce((all, [, inner]) => stricter(all, strictestIn(inner)), ownMark(mark));
}

/** Returns the mark of something that is computed from all of the value. */
export function flattened(mark: Mark, value: Value | undefined, names: Names): Mark {
  const strictest = strictestIn(mark);
  return hiddenBy(strictest) === null ? stricter(strictest, hidden(namesIn(value, names)[0])) : strictest;
}

/** Shows the value at the path, and all that is inside it. */
export function showing(mark: Mark, [key, ...rest]: readonly string[]): Mark {
  if (key === undefined) {
    const { cause } = strictestIn(mark);
    return cause === null ? CLEAN : { cause, isShown: true };
  }
  return withField(mark, key, showing(markedField(mark, key), rest));
}

/** Shows the fields that an author has listed, such as `id` or `charge.status`. */
export function showingFields(mark: Mark, paths: readonly string[] = []): Mark {
  return paths.reduce((all, path) => showing(all, path.split('.')), mark);
}

const foundNames = new LargeValueMemo<Map<string, readonly string[]>>();
const keysOfNames = new WeakMap<Names, string>();

/** Lists the declared names that are keys in the value, at any depth. */
export function namesIn(value: Value | undefined, names: Names): readonly string[] {
  if (names.size === 0 || (!Array.isArray(value) && !isContext(value))) return [];
  const known = foundNames.of(value, () => new Map());
  const key = getOrAdd(keysOfNames, names, () => [...names].join());
  return getOrAdd(known, key, () => {
    const found = new Set<string>();
    collectNames(value, names, found);
    return [...names].filter((name) => found.has(name));
  });
}

function collectNames(stored: Value, names: Names, found: Set<string>): void {
  const value = isJavaObject(stored) ? contentOf(stored) : stored;
  if (Array.isArray(value)) for (const item of value as readonly Value[]) collectInner(item, names, found);
  else if (isContext(value))
    for (const key of Object.keys(value)) {
      if (names.has(key)) found.add(key);
      else collectInner(value[key] ?? null, names, found);
    }
}

/** A request often wraps a large value that an earlier turn has searched, so that result is used again. */
function collectInner(value: Value, names: Names, found: Set<string>): void {
  if (typeof value !== 'object' || value === null) return;
  if (knownMemorySize(value) === 0) collectNames(value, names, found);
  else for (const name of namesIn(value, names)) found.add(name);
}

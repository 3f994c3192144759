/** JSON shows a date, a time or a duration as a string. This file gives an edited value back the types that it had. */
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import {
  isContext,
  ownProperty,
  Temporal,
  type Context,
  type TemporalKind,
  type Value,
} from '../../definitions/data/values/value.ts';
import { temporalOf } from '../../definitions/feel/temporal/fields.ts';
import { fieldsFromText } from '../../definitions/feel/temporal/parse.ts';
import { ElementFailure } from './state/element-failure.ts';

/** @throws ElementFailure if a string stands in the place of a date, a time or a duration, and is not one */
export function withTypesOf(stored: Value | undefined, edited: Value, path: string): Value {
  if (stored instanceof Temporal && typeof edited === 'string') {
    const typed = edited === stored.text ? stored : temporalOf(fieldsFromText(stored.kind, edited));
    if (typed !== null) return typed;
    throw new ElementFailure(
      'SUTRA.CORE.TYPE_NOT_KEPT',
      `${path} is a ${stored.kind}, and its new text is not one`,
    );
  }
  if (Array.isArray(stored) && Array.isArray(edited))
    return itemsWithTypes(stored as Value[], edited as Value[], path);
  if (!isContext(stored) || !isContext(edited)) return edited;
  return Object.fromEntries(
    Object.entries(edited).map(([key, value]) => [
      key,
      withTypesOf(ownProperty(stored, key), value, `${path}.${key}`),
    ]),
  );
}

/**
 * Items may have been added, removed or moved, so an unchanged item is found by its JSON. The changed items take the types of
 * the remaining ones in order, and any further item takes those of the list's last.
 */
function itemsWithTypes(stored: readonly Value[], edited: readonly Value[], path: string): Value {
  const [storedTexts, editedTexts] = [stored.map(toPlainJson), edited.map(toPlainJson)];
  const byText = new Map(storedTexts.map((text, index) => [text, stored[index]]));
  const keptTexts = new Set(editedTexts);
  const remaining = stored.filter((_, index) => !keptTexts.has(storedTexts[index] ?? '')).reverse();
  return edited.map((item, index) => {
    const text = editedTexts[index] ?? '';
    const same = storedTexts[index] === text ? stored[index] : byText.get(text);
    if (same !== undefined) return same;
    return withTypesOf(remaining.pop() ?? stored.at(-1), item, `${path}[${index + 1}]`);
  });
}

/** The keys are paths of names with dots, in which a list stands for each of its items. */
export type NamedTypes = Readonly<Record<string, TemporalKind>>;

/** Reads the strings at the paths as values of the given types. @throws ElementFailure if a path has no such string */
export function withNamedTypes(variables: Context, types: NamedTypes = {}): Context {
  const unused = new Set(Object.keys(types));
  const inContext = (context: Context, prefix: string): Context =>
    Object.fromEntries(Object.entries(context).map(([key, value]) => [key, typed(value, prefix + key)]));
  const typed = (value: Value, path: string): Value => {
    if (Array.isArray(value)) return (value as Value[]).map((item) => typed(item, path));
    if (isContext(value)) return inContext(value, `${path}.`);
    const kind = Object.hasOwn(types, path) ? types[path] : undefined;
    if (kind === undefined || typeof value !== 'string') return value;
    unused.delete(path);
    const temporal = temporalOf(fieldsFromText(kind, value));
    if (temporal !== null) return temporal;
    throw new ElementFailure('SUTRA.CORE.TYPE_NOT_KEPT', `the text of ${path} is not a ${kind}`);
  };
  const result = unused.size === 0 ? variables : inContext(variables, '');
  const [path] = unused;
  if (path === undefined) return result;
  throw new ElementFailure('SUTRA.CORE.TYPE_NOT_KEPT', `a type is given for ${path}, which has no string`);
}

/** A request names at most this many types. */
export const MAX_NAMED_TYPES = 100;

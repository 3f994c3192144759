/** Follows paths into variables, such as `order.items.sku`, and gives the string by which a search matches a value. */
import { numberLiteral } from './number-literal.ts';
import { isFeelNumber, type FeelNumber } from './number.ts';
import { isContext, ownProperty, Temporal, type Value } from './value.ts';

export const MAX_PATH_LENGTH = 200;
export const PATH_RULE = `names with dots between them, such as order.orderId, in at most ${MAX_PATH_LENGTH} characters; a list needs no index`;

export type Leaf = string | boolean | FeelNumber | Temporal;

export function isValuePath(text: string): boolean {
  const isName = (name: string): boolean => /^[^[\]*\p{Cc}]+$/u.test(name) && name === name.trim();
  return text.length <= MAX_PATH_LENGTH && text.isWellFormed() && text.split('.').every(isName);
}

/**
 * Calls `visit` with the strings, numbers, booleans and times at the path, until it returns true. A list stands for each of
 * its items. A name may contain dots itself.
 * @param path null: at any depth
 */
export function someLeafAt(value: Value, path: string | null, visit: (leaf: Leaf) => boolean): boolean {
  if (Array.isArray(value)) return (value as readonly Value[]).some((item) => someLeafAt(item, path, visit));
  if (!isContext(value)) return value !== null && (path ?? '') === '' && visit(value as Leaf);
  if (path === null) return Object.values(value).some((inner) => someLeafAt(inner, null, visit));
  return firstNamesOf(path).some((name) =>
    someLeafAt(ownProperty(value, name) ?? null, path.slice(name.length + 1), visit),
  );
}

/** Lists the variable names that a path may begin with: `a`, `a.b` and `a.b.c` for `a.b.c`. */
export function firstNamesOf(path: string): readonly string[] {
  const names: string[] = [];
  for (let at = path.indexOf('.'); at !== -1; at = path.indexOf('.', at + 1)) names.push(path.slice(0, at));
  if (path !== '') names.push(path);
  return names;
}

export function leafText(leaf: Leaf): string {
  if (leaf instanceof Temporal) return leaf.text;
  return isFeelNumber(leaf) ? numberLiteral(leaf) : String(leaf);
}

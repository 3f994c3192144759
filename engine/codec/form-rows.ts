/** Matches each row of a submitted list to its stored row, so that the row keeps the properties that the form does not show. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { isContext, ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';

export const MAX_FORM_ROWS = 1_000;

/** Gives each submitted row its position in the list that the person was shown, or null if the row is new. */
export type Origins = readonly (number | null)[];

/** The key is the list's dotted path in the submitted variables. */
export type RowOrigins = Readonly<Record<string, Origins>>;

export function valueAt(context: Value | undefined, path: readonly string[]): Value | undefined {
  return path.reduce((value, name) => {
    if (Array.isArray(value))
      return /^\d+$/.test(name) ? (value as readonly Value[])[Number(name)] : undefined;
    return isContext(value) ? ownProperty(value, name) : undefined;
  }, context);
}

/** An item that is no object counts as an empty row, as in the browser. */
export function rowsOf(list: Value | undefined): readonly Context[] {
  return Array.isArray(list) ? (list as readonly Value[]).map((row) => (isContext(row) ? row : {})) : [];
}

/** Returns why the origins in a request are invalid, as the rest of a sentence, or null. */
export function originsError(origins: Origins, shownCount: number): string | null {
  const kept = origins.filter((origin) => origin !== null);
  if (kept.some((origin) => origin >= shownCount))
    return `has only ${shownCount} rows, but "rows" names a later one`;
  return new Set(kept).size === kept.length ? null : 'has a row that "rows" names twice';
}

/**
 * Infers the origins of rows when the request names none. Rows are matched by position, unless their values show that they have
 * shifted. Returns null if they have both shifted and changed, because any match would be a guess.
 */
export function recogniseRows(
  list: Context,
  rows: readonly Context[],
  shown: readonly Context[],
): Origins | null {
  const [isShorter, positions] = [rows.length < shown.length, rows.map((_, index) => index)];
  if (!isShorter && list['allowAddRemove'] !== true) return positions;
  // Numbers and choices often match another row by chance, so they identify a row only if the list has become shorter.
  const paths = fieldsOf(list, [])
    .filter(({ isName }) => isName || isShorter)
    .map(({ path }) => path)
    .filter((path) => rows.some((row) => valueAt(row, path) !== undefined));
  const printOf = (row: Context): string =>
    toPlainJson(
      paths.map((path) => valueAt(row, path) ?? null).map((value) => (value === '' ? null : value)),
    );
  const [before, after] = [positionsBy(shown, printOf), positionsBy(rows, printOf)];
  const found: (number | null)[] = rows.map(() => null);
  for (const [print, alike] of after) {
    const origins = before.get(print) ?? [];
    if (origins.length !== alike.length || print === printOf({})) continue;
    for (const [index, position] of alike.entries()) found[position] = origins[index] ?? null;
  }
  const foundCount = found.filter((origin) => origin !== null).length;
  if (foundCount === Math.min(rows.length, shown.length)) return found;
  const isInPlace = found.every((origin, index) => origin === null || origin === index);
  return isInPlace && (!isShorter || found.at(-1) !== null) ? positions : null;
}

/** Lists the fields of a row, without the fields of its nested lists. */
function fieldsOf({ components }: Context, around: readonly string[]): { path: string[]; isName: boolean }[] {
  return rowsOf(components).flatMap((component) => {
    const { type, key = component['path'] } = component;
    const path = typeof key === 'string' && key !== '' ? [...around, ...key.split('.')] : [...around];
    if ('components' in component) return type === 'dynamiclist' ? [] : fieldsOf(component, path);
    if (path.length === around.length || type === 'expression') return [];
    return [{ path, isName: type === 'textfield' || type === 'textarea' || component['readonly'] === true }];
  });
}

function positionsBy(rows: readonly Context[], printOf: (row: Context) => string): Map<string, number[]> {
  const positions = new Map<string, number[]>();
  for (const [index, row] of rows.entries()) getOrAdd(positions, printOf(row), () => []).push(index);
  return positions;
}

/** Returns whether writing `submitted` would replace every part of `stored`. */
export function isCoveredBy(stored: Value | undefined, submitted: Value | undefined): boolean {
  if (Array.isArray(stored)) return submitted !== undefined && !stored.some(isContext);
  if (!isContext(stored)) return submitted !== undefined;
  return Object.entries(stored).every(([name, value]) => isCoveredBy(value, valueAt(submitted, [name])));
}

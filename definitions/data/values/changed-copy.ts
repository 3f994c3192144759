/** Maps the elements of a list or context. The result is a copy if an element changes, and otherwise the same object. */

type Entries = Readonly<Record<string, unknown>>;

/** Returns an element's replacement, or the element itself to keep it. `depth` is one more than that of its list or context. */
type Change = (element: unknown, depth: number) => unknown;

export function changedList(list: readonly unknown[], depth: number, change: Change): readonly unknown[] {
  let copy: unknown[] | null = null;
  for (let index = 0; index < list.length; index += 1) {
    const element = list[index];
    const result = change(element, depth + 1);
    if (result !== element) (copy ??= [...list])[index] = result;
  }
  return copy ?? list;
}

export function changedEntries(entries: Entries, depth: number, change: Change): Entries {
  let changes: [string, unknown][] | null = null;
  for (const key of Object.keys(entries)) {
    const element = entries[key];
    const result = change(element, depth + 1);
    if (result !== element) (changes ??= []).push([key, result]);
  }
  // Spread and `fromEntries` define properties, so `__proto__` stays an ordinary key. An assignment would run its setter.
  return changes === null ? entries : { ...entries, ...Object.fromEntries(changes) };
}

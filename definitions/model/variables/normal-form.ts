/** A normal form is a string that is equal for two parts of models that differ only in their layout. */
export type Rename = (variable: string) => string;

/** @param part any settings of a model, which may contain expressions */
export function normalForm(part: unknown, rename: Rename = (name) => name): string {
  return JSON.stringify(part ?? null, (key, value: unknown) => {
    if (typeof value === 'number' && (key === 'from' || key === 'to')) return undefined;
    if (value instanceof Map) return [...value].toSorted(([one], [other]) => (one < other ? -1 : 1));
    if (typeof value !== 'object' || value === null) return value;
    const { kind, name, tree }: { kind?: unknown; name?: unknown; tree?: unknown } = value;
    return kind === 'name' ? { variable: rename(String(name)) } : (tree ?? value);
  });
}

/** Finds the secrets that a turn has overwritten or removed, so that nothing is kept against which they could be guessed. */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { isContext, ownProperty, type Value } from '../../../definitions/data/values/value.ts';

/** Returns each of the names under which the old value has something that the new one lacks at the same place. */
export function lostSecretsIn(old: Value, now: Value, names: ReadonlySet<string>): readonly string[] {
  if (old === now || names.size === 0) return [];
  if (Array.isArray(old)) {
    const items: readonly Value[] = Array.isArray(now) ? now : [];
    return (old as readonly Value[]).flatMap((item, index) =>
      lostSecretsIn(item, items[index] ?? null, names),
    );
  }
  if (!isContext(old)) return [];
  return Object.entries(old).flatMap(([key, inner]) => {
    const kept = (isContext(now) ? ownProperty(now, key) : null) ?? null;
    if (!names.has(key)) return lostSecretsIn(inner, kept, names);
    return inner === null || inner === kept || toPlainJson(inner) === toPlainJson(kept) ? [] : [key];
  });
}

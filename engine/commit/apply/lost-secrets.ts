/** Finds the secrets that a turn has overwritten or removed, so that nothing is kept against which they could be guessed. */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { isContext, ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { CallTargets } from './call-targets.ts';

/** Returns the sensitive names under which the instance's own variables have lost a value. */
export function secretsLostBy(
  before: Snapshot | null,
  after: Snapshot,
  calls: CallTargets,
): readonly string[] {
  if (before === null) return [];
  const [old = {}, now = {}] = [before.scopes[0]?.variables, after.scopes[0]?.variables];
  const lost = lostSecretsIn(old, now, calls.secretNamesOf(before.deploymentId));
  if (before.formerNames === undefined) return lost;
  // A digest may be from before a migration, and from a version that has retired since.
  const former = before.formerNames.variables.flatMap(({ name, copyOf }) =>
    copyOf === undefined ? name : [],
  );
  return [...lost, ...lostSecretsIn(old, now, new Set(former))];
}

/** Returns each of the names under which the old value has something that the new one lacks at the same place. */
function lostSecretsIn(old: Value, now: Value, names: ReadonlySet<string>): readonly string[] {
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

/** Finds the secrets that a turn has overwritten or removed, so that nothing is kept against which they could be guessed. */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import {
  isContext,
  keysIn,
  ownProperty,
  type Context,
  type Value,
} from '../../../definitions/data/values/value.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { Stimulus } from '../../core/state/stimulus.ts';
import type { CallTargets } from './call-targets.ts';
import { sourceOfStart } from './start-source.ts';

/** Returns the sensitive names under which the instance's own variables have lost a value. */
export function secretsLostBy(
  before: Snapshot | null,
  stimulus: Stimulus,
  after: Snapshot,
  calls: CallTargets,
): readonly string[] {
  const names = calls.secretNamesOf((before ?? after).deploymentId);
  const now = after.scopes[0]?.variables ?? {};
  if (before === null)
    return names.size === 0 ? [] : lostSecretsIn(givenBy(stimulus, after, calls), now, names);
  const old = before.scopes[0]?.variables ?? {};
  const { marks } = after;
  // The version that has declared a secret may have retired, and nothing else knows from which fields it was copied.
  const hasUnknownSources = marks?.isAll === true || marks?.names.some((name) => !names.has(name)) === true;
  return lostSecretsIn(old, now, hasUnknownSources ? keysIn(old) : names);
}

/** Returns the variables with which a start begins. Its first turn may overwrite them before any snapshot has them. */
function givenBy(stimulus: Stimulus, { deploymentId, processId }: Snapshot, calls: CallTargets): Context {
  if (stimulus.kind !== 'start') return {};
  const { variables, message } = stimulus;
  const source = sourceOfStart(calls.get(deploymentId, processId), stimulus);
  if (message === null || source === undefined) return variables;
  const { payload } = message;
  return {
    ...variables,
    ...(source.mergesPayload && isContext(payload) ? payload : { [source.variable]: payload }),
  };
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
    const isLost =
      names.has(key) && inner !== null && inner !== kept && toPlainJson(inner) !== toPlainJson(kept);
    return [...(isLost ? [key] : []), ...lostSecretsIn(inner, kept, names)];
  });
}

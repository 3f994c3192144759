/** Tells which names are sensitive or transient in the scopes of a turn. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import type { SendEffect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import { hidingProcessOf } from './former-names.ts';
import { NO_NAMES } from './quoted-values.ts';

const declaredNames = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

export function namesOf(process: ProcessDefinition): ReadonlySet<string> {
  return getOrAdd(declaredNames, process, () => new Set(declaredSensitiveNames([process])));
}

/** Returns the names that the scope's process and its callers declare as sensitive. */
export function namesIn(from: LiveScope | null): ReadonlySet<string> {
  let all = NO_NAMES;
  for (let scope = from; scope !== null; scope = scope.parent) {
    const own = namesOf(hidingProcessOf(scope));
    if (own !== all) all = all.size === 0 ? own : new Set([...all, ...own]);
  }
  return all;
}

export function namesOfSender(send: SendEffect, scopes: readonly LiveScope[]): ReadonlySet<string> {
  const sender = scopes.find(({ deploymentId }) => deploymentId === send.deploymentId);
  return (sender && hidingProcessOf(sender).sensitiveNames) ?? NO_NAMES;
}

export function hasTransientIn(scopes: readonly LiveScope[]): boolean {
  return scopes.some(({ graph }) => graph.transientVariables.length > 0);
}

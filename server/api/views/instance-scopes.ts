/** Lists the scopes of a stored instance as views show them, and finds the process that runs in each. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { ProcessOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import type { Part, Scope, Snapshot } from '../../../engine/core/state/snapshot.ts';

export function scopesOf(snapshot: Snapshot): readonly Scope[] {
  return [snapshot, ...(snapshot.parts ?? [])].flatMap(scopesIn);
}

/** The local variables that a task's wait keeps are shown as one more scope, which has the id of that wait. */
export function scopesIn({ scopes, tokens, waits }: Snapshot | Part): readonly Scope[] {
  const ofWaits = waits.flatMap((wait): Scope[] => {
    if (!('locals' in wait)) return [];
    const { id, tokenId: ownerTokenId, elementId, locals: variables } = wait;
    const parentId = tokens.find((token) => token.id === ownerTokenId)?.scopeId ?? 0;
    return [{ id, parentId, elementId, ownerTokenId, variables, kind: 'frame' }];
  });
  return [...scopes, ...ofWaits];
}

/** Returns a function that gives a scope's process. That is null if its model, or the model of a caller, cannot be read. */
export function processesOfScopes(
  snapshot: Snapshot,
  processOf: ProcessOf,
): (scope: Scope) => ProcessDefinition | null {
  const scopes = new Map(scopesOf(snapshot).map((scope) => [scope.id, scope]));
  const known = new Map<number, ProcessDefinition | null>();
  const processAt = ({ id, parentId, called }: Scope): ProcessDefinition | null =>
    getOrAdd(known, id, () => {
      if (parentId === null) return processOf(snapshot.deploymentId, snapshot.processId);
      const parent = scopes.get(parentId);
      const outer = parent === undefined ? null : processAt(parent);
      return outer === null || called === undefined
        ? outer
        : processOf(called.deploymentId, called.processId);
    });
  return processAt;
}

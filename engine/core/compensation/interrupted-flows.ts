/**
 * Keeps a called flow without `inputs` that its caller has interrupted, for as long as one of its interrupted calls may have to be undone.
 *
 * The flow stays as a `called` scope in the root, with its variables and the records of those calls, but without a token or an
 * owner. No throw event of its callers reaches it. A late success is taken out of it, and undone at once (late-successes.ts).
 */
import { ownContext } from '../data/scope-variables.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { splitRecords } from './compensation-records.ts';

/** Removes and returns the scope's records of interrupted calls that have succeeded, or still may. */
function takeLateRecords(step: Step, { id }: LiveScope): readonly CompensationRecord[] {
  const { taken, left } = splitLate(step, step.compensations.take(id, null));
  for (const record of left) step.compensations.add(record);
  return taken;
}

function splitLate(step: Step, records: readonly CompensationRecord[]): ReturnType<typeof splitRecords> {
  return splitRecords(
    records,
    (record) => (step.interruptedCalls?.of(record)?.state ?? 'failed') !== 'failed',
  );
}

/** Moves the interrupted calls of a called scope, which is about to be removed, into a copy of it in the root. */
export function keepInterruptedFlow(step: Step, scope: LiveScope): void {
  const { root, interruptedCalls: calls } = step;
  const records = takeLateRecords(step, scope);
  if (calls === null || records.length === 0 || scope.owner === null) return;
  const { deploymentId, graph } = scope;
  const kept = step.newScope(scope.owner, ownContext(scope), {
    kind: 'called',
    parent: root,
    elementId: outermostCallOf(scope),
    called: { deploymentId, graph, isInstance: false },
  });
  scope.owner.childScopes?.delete(kept);
  kept.owner = null;
  for (const record of records) step.compensations.add({ ...record, scopeId: kept.id });
  for (const call of calls.within(records)) calls.set({ ...call, scopeId: kept.id });
}

/** Returns the id of the root's call activity that led to the scope. */
export function outermostCallOf(from: LiveScope): string {
  let { elementId } = from;
  for (let scope = from.parent; scope !== null; scope = scope.parent)
    if (scope.kind === 'called') elementId = scope.elementId;
  return elementId;
}

export function isInterruptedFlow({ kind, owner }: LiveScope): boolean {
  return kind === 'called' && owner === null;
}

export function interruptedFlowsOf({ interruptedCalls, scopes }: Step): readonly LiveScope[] {
  return interruptedCalls === null ? [] : [...scopes.values()].filter(isInterruptedFlow);
}

/** Removes the interrupted flows whose calls have all failed. */
export function dropSettledFlows(step: Step): void {
  for (const scope of interruptedFlowsOf(step))
    if (splitLate(step, step.compensations.inScope(scope.id)).taken.length === 0) step.removeScope(scope);
}

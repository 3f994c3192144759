/**
 * A called instance is a called process that clients see as an instance. It still runs as a scope of its root instance, in
 * the same snapshot and commit. Its `callId` is the id of that scope, and 0 stands for the root.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import type { CalledInstanceEffect } from './effect.ts';
import { graphOf } from './graph.ts';
import type { DeployedGraph, LiveScope } from './live-state.ts';
import type { Scope, Snapshot } from './snapshot.ts';
import type { AdvanceContext } from './stimulus.ts';

/** The variable that holds the business key, and the alias by which its instance is found. */
export const BUSINESS_KEY = 'businessKey';

/** The index of the version digit in a UUID. Root instances have version 7, or 6 (`asNoticeId`); RFC 9562 §5.8 leaves version 8 to applications. */
const VERSION_AT = 14;

/** Derives a called instance's id from the root's UUID: the version becomes 8, and `callId` is XORed into the last 32 bits. */
export function calledInstanceId(rootId: string, callId: number): string {
  if (callId === 0) return rootId;
  const tail = ((Number.parseInt(rootId.slice(28), 16) ^ callId) >>> 0).toString(16).padStart(8, '0');
  return `${rootId.slice(0, VERSION_AT)}8${rootId.slice(VERSION_AT + 1, 28)}${tail}`;
}

export function isCalledInstanceId(uuid: string): boolean {
  return uuid[VERSION_AT] === '8';
}

/** Whether the scope is that of a called instance itself, and not one inside it. */
export function isCalledInstance({ called }: LiveScope): boolean {
  return called?.isInstance === true;
}

/** Builds the effect that records a called instance's status. Only the first effect of a call sets the business key. */
export function calledInstanceEffect(
  { id, parent, partId, elementId, deploymentId, graph }: LiveScope,
  status: CalledInstanceEffect['status'],
  businessKey: string | null = null,
): CalledInstanceEffect {
  const place = { callId: id, parentCallId: parent?.callId ?? 0, partId, elementId };
  return { kind: 'calledInstance', ...place, deploymentId, processId: graph.process.id, status, businessKey };
}

/** Returns a function that maps a scope's id to the `callId` of the called instance that contains it, or to 0 for the root. */
export function callIdsOf({ scopes, parts = [] }: Snapshot): (scopeId: number) => number {
  const callIds = new Map<number | null, number>();
  // One pass is enough, because each scope is listed after its parent.
  for (const { id, parentId, called } of [...scopes, ...parts.flatMap((part) => part.scopes)])
    callIds.set(id, called?.isInstance === true ? id : (callIds.get(parentId) ?? 0));
  return (scopeId) => callIds.get(scopeId) ?? 0;
}

/** The deployments whose processes run in the scopes, called ones inside called ones included. */
export function calledDeployments(scopes: readonly Scope[]): readonly string[] {
  return scopes.map(({ called }) => called?.deploymentId).filter((id) => id !== undefined);
}

/** Returns the deployments that are called in a snapshot and in the parts that were loaded with it. */
export function calledIn({ scopes, parts, undoDeploymentIds }: Snapshot): readonly string[] {
  const own = undoDeploymentIds?.concat(calledDeployments(scopes)) ?? calledDeployments(scopes);
  if (parts === undefined) return own;
  return [...own, ...parts.flatMap((part) => calledDeployments(part.scopes))];
}

/** Lists the deployments whose processes run in the snapshot and its loaded parts, called ones included. */
export function deploymentsIn(snapshot: Snapshot): readonly string[] {
  return [...new Set([snapshot.deploymentId, ...calledIn(snapshot)])];
}

export function calledGraph(context: AdvanceContext, called: NonNullable<Scope['called']>): DeployedGraph {
  const { deploymentId, processId } = called;
  const process = context.calls?.get(deploymentId, processId) ?? null;
  if (process !== null) return { graph: graphOf(process), deploymentId };
  throw new InvariantError(`the called process ${processId} of the deployment ${deploymentId} was not given`);
}

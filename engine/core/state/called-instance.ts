/**
 * A called instance is a called process that clients see as an instance. It still runs as a scope of its root instance, in
 * the same snapshot and commit. Its `callId` is the id of that scope, and 0 stands for the root.
 */
import type { CalledInstanceEffect } from './effect.ts';
import type { LiveScope } from './live-state.ts';
import type { Snapshot } from './snapshot.ts';

/** The variable that holds the business key, and the alias by which its instance is found. */
export const BUSINESS_KEY = 'businessKey';

/** The place of a UUID's version. Roots have version 7, and RFC 9562 §5.8 leaves version 8 to applications. */
const VERSION_AT = 14;

/** The root's id with another version, and with the call in the last 32 of its random bits. */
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

/** @param businessKey counts only in the first effect of a call */
export function calledInstanceEffect(
  { id, parent, partId, elementId, deploymentId, graph }: LiveScope,
  status: CalledInstanceEffect['status'],
  businessKey: string | null = null,
): CalledInstanceEffect {
  const place = { callId: id, parentCallId: parent?.callId ?? 0, partId, elementId };
  return { kind: 'calledInstance', ...place, deploymentId, processId: graph.process.id, status, businessKey };
}

/** Gives the called instance that a scope of the snapshot or its parts belongs to. */
export function callIdsOf({ scopes, parts = [] }: Snapshot): (scopeId: number) => number {
  const callIds = new Map<number | null, number>();
  // A scope comes after its parent.
  for (const { id, parentId, called } of [...scopes, ...parts.flatMap((part) => part.scopes)])
    callIds.set(id, called?.isInstance === true ? id : (callIds.get(parentId) ?? 0));
  return (scopeId) => callIds.get(scopeId) ?? 0;
}

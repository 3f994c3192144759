/** Reads instances for the Camunda APIs, and hides sensitive data by the rules of `views/instance-view.ts`. */
import { type Context } from '../../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import { callIdsOf } from '../../../../engine/core/state/called-instance.ts';
import { decodePart } from '../../../../engine/core/state/snapshot-codec.ts';
import type { Scope, Snapshot } from '../../../../engine/core/state/snapshot.ts';
import { processesOf, withParts } from '../../../../engine/intake/instance-secrets.ts';
import type { CalledInstanceRow } from '../../../../engine/store/queries/called-instances.ts';
import {
  inReadGroups,
  listInstanceParts,
  readInstances,
  type InstanceSummary,
} from '../../../../engine/store/queries/instances.ts';
import { wholeInstance } from '../../../../engine/store/queries/whole-instance.ts';
import type { Services } from '../../services.ts';
import { scopesOf } from '../../views/instance-scopes.ts';
import { snapshotView, type ScopeView } from '../../views/instance-view.ts';
import { countsFromZero, shiftLoopCounter } from '../../views/loop-variables.ts';
import { activeElementsOf, type ActiveElements } from './active-elements.ts';
import { calledAmong, type InstanceRef } from './instance-ids.ts';

/** One instance at its last commit: a root, or a called instance. */
export interface InstanceReading {
  /** The root and the call to which commands for this instance go. */
  readonly ref: InstanceRef;
  /** The id of the calling instance. A root has none. */
  readonly parentId: string | null;
  readonly summary: InstanceSummary;
  /** The instance's process, or undefined if this replica cannot read the model. */
  readonly process: ProcessDefinition | undefined;
  /** The process's own variables, without those that are hidden even in part. They are null if the model cannot be read. */
  readonly variables: Context | null;
  /** All of the process's own variables. They are only for correlating a message, and for the answer to the instance's starter. */
  readonly realVariables: Context;
  /** The scopes of sub-processes, loops and inline called processes, including those in the snapshot parts that were read. */
  readonly scopes: readonly ScopeView[];
  /** One entry for each message wait of the root and of all called instances in it. */
  readonly messageWaits: readonly MessageWaitReading[];
  readonly active: () => ActiveElements;
  /** The number of scopes that were read, including those of other calls in the same root. */
  readonly scopeCount: number;
}

interface MessageWaitReading {
  readonly channel: string;
  readonly callId: number;
  /** The deployment of the waiting process, which is the instance's own or one that it has called. */
  readonly deploymentId: string;
}

type ReadingDeps = Pick<Services, 'database' | 'deployments'>;

/** Returns undefined for an unknown id. @param maxParts the snapshot parts to read; by default, as many as operators see */
export async function readInstanceState(
  deps: ReadingDeps,
  id: string,
  maxParts?: number,
): Promise<InstanceReading | undefined> {
  for await (const reading of instanceStates(deps, [id], maxParts)) return reading;
  return undefined;
}

/** Yields one instance at a time, so that their variables are not all in memory together. @param ids the ids that clients use */
export async function* instanceStates(
  deps: ReadingDeps,
  ids: readonly string[],
  maxParts?: number,
): AsyncGenerator<InstanceReading> {
  for (const batchIds of inReadGroups(ids)) {
    const called = await calledAmong(deps.database, batchIds);
    for (const row of await readInstances(deps.database, [
      ...batchIds,
      ...called.map(({ instanceId }) => instanceId),
    ])) {
      const found = await wholeInstance(deps.database, row);
      if (found === null) continue;
      const snapshot = await withParts(deps, found.snapshot, maxParts);
      if (batchIds.includes(row.id)) yield await readingOf(deps, found.summary, snapshot, null);
      for (const call of called.filter(({ instanceId }) => instanceId === row.id))
        yield await readingOf(deps, found.summary, await withPartOf(deps, snapshot, call), call);
    }
  }
}

/** Adds the snapshot part that holds a called instance, if it is not among the parts that were already read. */
async function withPartOf(
  { database }: ReadingDeps,
  snapshot: Snapshot,
  { partId, instanceId }: CalledInstanceRow,
): Promise<Snapshot> {
  const { parts = [] } = snapshot;
  if (partId === null || parts.some(({ id }) => id === partId)) return snapshot;
  const rows = await listInstanceParts(database, instanceId, partId - 1, 1);
  const own = rows.filter((row) => row.partId === partId).map(({ data }) => decodePart(data, snapshot));
  return { ...snapshot, parts: [...parts, ...own] };
}

async function readingOf(
  deps: ReadingDeps,
  root: InstanceSummary,
  snapshot: Snapshot,
  call: CalledInstanceRow | null,
): Promise<InstanceReading> {
  const processOf = await processesOf(deps, snapshot);
  const view = snapshotView(snapshot, processOf);
  const [callId, callIdOf] = [call?.callId ?? 0, callIdsOf(snapshot)];
  const own = call === null ? view : view.scopes.find(({ id }) => id === callId);
  const summary = call === null ? root : calledSummary(root, call, own !== undefined);
  const process = processOf(summary.deploymentId, summary.processId) ?? undefined;
  const asSeen = (variables: Context): Context =>
    countsFromZero(process) ? shiftLoopCounter(variables, -1) : variables;
  const stored = new Map(scopesOf(snapshot).map(({ id, variables }) => [id, variables]));
  const storedAt = (scopeId: number): Context => stored.get(scopeId) ?? {};
  // A `loopCounter` of the root's own scope is an ordinary variable.
  const asOwn = (variables: Context): Context => (call === null ? variables : asSeen(variables));
  const shown = own === undefined ? {} : own.variables;
  return {
    ref: { instanceId: root.id, callId },
    parentId: call?.parentId ?? null,
    summary,
    process,
    variables: shown && asOwn(withoutMasked(shown, storedAt(callId))),
    realVariables: asOwn(storedAt(callId)),
    scopes: view.scopes
      .filter(
        ({ id, parentId, called }) =>
          id !== callId && callIdOf(called === null ? (parentId ?? 0) : id) === callId,
      )
      .map((scope) => ({
        ...scope,
        variables: scope.variables && asSeen(withoutMasked(scope.variables, storedAt(scope.id))),
      })),
    messageWaits: messageWaits(snapshot, callIdOf),
    active: () => activeElementsOf(snapshot, callId),
    scopeCount: view.scopes.length + 1,
  };
}

/** Camunda's typed values cannot be masked in part, so a variable with a hidden part is left out. */
function withoutMasked(shown: Context, stored: Context): Context {
  if (shown === stored) return shown;
  return Object.fromEntries(Object.entries(shown).filter(([name, value]) => value === stored[name]));
}

/** Summarises a called instance. A running one has its root's status. `isRunning` is from the snapshot, which is newer. */
function calledSummary(root: InstanceSummary, call: CalledInstanceRow, isRunning: boolean): InstanceSummary {
  const { id, deploymentId, processId, businessKey, createdAt } = call;
  const summary = { ...root, id, deploymentId, processId, businessKey, createdAt, activeElements: null };
  if (isRunning) return summary;
  const status = call.status === 'running' ? 'completed' : call.status;
  const noFailure = { failureCode: null, failureMessage: null, failureElement: null };
  return { ...summary, ...noFailure, status, pausedAt: null, endedAt: call.endedAt ?? root.updatedAt };
}

function messageWaits(
  snapshot: Snapshot,
  callIdOf: (scopeId: number) => number,
): readonly MessageWaitReading[] {
  const all = [snapshot, ...(snapshot.parts ?? [])];
  const scopes = new Map(all.flatMap((each) => each.scopes).map((scope) => [scope.id, scope]));
  const scopeIdOf = new Map(all.flatMap(({ tokens }) => tokens).map(({ id, scopeId }) => [id, scopeId]));
  const waits = all.flatMap((each) => each.waits).filter((wait) => wait.kind === 'message');
  return waits.map(({ channel, tokenId, scopeId: ofEvent }) => {
    const scopeId = tokenId === null ? ofEvent : scopeIdOf.get(tokenId);
    return { channel, callId: callIdOf(scopeId ?? 0), deploymentId: deploymentOf(snapshot, scopes, scopeId) };
  });
}

/** Returns the id of the deployment whose process runs in the scope. */
function deploymentOf(
  { deploymentId }: Snapshot,
  scopes: ReadonlyMap<number, Scope>,
  scopeId: number | undefined,
): string {
  let scope = scopeId === undefined ? undefined : scopes.get(scopeId);
  while (scope !== undefined) {
    if (scope.called !== undefined) return scope.called.deploymentId;
    scope = scope.parentId === null ? undefined : scopes.get(scope.parentId);
  }
  return deploymentId;
}

/** Instances as the Camunda APIs read them: shown by the rules of `instance-view.ts`. */
import type { Context } from '../../../../definitions/values/value.ts';
import { decodePart } from '../../../../engine/core/state/snapshot-codec.ts';
import type { Scope, Snapshot, Token } from '../../../../engine/core/state/snapshot.ts';
import { readInstances } from '../../../../engine/store/queries/compat-instances.ts';
import { listInstanceParts, type InstanceSummary } from '../../../../engine/store/queries/instances.ts';
import { wholeInstance, type WholeInstance } from '../../../../engine/store/queries/whole-instance.ts';
import { hasParts } from '../../../../engine/turns/instance-parts.ts';
import type { Services } from '../../services.ts';
import { deploymentsIn, snapshotView, type ProcessOf } from '../../views/instance-view.ts';

/** One instance at its last commit. */
export interface InstanceReading {
  readonly summary: InstanceSummary;
  /** Of the process itself, without those that the model calls sensitive. Null: withheld, the model cannot be read. */
  readonly variables: Context | null;
  readonly hiddenVariables: readonly string[];
  /** In sub-processes, loops and called processes, those of parts that are shown included. */
  readonly scopes: readonly ScopeReading[];
  readonly tokens: readonly TokenReading[];
  /** Message waits only: one entry a wait. */
  readonly messageWaits: readonly MessageWaitReading[];
}

export interface ScopeReading {
  readonly id: number;
  readonly parentId: number | null;
  readonly elementId: string;
  /** As of an instance. */
  readonly variables: Context | null;
}

export interface TokenReading {
  readonly id: number;
  readonly scopeId: number;
  readonly elementId: string;
}

export interface MessageWaitReading {
  readonly id: number;
  /** Null: that of an event sub-process. */
  readonly tokenId: number | null;
  readonly elementId: string;
  readonly channel: string;
  /** Whose process it is in: the instance's own, or one that it has called. */
  readonly deploymentId: string;
}

type ReadingDeps = Pick<Services, 'database' | 'deployments'>;

/** As many of an instance's open parts as operators are shown at once. */
const MAX_PARTS_READ = 100;

/** Bounds the text that one statement reads. */
const INSTANCES_PER_READ = 25;

/** The instances of those ids that there are, in no order. For many, use `instanceStates`. */
export async function readInstanceStates(
  deps: ReadingDeps,
  instanceIds: readonly string[],
): Promise<readonly InstanceReading[]> {
  const readings: InstanceReading[] = [];
  for await (const reading of instanceStates(deps, instanceIds)) readings.push(reading);
  return readings;
}

/** One instance at a time, so that the variables of a thousand are not in the heap together. */
export async function* instanceStates(
  deps: ReadingDeps,
  instanceIds: readonly string[],
): AsyncGenerator<InstanceReading> {
  for (let at = 0; at < instanceIds.length; at += INSTANCES_PER_READ) {
    for (const row of await readInstances(deps.database, instanceIds.slice(at, at + INSTANCES_PER_READ))) {
      const found = await wholeInstance(deps.database, row);
      if (found !== null) yield await readingOf(deps, found);
    }
  }
}

async function readingOf(
  deps: ReadingDeps,
  { summary, snapshot: main }: WholeInstance,
): Promise<InstanceReading> {
  const snapshot = await withParts(deps, main);
  const { variables, hiddenVariables, scopes } = snapshotView(snapshot, await processesOf(deps, snapshot));
  const tokens = allTokens(snapshot);
  return {
    summary,
    variables,
    hiddenVariables,
    scopes,
    tokens: tokens.map(({ id, scopeId, elementId }) => ({ id, scopeId, elementId })),
    messageWaits: messageWaits(snapshot, tokens),
  };
}

async function withParts({ database }: ReadingDeps, snapshot: Snapshot): Promise<Snapshot> {
  if (!hasParts(snapshot)) return snapshot;
  const rows = await listInstanceParts(database, snapshot.instanceId, 0, MAX_PARTS_READ);
  return { ...snapshot, parts: rows.map((row) => decodePart(row.data)) };
}

async function processesOf({ deployments }: ReadingDeps, snapshot: Snapshot): Promise<ProcessOf> {
  const ids = deploymentsIn(snapshot);
  const models = await Promise.all(ids.map((id) => deployments.model(id)));
  const byId = new Map(ids.map((id, index) => [id, models[index]]));
  return (deploymentId, processId) => byId.get(deploymentId)?.processes.get(processId) ?? null;
}

function allTokens({ tokens, parts = [] }: Snapshot): readonly Token[] {
  return [...tokens, ...parts.flatMap((part) => part.tokens)];
}

function messageWaits(snapshot: Snapshot, tokens: readonly Token[]): readonly MessageWaitReading[] {
  const { parts = [] } = snapshot;
  const scopes = new Map(
    [...snapshot.scopes, ...parts.flatMap((part) => part.scopes)].map((scope) => [scope.id, scope]),
  );
  const scopeIdOf = new Map(tokens.map((token) => [token.id, token.scopeId]));
  return [...snapshot.waits, ...parts.flatMap((part) => part.waits)].flatMap((wait) => {
    if (wait.kind !== 'message') return [];
    const { id, tokenId, elementId, channel } = wait;
    const scopeId = tokenId === null ? wait.scopeId : scopeIdOf.get(tokenId);
    return [{ id, tokenId, elementId, channel, deploymentId: deploymentOf(snapshot, scopes, scopeId) }];
  });
}

/** Whose process runs in the scope. */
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

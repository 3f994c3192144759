/** Instances as the Camunda APIs read them: shown by the rules of `instance-view.ts`. */
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { Context } from '../../../../definitions/values/value.ts';
import type { Scope, Snapshot, Token } from '../../../../engine/core/state/snapshot.ts';
import { readInstances } from '../../../../engine/store/queries/compat-instances.ts';
import type { InstanceSummary } from '../../../../engine/store/queries/instances.ts';
import { wholeInstance, type WholeInstance } from '../../../../engine/store/queries/whole-instance.ts';
import type { Services } from '../../services.ts';
import { copyFilter, snapshotView } from '../../views/instance-view.ts';
import { processesOf, withParts } from '../../views/sensitive-data.ts';

/** One instance at its last commit. */
export interface InstanceReading {
  readonly summary: InstanceSummary;
  /** Undefined: the model cannot be read. */
  readonly process: ProcessDefinition | undefined;
  /** Of the process itself, without those that the model calls sensitive. Null: withheld, the model cannot be read. */
  readonly variables: Context | null;
  readonly hiddenVariables: readonly string[];
  /** For a view: drops the variables that hold a sensitive value. Correlation and a starter's result need them. */
  readonly withoutCopies: (variables: Context) => Context;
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
  const processOf = await processesOf(deps, snapshot);
  const { variables, hiddenVariables, scopes } = snapshotView(snapshot, processOf, 'kept');
  const tokens = allTokens(snapshot);
  return {
    summary,
    process: processOf(summary.deploymentId, summary.processId) ?? undefined,
    variables,
    hiddenVariables,
    withoutCopies: (shown) => copyFilter(snapshot, processOf)(shown),
    scopes,
    tokens: tokens.map(({ id, scopeId, elementId }) => ({ id, scopeId, elementId })),
    messageWaits: messageWaits(snapshot, tokens),
  };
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

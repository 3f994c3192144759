/** Instances as the Camunda APIs read them: shown by the rules of `instance-view.ts`. */
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { Context } from '../../../../definitions/values/value.ts';
import type { Scope, Snapshot } from '../../../../engine/core/state/snapshot.ts';
import { readInstances } from '../../../../engine/store/queries/compat-instances.ts';
import type { InstanceSummary } from '../../../../engine/store/queries/instances.ts';
import { wholeInstance, type WholeInstance } from '../../../../engine/store/queries/whole-instance.ts';
import type { Services } from '../../services.ts';
import { copyFilter, snapshotView, type ScopeView } from '../../views/instance-view.ts';
import { processesOf, withParts } from '../../views/sensitive-data.ts';

/** One instance at its last commit. */
export interface InstanceReading {
  readonly summary: InstanceSummary;
  /** Undefined: the model cannot be read. */
  readonly process: ProcessDefinition | undefined;
  /** Of the process itself, without those that the model calls sensitive. Null: withheld, the model cannot be read. */
  readonly variables: Context | null;
  /** For a view: drops the variables that hold a sensitive value. Correlation and a starter's result need them. */
  readonly withoutCopies: (variables: Context) => Context;
  /** In sub-processes, loops and called processes, those of parts that are shown included. */
  readonly scopes: readonly ScopeView[];
  /** Message waits only: one entry a wait. */
  readonly messageWaits: readonly MessageWaitReading[];
}

interface MessageWaitReading {
  readonly channel: string;
  /** Whose process it is in: the instance's own, or one that it has called. */
  readonly deploymentId: string;
}

type ReadingDeps = Pick<Services, 'database' | 'deployments'>;

/** Bounds the text that one statement reads. */
const INSTANCES_PER_READ = 25;

/** Undefined: there is none of that id. */
export async function readInstanceState(deps: ReadingDeps, id: string): Promise<InstanceReading | undefined> {
  for await (const reading of instanceStates(deps, [id])) return reading;
  return undefined;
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
  const { variables, scopes } = snapshotView(snapshot, processOf, 'kept');
  return {
    summary,
    process: processOf(summary.deploymentId, summary.processId) ?? undefined,
    variables,
    withoutCopies: (shown) => copyFilter(snapshot, processOf)(shown),
    scopes,
    messageWaits: messageWaits(snapshot),
  };
}

function messageWaits(snapshot: Snapshot): readonly MessageWaitReading[] {
  const all = [snapshot, ...(snapshot.parts ?? [])];
  const scopes = new Map(all.flatMap((each) => each.scopes).map((scope) => [scope.id, scope]));
  const scopeIdOf = new Map(all.flatMap(({ tokens }) => tokens).map(({ id, scopeId }) => [id, scopeId]));
  const waits = all.flatMap((each) => each.waits).filter((wait) => wait.kind === 'message');
  return waits.map(({ channel, tokenId, scopeId }) => ({
    channel,
    deploymentId: deploymentOf(snapshot, scopes, tokenId === null ? scopeId : scopeIdOf.get(tokenId)),
  }));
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

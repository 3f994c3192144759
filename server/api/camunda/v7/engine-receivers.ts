/** Finds the possible receivers of a message: the waits of live instances, and message start events. */
import type { TraceContext } from '../../../../base/http/trace-context.ts';
import { isUuid } from '../../../../base/new-id.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { Context } from '../../../../definitions/data/values/value.ts';
import { channelsOfMessage, type PackageModel } from '../../../../definitions/model/package-model.ts';
import { ANY_MESSAGE } from '../../../../definitions/model/vendor-model.ts';
import { summaryOf } from '../../../../engine/deployments/version-summary.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import { listInvolvedInstances } from '../../../../engine/store/camunda/instances.ts';
import { instanceTable, type Condition } from '../../../../engine/store/camunda/search.ts';
import { listLiveDeployments, type LiveDeploymentRow } from '../../../../engine/store/deployments.ts';
import type { Services } from '../../services.ts';
import { tooWide } from '../shared/camunda-route.ts';
import { clientIdOf, type InstanceRef } from '../shared/instance-ids.ts';
import { instanceStates } from '../shared/instance-reading.ts';
import { exists, isIn } from '../shared/lists/listing.ts';
import { MAX_COMPARED } from './engine-instances.ts';
import { equalToAll } from './variable-conditions.ts';
import { isNote } from './variables.ts';

export interface Correlation {
  readonly messageName: string;
  readonly channel: string;
  readonly businessKey: string | null;
  readonly processInstanceId: string | null;
  /** Null stands for any tenant. */
  readonly tenant: string | null;
  readonly keys: Context;
  readonly variables: Context;
  readonly isForAll: boolean;
  readonly areVariablesWanted: boolean;
  readonly idempotencyKey: string | null;
  readonly submissionId: string | null;
  readonly scope: Scope;
  readonly trace: TraceContext | null;
}

export interface LiveModel {
  readonly row: LiveDeploymentRow;
  readonly model: PackageModel;
}

export interface FoundWait extends InstanceRef {
  readonly tenant: string;
  /** The module of the waiting process, which may be a called one. */
  readonly module: string;
  /** The length of the instance's variables as JSON if the answer is to show them, else 0. */
  readonly shownBytes: number;
}

/** The live deployments that have the message's channel. */
export async function modelsOf(
  services: Services,
  { tenant, channel, scope }: Correlation,
): Promise<readonly LiveModel[]> {
  const models: LiveModel[] = [];
  for (const row of await listLiveDeployments(services.database)) {
    if (tenant !== null && row.tenant !== tenant) continue;
    if (!isInScope(scope, { tenant: row.tenant, module: row.module, channel })) continue;
    const model = await services.deployments.lazyModel(row.id);
    if (model !== null && channelsOfMessage(model, channel).length > 0) models.push({ row, model });
  }
  return models;
}

/** Whether a message on the channel starts a process of this deployment. */
export function startsOn({ row, model }: LiveModel, channel: string): boolean {
  return row.state === 'active' && summaryOf(model).messageStarts.some((start) => start.channel === channel);
}

/** Whether a running instance of the deployment can wait on the channel. */
function waitsOn({ model }: LiveModel, channel: string): boolean {
  return summaryOf(model).caughtChannels.some((caught) => caught === channel || caught === ANY_MESSAGE);
}

/**
 * Returns one entry for each matching wait. Correlation keys are compared with the real variables, also hidden ones.
 * @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE
 */
export async function findWaits(
  services: Services,
  models: readonly LiveModel[],
  wanted: Correlation,
): Promise<readonly FoundWait[]> {
  const { channel, processInstanceId, businessKey, keys, isForAll, areVariablesWanted } = wanted;
  const waiting = models.filter((live) => waitsOn(live, channel)).map(({ row }) => row);
  if (waiting.length === 0 || (processInstanceId !== null && !isUuid(processInstanceId))) return [];
  const ids = await candidatesOf(services, waiting, wanted);
  const moduleOf = new Map(waiting.map(({ id, module }) => [id, module]));
  const conditions = equalToAll(withoutNotes(keys));
  const found: FoundWait[] = [];
  const calledIds = new Set<string>();
  const search = async (among: readonly string[]): Promise<void> => {
    for await (const { ref, summary, variables, realVariables, messageWaits } of instanceStates(
      services,
      among,
    )) {
      // Camunda correlates no message with a suspended instance.
      if (summary.status !== 'running' || summary.pausedAt !== null) continue;
      const fits = conditions.every((holds) => holds(realVariables));
      for (const wait of messageWaits) {
        const module = moduleOf.get(wait.deploymentId);
        if (wait.channel !== channel || module === undefined) continue;
        if (wait.callId !== 0) calledIds.add(clientIdOf(ref.instanceId, wait.callId));
        if (wait.callId !== ref.callId || !fits) continue;
        const shownBytes = isForAll && areVariablesWanted ? toPlainJson(variables ?? {}).length : 0;
        found.push({ ...ref, tenant: summary.tenant, module, shownBytes });
      }
    }
  };
  await search(ids);
  // Without an instance id or a business key, only root instances have been searched so far, so search the called ones too.
  if (processInstanceId === null && businessKey === null) await search(bounded([...calledIds]));
  return found;
}

/** Finds the instances that may be waiting for the message. @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE */
async function candidatesOf(
  { database }: Services,
  deployments: readonly LiveDeploymentRow[],
  { processInstanceId, businessKey }: Pick<Correlation, 'processInstanceId' | 'businessKey'>,
): Promise<readonly string[]> {
  const limit = MAX_COMPARED + 1;
  if (processInstanceId === null && businessKey === null) {
    const deploymentIds = deployments.map(({ id }) => id);
    return bounded(await listInvolvedInstances(database, deploymentIds, limit));
  }
  const conditions: Condition[] = [
    exists('endedAt', false),
    isIn('tenant', ...deployments.map(({ tenant }) => tenant)),
  ];
  if (processInstanceId !== null) conditions.push(isIn('instanceId', processInstanceId));
  if (businessKey !== null) conditions.push(isIn('messageBusinessKey', businessKey));
  // The search needs no scope, because the waits are matched with the deployments, which are in scope.
  const found = await instanceTable.find(database, { scope: null, conditions, orders: [] }, 0, limit);
  return bounded(found.map(({ id }) => id));
}

function bounded(ids: readonly string[]): readonly string[] {
  if (ids.length <= MAX_COMPARED) return ids;
  throw tooWide(
    `more than ${String(MAX_COMPARED)} process instances may wait for the message; send its businessKey or the processInstanceId`,
  );
}

/** Removes the type notes, so that correlation keys are compared by value, regardless of their Camunda types. */
function withoutNotes(keys: Context): Context {
  return Object.fromEntries(Object.entries(keys).filter(([name]) => !isNote(name)));
}

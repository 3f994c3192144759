/** Reads what a rerun needs of the ended instance, and works out what its copy must keep hidden. */
import { EngineError } from '../../../base/engine-error.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { channelUsesOf } from '../../../definitions/model/channel-uses.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { mayCall } from '../../commit/apply/call-targets.ts';
import { summariseHistories, type ReadHistory } from '../../commit/read/histories.ts';
import {
  emptySummary,
  firstEntry,
  isImported,
  type HistorySummary,
} from '../../core/migration/history-summary.ts';
import { carryMarks } from '../../core/secrets/carry-marks.ts';
import type { StoredMarks } from '../../core/secrets/instance-marks.ts';
import { storedMarksOf } from '../../core/secrets/snapshot-marks.ts';
import type { DeploymentRegistry } from '../../deployments/registry.ts';
import { isOutage } from '../../scheduler/refusal.ts';
import type { Database } from '../../store/driver/database.ts';
import { readErasureKeys, readRerunFacts, type ErasureKey } from '../../store/instances/reruns.ts';
import { listDeliveries } from '../../store/queries/deliveries.ts';
import type { InstanceRow } from '../../store/queries/instances.ts';
import { listExternalTasks } from '../../store/queries/tasks.ts';
import { wholeInstance, type WholeInstance } from '../../store/queries/whole-instance.ts';

export interface RerunOptions {
  readonly database: Database;
  readonly deployments: DeploymentRegistry;
}

export interface Original extends WholeInstance {
  readonly model: PackageModel;
  readonly process: ProcessDefinition;
  readonly variables: Context;
  readonly history: HistorySummary;
  readonly hasWholeHistory: boolean;
  /** The history shows all work since the start. That of a copy or an imported instance lacks what was done before it. */
  readonly showsAllWork: boolean;
  readonly keys: readonly ErasureKey[];
  /** The steps whose sends still wait in the outbox or for a worker. A send outlives its instance. */
  readonly undeliveredIds: readonly string[];
  /** These are `model` and the versions from which the original was migrated. */
  readonly ownModels: readonly PackageModel[];
  /** Nothing records which versions an ended instance has called or started, so these are all that it could have. Null: unknown. */
  readonly otherModels: readonly PackageModel[] | null;
  /** The time of the first rerun in the tenant. */
  readonly firstRerunAt: Date | null;
}

/** This is a guess at how many versions can be read for one rerun. */
const MAX_MODELS = 200;

/** A warning needs only some of the undelivered sends. */
const SOME_SENDS = { limit: 100, cursor: null };

export function notFound(instanceId: string): EngineError {
  const message = `There is no instance ${instanceId}. One that has expired or was erased cannot be run again, nor can a job or a called instance.`;
  return new EngineError('SUTRA.INSTANCE.NOT_FOUND', message, { attributes: { instanceId } });
}

export function dataMissing(message: string): EngineError {
  return new EngineError('SUTRA.RERUN.DATA_MISSING', message);
}

export async function readOriginal(
  { database, deployments }: RerunOptions,
  row: InstanceRow,
): Promise<Original> {
  const model = await deployments.model(row.deploymentId);
  const process = model?.processes.get(row.processId);
  if (model === null || process === undefined)
    throw dataMissing("the original's version cannot be read, so its sensitive variables are not known");
  const histories = new Map<string, ReadHistory>();
  await summariseHistories(database, [row.id], histories);
  const { summary: history = emptySummary(), turnCount = 0 } = histories.get(row.id) ?? {};
  const keys = await readErasureKeys(database, row.id);
  const whole = await wholeInstance(database, row);
  if (whole === null) throw notFound(row.id);
  const variables = whole.snapshot.scopes[0]?.variables ?? {};
  const own = { scope: null, instanceId: row.id };
  const deliveries = await listDeliveries(database, own, SOME_SENDS);
  const tasks = await listExternalTasks(database, own, SOME_SENDS);
  const undeliveredIds = [...deliveries.rows, ...tasks.rows].map(({ elementId }) => elementId);
  const hasWholeHistory = turnCount >= row.turn;
  const { firstRerunAt, deploymentIds } = await readRerunFacts(database, row.tenant, row.createdAt);
  const { receivedFrom } = channelUsesOf(model);
  const mayHaveStarted =
    history.hasThrownSignal || [...history.sentChannels].some((name) => receivedFrom.has(name));
  const mayHaveUsedOthers = mayHaveStarted || mayCall(process) || history.migratedFrom.size > 0;
  const otherModels = mayHaveUsedOthers ? await readModels(deployments, deploymentIds) : [];
  const ownModels = [model, ...((await readModels(deployments, [...history.migratedFrom.keys()])) ?? [])];
  const startIds = ownModels.flatMap(({ processes }) => processes.get(row.processId)?.start ?? []);
  return {
    ...whole,
    model,
    process,
    variables,
    history,
    hasWholeHistory,
    showsAllWork: hasWholeHistory && whole.summary.rerunOf === null && !isImported(history, startIds),
    keys,
    undeliveredIds,
    ownModels,
    otherModels,
    firstRerunAt,
  };
}

/** Returns null unless all can be read. */
async function readModels(
  deployments: DeploymentRegistry,
  ids: readonly string[],
): Promise<readonly PackageModel[] | null> {
  if (ids.length > MAX_MODELS) return null;
  const models: (PackageModel | null)[] = [];
  try {
    for (const id of ids) models.push(await deployments.lazyModel(id));
  } catch (error) {
    if (isOutage(error)) throw error;
    return null;
  }
  return models.every((model) => model !== null) ? models : null;
}

type ElementEvent = [event: 'entered' | 'completed', processId: string, elementId: string];

/** Returns where the event first stands in the original's history, or Infinity. */
export function firstPosition(
  { history, process }: Original,
  ...[event, processId, elementId]: ElementEvent
): number {
  return firstEntry(history, processId, processId === process.id, elementId, event);
}

export function hasEvent(original: Original, ...event: ElementEvent): boolean {
  return firstPosition(original, ...event) < Infinity;
}

/** Names a step as `from` takes it. A flow wraps a step that has undo steps in a scope, whose id the author has never seen. */
export function stepName(original: Original, process: ProcessDefinition, nodeId: string): string {
  const wrapped = process.nodes.get(nodeId.replace(/-try$/, ''));
  const id = wrapped?.parentId === nodeId ? wrapped.id : nodeId;
  return process.id === original.process.id ? id : `${process.id}/${id}`;
}

/** The copy hides what the original hid, as a migrated instance does. An ended instance has no open calls of other processes. */
export function marksOfCopy({ process, snapshot }: Original, active: PackageModel): StoredMarks | undefined {
  const marks = storedMarksOf(snapshot, () => process);
  return carryMarks(marks, [...active.processes.values()]).marks;
}

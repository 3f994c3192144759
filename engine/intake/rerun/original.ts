/** Reads what a rerun needs of the ended instance, and works out what its copy must keep hidden. */
import { EngineError } from '../../../base/engine-error.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { summariseHistories, type ReadHistory } from '../../commit/read/histories.ts';
import { keysIn, lostNames, withFormerNames, withNamesInCalls } from '../../core/hiding/former-names.ts';
import { emptySummary, type HistorySummary } from '../../core/migration/history-summary.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import { readErasureKeys, type ErasureKey } from '../../store/instances/reruns.ts';
import type { InstanceRow } from '../../store/queries/instances.ts';
import { wholeInstance, type WholeInstance } from '../../store/queries/whole-instance.ts';
import type { SensitiveDeps } from '../instance-secrets.ts';

export interface Original extends WholeInstance {
  readonly process: ProcessDefinition;
  readonly variables: Context;
  readonly history: HistorySummary;
  readonly hasWholeHistory: boolean;
  readonly keys: readonly ErasureKey[];
}

export function notFound(instanceId: string): EngineError {
  const message = `There is no instance ${instanceId}. One that has expired or was erased cannot be run again, nor can a job or a called instance.`;
  return new EngineError('SUTRA.INSTANCE.NOT_FOUND', message, { attributes: { instanceId } });
}

export function dataMissing(message: string): EngineError {
  return new EngineError('SUTRA.RERUN.DATA_MISSING', message);
}

export async function readOriginal(
  { database, deployments }: SensitiveDeps,
  row: InstanceRow,
): Promise<Original> {
  const process = (await deployments.model(row.deploymentId))?.processes.get(row.processId);
  if (process === undefined)
    throw dataMissing("the original's version cannot be read, so its sensitive variables are not known");
  const histories = new Map<string, ReadHistory>();
  await summariseHistories(database, [row.id], histories);
  const { summary: history = emptySummary(), turnCount = 0 } = histories.get(row.id) ?? {};
  const keys = await readErasureKeys(database, row.id);
  const whole = await wholeInstance(database, row);
  if (whole === null) throw notFound(row.id);
  const variables = whole.snapshot.scopes[0]?.variables ?? {};
  return { ...whole, process, variables, history, hasWholeHistory: turnCount >= row.turn, keys };
}

/** Whether the original's history has this event of the element. */
export function hasEvent(
  { history, process }: Original,
  event: 'entered' | 'completed',
  processId: string,
  elementId: string,
): boolean {
  return (
    history.trails
      .get(processId === process.id ? null : processId)
      ?.get(elementId)
      ?.has(event) === true
  );
}

/**
 * The copy hides what the original hid, as a migrated instance does (core/hiding/former-names.ts). But replicas look for secrets
 * only where a model has some. A mark on the deployment would not do, because a replica may hear of it after the copy has started.
 * @throws EngineError SUTRA.RERUN.SENSITIVE_UNDECLARED
 */
export function secretsFor(
  { process, snapshot, variables }: Original,
  active: ProcessDefinition,
  processes: ReadonlyMap<string, ProcessDefinition>,
): Pick<Snapshot, 'formerNames' | 'quotedValues'> {
  const { formerNames, quotedValues } = snapshot;
  const lost = lostNames(withFormerNames(process, formerNames), active, keysIn(variables));
  const names = new Set([...lost.map(({ name }) => name), ...(quotedValues ?? []).map(([, name]) => name)]);
  if (names.size > 0 && active.sensitiveNames === undefined)
    throw new EngineError(
      'SUTRA.RERUN.SENSITIVE_UNDECLARED',
      `the original hides values of ${[...names].join(', ')}, which the active version could show; declare each with sensitive: true in ${active.id}, and deploy that`,
    );
  return {
    ...(lost.length > 0 && {
      formerNames: { variables: withNamesInCalls(lost, active, (id) => processes.get(id)) },
    }),
    ...(quotedValues && { quotedValues }),
  };
}

/** A batch's writes to side tables: the parts of instances, what they call, and data store records. */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { calledInstanceId } from '../../core/state/called-instance.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { deleteCalls, insertCalls, upsertCalledInstances } from '../../store/instances/calls.ts';
import { writeRecords, type RecordWrite } from '../../store/instances/data-records.ts';
import { clearDigestsOf } from '../../store/instances/inbox.ts';
import { deleteAllParts, deleteParts, insertParts, updateParts } from '../../store/instances/parts.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { mayCall } from '../apply/call-targets.ts';
import { expectCount, WriteConflict } from './write-conflict.ts';

/** The parts of an ended instance are deleted, because only a running one needs them. */
export function writeParts(runner: StatementRunner, works: readonly InstanceWork[]): Promise<unknown>[] {
  if (!works.some(({ parts }) => parts.areAny || parts.mayBeStored)) return [];
  const changes = works
    .filter((work) => !work.hasEnded && work.parts.areAny)
    .map((work) => work.parts.writes(work.origin.id, work.snapshot));
  const inserts = changes.flatMap((change) => change.inserts);
  const updates = changes.flatMap((change) => change.updates);
  const deletes = changes.flatMap((change) => change.deletes);
  const ended = works.filter((work) => work.hasEnded && work.parts.mayBeStored).map((work) => work.origin.id);
  const writes: Promise<unknown>[] = [];
  if (deletes.length > 0) writes.push(deleteParts(runner, deletes));
  if (inserts.length > 0) writes.push(insertParts(runner, inserts));
  if (updates.length > 0) {
    const conflict = 'a part changed under the lock of its instance';
    writes.push(expectCount(updateParts(runner, updates), updates.length, conflict));
  }
  if (ended.length > 0) writes.push(deleteAllParts(runner, ended));
  return writes;
}

/**
 * Records which deployments each instance has called. The records go when the instance ends, or is migrated to a process without
 * a call activity, because it then no longer needs those deployments.
 */
export function writeCalls(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  const mayCallBy = (deploymentId: string, { origin }: InstanceWork): boolean => {
    const process = models.get(deploymentId)?.processes.get(origin.processId);
    return process !== undefined && mayCall(process);
  };
  const calls: Parameters<typeof insertCalls>[1][number][] = [];
  for (const work of works) {
    if (work.calls === null || work.hasEnded || !mayCallBy(work.origin.deploymentId, work)) continue;
    for (const deploymentId of work.calls) calls.push({ instanceId: work.origin.id, deploymentId });
  }
  const done = works.filter((work) => {
    if (work.readSnapshot === null) return false;
    const callsNow = mayCallBy(work.origin.deploymentId, work);
    const hasCalled = callsNow || mayCallBy(work.readSnapshot.deploymentId, work);
    return hasCalled && (work.hasEnded || !callsNow);
  });
  const writes: Promise<unknown>[] = [];
  if (calls.length > 0) writes.push(insertCalls(runner, calls));
  if (done.length > 0) {
    const doneIds = done.map((work) => work.origin.id);
    writes.push(deleteCalls(runner, doneIds));
  }
  return writes;
}

/** @param works the instances whose rows are kept */
export function writeCalledInstances(
  runner: StatementRunner,
  works: readonly InstanceWork[],
): Promise<unknown>[] {
  if (works.every((work) => work.calledInstances === null)) return [];
  const rows = works.flatMap(({ calledInstances, origin: { id: instanceId, tenant, module } }) =>
    [...(calledInstances?.values() ?? [])].map((called) => ({
      id: calledInstanceId(instanceId, called.callId),
      parentId: calledInstanceId(instanceId, called.parentCallId),
      instanceId,
      tenant,
      module,
      ...called,
    })),
  );
  return [upsertCalledInstances(runner, rows)];
}

/** Only the insert of a record can wait for another commit, because existing records are already locked. */
export function writeDataRecords(
  runner: StatementRunner,
  records: readonly RecordWrite[],
): Promise<unknown>[] {
  if (records.length === 0) return [];
  return [
    writeRecords(runner, records).then((isWhole) => {
      if (!isWhole) throw new WriteConflict('another commit made one of the records');
    }),
  ];
}

/** Send this after the inbox's rows, because one batch may both take a secret and overwrite it. */
export function writeLostSecrets(
  runner: StatementRunner,
  works: readonly InstanceWork[],
): Promise<unknown>[] {
  return works.flatMap(({ origin, lostNames }) =>
    lostNames === null ? [] : clearDigestsOf(runner, origin.id, [...lostNames]),
  );
}

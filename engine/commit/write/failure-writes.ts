/** A batch's writes for instances that fail, stay failed or are repaired: their incidents, holds and blocks. */
import { newId } from '../../../base/new-id.ts';
import { BLOCKED, SUSPENDED } from '../../core/barrier.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { blockInstance } from '../../store/instances/blocks.ts';
import { raiseInstanceIncidents, resolveInstanceIncidents } from '../../store/instances/journal.ts';
import { holdInstances } from '../../store/tasks/settle.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';

export interface FailureWrites {
  readonly writes: readonly Promise<unknown>[];
  /** Resolved with the writes: the tasks that a repair has let go, per channel. Null: no instance was repaired. */
  readonly released: Promise<ReadonlyMap<string, number>> | null;
}

const NONE: FailureWrites = { writes: [], released: null };

/** To be sent behind the timers and the deliveries, so that those of a failed instance are held. */
export function writeFailures(runner: StatementRunner, works: readonly InstanceWork[]): FailureWrites {
  if (!works.some((work) => isFailed(work.snapshot) || isFailed(work.readSnapshot))) return NONE;
  const changed = works.filter((work) => incidentKind(work.snapshot) !== incidentKind(work.readSnapshot));
  const resolved = changed.filter((work) => incidentKind(work.readSnapshot) !== null);
  const raised = changed.filter((work) => incidentKind(work.snapshot) !== null);
  // One that stays failed may have timers and tasks that were made just now.
  const held = works.filter(
    (work) =>
      isFailed(work.snapshot) &&
      (!isFailed(work.readSnapshot) || (work.timersSet?.size ?? 0) + work.sends.length > 0),
  );
  const repaired = works.filter((work) => !isFailed(work.snapshot) && isFailed(work.readSnapshot));
  const writes: Promise<unknown>[] = [];
  if (resolved.length > 0) writes.push(resolveInstanceIncidents(runner, idsOf(resolved)));
  if (raised.length > 0) writes.push(raiseInstanceIncidents(runner, raised.map(incidentOf)));
  if (held.length > 0) writes.push(holdInstances(runner, idsOf(held), true));
  if (repaired.length === 0) return { writes, released: null };
  const released = holdInstances(runner, idsOf(repaired), false);
  return { writes: [...writes, released], released };
}

/** To be sent before the withdrawals: a cancellation in the same batch must find the locks ended. */
export function writeBlocks(runner: StatementRunner, works: readonly InstanceWork[]): Promise<unknown>[] {
  const writes: Promise<unknown>[] = [];
  for (const { block, origin } of works)
    if (block !== null) writes.push(blockInstance(runner, { instanceId: origin.id, ...block }));
  return writes;
}

function isFailed(snapshot: Snapshot | null): boolean {
  return snapshot?.status === 'failed';
}

/** Null: the instance has no incident of its own. A suspension has that of its task. */
function incidentKind(snapshot: Snapshot | null): 'failure' | 'block' | null {
  const code = snapshot?.failure?.code;
  if (!isFailed(snapshot) || code === SUSPENDED) return null;
  return code === BLOCKED ? 'block' : 'failure';
}

function idsOf(works: readonly InstanceWork[]): string[] {
  return works.map((work) => work.origin.id);
}

function incidentOf(work: InstanceWork): Parameters<typeof raiseInstanceIncidents>[1][number] {
  const failure = work.snapshot?.failure;
  return {
    id: newId(),
    tenant: work.origin.tenant,
    module: work.origin.module,
    processId: work.origin.processId,
    instanceId: work.origin.id,
    elementId: failure?.elementId ?? '',
    code: failure?.code ?? 'SUTRA.INTAKE.TURN_FAILED',
    message: failure?.message ?? '',
  };
}

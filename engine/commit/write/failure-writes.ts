/** A batch's writes for instances that fail, stay failed or are repaired: their incidents, holds and blocks. A pause holds alike. */
import { newId } from '../../../base/new-id.ts';
import { BLOCKED } from '../../core/barrier.ts';
import { SUSPENDED } from '../../core/calls/awaited-outcomes.ts';
import { isHalted } from '../../core/halt.ts';
import { callIdsOf } from '../../core/state/called-instance.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { blockInstance } from '../../store/instances/blocks.ts';
import {
  markTerminatedByModel,
  raiseInstanceIncidents,
  resolveInstanceIncidents,
} from '../../store/instances/journal.ts';
import { holdInstances } from '../../store/tasks/settle.ts';
import { releaseTimers } from '../../store/triggers/timers.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';

export interface FailureWrites {
  readonly writes: readonly Promise<unknown>[];
  /** Resolves to the number of tasks that repairs have released, by channel. It is null if no instance was repaired. */
  readonly released: Promise<ReadonlyMap<string, number>> | null;
}

const NONE: FailureWrites = { writes: [], released: null };

/** Send these writes after those of timers and deliveries, so that a halted instance's new rows are held too. */
export function writeFailures(runner: StatementRunner, works: readonly InstanceWork[]): FailureWrites {
  if (!works.some((work) => isHalted(work.snapshot) || isHalted(work.readSnapshot))) return NONE;
  const changed = works.filter((work) => incidentKey(work.snapshot) !== incidentKey(work.readSnapshot));
  const resolved = changed.filter((work) => incidentKey(work.readSnapshot) !== null);
  const raised = changed.filter((work) => incidentKey(work.snapshot) !== null);
  // An instance that stays halted may have got new timers, tasks or deadlines in this batch.
  const held = works.filter(
    (work) =>
      isHalted(work.snapshot) &&
      (!isHalted(work.readSnapshot) ||
        (work.timersSet?.size ?? 0) + work.sends.length > 0 ||
        work.snapshot?.deadlineIds?.join() !== work.readSnapshot?.deadlineIds?.join()),
  );
  const repaired = works.filter((work) => !isHalted(work.snapshot) && isHalted(work.readSnapshot));
  const writes: Promise<unknown>[] = [];
  if (resolved.length > 0) writes.push(resolveInstanceIncidents(runner, idsOf(resolved)));
  if (raised.length > 0) writes.push(raiseInstanceIncidents(runner, raised.map(incidentOf)));
  if (held.length > 0) writes.push(holdInstances(runner, idsOf(held), true));
  const running = held.flatMap(({ origin, snapshot }) =>
    runningTimerIds(snapshot).map((waitId) => ({ instanceId: origin.id, waitId })),
  );
  if (running.length > 0) writes.push(releaseTimers(runner, running));
  if (repaired.length === 0) return { writes, released: null };
  const released = holdInstances(runner, idsOf(repaired), false);
  return { writes: [...writes, released], released };
}

/** Send these writes before the withdrawals, because a cancellation in the same batch must find the locks ended. */
export function writeBlocks(runner: StatementRunner, works: readonly InstanceWork[]): Promise<unknown>[] {
  const writes: Promise<unknown>[] = [];
  for (const { block, origin } of works)
    if (block !== null) writes.push(blockInstance(runner, { instanceId: origin.id, ...block }));
  return writes;
}

/** Lists the timers that fire although the instance is halted: its deadlines, and those that tell of its interrupted calls. */
function runningTimerIds(snapshot: Snapshot | null): readonly number[] {
  const { deadlineIds = [], interruptedCalls = [] } = snapshot ?? {};
  return [
    ...deadlineIds,
    ...interruptedCalls.flatMap(({ id, timer }) => (timer === null ? [] : [id, timer.id])),
  ];
}

/**
 * Returns a key that tells incidents apart, so that a repair that fails at another token or for another cause raises a new one.
 * It is null if the instance has no incident of its own. A suspended instance has only its task's incident.
 */
function incidentKey(snapshot: Snapshot | null): string | null {
  const { code, message, tokenId = null } = snapshot?.failure ?? {};
  if (snapshot?.status !== 'failed' || code === SUSPENDED) return null;
  return code === BLOCKED ? 'block' : JSON.stringify([tokenId, code, message]);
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
    callId: failedCallId(work),
    elementId: failure?.elementId ?? '',
    code: failure?.code ?? 'SUTRA.INTAKE.TURN_FAILED',
    message: failure?.message ?? '',
  };
}

function failedCallId(work: InstanceWork): number {
  const snapshot = work.snapshotWith('all');
  if (snapshot === null) return 0;
  const tokens = [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.tokens);
  return callIdsOf(snapshot)(tokens.find(({ id }) => id === snapshot.failure?.tokenId)?.scopeId ?? 0);
}

/** Marks the instances that their model has terminated. Send this write after the instances' rows. */
export function writeTerminations(
  runner: StatementRunner,
  works: readonly InstanceWork[],
): Promise<unknown>[] {
  if (!works.some(isTerminatedByModel)) return [];
  return [markTerminatedByModel(runner, idsOf(works.filter(isTerminatedByModel)))];
}

function isTerminatedByModel({ snapshot, isCancelled }: InstanceWork): boolean {
  return snapshot?.status === 'terminated' && !isCancelled && snapshot.isCancelling !== true;
}

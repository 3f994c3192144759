/** Writes what a batch has changed about interrupted and overdue calls: the marks on their requests, and their incidents. */
import { callIdsOf } from '../../core/state/called-instance.ts';
import type { Effect } from '../../core/state/effect.ts';
import type { InterruptedCall } from '../../core/state/interrupted-call.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  closeCallIncidents,
  raiseCallIncidents,
  type CallIncident,
} from '../../store/instances/call-incidents.ts';
import { interruptRequests } from '../../store/instances/interrupted-calls.ts';
import { markOverdueRequests, stallRequests } from '../../store/tasks/overdue-calls.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { undoMessage } from './undo-message.ts';

/** Send these after the ends of attempts, which hold only for a task whose policy is unchanged. */
export function writeInterruptions(
  runner: StatementRunner,
  changed: readonly InstanceWork[],
): Promise<unknown>[] {
  if (!changed.some(hasInterruptions)) return [];
  const works = changed.filter(hasInterruptions);
  const writes: Promise<unknown>[] = [];
  const marks = works.flatMap(({ origin, interruptedKeys }) =>
    [...(interruptedKeys ?? [])].map(([key, waitId]) => ({ instanceId: origin.id, key, waitId })),
  );
  if (marks.length > 0) {
    const instanceIds = marks.map(({ instanceId }) => instanceId);
    const keys = marks.map(({ key }) => key);
    const waitIds = marks.map(({ waitId }) => waitId);
    writes.push(interruptRequests(runner, instanceIds, keys, waitIds));
  }
  // A new incident takes the place of an open one, whose message would name a command that no longer fits.
  const closed = works.flatMap((work) => incidentsOf(work, () => true));
  if (closed.length > 0) writes.push(closeCallIncidents(runner, closed));
  const raised = works.flatMap((work) => incidentsOf(work, ({ isOpen }) => isOpen));
  if (raised.length > 0) writes.push(raiseCallIncidents(runner, raised));
  return writes;
}

/** Send these after the ends of attempts too, and before the interruptions, which override them. */
export function writeOverdueCalls(
  runner: StatementRunner,
  works: readonly InstanceWork[],
): Promise<unknown>[] {
  if (works.every(({ overdueCalls }) => overdueCalls === null)) return [];
  const calls = works.flatMap(({ origin, overdueCalls }) =>
    [...(overdueCalls?.values() ?? [])].map((effect) => ({ instanceId: origin.id, ...effect })),
  );
  const overdue = calls.filter((call) => call.kind === 'callOverdue');
  const stalled = calls.filter((call) => call.kind === 'callStalled');
  const writes: Promise<unknown>[] = [];
  if (overdue.length > 0) writes.push(markOverdueRequests(runner, overdue));
  if (stalled.length > 0) writes.push(stallRequests(runner, stalled));
  return writes;
}

function hasInterruptions({ interruptedKeys, callIncidents }: InstanceWork): boolean {
  return interruptedKeys !== null || callIncidents !== null;
}

function incidentsOf(
  { origin, snapshot, callIncidents }: InstanceWork,
  isWanted: (effect: Extract<Effect, { kind: 'callIncident' }>) => boolean,
): CallIncident[] {
  if (snapshot === null || callIncidents === null) return [];
  const { id: instanceId, tenant, module, processId } = origin;
  const callIdOf = callIdsOf(snapshot);
  return [...callIncidents.values()].filter(isWanted).map(({ call, undo, waiting }) => ({
    tenant,
    module,
    processId,
    instanceId,
    callId: callIdOf(call.scopeId),
    elementId: call.elementId,
    number: call.id,
    channel: call.requestChannel,
    idempotencyKey: call.idempotencyKey,
    cause: undo === undefined ? (waiting ?? causeOf(call, snapshot)) : { message: undoMessage(call, undo) },
  }));
}

function causeOf(call: InterruptedCall, { status }: Snapshot): CallIncident['cause'] {
  const { state, hasSucceeded, hasDoubtfulResult, lacksUndo, storedDoubt } = call;
  if (storedDoubt === 'unnamed') return 'before-upgrade';
  if (storedDoubt === 'race') return 'race';
  const isLive = status === 'running' || status === 'failed';
  if (state === 'succeeded' || hasSucceeded === true) return isLive ? 'success-without-undo' : 'not-undone';
  if (!isLive) return 'left-in-doubt';
  if (lacksUndo === true) return 'unknown-without-undo';
  return hasDoubtfulResult === true ? 'doubtful-result' : 'no-report';
}

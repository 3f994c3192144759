/** Writes what a batch has changed about interrupted calls: the marks on their requests, and their incidents. */
import { callIdsOf } from '../../core/state/called-instance.ts';
import type { Effect } from '../../core/state/effect.ts';
import type { InterruptedCall } from '../../core/state/interrupted-call.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  closeCallIncidents,
  raiseCallIncidents,
  type CallIncident,
} from '../../store/instances/call-incidents.ts';
import { interruptRequests } from '../../store/instances/interrupted-calls.ts';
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
  // The incident of an overdue report is closed first, because another incident of its call may take its place.
  const closed = works.flatMap((work) =>
    incidentsOf(work, ({ isOpen, call }) => !isOpen || call.overdue === 'reported'),
  );
  if (closed.length > 0) writes.push(closeCallIncidents(runner, closed));
  const raised = works.flatMap((work) => incidentsOf(work, ({ isOpen }) => isOpen));
  if (raised.length > 0) writes.push(raiseCallIncidents(runner, raised));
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
  return [...callIncidents.values()].filter(isWanted).map(({ call, undo }) => ({
    tenant,
    module,
    processId,
    instanceId,
    callId: callIdOf(call.scopeId),
    elementId: call.elementId,
    number: call.id,
    channel: call.requestChannel,
    idempotencyKey: call.idempotencyKey,
    cause: undo === undefined ? causeOf(call) : { message: undoMessage(call, undo) },
  }));
}

function causeOf({ state, hasDoubtfulResult }: InterruptedCall): CallIncident['cause'] {
  if (state === 'succeeded') return 'not-undone';
  return hasDoubtfulResult === true ? 'doubtful-result' : 'no-report';
}

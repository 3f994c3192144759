/** Writes what a batch has changed about interrupted calls: the marks on their requests, and their incidents. */
import { newId } from '../../../base/new-id.ts';
import { sha256 } from '../../../base/sha256.ts';
import { callIdsOf } from '../../core/state/called-instance.ts';
import type { CoreCode } from '../../core/state/codes.ts';
import type { InterruptedCall } from '../../core/state/interrupted-call.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { interruptRequests } from '../../store/instances/interrupted-calls.ts';
import { raiseInstanceIncidents, type InstanceIncident } from '../../store/instances/journal.ts';
import { RESOLVE_WITHDRAWN_INCIDENTS } from '../../store/instances/withdrawals.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';

/** Send these after the ends of attempts, which hold only for a task whose policy is unchanged. */
export function writeInterruptions(
  runner: StatementRunner,
  changed: readonly InstanceWork[],
): Promise<unknown>[] {
  if (!changed.some(hasInterruptedCalls)) return [];
  const works = changed.filter(hasInterruptedCalls);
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
  const raised = works.flatMap(newIncidentsOf);
  if (raised.length > 0) writes.push(raiseInstanceIncidents(runner, raised));
  const resolved = works.flatMap((work) => incidentsOnlyIn(work.readSnapshot, work.snapshot));
  if (resolved.length > 0)
    writes.push(
      runner.run(RESOLVE_WITHDRAWN_INCIDENTS, [
        works.map(({ origin }) => origin.id),
        resolved.map(subjectIdOf),
      ]),
    );
  return writes;
}

function hasInterruptedCalls({ snapshot, readSnapshot }: InstanceWork): boolean {
  return (snapshot?.interruptedCalls ?? readSnapshot?.interruptedCalls) !== undefined;
}

function incidentsOnlyIn(one: Snapshot | null, other: Snapshot | null): readonly InterruptedCall[] {
  const hasIncident = ({ state }: InterruptedCall): boolean => state === 'incident';
  const otherIds = new Set(other?.interruptedCalls?.filter(hasIncident).map(({ id }) => id));
  return one?.interruptedCalls?.filter((call) => hasIncident(call) && !otherIds.has(call.id)) ?? [];
}

function newIncidentsOf({ origin, snapshot, readSnapshot }: InstanceWork): InstanceIncident[] {
  if (snapshot === null) return [];
  const { id: instanceId, tenant, module, processId } = origin;
  const callIdOf = callIdsOf(snapshot);
  return incidentsOnlyIn(snapshot, readSnapshot).map((call) => ({
    id: newId(),
    tenant,
    module,
    processId,
    instanceId,
    subjectId: subjectIdOf(call),
    callId: callIdOf(call.scopeId),
    elementId: call.elementId,
    code: 'SUTRA.CORE.OUTCOME_UNKNOWN' satisfies CoreCode,
    message: `call ${call.id} on ${call.requestChannel} was interrupted and may have had its effect; look for the idempotency key ${call.idempotencyKey} at its target, then undo the call or let it go`,
  }));
}

/** The call's task has gone, so its key gives the incident a subject by which a later commit finds it. */
function subjectIdOf({ idempotencyKey }: InterruptedCall): string {
  // The incident's message is encrypted for this id, so it must be spelt as PostgreSQL returns a UUID.
  return sha256(idempotencyKey)
    .toString('hex', 0, 16)
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

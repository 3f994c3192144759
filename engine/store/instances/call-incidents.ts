/**
 * Raises, lists and closes the incidents of the kind `outcome-unknown`. Their calls were interrupted, or wait past their timeouts.
 *
 * Such an incident names its call itself, so it stays useful after the call has left the snapshot, and after retention has
 * deleted the instance. Only erasure deletes one that is open.
 */
import { newId } from '../../../base/new-id.ts';
import { sha256 } from '../../../base/sha256.ts';
import { publicKeyOf } from '../../core/keys/public-key.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { UndoableCall } from '../../ports/transport.ts';
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { raising, reportIncidents, type WithIncident } from '../raised-incidents.ts';
import { entriesWith } from './history-search.ts';
import { RESOLVE_WITHDRAWN_INCIDENTS } from './withdrawals.ts';

const LOOK_UP = 'look for the idempotency key <key> at its target';
const UNDO_OR_LET_GO = `${LOOK_UP}. If the work was done, run \`<resolve> --undo <its result as JSON>\`, and otherwise \`<resolve> --let-go\``;
const RESULT_OR_NOT_DONE = `${LOOK_UP}. If the work was done, run \`<resolve> --result <its result as JSON>\`, and otherwise \`<resolve> --not-done\``;
const BY_HAND =
  'undo it there, or move the held token past the steps that would repeat it. Then run `<resolve> --let-go`, and the flow goes on';

/** `<key>` stands for the call's idempotency key, and `<resolve>` for the command that decides about the call. */
const MESSAGES = {
  'no-report': `was interrupted and may have had its effect; ${UNDO_OR_LET_GO}`,
  'doubtful-result': `was interrupted, and its late result does not prove that its effect still stands; ${UNDO_OR_LET_GO}`,
  'unknown-without-undo': `was interrupted and may have had its effect, and no undo steps can run for it; ${LOOK_UP}. If the work was done, ${BY_HAND}`,
  'success-without-undo': `succeeded after it was interrupted, and no undo steps can run for it; ${LOOK_UP}. If the work must not stand, ${BY_HAND}`,
  'not-undone': `succeeded after it was interrupted, and nothing will undo it; ${LOOK_UP}, undo its effect there if it must not stand, then run \`<resolve> --let-go\``,
  'left-in-doubt': `may have had its effect, and its instance has ended; ${LOOK_UP}, undo its effect there if it must not stand, then run \`<resolve> --let-go\``,
  'before-upgrade': `stands for calls that ended before the upgrade and may have had their effect; find those without a response in the history that \`sutra instance show <id>\` prints, and look for their idempotency keys at their targets. If the work was done, ${BY_HAND}`,
  race: `has sent nothing, because its timer would repeat a call on that channel which has no response yet; find that call's idempotency key in the history that \`sutra instance show <id>\` prints, and look for it at its target. Unless the step is to run too, move the held token past it. Then run \`<resolve> --let-go\`, and the flow goes on`,
  overdue: `has timed out, and its attempt has outlasted its lock too. Its report closes this incident. If the worker hangs, stop it, ${LOOK_UP}, then run \`sutra instance show <id>\` for the next command`,
  unanswered: `has got no response, and may have had its effect; ${RESULT_OR_NOT_DONE}`,
  unanswerable: `was accepted, and names no channel for a later response; ${RESULT_OR_NOT_DONE}. To let an acceptance complete such calls, map its status to accept, as in response: { statuses: { 202: accept } }`,
} as const;

const WAITING_CAUSES: ReadonlySet<CallIncident['cause']> = new Set(['overdue', 'unanswered', 'unanswerable']);

function messageOf({ instanceId, number, channel, cause, idempotencyKey }: CallIncident): string {
  const text =
    typeof cause === 'object'
      ? cause.message
      : `call ${number} on ${channel || 'any channel'} ${MESSAGES[cause]}`;
  return text
    .replaceAll('<resolve>', `sutra instance resolve <id> ${number}`)
    .replaceAll('<id>', instanceId)
    .replace('<key>', () => publicKeyOf(idempotencyKey));
}

export interface CallIncident extends UndoableCall {
  /** The number of the called instance that has the incident, or 0 for the root instance. */
  readonly callId: number;
  /** The incident of an undo step brings its own message, which may have `<resolve>` too. */
  readonly cause: keyof typeof MESSAGES | { readonly message: string };
}

/** Uses `incident_instance`. */
export const RAISE_CALL_INCIDENTS: Statement = {
  name: 'raise_call_incidents',
  text: `
WITH ${raising(`
INSERT INTO incident (id, kind, tenant, module, process_id, instance_id, element_id, code, message, call_id, subject_id,
  interrupted_call)
SELECT i.id, 'outcome-unknown', i.tenant, i.module, i.process_id, i.instance_id, i.element_id,
  'SUTRA.CORE.OUTCOME_UNKNOWN', i.message, i.call_id, i.subject_id, i.interrupted_call
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::uuid[], $6::text[], $7::text[], $8::integer[], $9::uuid[],
  $10::jsonb[])
  AS i (id, tenant, module, process_id, instance_id, element_id, message, call_id, subject_id, interrupted_call)
WHERE NOT EXISTS (
  SELECT FROM incident AS e
  WHERE e.instance_id = i.instance_id AND e.subject_id = i.subject_id
    AND (e.resolved_at IS NULL OR ($11::boolean AND e.code <> 'SUTRA.CORE.REPORT_OVERDUE'))
  OFFSET 0)`)}`,
};

/** A call has one open incident at most. With `isFirstOnly`, it gets none if an earlier one about its outcome has been closed. */
export async function raiseCallIncidents(
  runner: StatementRunner,
  incidents: readonly CallIncident[],
  { isFirstOnly = false } = {},
): Promise<void> {
  const raised = await runner.run<WithIncident>(RAISE_CALL_INCIDENTS, [
    incidents.map(() => newId()),
    incidents.map((incident) => incident.tenant),
    incidents.map((incident) => incident.module),
    incidents.map((incident) => incident.processId),
    incidents.map((incident) => incident.instanceId),
    incidents.map((incident) => incident.elementId),
    incidents.map((incident) => runner.cipher.seal(messageOf(incident), subjectIdOf(incident))),
    incidents.map((incident) => incident.callId),
    incidents.map(subjectIdOf),
    incidents.map(({ number, channel, idempotencyKey, cause }) =>
      JSON.stringify({
        number,
        channel,
        idempotencyKey: publicKeyOf(idempotencyKey),
        ...(WAITING_CAUSES.has(cause) && { isWaiting: true }),
      }),
    ),
    isFirstOnly,
  ]);
  reportIncidents(runner, raised);
}

/** Raises the incident for a refused result, if its call has undo steps and has not had that result by a callback. */
export async function raiseNotUndone(
  runner: StatementRunner,
  call: UndoableCall | null | undefined,
): Promise<void> {
  if (!call) return;
  const { entries } = await entriesWith(runner, call.instanceId, publicKeyOf(call.idempotencyKey));
  const isAnswered = entries.some(({ event }) => event === 'messageReceived' || event === 'lateSuccess');
  if (!isAnswered) await raiseLostSuccess(runner, call);
}

/** Raises the incident for a success that the undo steps of its call will never get. */
export function raiseLostSuccess(runner: StatementRunner, call: UndoableCall): Promise<void> {
  return raiseCallIncidents(runner, [{ callId: 0, cause: 'not-undone', ...call }], { isFirstOnly: true });
}

export async function closeCallIncidents(
  runner: StatementRunner,
  calls: readonly Pick<UndoableCall, 'instanceId' | 'idempotencyKey'>[],
): Promise<void> {
  await runner.run(RESOLVE_WITHDRAWN_INCIDENTS, [
    calls.map(({ instanceId }) => instanceId),
    calls.map(subjectIdOf),
  ]);
}

/** Uses `incident_instance`. It leaves out the incidents that release 0.4.0 raised, whose calls are all in the snapshot. */
export const READ_CALL_INCIDENTS: Statement = {
  name: 'read_call_incidents',
  text: `
SELECT tenant, module, process_id AS "processId", instance_id AS "instanceId", element_id AS "elementId",
  (interrupted_call -> 'number')::double precision AS number, interrupted_call ->> 'channel' AS channel,
  interrupted_call ->> 'idempotencyKey' AS "idempotencyKey", interrupted_call -> 'isWaiting' IS NOT NULL AS "isWaiting"
FROM incident
WHERE instance_id = $1::uuid AND interrupted_call IS NOT NULL AND resolved_at IS NULL
  AND ($2::jsonb IS NULL OR interrupted_call -> 'number' = $2::jsonb)
ORDER BY created_at, id
LIMIT 1000`,
};

export interface CallWithIncident extends UndoableCall {
  /** The call was not interrupted, and its token still waits for it. */
  readonly isWaiting: boolean;
}

/** Reads the calls of an instance that have an open incident, oldest first: all of them, or those with one number. */
export const readCallIncidents = returningRows<CallWithIncident, [instanceId: string, number: number | null]>(
  READ_CALL_INCIDENTS,
);

/** Uses `instance_pkey`. */
export const READ_INSTANCE_ORIGIN: Statement = {
  name: 'read_instance_origin',
  text: `
SELECT tenant, module, process_id AS "processId"
FROM instance
WHERE id = $1::uuid`,
};

export const readInstanceOrigin = returningRows<
  Pick<UndoableCall, 'tenant' | 'module' | 'processId'>,
  [id: string]
>(READ_INSTANCE_ORIGIN);

/** The call's task has gone, so its key gives the incident a subject by which a later commit finds it. */
function subjectIdOf({ idempotencyKey }: Pick<UndoableCall, 'idempotencyKey'>): string {
  // The incident's message is encrypted for this id, so it must be spelt as PostgreSQL returns a UUID.
  return sha256(publicKeyOf(idempotencyKey))
    .toString('hex', 0, 16)
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** An operator decides about a call whose outcome is unknown. If the instance no longer knows the call, only its incident is left to close. */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { UNKNOWN } from '../../../engine/core/secrets/mark.ts';
import { withheldText } from '../../../engine/core/secrets/masking.ts';
import { marksOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import { commandCause } from '../../../engine/intake/command-cause.ts';
import { processesOf } from '../../../engine/intake/instance-secrets.ts';
import { isInScope } from '../../../engine/ports/scope.ts';
import type { UndoableCall } from '../../../engine/ports/transport.ts';
import {
  closeCallIncidents,
  readCallIncidents,
  type CallWithIncident,
} from '../../../engine/store/instances/call-incidents.ts';
import { addHistoryEntry } from '../../../engine/store/instances/interrupted-calls.ts';
import { readInstance } from '../../../engine/store/queries/instances.ts';
import { isRowInScope } from '../../../engine/store/queries/scope.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';
import { jsonAnswer, type Answer } from '../http/answer.ts';
import type { Call } from '../http/route.ts';
import type { Services } from '../services.ts';
import * as about from './concerns.ts';
import { instanceParams, pathParameter } from './path-parameters.ts';
import { dryRun, object, reason } from './request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from './rest-route.ts';
import { instanceNotFound } from './routes/history.ts';
import { answerCommand, COMMAND_CODES } from './routes/instances.ts';

const callNumber = pathParameter(
  (given) => /^\d{1,15}$/.test(given),
  'the number of a call, which its incident names',
).transform(Number);

const resolveCallRequest = object({
  action: z
    .enum(['done', 'not-done', 'undo', 'let-go'])
    .describe(
      'For a call that still waits: with `done` its flow goes on, and with `not-done` or `let-go` it times out. For an interrupted call: `undo` or `done` runs its undo steps, and `let-go` or `not-done` settles it without them.',
    ),
  result: z
    .unknown()
    .optional()
    .describe(
      'The result that the worker would have sent. `done` and `undo` require it, and it may be `{}`.',
    ),
  reason,
  dryRun,
}).check(({ value: { action, result }, issues }) => {
  if (hasResult(action) === (result !== undefined)) return;
  const message = hasResult(action)
    ? 'is required, because later steps or undo steps read it; send {} if they do not'
    : 'is only for done and undo';
  issues.push({ code: 'custom', path: ['result'], message, input: null });
});

function hasResult(action: string): boolean {
  return action === 'done' || action === 'undo';
}

const ENDED_CODES: readonly string[] = ['SUTRA.INSTANCE.NOT_FOUND', 'SUTRA.CORE.INSTANCE_ENDED'];

export const resolveCallRoute: RestRoute = defineRoute({
  method: 'POST',
  path: '/admin/instances/{id}/interrupted-calls/{number}/resolve',
  concerns: about.instance,
  grant: 'operate',
  // The incident of a deleted instance has its own tenant and module.
  checksScope: true,
  operationId: 'resolveInterruptedCall',
  tag: 'admin',
  summary:
    'Settles a call that has an incident of the kind `outcome-unknown`, with the outcome that was found at its target.',
  params: { ...instanceParams, number: callNumber },
  body: jsonBody('ResolveCallRequest', resolveCallRequest),
  answers: { 200: jsonDoc('The incident is resolved, and the instance goes on.', 'CommandAnswer') },
  codes: [...COMMAND_CODES, 'SUTRA.CORE.CALL_NOT_RESOLVABLE', 'SUTRA.CORE.BLOCKED'],
  auditDetail: ({ body }) => ({ action: body.action, isDryRun: body.dryRun }),
  handle: async (call, services) => {
    const { instances, database } = services;
    const {
      params: { id, number },
      body,
      scope,
    } = call;
    // The cast is safe, because the exact JSON reader returns only plain values.
    const undo = hasResult(body.action) ? { result: body.result as Value } : null;
    const readIncident = async (): Promise<CallWithIncident | undefined> =>
      (await readCallIncidents(database, id, number)).find(({ tenant, module }) =>
        isInScope(scope, { tenant, module }),
      );
    if (body.action === 'undo' && (await readIncident())?.isWaiting === true) {
      const message = `call ${number} was not interrupted, so it cannot be undone; if its work was done, give the result with --result (action done), and its flow goes on`;
      throw new EngineError('SUTRA.CORE.CALL_NOT_RESOLVABLE', message);
    }
    try {
      if (scope !== null && !(await isRowInScope(database, 'instance', id, scope)))
        throw instanceNotFound(id);
      return await answerCommand(
        instances,
        call,
        { kind: 'resolveCall', interruptedCallId: number, undo },
        { ...body, reason: await shownReason(services, id, body.reason) },
      );
    } catch (error) {
      const code = error instanceof EngineError ? error.code : '';
      if (!ENDED_CODES.includes(code) && (undo !== null || code !== 'SUTRA.CORE.CALL_NOT_RESOLVABLE'))
        throw error;
      const past = await readIncident();
      if (past === undefined || (past.isWaiting && !ENDED_CODES.includes(code))) throw error;
      if (undo === null) return letGo(services, past, call);
      const message = `instance ${id} has ended, so the undo steps of call ${number} cannot run; undo its effect at its target, then let it go`;
      throw new EngineError('SUTRA.CORE.CALL_NOT_RESOLVABLE', message);
    }
  },
});

/** A person who resolves a call may quote its request. That may have gone, so any secret that the instance has sent counts. */
async function shownReason(services: Services, id: string, given: string | null): Promise<string | null> {
  if (given === null) return null;
  const { database, secrets } = services;
  const row = await readInstance(database, id);
  const snapshot = row && (await wholeInstance(database, row))?.snapshot;
  if (!snapshot) return secrets.secretDeploymentIds().length > 0 ? withheldText(UNKNOWN, 'reason') : given;
  const cause = marksOf(snapshot, await processesOf(services, snapshot))?.givenAway ?? null;
  return cause === null ? given : withheldText(cause, 'reason');
}

async function letGo(
  services: Services,
  past: UndoableCall,
  { body, caller }: Pick<Call, 'caller'> & { readonly body: z.output<typeof resolveCallRequest> },
): Promise<Answer> {
  const { database } = services;
  const { instanceId } = past;
  if (!body.dryRun) {
    const shown = await shownReason(services, instanceId, body.reason);
    const entry = commandCause({ command: 'resolveCall', reason: shown }, caller.principal);
    await database.transaction(async (transaction) => {
      await addHistoryEntry(transaction, instanceId, entry);
      await closeCallIncidents(transaction, [past]);
    });
  }
  const instance = await readInstance(database, instanceId);
  const state = instance === null ? { status: 'completed', isDeleted: true } : { status: instance.status };
  return jsonAnswer(200, { instanceId, ...state, ...(body.dryRun && { isDryRun: true }) });
}

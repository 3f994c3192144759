/** An operator decides about an interrupted call. If the instance no longer knows the call, only its incident is left to close. */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { commandCause } from '../../../engine/intake/command-cause.ts';
import { isInScope } from '../../../engine/ports/scope.ts';
import type { UndoableCall } from '../../../engine/ports/transport.ts';
import { closeCallIncidents, readCallIncidents } from '../../../engine/store/instances/call-incidents.ts';
import { addHistoryEntry } from '../../../engine/store/instances/interrupted-calls.ts';
import { readInstance } from '../../../engine/store/queries/instances.ts';
import { isRowInScope } from '../../../engine/store/queries/scope.ts';
import { jsonAnswer, type Answer } from '../http/answer.ts';
import type { Call } from '../http/route.ts';
import type { Services } from '../services.ts';
import { readSensitiveData } from '../views/sensitive-data.ts';
import * as about from './concerns.ts';
import { instanceParams, pathParameter } from './path-parameters.ts';
import { dryRun, object, reason } from './request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from './rest-route.ts';
import { instanceNotFound } from './routes/history.ts';
import { answerCommand, COMMAND_CODES } from './routes/instances.ts';

const callNumber = pathParameter(
  (given) => /^\d{1,15}$/.test(given),
  'the number of a call, which `interruptedCalls` of GET /sutra/instances/{id} lists',
).transform(Number);

const resolveCallRequest = object({
  action: z
    .enum(['undo', 'let-go'])
    .describe('`undo` runs the compensation of the call, and `let-go` skips it.'),
  result: z
    .unknown()
    .optional()
    .describe('The result that the worker would have sent. `undo` requires it, and it may be `{}`.'),
  reason,
  dryRun,
}).check(({ value: { action, result }, issues }) => {
  if ((action === 'undo') === (result !== undefined)) return;
  const message =
    action === 'undo'
      ? 'is required, because the undo steps read it; send {} if they do not'
      : 'is only for undo';
  issues.push({ code: 'custom', path: ['result'], message, input: null });
});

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
  summary: 'Undoes an interrupted call whose outcome is unknown, or lets it go.',
  params: { ...instanceParams, number: callNumber },
  body: jsonBody('ResolveCallRequest', resolveCallRequest),
  answers: { 200: jsonDoc('The incident is resolved, and the compensation goes on.', 'CommandAnswer') },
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
    const undo = body.action === 'undo' ? { result: body.result as Value } : null;
    try {
      if (scope !== null && !(await isRowInScope(database, 'instance', id, scope)))
        throw instanceNotFound(id);
      return await answerCommand(
        instances,
        call,
        { kind: 'resolveCall', interruptedCallId: number, undo },
        body,
      );
    } catch (error) {
      const code = error instanceof EngineError ? error.code : '';
      if (!ENDED_CODES.includes(code) && (undo !== null || code !== 'SUTRA.CORE.CALL_NOT_RESOLVABLE'))
        throw error;
      const open = await readCallIncidents(database, id, number);
      const past = open.find(({ tenant, module }) => isInScope(scope, { tenant, module }));
      if (past === undefined) throw error;
      if (undo === null) return letGo(services, past, call);
      const message = `instance ${id} has ended, so the undo steps of call ${number} cannot run; undo its effect at its target, then let it go`;
      throw new EngineError('SUTRA.CORE.CALL_NOT_RESOLVABLE', message);
    }
  },
});

async function letGo(
  services: Services,
  past: UndoableCall,
  { body, caller }: Pick<Call, 'caller'> & { readonly body: z.output<typeof resolveCallRequest> },
): Promise<Answer> {
  const { database } = services;
  const { instanceId } = past;
  if (!body.dryRun) {
    // No turn masks this entry, and the history may outlast the instance.
    const masked = body.reason && (await readSensitiveData(services, instanceId, null)).text(body.reason);
    const entry = commandCause({ command: 'resolveCall', reason: masked }, caller.principal);
    await database.transaction(async (transaction) => {
      await addHistoryEntry(transaction, instanceId, entry);
      await closeCallIncidents(transaction, [past]);
    });
  }
  const instance = await readInstance(database, instanceId);
  const state = instance === null ? { status: 'completed', isDeleted: true } : { status: instance.status };
  return jsonAnswer(200, { instanceId, ...state, ...(body.dryRun && { isDryRun: true }) });
}

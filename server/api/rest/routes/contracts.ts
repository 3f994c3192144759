/** Routes for work that must not run twice: they show its attempts, record its outcome, and block its instance. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { invalidField, storageViolation } from '../../../../channels/pull/task-limits.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import type { Outcome } from '../../../../engine/ports/task-completion.ts';
import { blockInstance, readBlock } from '../../../../engine/store/instances/blocks.ts';
import { workerIdOf } from '../../../../engine/store/tasks/lock-owner.ts';
import { listInstanceAttempts, type Attempt } from '../../../../engine/store/tasks/receipts.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { instanceParams } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { object, orNull, reason, rule, text, variables } from '../request-fields.ts';
import { resolveCallRoute } from '../resolve-call.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest-route.ts';
import { name, taskBody, taskId } from '../tasks/task-requests.ts';
import { resultFields, resultOf } from '../tasks/task-result.ts';
import { COMMAND_CODES } from './instances.ts';

export const keepTaskDoubt = q.flag(
  'A task with `effect: once` that may have had its effect is refused. Use it for retries of many.',
);

export const MAX_LISTED_ATTEMPTS = 1_000;

export const resolveRequest = object({
  ...resultFields(orNull),
  errorCode: orNull(name).describe('A BPMN error to throw, in the place of a result.'),
  errorMessage: orNull(z.string()),
  variables: orNull(variables).describe('Written before the error is thrown.'),
  reason,
});

export const contractRoutes: readonly RestRoute[] = [
  resolveCallRoute,
  defineRoute({
    method: 'POST',
    path: '/admin/external-tasks/{id}/resolve',
    concerns: about.tasks,
    grant: 'operate',
    operationId: 'resolveTask',
    tag: 'admin',
    summary:
      'Ends a task that is out of attempts, or under the hold one that waits, with the result, or the BPMN error, that a person found at its target.',
    params: { id: taskId },
    body: taskBody('ResolveRequest', resolveRequest),
    answers: { 200: jsonDoc('The instance has the outcome, and the task is gone.', 'ResolveAnswer') },
    codes: [
      'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
      'SUTRA.EXTERNAL_TASK.NOT_FOUND',
      'SUTRA.EXTERNAL_TASK.WITHDRAWN',
      'SUTRA.EXTERNAL_TASK.BLOCKED',
      'SUTRA.EXTERNAL_TASK.NOT_TERMINAL',
      'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED',
      'SUTRA.INTAKE.INSTANCE_BUSY',
    ],
    handle: async ({ params: { id }, body, caller }, { tasks, heldSince }) => {
      const place = await tasks.resolve({
        taskId: id,
        outcome: outcomeOf(body),
        actor: caller.principal?.name ?? null,
        reason: body.reason,
        isEngineHeld: heldSince !== undefined,
      });
      return jsonAnswer(200, { taskId: id, ...place, status: 'RESOLVED' });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/external-tasks/{id}/renew',
    concerns: about.tasks,
    grant: 'operate',
    operationId: 'renewTask',
    tag: 'admin',
    summary:
      'Replaces a task that is out of attempts by a new one, with a new idempotency key and an input from the current variables.',
    params: { id: taskId },
    query: { keepDoubt: keepTaskDoubt },
    answers: { 200: jsonDoc('The task is gone, and its call has made a new one.', 'RenewAnswer') },
    codes: [
      'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN',
      'SUTRA.EXTERNAL_TASK.NOT_FOUND',
      'SUTRA.EXTERNAL_TASK.WITHDRAWN',
      'SUTRA.EXTERNAL_TASK.BLOCKED',
      'SUTRA.EXTERNAL_TASK.NOT_TERMINAL',
      'SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN',
      'SUTRA.EXTERNAL_TASK.NOT_A_CALL',
      'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED',
      'SUTRA.INTAKE.INSTANCE_BUSY',
    ],
    handle: async ({ params: { id }, query, caller }, { tasks }) => {
      const place = await tasks.renew(id, caller.principal?.name ?? null, query.keepDoubt === true);
      return jsonAnswer(200, { taskId: id, ...place, status: 'REPLACED' });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/instances/{id}/block',
    concerns: about.instance,
    grant: 'admin',
    operationId: 'blockInstance',
    tag: 'admin',
    summary:
      'Stops an instance permanently and ends the locks of its tasks. It can then only be cancelled with `abandon`.',
    params: instanceParams,
    body: jsonBody('BlockRequest', object({ reason: text(500).check(rule(storageViolation)) })),
    answers: { 200: jsonDoc('Blocked, now or before. The first entry stands.', 'Block') },
    codes: COMMAND_CODES,
    handle: async ({ params: { id: instanceId }, body, caller }, { database, instances }) => {
      const actor = caller.principal?.name ?? null;
      try {
        await instances.run(instanceId, { kind: 'block', reason: body.reason, actor }, body.reason);
      } catch (error) {
        const code = error instanceof EngineError ? error.code : null;
        if (code !== 'SUTRA.CORE.INSTANCE_ENDED' && code !== 'SUTRA.CORE.BLOCKED') throw error;
        // An ended instance takes no turns, but its receipts and sent tasks remain, so it is blocked directly.
        await blockInstance(database, { instanceId, reason: body.reason, actor });
      }
      return jsonAnswer(200, await readBlock(database, instanceId));
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/instances/{id}/attempts',
    concerns: about.attempts,
    grant: 'read',
    operationId: 'listAttempts',
    tag: 'instances',
    summary: 'The receipts and lost locks of the tasks of an instance, oldest first: the latest 1,000.',
    params: instanceParams,
    answers: { 200: jsonDoc('The attempts.', 'Attempts') },
    handle: async ({ params: { id }, scope }, { database }) => {
      const latest = await listInstanceAttempts(database, id, MAX_LISTED_ATTEMPTS + 1);
      const shown = latest.slice(0, MAX_LISTED_ATTEMPTS).filter((attempt) => isInScope(scope, attempt));
      return jsonAnswer(200, {
        instanceId: id,
        attempts: shown.toReversed().map(attemptView),
        isCut: latest.length > MAX_LISTED_ATTEMPTS,
      });
    },
  }),
];

export function outcomeOf(body: z.output<typeof resolveRequest>): Exclude<Outcome, { kind: 'callFailed' }> {
  const { errorCode: code, errorMessage: message, variables: given } = body;
  const result = resultOf(body);
  if (code !== null) {
    if (result !== null) throw invalidField('errorCode', 'and a result exclude each other; send one of them');
    return {
      kind: 'bpmnError',
      code,
      message,
      variables: given === null ? null : Buffer.from(toPlainJson(given)),
    };
  }
  if (message !== null || given !== null)
    throw invalidField(message === null ? 'variables' : 'errorMessage', 'is given without errorCode');
  if (result === null) throw invalidField('result', 'is required, unless resultBase64 or errorCode is given');
  return { kind: 'completed', result };
}

/** The hashes are left out, because only the worker that made a report may compare it. */
function attemptView(attempt: Attempt): unknown {
  const {
    channel,
    generation,
    status,
    lockOwner,
    completionId,
    reasonCode,
    errorCode,
    outcome,
    error,
    endedAt,
  } = attempt;
  const failure = { code: errorCode, outcome, errorMessage: error };
  return {
    taskId: attempt.taskId,
    channel,
    generation,
    status,
    workerId: workerIdOf(lockOwner),
    completionId,
    reasonCode,
    ...failure,
    endedAt,
  };
}

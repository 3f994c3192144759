/** A worker reports how its work ended: completed, failed, or in a BPMN error; for one task or for many. */
import { z } from 'zod';
import { invalidField, type TaskLimits } from '../../../../channels/pull/task-limits.ts';
import type { Failure, FailureOutcome } from '../../../../channels/pull/task-service.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import {
  FAILURE_KINDS,
  type LockProof,
  type TaskAnswer,
  type TaskCompletion,
  type TaskReceipt,
} from '../../../../engine/ports/task-completion.ts';
import { MAX_MESSAGE_LENGTH } from '../../../../engine/tasks/failure-text.ts';
import { tasksFor, type TaskDeps } from '../../caller-tasks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { parseWith } from '../../http/parse-request.ts';
import type { Services } from '../../services.ts';
import { nullish, object, variables } from '../request-fields.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { LOCK_CODES, REGISTRATION_CODES, workerCall } from './lock-routes.ts';
import { answerEach, taskListBody } from './task-list.ts';
import {
  count,
  duration,
  failureCode,
  listedTaskId,
  lockToken,
  name,
  taskBody,
  taskId,
  taskRefusal,
  workerId,
} from './task-requests.ts';
import { resultFields, resultOf } from './task-result.ts';

type Deps = TaskDeps & Pick<Services, 'log'>;

/** A call that ends a task in a turn of its instance can answer with these codes. */
const TURN_CODES = [
  ...LOCK_CODES,
  'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT',
  'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED',
  'SUTRA.INTAKE.INSTANCE_BUSY',
  'SUTRA.INTAKE.CAPACITY',
  'SUTRA.INTAKE.STOPPING',
  'SUTRA.INTAKE.TURN_FAILED',
];

const FAILURE_REPORT = { isFailureReport: true };

const stopFlags = {
  stopSeen: nullish(z.boolean()).describe('It is accepted, and has no effect.'),
  timedOut: nullish(z.boolean()).describe(
    "The handler was told to stop at the task's `deadline`, so its result never completes the call.",
  ),
};

export function outcomeRoutes(deps: Deps): readonly RestRoute[] {
  return [...completionRoutes(deps), ...failureRoutes(deps), bpmnErrorRoute(deps)];
}

function completionRoutes(deps: Deps): readonly RestRoute[] {
  const { tasks, log } = deps;
  const fields = { lockToken, completionId: nullish(name), ...resultFields(nullish), ...stopFlags };
  const entry = object({ id: listedTaskId, ...fields });
  const completionOf = (
    id: string,
    worker: string,
    given: Omit<z.output<typeof entry>, 'id'>,
  ): TaskCompletion => ({
    taskId: id,
    workerId: worker,
    lockToken: given.lockToken,
    completionId: given.completionId,
    // Null is a result, except beside `resultBase64`, where it can only be a field that was not set.
    result: resultOf(
      given.result === null && given.resultBase64 !== null ? { ...given, result: undefined } : given,
    ),
    hasTimedOut: given.timedOut === true,
  });
  const viewOf = (completed: TaskAnswer): unknown => outcomeView(completed, 'COMPLETED');
  return [
    defineRoute({
      ...workerCall('{id}/complete', 'completeTask'),
      summary: "Feeds the worker's result to the instance and removes the task, in one commit.",
      params: { id: taskId },
      body: taskBody('CompleteRequest', object({ workerId, ...fields })),
      answers: { 200: jsonDoc('Accepted, or accepted before.', 'CompleteAnswer') },
      codes: [...TURN_CODES, 'SUTRA.EXTERNAL_TASK.TIMEOUT_PENDING'],
      handle: async ({ params, body, caller, scope }) =>
        jsonAnswer(
          200,
          viewOf(
            await tasksFor(deps, { caller, scope }).complete(completionOf(params.id, body.workerId, body)),
          ),
        ),
    }),
    defineRoute({
      ...workerCall('complete', 'completeTasks'),
      summary: 'Completes many tasks at once, each with the answer of a single call, in the same order.',
      body: taskListBody('CompleteTasksRequest', entry, tasks.limits.maxTasks),
      answers: { 200: jsonDoc('An answer or a problem for each task.', 'CompleteTasksAnswer') },
      codes: ['SUTRA.EXTERNAL_TASK.REQUEST_INVALID', ...REGISTRATION_CODES],
      handle: ({ body, caller, scope }) =>
        answerEach(
          body.tasks,
          {
            entry,
            requestOf: (given) => completionOf(given.id, body.workerId, given),
            act: (all) => tasksFor(deps, { caller, scope }).completeMany(all),
            viewOf,
          },
          log,
        ),
    }),
  ];
}

/** @param usual the status when the instance has received the outcome */
function outcomeView(
  { taskId: id, channel, instanceId, outcome, receipt }: TaskAnswer,
  usual: string,
): unknown {
  if (receipt === undefined) return { taskId: id, channel, instanceId, status: usual, outcome };
  const status = receipt.status === 'completed' ? usual : receipt.status.toUpperCase();
  return { taskId: id, channel, instanceId, status, outcome, receipt: receiptView(receipt) };
}

function receiptView({ isUnavailable, outputHash, ...receipt }: TaskReceipt): unknown {
  return Object.assign(receipt, isUnavailable === true ? { unavailable: true } : { outputHash });
}

/** The message of a Java exception can be null, and some libraries then leave the field out. */
const NO_MESSAGE = 'The worker gave no error message.';

const failureFields = (limits: TaskLimits) => ({
  lockToken,
  errorMessage: nullish(z.string()).describe('Any text. The engine cuts a long one.'),
  errorDetails: nullish(z.string()),
  retries: nullish(count(limits.retries)),
  retryTimeout: nullish(duration(limits.retryTimeout)),
  retryable: nullish(z.boolean()).describe('With false, the task is out of attempts at once.'),
  retryAfter: nullish(duration(limits.retryAfter)),
  completionId: nullish(name),
  code: nullish(failureCode),
  outcome: nullish(z.enum(FAILURE_KINDS)).describe(
    'What the attempt did at its target. Default: `unknown`, which means that it may have had its effect.',
  ),
  doubt: nullish(z.enum(['unstated', 'unanswered', 'result-after-stop'])).describe(
    'With `result-after-stop`, the work has given a result although it was told to stop. The other values change nothing.',
  ),
});

type FailureFields = z.output<z.ZodObject<ReturnType<typeof failureFields>>>;

function failureOf(id: string, worker: string, given: FailureFields): Failure {
  const scheduling = (['retryAfter', 'retryTimeout', 'retries'] as const).find(
    (field) => given[field] !== null,
  );
  if (given.retryable === false && scheduling !== undefined)
    throw invalidField(scheduling, 'cannot be combined with retryable: false');
  return {
    taskId: id,
    workerId: worker,
    lockToken: given.lockToken,
    message: given.errorMessage ?? NO_MESSAGE,
    details: given.errorDetails,
    retries: given.retries,
    retryTimeoutMs: given.retryTimeout,
    retryable: given.retryable,
    retryAfterMs: given.retryAfter,
    completionId: given.completionId,
    code: given.code,
    outcome: given.outcome,
    hasResultAfterStop: given.doubt === 'result-after-stop',
  };
}

/** Returns a parser for the fields of a failure that does not come by HTTP. It throws the route's own refusals. */
export function failureParser(limits: TaskLimits): (lock: LockProof, fields: object) => Failure {
  const schema = object(failureFields(limits));
  return ({ taskId: id, workerId: worker, lockToken: token }, fields) => {
    const given = parseWith(schema, { lockToken: token, ...fields }, (error) =>
      taskRefusal(error, 'failure'),
    );
    return failureOf(id, worker, given);
  };
}

function failureRoutes(deps: Deps): readonly RestRoute[] {
  const { tasks, log } = deps;
  const fields = failureFields(tasks.limits);
  const entry = object({ id: listedTaskId, ...fields });
  return [
    defineRoute({
      ...workerCall('{id}/failure', 'failTask'),
      summary: 'Reports a failure. It releases the lock, and uses one attempt or sets the remaining ones.',
      params: { id: taskId },
      body: taskBody('FailureRequest', object({ workerId, ...fields }), FAILURE_REPORT),
      answers: { 200: jsonDoc('Recorded.', 'FailureAnswer') },
      codes: TURN_CODES,
      handle: async ({ params, body, caller, scope }) =>
        jsonAnswer(
          200,
          failureView(
            await tasksFor(deps, { caller, scope }).fail(failureOf(params.id, body.workerId, body)),
          ),
        ),
    }),
    defineRoute({
      ...workerCall('failure', 'failTasks'),
      summary: 'Reports the failure of many tasks at once, each with the answer of a single call.',
      body: taskListBody('FailTasksRequest', entry, tasks.limits.maxTasks, FAILURE_REPORT),
      answers: { 200: jsonDoc('An answer or a problem for each task.', 'FailTasksAnswer') },
      codes: ['SUTRA.EXTERNAL_TASK.REQUEST_INVALID', ...REGISTRATION_CODES],
      handle: ({ body, caller, scope }) =>
        answerEach(
          body.tasks,
          {
            entry,
            requestOf: (given) => failureOf(given.id, body.workerId, given),
            act: (all) => tasksFor(deps, { caller, scope }).failMany(all),
            viewOf: failureView,
            refused: (error) => tasksFor(deps, { caller, scope }).refused(body.workerId, error),
          },
          log,
        ),
    }),
  ];
}

function failureView({
  taskId: id,
  channel,
  instanceId,
  retries,
  isTerminal,
  isTruncated,
  receipt,
}: FailureOutcome): unknown {
  const usual = isTerminal ? 'TERMINAL' : 'PENDING';
  const status = receipt === undefined || receipt.status === 'failed' ? usual : receipt.status.toUpperCase();
  const view = {
    taskId: id,
    channel,
    instanceId,
    retries,
    status,
    ...(isTruncated ? { truncated: true } : {}),
  };
  return receipt === undefined ? view : { ...view, receipt: receiptView(receipt) };
}

function bpmnErrorRoute(deps: Deps): RestRoute {
  const request = object({
    workerId,
    lockToken,
    completionId: nullish(name),
    errorCode: name,
    // An empty `errorMessage` is allowed, because the event that catches the error may store it in a variable.
    errorMessage: nullish(z.string().meta({ maxLength: MAX_MESSAGE_LENGTH })),
    variables: nullish(variables).describe('Written before the error is thrown.'),
  });
  return defineRoute({
    ...workerCall('{id}/bpmn-error', 'raiseBpmnError'),
    summary: 'Throws a BPMN error at the call that waits for the task and removes the task, in one commit.',
    params: { id: taskId },
    body: taskBody('BpmnErrorRequest', request),
    answers: {
      200: jsonDoc('Accepted, or accepted before; also where nothing catches it.', 'BpmnErrorAnswer'),
    },
    codes: TURN_CODES,
    handle: async ({
      params,
      body: { errorCode, errorMessage, variables: given, ...proof },
      caller,
      scope,
    }) => {
      const written = given === null ? null : Buffer.from(toPlainJson(given));
      const error = {
        taskId: params.id,
        code: errorCode,
        message: errorMessage,
        variables: written,
        ...proof,
      };
      return jsonAnswer(
        200,
        outcomeView(await tasksFor(deps, { caller, scope }).raiseError(error), 'BPMN_ERROR'),
      );
    },
  });
}

/**
 * The Camunda 7 routes by which workers and operators report on an external task, or change it.
 *
 * A failure follows Camunda's rules: without `retries` none are left, and without `retryTimeout` the task can be fetched at once.
 * A failure that carries variables is refused.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import type { Limit, TaskLimits } from '../../../../channels/pull/task-limits.ts';
import type { Failure } from '../../../../channels/pull/task-service.ts';
import { mergeContext, type Context } from '../../../../definitions/data/values/value.ts';
import { INSTANCE_PAUSED } from '../../../../engine/core/halt.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type { LockProof, TaskBpmnError, TaskCompletion } from '../../../../engine/ports/task-completion.ts';
import { readTaskHolder } from '../../../../engine/store/camunda/jobs.ts';
import { readTaskErrors } from '../../../../engine/store/camunda/tasks.ts';
import { authorizeRepair, requireTask, tasksFor, type CallerTasks } from '../../caller-tasks.ts';
import { jsonResult } from '../../json-result.ts';
import type { Services } from '../../services.ts';
import { shiftLoopCounter } from '../../views/loop-variables.ts';
import type { CamundaCall, CamundaRoute } from '../shared/camunda-route.ts';
import { bodyFields, requiredFields, type CamundaFields } from './camunda-request.ts';
import { command } from './protocol.ts';
import { refuseIfTokenRequired } from './task-fetch.ts';
import { hasLoopCounter, taskModels } from './task-model.ts';
import { readTask } from './task-queries.ts';
import { optionalInteger, requiredInteger, requiredText, taskIdOf } from './task-request.ts';
import { readVariables } from './variables.ts';

interface ScopedLock extends LockProof {
  readonly scope: Scope;
}

/** Defines a route by which a worker acts on one task. */
function report(
  name: string,
  fields: readonly string[],
  act: (tasks: CallerTasks, lock: ScopedLock, body: CamundaFields, services: Services) => Promise<unknown>,
): CamundaRoute {
  const body = requiredFields(['workerId', ...fields], name === 'failure');
  // Every route except `lock` acts on an existing lock, for which `tasksFor` checks the caller's scope.
  const options = {
    grant: 'tasks:work',
    isHot: true,
    body,
    ...(name === 'lock' ? {} : { checksScope: true as const }),
  } as const;
  return command('POST', `external-task/{id}/${name}`, options, (services, call) => {
    const workerId = requiredText(call.body, 'workerId').trim();
    const taskId = taskIdOf(call.params);
    const lock = { taskId, workerId, lockToken: null, isTokenless: true as const, scope: call.scope };
    return act(tasksFor(services, call), lock, call.body, services).catch(rethrowSuspension);
  });
}

/** Camunda refuses a report for a suspended instance with 400, and not as a completion that has failed. */
function rethrowSuspension(error: unknown): never {
  const cause = error instanceof EngineError ? error.cause : null;
  throw cause instanceof EngineError && cause.code === INSTANCE_PAUSED ? cause : error;
}

export const workerRoutes = [
  report('complete', ['variables', 'localVariables'], async (tasks, lock, body, services) =>
    tasks.complete(await completionOf(services, lock, body)),
  ),
  report(
    'failure',
    ['errorMessage', 'errorDetails', 'retries', 'retryTimeout', 'variables', 'localVariables'],
    (tasks, lock, body, services) => tasks.fail(failureOf(lock, body, services.tasks.limits)),
  ),
  report('bpmnError', ['errorCode', 'errorMessage', 'variables'], async (tasks, lock, body, services) =>
    tasks.raiseError(bpmnErrorOf(lock, body, await reported(services, lock, body, 'variables'))),
  ),
  report('lock', ['lockDuration'], (tasks, { taskId, workerId }, body, services) => {
    refuseIfTokenRequired(services);
    return tasks.lock(
      taskId,
      workerId,
      requiredInteger(body, 'lockDuration', services.tasks.limits.lockDuration),
    );
  }),
  report('extendLock', ['newDuration'], (tasks, lock, body, services) =>
    tasks.extend(lock, requiredInteger(body, 'newDuration', services.tasks.limits.lockDuration)),
  ),
  // For an unlock, clients send an empty body or the JSON text `null`.
  command(
    'POST',
    'external-task/{id}/unlock',
    { grant: 'tasks:work', isHot: true, body: bodyFields([]) },
    unlock,
  ),
];

/** Builds a completion whose result is the reported variables. With none, the result is `{}` and not the task's request. */
async function completionOf(
  services: Services,
  lock: ScopedLock,
  fields: CamundaFields,
): Promise<TaskCompletion> {
  const variables = await reported(services, lock, fields, 'variables');
  const local = await reported(services, lock, fields, 'localVariables');
  const result = { isNamed: true, ...jsonResult(mergeContext(variables, local)) } as const;
  if (Object.keys(local).length === 0) return { completionId: null, result, ...lock };
  const scoped = { variables: jsonResult(variables).body, local: jsonResult(local).body };
  return { completionId: null, result: { scoped, ...result }, ...lock };
}

/** Reads the variables of a report. Some workers send back every variable that they received, including `loopCounter`. */
async function reported(
  services: Services,
  { taskId, scope }: ScopedLock,
  fields: CamundaFields,
  name: string,
): Promise<Context> {
  const variables = readVariables(fields.raw(name), name);
  if (!Object.hasOwn(variables, 'loopCounter')) return variables;
  const [task, reports] = await Promise.all([
    readTask(services, taskId, scope),
    readTaskErrors(services.database, [taskId]),
  ]);
  const modelOf = await taskModels(services, [task]);
  const isCalled = reports.get(taskId)?.isCalled === true;
  return hasLoopCounter(modelOf(task), task.elementId, isCalled) ? shiftLoopCounter(variables, 1) : variables;
}

function failureOf(lock: LockProof, fields: CamundaFields, limits: TaskLimits): Failure {
  for (const name of ['variables', 'localVariables']) {
    if (Object.keys(readVariables(fields.raw(name), name)).length === 0) continue;
    throw fields.refuse(
      name,
      'cannot be set by a failure here: complete the task with them, or put them into errorDetails',
    );
  }
  return {
    message: fields.anyText('errorMessage') ?? '',
    details: fields.anyText('errorDetails'),
    retries: optionalInteger(fields, 'retries', limits.retries) ?? 0,
    retryTimeoutMs: optionalInteger(fields, 'retryTimeout', limits.retryTimeout) ?? 0,
    ...lock,
  };
}

function bpmnErrorOf(lock: LockProof, fields: CamundaFields, variables: Context): TaskBpmnError {
  return {
    completionId: null,
    code: requiredText(fields, 'errorCode'),
    message: fields.anyText('errorMessage') || null,
    variables: jsonResult(variables).body,
    ...lock,
  };
}

/** Unlocks a task. The request names no worker, so it ends the lock of whichever of the principal's workers holds it. */
async function unlock(services: Services, call: CamundaCall): Promise<void> {
  const taskId = taskIdOf(call.params);
  const { workerId } = await readTaskHolder(services.database, taskId);
  // Unlocking a task that is not locked succeeds, provided that the task exists.
  if (workerId === null) await readTask(services, taskId, call.scope);
  else
    await tasksFor(services, call)
      .unlock({ taskId, workerId, lockToken: null, isTokenless: true })
      .catch(ignoreLostLock);
}

/** Ignores the error that the lock has already ended, which can happen between reading and unlocking the task. */
function ignoreLostLock(error: unknown): void {
  if (!(error instanceof EngineError) || error.code !== 'SUTRA.EXTERNAL_TASK.LOCK_LOST') throw error;
}

const TASK_QUERIES = [
  'processInstanceIds',
  'externalTaskQuery',
  'processInstanceQuery',
  'historicProcessInstanceQuery',
];

const grant = 'instances:write';

export const operatorRoutes = [
  command(
    'PUT',
    'external-task/{id}/retries',
    { grant, checksScope: true, body: requiredFields(['retries']) },
    (services, call) => setRetries(services, call, [taskIdOf(call.params)]),
  ),
  command(
    'PUT',
    'external-task/retries',
    { grant, body: requiredFields(['retries', 'externalTaskIds', ...TASK_QUERIES]) },
    (services, call) => setRetries(services, call, taskIdsOf(call.body, services.tasks.limits.maxTasks)),
  ),
  command('PUT', 'external-task/{id}/priority', { grant, body: requiredFields(['priority']) }, setPriority),
];

/** The tasks are changed one after the other. If one is refused, those before it stay changed. */
async function setRetries(
  { tasks, database }: Services,
  { body, caller, scope }: CamundaCall<CamundaFields>,
  ids: readonly string[],
): Promise<void> {
  const retries = requiredInteger(body, 'retries', tasks.limits.retries);
  for (const id of ids) {
    await requireTask(database, scope, id);
    if ((await readTaskHolder(database, id)).isTerminal) await authorizeRepair(database, caller, id);
    await tasks.adjust(id, { retries, priority: null, lockDurationMs: null });
  }
}

async function setPriority({ tasks }: Services, { params, body }: CamundaCall<CamundaFields>): Promise<void> {
  const id = taskIdOf(params);
  const priority = requiredInteger(body, 'priority', tasks.limits.priority);
  await tasks.adjust(id, { retries: null, priority, lockDurationMs: null });
}

function taskIdsOf(fields: CamundaFields, { max: maxCount, maxKey }: Limit): readonly string[] {
  const query = TASK_QUERIES.find((name) => fields.has(name));
  if (query !== undefined)
    throw fields.refuse(query, 'is not supported here: name the tasks in externalTaskIds');
  const ids = fields.texts('externalTaskIds') ?? [];
  if (ids.length === 0 || ids.length > maxCount)
    throw fields.refuse(
      'externalTaskIds',
      `must be an array of 1 to ${maxCount} ids, as sutra.external-task.max-tasks says`,
      ids.length === 0 ? {} : { ceiling: maxKey, value: ids.length },
    );
  return ids.map((id) => taskIdOf({ id }));
}

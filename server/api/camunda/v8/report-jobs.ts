/**
 * Workers' reports on activated jobs (completion, failure, BPMN error), and job updates.
 *
 * P1 A report does not name its worker. With a lease's token it applies only to the attempt that got that token. Without
 *    one it applies to the current lock, so a worker whose lock expired can report for the worker that took over the job,
 *    if both are of the same principal.
 * P2 The outcomes are those of our own API: a job that is not locked accepts no report.
 * P3 A repeated completion gets the same response as the first, as long as its receipt is kept.
 */
import {
  checkField,
  countViolation,
  durationViolation,
  nameViolation,
} from '../../../../channels/pull/task-limits.ts';
import type { LockProof } from '../../../../engine/ports/task-completion.ts';
import { readTaskHolder, type TaskHolder } from '../../../../engine/store/camunda/jobs.ts';
import { isRegistrationId } from '../../../../engine/store/workers/registration-id.ts';
import { taskRefusal } from '../../../../engine/tasks/refusals.ts';
import { authorizeRepair, callerOf, requireTask, tasksFor } from '../../caller-tasks.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import { jsonResult } from '../../json-result.ts';
import type { Services } from '../../services.ts';
import { isUnset, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import { NAMELESS_WORKER } from './activate-jobs.ts';
import { completionPayload } from './listener-jobs.ts';
import { command } from './protocol.ts';
import { invalidRequest, optionalBody, requiredBody, type RequestBody } from './request-body.ts';
import { idOfKey } from './short-keys.ts';

/** A job has one report for each outcome, so a constant id is enough to recognise a repetition. */
const COMPLETION_ID = 'camunda8';

/** The default for `errorMessage`, which is optional in Camunda 8. An incident without a message would explain nothing. */
const NO_MESSAGE = 'The worker gave no errorMessage.';

const LEASE_FIELD = 'jobLeaseToken';

const PATH = 'jobs/{jobKey}';
const access = { grant: 'tasks:work', isHot: true, checksScope: true } as const;
const completion = optionalBody(['variables', 'result', LEASE_FIELD]);
const failure = optionalBody(['retries', 'errorMessage', 'retryBackOff', 'variables', LEASE_FIELD], true);
const error = requiredBody(['errorCode', 'errorMessage', 'variables', LEASE_FIELD]);
const update = requiredBody(['changeset', 'operationReference', LEASE_FIELD]);

export const reportJobsRoutes = [
  command('POST', `${PATH}/completion`, { ...access, body: completion }, completeJob),
  command('POST', `${PATH}/failure`, { ...access, body: failure }, failJob),
  command('POST', `${PATH}/error`, { ...access, body: error }, throwError),
  command('PATCH', PATH, { ...access, body: update, isRepair: changesTerms }, updateJob),
];

async function completeJob(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const { params, body } = call;
  const { lock, holder } = await heldTask(services, await taskIdOf(services, params), body);
  // A result is always sent. Without one, the job's input variables would be written back over newer values.
  return tasksFor(services, call).complete({
    completionId: COMPLETION_ID,
    result: jsonResult(await completionPayload(services, holder, body)),
    ...lock,
  });
}

async function failJob(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const { params, body } = call;
  const { tasks } = services;
  const variables = isUnset(body.raw('variables')) ? undefined : jsonResult(body.variables()).body;
  const lock = await lockOf(services, await taskIdOf(services, params), body);
  const message = body.optionalLongText('errorMessage') ?? NO_MESSAGE;
  const [retries, retryTimeoutMs] = [notNegative(body, 'retries'), notNegative(body, 'retryBackOff')];
  checkField('retries', countViolation(retries, tasks.limits.retries));
  checkField('retryBackOff', durationViolation(retryTimeoutMs, tasks.limits.retryTimeout));
  return tasksFor(services, call).fail({
    message,
    details: null,
    retries,
    retryTimeoutMs,
    variables,
    ...lock,
  });
}

async function throwError(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const { params, body } = call;
  const taskId = await taskIdOf(services, params);
  return tasksFor(services, call).raiseError({
    completionId: COMPLETION_ID,
    code: body.text('errorCode'),
    message: body.optionalLongText('errorMessage'),
    variables: body.has('variables') ? jsonResult(body.variables()).body : null,
    ...(await lockOf(services, taskId, body)),
  });
}

/** Whether a job update changes retries or priority, which only an operator may do in the other APIs. */
function changesTerms({ body }: CamundaCall<RequestBody>): boolean {
  const changeset = body.raw('changeset');
  return isJsonObject(changeset) && (changeset['retries'] ?? changeset['priority'] ?? null) !== null;
}

async function updateJob(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const { params, body, caller } = call;
  const { tasks, database } = services;
  body.optionalReference('operationReference');
  if (!body.has('changeset')) throw body.refusal('changeset', 'is required');
  const changeset = body.object('changeset', ['retries', 'timeout', 'priority']);
  const retries = changeset.optionalInteger('retries');
  const timeoutMs = changeset.optionalInteger('timeout');
  const priority = changeset.optionalInteger('priority');
  if (retries === null && timeoutMs === null && priority === null) {
    throw body.refusal('changeset', 'must have at least one of retries, timeout and priority');
  }
  for (const [name, value] of Object.entries({ retries, timeout: timeoutMs })) {
    if (value !== null && value < 1) throw changeset.refusal(name, `is ${value}, but must be greater than 0`);
  }
  const id = await taskIdOf(services, params);
  if (body.has(LEASE_FIELD) && (retries !== null || priority !== null)) {
    throw body.refusal(LEASE_FIELD, 'is taken with a timeout alone: retries and priority are the job’s');
  }
  await requireTask(database, call.scope, id);
  if (retries !== null || caller.principal !== null) {
    const { workerId, principalId, isTerminal } = await readTaskHolder(database, id);
    if (workerId !== null && isRegistrationId(workerId))
      await services.workers.identify(workerId, callerOf(call));
    else if (workerId !== null && principalId !== (caller.principal?.id ?? null))
      throw taskRefusal('LOCK_HELD', id);
    // If the task becomes terminal after this check, the update counts as having come first.
    if (retries !== null && isTerminal) await authorizeRepair(database, caller, id);
  }
  if (retries !== null) checkField('retries', countViolation(retries, tasks.limits.retries));
  if (priority !== null) checkField('priority', countViolation(priority, tasks.limits.priority));
  if (timeoutMs !== null) checkField('timeout', durationViolation(timeoutMs, tasks.limits.lockDuration));
  if (timeoutMs !== null && (body.has(LEASE_FIELD) || services.settings.externalTask.requiresLockToken))
    return tasksFor(services, call).extend(await lockOf(services, id, body), timeoutMs);
  return tasks.adjust(id, { retries, priority, lockDurationMs: timeoutMs });
}

/** Returns the lock in whose name the report is made (P1). */
async function lockOf(services: Services, taskId: string, body: RequestBody): Promise<LockProof> {
  return (await heldTask(services, taskId, body)).lock;
}

async function heldTask(
  { database }: Services,
  taskId: string,
  body: RequestBody,
): Promise<{ readonly lock: LockProof; readonly holder: TaskHolder }> {
  const lockToken = body.optionalText(LEASE_FIELD);
  if (lockToken !== null) checkField(LEASE_FIELD, nameViolation(lockToken));
  const holder = await readTaskHolder(database, taskId);
  const workerId = holder.workerId ?? NAMELESS_WORKER;
  return { lock: { taskId, workerId, lockToken, isTokenless: true }, holder };
}

async function taskIdOf({ database }: Services, { jobKey = '' }: PathParams): Promise<string> {
  const id = await idOfKey(database, jobKey);
  if (id !== null) return id;
  throw invalidRequest('jobKey', `jobKey ${jobKey.slice(0, 50)} is not a key: digits, as jobs come with.`);
}

function notNegative(body: RequestBody, field: string): number {
  const value = body.optionalInteger(field) ?? 0;
  if (value >= 0) return value;
  throw body.refusal(field, `is ${value}, but must not be negative`);
}

/**
 * `POST /v2/jobs/activation`: Camunda 8's fetch-and-lock.
 *
 * A1 The ceilings of our own API apply. A value over one is refused, never lowered.
 * A2 Without `tenantIds`, jobs of all tenants in scope are handed out, as in our own API. With `tenantIds`, the request is refused
 *    if a live package of another tenant has the channel, and nothing stays locked.
 */
import type { LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';
import type { FetchDemand } from '../../../../channels/pull/dispatch/open-fetch.ts';
import {
  checkField,
  countViolation,
  durationViolation,
  nameViolation,
  type TaskLimits,
} from '../../../../channels/pull/task-limits.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import { listLiveDeployments } from '../../../../engine/store/deployments.ts';
import { JOB_ELEMENT } from '../../../../engine/store/runs/jobs.ts';
import { tasksFor, tokenRequired } from '../../caller-tasks.ts';
import { bytesAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { refuseRemovedNames } from '../../tenants/refuse-removed.ts';
import type { CamundaCall } from '../shared/camunda-route.ts';
import { present, type Owner } from './answers.ts';
import { definitionOfJob, definitionOf } from './definitions.ts';
import { jobJson, jobView, type JobWording } from './job-json.ts';
import { executionListenerFields } from './listener-jobs.ts';
import { route } from './protocol.ts';
import { invalidRequest, requiredBody, type RequestBody } from './request-body.ts';
import { tenantOf } from './tenants.ts';

const FIELDS = [
  'type',
  'worker',
  'timeout',
  'maxJobsToActivate',
  'fetchVariable',
  'requestTimeout',
  'tenantIds',
  'tenantFilter',
  'withLease',
];

/** The lock's owner if the request omits the optional `worker` field. */
export const NAMELESS_WORKER = 'camunda8';

/** A request may list this many variables or tenants. It is a guess at more than anyone needs. */
const MAX_NAMES = 1_000;

const options = { grant: 'tasks:work', isHot: true, isAudited: false, body: requiredBody(FIELDS) } as const;

export const activateJobsRoute = route('POST', 'jobs/activation', options, activateJobs);

async function activateJobs(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  const { body, scope, signal } = call;
  const type = body.text('type');
  const demand = demandOf(body, type, services.tasks.limits);
  const wording = {
    worker: demand.workerId,
    fetchVariables: namesOrAll(body.optionalTexts('fetchVariable', MAX_NAMES)),
    withLease: body.optionalBoolean('withLease') ?? false,
  };
  if (!wording.withLease && services.settings.externalTask.requiresLockToken) {
    throw tokenRequired('activate jobs withLease, and report with their jobLeaseToken');
  }
  const tenants = tenantsOf(body);
  refuseRemovedNames(services.deployments.removed, scope, tenants ?? []);
  if (tenants !== null) await checkTenants(services, type, tenants, scope);
  call.releaseBody();
  const { tasks, release } = await tasksFor(services, call).fetch(demand, signal);
  try {
    if (tenants !== null && tasks.some(({ tenant }) => !tenants.includes(tenant))) throw otherTenants(type);
    const views = await present(
      services,
      call,
      await Promise.all(tasks.map((task) => viewOf(services, task, wording))),
    );
    const jobs = tasks.map((task, index) => jobJson(task, views[index] ?? {}, wording));
    return {
      undelivered: release,
      ...bytesAnswer(200, 'application/json', Buffer.from(`{"jobs":[${jobs.join(',')}]}`)),
    };
  } catch (error) {
    await release();
    throw error;
  }
}

function demandOf(body: RequestBody, type: string, limits: TaskLimits): Omit<FetchDemand, 'access'> {
  const workerId = body.optionalText('worker')?.trim() || NAMELESS_WORKER;
  const lockDurationMs = positive(body, 'timeout');
  const maxTasks = positive(body, 'maxJobsToActivate');
  // A timeout that is 0 or absent waits as long as the operator allows. A negative one does not wait.
  const waitMs = Math.max(body.optionalInteger('requestTimeout') || limits.wait.max, 0);
  checkField('worker', nameViolation(workerId));
  checkField('type', nameViolation(type));
  checkField('timeout', durationViolation(lockDurationMs, limits.lockDuration));
  checkField('maxJobsToActivate', countViolation(maxTasks, limits.maxTasks));
  checkField('requestTimeout', durationViolation(waitMs, limits.wait));
  return { workerId, channels: [type], lockDurationMs, maxTasks, waitMs };
}

async function viewOf(
  services: Services,
  task: LockedTask,
  wording: JobWording,
): Promise<readonly [Owner, object]> {
  const { deploymentId, processId, elementId } = task;
  const owner = { deploymentId, rootId: task.instanceId };
  if (elementId === JOB_ELEMENT) return [owner, jobView(task, definitionOfJob(task), wording)];
  const view = jobView(task, await definitionOf(services, task), wording);
  const process = (await services.deployments.model(deploymentId))?.processes.get(processId);
  return [owner, Object.assign(view, executionListenerFields(process, elementId))];
}

function positive(body: RequestBody, field: string): number {
  const value = body.integer(field);
  if (value > 0) return value;
  throw body.refusal(field, `is ${value}, but must be greater than 0`);
}

function namesOrAll(names: readonly string[] | null): readonly string[] | null {
  return names === null || names.length === 0 ? null : [...new Set(names)];
}

/** Returns the tenants that the worker asks for, or null for all tenants. */
function tenantsOf(body: RequestBody): readonly string[] | null {
  const filter = body.optionalText('tenantFilter') ?? 'PROVIDED';
  if (filter !== 'PROVIDED' && filter !== 'ASSIGNED') {
    throw body.refusal('tenantFilter', 'must be PROVIDED or ASSIGNED');
  }
  const tenantIds = body.optionalTexts('tenantIds', MAX_NAMES) ?? [];
  if (tenantIds.length === 0) return null;
  if (filter === 'ASSIGNED') throw body.refusal('tenantIds', 'exclude the tenantFilter ASSIGNED');
  return tenantIds.map((tenantId, index) => tenantOf(`tenantIds[${index}]`, tenantId));
}

async function checkTenants(
  services: Services,
  type: string,
  tenants: readonly string[],
  scope: Scope,
): Promise<void> {
  const live = await listLiveDeployments(services.database);
  for (const { id, tenant, module } of live) {
    if (tenants.includes(tenant) || !isInScope(scope, { tenant, module, channel: type })) continue;
    const model = await services.deployments.lazyModel(id);
    if (model?.channels.has(type) === true) throw otherTenants(type);
  }
}

function otherTenants(type: string): Error {
  return invalidRequest(
    'tenantIds',
    `tenantIds: jobs of type ${type} are also of tenants that are not named, and this server cannot fetch by tenant; name all of them or none, or give each tenant's jobs a type of their own.`,
  );
}

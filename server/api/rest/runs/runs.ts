/** Routes of runs and their jobs. See docs/reference/jobs.md. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { traceOf } from '../../../../base/http/trace-context.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { nameViolation, type Violation } from '../../../../channels/pull/task-limits.ts';
import { requirePlace } from '../../../../engine/deployments/scope-checks.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import { runNotFound, jobNotFound } from '../../../../engine/runs/refusals.ts';
import { keyOfSingleJob } from '../../../../engine/runs/runs.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import {
  listExecutions,
  listRuns,
  listJobs,
  readJob,
  type JobRow,
} from '../../../../engine/store/queries/runs.ts';
import type { RunHead } from '../../../../engine/store/runs/runs.ts';
import { submissionIdOf } from '../../../../engine/turns/delivery-checks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { jobView, warningsView } from '../../views/run-view.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { nullish, object, refuse } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { name } from '../tasks/task-requests.ts';
import { jobChangeRoutes } from './job-changes.ts';
import { headerKeyOf, JOB_REFUSALS, jobBody } from './job-fields.ts';
import { moduleFields, moduleOf, withoutChannels } from './run-fields.ts';
import { singleJobRoute } from './single-job.ts';

type Deps = Pick<Services, 'database' | 'runs' | 'tasks' | 'rate'>;

/** These limit the executions shown for each job of a run, and for a job that is read alone. */
const LISTED_EXECUTIONS = 10;
export const MAX_EXECUTIONS = 1_000;

const runParams = { id: uuidOf('a run id') };
const jobParams = { ...runParams, stepId: uuidOf('a step id') };
const RUN_CODES = ['SUTRA.RUN.NOT_FOUND'];
const CANCEL_CODES = [...RUN_CODES, 'SUTRA.RUN.ENDED', 'SUTRA.RUN.BUSY'];
const noFields = jsonBody('EmptyRequest', object({}), OPTIONAL);

export function runRoutes(deps: Deps): readonly RestRoute[] {
  return [
    singleJobRoute(deps.tasks.limits),
    ...jobChangeRoutes,
    createRoute,
    enqueueRoute(deps),
    finishRoute,
    listRoute,
    ...readRoutes,
    ...cancelRoutes,
  ];
}

const newRun = object({
  name,
  ...moduleFields,
  idempotencyKey: nullish(z.string()).describe(
    "1 to 255 characters. Default: the header `Idempotency-Key`, which holds for each name. For a single job, write `<name> <the job's key>`; the limit is then that of the job's key.",
  ),
}).check((context) => {
  const { name: runName, idempotencyKey: key } = context.value;
  const violation = key === null ? null : runKeyViolation(runName, key);
  if (violation !== null) refuse(context, violation, 'idempotencyKey');
});

function runKeyViolation(runName: string, key: string): Violation | null {
  return nameViolation(key) && nameViolation(keyOfSingleJob(runName, key) ?? key);
}

const createRoute = defineRoute({
  method: 'POST',
  path: '/sutra/runs',
  concerns: about.jobs,
  grant: 'messages:send',
  operationId: 'createRun',
  tag: 'runs',
  summary: 'Creates a run, to which steps can be added. Nothing needs to be deployed.',
  body: jsonBody('CreateRunRequest', newRun),
  takesIdempotencyKey: true,
  answers: {
    200: jsonDoc('The module has a run with this idempotency key; nothing was created.', 'CreatedRun'),
    201: jsonDoc('Created.', 'CreatedRun'),
  },
  codes: ['SUTRA.TENANT.AMBIGUOUS', 'SUTRA.TENANT.RATE_EXCEEDED', 'SUTRA.INBOUND.DEDUP_KEY_INVALID'],
  handle: async ({ body, headers, scope }, { runs, rate }) => {
    const place = moduleOf(body, scope);
    requirePlace(withoutChannels(scope), place);
    // Only jobs use up the rate limit. Checking it here too keeps a refused job from leaving an empty run.
    rate?.check(place.tenant);
    const headerKey = headerKeyOf(headers, (key) => runKeyViolation(body.name, key));
    const submissionId = submissionIdOf(headers);
    const { run, isDuplicate } = await runs.create({ ...body, ...place, headerKey, submissionId });
    return jsonAnswer(isDuplicate ? 200 : 201, { duplicate: isDuplicate, ...run });
  },
});

const finishRoute = defineRoute({
  method: 'POST',
  path: '/sutra/runs/{id}/finish',
  concerns: about.jobs,
  addsNoWork: true,
  isHot: true,
  grant: 'messages:send',
  checksScope: true,
  operationId: 'finishRun',
  tag: 'runs',
  summary: 'Says that no further step will be added. The run succeeds when its steps have.',
  params: runParams,
  body: noFields,
  answers: { 200: jsonDoc('Finished, now or before.', 'RunSummary') },
  codes: RUN_CODES,
  handle: async ({ params: { id }, scope }, services) =>
    jsonAnswer(200, await services.runs.finish((await runIn(services, scope, id)).id)),
});

const listRoute = defineRoute({
  method: 'GET',
  path: '/sutra/runs',
  concerns: about.jobs,
  grant: 'read',
  operationId: 'listRuns',
  tag: 'runs',
  summary: 'Lists runs, newest first.',
  query: { ...q.filters(lists.runs), ...q.largePaging() },
  answers: { 200: jsonDoc('A page of runs.', 'RunPage') },
  handle: async ({ scope, query }, { database }) => {
    const [filter, paging] = q.splitPage(query);
    const { rows, nextCursor } = await listRuns(database, { scope, ...filter }, paging);
    return jsonAnswer(200, { runs: rows, nextCursor });
  },
});

const readRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/runs/{id}',
    concerns: about.jobs,
    grant: 'runs:read',
    checksScope: true,
    operationId: 'getRun',
    tag: 'runs',
    summary: 'A run with a page of its steps, in the order in which they were added.',
    params: runParams,
    query: q.paging(200),
    answers: { 200: jsonDoc('The run.', 'Run') },
    codes: RUN_CODES,
    handle: async ({ params: { id }, query, scope }, services) => {
      const channels = channelsIn(scope, await runIn(services, scope, id));
      // The run is read before its jobs, so that an ended run is never shown with an open job.
      const run = await services.runs.read(id);
      const { rows, nextCursor } = await listJobs(services.database, id, channels, query);
      const executions = await listExecutions(
        services.database,
        rows.map((job) => job.id),
        LISTED_EXECUTIONS,
      );
      const jobs = rows.map((job) =>
        jobView(
          job,
          executions.filter(({ taskId }) => taskId === job.id),
        ),
      );
      return jsonAnswer(200, { ...run, steps: jobs, nextCursor });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/runs/{id}/steps/{stepId}',
    concerns: about.jobs,
    grant: 'runs:read',
    checksScope: true,
    operationId: 'getStep',
    tag: 'runs',
    summary: 'One step, with its whole result.',
    params: jobParams,
    answers: { 200: jsonDoc('The step.', 'Step') },
    codes: [...RUN_CODES, 'SUTRA.RUN.STEP_NOT_FOUND'],
    handle: async ({ params, scope }, services) =>
      jsonAnswer(200, await shownJob(services, await jobIn(services, scope, params))),
  }),
];

const cancelRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/sutra/runs/{id}/cancel',
    concerns: about.jobs,
    grant: 'instances:write',
    checksScope: true,
    operationId: 'cancelRun',
    tag: 'runs',
    summary: 'Cancels every step that has not succeeded, and finishes the run.',
    params: runParams,
    body: noFields,
    answers: { 200: jsonDoc('Cancelled, now or before.', 'RunSummary') },
    codes: CANCEL_CODES,
    handle: async ({ params: { id }, scope }, services) => {
      requirePlace(scope, await runIn(services, scope, id));
      if ((await services.runs.read(id)).status === 'SUCCEEDED') throw ended(`run ${id} has succeeded`);
      await services.runs.cancel(id, null);
      services.followers.changed(id);
      return jsonAnswer(200, await afterCommit(services.runs.read(id)));
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/runs/{id}/steps/{stepId}/cancel',
    concerns: about.jobs,
    grant: 'instances:write',
    checksScope: true,
    operationId: 'cancelStep',
    tag: 'runs',
    summary: 'Cancels a step, which makes its run FAILED. It keeps its input, and can be replayed.',
    params: jobParams,
    body: noFields,
    answers: { 200: jsonDoc('Cancelled, now or before.', 'Step') },
    codes: [...CANCEL_CODES, 'SUTRA.RUN.STEP_NOT_FOUND'],
    handle: async ({ params, scope }, services) => {
      await jobIn(services, scope, params);
      await services.runs.cancel(params.id, params.stepId);
      services.followers.changed(params.id);
      const job = await afterCommit(jobIn(services, scope, params));
      if (job.status === 'SUCCEEDED' || job.status === 'SKIPPED')
        throw ended(`step ${job.id} is ${job.status}`);
      return jsonAnswer(200, await afterCommit(shownJob(services, job)));
    },
  }),
];

function enqueueRoute(deps: Deps): RestRoute {
  return defineRoute({
    method: 'POST',
    path: '/sutra/runs/{id}/steps',
    concerns: about.jobs,
    isHot: true,
    grant: 'messages:send',
    checksScope: true,
    operationId: 'enqueueStep',
    tag: 'runs',
    summary:
      'Adds a job, which this API calls a step. It is a task with the same id, for any worker of its channel.',
    params: runParams,
    body: jobBody(deps.tasks.limits),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('The run has a step with this key; nothing was added.', 'AddedStep'),
      201: jsonDoc('Added.', 'AddedStep'),
    },
    codes: [
      ...RUN_CODES,
      'SUTRA.RUN.STEP_NOT_FOUND',
      'SUTRA.RUN.AFTER_DEBOUNCED',
      'SUTRA.INBOUND.DEDUP_KEY_INVALID',
      ...JOB_REFUSALS,
    ],
    handle: async ({ params: { id }, body: job, headers, scope }) => {
      const run = await runIn(deps, scope, id);
      requirePlace(scope, { tenant: run.tenant, module: run.module, channel: job.channel });
      deps.rate?.take(run.tenant);
      const request = {
        trace: traceOf(headers),
        submissionId: submissionIdOf(headers),
        headerKey: headerKeyOf(headers, nameViolation),
        ...job,
      };
      const { isDuplicate, warnings, ...added } = await deps.runs.enqueue(run, request, scope);
      return jsonAnswer(isDuplicate ? 200 : 201, {
        duplicate: isDuplicate,
        ...added,
        ...(await deps.runs.previousOf(job, added.id)),
        ...warningsView(warnings),
      });
    },
  });
}

/** @throws EngineError SUTRA.RUN.NOT_FOUND, also for a run that is out of scope */
async function runIn({ runs }: Deps, scope: Scope, id: string): Promise<RunHead> {
  const run = await runs.head(id);
  if (!isInScope(withoutChannels(scope), run)) throw runNotFound(id);
  return run;
}

async function jobIn(
  deps: Deps,
  scope: Scope,
  ids: { readonly id: string; readonly stepId: string },
): Promise<JobRow> {
  const { tenant, module } = await runIn(deps, scope, ids.id);
  const job = await readJob(deps.database, ids.id, ids.stepId);
  if (job === null || !isInScope(scope, { tenant, module, channel: job.channel }))
    throw jobNotFound(ids.id, ids.stepId);
  return job;
}

async function shownJob({ database }: Deps, job: JobRow): Promise<unknown> {
  const executions = job.attempts === 0 ? [] : await listExecutions(database, [job.id], MAX_EXECUTIONS);
  return jobView(job, executions);
}

/** Returns null if the scope covers all channels of the run's module. */
function channelsIn(scope: Scope, { tenant, module }: RunHead): readonly string[] | null {
  if (scope === null || isInScope(scope, { tenant, module })) return null;
  return scope
    .flatMap(({ channels }) => channels ?? [])
    .filter((channel) => isInScope(scope, { tenant, module, channel }));
}

function ended(message: string): EngineError {
  return new EngineError('SUTRA.RUN.ENDED', message);
}

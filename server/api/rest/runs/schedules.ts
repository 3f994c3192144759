/** Routes of schedules. See docs/reference/jobs.md. */
import { z } from 'zod';
import * as lists from '../../../../base/operate/list-filters.ts';
import { requirePlace } from '../../../../engine/deployments/scope-checks.ts';
import { deleteSchedule, listSchedules, OVERLAPS } from '../../../../engine/store/runs/schedules.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { warningsView } from '../../views/run-view.ts';
import * as about from '../concerns.ts';
import { GIVEN_TIME, GIVEN_TIME_CODES, givenTimeOf } from '../given-time.ts';
import { pathParameter } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { deleteOnce } from '../repeated-commands.ts';
import { nullish, nullishOr, object } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest-route.ts';
import { jobFields } from './job-fields.ts';
import { moduleFields, moduleOf } from './run-fields.ts';

/** The name and a time are the idempotency key of a job, which has at most 255 characters. */
const params = {
  name: pathParameter(
    (given) => /^[A-Za-z0-9][\w.:@-]{0,199}$/.test(given),
    "a schedule's name: a letter or digit, and up to 199 more of those or of _ . : @ -",
  ),
};

const WHICH_MODULE = {
  tenant: q.text("Default: the caller's only tenant, else `default`."),
  module: q.text("Default: the caller's only module, else `default`."),
};

export function scheduleRoutes({ tasks }: Pick<Services, 'tasks'>): readonly RestRoute[] {
  const request = object({
    cron: z.string().describe('Such as `0 2 * * *`.'),
    timeZone: nullish(z.string()).describe('An IANA name. Default: the one in `cron`, else UTC.'),
    overlap: nullishOr(z.enum(OVERLAPS), 'allow').describe(
      '`skip`: no job is added while the last one is open.',
    ),
    ...jobFields(tasks.limits),
    ...moduleFields,
  });
  const putRoute = defineRoute({
    method: 'PUT',
    path: '/sutra/schedules/{name}',
    concerns: about.jobs,
    grant: 'schedules:write',
    checksScope: true,
    operationId: 'setSchedule',
    tag: 'runs',
    summary: 'Creates or replaces a schedule, which adds a job at each time of a cron expression.',
    params,
    body: jsonBody('SetScheduleRequest', request),
    answers: { 200: jsonDoc('Replaced.', 'Schedule'), 201: jsonDoc('Created.', 'Schedule') },
    codes: [
      'SUTRA.SCHEDULE.INVALID',
      'SUTRA.SCHEDULE.TOO_MANY',
      'SUTRA.SCHEDULE.NAME_TAKEN',
      'SUTRA.RUN.INPUT_INVALID',
      'SUTRA.RUN.CHANNEL_INVALID',
      'SUTRA.RUN.CHANNEL_ELSEWHERE',
      'SUTRA.RUN.TOO_MANY_CHANNELS',
      'SUTRA.TENANT.AMBIGUOUS',
    ],
    auditDetail: ({ body: { channel, cron } }) => ({ channel, cron: cron.slice(0, 500) }),
    handle: async ({ params: { name }, body, scope }, { schedules }) => {
      const { retry, timeout: timeoutMs, priority, ...fields } = body;
      const terms = { retry, timeoutMs, priority, named: { tenant: body.tenant, module: body.module } };
      const schedule = { name, terms, ...fields, ...moduleOf(body, scope) };
      requirePlace(scope, schedule);
      const { isNew, warnings, ...stored } = await schedules.put(schedule, scope);
      return jsonAnswer(isNew ? 201 : 200, { ...stored, ...warningsView(warnings) });
    },
  });
  return [putRoute, listRoute, deleteRoute, pauseRoute, resumeRoute, runRoute];
}

const listRoute = defineRoute({
  method: 'GET',
  path: '/sutra/schedules',
  concerns: about.jobs,
  grant: 'runs:read',
  operationId: 'listSchedules',
  tag: 'runs',
  summary: 'Lists schedules, oldest first, without their inputs.',
  query: { ...q.filters(lists.schedules), ...q.largePaging() },
  answers: { 200: jsonDoc('A page of schedules.', 'SchedulePage') },
  handle: async ({ scope, query }, { database }) => {
    const [filter, paging] = q.splitPage(query);
    const { rows, nextCursor } = await listSchedules(database, { scope, ...filter }, paging);
    return jsonAnswer(200, { schedules: rows, nextCursor });
  },
});

const deleteRoute = defineRoute({
  method: 'DELETE',
  path: '/sutra/schedules/{name}',
  concerns: about.jobs,
  grant: 'schedules:write',
  checksScope: true,
  operationId: 'deleteSchedule',
  tag: 'runs',
  summary: 'Deletes a schedule. The jobs that it has added go on.',
  params,
  query: WHICH_MODULE,
  takesIdempotencyKey: true,
  answers: { 200: jsonDoc('`deleted` is false if the caller has no such schedule.', 'DeletedSchedule') },
  codes: ['SUTRA.TENANT.AMBIGUOUS'],
  handle: async (call, { database }) => {
    const { params, query, scope } = call;
    const deleted = await deleteOnce('delete-schedule', call, database, (runner) =>
      deleteSchedule(runner, { name: params.name, ...moduleOf(query, scope) }, scope),
    );
    return jsonAnswer(200, { deleted });
  },
});

const COMMAND = {
  method: 'POST',
  concerns: about.jobs,
  grant: 'schedules:write',
  checksScope: true,
  tag: 'runs',
  params,
  refusedInBody: Object.keys({ ...WHICH_MODULE, ...GIVEN_TIME }),
} as const;

const COMMAND_CODES = ['SUTRA.SCHEDULE.NOT_FOUND', 'SUTRA.TENANT.AMBIGUOUS'];

const pauseRoute = defineRoute({
  ...COMMAND,
  path: '/sutra/schedules/{name}/pause',
  operationId: 'pauseSchedule',
  summary: 'Pauses a schedule. Setting it again does not end the pause.',
  query: WHICH_MODULE,
  answers: { 200: jsonDoc('Paused.', 'PausedTimes') },
  codes: COMMAND_CODES,
  handle: async ({ params, query, scope }, { schedules }) =>
    jsonAnswer(200, await schedules.pause({ ...params, ...moduleOf(query, scope) }, scope)),
});

const resumeRoute = defineRoute({
  ...COMMAND,
  path: '/sutra/schedules/{name}/resume',
  operationId: 'resumeSchedule',
  summary: 'Resumes a schedule at its next time, and lists the times that were skipped.',
  query: WHICH_MODULE,
  answers: { 200: jsonDoc('The schedule is not paused any more.', 'ResumedTimes') },
  codes: COMMAND_CODES,
  handle: async ({ params, query, scope }, { schedules }) =>
    jsonAnswer(200, await schedules.resume({ ...params, ...moduleOf(query, scope) }, scope)),
});

const runRoute = defineRoute({
  ...COMMAND,
  path: '/sutra/schedules/{name}/run',
  operationId: 'runSchedule',
  summary: "Adds the job of the schedule's past time `at`, unless that time has run.",
  query: { ...WHICH_MODULE, ...GIVEN_TIME },
  answers: {
    200: jsonDoc('The time has run before; no job was added.', 'ScheduleRun'),
    201: jsonDoc('Added.', 'ScheduleRun'),
  },
  codes: [
    ...COMMAND_CODES,
    ...GIVEN_TIME_CODES,
    'SUTRA.SCHEDULE.STILL_RUNNING',
    'SUTRA.TENANT.RATE_EXCEEDED',
    'SUTRA.RUN.INPUT_INVALID',
    'SUTRA.RUN.CHANNEL_INVALID',
    'SUTRA.RUN.CHANNEL_ELSEWHERE',
  ],
  handle: async ({ params, query, scope }, services) => {
    const name = { ...params, ...moduleOf(query, scope) };
    const { runId, isDuplicate } = await services.schedules.runAt(name, givenTimeOf(query, services), scope);
    return jsonAnswer(isDuplicate ? 200 : 201, { runId, duplicate: isDuplicate });
  },
});

/** Routes that list the timer starts of active deployments, run one by hand, skip an overdue one, and pause and resume them. */
import { z } from 'zod';
import * as lists from '../../../base/operate/list-filters.ts';
import {
  withBlockers,
  type BlockedStart,
  type TimerStart,
} from '../../../engine/deployments/timers/timer-starts.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { decodeCursor, encodeCursor } from '../../../engine/store/queries/list.ts';
import { readStartPauses } from '../../../engine/store/triggers/start-pauses.ts';
import { readStartTimers, type ShownStartTimer } from '../../../engine/store/triggers/start-timers.ts';
import { jsonAnswer } from '../http/answer.ts';
import { requesterOf } from '../http/requester.ts';
import * as about from './concerns.ts';
import { GIVEN_TIME, GIVEN_TIME_CODES, givenTimeOf } from './given-time.ts';
import * as q from './query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from './rest-route.ts';
import { keyOf, TURN_CODES } from './routes/starts.ts';
import { checkStepName } from './steps/check-name.ts';

const LIST = 'timer_starts';

const WHICH_PROCESS = {
  tenant: q.text('The tenant, if several have the process.'),
  module: q.text('The module, if several have the process.'),
};

const WHICH_START = {
  ...WHICH_PROCESS,
  elementId: q.text('The start event, if the process has several timer starts.'),
};

export const timerStartRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/timer-starts',
    concerns: about.place,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'listTimerStarts',
    tag: 'starts',
    summary: 'Lists the timer starts of active deployments, by tenant, module and process.',
    query: { ...q.filters(lists.timerStarts), ...q.paging() },
    answers: { 200: jsonDoc('A page of timer starts.', 'TimerStartPage') },
    handle: async ({ scope, query: { limit, cursor, skipping, ...filter } }, services) => {
      const { database, starts } = services;
      const [after = ''] = cursor === null ? [] : decodeCursor(LIST, cursor, [/./]);
      const later = starts.timerStarts(filter, scope).filter((start) => sortKey(start) > after);
      const remaining = (await withBlockers(database, later))
        .filter(({ skippedCount }) => skipping === null || skipping === skippedCount > 0)
        .toSorted((one, other) => (sortKey(one) < sortKey(other) ? -1 : 1));
      const last = remaining.length > limit ? remaining[limit - 1] : undefined;
      const warnings = await checkStepName(services, scope, filter, {
        kind: 'work',
        hasMatches: later.length > 0,
      });
      return jsonAnswer(200, {
        timerStarts: await withNextTimes(database, remaining.slice(0, limit)),
        nextCursor: last === undefined ? null : encodeCursor(LIST, [sortKey(last)]),
        ...(warnings.length > 0 && { warnings }),
      });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/timer-starts/{processId}/run',
    concerns: about.starts,
    grant: 'operate',
    checksScope: true,
    operationId: 'runTimerStart',
    tag: 'admin',
    summary:
      'Starts an instance at a timer start now, with `at` once for that past time. The timer keeps its times.',
    params: { processId: z.string() },
    query: { ...WHICH_START, ...GIVEN_TIME },
    refusedInBody: Object.keys({ ...WHICH_START, ...GIVEN_TIME }),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc(
        'The idempotency key was used before, or the time has run; nothing was started.',
        'StartAnswer',
      ),
      201: jsonDoc('Started.', 'StartAnswer'),
    },
    codes: [
      'SUTRA.TIMER_START.NOT_FOUND',
      'SUTRA.TIMER_START.AMBIGUOUS',
      'SUTRA.TIMER_START.STILL_RUNNING',
      'SUTRA.SCHEDULE.TIME_NOT_READ',
      ...GIVEN_TIME_CODES,
      ...TURN_CODES,
    ],
    handle: async (call, services) => {
      const { params, query, headers, scope } = call;
      const { starts } = services;
      const request = { ...params, ...query };
      const { instanceId, isDuplicate } =
        query.at === null && query.acknowledgeDuplicateRisk === null
          ? await starts.runTimerStart(request, keyOf(headers), scope, requesterOf(call))
          : await starts.runTimerStartAt(request, givenTimeOf(query, services), scope, requesterOf(call));
      return jsonAnswer(isDuplicate ? 200 : 201, { instanceId, duplicate: isDuplicate });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/timer-starts/{processId}/skip',
    concerns: about.starts,
    grant: 'operate',
    checksScope: true,
    operationId: 'skipTimerStart',
    tag: 'admin',
    summary:
      'Leaves out the overdue times of a timer start, which a held engine has not fired. Its later times stay.',
    params: { processId: z.string() },
    query: WHICH_START,
    refusedInBody: Object.keys(WHICH_START),
    answers: { 200: jsonDoc('Skipped.', 'SkippedTimerStart') },
    codes: ['SUTRA.TIMER_START.NOT_FOUND', 'SUTRA.TIMER_START.AMBIGUOUS', 'SUTRA.TIMER_START.NOT_OVERDUE'],
    handle: async ({ params, query, scope }, { starts }) =>
      jsonAnswer(200, await starts.skipTimerStart({ ...params, ...query }, scope)),
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/timer-starts/{processId}/pause',
    concerns: about.starts,
    grant: 'operate',
    checksScope: true,
    operationId: 'pauseTimerStarts',
    tag: 'admin',
    summary: 'Pauses all timer starts of a process. A new deployment does not end the pause.',
    params: { processId: z.string() },
    query: WHICH_PROCESS,
    refusedInBody: Object.keys(WHICH_PROCESS),
    answers: { 200: jsonDoc('Paused.', 'PausedTimes') },
    codes: ['SUTRA.TIMER_START.NOT_FOUND', 'SUTRA.TIMER_START.AMBIGUOUS'],
    handle: async ({ params, query, scope }, { starts }) =>
      jsonAnswer(200, await starts.pauseTimerStarts({ ...params, ...query, elementId: null }, scope)),
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/timer-starts/{processId}/resume',
    concerns: about.starts,
    grant: 'operate',
    checksScope: true,
    operationId: 'resumeTimerStarts',
    tag: 'admin',
    summary:
      'Resumes the timer starts of a process at their next times, and lists the times that were skipped.',
    params: { processId: z.string() },
    query: WHICH_PROCESS,
    refusedInBody: Object.keys(WHICH_PROCESS),
    answers: { 200: jsonDoc('The timer starts are not paused any more.', 'ResumedTimes') },
    codes: ['SUTRA.TIMER_START.NOT_FOUND', 'SUTRA.TIMER_START.AMBIGUOUS'],
    handle: async ({ params, query, scope }, { starts }) =>
      jsonAnswer(200, await starts.resumeTimerStarts({ ...params, ...query, elementId: null }, scope)),
  }),
];

function sortKey({ tenant, module, processId, elementId }: TimerStart): string {
  return `${tenant} ${module} ${processId} ${elementId}`;
}

async function withNextTimes(
  database: Database,
  starts: readonly BlockedStart[],
): Promise<readonly object[]> {
  const armed = new Map<string, readonly ShownStartTimer[]>();
  const paused = new Map<string, Date>();
  for (const { deploymentId: id, tenant, module } of starts) {
    if (armed.has(id)) continue;
    armed.set(id, await readStartTimers(database, id));
    for (const { processId, pausedAt, resumedAt } of await readStartPauses(database, tenant, module))
      if (resumedAt === null) paused.set(`${id} ${processId}`, pausedAt);
  }
  return starts.map(({ trigger: _trigger, countsAllInstances: _countsAll, ...start }) => {
    const next = armed
      .get(start.deploymentId)
      ?.find((row) => row.processId === start.processId && row.elementId === start.elementId);
    const pausedAt = paused.get(`${start.deploymentId} ${start.processId}`) ?? null;
    return { ...start, nextAt: next?.dueAt ?? null, pausedAt };
  });
}

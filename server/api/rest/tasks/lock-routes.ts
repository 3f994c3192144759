/** The routes for a lock that a worker holds: extend, unlock, progress and publish. Every heartbeat is one of these calls. */
import { z } from 'zod';
import { invalidField } from '../../../../channels/pull/task-limits.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { HeldLock } from '../../../../engine/store/tasks/lock.ts';
import { tasksFor, type TaskDeps } from '../../caller-tasks.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { nullish, object } from '../request-fields.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { count, duration, lockToken, taskBody, taskId, workerId } from './task-requests.ts';

/** The JSON of a progress note is kept small, because people read it and every list of tasks carries it. */
export const MAX_PROGRESS_BYTES = 4_096;

export const REGISTRATION_CODES = ['SUTRA.WORKER.REVOKED', 'SUTRA.WORKER.FORBIDDEN'] as const;

export const LOCK_CODES = [
  ...REGISTRATION_CODES,
  'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
  'SUTRA.EXTERNAL_TASK.NOT_FOUND',
  'SUTRA.EXTERNAL_TASK.LOCK_LOST',
  'SUTRA.EXTERNAL_TASK.LOCK_HELD',
  'SUTRA.EXTERNAL_TASK.TERMINAL',
  'SUTRA.EXTERNAL_TASK.WITHDRAWN',
  'SUTRA.EXTERNAL_TASK.BLOCKED',
] as const;

/** Returns the fields that the rows of workers' calls share. Their handlers use `tasksFor`, which applies the scope. */
export function workerCall(
  below: string,
  operationId: string,
): Pick<
  RestRoute,
  'method' | 'path' | 'concerns' | 'isHot' | 'grant' | 'checksScope' | 'tag' | 'operationId'
> {
  const path = `/sutra/external-tasks/${below}`;
  return {
    method: 'POST',
    path,
    concerns: about.work,
    isHot: true,
    grant: 'tasks:work',
    checksScope: true,
    tag: 'external tasks',
    operationId,
  };
}

const common = { params: { id: taskId }, codes: LOCK_CODES };
const note = z.unknown().describe('Any JSON value, of at most 4,096 bytes.');
const transferBroken = nullish(z.boolean()).describe(
  'The task has not arrived whole. If that repeats, the task waits, and in the end it is out of attempts.',
);
const extensionFlags = {
  stopSeen: nullish(z.boolean()).describe(
    'The worker knows that the call of its `undoable` task was interrupted, and finishes its request.',
  ),
  arriving: nullish(z.boolean()).describe(
    'No handler has seen the task yet, so the `timeout` of its attempt begins anew.',
  ),
  atLeast: nullish(z.boolean()).describe(
    'A lock that already lasts longer is not shortened. Send it with every automatic renewal.',
  ),
};

export function lockRoutes(deps: TaskDeps): readonly RestRoute[] {
  return [
    defineRoute({
      ...workerCall('{id}/extend-lock', 'extendLock'),
      ...common,
      summary: 'Lets the lock last for the given duration from now, at most until the deadline of the task.',
      body: taskBody(
        'ExtendLockRequest',
        object({
          workerId,
          lockToken,
          lockDuration: duration(deps.tasks.limits.lockDuration),
          ...extensionFlags,
        }),
      ),
      answers: { 200: jsonDoc('Extended.', 'LockAnswer') },
      handle: async ({
        params: { id },
        body: { lockDuration, stopSeen, arriving, atLeast, ...proof },
        caller,
        scope,
      }) =>
        lockAnswer(
          id,
          await tasksFor(deps, { caller, scope }).extend({ taskId: id, ...proof }, lockDuration, {
            hasSeenStop: stopSeen === true,
            isArriving: arriving === true,
            isAtLeast: atLeast === true,
          }),
        ),
    }),
    unlockRoute(deps),
    defineRoute({
      ...workerCall('{id}/progress', 'noteProgress'),
      ...common,
      summary: 'Keeps a small note of how far the work is, for operators; the lock stays as it was.',
      body: taskBody('ProgressRequest', object({ workerId, lockToken, progress: note })),
      answers: { 200: jsonDoc('Noted.', 'LockAnswer') },
      handle: async ({ params: { id }, body: { progress, ...proof }, caller, scope }) =>
        lockAnswer(
          id,
          await tasksFor(deps, { caller, scope }).progress({ taskId: id, ...proof }, noteOf(progress)),
        ),
    }),
  ];
}

function unlockRoute(deps: TaskDeps): RestRoute {
  const delay = nullish(duration(deps.tasks.limits.retryTimeout)).describe(
    'No worker gets the task for this long. It says that the attempt has had no effect.',
  );
  return defineRoute({
    ...workerCall('{id}/unlock', 'unlockTask'),
    ...common,
    summary: 'Gives the task back to its place in the queue, or for a delay; no retry is spent.',
    body: taskBody('UnlockRequest', object({ workerId, lockToken, delay, transferBroken })),
    answers: { 200: jsonDoc('Fetchable again.', 'UnlockAnswer') },
    handle: async ({
      params: { id },
      body: { delay: delayMs, transferBroken: isBroken, ...proof },
      caller,
      scope,
    }) =>
      jsonAnswer(200, {
        taskId: id,
        ...(await tasksFor(deps, { caller, scope }).unlock(
          { taskId: id, ...proof },
          { delayMs, isTransferBroken: isBroken === true },
        )),
        status: 'PENDING',
      }),
  });
}

/** Text that cannot be stored is replaced, because a model's token may end in the middle of an emoji. */
export function publishRoute(deps: TaskDeps): RestRoute {
  const request = object({
    workerId,
    lockToken,
    values: z
      .array(z.unknown())
      .min(1)
      .describe('JSON values, of at most 65,536 bytes together. Each is one event.'),
    sequence: nullish(count({ min: 1, max: 2 ** 31 - 1, maxKey: null })).describe(
      'Numbers the calls of an attempt in rising order, so that a repeated call adds nothing.',
    ),
  });
  return defineRoute({
    ...workerCall('{id}/publish', 'publishValues'),
    params: { id: taskId },
    summary: 'Adds values to the events of the instance or job, for its followers; the lock stays as it was.',
    body: taskBody('PublishRequest', request, { isFailureReport: true }),
    answers: { 200: jsonDoc('Added, now or before.', 'LockAnswer') },
    codes: [
      ...LOCK_CODES,
      'SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_MUCH',
      'SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_OFTEN',
    ],
    handle: async ({ params: { id }, body: { values, sequence, ...proof }, caller, scope }) => {
      const published = { json: toPlainJson(values), sequence };
      return lockAnswer(
        id,
        await tasksFor(deps, { caller, scope }).publish({ taskId: id, ...proof }, published),
      );
    },
  });
}

function noteOf(progress: unknown): string {
  const json = toPlainJson(progress);
  const [value, limit] = [Buffer.byteLength(json), MAX_PROGRESS_BYTES];
  if (value <= limit) return json;
  throw invalidField('progress', `has ${value} bytes of JSON; at most ${limit} are taken`, { value, limit });
}

function lockAnswer(id: string, { channel, instanceId, lockExpiresAt }: HeldLock): Answer {
  return jsonAnswer(200, { taskId: id, channel, instanceId, lockExpiresAt: lockExpiresAt.toISOString() });
}

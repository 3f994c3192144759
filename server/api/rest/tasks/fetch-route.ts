/** A worker fetches and locks tasks. */
import { z } from 'zod';
import { formatDuration } from '../../../../base/iso8601.ts';
import { simplifyTerms, type FetchTerms } from '../../../../channels/pull/dispatch/channel-terms.ts';
import type { FetchDemand } from '../../../../channels/pull/dispatch/open-fetch.ts';
import { invalidField, type TaskLimits } from '../../../../channels/pull/task-limits.ts';
import type { ChannelTerms } from '../../../../engine/store/tasks/fetch.ts';
import { tasksFor, type TaskDeps } from '../../caller-tasks.ts';
import { bytesAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { list, nullish, object } from '../request-fields.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { REGISTRATION_CODES } from './lock-routes.ts';
import { encodeFetchAnswer } from './task-json.ts';
import { count, duration, name, taskBody, workerId } from './task-requests.ts';

export const MAX_CHANNELS = 100;

type Entry =
  | string
  | { readonly name: string; readonly lockDuration: number | null; readonly maxTasks: number | null };

export interface FetchBody {
  readonly workerId: string;
  readonly channels: readonly Entry[];
  readonly lockDuration: number | null;
  readonly maxTasks: number | null;
  readonly asyncResponseTimeout: number | null;
}

export function fetchRoute(deps: TaskDeps): RestRoute {
  const { limits } = deps.tasks;
  const terms = {
    lockDuration: nullish(duration(limits.lockDuration)),
    maxTasks: nullish(count(limits.maxTasks)),
  };
  const entry = object({ name, ...terms }).meta({
    id: 'ChannelEntry',
    description: 'Of this channel alone; what is left out is as for the whole request.',
  });
  const request = object({
    workerId,
    channels: list(z.union([name, entry]), MAX_CHANNELS),
    ...terms,
    asyncResponseTimeout: nullish(duration(limits.wait)),
  });
  return defineRoute({
    method: 'POST',
    path: '/sutra/external-tasks/fetch-and-lock',
    concerns: about.work,
    isHot: true,
    grant: 'tasks:work',
    isAudited: false,
    operationId: 'fetchAndLock',
    tag: 'external tasks',
    summary: 'Locks tasks of the channels for a worker. If there are none, it waits for a limited time.',
    body: taskBody('FetchAndLockRequest', request),
    answers: { 200: jsonDoc('The locked tasks; none when the wait elapsed.', 'FetchedTasks') },
    codes: [
      'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
      'SUTRA.EXTERNAL_TASK.CAPACITY',
      'SUTRA.TENANT.FETCHES_FULL',
      ...REGISTRATION_CODES,
      'SUTRA.WORKER.CHANNEL_UNDECLARED',
      'SUTRA.WORKER.EFFECT_MISMATCH',
    ],
    handle: async (call) => {
      const demand = demandOf(call.body, limits);
      call.releaseBody();
      const fetched = await tasksFor(deps, call).fetch(demand, call.signal);
      const { outageGraceMs } = deps.tasks;
      const headers = outageGraceMs > 0 ? { 'sutra-outage-grace': formatDuration(outageGraceMs) } : {};
      const wantsLocksFirst = call.headers['prefer'] === 'locks-first';
      const body = encodeFetchAnswer(fetched.tasks, wantsLocksFirst);
      return { undelivered: fetched.release, ...bytesAnswer(200, 'application/json', body, headers) };
    },
  });
}

export function demandOf(body: FetchBody, limits: TaskLimits): Omit<FetchDemand, 'access'> {
  const forAll = { maxTasks: body.maxTasks ?? limits.maxTasks.max, lockDurationMs: body.lockDuration };
  const { channels } = body;
  const wanted = channels.every((channel) => typeof channel === 'string')
    ? { channels, ...forAll }
    : withTerms(channels, forAll);
  return { workerId: body.workerId, waitMs: body.asyncResponseTimeout ?? limits.wait.max, ...wanted };
}

/** Reads a fetch's channels and their terms. A name may repeat, unless one of its entries is an object with its own terms. */
function withTerms(
  entries: readonly Entry[],
  forAll: FetchTerms,
): Pick<FetchDemand, 'channels' | keyof FetchTerms> {
  const terms = new Map<string, ChannelTerms | null>();
  for (const [index, entry] of entries.entries()) {
    const [channel, own] =
      typeof entry === 'string'
        ? [entry, null]
        : [entry.name, { lockDurationMs: entry.lockDuration, maxTasks: entry.maxTasks }];
    if (terms.has(channel) && (own ?? terms.get(channel)) !== null) {
      throw invalidField(`channels[${index}]`, `names ${JSON.stringify(channel)}, which channels has before`);
    }
    terms.set(channel, own);
  }
  return { channels: [...terms.keys()], ...simplifyTerms(terms, forAll) };
}

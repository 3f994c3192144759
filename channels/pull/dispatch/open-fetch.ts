/** A fetch from its arrival until it is answered. */
import { groupKeyOf, type FetchTerms } from './channel-terms.ts';
import type { LockedTask } from './claim-plan.ts';
import type { QueueList } from './queue-lists.ts';
import type { QueueAccess } from './queue.ts';
import type { FetchState, WaitingFetch } from './waiting-fetches.ts';
import { TICK_MS } from './wake-timer.ts';

export interface FetchDemand extends FetchTerms {
  readonly workerId: string;
  readonly channels: readonly string[];
  readonly access: QueueAccess;
  /** How long the fetch waits for a task. With 0 it polls once. */
  readonly waitMs: number;
  /** The worker asks again within moments, so queues that were just found empty are not read for it. */
  readonly isPolling?: boolean;
  readonly part?: FetchPart;
  /** True if the worker caches the large values of its tasks (`value-holders.ts`). */
  readonly keepsValues?: boolean;
}

/** Links a fetch to the standing fetch that it is a part of (`standing-fetch.ts`). */
export interface FetchPart {
  /** The dispatcher sets this to the part's fetch, whose `maxTasks` may be raised while it is idle or due. */
  fetch: OpenFetch | null;
  /** The part has kept slots (`chains.ts`), so it is reserved for a hand-off from the start. */
  readonly isReserved: boolean;
  /** Moves `restCount` slots that the dispatcher has not taken into a new part. */
  split(restCount: number): void;
}

/** A fetch that is aborted with this reason stops waiting, but still takes the tasks that are being locked for it. */
export const END_WAIT = Symbol('end the wait');

export interface OpenFetch extends WaitingFetch {
  state: FetchState;
  maxTasks: number;
  queues: readonly string[];
  groupKey: string;
  readonly channels: readonly string[];
  readonly access: QueueAccess;
  /** True if the fetch waits long enough for a poll of the wake timer, so that it can rely on the cache of empty queues. */
  readonly canAwaitPoll: boolean;
  /** True if the fetch has timed out. It is answered after its pending claim. */
  isExpired: boolean;
  /** True if the client disconnected during the fetch's claim. */
  isGone: boolean;
  /** True if the fetch has used a wake-up, which it must return if it ends before its claim (D4 in `dispatcher.ts`). */
  isWoken: boolean;
  readonly settle: (tasks: readonly LockedTask[]) => void;
  readonly fail: (error: unknown) => void;
}

export function openFetch(
  demand: FetchDemand,
  list: QueueList,
  { sequence, state, settle, fail }: Pick<OpenFetch, 'sequence' | 'state' | 'settle' | 'fail'>,
): OpenFetch {
  const { workerId, channels, access, maxTasks, lockDurationMs, terms, waitMs, part } = demand;
  const fetch: OpenFetch = {
    sequence,
    channels,
    access,
    queues: list.queues,
    groupKey: groupKeyOf(list, terms, sequence),
    workerId,
    maxTasks,
    lockDurationMs,
    ...(terms === undefined ? {} : { terms }),
    state,
    canAwaitPoll: waitMs >= TICK_MS,
    isExpired: false,
    isGone: false,
    isWoken: false,
    part,
    settle,
    fail,
  };
  if (part !== undefined) part.fetch = fetch;
  return fetch;
}

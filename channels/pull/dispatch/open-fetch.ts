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
  /** How long to wait when there is nothing; 0 looks once. */
  readonly waitMs: number;
  /** The worker asks again within moments, so queues that were just found empty are not read for it. */
  readonly isPolling?: boolean;
  readonly part?: FetchPart;
  /** Its worker keeps the large values of its tasks (`value-holders.ts`). */
  readonly keepsValues?: boolean;
}

/** Links a fetch to the standing fetch that it is a part of (`standing-fetch.ts`). */
export interface FetchPart {
  /** Set by the dispatcher. Its `maxTasks` may be raised while it is idle or due. */
  fetch: OpenFetch | null;
  /** The part has lost so many slots, which must wait as a new part. */
  split(restCount: number): void;
}

/** A fetch that is aborted with this reason stops waiting, but still takes the tasks that are being locked for it. */
export const END_WAIT = Symbol('end the wait');

/** A fetch that waits, until it is answered. */
export interface OpenFetch extends WaitingFetch {
  state: FetchState;
  maxTasks: number;
  queues: readonly string[];
  groupKey: string;
  readonly channels: readonly string[];
  readonly access: QueueAccess;
  /** It waits long enough for the wake timer to look for it, so it can rely on what is known as empty. */
  readonly isPatient: boolean;
  /** Its time is up: it is answered after the claim that it is due for. */
  isExpired: boolean;
  /** Its client hung up while it was being claimed for. */
  isGone: boolean;
  /** It was taken from the idle ones, so that a wake hangs on it (D4). */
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
    isPatient: waitMs >= TICK_MS,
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

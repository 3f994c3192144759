/**
 * Runs the claim for a batch of fetches. That is one statement, plus a few more if other replicas or turns have locked
 * the rows that it picked. The next round skips those rows, so every round makes progress.
 */
import type { Database } from '../../../engine/store/driver/database.ts';
import type { Meter } from '../../../engine/telemetry/observe.ts';
import { planClaim, shareOut } from './claim-plan.ts';
import type { LockedTask } from './claim-plan.ts';
import type { EmptyQueues } from './empty-queues.ts';
import { claimThrough, type Gate, type Stop } from './gates.ts';
import type { LiveQueues } from './live-queues.ts';
import type { WaitingFetch } from './waiting-fetches.ts';

/** A guess: two replicas that race seldom meet twice, and a third round is for a third replica. */
const MAX_ROUNDS = 3;

export interface ClaimOptions {
  readonly database: Database;
  readonly meter: Meter;
  readonly gates: readonly Gate[];
  /** Is told what each round has seen, before anybody is answered who might come back at once. */
  readonly empty: EmptyQueues;
  readonly defaultLockDurationMs: number;
  readonly maxAttempts: number | null;
  readonly maxBodyBytes: number;
}

export interface ClaimOutcome<Fetch> {
  /** The fetches for which nothing was claimed, because of a gate. */
  readonly stopped: ReadonlyMap<Fetch, Stop>;
  readonly taskCount: number;
  /** Queues that have more than was picked. */
  readonly leftover: ReadonlyMap<string, number>;
  /** Rows were held by others to the end: what is there could not be seen. */
  readonly isContended: boolean;
  /** When the first of the locks expires, or null without any. */
  readonly firstExpiryMs: number | null;
}

/**
 * @param hand gets each fetch's tasks as soon as they are locked, also when a later round fails
 * @param trustsEmpty queues that were just found empty are not asked for
 */
export async function claimRounds<Fetch extends WaitingFetch>(
  fetches: readonly Fetch[],
  live: LiveQueues,
  options: ClaimOptions,
  hand: (fetch: Fetch, tasks: readonly LockedTask[]) => void,
  trustsEmpty: boolean,
): Promise<ClaimOutcome<Fetch>> {
  const { database, meter, gates, empty, ...limits } = options;
  const stopped = new Map<Fetch, Stop>();
  const exceptIds: string[] = [];
  let unserved = fetches;
  let taskCount = 0;
  let firstExpiryMs: number | null = null;
  let leftover: ReadonlyMap<string, number> = new Map();
  let isContended = false;
  for (let round = 1; round <= MAX_ROUNDS; round += 1) {
    const askedAt = performance.now();
    const askedOf = (queues: readonly string[]): readonly string[] =>
      trustsEmpty ? empty.without(queues, askedAt) : queues;
    const passed = await claimThrough(database, gates, unserved, (passing, maxTasksOf) =>
      planClaim(passing, live, { exceptIds, ...limits }, askedOf, maxTasksOf),
    );
    for (const [fetch, stop] of passed.stopped) stopped.set(fetch, stop);
    if (passed.claim === null) {
      break;
    }
    const { plan, result } = passed.claim;
    const hasSeenAll = exceptIds.length + result.contendedIds.length === 0;
    for (const { queue } of plan.request.pairs) {
      if (hasSeenAll && !result.leftover.has(queue)) empty.foundEmpty(queue, askedAt);
      else empty.heard(queue, performance.now());
    }
    meter.add('sutra_fetch_claims_total', 1);
    meter.add('sutra_fetch_tasks_total', result.tasks.length);
    const shared = shareOut(plan, result.tasks);
    for (const [fetch, tasks] of shared) {
      hand(fetch, tasks);
    }
    unserved = unserved.filter((fetch) => !shared.has(fetch) && !stopped.has(fetch));
    taskCount += result.tasks.length;
    for (const { lockMs } of result.tasks) {
      firstExpiryMs = Math.min(firstExpiryMs ?? lockMs, lockMs);
    }
    leftover = result.leftover;
    isContended = result.contendedIds.length > 0;
    if (!isContended || unserved.length === 0) {
      break;
    }
    exceptIds.push(...result.contendedIds);
  }
  return { stopped, taskCount, leftover, isContended, firstExpiryMs };
}

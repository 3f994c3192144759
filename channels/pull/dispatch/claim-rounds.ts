/**
 * Runs the claim for a batch of fetches. That is one statement, plus a few more if other replicas or turns have locked
 * the rows that it picked. The next round skips those rows, so every round makes progress.
 */
import type { Database } from '../../../engine/store/driver/database.ts';
import { MAX_FAIR_TASKS } from '../../../engine/store/tasks/fair-claim.ts';
import type { QueueLimit } from '../../../engine/store/tasks/fetch.ts';
import type { Log, Meter } from '../../../engine/telemetry/observe.ts';
import { planClaim, shareOut } from './claim-plan.ts';
import type { LockedTask } from './claim-plan.ts';
import type { EmptyQueues } from './empty-queues.ts';
import { claimThrough, type Gate, type GatedClaim, type Stop } from './gates.ts';
import type { LiveQueues } from './live-queues.ts';
import type { QueueScans } from './queue-scans.ts';
import { gateOf, keyLimitOf, type Queue } from './queue.ts';
import type { ServiceGates } from './service-gates.ts';
import type { WaitingFetch } from './waiting-fetches.ts';

/** A guess: two replicas that race seldom meet twice, and a third round is for a third replica. */
const MAX_ROUNDS = 3;

export interface ClaimOptions {
  readonly database: Database;
  readonly meter: Meter;
  readonly log: Log;
  readonly gates: readonly Gate[];
  readonly services: ServiceGates;
  readonly scans: QueueScans;
  /** For each fair queue with a backlog, the fairness key that is served next. */
  readonly nextKeys: Map<string, string>;
  /** Each round updates this cache before it answers any fetch, because that worker may fetch again at once. */
  readonly empty: EmptyQueues;
  readonly defaultLockDurationMs: number;
  readonly maxBodyBytes: number;
}

export interface ClaimOutcome<Fetch> {
  /** The fetches for which nothing was claimed, because of a gate. */
  readonly stopped: ReadonlyMap<Fetch, Stop>;
  readonly taskCount: number;
  /** The queues that have more tasks than the claim took. */
  readonly leftover: ReadonlyMap<string, number>;
  /** True if other transactions still held rows in the last round, so that the claim may have missed tasks. */
  readonly isContended: boolean;
  /** The duration of the shortest lock that the claim took, or null if it took none. */
  readonly firstExpiryMs: number | null;
}

/**
 * @param hand gets each fetch's tasks as soon as they are locked, also when a later round fails
 * @param trustsEmpty queues that were just found empty or closed are not asked for
 */
export async function claimRounds<Fetch extends WaitingFetch>(
  fetches: readonly Fetch[],
  live: LiveQueues,
  options: ClaimOptions,
  hand: (fetch: Fetch, tasks: readonly LockedTask[]) => void,
  trustsEmpty: boolean,
): Promise<ClaimOutcome<Fetch>> {
  const { meter, empty, services, nextKeys } = options;
  if (!services.list.isCurrent()) await services.list.catchUp();
  const stopped = new Map<Fetch, Stop>();
  const exceptIds: string[] = [];
  let unserved = fetches;
  let taskCount = 0;
  let firstExpiryMs: number | null = null;
  let leftover: ReadonlyMap<string, number> = new Map();
  let isContended = false;
  for (let round = 1; round <= MAX_ROUNDS; round += 1) {
    const queriedAt = performance.now();
    const notEmpty = (queues: readonly string[]): readonly string[] => empty.without(queues, queriedAt);
    const passed = await claimOnce(unserved, live, options, exceptIds, trustsEmpty ? notEmpty : null);
    for (const [fetch, stop] of passed.stopped) stopped.set(fetch, stop);
    if (passed.claim === null) {
      break;
    }
    const { plan, result } = passed.claim;
    meter.add('sutra_fetch_claims_total', 1);
    isContended = result.contendedIds.length > 0;
    const hasSeenAll = exceptIds.length + result.contendedIds.length === 0;
    for (const { queue } of plan.request.pairs) {
      if (hasSeenAll && !result.leftover.has(queue)) empty.foundEmpty(queue, queriedAt);
      else empty.noteWakeUp(queue, performance.now());
      const nextKey = result.nextKeys?.get(queue);
      if (nextKey !== undefined) nextKeys.set(queue, nextKey);
      else if (!result.leftover.has(queue)) nextKeys.delete(queue);
    }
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
    leftover = services.isInUse
      ? new Map([...result.leftover].filter(([key]) => !services.isClosed(key)))
      : result.leftover;
    if (!isContended || unserved.length === 0) {
      break;
    }
    exceptIds.push(...result.contendedIds);
  }
  return { stopped, taskCount, leftover, isContended, firstExpiryMs };
}

/** @param notEmpty is null if the cache of empty queues must not be used */
function claimOnce<Fetch extends WaitingFetch>(
  fetches: readonly Fetch[],
  live: LiveQueues,
  options: ClaimOptions,
  exceptIds: readonly string[],
  notEmpty: ((queues: readonly string[]) => readonly string[]) | null,
): Promise<GatedClaim<Fetch>> {
  const { services, nextKeys, defaultLockDurationMs, maxBodyBytes } = options;
  const gateIdOf = (key: string): string | undefined => gateOf(live.get(key))?.id;
  const serviceIds = new Set<string>();
  for (const queues of services.isInUse ? new Set(fetches.map((fetch) => fetch.queues)) : []) {
    for (const key of notEmpty?.(queues) ?? queues) {
      const id = gateIdOf(key);
      if (id !== undefined && (notEmpty === null || !services.isClosed(key))) serviceIds.add(id);
    }
  }
  const request = { exceptIds, defaultLockDurationMs, maxBodyBytes };
  return claimThrough(
    options,
    fetches,
    [...serviceIds],
    (passing, roomOf = ({ maxTasks }) => maxTasks, allowed) => {
      const countOf = (id: string | undefined): number =>
        id === undefined ? Infinity : (allowed?.get(id) ?? 0);
      const queriedQueuesOf = (queues: readonly string[]): readonly string[] => {
        const candidates = notEmpty?.(queues) ?? queues;
        return services.isInUse ? candidates.filter((key) => countOf(gateIdOf(key)) > 0) : candidates;
      };
      // Each slot costs a token, so a fetch gets no more of them than its gates can fill.
      const maxTasksOf = (fetch: Fetch): number =>
        Math.min(
          roomOf(fetch),
          fetch.queues.reduce((sum, key) => sum + countOf(gateIdOf(key)), 0),
        );
      const limitOf = (queue: Queue): QueueLimit | null => {
        const id = gateOf(queue)?.id;
        if (queue.endpoints[0]?.isFair !== true)
          return id === undefined ? null : { group: id, count: countOf(id), nextKey: null };
        const perKey = keyLimitOf(queue);
        return {
          group: id ?? queue.key,
          count: Math.min(countOf(id), MAX_FAIR_TASKS),
          nextKey: nextKeys.get(queue.key) ?? '',
          ...(perKey && { perKey }),
        };
      };
      return planClaim(
        passing,
        live,
        request,
        queriedQueuesOf,
        allowed === undefined ? roomOf : maxTasksOf,
        limitOf,
      );
    },
  );
}

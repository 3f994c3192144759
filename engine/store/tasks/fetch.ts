/**
 * Claims tasks for many waiting fetches in one statement, and finds out when a queue will next have a task.
 *
 * F1 A task goes to at most one slot, and a slot gets at most one task. Each task is offered to one group of fetches, and its
 *    rank in that group is the slot's position.
 * F2 Only picked tasks are locked. Candidates are read without locks. The picked ones are locked by `ctid` with SKIP LOCKED and
 *    checked again, so a task that another replica took meanwhile is skipped and reported as contended.
 * F3 A task is fetchable if it is open, not held, visible and before any deadline, by the database's clock. A task with an
 *    expired lock is not fetchable until that attempt has been ended.
 * F4 The bodies of one claim are bounded: no task is picked once those before it exceed `maxBodyBytes`.
 * F5 The result counts each queue's candidates that were not picked, so no fetchable task is forgotten.
 * F6 A claim ends no attempt. The loop for lost locks does that.
 * F7 A lock ends when `lockEnd` says, and a new one begins without a progress note.
 * F8 The usual claim has a cheaper statement, with the same result as the full one.
 * F9 The queues of one limit get no more tasks together than it allows. Fairness keys take turns (`fair-claim.ts`).
 *
 * Within a group, tasks are ordered by priority, then in turn across deployments, and then oldest first.
 */
import type { Sent, SentContent } from '../../ports/transport.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { opening, withoutDamaged } from '../encryption/open-rows.ts';
import { withClaimedBodies } from './bodies.ts';
import {
  CLAIM,
  CLAIM_FROM_POSITIONS,
  CLAIM_IN_FULL,
  CLAIM_WITHIN_KEY_LIMITS,
  CLAIM_WITHIN_LIMITS,
  FAIR_CLAIM,
  FAIR_CLAIM_FROM_POSITIONS,
  givenLevels,
  isQueuedOn,
  LATENESS_OF_LEVELS,
  LEVELS,
  maxLevels,
} from './claim.ts';
import type { ScopedKeyLimit } from './key-limits.ts';
import type { StoredPolicy } from './settle.ts';

export interface LivePair {
  readonly channel: string;
  readonly deploymentId: string;
}

/** A channel of a live deployment. Pairs with the same `queue` are shared out and counted together. */
export interface QueuePair extends LivePair {
  readonly queue: string;
}

/** Limits the tasks that a claim takes from a queue. All channels and deployments of the queue have the same limit. */
export interface QueueLimit {
  /** Queues with the same group share one limit on their number of tasks. */
  readonly group: string;
  /** The most tasks that the claim may take, or Infinity if there is no limit. */
  readonly count: number;
  /** This is the fairness key whose turn is next, or any string before it. It is null if the queue has no keys. */
  readonly nextKey: string | null;
  /** The limits for each concurrency key. The claim's transaction must lock the service's gate, and call `debitKeys`. */
  readonly perKey?: ScopedKeyLimit;
}

export interface FetchPair extends QueuePair {
  /** The limit is absent if the queue has neither a gate nor fairness keys. */
  readonly limit?: QueueLimit;
  /** The most tasks that the claim could use from this channel and deployment. */
  readonly wanted: number;
}

/** A fetch can set these terms for one channel, beside its terms for all of them. */
export interface ChannelTerms {
  /** If this is null, the lock duration of the whole fetch applies. */
  readonly lockDurationMs: number | null;
  /** If this is null, the channel may fill all slots of the group. */
  readonly maxTasks: number | null;
}

/**
 * The share of a queue that one group of fetches gets. If `shareCount` groups want the same queue, they get its tasks in turn,
 * and `shareIndex` is this group's position among them.
 */
export interface FetchShare {
  readonly queue: string;
  readonly group: number;
  readonly shareIndex: number;
  readonly shareCount: number;
  readonly terms?: ChannelTerms;
}

/** A fetch's room for one task. The slots of a group of fetches are numbered from 1 without gaps. */
export interface FetchSlot {
  readonly group: number;
  readonly position: number;
  readonly workerId: string;
  readonly tokenHash: Uint8Array;
  /** If this is null, the task's own policy counts, or else `defaultLockDurationMs`. */
  readonly lockDurationMs: number | null;
}

export interface FetchRequest {
  readonly pairs: readonly FetchPair[];
  readonly shares: readonly FetchShare[];
  readonly slots: readonly FetchSlot[];
  /** The claim skips these tasks, because an earlier round found them locked. */
  readonly exceptIds: readonly string[];
  readonly maxBodyBytes: number;
  readonly defaultLockDurationMs: number;
  /** The ids of the watches that are up to date, by queue (`key-watches.ts`). */
  readonly watchIds?: ReadonlyMap<string, string>;
}

/** A task with everything that its worker is told. */
export interface FetchedTask extends Sent, SentContent {
  readonly group: number;
  readonly position: number;
  /** The number of the attempt that this lock begins, counted from 1. */
  readonly generation: number;
  readonly retries: number;
  readonly priority: number;
  readonly lockExpiresAt: Date;
  /** The lock lasts this long by the database's clock. */
  readonly lockMs: number;
  readonly createdAt: Date;
  readonly deadline: Date | null;
  readonly policy: StoredPolicy;
  /** This many locks in a row have expired before this one. */
  readonly lostLocks: number;
}

/** The row of a claimed task, whose body may lack its large values. */
export type ClaimedRow = Omit<FetchedTask, 'body'> & { readonly body: Uint8Array };

export interface FetchResult {
  readonly tasks: readonly FetchedTask[];
  /** The tasks that were picked but not granted, usually because another transaction had locked or taken them. */
  readonly contendedIds: readonly string[];
  /** The queues that still have fetchable tasks. Each count is a lower bound, and not the size of the backlog. */
  readonly leftover: ReadonlyMap<string, number>;
  /** The fairness key whose turn is next, for each fair queue that has tasks left. */
  readonly nextKeys?: ReadonlyMap<string, string>;
  /** How many concurrency keys without room the claim has passed over, by queue. */
  readonly blockedKeyCounts?: ReadonlyMap<string, number>;
}

/** A full pass reports this about one priority of a queue. Each time says how long the first such task had been fetchable. */
export interface LevelLateness extends LivePair {
  readonly priority: number;
  readonly lateMs: number;
  /** This concerns the tasks without a fairness key. */
  readonly unkeyedLateMs: number;
  /** The times of the fairness keys, or null if there are too many keys. */
  readonly keys: Readonly<Record<string, number>> | null;
}

/** A scan of this priority leaves out the tasks that have been fetchable for longer than `passMs` and their own time together. */
export interface LevelStart extends Omit<LevelLateness, 'unkeyedLateMs'> {
  /** The full pass began this long ago. */
  readonly passMs: number;
}

/** The usual claim of tasks. `CLAIM` in `claim.ts` explains its query plan. */
export const FETCH_AND_LOCK: Statement = { name: 'fetch_and_lock', text: CLAIM };

/** This statement is for claims in which groups share a queue or have terms for one. */
export const FETCH_AND_LOCK_IN_FULL: Statement = { name: 'fetch_and_lock_in_full', text: CLAIM_IN_FULL };

/** This statement is for claims in which a gate limits the number of tasks. */
export const FETCH_AND_LOCK_WITHIN_LIMITS: Statement = {
  name: 'fetch_and_lock_within_limits',
  text: CLAIM_WITHIN_LIMITS,
};

/** This statement is for claims that have a queue with fairness keys. */
export const FETCH_AND_LOCK_FAIRLY: Statement = { name: 'fetch_and_lock_fairly', text: FAIR_CLAIM };

/** This statement is for claims that have a queue with concurrency keys. */
export const FETCH_AND_LOCK_BY_KEY: Statement = {
  name: 'fetch_and_lock_by_key',
  text: CLAIM_WITHIN_KEY_LIMITS,
};

/** This statement is for claims without keys, while a held snapshot keeps many dead tasks. */
export const FETCH_AND_LOCK_FROM_POSITIONS: Statement = {
  name: 'fetch_and_lock_from_positions',
  text: CLAIM_FROM_POSITIONS,
};

/** This statement is for claims with keys, while a held snapshot keeps many dead tasks. */
export const FETCH_AND_LOCK_FAIRLY_FROM_POSITIONS: Statement = {
  name: 'fetch_and_lock_fairly_from_positions',
  text: FAIR_CLAIM_FROM_POSITIONS,
};

const openTasks = opening<ClaimedRow>((task) => task.id, ['body'], ['headers']);

type FetchRow =
  | ClaimedRow
  | {
      readonly id: null;
      readonly contendedId: string | null;
      /** Identifies the queue that has tasks left, by the index of its first entry in the request's `pairs`. */
      readonly leftoverQueue: number;
      readonly leftoverCount: number;
      readonly nextKey?: string | null;
      /** A row with this count says nothing else about its queue. */
      readonly blockedKeyCount?: number | null;
    };

/**
 * Claims tasks for all slots at once. They are returned in no order, and `group` and `position` identify each task's slot.
 * @param starts if given, the claim reads only these levels
 */
export async function fetchAndLock(
  connection: Connection,
  request: FetchRequest,
  starts: readonly LevelStart[] | null = null,
): Promise<FetchResult> {
  const { pairs, shares, slots } = request;
  const numbers = queueNumbers(pairs);
  const [statement, moreValues] = statementFor(request, starts);
  const rows = await connection.run<FetchRow>(statement, [
    request.exceptIds,
    request.maxBodyBytes,
    request.defaultLockDurationMs,
    pairs.map((pair) => pair.channel),
    pairs.map((pair) => pair.deploymentId),
    pairs.map((pair) => pair.wanted),
    slots.map((slot) => slot.group),
    slots.map((slot) => slot.position),
    slots.map((slot) => slot.workerId),
    slots.map((slot) => slot.tokenHash),
    slots.map((slot) => slot.lockDurationMs),
    shares.map((share) => numbers.get(share.queue)),
    shares.map((share) => share.group),
    pairs.map((pair) => numbers.get(pair.queue)),
    ...moreValues,
  ]);
  const tasks: ClaimedRow[] = [];
  const contendedIds: string[] = [];
  const leftover = new Map<string, number>();
  const keys = isFair(request)
    ? { nextKeys: new Map<string, string>(), blockedKeyCounts: new Map<string, number>() }
    : null;
  for (const row of rows) {
    if (row.id !== null) {
      tasks.push(row);
    } else if (row.contendedId !== null) {
      contendedIds.push(row.contendedId);
    } else {
      const queue = pairs[row.leftoverQueue]?.queue ?? '';
      if (typeof row.blockedKeyCount === 'number') keys?.blockedKeyCounts.set(queue, row.blockedKeyCount);
      else leftover.set(queue, row.leftoverCount);
      if (typeof row.nextKey === 'string') keys?.nextKeys.set(queue, row.nextKey);
    }
  }
  const result = { tasks: await openFetched(connection, tasks), contendedIds, leftover };
  return keys === null ? result : { ...keys, ...result };
}

export function openFetched(
  connection: Connection,
  tasks: readonly ClaimedRow[],
): Promise<readonly FetchedTask[]> {
  return withClaimedBodies(connection, withoutDamaged(openTasks, connection.cipher, tasks));
}

/** Returns whether a queue of the claim has fairness keys. */
export function isFair({ pairs }: FetchRequest): boolean {
  return pairs.some(({ limit }) => typeof limit?.nextKey === 'string');
}

/** The cheapest statement that can do the claim, and the values that it takes beyond those of the usual one. */
function statementFor(
  request: FetchRequest,
  starts: readonly LevelStart[] | null,
): readonly [Statement, readonly unknown[]] {
  const { pairs, shares, slots } = request;
  if (isFair(request)) {
    const values = [...limitValues(request), pairs.map(({ limit }) => limit?.nextKey ?? '')];
    if (starts === null && pairs.every(({ limit }) => limit?.perKey === undefined))
      return [FETCH_AND_LOCK_FAIRLY, values];
    for (const field of ['scope', 'maxConcurrent', 'perMinute'] as const)
      values.push(pairs.map(({ limit }) => limit?.perKey?.[field] ?? null));
    if (starts === null)
      return [
        FETCH_AND_LOCK_BY_KEY,
        [...values, pairs.map(({ queue }) => request.watchIds?.get(queue) ?? null)],
      ];
    return [FETCH_AND_LOCK_FAIRLY_FROM_POSITIONS, [...values, JSON.stringify(starts)]];
  }
  if (starts !== null)
    return [FETCH_AND_LOCK_FROM_POSITIONS, [...limitValues(request), JSON.stringify(starts)]];
  // A claim with no more slots than a gate allows cannot exceed it.
  if (pairs.some(({ limit }) => limit !== undefined && limit.count < slots.length))
    return [FETCH_AND_LOCK_WITHIN_LIMITS, limitValues(request)];
  const isUsual = shares.every(({ terms, shareCount }) => terms === undefined && shareCount === 1);
  return isUsual ? [FETCH_AND_LOCK, []] : [FETCH_AND_LOCK_IN_FULL, furtherValues(request)];
}

function limitValues(request: FetchRequest): unknown[] {
  const { pairs } = request;
  const groups = [...new Set(pairs.map(({ limit }) => limit?.group))];
  return [
    ...furtherValues(request),
    pairs.map(({ limit }) => groups.indexOf(limit?.group)),
    pairs.map(({ limit }) => (limit === undefined || limit.count === Infinity ? null : limit.count)),
  ];
}

/** Numbers the queues for the SQL statement. A queue's number is the index of its first entry in `pairs`. */
function queueNumbers(pairs: readonly QueuePair[]): ReadonlyMap<string, number> {
  const numbers = new Map<string, number>();
  pairs.forEach(({ queue }, index) => {
    if (!numbers.has(queue)) numbers.set(queue, index);
  });
  return numbers;
}

function furtherValues({ shares }: FetchRequest): readonly unknown[] {
  return [
    shares.map((share) => share.shareIndex),
    shares.map((share) => share.shareCount),
    shares.map(({ terms }) => terms?.lockDurationMs ?? null),
    shares.map(({ terms }) => terms?.maxTasks ?? null),
  ];
}

/** Builds the query for when a priority level next has a fetchable task. It ignores tasks whose deadline comes first. */
const nextTask = (priorities: string, order: string): string => `
    SELECT ${order}
    FROM external_task AS t
    WHERE ${isQueuedOn('level')}
      AND t.priority ${priorities} level.priority
      AND (t.deadline IS NULL OR t.deadline > GREATEST(t.visible_at, now()))`;

const QUEUE_PAIRS = `
pair (channel, deployment_id, queue, wanted) AS (
  SELECT p.channel, p.deployment_id, p.queue, 1
  FROM unnest((SELECT $1::text[]), (SELECT $2::text[]), (SELECT $3::integer[])) AS p (channel, deployment_id, queue)
)`;

const DELAYS = `
SELECT n.queue, GREATEST(EXTRACT(EPOCH FROM min(n.visible_at) - now()) * 1000, 0)::double precision AS "delayMs"
FROM next AS n
WHERE n.visible_at IS NOT NULL
GROUP BY n.queue`;

/** Uses `external_task_fetch`. */
export const NEXT_VISIBLE_AT: Statement = {
  name: 'next_visible_at',
  text: `
WITH RECURSIVE${QUEUE_PAIRS},${LEVELS},
next (queue, visible_at) AS (
  SELECT level.queue, ready.visible_at
  FROM level
  CROSS JOIN LATERAL (${nextTask('=', 't.visible_at')}
    ORDER BY t.visible_at
    LIMIT 1
  ) AS ready
  WHERE level.depth < ${maxLevels}
  UNION ALL
  SELECT level.queue, ready.visible_at
  FROM level
  CROSS JOIN LATERAL (${nextTask('<=', 'min(t.visible_at) AS visible_at')}
  ) AS ready
  WHERE level.depth = ${maxLevels}
)${DELAYS}`,
};

/** Uses `external_task_fetch`. Dead tasks lie ahead too, at the ends of their locks, so it looks only two seconds ahead. */
export const NEXT_VISIBLE_FROM_POSITIONS: Statement = {
  name: 'next_visible_from_positions',
  text: `
WITH${QUEUE_PAIRS},${givenLevels('$4')},
next (queue, visible_at) AS (
  SELECT level.queue, ready.visible_at
  FROM level
  CROSS JOIN LATERAL (${nextTask('=', 't.visible_at')}
      AND t.visible_at BETWEEN level.since AND now() + interval '2 seconds'
    ORDER BY t.visible_at
    LIMIT 1
  ) AS ready
)${DELAYS}`,
};

/**
 * Returns for each queue the milliseconds until it has a task to fetch, by the database's clock, or 0 if it has one now. Queues that will have
 * none are absent.
 */
export async function nextVisibleAt(
  connection: Connection,
  pairs: readonly QueuePair[],
  starts: readonly LevelStart[] | null = null,
): Promise<Map<string, number>> {
  const numbers = queueNumbers(pairs);
  const values = [...pairValues(pairs), pairs.map((pair) => numbers.get(pair.queue))];
  const rows = await connection.run<{ readonly queue: number; readonly delayMs: number }>(
    starts === null ? NEXT_VISIBLE_AT : NEXT_VISIBLE_FROM_POSITIONS,
    starts === null ? values : [...values, JSON.stringify(starts)],
  );
  return new Map(rows.map((row) => [pairs[row.queue]?.queue ?? '', row.delayMs]));
}

function pairValues(pairs: readonly LivePair[]): unknown[] {
  return [pairs.map((pair) => pair.channel), pairs.map((pair) => pair.deploymentId)];
}

/** Uses `external_task_fetch` and `external_task_keyed`. This is the full pass, which steps over all dead tasks. */
export const READ_LEVELS: Statement = {
  name: 'read_levels',
  text: `
WITH RECURSIVE${QUEUE_PAIRS},${LEVELS}${LATENESS_OF_LEVELS}`,
};

/** Lists the priorities that the queues have tasks of. */
export const readLevels = returningRows<LevelLateness, [pairs: readonly LivePair[]]>(READ_LEVELS, {
  bind: (pairs) => [...pairValues(pairs), []],
});

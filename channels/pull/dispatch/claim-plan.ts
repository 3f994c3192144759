/**
 * Combines concurrent fetches into one claim, and assigns each claimed task to a fetch.
 *
 * Fetches with the same queues and options form a group. The group's tasks are dealt round-robin, oldest fetch first,
 * up to each fetch's `maxTasks`: the first task goes to the fetch that has waited longest, the second to the next.
 */
import { drawRandom } from '../../../base/random-bytes.ts';
import { sha256 } from '../../../base/sha256.ts';
import type {
  FetchedTask,
  FetchPair,
  FetchRequest,
  FetchShare,
  FetchSlot,
  QueueLimit,
} from '../../../engine/store/tasks/fetch.ts';
import type { TaskRecord } from '../../../engine/store/tasks/settle.ts';
import { termsOf } from '../../../engine/store/tasks/stored-terms.ts';
import type { TermsByChannel } from './channel-terms.ts';
import type { LiveQueues } from './live-queues.ts';
import type { Queue } from './queue.ts';
import type { WaitingFetch } from './waiting-fetches.ts';

/** The most tasks in one claim. The highest `maxTasks` that an operator can allow fits; more would hold rows longer. */
const MAX_SLOTS = 1_000;

/**
 * The bodies of one claim, in bytes, beyond which no further task is taken. A guess: it bounds the memory
 * of a claim when tasks are as large as the payload cap (10 MB by default).
 */
export const MAX_BODY_BYTES = 32 * 1024 * 1024;

const TOKEN_BYTES = 32;

/** A task on its way to its worker. */
export interface LockedTask extends Omit<FetchedTask, 'group' | 'position'> {
  readonly terms: TaskRecord['terms'];
  /** The secret proof of this lock. Never logged; the database has its hash only. */
  readonly lockToken: string;
  readonly tokenHash: Uint8Array;
  /** The task's place in its chain (`chains.ts`), or 0 if it was handed out in its turn. */
  readonly chainLength: number;
  /** The task's call keeps its result. `handOut` sets this. */
  needsResult: boolean;
}

export interface SlotOwner<Fetch> {
  readonly fetch: Fetch;
  readonly token: string;
  readonly tokenHash: Uint8Array;
}

type OfLock = 'generation' | 'lockExpiresAt' | 'lockMs' | 'createdAt' | 'deadline' | 'lostLocks';

/** Copies the row field by field. A spread would cost more, and would include fields that workers must not see. */
export function lockedTask(
  row: Omit<FetchedTask, OfLock | 'group' | 'position'>,
  lock: Pick<FetchedTask, OfLock>,
  { token, tokenHash }: SlotOwner<unknown>,
  chainLength = 0,
): LockedTask {
  return {
    id: row.id,
    channel: row.channel,
    tenant: row.tenant,
    module: row.module,
    version: row.version,
    deploymentId: row.deploymentId,
    processId: row.processId,
    elementId: row.elementId,
    instanceId: row.instanceId,
    idempotencyKey: row.idempotencyKey,
    headers: row.headers,
    contentType: row.contentType,
    body: row.body,
    bodyValues: row.bodyValues,
    retries: row.retries,
    priority: row.priority,
    generation: lock.generation,
    lockExpiresAt: lock.lockExpiresAt,
    lockMs: lock.lockMs,
    createdAt: lock.createdAt,
    deadline: lock.deadline,
    terms: termsOf(row.policy),
    policy: row.policy,
    lostLocks: lock.lostLocks,
    lockToken: token,
    tokenHash,
    chainLength,
    needsResult: false,
  };
}

/** Returns the database's time at which the task was locked. */
export function lockedAtMsOf({ lockExpiresAt, lockMs }: LockedTask): number {
  return Math.round(lockExpiresAt.getTime() - lockMs);
}

/** Returns the time at which the call's timeout stops the worker, or null if it does not. */
export function workerDeadlineOf({ policy, deadline }: LockedTask): Date | null {
  return policy.outlastsDeadline === true ? null : deadline;
}

/** Returns the time at which the attempt ends even if its lock is extended, or null if there is no such limit. */
export function attemptDeadlineOf(task: LockedTask): Date | null {
  const deadline = workerDeadlineOf(task);
  const { timeoutMs } = task.terms;
  if (timeoutMs === null) return deadline;
  const timesOutAtMs = lockedAtMsOf(task) + timeoutMs;
  return new Date(Math.min(timesOutAtMs, deadline?.getTime() ?? Infinity));
}

export interface ClaimPlan<Fetch> {
  readonly request: FetchRequest;
  /** The owner of each slot, as `owners[group][position - 1]`. */
  readonly owners: readonly (readonly SlotOwner<Fetch>[])[];
}

/** Generates a lock token, the secret with which a worker proves that it holds a lock. */
export function newToken(): string {
  return drawRandom(TOKEN_BYTES).toString('base64url');
}

/** SHA-256 of the token's text, as the engine compares it. */
export function hashToken(token: string): Buffer {
  return sha256(token);
}

/**
 * Plans one claim for several fetches. Returns null if there is no live queue to query.
 * @param fetches oldest first
 * @param queriedQueuesOf selects the queues of a fetch that the claim queries
 * @param maxTasksOf how many tasks a fetch may get, where a gate allows fewer than it asked for
 * @param limitOf returns null if the queue has neither a gate nor fairness keys
 */
export function planClaim<Fetch extends WaitingFetch>(
  fetches: readonly Fetch[],
  live: LiveQueues,
  options: Pick<FetchRequest, 'exceptIds' | 'defaultLockDurationMs' | 'maxBodyBytes'>,
  queriedQueuesOf: (queues: readonly string[]) => readonly string[] = (queues) => queues,
  maxTasksOf: (fetch: Fetch) => number = ({ maxTasks }) => maxTasks,
  limitOf: (queue: Queue) => QueueLimit | null = () => null,
): ClaimPlan<Fetch> | null {
  const groups = groupFetches(fetches, (keys) => queriedQueuesOf(keys).flatMap((key) => live.get(key) ?? []));
  if (groups.length === 0) {
    return null;
  }
  const owners = dealSlots(fetches, groups, maxTasksOf);
  const slots: FetchSlot[] = owners.flatMap((groupOwners, group) =>
    groupOwners.map(({ fetch, tokenHash }, index) => ({
      group,
      position: index + 1,
      workerId: fetch.workerId,
      tokenHash,
      lockDurationMs: fetch.lockDurationMs,
    })),
  );
  const shares: FetchShare[] = [];
  const pairs: FetchPair[] = [];
  for (const { queue, sharing } of groupsByQueue(groups)) {
    const { key, channel, endpoints } = queue;
    let wanted = 0;
    sharing.forEach((group, shareIndex) => {
      const room = owners[group]?.length ?? 0;
      const terms = groups[group]?.terms?.get(channel);
      const share = { queue: key, group, shareIndex, shareCount: sharing.length };
      shares.push(terms === undefined ? share : { terms, ...share });
      wanted += Math.min(room, terms?.maxTasks ?? room);
    });
    const limit = limitOf(queue);
    for (const { deploymentId } of endpoints) {
      const pair = { queue: key, channel, deploymentId, wanted: Math.min(wanted, limit?.count ?? wanted) };
      pairs.push(limit === null ? pair : { limit, ...pair });
    }
  }
  return { request: { pairs, shares, slots, ...options }, owners };
}

/** Pairs each claimed task with the fetch whose slot it took. */
export function shareOut<Fetch extends WaitingFetch>(
  plan: ClaimPlan<Fetch>,
  tasks: readonly FetchedTask[],
): Map<Fetch, LockedTask[]> {
  const shared = new Map<Fetch, LockedTask[]>();
  const inOrder = [...tasks].sort((left, right) => left.position - right.position);
  for (const task of inOrder) {
    const owner = plan.owners[task.group]?.[task.position - 1];
    if (owner === undefined) {
      throw new Error(
        `a claim answered slot ${task.position} of group ${task.group}, which was not asked for`,
      );
    }
    const locked = lockedTask(task, task, owner);
    const mine = shared.get(owner.fetch);
    if (mine === undefined) {
      shared.set(owner.fetch, [locked]);
    } else {
      mine.push(locked);
    }
  }
  return shared;
}

interface Group {
  readonly key: string;
  readonly queues: readonly Queue[];
  readonly terms: TermsByChannel | undefined;
}

function groupFetches(
  fetches: readonly WaitingFetch[],
  queriedQueuesOf: (keys: readonly string[]) => readonly Queue[],
): Group[] {
  const groups = new Map<string, Group>();
  for (const { groupKey, queues, terms } of fetches) {
    if (groups.has(groupKey)) {
      continue;
    }
    const known = queriedQueuesOf(queues);
    if (known.length > 0) {
      groups.set(groupKey, { key: groupKey, queues: known, terms });
    }
  }
  return [...groups.values()];
}

function dealSlots<Fetch extends WaitingFetch>(
  fetches: readonly Fetch[],
  groups: readonly Group[],
  maxTasksOf: (fetch: Fetch) => number,
): SlotOwner<Fetch>[][] {
  const groupOf = new Map(groups.map((group, index) => [group.key, index]));
  const owners: SlotOwner<Fetch>[][] = groups.map(() => []);
  let wanting = fetches.filter((fetch) => groupOf.has(fetch.groupKey));
  let slotCount = 0;
  for (let round = 1; wanting.length > 0 && slotCount < MAX_SLOTS; round += 1) {
    for (const fetch of wanting.slice(0, MAX_SLOTS - slotCount)) {
      const token = newToken();
      owners[groupOf.get(fetch.groupKey) ?? 0]?.push({ fetch, token, tokenHash: hashToken(token) });
      slotCount += 1;
    }
    wanting = wanting.filter((fetch) => maxTasksOf(fetch) > round);
  }
  return owners;
}

/** Lists each queue with the indexes of the groups that want its tasks. */
function groupsByQueue(groups: readonly Group[]): Iterable<{ queue: Queue; sharing: number[] }> {
  const byKey = new Map<string, { queue: Queue; sharing: number[] }>();
  groups.forEach(({ queues }, group) => {
    for (const queue of queues) {
      if (byKey.get(queue.key)?.sharing.push(group) === undefined)
        byKey.set(queue.key, { queue, sharing: [group] });
    }
  });
  return byKey.values();
}

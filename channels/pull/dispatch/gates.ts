/**
 * A gate limits how many tasks a claim may hand out, exactly and across replicas. A claim that meets no gate is one
 * statement. Any other is a transaction: each gate locks its rows and counts, and then the same statement runs.
 *
 * - A gate knows from memory which fetches it concerns.
 * - Tasks are handed to their fetches only after the commit.
 * - A hand-off passes no gate, so it never serves a fetch that a gate concerns.
 * - The gates of services (`service-gates.ts`) limit queues instead of fetches. They share the transaction.
 * - A channel with a concurrency key always passes its service's gate. The claim itself keeps each key within its limits.
 */
import type { Connection, Database } from '../../../engine/store/driver/database.ts';
import type { FetchedTask, FetchResult } from '../../../engine/store/tasks/fetch.ts';
import { debitKeys, type KeyDebit } from '../../../engine/store/tasks/key-limits.ts';
import type { ClaimPlan } from './claim-plan.ts';
import type { QueueScans } from './queue-scans.ts';
import type { ServiceGates, ServicePassage } from './service-gates.ts';
import type { WaitingFetch } from './waiting-fetches.ts';

export interface Gate {
  concerns(fetch: WaitingFetch): boolean;
  /**
   * Locks the gate's rows without waiting, and counts in a later statement.
   * @param fetches the fetches that the gate applies to, oldest first
   */
  enter(transaction: Connection, fetches: readonly WaitingFetch[]): Promise<Passage>;
}

/** Describes how much one gate allows in one claim. */
export interface Passage {
  /** The most tasks that a fetch may get, or why it gets none. A fetch that is absent is not limited. */
  readonly allowed: ReadonlyMap<WaitingFetch, number | Stop>;
}

export type Stop =
  /** The fetch tries again after `forMs`, or when `TaskDispatcher.reopen(key)` is called. */
  | { readonly kind: 'closed'; readonly key: string; readonly forMs: number }
  | { readonly kind: 'refused'; readonly error: Error };

export interface GatedClaim<Fetch> {
  /** The claim is null if it had no task to ask for. */
  readonly claim: { readonly plan: ClaimPlan<Fetch>; readonly result: FetchResult } | null;
  readonly stopped: ReadonlyMap<Fetch, Stop>;
}

/** Plans the claim within the gates' limits: `maxTasksOf` for each fetch (at least 1), and `allowed` for each gate id. */
type Planner<Fetch> = (
  fetches: readonly Fetch[],
  maxTasksOf?: (fetch: Fetch) => number,
  allowed?: ServicePassage['allowed'],
) => ClaimPlan<Fetch> | null;

const NOBODY: ReadonlyMap<never, never> = new Map<never, never>();

export async function claimThrough<Fetch extends WaitingFetch>(
  {
    database,
    gates,
    services,
    scans,
  }: { database: Database; gates: readonly Gate[]; services: ServiceGates; scans: QueueScans },
  fetches: readonly Fetch[],
  serviceIds: readonly string[],
  planFor: Planner<Fetch>,
): Promise<GatedClaim<Fetch>> {
  const met = gates.filter((gate) => fetches.some((fetch) => gate.concerns(fetch)));
  if (met.length + serviceIds.length === 0)
    return { claim: await run(scans, database, planFor(fetches)), stopped: NOBODY };
  const wantedCount = fetches.reduce((sum, { maxTasks }) => sum + maxTasks, 0);
  return database.transaction(async (transaction) => {
    const enter = (gate: Gate): Promise<Passage> =>
      gate.enter(
        transaction,
        fetches.filter((fetch) => gate.concerns(fetch)),
      );
    const [passages, passage] = await Promise.all([
      Promise.all(met.map(enter)),
      serviceIds.length === 0 ? null : services.enter(transaction, serviceIds, wantedCount),
    ]);
    const room = new Map(fetches.map((fetch) => [fetch, fetch.maxTasks]));
    const stopped = new Map<Fetch, Stop>();
    for (const fetch of fetches) {
      for (const { allowed } of passages) {
        const allowance = allowed.get(fetch) ?? Infinity;
        if (typeof allowance === 'number') room.set(fetch, Math.min(room.get(fetch) ?? 0, allowance));
        else stopped.set(fetch, allowance);
      }
    }
    const passing = fetches.filter((fetch) => !stopped.has(fetch));
    const claim = await run(
      scans,
      transaction,
      planFor(passing, (fetch) => room.get(fetch) ?? 0, passage?.allowed),
    );
    const debited = passage?.debit((id) => (claim === null ? [] : tasksOfGate(claim, id)));
    const debits = claim === null ? [] : keyDebitsOf(claim);
    const keysDebited = debits.length === 0 ? null : debitKeys(transaction, debits);
    transaction.commitBehind();
    await Promise.all([debited, keysDebited]);
    return { claim, stopped };
  });
}

function tasksOfGate(
  { plan, result }: NonNullable<GatedClaim<unknown>['claim']>,
  id: string,
): readonly FetchedTask[] {
  const pairs = plan.request.pairs.filter(({ limit }) => limit?.group === id);
  return result.tasks.filter((task) =>
    pairs.some(({ channel, deploymentId }) => channel === task.channel && deploymentId === task.deploymentId),
  );
}

function keyDebitsOf({ plan, result }: NonNullable<GatedClaim<unknown>['claim']>): readonly KeyDebit[] {
  const pairs = plan.request.pairs.filter(({ limit }) => limit?.perKey !== undefined);
  if (pairs.length === 0) return [];
  return result.tasks.flatMap(({ id: taskId, channel, deploymentId, policy: { fairnessKey: key } }) => {
    const limit = pairs.find((pair) => pair.channel === channel && pair.deploymentId === deploymentId)?.limit;
    return limit?.perKey === undefined || key === undefined ? [] : { taskId, key, limit: limit.perKey };
  });
}

async function run<Fetch>(
  scans: QueueScans,
  connection: Connection,
  plan: ClaimPlan<Fetch> | null,
): Promise<GatedClaim<Fetch>['claim']> {
  return plan === null ? null : { plan, result: await scans.claim(connection, plan.request) };
}

/** Counts the tasks that workers could hold now, by the same rules as a claim. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { allowanceOfSecond, type Allowance } from '../../../engine/gates/allowance.ts';
import type { ChannelEndpoint } from '../../../engine/ports/transport.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { readGates } from '../../../engine/store/services/gates.ts';
import { countWithinKeyLimits, type BacklogRow } from '../../../engine/store/tasks/backlog.ts';
import type { LivePair } from '../../../engine/store/tasks/fetch.ts';
import { LiveQueues } from '../dispatch/live-queues.ts';
import { gateOf, keyLimitOf, type Queue } from '../dispatch/queue.ts';

export interface ModuleChannel {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
}

interface Demand {
  readonly queue: Queue;
  readonly locked: number;
  /** This leaves out the tasks whose concurrency keys have no room. */
  readonly ready: number;
}

/** These queues share the limits of a service. The allowance is undefined for the queues that have none. */
export interface ServiceDemand {
  readonly allowance: Allowance | undefined;
  readonly demands: readonly Demand[];
}

export async function readServiceDemands(
  database: Database,
  endpoints: readonly ChannelEndpoint[],
  rows: readonly BacklogRow[],
): Promise<readonly ServiceDemand[]> {
  const live = new LiveQueues();
  live.bind(endpoints, true);
  const rowsByQueue = new Map<Queue, BacklogRow[]>();
  for (const row of rows) {
    const queue = live.ofTask(row.channel, row.deploymentId);
    if (queue !== undefined) getOrAdd(rowsByQueue, queue, () => []).push(row);
  }
  const byGate = new Map<string | undefined, Demand[]>();
  for (const [queue, own] of rowsByQueue)
    getOrAdd(byGate, gateOf(queue)?.id, () => []).push(await demandOf(database, queue, own));
  const gateIds = [...byGate.keys()].filter((id) => id !== undefined);
  const pairsOf = (id: string): readonly LivePair[] =>
    live.pairsOf(byGate.get(id)?.map(({ queue }) => queue.key) ?? []);
  const states = gateIds.length === 0 ? [] : await readGates(database, gateIds, pairsOf);
  const allowances = new Map(states.map((state) => [state.id, allowanceOfSecond(state)]));
  return [...byGate].map(([id = '', demands]) => ({ allowance: allowances.get(id), demands }));
}

async function demandOf(database: Database, queue: Queue, rows: readonly BacklogRow[]): Promise<Demand> {
  const demand = { queue, locked: sum(rows, 'locked'), ready: sum(rows, 'ready') };
  const limit = keyLimitOf(queue);
  if (limit === undefined || demand.ready === 0) return demand;
  const ids = rows.map(({ deploymentId }) => deploymentId);
  const { count } = await countWithinKeyLimits(
    database,
    queue.channel,
    ids,
    limit.scope,
    limit.maxConcurrent,
    limit.perMinute,
  );
  return { ...demand, ready: count };
}

/** A service's limit counts once, however many of the channels share it. */
export function countRunnable(
  services: readonly ServiceDemand[],
  channels: readonly ModuleChannel[],
): number {
  const wanted = new Set(channels.map(keyOf));
  const isWanted = ({ queue: { channel, endpoints } }: Demand): boolean =>
    endpoints.some(({ tenant, module }) => wanted.has(keyOf({ tenant, module, channel })));
  let count = 0;
  for (const { allowance, demands } of services) {
    const own = demands.filter(isWanted);
    const locked = sum(own, 'locked');
    const isUsedUp = allowance?.status === 'at-capacity' || allowance?.status === 'rate-limited';
    // Without a worker of its own, a channel would never get its share of a limit that other channels use up, over HTTP too.
    const isShared = own.length < demands.length || allowance?.status === 'at-capacity';
    const isCrowdedOut = isUsedUp && locked === 0 && isShared;
    count += locked + Math.min(sum(own, 'ready'), isCrowdedOut ? 1 : (allowance?.count ?? Infinity));
  }
  return count;
}

function keyOf({ tenant, module, channel }: ModuleChannel): string {
  return `${tenant}\0${module}\0${channel}`;
}

function sum(counts: readonly Omit<Demand, 'queue'>[], field: 'ready' | 'locked'): number {
  return counts.reduce((all, each) => all + each[field], 0);
}

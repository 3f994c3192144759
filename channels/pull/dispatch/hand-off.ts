/**
 * Hands new tasks directly to waiting fetches. The turn's commit inserts such a task already locked, and the fetch gets it
 * once that commit is durable. An idle worker thus has its task one commit after the message arrived, without a claim.
 * With a standing fetch (`standing-fetch.ts`), the slot that a completion frees is idle for that completion's own commit.
 *
 * H1 Only an idle fetch of the task's queue gets it this way. It would already have taken any older task, so none is overtaken.
 *    The one exception is a slot that was kept for the task's instance (`chains.ts`).
 * H2 Tasks are dealt round-robin to fetches in their order of arrival, highest priority first. A fetch gets no more
 *    than it asked for, for each channel and in total. Before that, a task with large values goes to an idle worker that
 *    has them (`value-holders.ts`).
 * H3 A task whose instance failed or was paused in the same commit is held, and is not handed off.
 * H4 If the commit fails, the fetch runs its own claim and gets the wake-ups that it missed. The same happens if its
 *    task was not inserted locked because the deadline had passed, or because its chain has a rival.
 * H5 The bodies that one commit hands off have the same size limit as those of a claim. Further tasks are inserted unlocked.
 */
import type { StatementRunner } from '../../../engine/ports/statement-runner.ts';
import type { OutgoingRow, Parking } from '../../../engine/ports/transport.ts';
import {
  insertTasks,
  type InsertedLock,
  type NewLock,
  type Rival,
} from '../../../engine/store/tasks/tasks.ts';
import type { Meter } from '../../../engine/telemetry/observe.ts';
import type { Followers, KeptSlot, SlotKeeper } from './chains.ts';
import { lockDurationOn, roomOn } from './channel-terms.ts';
import {
  hashToken,
  lockedTask,
  MAX_BODY_BYTES,
  newToken,
  type LockedTask,
  type SlotOwner,
} from './claim-plan.ts';
import type { TaskDispatcher } from './dispatcher.ts';
import type { OpenFetch } from './open-fetch.ts';

export interface HandOffOptions {
  readonly dispatcher: TaskDispatcher;
  readonly defaultLockDurationMs: number;
  readonly meter: Meter;
  /** The limit on the task bodies that one commit hands off. Default: `MAX_BODY_BYTES`. */
  readonly maxBodyBytes?: number;
}

interface Deal extends SlotOwner<OpenFetch> {
  /** This is set if the task takes a kept slot. */
  readonly chain: { readonly slot: KeptSlot; readonly rivals: readonly Rival[] } | null;
}

/** Maps a task's id to the fetch and the lock token that it was assigned. */
type Deals = ReadonlyMap<string, Deal>;

const BY_PULL = Object.freeze({ transport: 'pull' });

export class HandOff {
  readonly #options: HandOffOptions;

  constructor(options: HandOffOptions) {
    this.#options = options;
  }

  /** Implements `TransactionalSink.park`. @param kept rows that are not handed off */
  park(
    runner: StatementRunner,
    rows: readonly OutgoingRow[],
    failedInstances: ReadonlySet<string>,
    kept?: ReadonlySet<OutgoingRow>,
  ): Parking {
    const { dispatcher, defaultLockDurationMs, meter } = this.#options;
    const fetchable = rows.filter((row) => !failedInstances.has(row.instanceId));
    const deals = this.#deal(kept === undefined ? fetchable : fetchable.filter((row) => !kept.has(row)));
    const locks = rows.map((row) => newLock(row, deals.get(row.id)));
    let born: readonly InsertedLock[] = [];
    const written = insertTasks(runner, rows, locks, defaultLockDurationMs).then((answer) => {
      born = answer;
    });
    return {
      written,
      settled: (isCommitted) => {
        if (isCommitted) {
          meter.add('sutra_outbox_delivered_total', rows.length, BY_PULL);
          this.#handOver(fetchable, deals, born);
        } else dispatcher.giveUp(fetchesOf(deals));
      },
    };
  }

  #deal(rows: readonly OutgoingRow[]): Deals {
    const deals = new Map<string, Deal>();
    const { dispatcher, maxBodyBytes = MAX_BODY_BYTES } = this.#options;
    const urgent = mostUrgent(rows, maxBodyBytes);
    for (const [keeper, followers] of dispatcher.chains.match(urgent, (row) => dispatcher.mayChain(row)))
      this.#chain(keeper, followers, deals);
    const unchained = deals.size === 0 ? urgent : urgent.filter(({ id }) => !deals.has(id));
    for (const [key, parked] of byQueue(unchained, dispatcher)) {
      const counts = new Map<OpenFetch, number>();
      /** Assigns a task to a fetch, and returns whether the fetch has room for more. */
      const deal = ({ id, channel }: OutgoingRow, fetch: OpenFetch): boolean => {
        deals.set(id, newDeal(fetch, null));
        const count = (counts.get(fetch) ?? 0) + 1;
        counts.set(fetch, count);
        return count < roomOn(channel, fetch);
      };
      const holders = parked.some((row) => row.bodyValues) ? dispatcher.reserveHolders(key, parked) : [];
      const withRoom = holders.flatMap(([fetch, own]) =>
        own.map((row) => deal(row, fetch)).at(-1) ? fetch : [],
      );
      const others = holders.length === 0 ? parked : parked.filter(({ id }) => !deals.has(id));
      const inTurn = [...dispatcher.reserve(key, others.length), ...withRoom];
      for (const row of others) {
        const fetch = inTurn.shift();
        if (fetch === undefined) break;
        if (deal(row, fetch)) inTurn.push(fetch);
      }
    }
    return deals;
  }

  /** Adds the deals for the rows that take one keeper's slots. */
  #chain(keeper: SlotKeeper, followers: Followers, deals: Map<string, Deal>): void {
    const { dispatcher } = this.#options;
    const fetch = keeper.openReserved(followers.size);
    if (fetch === null) return;
    let rivals: readonly Rival[] | undefined;
    for (const [row, slot] of followers) {
      if (!dispatcher.isOpenTo(fetch, row)) continue;
      rivals ??= dispatcher.rivalsOf(fetch, row);
      deals.set(row.id, newDeal(fetch, { slot, rivals }));
    }
    if (rivals === undefined) dispatcher.giveUp([fetch]);
  }

  #handOver(rows: readonly OutgoingRow[], deals: Deals, born: readonly InsertedLock[]): void {
    const { dispatcher, meter } = this.#options;
    const locks = new Map(born.map((lock) => [lock.id, lock]));
    const handed = new Map<OpenFetch, LockedTask[]>();
    const free = new Map<string, number>();
    let chainedCount = 0;
    for (const row of rows) {
      const deal = deals.get(row.id);
      const lock = locks.get(row.id);
      if (deal === undefined || lock === undefined) {
        const key = dispatcher.queueOf(row)?.key ?? row.channel;
        free.set(key, (free.get(key) ?? 0) + 1);
        continue;
      }
      const tasks = handed.get(deal.fetch) ?? [];
      handed.set(deal.fetch, tasks);
      tasks.push(bornTask(row, deal, lock));
      if (deal.chain === null) continue;
      deal.chain.slot.state = 'filled';
      chainedCount += 1;
    }
    if (chainedCount > 0) meter.add('sutra_chained_tasks_total', chainedCount);
    if (born.length > 0) meter.add('sutra_fetch_tasks_total', born.length);
    for (const [fetch, tasks] of handed) dispatcher.handOver(fetch, tasks);
    if (born.length < deals.size) dispatcher.giveUp(fetchesOf(deals).filter((fetch) => !handed.has(fetch)));
    dispatcher.parkedIn(free);
  }
}

function newDeal(fetch: OpenFetch, chain: Deal['chain']): Deal {
  const token = newToken();
  return { fetch, token, tokenHash: hashToken(token), chain };
}

function fetchesOf(deals: Deals): readonly OpenFetch[] {
  return [...new Set([...deals.values()].map(({ fetch }) => fetch))];
}

/** Takes rows in the order of their priority, until their bodies reach `maxBodyBytes`. */
function mostUrgent(rows: readonly OutgoingRow[], maxBodyBytes: number): readonly OutgoingRow[] {
  const taken: OutgoingRow[] = [];
  let bytes = 0;
  for (const row of rows.toSorted((left, right) => right.priority - left.priority)) {
    if (bytes >= maxBodyBytes) break;
    taken.push(row);
    bytes += row.body.length;
  }
  return taken;
}

/** Groups rows by the key of their queue. A row whose deployment is not live here has no queue, and is left out. */
function byQueue(
  rows: readonly OutgoingRow[],
  dispatcher: HandOffOptions['dispatcher'],
): ReadonlyMap<string, readonly OutgoingRow[]> {
  const groups = new Map<string, OutgoingRow[]>();
  for (const row of rows) {
    const key = dispatcher.queueOf(row)?.key;
    if (key !== undefined && groups.get(key)?.push(row) === undefined) groups.set(key, [row]);
  }
  return groups;
}

function newLock({ channel }: OutgoingRow, deal: Deal | undefined): NewLock | null {
  if (deal === undefined) return null;
  const { fetch, tokenHash, chain } = deal;
  const lockDurationMs = lockDurationOn(channel, fetch);
  return { workerId: fetch.workerId, tokenHash, lockDurationMs, rivals: chain?.rivals };
}

function bornTask(
  row: OutgoingRow,
  deal: Deal,
  { lockExpiresAt, createdAt, deadline }: InsertedLock,
): LockedTask {
  const lockMs = lockExpiresAt.getTime() - createdAt.getTime();
  const lock = { generation: 1, lockExpiresAt, lockMs, createdAt, deadline, lostLocks: 0 };
  return lockedTask(row, lock, deal, deal.chain === null ? 0 : deal.chain.slot.link.chainLength + 1);
}

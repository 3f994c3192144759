/**
 * The gates of services, as one replica's dispatcher sees them. They close queues, not fetches: a worker that also asks for
 * other channels goes on getting those. The database decides in every claim; memory only spares claims that would be in vain.
 *
 * - A closed queue wakes no fetch and is not polled. When it may have opened, its fetches are woken.
 * - A gate that a task's end can open is tried again after one tick at the latest, because not every end is announced.
 * - An opening during a claim is not lost: that claim may have counted before it, and so does not close the gate.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import { growingDelayMs } from '../../../base/backoff.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { afterClaim, allowanceOf } from '../../../engine/gates/allowance.ts';
import { probeOf } from '../../../engine/gates/probes.ts';
import type { ServiceGate } from '../../../engine/ports/transport.ts';
import type { Connection } from '../../../engine/store/driver/database.ts';
import { lockGates, readGates, writeGate, type GateState } from '../../../engine/store/services/gates.ts';
import { markTaskProbe } from '../../../engine/store/services/probes.ts';
import type { FetchedTask } from '../../../engine/store/tasks/fetch.ts';
import { nextKeyOpeningMs } from '../../../engine/store/tasks/key-limits.ts';
import type { Meter } from '../../../engine/telemetry/observe.ts';
import type { LiveQueues } from './live-queues.ts';
import { gateOf, keyLimitOf, type Queue } from './queue.ts';
import { TICK_MS } from './wake-timer.ts';

/**
 * Returns the retry delay while another replica has locked a gate's row. It is about the time of a claim, and random so that
 * replicas take turns. It grows to a third of a second if the row stays locked, as when that replica is frozen.
 */
function busyDelayMs(busyCount: number): number {
  return (1 + 4 * Math.random()) * growingDelayMs(busyCount - 3, 1, 64);
}

function noteProbe(
  transaction: Connection,
  state: GateState,
  task: FetchedTask | undefined,
): Promise<void> | null {
  if (task === undefined) return null;
  const probe = probeOf(state, task.generation, task.policy.probe);
  return probe && markTaskProbe(transaction, task.id, probe);
}

/** A guess at how many tasks a gate lets through when it opens. A claim that leaves tasks behind wakes more fetches. */
const FETCHES_AT_OPENING = 32;

/** A gate with room drops the ended tasks from its list only this often. The list is written in each claim, so it must stay short. */
const WRITES_PER_PRUNE = 16;

/** This replica's list of the services that have a gate. No task is handed out while it is too old. */
export interface ServiceList {
  isCurrent(): boolean;
  /** Reads the list again, and rebinds the endpoints if it has changed. */
  catchUp(): Promise<void>;
}

const ALWAYS_CURRENT: ServiceList = { isCurrent: () => true, catchUp: () => Promise.resolve() };

export interface ServiceGatesOptions {
  readonly list: ServiceList | undefined;
  readonly meter: Meter;
  readonly live: LiveQueues;
  /** Wakes waiting fetches. `counts` is keyed by queue. */
  readonly wake: (counts: ReadonlyMap<string, number>, origin: 'here' | 'elsewhere') => void;
}

/** Describes how much the gates allow in one claim. */
export interface ServicePassage {
  /** The number of tasks that each gate allows, by its id. It may be Infinity. A gate that is absent allows nothing. */
  readonly allowed: ReadonlyMap<string, number>;
  /** Charges the claimed tasks to their gates. `tasksOf` returns the tasks that passed the gate with an id. */
  debit(tasksOf: (id: string) => readonly FetchedTask[]): Promise<unknown>;
}

interface Memory {
  /** The gate's `hasLimit` is true if it is true for any of its queues. */
  gate: ServiceGate;
  readonly queues: string[];
  /** Null while the gate is open. `isUntilEnd` means that the end of a task can open it. */
  closed: { readonly isUntilEnd: boolean; readonly timer: NodeJS.Timeout | null } | null;
  endCount: number;
  /** How many claims in a row found the gate's row locked. */
  busyCount: number;
  /** How many claims have written the gate's row. */
  writeCount: number;
}

export class ServiceGates {
  readonly list: ServiceList;
  readonly #options: ServiceGatesOptions;
  #byId: ReadonlyMap<string, Memory> = new Map();

  constructor(options: ServiceGatesOptions) {
    this.#options = options;
    this.list = options.list ?? ALWAYS_CURRENT;
  }

  get isInUse(): boolean {
    return this.#byId.size > 0;
  }

  /** Resets the gates after a change of the live queues or of a service's settings, which may have opened any of them. */
  bind(): void {
    const closed = [...this.#byId.values()].filter((memory) => memory.closed !== null);
    this.stop();
    const byId = new Map<string, Memory>();
    for (const queue of this.#options.live.declared().values()) {
      const gate = gateOf(queue);
      if (gate === undefined) continue;
      const memory = getOrAdd(byId, gate.id, () => ({
        gate,
        queues: [],
        closed: null,
        endCount: 0,
        busyCount: 0,
        writeCount: 0,
      }));
      memory.queues.push(queue.key);
      if (gate.hasLimit) memory.gate = gate;
    }
    this.#byId = byId;
    for (const memory of closed) this.#wake(memory, FETCHES_AT_OPENING, 'elsewhere');
  }

  stop(): void {
    for (const memory of this.#byId.values()) this.#open(memory);
    this.#byId = new Map();
  }

  isClosed(key: string): boolean {
    return this.isInUse && (this.#of(this.#options.live.get(key))?.closed ?? null) !== null;
  }

  /** Notes that a lock on a task of the queue may have ended, here or on another replica. */
  ended(queue: Queue | undefined, origin: 'here' | 'elsewhere'): void {
    const memory = this.#of(queue);
    if (memory !== undefined) this.#ended(memory, origin);
  }

  /** Notes that tasks of the module were withdrawn, or that one of its HTTP requests has ended, which may open its gates. */
  withdrawn({ tenant, module }: Pick<ServiceGate, 'tenant' | 'module'>): void {
    for (const memory of this.#byId.values()) {
      if (memory.gate.tenant === tenant && memory.gate.module === module) this.#ended(memory, 'here');
    }
  }

  /** Locks the rows of the gates without waiting, and then counts. The claim takes at most `wantedCount` tasks. */
  async enter(transaction: Connection, ids: readonly string[], wantedCount: number): Promise<ServicePassage> {
    const { live, meter } = this.#options;
    meter.add('sutra_service_gate_checks_total', 1);
    const entered = new Map(
      ids.map((id) => [id, { memory: this.#byId.get(id), endCount: this.#byId.get(id)?.endCount }]),
    );
    const pairsOf = (id: string): ReturnType<LiveQueues['pairsOf']> =>
      live.pairsOf(entered.get(id)?.memory?.queues ?? []);
    const states = await lockGates(transaction, ids, pairsOf, this.#isPruneDue(ids) ? null : wantedCount);
    const locked = new Set(states.map(({ id }) => id));
    for (const [id, { memory }] of entered) {
      if (memory === undefined) continue;
      memory.busyCount = locked.has(id) ? 0 : memory.busyCount + 1;
      if (memory.busyCount > 0 && memory.closed === null)
        this.#close(memory, busyDelayMs(memory.busyCount), false);
    }
    const debit = (state: GateState, own: readonly FetchedTask[]): Promise<unknown> | null => {
      const next = afterClaim(state, own);
      const { memory, endCount } = entered.get(state.id) ?? {};
      if (memory !== undefined) this.#remember(memory, next, memory.endCount !== endCount);
      const { maxConcurrent, perMinute, perSecond } = next.policy;
      const isTracked = (maxConcurrent ?? perMinute ?? perSecond ?? next.probeId) !== null;
      if (!(own.length > 0 && isTracked) && !state.needsRecount) return null;
      if (memory !== undefined) memory.writeCount += 1;
      return Promise.all([writeGate(transaction, next), noteProbe(transaction, state, own[0])]);
    };
    return {
      allowed: new Map(states.map((state) => [state.id, allowanceOf(state).count])),
      debit: (tasksOf) => Promise.all(states.flatMap((state) => debit(state, tasksOf(state.id)) ?? [])),
    };
  }

  /** Returns the delays, by the database's clock, after which time alone opens each gate and the first limited key. */
  async opensInMs(connection: Connection): Promise<readonly number[]> {
    const states = this.isInUse ? await readGates(connection, [...this.#byId.keys()], () => []) : [];
    const delays = states.flatMap((state) => {
      const { opensAtMs } = allowanceOf(state);
      return opensAtMs === null ? [] : [opensAtMs - state.nowMs];
    });
    const { live } = this.#options;
    const keyed = [...live.declared().values()].filter(keyLimitOf).map(({ key }) => key);
    const keyMs = keyed.length === 0 ? null : await nextKeyOpeningMs(connection, live.pairsOf(keyed));
    return keyMs === null ? delays : [keyMs, ...delays];
  }

  #isPruneDue(ids: readonly string[]): boolean {
    return ids.some((id) => (this.#byId.get(id)?.writeCount ?? 0) % WRITES_PER_PRUNE === 0);
  }

  #of(queue: Queue | undefined): Memory | undefined {
    const id = gateOf(queue)?.id;
    return id === undefined ? undefined : this.#byId.get(id);
  }

  #ended(memory: Memory, origin: 'here' | 'elsewhere'): void {
    if (!memory.gate.hasLimit && !memory.gate.hasCircuit) return;
    memory.endCount += 1;
    const isOpened = memory.closed?.isUntilEnd === true;
    if (isOpened) this.#open(memory);
    // The replica at which the gate is closed may be another one.
    if (isOpened || origin === 'here') this.#wake(memory, 1, origin);
  }

  #remember(memory: Memory, state: GateState, hasEndedMeanwhile: boolean): void {
    const { count, status, opensAtMs } = allowanceOf(state);
    const isUntilEnd = status === 'at-capacity' || status === 'half-open';
    const isStale = this.#byId.get(state.id) !== memory || (isUntilEnd && hasEndedMeanwhile);
    if (count === 0 && !isStale) {
      const forMs = opensAtMs === null ? Infinity : opensAtMs - state.nowMs;
      this.#close(memory, isUntilEnd ? Math.min(forMs, TICK_MS) : forMs, isUntilEnd);
    } else if (count === 0 || memory.closed !== null) {
      this.#open(memory);
      this.#wake(memory, 1, 'elsewhere');
    }
  }

  #close(memory: Memory, forMs: number, isUntilEnd: boolean): void {
    this.#open(memory);
    const reopen = (): void => {
      this.#open(memory);
      this.#wake(memory, FETCHES_AT_OPENING, 'elsewhere');
    };
    // A timer may fire a fraction of a millisecond early.
    const timer = forMs === Infinity ? null : setTimeout(reopen, Math.ceil(forMs) + 1).unref();
    memory.closed = { isUntilEnd, timer };
  }

  #open(memory: Memory): void {
    clearTimeout(memory.closed?.timer ?? undefined);
    memory.closed = null;
  }

  #wake({ queues }: Memory, count: number, origin: 'here' | 'elsewhere'): void {
    this.#options.wake(new Map(queues.map((key) => [key, count])), origin);
  }
}

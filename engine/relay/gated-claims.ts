/**
 * Claims the outbox rows of the channels that name a service. They pass the same gate as that service's tasks.
 *
 * G1 The gate's row is locked, read and charged in the transaction that claims, so its limits hold across replicas.
 * G2 The database decides in every claim. Memory only spares claims at a gate that was closed a moment ago.
 * G3 No transaction begins unless a row is due at a gate that may be open.
 */
import { performance } from 'node:perf_hooks';
import { within } from '../../base/within.ts';
import { afterClaim, allowanceOf } from '../gates/allowance.ts';
import { Circuits, MAX_RECORDING_WAIT_MS } from '../gates/circuits.ts';
import { probeOf } from '../gates/probes.ts';
import type { ChannelGates, Delivery, DeliveryResult, ServiceGate } from '../ports/transport.ts';
import type { Connection } from '../store/driver/database.ts';
import { SMALL_BODY_BYTES, type ClaimRoom } from '../store/outbox/delivery.ts';
import { claimGatedDeliveries, type WaitingDelivery } from '../store/outbox/gated-delivery.ts';
import { lockGates, withLocks, writeGate, type GateState } from '../store/services/gates.ts';
import { markDeliveryProbe } from '../store/services/probes.ts';
import type { DeliveryPassOptions } from './delivery-pass.ts';
import type { OutboxScans } from './outbox-scans.ts';

/** A closed gate is tried again after this time at the latest, because an operator may have opened it. */
const RECHECK_MS = 1_000;

/** A gate that the end of an attempt can open is tried sooner, because workers and other replicas do not announce theirs. */
const RECHECK_FOR_END_MS = 250;

/** A gate whose row another claim has locked is tried again within this time, which is about that of a claim. */
const BUSY_MS = 20;

interface Candidate extends WaitingDelivery {
  readonly gateId: string;
  readonly lockMs: number;
}

interface Closure {
  /** This is a time of `performance.now()`. */
  readonly until: number;
  /** The end of a request can open the gate. */
  readonly isUntilEnd: boolean;
}

export interface GatedClaim {
  readonly deliveries: readonly Delivery[];
  /** Another claim may find more. */
  readonly hasMore: boolean;
}

const NOTHING: GatedClaim = { deliveries: [], hasMore: false };

function roomOf({ byChannel, ofOthers }: ClaimRoom, channelKey: string): number {
  return byChannel.get(channelKey) ?? ofOthers;
}

/** Chooses the oldest rows for which both their gates and this replica have room. */
function choose(found: readonly Candidate[], states: readonly GateState[], room: ClaimRoom): Candidate[] {
  const allowed = new Map(states.map((state) => [state.id, allowanceOf(state).count]));
  const chosen: Candidate[] = [];
  let largeBytes = 0;
  for (const row of found) {
    const atGate = chosen.filter(({ gateId }) => gateId === row.gateId).length;
    const ofChannel = chosen.filter(({ channelKey }) => channelKey === row.channelKey).length;
    if (atGate >= (allowed.get(row.gateId) ?? 0) || ofChannel >= roomOf(room, row.channelKey)) continue;
    if (row.bodyBytes > SMALL_BODY_BYTES) {
      if (largeBytes > (room.largeBytes ?? Infinity)) continue;
      largeBytes += row.bodyBytes;
    }
    chosen.push(row);
  }
  return chosen;
}

/** The row's own note may be from before an operator's retry, which counts the attempts anew. So it is always replaced. */
async function withProbe(transaction: Connection, delivery: Delivery, state?: GateState): Promise<Delivery> {
  if (state === undefined) return delivery;
  const probe = probeOf(state, delivery.attempt, delivery.probe);
  if (probe !== null) await markDeliveryProbe(transaction, delivery.id, probe);
  return { ...delivery, probe };
}

export class GatedClaims {
  readonly #options: DeliveryPassOptions;
  readonly #scans: OutboxScans;
  readonly #visibilityMsOf: (row: WaitingDelivery) => number;
  readonly #circuits: Circuits;
  /** The key is the gate's id. */
  readonly #closed = new Map<string, Closure>();
  /** The number of requests that have ended, by the id of their gate. */
  readonly #endCounts = new Map<string, number>();
  #fullPassInMs: number | null = null;

  constructor(
    options: DeliveryPassOptions,
    scans: OutboxScans,
    visibilityMsOf: (row: WaitingDelivery) => number,
  ) {
    this.#options = options;
    this.#scans = scans;
    this.#visibilityMsOf = visibilityMsOf;
    this.#circuits = new Circuits({ database: options.runner, meter: options.meter, log: options.log });
  }

  async claim(gates: ChannelGates, limit: number, room: ClaimRoom): Promise<GatedClaim> {
    const startedAt = performance.now();
    for (const [id, { until }] of this.#closed) if (until <= startedAt) this.#closed.delete(id);
    const open = [...gates].flatMap(([key, gate]) =>
      gate === null || this.#closed.has(gate.id) || roomOf(room, key) === 0 ? [] : key,
    );
    this.#fullPassInMs = null;
    if (open.length === 0) return NOTHING;
    const waiting = await this.#scans.find(limit, open, room);
    this.#fullPassInMs = this.#scans.fullPassInMs;
    const found = waiting.flatMap((row) => {
      const gate = gates.get(row.channelKey);
      return gate ? { gateId: gate.id, lockMs: this.#visibilityMsOf(row), ...row } : [];
    });
    if (found.length === 0) return NOTHING;
    const deliveries = await this.#options.runner.transaction((transaction) =>
      this.#pass(transaction, found, room),
    );
    return { deliveries, hasMore: found.length === limit || deliveries.length < found.length };
  }

  /** Returns the time until a claim may find what the last one has left, or Infinity. */
  nextInMs(): number {
    const now = performance.now();
    const delays = [...this.#closed.values()].map(({ until }) => Math.max(until - now, 0));
    return Math.min(this.#fullPassInMs ?? Infinity, ...delays);
  }

  /**
   * Tells the service's circuit how a request went. Call it before the row is settled, so that the next claim meets the circuit
   * that a failure has opened. A refusal does not count, because it says that the request itself is wrong.
   */
  async record(gate: ServiceGate, { id }: Delivery, result: DeliveryResult): Promise<void> {
    if (!gate.hasCircuit || result.kind === 'refused' || 'isUntried' in result) return;
    await within(MAX_RECORDING_WAIT_MS, this.#circuits.record(gate, id, result.kind === 'retry'), null);
  }

  /** Offers the room of a settled request to the next delivery or task. */
  ended(gate: ServiceGate): void {
    if (!gate.hasLimit && !gate.hasCircuit) return;
    this.#endCounts.set(gate.id, (this.#endCounts.get(gate.id) ?? 0) + 1);
    this.#options.onGateFreed?.(gate);
    if (this.#closed.get(gate.id)?.isUntilEnd !== true) return;
    this.#closed.delete(gate.id);
    this.#options.wake();
  }

  /** Resolves when the outcomes of all requests are recorded. */
  drain(): Promise<void> {
    return this.#circuits.stop();
  }

  async #pass(
    transaction: Connection,
    found: readonly Candidate[],
    room: ClaimRoom,
  ): Promise<readonly Delivery[]> {
    const { meter, random } = this.#options;
    meter.add('sutra_service_gate_checks_total', 1);
    const startedAt = performance.now();
    const endCounts = new Map(this.#endCounts);
    const ids = [...new Set(found.map(({ gateId }) => gateId))];
    const states = await lockGates(transaction, ids, null, null);
    const locked = new Set(states.map(({ id }) => id));
    for (const id of ids.filter((each) => !locked.has(each)))
      this.#closed.set(id, { until: performance.now() + BUSY_MS * (0.5 + random() / 2), isUntilEnd: false });
    const chosen = choose(found, states, room);
    const deliveries = chosen.length === 0 ? [] : await claimGatedDeliveries(transaction, chosen);
    const claimed = chosen.filter((row) => deliveries.some(({ id }) => id === row.id));
    for (const state of states) {
      const own = claimed.filter(({ gateId }) => gateId === state.id);
      // Requests are listed even without a limit on concurrency, so that a new limit counts them.
      const next = withLocks(
        afterClaim(state, own),
        own.map(({ id, lockMs }) => ({ id, expiryMs: state.nowMs + lockMs })),
      );
      if (own.length > 0) await writeGate(transaction, next);
      this.#remember(next, startedAt, endCounts.get(state.id) !== this.#endCounts.get(state.id));
    }
    return Promise.all(
      deliveries.map((delivery) => {
        const { gateId } = claimed.find(({ id }) => id === delivery.id) ?? {};
        return withProbe(
          transaction,
          delivery,
          states.find(({ id }) => id === gateId),
        );
      }),
    );
  }

  /** @param readAt about the time of `performance.now()` at which the database's clock was `state.nowMs` */
  #remember(state: GateState, readAt: number, hasEndedMeanwhile: boolean): void {
    const { count, status, opensAtMs } = allowanceOf(state);
    const isUntilEnd = status === 'at-capacity' || status === 'half-open';
    if (count > 0) return;
    const recheckMs = isUntilEnd ? RECHECK_FOR_END_MS : RECHECK_MS;
    const forMs =
      isUntilEnd && hasEndedMeanwhile ? 0 : Math.min((opensAtMs ?? Infinity) - state.nowMs, recheckMs);
    this.#closed.set(state.id, { until: readAt + forMs, isUntilEnd });
  }
}

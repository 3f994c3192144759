/**
 * Delivers outbox rows through a network sink. It claims them with a visibility timeout, sends them outside any
 * transaction, and then stores the results.
 *
 *   claimed --send--> delivered --> deleted
 *                 |-> answered  --> the response's turn deletes the row (if it is refused, that is stored)
 *                 |-> retry     --> rescheduled, or poisoned at the attempt ceiling
 *                 |-> refused   --> poisoned
 *   claimed --(this process dies)--> due again when the visibility timeout has passed
 *
 * N1 A request ends before its row becomes visible again, with time left to store the result. The row of a channel with
 *    a longer timeout is hidden for longer before its request begins.
 * N2 A receiver that hangs blocks only its own channel, and the memory of all requests is bounded (`request-places.ts`).
 * N3 A row is claimed only when its request can start at once.
 * N4 `drain` waits for requests in flight, then aborts them. A row whose result was not stored becomes due again.
 * N5 When an ordered send is settled, the next one with its key takes over its place among the requests in flight.
 * N6 A result that waits for a lock gives up its place, so it delays no other send. The memory of such results is bounded.
 * N7 The rows of a channel that names a service are claimed only at that service's gate (`gated-claims.ts`).
 */
import { setMaxListeners } from 'node:events';
import { performance } from 'node:perf_hooks';
import { setTimeout, clearTimeout } from 'node:timers';
import { heapLimits } from '../../base/heap-limits.ts';
import { within } from '../../base/within.ts';
import { withPublicKey } from '../core/keys/public-key.ts';
import {
  channelKey,
  type Address,
  type ChannelGates,
  type Delivery,
  type DeliveryResult,
  type NetworkSink,
  type ServiceGate,
} from '../ports/transport.ts';
import { errorLabel } from '../scheduler/refusal.ts';
import {
  fullChannelsOf,
  claimNextDelivery,
  SMALL_BODY_BYTES,
  prolongDelivery,
  type ClaimedDelivery,
  type ClaimRoom,
} from '../store/outbox/delivery.ts';
import { noteDeliveryAddress } from '../store/outbox/doubt.ts';
import { withheldResultOf } from './attempt-outcome.ts';
import type { DeliveryPass, DeliveryPassOptions } from './delivery-pass.ts';
import { withoutReservedHeaders } from './delivery-pass.ts';
import { GatedClaims } from './gated-claims.ts';
import { OutboxScans } from './outbox-scans.ts';
import { RequestPlaces, type Place, type PlaceLimits } from './request-places.ts';
import { sendRequest } from './send-request.ts';
import { storeResult } from './store-result.ts';

/** The limits on outgoing requests are all guesses. */
export interface RequestLimits extends PlaceLimits {
  /** This timeout applies to a channel that has none of its own. */
  readonly requestTimeoutMs: number;
  /** A claimed row is hidden for this long, which covers `requestTimeoutMs` and the time to store the result. */
  readonly visibilityMs: number;
  /** `drain` lets requests run for this long before it aborts them. */
  readonly drainMs: number;
}

export const defaultRequestLimits: RequestLimits = {
  maxRequestsPerChannel: 16,
  maxSharedRequests: 2_048,
  maxBytes: 2 * heapLimits.batchBytes,
  claimSize: 8,
  requestTimeoutMs: 30_000,
  visibilityMs: 45_000,
  drainMs: 5_000,
};

/** One key keeps its place for so many sends, and then competes with the other rows again. This is a guess. */
const MAX_SENDS_IN_A_ROW = 100;

/** The estimated memory of a waiting result without its bodies. */
const RESULT_BYTES = 8 * 1024;

const NO_GATES: ChannelGates = new Map();

/** Tells whether a claim may have left rows behind, because it has taken a large body or used all the room of a channel. */
function fillsRoom(deliveries: readonly Delivery[], { byChannel, ofOthers }: ClaimRoom): boolean {
  if (deliveries.some(({ body }) => body.length > SMALL_BODY_BYTES)) return true;
  const keys = deliveries.map(channelKey);
  return keys.some((key) => keys.filter((other) => other === key).length >= (byChannel.get(key) ?? ofOthers));
}

/** Leaves no room for these channels. */
function without(room: ClaimRoom, channelKeys: Iterable<string>): ClaimRoom {
  const byChannel = new Map(room.byChannel);
  for (const key of channelKeys) byChannel.set(key, 0);
  return { ...room, byChannel };
}

export class NetworkPass implements DeliveryPass {
  readonly #sink: NetworkSink;
  readonly #options: DeliveryPassOptions;
  readonly #limits: RequestLimits;
  readonly #scans: OutboxScans;
  readonly #gated: GatedClaims;
  readonly #halt = new AbortController();
  readonly #running = new Set<Promise<void>>();
  readonly #places: RequestPlaces;
  /** The memory of each blocked result, by the place that it gave up (N6). */
  readonly #blocked = new Map<Place, number>();
  #blockedBytes = 0;
  /** The last claim left rows behind because too many requests were in flight, so the next one that ends asks for a pass. */
  #hasLeftRows = false;

  constructor(sink: NetworkSink, options: DeliveryPassOptions, limits: RequestLimits) {
    this.#sink = sink;
    this.#options = options;
    this.#limits = limits;
    this.#places = new RequestPlaces(limits);
    const scanning = { visibilityMs: limits.visibilityMs, keepsOrder: sink.keepsOrder, ...options };
    this.#scans = new OutboxScans(scanning);
    this.#gated = new GatedClaims(
      options,
      new OutboxScans(scanning),
      (row) => this.#timesOf(row).visibilityMs,
    );
    // Every request and every settlement under way adds a listener, and their numbers are bounded (N2, N6).
    setMaxListeners(0, this.#halt.signal);
  }

  async run(): Promise<number | null> {
    const { claimSize } = this.#limits;
    while (!this.#options.isStopping()) {
      const gates = this.#sink.channelGates?.() ?? NO_GATES;
      const hasGatedRows = gates.size > 0 && (await this.#claimAtGates(gates));
      const room = without(this.#room(), gates.keys());
      const claimedAt = performance.now();
      const deliveries = await this.#scans.claim(claimSize, room);
      for (const delivery of deliveries) this.#begin(delivery, claimedAt);
      if (hasGatedRows || deliveries.length === claimSize || fillsRoom(deliveries, room)) continue;
      const nextMs = Math.min(
        this.#scans.fullPassInMs ?? Infinity,
        gates.size > 0 ? this.#gated.nextInMs() : Infinity,
      );
      return nextMs === Infinity ? null : nextMs;
    }
    return null;
  }

  async drain(): Promise<void> {
    if (this.#running.size > 0) await within(this.#limits.drainMs, Promise.all(this.#running), null);
    this.#halt.abort();
    await Promise.all(this.#running);
    await this.#gated.drain();
  }

  #room(): ClaimRoom {
    const room = this.#places.room(this.#sink.channelLimits?.());
    this.#hasLeftRows = room.maxBodyBytes !== null || fullChannelsOf(room).length > 0;
    return room;
  }

  /** Returns whether more rows may be ready to pass a gate. */
  async #claimAtGates(gates: ChannelGates): Promise<boolean> {
    const claimedAt = performance.now();
    const { deliveries, hasMore } = await this.#gated.claim(gates, this.#limits.claimSize, this.#room());
    for (const delivery of deliveries) this.#begin(delivery, claimedAt, gates.get(channelKey(delivery)));
    return hasMore;
  }

  #begin(delivery: ClaimedDelivery, claimedAt: number, gate: ServiceGate | null = null): void {
    const place = this.#places.take(channelKey(delivery), delivery.body.length);
    const sending =
      gate === null
        ? this.#deliverInOrder(delivery, claimedAt, place)
        : this.#deliver(delivery, claimedAt, place, gate);
    const work = sending.finally(() => {
      this.#running.delete(work);
      this.#blockedBytes -= this.#blocked.get(place) ?? 0;
      if (!this.#blocked.delete(place)) this.#release(place);
      if (gate !== null) this.#gated.ended(gate);
    });
    this.#running.add(work);
  }

  #release(place: Place): void {
    this.#places.release(place);
    if (this.#hasLeftRows) this.#options.wake();
  }

  /** Frees the place of a blocked result (N6). Returns a pause in milliseconds that keeps all such results to 1,000 tries a second. */
  #setAside(place: Place, { body }: Delivery, result: DeliveryResult): number {
    const bytes = RESULT_BYTES + body.length + (result.kind === 'answered' ? result.body.length : 0);
    if (!this.#blocked.has(place) && this.#blockedBytes + bytes <= heapLimits.batchBytes) {
      this.#blocked.set(place, bytes);
      this.#blockedBytes += bytes;
      this.#release(place);
    }
    return this.#blocked.size;
  }

  async #deliverInOrder(first: ClaimedDelivery, firstClaimedAt: number, place: Place): Promise<void> {
    const { runner, isStopping, wake } = this.#options;
    await this.#deliver(first, firstClaimedAt, place);
    if (typeof first.orderKey !== 'string') return;
    for (let count = 1; count < MAX_SENDS_IN_A_ROW && !isStopping(); count += 1) {
      if (this.#blocked.has(place) || !this.#places.hasMemory) break;
      const claimedAt = performance.now();
      // If the claim fails, the next pass finds the row, and reports the failure if it lasts.
      const next = await claimNextDelivery(runner, first.orderKey, this.#limits.visibilityMs).catch(wake);
      if (next === undefined) return;
      this.#places.reuse(place, next.body.length);
      await this.#deliver(next, claimedAt, place);
    }
    wake();
  }

  #timesOf(row: Pick<Delivery, 'deploymentId' | 'channel'>): { timeoutMs: number; visibilityMs: number } {
    const { requestTimeoutMs, visibilityMs } = this.#limits;
    const timeoutMs = this.#sink.timeoutMsOf?.(row) ?? requestTimeoutMs;
    return { timeoutMs, visibilityMs: visibilityMs + Math.max(0, timeoutMs - requestTimeoutMs) };
  }

  async #deliver(delivery: Delivery, claimedAt: number, place: Place, gate?: ServiceGate): Promise<void> {
    const { timeoutMs, visibilityMs } = this.#timesOf(delivery);
    // A claim at a gate has hidden its rows for long enough.
    const needsLonger = gate === undefined && visibilityMs > this.#limits.visibilityMs;
    const { runner } = this.#options;
    if (needsLonger && !(await this.#prepare(delivery, prolongDelivery(runner, delivery, visibilityMs))))
      return;
    const address = this.#sink.addressOf?.(delivery);
    const withheld = withheldResultOf(delivery, address);
    const isNewAddress = withheld === null && address && address.digest !== delivery.terms?.address;
    if (isNewAddress && !(await this.#prepare(delivery, this.#noteAddress(delivery, address)))) return;
    const result = withheld ?? (await this.#send(delivery, timeoutMs, place));
    if (withheld === null && result.kind !== 'retry') this.#places.noteAnswer(place);
    if (gate !== undefined && withheld === null) await this.#gated.record(gate, delivery, result);
    await storeResult(this.#options, delivery, result, {
      visibilityMs,
      untilMs: claimedAt + visibilityMs,
      halt: this.#halt.signal,
      onBlocked: () => this.#setAside(place, delivery, result),
    });
  }

  /** The address is stored before the request leaves, because this replica may die before it knows the outcome. */
  async #noteAddress({ id, attempt }: Delivery, address: Address): Promise<boolean> {
    return (await noteDeliveryAddress(this.#options.runner, id, attempt, address.digest)) > 0;
  }

  /** Awaits a write that the request needs. Returns false if it must not be sent now. If its row still exists, it becomes due again. */
  async #prepare(delivery: Delivery, write: Promise<boolean>): Promise<boolean> {
    const { transport, log } = this.#options;
    try {
      return await write;
    } catch (error) {
      log.warn('outbox.attempt-skipped', { transport, deliveryId: delivery.id, obstacle: errorLabel(error) });
      return false;
    }
  }

  async #send(delivery: Delivery, timeoutMs: number, place: Place): Promise<DeliveryResult> {
    const { meter, transport } = this.#options;
    const controller = new AbortController();
    const abort = (): void => controller.abort();
    const timer = setTimeout(abort, timeoutMs);
    timer.unref();
    const halt = this.#halt.signal;
    if (halt.aborted) abort();
    halt.addEventListener('abort', abort, { once: true });
    const startedAt = performance.now();
    const result = await sendRequest(
      this.#sink,
      withPublicKey(withoutReservedHeaders(delivery)),
      controller.signal,
      (bytes) => this.#places.receive(place, bytes, controller.signal),
    );
    meter.record('sutra_outbox_dial_seconds', (performance.now() - startedAt) / 1000, { transport });
    clearTimeout(timer);
    halt.removeEventListener('abort', abort);
    return result;
  }
}

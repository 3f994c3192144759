/**
 * The outbox relay hands committed outbox rows to the sinks of their transports. Every replica runs one, and row locks
 * alone divide the work between them.
 *
 * It is woken by a commit in this replica (`wake`), by another replica's notification (`notify`), at the next due time,
 * and by its tick. Only the tick is needed for correctness; the others reduce latency.
 *
 * L1 Each transport has its own loop, so a slow or broken transport does not block the others.
 * L2 A wake-up during a pass causes exactly one more pass. A pass continues while it gets full batches.
 * L3 The database decides when a row is due. The relay keeps only relative delays. The tick and every timed pass read the
 *    next delays from the database, in one statement for all transports.
 * L4 A database failure neither ends a loop nor makes it spin: the pass is retried with backoff.
 * L5 After `stop`, the relay has no statement, request or timer left.
 */
import { backoffDelayMs } from '../../base/backoff.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Settings } from '../../config/settings.ts';
import type { Service } from '../ports/service.ts';
import type { TextHiding } from '../ports/text-hiding.ts';
import type { Sink, Transport } from '../ports/transport.ts';
import { errorLabel } from '../scheduler/refusal.ts';
import type { Database } from '../store/driver/database.ts';
import { nextOutboxDue } from '../store/outbox/delivery.ts';
import { nextLaterDelivery } from '../store/outbox/gated-delivery.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { Tracer } from '../telemetry/tracer.ts';
import type { LoopbackPort } from '../turns/ports.ts';
import type { DeliveryPass, DeliveryPassOptions } from './delivery-pass.ts';
import type { RequestLimits } from './network-pass.ts';
import { passOf } from './pass-of.ts';
import { tracedSink } from './traced-sink.ts';

/** The relay backs off like this while due rows are locked by others. */
const HELD_ROWS_BACKOFF = { baseDelayMs: 50, maxDelayMs: 1_000, jitter: true } as const;

/** Dead rows make it costly to ask for the next due time. While there are many, each loop claims this often instead. */
const CLOGGED_POLL_MS = 250;

export interface RelayOptions extends Pick<DeliveryPassOptions, 'onGateFreed'> {
  readonly database: Database;
  readonly transports: readonly Transport[];
  readonly loopback: LoopbackPort;
  readonly secrets?: TextHiding;
  readonly settings: Settings['outbox'];
  readonly tracer?: Tracer | null;
  readonly meter: Meter;
  readonly log: Log;
  /** The source of jitter for delays. Default: `Math.random`. */
  readonly random?: () => number;
  /** Default: `defaultRequestLimits`. */
  readonly requestLimits?: RequestLimits;
  /** Returns whether a held snapshot keeps many dead rows in the outbox. Default: never. */
  readonly isClogged?: () => boolean;
}

/** An outlet holds the relay's state for one transport. */
interface Outlet {
  readonly loop: WakeLoop;
  readonly pass: DeliveryPass;
  readonly hasGates: () => boolean;
  /** The number of consecutive polls that found due rows which could not be taken. */
  lockedPollCount: number;
}

export class Relay implements Service {
  readonly #options: RelayOptions;
  readonly #random: () => number;
  readonly #outlets = new Map<string, Outlet>();
  readonly #tick: WakeLoop;
  #stopping: Promise<void> | null = null;

  constructor(options: RelayOptions) {
    this.#options = options;
    this.#random = options.random ?? Math.random;
    for (const { name, sink } of options.transports) {
      if (sink !== null) this.#outlets.set(name, this.#outlet(name, sink));
    }
    this.#tick = new WakeLoop({
      pass: () => this.#pollAll(),
      onFailure: (error, failures, delayMs) => this.#failed('(all)', error, failures, delayMs),
      random: this.#random,
    });
  }

  async start(): Promise<void> {
    for (const { loop } of this.#outlets.values()) await loop.start();
    await this.#tick.start();
    this.#tick.wake();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  /** Wakes the transports for which a commit has just written outbox rows. */
  wake(transportNames: ReadonlySet<string>): void {
    for (const name of transportNames) this.#outlets.get(name)?.loop.wake();
  }

  /** Handles another replica's notification that it has written outbox rows. */
  notify(): void {
    this.#tick.wake();
  }

  async #stop(): Promise<void> {
    const outlets = [...this.#outlets.values()];
    await Promise.all([this.#tick.stop(), ...outlets.map(({ loop }) => loop.stop())]);
    await Promise.all(outlets.flatMap(({ pass }) => pass.drain?.() ?? []));
  }

  #outlet(transport: string, sink: Sink): Outlet {
    const { database: runner, loopback, settings, meter, log } = this.#options;
    const loop: WakeLoop = new WakeLoop({
      pass: (isTimed) => this.#runPass(transport, outlet, isTimed),
      onFailure: (error, failures, delayMs) => this.#failed(transport, error, failures, delayMs),
      random: this.#random,
    });
    const options = {
      transport,
      runner,
      retry: settings.retry,
      loopback,
      meter,
      log,
      random: this.#random,
      secrets: this.#options.secrets,
      isClogged: this.#options.isClogged,
      onGateFreed: this.#options.onGateFreed,
      isStopping: () => loop.isStopping,
      wake: () => loop.wake(),
      wakeIn: (delayMs: number) => loop.wakeIn(delayMs),
    };
    const { tracer } = this.#options;
    const traced = tracer && sink.kind === 'network' ? tracedSink(sink, transport, tracer) : sink;
    const hasGates = (): boolean => sink.kind === 'network' && (sink.channelGates?.()?.size ?? 0) > 0;
    const outlet = {
      loop,
      hasGates,
      pass: passOf(traced, options, this.#options.requestLimits),
      lockedPollCount: 0,
    };
    return outlet;
  }

  async #runPass(transport: string, outlet: Outlet, isTimed: boolean): Promise<number | null> {
    const nextMs = await outlet.pass.run();
    if (this.#options.isClogged?.() === true) return Math.min(nextMs ?? Infinity, CLOGGED_POLL_MS);
    if (!isTimed) return nextMs;
    const { database } = this.#options;
    const dueInMs = (await nextOutboxDue(database, [transport])).get(transport);
    const pollMs = this.#nextPollIn(outlet, dueInMs);
    // Rows that wait at a gate stay due, and must not hide the next retry of another row.
    const isHidden = outlet.lockedPollCount > 0 && outlet.hasGates();
    const laterMs = isHidden ? (await nextLaterDelivery(database, [transport])).dueInMs : null;
    const delays = [nextMs, pollMs, laterMs].filter((delayMs) => delayMs !== null);
    return delays.length === 0 ? null : Math.min(...delays);
  }

  /** Returns the delay until the next pass. It backs off while rows are due that the last pass could not take. */
  #nextPollIn(outlet: Outlet, dueInMs: number | undefined): number | null {
    if (dueInMs !== undefined && dueInMs <= 0) {
      outlet.lockedPollCount += 1;
      return backoffDelayMs(HELD_ROWS_BACKOFF, outlet.lockedPollCount, this.#random);
    }
    outlet.lockedPollCount = 0;
    return dueInMs ?? null;
  }

  /** Reads the next due time of all transports in one statement, and wakes only the loops that have work. */
  async #pollAll(): Promise<number> {
    const { database, isClogged } = this.#options;
    const transports = [...this.#outlets.keys()];
    const dueInMs =
      isClogged?.() === true
        ? new Map(transports.map((transport) => [transport, 0]))
        : await nextOutboxDue(database, transports);
    for (const [transport, delayMs] of dueInMs) {
      const loop = this.#outlets.get(transport)?.loop;
      if (delayMs <= 0) loop?.wake();
      else loop?.wakeIn(delayMs);
    }
    return this.#options.settings.tickIntervalMs;
  }

  #failed(transport: string, error: unknown, failures: number, delayMs: number): void {
    this.#options.meter.add('sutra_relay_failures_total', 1, { transport });
    this.#options.log.error('outbox.pass-failed', {
      transport,
      failures,
      retryInMs: Math.round(delayMs),
      cause: errorLabel(error),
    });
  }
}

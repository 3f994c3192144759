/** The interface of a delivery pass, which the relay runs for each transport. Each kind of sink has an implementation. */
import type { Delivery, ServiceGate } from '../ports/transport.ts';
import type { Database } from '../store/driver/database.ts';
import type { Settlement, SettlementOptions } from './settlement.ts';

export interface DeliveryPass {
  /**
   * Delivers all due rows. Returns the milliseconds until more work is known to be due, or null.
   * @throws if the database or the engine failed. The rows then remain, and the caller backs off.
   */
  run(): Promise<number | null>;
  /** This is called after the last `run`, and resolves within a bounded time when no delivery is in flight. */
  drain?(): Promise<void>;
}

export interface DeliveryPassOptions extends SettlementOptions {
  readonly runner: Database;
  readonly settlement: Settlement;
  /** Returns true once the relay is stopping. The pass must then begin no further batch. */
  readonly isStopping: () => boolean;
  /** Returns whether a held snapshot keeps many dead rows in the outbox. Default: never. */
  readonly isClogged?: (() => boolean) | undefined;
  /** Asks for another pass at once. */
  readonly wake: () => void;
  /** Is told when a request has left room at a service's gate, for which tasks may wait too. */
  readonly onGateFreed?: ((gate: ServiceGate) => void) | undefined;
}

/** The engine uses these headers internally on tasks, and never sends them. */
const RESERVED_HEADERS: ReadonlySet<string> = new Set(['sutra-park-deployment', 'sutra-park-instance']);

export function withoutReservedHeaders(delivery: Delivery): Delivery {
  const names = Object.keys(delivery.headers);
  if (!names.some((name) => RESERVED_HEADERS.has(name.toLowerCase()))) return delivery;
  const kept = Object.entries(delivery.headers).filter(([name]) => !RESERVED_HEADERS.has(name.toLowerCase()));
  return { ...delivery, headers: Object.fromEntries(kept) };
}

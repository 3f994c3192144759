/** The interface of a delivery pass, which the relay runs for each transport. Each kind of sink has an implementation. */
import type { Delivery } from '../ports/transport.ts';
import type { Settlement, SettlementOptions } from './settlement.ts';

export interface DeliveryPass {
  /**
   * Takes everything that is due. Answers after how many milliseconds there is known work again, or null.
   * @throws when the database or the engine failed: the rows are still there, and the caller backs off.
   */
  run(): Promise<number | null>;
  /** Called after the last `run`: resolves, within a bounded time, when nothing that it began is left. */
  drain?(): Promise<void>;
}

export interface DeliveryPassOptions extends SettlementOptions {
  readonly settlement: Settlement;
  /** True once the relay is stopping: begin no other batch. */
  readonly isStopping: () => boolean;
  /** Asks for another pass at once. */
  readonly wake: () => void;
}

/** Written by the engine onto deliveries that are parked; nothing outside ever sees them. */
const RESERVED_HEADERS: ReadonlySet<string> = new Set(['sutra-park-deployment', 'sutra-park-instance']);

export function withoutReservedHeaders(delivery: Delivery): Delivery {
  const names = Object.keys(delivery.headers);
  if (!names.some((name) => RESERVED_HEADERS.has(name.toLowerCase()))) return delivery;
  const kept = Object.entries(delivery.headers).filter(([name]) => !RESERVED_HEADERS.has(name.toLowerCase()));
  return { ...delivery, headers: Object.fromEntries(kept) };
}

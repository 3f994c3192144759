/** The units of work, which are the same for all peers. */
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import type { Settings } from './settings.ts';

/** The small order, which has 300 bytes as JSON. */
export const order = {
  id: '01234567-89ab-cdef-0123-456789abcdef',
  amount: 129.5,
  country: 'DE',
  note: 'x'.repeat(215),
} as const;

export type Order = typeof order;

export const orderText = JSON.stringify(order);

/** The result that a worker returns. */
export const outcome = { approved: true, score: 72 };

export const outcomeText = JSON.stringify(outcome);

export interface Items {
  readonly items: readonly object[];
}

/** Returns a job's input with `count` small orders. Their notes differ, or the database would compress the list to almost nothing. */
export function itemsOf(count: number): Items {
  const note = (): string => randomBytes(order.note.length).toString('base64url').slice(0, order.note.length);
  const items = Array.from({ length: count }, () => ({ ...order, id: randomUUID(), note: note() }));
  // The channel's schema requires the fields of an order.
  return { ...order, items };
}

/** The five-call order goes to this many calls in a row. The setting `fiveCallBytes` selects it and sets its size. */
export const CALL_COUNT = 5;

export const LAST_CALL = `step-${CALL_COUNT}`;

/** The route that takes an order, and the channel from which workers pull its tasks. */
export interface OrderChannels {
  readonly path: string;
  readonly pull: string;
}

/** The plain HTTP client uses these channels of bench/package. The SDKs use those of `project.ts`. */
export const SMALL_ORDER: OrderChannels = { path: '/channels/bench-orders', pull: 'bench-score' };
export const FIVE_CALLS: OrderChannels = { path: '/channels/bench-five', pull: 'bench-step' };

/** The channels of one copy of the small order's process. */
export function numberedChannels(index: number): OrderChannels {
  return { path: `${SMALL_ORDER.path}-${index}`, pull: `${SMALL_ORDER.pull}-${index}` };
}

interface OrderLine {
  readonly sku: string;
  readonly name: string;
  readonly quantity: number;
  readonly price: number;
  readonly tax: { readonly code: string; readonly rate: number };
}

export interface LargeOrder {
  readonly id: string;
  readonly amount: number;
  readonly lines: readonly OrderLine[];
}

/** Orders of about `bytes`, made of order lines. No two are equal, so a cache of values has to hold each. */
export class LargeOrders {
  readonly #lines: OrderLine[] = [];
  readonly #linesText: string;

  constructor(bytes: number) {
    for (let length = 60; length < bytes - 60;) {
      const line = orderLine(this.#lines.length);
      this.#lines.push(line);
      length += JSON.stringify(line).length + 1;
    }
    this.#linesText = JSON.stringify(this.#lines);
  }

  /** Returns null if the settings ask for the small order. */
  static of({ fiveCallBytes: bytes }: Settings): LargeOrders | null {
    return typeof bytes === 'number' && bytes > 0 ? new LargeOrders(bytes) : null;
  }

  next(): LargeOrder {
    return { id: randomUUID(), amount: order.amount, lines: this.#lines };
  }

  nextText(): string {
    return `{"id":"${randomUUID()}","amount":${order.amount},"lines":${this.#linesText}}`;
  }
}

/** The strings differ from line to line, so that an order compresses no better than a real one. */
function orderLine(index: number): OrderLine {
  const hash = createHash('sha256').update(String(index)).digest();
  return {
    sku: hash.toString('hex', 0, 6),
    name: `Article ${hash.toString('base64url', 6, 18)}`,
    quantity: 1 + (hash.readUInt8(18) % 9),
    price: hash.readUInt16BE(19) / 100,
    tax: { code: 'DE-19', rate: 0.19 },
  };
}

/** The work of each call under `readBody`, in every system. The result depends on every field of the order. */
export function scoreOrder({ id, amount, lines }: LargeOrder): typeof outcome {
  let score = id.length + amount;
  for (const { sku, name, quantity, price, tax } of lines) {
    score += sku.length + name.length + tax.code.length + quantity * price * (1 + tax.rate);
  }
  return { approved: true, score: Math.round(score) };
}

/** The unit of work, the same for everybody: an order of 300 bytes of JSON, and the outcome that a worker gives it. */
import { createHash, randomUUID } from 'node:crypto';
import type { SettingsOf } from './settings.ts';

/** What is handed to a worker. */
export const order = {
  orderId: '0123456789',
  amount: 129.5,
  country: 'DE',
  note: 'x'.repeat(236),
} as const;

export type Order = typeof order;

export const orderText = JSON.stringify(order);

/** What a worker answers. */
export const outcome = { score: 72 } as const;

export const outcomeText = JSON.stringify(outcome);

/** The other unit: an order that is given to five calls in a row. The setting `fiveCallBytes` asks for it, and sets its size. */
export const CALL_COUNT = 5;

export interface LargeOrder {
  readonly orderId: string;
  readonly lines: readonly object[];
}

/** Orders of about `bytes`, made of order lines. No two are equal, so a cache of values has to hold each. */
export class LargeOrders {
  readonly #lines: object[] = [];
  readonly #linesText: string;

  constructor(bytes: number) {
    for (let length = 60; length < bytes - 60;) {
      const line = orderLine(this.#lines.length);
      this.#lines.push(line);
      length += JSON.stringify(line).length + 1;
    }
    this.#linesText = JSON.stringify(this.#lines);
  }

  /** Null: the settings ask for the small order with one call. */
  static of({ fiveCallBytes: bytes }: SettingsOf): LargeOrders | null {
    return typeof bytes === 'number' && bytes > 0 ? new LargeOrders(bytes) : null;
  }

  next(): LargeOrder {
    return { orderId: randomUUID(), lines: this.#lines };
  }

  nextText(): string {
    return `{"orderId":"${randomUUID()}","lines":${this.#linesText}}`;
  }
}

/** Its texts differ from line to line, so that an order compresses no better than a real one. */
function orderLine(index: number): object {
  const hash = createHash('sha256').update(String(index)).digest();
  return {
    sku: hash.toString('hex', 0, 6),
    name: `Article ${hash.toString('base64url', 6, 18)}`,
    quantity: 1 + (hash.readUInt8(18) % 9),
    price: hash.readUInt16BE(19) / 100,
    tax: { code: 'DE-19', rate: 0.19 },
  };
}

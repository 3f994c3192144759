/**
 * A child process of `run.ts` that offers orders at a fixed rate, whatever the engine answers (an open loop). An order that finds
 * no free connection is counted, but not sent.
 *
 * Latencies start when an order was due, not when it was sent. Otherwise a late client would hide a slow engine.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OpenConnections, type OpenAnswer } from './connections.ts';

export interface ArrivalOptions {
  readonly url: string;
  /** Orders a second. */
  readonly rate: number;
  readonly seconds: number;
  readonly connections: number;
  /** The prefix of this process's idempotency keys. */
  readonly prefix: string;
}

export type ArrivalMessage =
  | { readonly kind: 'ready' }
  /** Nothing is offered any more; answers may still come. */
  | { readonly kind: 'ended' }
  | {
      readonly kind: 'done';
      /** The instances that the accepted orders started. */
      readonly instanceIds: readonly string[];
      readonly notSentCount: number;
      readonly acceptedMs: readonly number[];
      readonly refusedMs: readonly number[];
      /** How late orders left this process. */
      readonly lagMs: readonly number[];
      /** The status and the text of each unexpected response. */
      readonly failures: readonly string[];
    };

const TICK_MS = 2;
const PATIENCE_MS = 60_000;

class Arrivals {
  readonly #options: ArrivalOptions;
  readonly #connections: OpenConnections;
  readonly #acceptedMs: number[] = [];
  readonly #refusedMs: number[] = [];
  readonly #lagMs: number[] = [];
  readonly #failures: string[] = [];
  readonly #instanceIds: string[] = [];
  #offered = 0;
  #notSent = 0;

  constructor(options: ArrivalOptions) {
    this.#options = options;
    this.#connections = new OpenConnections(options.url, options.connections);
  }

  open(): Promise<void> {
    return this.#connections.open();
  }

  async run(): Promise<void> {
    const { rate, seconds } = this.#options;
    const startedAt = performance.now();
    for (;;) {
      const elapsedMs = Math.min(performance.now() - startedAt, seconds * 1000);
      const due = Math.floor((elapsedMs * rate) / 1000);
      while (this.#offered < due) this.#offer(startedAt + (this.#offered * 1000) / rate);
      if (elapsedMs >= seconds * 1000) break;
      await sleep(TICK_MS);
    }
    sendToParent({ kind: 'ended' });
    const patientUntil = performance.now() + PATIENCE_MS;
    while (this.#connections.busyCount > 0 && performance.now() < patientUntil) await sleep(10);
    this.#connections.close();
    await sleep(10);
    sendToParent({
      kind: 'done',
      instanceIds: this.#instanceIds,
      notSentCount: this.#notSent,
      acceptedMs: this.#acceptedMs,
      refusedMs: this.#refusedMs,
      lagMs: this.#lagMs,
      failures: this.#failures,
    });
  }

  #offer(dueAt: number): void {
    const key = `${this.#options.prefix}-${String(this.#offered)}`;
    this.#offered += 1;
    const isSent = this.#connections.post('/channels/bench-orders', key, orderOf(key), (answer) => {
      this.#answered(answer, performance.now() - dueAt);
    });
    if (isSent) this.#lagMs.push(performance.now() - dueAt);
    else this.#notSent += 1;
  }

  #answered({ status, retryAfter, text }: OpenAnswer, ms: number): void {
    if (status === 202) {
      this.#acceptedMs.push(ms);
      this.#instanceIds.push((JSON.parse(text) as { instanceId: string }).instanceId);
    } else if (status === 429 && retryAfter !== null) {
      this.#refusedMs.push(ms);
    } else {
      this.#failures.push(`${String(status)} ${text.slice(0, 200)}`);
    }
  }
}

/** 300 bytes of JSON, like the small order, with its own key. */
function orderOf(key: string): string {
  return `{"orderId":"${key.padEnd(14, ' ')}","amount":129.5,"country":"DE","note":"${'x'.repeat(228)}"}`;
}

function sendToParent(message: ArrivalMessage): void {
  process.send?.(message);
}

const arrivals = new Arrivals(JSON.parse(process.env['LOAD_OPTIONS'] ?? '{}') as ArrivalOptions);
await arrivals.open();
process.once('message', () => void arrivals.run());
process.once('disconnect', () => process.exit(1));
sendToParent({ kind: 'ready' });

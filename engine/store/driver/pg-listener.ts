/**
 * A dedicated LISTEN connection. It reconnects after a failure.
 *
 * States: idle (no channel), connecting, listening, waiting (for the next attempt), closed.
 *
 * - Notifications that are sent while the connection is down are lost. They are only hints.
 * - `listen` resolves after the first attempt, whether it connected or not; attempts go on until `close`.
 * - Between two attempts nothing keeps the process alive. After `close` there is neither a connection nor a timer.
 */
import { EventEmitter } from 'node:events';
import type pg from 'pg';
import { equalJitter, growingDelayMs } from '../../../base/backoff.ts';
import type { Log } from '../../telemetry/observe.ts';

type OnNotification = (payload: string) => void;

/** The delay before reconnecting grows from this value. Half of it is jitter, so that replicas do not reconnect together. */
const FIRST_DELAY_MS = 200;
const MAX_DELAY_MS = 2_000;

export class PgListener {
  readonly #openClient: () => Promise<pg.Client | null>;
  readonly #log: Log;
  readonly #listeners = new EventEmitter<Record<string, [payload: string]>>().setMaxListeners(0);
  /** The channels that `#client` listens on. */
  #listened = new Set<string>();
  #client: pg.Client | null = null;
  #connecting: Promise<void> | null = null;
  #timer: NodeJS.Timeout | null = null;
  #failedCount = 0;
  #isClosed = false;

  /** @param openClient gives null where notifications cannot arrive; no further attempt is made then */
  constructor(openClient: () => Promise<pg.Client | null>, log: Log) {
    this.#openClient = openClient;
    this.#log = log;
  }

  async listen(channel: string, onNotification: OnNotification): Promise<() => Promise<void>> {
    this.#listeners.on(channel, onNotification);
    if (this.#client === null || this.#connecting !== null) await this.#connect();
    if (this.#client !== null) await this.#listenOn(this.#client, channel);
    return () => this.#forget(channel, onNotification);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    await this.#connecting;
    await this.#drop();
  }

  async #forget(channel: string, onNotification: OnNotification): Promise<void> {
    if (this.#listeners.off(channel, onNotification).listenerCount(channel) > 0) return;
    this.#listened.delete(channel);
    if (this.#client !== null) await this.#send(this.#client, `UNLISTEN ${quoteIdentifier(channel)}`);
  }

  #connect(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#connecting ??= this.#attempt().finally(() => {
      this.#connecting = null;
    });
    return this.#connecting;
  }

  async #attempt(): Promise<void> {
    const client = await this.#openClient().catch(() => this.#retryLater());
    if (client === null) return;
    client.on('notification', ({ channel, payload }) => this.#listeners.emit(channel, payload ?? ''));
    client.on('error', () => this.#lost(client));
    client.on('end', () => this.#lost(client));
    this.#client = client;
    this.#listened = new Set();
    for (const channel of this.#listeners.eventNames()) await this.#listenOn(client, channel);
    if (this.#client !== client) return;
    if (this.#failedCount > 0) this.#log.info('doorbell.reconnected', { attempts: this.#failedCount });
    this.#failedCount = 0;
  }

  async #listenOn(client: pg.Client, channel: string): Promise<void> {
    if (this.#listened.has(channel)) return;
    this.#listened.add(channel);
    await this.#send(client, `LISTEN ${quoteIdentifier(channel)}`);
  }

  async #send(client: pg.Client, text: string): Promise<void> {
    try {
      await client.query(text);
    } catch {
      this.#lost(client);
    }
  }

  /** Handles a lost connection: it reconnects after a delay, unless the listener was closed. */
  #lost(client: pg.Client): void {
    if (this.#client !== client) return;
    this.#client = null;
    client.end().catch(() => {});
    this.#retryLater();
  }

  #retryLater(): null {
    if (this.#isClosed || this.#listeners.eventNames().length === 0) return null;
    if (this.#failedCount === 0) this.#log.warn('doorbell.lost');
    this.#failedCount += 1;
    const delayMs = growingDelayMs(this.#failedCount, FIRST_DELAY_MS, MAX_DELAY_MS);
    this.#timer = setTimeout(() => void this.#connect(), equalJitter(delayMs, Math.random()));
    this.#timer.unref();
    return null;
  }

  async #drop(): Promise<void> {
    const client = this.#client;
    this.#client = null;
    if (client !== null) await client.end().catch(() => {});
  }
}

function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/**
 * knex's pool, with one connection kept at hand between two uses. The way through the pool is a timer and a dozen promises:
 * a twentieth of the time of a turn that comes alone.
 *
 * C1 Nobody waits for the connection at hand: none is kept while somebody waits, and it goes back as soon as the pool is
 *    asked for one, by knex's own queries too.
 * C2 One that has failed, in use or at hand, is not lent again.
 */
import type { Knex } from 'knex';
import type pg from 'pg';

/** A pooled connection, with the mark by which knex throws it away at its next use. */
export type PooledClient = pg.Client & {
  __knex__disposed?: unknown;
  /** Behind a pooler in transaction mode: the values of `SET_SETTINGS`, which each transaction begins with. */
  transactionSettings?: readonly unknown[];
};

/** What we use of knex's client, which its typings leave open. */
interface KnexClient {
  acquireConnection(): Promise<PooledClient>;
  readonly pool: {
    release(client: PooledClient): void;
    numPendingAcquires(): number;
    numPendingValidations(): number;
    on(event: 'acquireRequest', listener: () => void): void;
  };
}

export class ConnectionPool {
  readonly #knex: Knex;
  readonly #pool: KnexClient['pool'];
  #atHand: PooledClient | null = null;
  #isClosed = false;

  constructor(knex: Knex) {
    this.#knex = knex;
    this.#pool = (knex.client as KnexClient).pool;
    this.#pool.on('acquireRequest', () => this.#giveBack());
  }

  /** Rejects with the pool's error when there is none in time. */
  acquire(): Promise<PooledClient> {
    const client = this.#atHand;
    if (client === null || client.__knex__disposed !== undefined)
      return (this.#knex.client as KnexClient).acquireConnection();
    this.#atHand = null;
    return Promise.resolve(client);
  }

  release(client: PooledClient): void {
    const hasFailed = client.__knex__disposed !== undefined;
    // It may hold locks until the pool closes it, which the pool does when it is next asked.
    if (hasFailed) this.#giveBack();
    const isAwaited = this.#pool.numPendingAcquires() + this.#pool.numPendingValidations() > 0;
    if (hasFailed || isAwaited || this.#isClosed || this.#atHand !== null) this.#pool.release(client);
    else this.#atHand = client;
  }

  /** Resolves when all that were lent are back and closed. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#giveBack();
    return this.#knex.destroy();
  }

  #giveBack(): void {
    if (this.#atHand !== null) this.#pool.release(this.#atHand);
    this.#atHand = null;
  }
}

/** Has the pool throw the connection away instead of lending it again. */
export function dispose(client: PooledClient, why: unknown): void {
  client.__knex__disposed ??= why;
}

import type pg from 'pg';

/** A pooled connection, with the mark by which knex throws it away at its next use. */
export type PooledClient = pg.Client & {
  __knex__disposed?: unknown;
  /** Behind a pooler in transaction mode: the values of `SET_SETTINGS`, which each transaction begins with. */
  transactionSettings?: readonly unknown[];
};

/** Has the pool throw the connection away instead of lending it again. */
export function dispose(client: PooledClient, why: unknown): void {
  client.__knex__disposed ??= why;
}

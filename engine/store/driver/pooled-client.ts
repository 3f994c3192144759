import type pg from 'pg';
import { KEYS_SETTING, SET_SETTINGS } from './session-settings.ts';

/** A pooled connection. Knex discards it at its next use if `__knex__disposed` is set. */
export type PooledClient = pg.Client & {
  __knex__disposed?: unknown;
  /** Behind a pooler in transaction mode, each transaction begins with `SET_SETTINGS` and these values. */
  transactionSettings?: readonly unknown[];
  /** The encryption keys that the connection's session has declared. */
  keyLabels?: string | null;
  /** The session's `idle_in_transaction_session_timeout`, if it has one. */
  idleLimitMs?: number;
  /** The last round trip was answered at this time of `performance.now()`. */
  answeredAt?: number;
  /** From this time on, if it is set, a commit asks whether the server has a synchronous standby (`open-transaction.ts`). */
  standbyCheckAt?: number;
  /** The connection has run a statement without a time limit since it was taken from the pool. */
  isLong?: boolean;
};

/** Makes the session declare these encryption keys from now on. */
export async function declareKeys(client: PooledClient, keyLabels: string | null): Promise<void> {
  if (client.transactionSettings === undefined) {
    await client.query(SET_SETTINGS.text, [[KEYS_SETTING], [keyLabels ?? ''], false]);
  } else {
    const [names, values] = client.transactionSettings as readonly [string[], string[]];
    const count = names.at(-1) === KEYS_SETTING ? -1 : names.length;
    const settings = [
      [...names.slice(0, count), KEYS_SETTING],
      [...values.slice(0, count), keyLabels ?? ''],
    ];
    client.transactionSettings = [...settings, true];
  }
  client.keyLabels = keyLabels;
}

/** Makes the pool discard the connection instead of lending it again. */
export function dispose(client: PooledClient, why: unknown): void {
  client.__knex__disposed ??= why;
}

/** Closes the connection at once. Its statements fail with `error`, even if their answers have already arrived. */
export function abandon(client: PooledClient, error: Error): void {
  client.connection.emit('error', error);
  client.connection.stream.destroy();
}

/** Returns whether the connection has no statement in progress. */
export function isIdle(client: PooledClient): boolean {
  return Reflect.get(client, 'readyForQuery') === true;
}

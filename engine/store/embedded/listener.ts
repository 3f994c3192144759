/**
 * Listens for notifications on the embedded database, in the same session that runs its statements.
 *
 * A notification arrives with the result of the statement that sent it. When the pool replaces a failed connection, the new one
 * listens again before it is used.
 */
import { EventEmitter } from 'node:events';
import type { Knex } from 'knex';
import type pg from 'pg';

type OnNotification = (payload: string) => void;

export class EmbeddedListener {
  readonly #listeners = new EventEmitter<Record<string, [payload: string]>>().setMaxListeners(0);
  #knex: Knex | null = null;

  /** Sets the pool whose connection listens. The constructor cannot take it, because the pool is created with this listener. */
  useKnex(knex: Knex): void {
    this.#knex = knex;
  }

  /** Called for each connection of the pool before it is lent. */
  async attach(client: pg.Client): Promise<void> {
    client.on('notification', ({ channel, payload }) => this.#listeners.emit(channel, payload ?? ''));
    for (const channel of this.#listeners.eventNames())
      await client.query(`LISTEN ${quoteIdentifier(channel)}`);
  }

  async listen(channel: string, onNotification: OnNotification): Promise<() => Promise<void>> {
    if (this.#listeners.on(channel, onNotification).listenerCount(channel) === 1)
      await this.#knex?.raw(`LISTEN ${quoteIdentifier(channel)}`);
    return () => this.#forget(channel, onNotification);
  }

  async #forget(channel: string, onNotification: OnNotification): Promise<void> {
    if (this.#listeners.off(channel, onNotification).listenerCount(channel) > 0) return;
    // A failure is ignored: after a close, or while the thread is down, no session is listening.
    await this.#knex?.raw(`UNLISTEN ${quoteIdentifier(channel)}`).catch(() => {});
  }
}

function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""').replaceAll('?', '\\?')}"`;
}

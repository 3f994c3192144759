/**
 * Listening on the embedded database: its one session is also the one that hears.
 *
 * A notification reaches this process with the answer to the statement that sent it. Whenever the pool makes
 * a new connection (the old one failed), it listens again before it is lent.
 */
import { EventEmitter } from 'node:events';
import type { Knex } from 'knex';
import type pg from 'pg';

type OnNotification = (payload: string) => void;

export class EmbeddedListener {
  readonly #listeners = new EventEmitter<Record<string, [payload: string]>>().setMaxListeners(0);
  #knex: Knex | null = null;

  /** The pool whose connection listens; it is made with this listener, so it comes after. */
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
    // After a close, or while the thread is away, there is no session to tell.
    await this.#knex?.raw(`UNLISTEN ${quoteIdentifier(channel)}`).catch(() => {});
  }
}

function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""').replaceAll('?', '\\?')}"`;
}

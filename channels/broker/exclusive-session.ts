/**
 * Lets one replica at a time use a session of a broker, which would otherwise disconnect each client for the next.
 *
 * - The lock is released only after the connection has closed, so that the next holder finds all acknowledgements.
 * - A holder that cannot reach the database stays connected. It cannot commit either, and so acknowledges nothing.
 * - Two holders at once lose nothing: the broker disconnects the first, and sends its messages again.
 */
import { newId } from '../../base/new-id.ts';
import type { StatementRunner } from '../../engine/ports/statement-runner.ts';
import {
  lockBrokerSession,
  SESSION_LOCK_SECONDS,
  unlockBrokerSession,
} from '../../engine/store/broker-sessions.ts';
import type { Connection } from './adapter.ts';
import { pause, StandbyError } from './link.ts';

const EXTEND_MS = (SESSION_LOCK_SECONDS * 1_000) / 4;

export class ExclusiveSession {
  readonly #database: StatementRunner;
  readonly #claim: { readonly name: string; readonly holderId: string; hasSubscribed: boolean };

  constructor(database: StatementRunner, name: string) {
    this.#database = database;
    this.#claim = { name, holderId: newId(), hasSubscribed: false };
  }

  /** Is true once this replica or another has subscribed in the session. */
  get hasSubscribed(): boolean {
    return this.#claim.hasSubscribed;
  }

  /** Holds the lock for as long as `connection` lasts. @throws StandbyError when another replica has it */
  async open(connection: Connection, subscribe: () => Promise<void>): Promise<void> {
    await this.#lock();
    const extending = this.#extend(connection);
    connection.onClose(() => extending.then(() => unlockBrokerSession(this.#database, this.#claim)));
    connection.ended.throwIfAborted();
    await subscribe();
    this.#claim.hasSubscribed = true;
  }

  async #extend({ ended, lost }: Connection): Promise<void> {
    for (await pause(EXTEND_MS, ended); !ended.aborted; await pause(EXTEND_MS, ended))
      await this.#lock().catch((error: unknown) => {
        if (error instanceof StandbyError) lost(error);
      });
  }

  async #lock(): Promise<void> {
    const { isHeld, hasSubscribed } = await lockBrokerSession(this.#database, this.#claim);
    this.#claim.hasSubscribed ||= hasSubscribed;
    if (!isHeld) throw new StandbyError('another replica has the session');
  }
}

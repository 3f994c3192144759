/**
 * Retires the connections of a database user that has been replaced. PostgreSQL keeps the sessions of a user that is dropped, but
 * they lose all their privileges.
 *
 * - A connection is retired only after the new user has logged in, so a wrong secret takes no working connection away.
 * - A pooled connection finishes its transaction first.
 * - A connection that seems to have lost its privileges is not used again, whatever the secret says.
 */
import { asError } from '../../../base/as-error.ts';
import { WakeLoop } from '../../../base/wake-loop.ts';
import type { Log } from '../../telemetry/observe.ts';
import { codeOf, outageError } from './connection-errors.ts';
import { abandon, dispose, type PooledClient } from './pooled-client.ts';

/** A check reads one small file. */
const CHECK_MS = 1_000;

/** These mean: permission denied, no such role, and no such table, which is what a session gets that may not use the schema. */
const LOST_PRIVILEGES = new Set(['42501', '42704', '42P01']);

interface ReplacedUserOptions {
  readonly currentUser: () => string | null;
  readonly logIn: () => Promise<PooledClient>;
  readonly log: Log;
}

export class ReplacedUserWatch {
  readonly #options: ReplacedUserOptions;
  readonly #connections = new Set<{ readonly client: PooledClient; readonly isListener: boolean }>();
  readonly #loop: WakeLoop;

  constructor(options: ReplacedUserOptions) {
    this.#options = options;
    this.#loop = new WakeLoop({
      firstDelayMs: CHECK_MS,
      pass: () => this.#check().then(() => CHECK_MS),
      onFailure: (error, failures) => {
        const notice =
          'the new user of sutra.datasource.url cannot log in, so the connections of the old one stay';
        if (failures === 1)
          options.log.warn('database.user-refused', { notice, cause: asError(error).message });
      },
    });
    void this.#loop.start();
  }

  /** Watches the connection until it ends. */
  add(client: PooledClient, isListener: boolean): void {
    const watched = { client, isListener };
    this.#connections.add(watched);
    client.once('end', () => this.#connections.delete(watched));
    client.connection.on('errorMessage', (error: unknown) => {
      if (LOST_PRIVILEGES.has(codeOf(error))) dispose(client, error);
    });
  }

  close(): Promise<void> {
    return this.#loop.stop();
  }

  async #check(): Promise<void> {
    const { currentUser, logIn, log } = this.#options;
    const named = currentUser();
    if (!named || [...this.#connections].every(({ client }) => client.user === named)) return;
    const fresh = await logIn();
    void fresh.end();
    const old = [...this.#connections].filter(({ client }) => client.user !== fresh.user);
    for (const watched of old) {
      this.#connections.delete(watched);
      if (watched.isListener) abandon(watched.client, outageError('SESSION_GONE'));
      else dispose(watched.client, 'its user has been replaced');
    }
    log.info('database.user-changed', { user: fresh.user, retiredConnections: old.length });
  }
}

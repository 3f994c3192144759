/**
 * PostgreSQL inside this process (PGlite), for a machine with nothing else installed.
 *
 * The same driver, pool and code as with a server (`knex-database.ts`), over a socket that ends in a worker
 * thread. Layout of the directory: `lock.N` (`base/locks/directory-lock.ts`), `postgres` (the data), `postgres.new` (an
 * initialisation under way, or what a killed one left).
 *
 * E1 One process at a time: the directory is locked before anything in it is touched.
 * E2 `postgres` appears complete, by renaming; a kill during the first start leaves only `postgres.new`.
 * E3 One session. While a transaction is open, all others wait their turn, first come first served.
 * E4 When the thread dies, calls reject as unavailable; with a directory, the next one starts it again. If that start fails,
 *    calls reject at once with its error, while further starts are tried in the background.
 * E5 With a directory, a commit is flushed before it is answered (`flush.ts`), so no kill or power failure loses it.
 * E6 A PANIC, such as that of a full disk under the WAL, ends the thread. PGlite would go on without a recovery.
 */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import knexFactory from 'knex';
import type { Knex } from 'knex';
import type pg from 'pg';
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { lockDirectory } from '../../../base/locks/directory-lock.ts';
import type { DirectoryLock } from '../../../base/locks/directory-lock.ts';
import { silentLog } from '../../telemetry/observe.ts';
import type { Log } from '../../telemetry/observe.ts';
import { resultTypes } from '../driver/database-values.ts';
import type { Database } from '../driver/database.ts';
import { KnexDatabase } from '../driver/knex-database.ts';
import { initialDatabaseFile } from './built-databases.ts';
import { EmbeddedHost } from './host.ts';
import { EmbeddedListener } from './listener.ts';
import { EmbeddedSocket } from './socket.ts';

export interface EmbeddedDatabaseOptions {
  /** Without a directory, the data is kept in memory and goes with the process. */
  readonly directory: string | null;
  readonly log?: Log;
  /** The database starts from this tar file, made by `dump`. Default: the build's snapshot of an empty database, if it exists. */
  readonly snapshotFile?: string;
  /** The start waits this long for another process that holds the directory. The default is that of `lockDirectory`. */
  readonly lockPatienceMs?: number;
}

export interface EmbeddedDatabase extends Database {
  /** Returns the data directory as a tar file, taken between two statements. Tests and the build use it. */
  dump(): Promise<Uint8Array>;
  /** Freezes the database's clock until it is set again or the thread ends. Scenarios use it for their virtual time. */
  setClock(nowMs: number): Promise<void>;
  /** Ends the database's thread abruptly, so that tests can simulate a crash. */
  kill(): Promise<void>;
}

/** All callers share one session, so they may wait longer for it than for a connection to a server. */
const ACQUIRE_MS = 30_000;
const QUERY_TIMEOUT_MS = 60_000;
/** The pause after a failed start, so that retries do not keep a core busy. */
const RESTART_PAUSE_MS = 1_000;

/**
 * Opens, and on the first start initialises (some seconds), the embedded database.
 * @throws SUTRA.STORE.DIRECTORY_LOCKED, SUTRA.STORE.DIRECTORY_UNUSABLE
 */
export async function openEmbeddedDatabase(options: EmbeddedDatabaseOptions): Promise<EmbeddedDatabase> {
  const runtime = await EmbeddedRuntime.open(options);
  const database = embeddedDatabaseOver(
    () => runtime.host(),
    options.log ?? silentLog,
    () => runtime.close(),
  );
  return Object.assign(database, {
    dump: async () => (await runtime.host()).dump(),
    setClock: async (nowMs: number) => (await runtime.host()).setClock(nowMs),
    kill: () => runtime.kill(),
  });
}

/** Creates a database on the thread that `openHost` returns. `closeHost` is called after the pool has drained. */
export function embeddedDatabaseOver(
  openHost: () => Promise<EmbeddedHost>,
  log: Log,
  closeHost: () => Promise<void>,
): Database {
  const listener = new EmbeddedListener();
  const knex = createKnex(openHost, listener);
  disableReaping(knex);
  listener.useKnex(knex);
  return new KnexDatabase({
    kind: 'embedded',
    poolSize: 1,
    knex,
    log,
    listen: (channel, onNotification) => listener.listen(channel, onNotification),
    closeRest: closeHost,
  });
}

function createKnex(openHost: () => Promise<EmbeddedHost>, listener: EmbeddedListener): Knex {
  const connection: pg.ClientConfig = {
    stream: () => new EmbeddedSocket(openHost),
    user: 'postgres',
    database: 'postgres',
    password: '',
    host: 'embedded',
    ssl: false,
    connectionTimeoutMillis: ACQUIRE_MS,
    query_timeout: QUERY_TIMEOUT_MS,
    pipeline: true,
    types: resultTypes,
  };
  return knexFactory.knex({
    client: 'pg',
    connection: connection as Knex.PgConnectionConfig,
    version: '18.0',
    log: { warn: () => {}, error: () => {}, debug: () => {}, deprecate: () => {} },
    pool: {
      // The only connection stays open when it is idle, because it also listens for notifications.
      min: 1,
      max: 1,
      acquireTimeoutMillis: ACQUIRE_MS,
      createTimeoutMillis: ACQUIRE_MS,
      propagateCreateError: true,
      // After a failed connect, the pool rejects only one waiting call per interval. A short one answers them all quickly.
      createRetryIntervalMillis: 1,
      afterCreate: (client: pg.Client, done: (error: Error | null, client: pg.Client) => void) => {
        const { connection: wire } = client;
        wire.on('errorMessage', ({ severity }: pg.DatabaseError) => {
          if (severity === 'PANIC' && wire.stream instanceof EmbeddedSocket) wire.stream.killHost();
        });
        listener.attach(client).then(
          () => done(null, client),
          (error: unknown) => done(asError(error), client),
        );
      },
    },
  });
}

/**
 * The pool looks for idle connections with the global `setInterval`, and has no option against it. The one session is never
 * closed for being idle, and under fake timers that interval would keep a test's `runAllTimers` from ending.
 */
function disableReaping(knex: Knex): void {
  const { pool } = knex.client as { readonly pool: object };
  Object.assign(pool, { _startReaping: () => {} });
}

/** Owns the directory lock and the database's thread, and restarts the thread after it dies. */
class EmbeddedRuntime {
  readonly #dataDirectory: string | null;
  readonly #lock: DirectoryLock | null;
  readonly #log: Log;
  #host: EmbeddedHost;
  #restarting: Promise<void> | null = null;
  /** The error of the last failed restart. A successful restart clears it. */
  #failure: Error | null = null;
  #isClosed = false;

  private constructor(
    dataDirectory: string | null,
    lock: DirectoryLock | null,
    host: EmbeddedHost,
    log: Log,
  ) {
    this.#dataDirectory = dataDirectory;
    this.#lock = lock;
    this.#host = host;
    this.#log = log;
  }

  static async open(options: EmbeddedDatabaseOptions): Promise<EmbeddedRuntime> {
    const log = options.log ?? silentLog;
    const snapshotFile = options.snapshotFile ?? initialDatabaseFile();
    if (options.directory === null) {
      const host = await startHost(null, snapshotFile, 'memory:');
      return new EmbeddedRuntime(null, null, host, log);
    }
    const directory = resolve(options.directory);
    await withDirectoryError(directory, mkdir(directory, { recursive: true }));
    let runtime: EmbeddedRuntime | null = null;
    const lost = (): void => {
      log.error('database.directory-lost', { directory });
      if (runtime !== null) void runtime.#abandon();
    };
    const patience = options.lockPatienceMs === undefined ? {} : { patienceMs: options.lockPatienceMs };
    const lock = await withDirectoryError(directory, lockDirectory(directory, { lost, ...patience }));
    try {
      const dataDirectory = join(directory, 'postgres');
      if (!existsSync(dataDirectory)) log.info('database.initialising', { directory: dataDirectory });
      const host = await startHost(dataDirectory, snapshotFile, directory);
      runtime = new EmbeddedRuntime(dataDirectory, lock, host, log);
      return runtime;
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  async host(): Promise<EmbeddedHost> {
    if (!this.#host.isDead || this.#isClosed || this.#dataDirectory === null) return this.#host;
    this.#restarting ??= this.#restart(this.#dataDirectory).finally(() => {
      this.#restarting = null;
    });
    if (this.#failure === null) await this.#restarting;
    if (this.#failure !== null) throw this.#failure;
    return this.#host;
  }

  async kill(): Promise<void> {
    await this.#restarting;
    await this.#host.kill();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#restarting;
    await this.#host.close();
    await this.#lock?.release();
  }

  /** Starts the database's thread again, and never rejects. */
  async #restart(dataDirectory: string): Promise<void> {
    if (this.#failure !== null) await sleep(RESTART_PAUSE_MS);
    if (this.#isClosed) return;
    this.#log.warn('database.thread-restarted', { directory: dataDirectory });
    try {
      this.#host = await startHost(dataDirectory, null, dataDirectory);
      this.#failure = null;
    } catch (error) {
      this.#failure = asError(error);
    }
  }

  /** Stops the database permanently, because another process has taken over its directory. */
  async #abandon(): Promise<void> {
    this.#isClosed = true;
    await this.kill();
  }
}

export function startHost(
  directory: string | null,
  snapshotFile: string | null,
  place: string,
): Promise<EmbeddedHost> {
  return withDirectoryError(place, EmbeddedHost.start({ directory, snapshotFile }));
}

/** Awaits an operation on `directory`, and turns an uncoded error into SUTRA.STORE.DIRECTORY_UNUSABLE. */
async function withDirectoryError<Value>(directory: string, attempt: Promise<Value>): Promise<Value> {
  try {
    return await attempt;
  } catch (error) {
    if (error instanceof EngineError) throw error;
    const why = asError(error).message;
    throw new EngineError(
      'SUTRA.STORE.DIRECTORY_UNUSABLE',
      `the embedded database in ${directory} cannot be opened: ${why}`,
      {
        attributes: { directory },
        cause: error,
      },
    );
  }
}

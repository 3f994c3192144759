/** Where the peers keep their units: a database of their own each, and for two of them a server before it. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  root,
  runCommand,
  startEngine,
  startServer,
  stopEngine,
  type MeasuredEngine,
} from '../engine-process.ts';
import type { PeerDatabase } from './database.ts';
import type { Backend, Endpoint } from './driven-peer.ts';
import type { RestateServer } from './restate-server.ts';

/** The clients are the peer: they speak to PostgreSQL themselves. */
export class DatabaseBackend implements Backend {
  readonly hasOwnWorkers = false;
  readonly #database: PeerDatabase;
  readonly #unfinishedSql: string;

  /** @param unfinishedSql counts, as `count`, the units that are not done */
  constructor(database: PeerDatabase, unfinishedSql: string) {
    this.#database = database;
    this.#unfinishedSql = unfinishedSql;
  }

  create(): Promise<void> {
    return this.#database.create();
  }

  async start(): Promise<Endpoint> {
    await this.#database.settle();
    return { url: this.#database.url, adminUrl: '' };
  }

  unfinished(): Promise<number> {
    return this.#database.count(this.#unfinishedSql);
  }

  commits(): Promise<number> {
    return this.#database.commits();
  }

  async stop(): Promise<void> {}

  drop(): Promise<void> {
    return this.#database.drop();
  }

  pids(): readonly number[] {
    return [];
  }
}

/** A server before a database, as a process of its own. */
export class ServerBackend implements Backend {
  readonly hasOwnWorkers = false;
  readonly #database: PeerDatabase;
  readonly #startServer: (databaseUrl: string) => Promise<MeasuredEngine>;
  readonly #unfinishedSql: string;
  #server: MeasuredEngine | null = null;

  /** @param unfinishedSql counts, as `count`, the units that are not done */
  constructor(
    database: PeerDatabase,
    startServer: (databaseUrl: string) => Promise<MeasuredEngine>,
    unfinishedSql: string,
  ) {
    this.#database = database;
    this.#startServer = startServer;
    this.#unfinishedSql = unfinishedSql;
  }

  create(): Promise<void> {
    return this.#database.create();
  }

  async start(): Promise<Endpoint> {
    await this.#database.settle();
    this.#server = await this.#startServer(this.#database.url);
    return { url: this.#server.url, adminUrl: '' };
  }

  unfinished(): Promise<number> {
    return this.#database.count(this.#unfinishedSql);
  }

  commits(): Promise<number> {
    return this.#database.commits();
  }

  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = null;
    if (server !== null) await stopEngine(server);
  }

  drop(): Promise<void> {
    return this.#database.drop();
  }

  pids(): readonly number[] {
    const pid = this.#server?.process.pid;
    return pid === undefined ? [] : [pid];
  }
}

const UNENDED = 'SELECT count(*) FROM instance WHERE ended_at IS NULL';
const UNENDED_STEPS = 'SELECT count(*) FROM run_step WHERE ended_at IS NULL';

/** Ours: the built engine, with the package of `npm run bench`. */
export function sutraBackend(
  database: PeerDatabase,
  env: Readonly<Record<string, string>>,
  hasRuns = false,
): Backend {
  const start = async (databaseUrl: string): Promise<MeasuredEngine> => {
    const engine = await startEngine({ SUTRA_DATASOURCE_URL: databaseUrl, ...env });
    await runCommand('deploy', join(root, 'bench/package'), '--url', engine.url);
    return engine;
  };
  return new ServerBackend(database, start, hasRuns ? UNENDED_STEPS : UNENDED);
}

export function httpQueueBackend(database: PeerDatabase): Backend {
  return programBackend(database, 'http-queue.ts', 'SELECT count(*) FROM unit');
}

export function rowsOnlyBackend(database: PeerDatabase): Backend {
  return programBackend(database, 'rows-only.ts', UNENDED);
}

function programBackend(database: PeerDatabase, file: string, unfinishedSql: string): Backend {
  const program = fileURLToPath(new URL(file, import.meta.url));
  const start = (databaseUrl: string): Promise<MeasuredEngine> =>
    startServer(['--import', import.meta.resolve('tsx'), program, databaseUrl]);
  return new ServerBackend(database, start, unfinishedSql);
}

/** Restate: its own server, which keeps everything in a folder of its own and needs no PostgreSQL. */
export class RestateBackend implements Backend {
  readonly hasOwnWorkers = true;
  readonly #server: RestateServer;

  constructor(server: RestateServer) {
    this.#server = server;
  }

  create(): Promise<void> {
    return this.#server.prepare();
  }

  start(): Promise<Endpoint> {
    return this.#server.start();
  }

  unfinished(): Promise<number> {
    return this.#server.unfinished();
  }

  async commits(): Promise<null> {
    return null;
  }

  stop(): Promise<void> {
    return this.#server.stop();
  }

  drop(): Promise<void> {
    return this.#server.remove();
  }

  pids(): readonly number[] {
    return this.#server.pids();
  }
}

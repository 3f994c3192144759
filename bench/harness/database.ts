/** The PostgreSQL server of `SUTRA_TEST_DATABASE_URL`, and the databases that a benchmark creates on it. */
import pg from 'pg';
import { onCleanup } from './cleanup.ts';
import { postmasterOf } from './cpu.ts';
import type { Report } from './report.ts';

export interface Server {
  readonly url: string;
  /** The pid of the postmaster, or null if the server is on another machine. */
  readonly postmaster: number | null;
}

const DURABILITY_SETTINGS = ['fsync', 'synchronous_commit'];
const REPORTED_SETTINGS = [
  'server_version',
  ...DURABILITY_SETTINGS,
  'full_page_writes',
  'wal_sync_method',
  'shared_buffers',
  'max_wal_size',
  'max_connections',
  'autovacuum',
];

let databaseCount = 0;

async function withClient<Result>(
  url: string,
  work: (client: pg.Client) => Promise<Result>,
): Promise<Result> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  return work(client).finally(() => client.end());
}

/** Notes the server's settings in the report. @throws Error if its commits are not durable */
export async function findServer(report: Report): Promise<Server> {
  const url = process.env['SUTRA_TEST_DATABASE_URL'];
  if (url === undefined || url === '')
    throw new Error('SUTRA_TEST_DATABASE_URL must name a PostgreSQL server');
  return withClient(url, async (client) => {
    const { rows } = await client.query<{ name: string; value: string; pid: number }>(
      'SELECT name, current_setting(name) AS value, pg_backend_pid() AS pid FROM unnest($1::text[]) AS name',
      [REPORTED_SETTINGS],
    );
    for (const { name, value } of rows) {
      if (DURABILITY_SETTINGS.includes(name) && value !== 'on')
        throw new Error(`${name} is ${value}; it must be on`);
    }
    report.note(`PostgreSQL: ${rows.map(({ name, value }) => `${name}=${value}`).join(', ')}`);
    return { url, postmaster: postmasterOf(rows[0]?.pid ?? NaN) };
  });
}

export class Database {
  readonly url: string;
  readonly server: Server;

  private constructor(url: string, server: Server) {
    this.url = url;
    this.server = server;
  }

  /** Creates a database that the cleanup drops. `commitDelayUs` delays each flush of the WAL, like a slower disk. */
  static async create(server: Server, commitDelayUs?: number): Promise<Database> {
    databaseCount += 1;
    const name = `sutra_bench_${process.pid}_${databaseCount}`;
    const run = (sql: string): Promise<unknown> => withClient(server.url, (client) => client.query(sql));
    await run(`CREATE DATABASE ${name}`);
    onCleanup(() => run(`DROP DATABASE ${name} WITH (FORCE)`));
    if (commitDelayUs !== undefined) {
      await run(`ALTER DATABASE ${name} SET commit_delay = ${commitDelayUs}`);
      await run(`ALTER DATABASE ${name} SET commit_siblings = 0`);
    }
    const url = new URL(server.url);
    url.pathname = `/${name}`;
    return new Database(url.href, server);
  }

  query<Row>(sql: string, values: readonly unknown[] = []): Promise<Row[]> {
    return withClient(this.url, async (client) => (await client.query(sql, [...values])).rows as Row[]);
  }

  /** Returns the column `count` of the first row. */
  async count(sql: string): Promise<number> {
    const [row] = await this.query<{ count: string }>(sql);
    return Number(row?.count);
  }

  /** Vacuums and checkpoints, so that a measurement does not pay for the one before it. */
  async settle(): Promise<void> {
    await this.query('VACUUM (ANALYZE)');
    await this.query('CHECKPOINT');
  }

  /** Changes a setting of the whole server, and the cleanup resets it. */
  async alterSystem(name: string, value: string): Promise<void> {
    const alter = async (change: string): Promise<void> => {
      await this.query(`ALTER SYSTEM ${change}`);
      await this.query('SELECT pg_reload_conf()');
    };
    onCleanup(() => alter(`RESET ${name}`));
    await alter(`SET ${name} = ${value}`);
  }

  /** The WAL that the whole server has ever written. */
  walBytes(): Promise<number> {
    return this.count("SELECT pg_current_wal_insert_lsn() - '0/0' AS count");
  }

  /** The size of tables and indexes, without deleted rows. It rewrites the tables, so no load may be running. */
  async storedBytes(): Promise<number> {
    await this.query('VACUUM FULL');
    return this.count('SELECT pg_database_size(current_database()) AS count');
  }
}

/**
 * The databases that a test runs on: the embedded one, and PostgreSQL when SUTRA_TEST_DATABASE_URL names a server on which
 * databases may be created. With a server, `npm test -- --embedded` says which files still run on the embedded one.
 *
 *   for (const target of testDatabases()) {
 *     describe(`outbox on ${target.name}`, () => {
 *       let database: Database;
 *       before(async () => { database = await target.open(); });
 *       after(() => database.close());
 *
 * Each `open` gives a fresh, migrated database, which `close` drops. Test files may run side by side.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import type { Database } from '../../engine/store/driver/database.ts';
import { openPgDatabase } from '../../engine/store/driver/pg-database.ts';
import { NEWEST_FORMAT } from '../../engine/store/driver/session-settings.ts';
import { embeddedDatabaseOver, openEmbeddedDatabase } from '../../engine/store/embedded/database.ts';
import { EmbeddedHost } from '../../engine/store/embedded/host.ts';
import { emptyDatabase } from '../../engine/store/maintenance/empty-database.ts';
import { migrate } from '../../engine/store/migrate.ts';
import type { Log } from '../../engine/telemetry/observe.ts';
import { silentLog } from '../../engine/telemetry/observe.ts';
import { recordEvidence } from './evidence.ts';
import { copyMigrated, migratedSnapshot, schemaKey } from './migrated-database.ts';

export interface OpenOptions {
  /** PostgreSQL only. Default: 5. */
  readonly poolMax?: number;
  readonly log?: Log;
}

/** One database that lives until `drop`, for tests that open it more than once or start engine processes. */
export interface TestDatabase {
  /** What an engine process needs in its environment to use it. */
  readonly env: Readonly<Record<string, string>>;
  /** `postgres://…`, or null when embedded. */
  readonly url: string | null;
  /** PostgreSQL: as often as you like. Embedded: while nobody else has it open. */
  open(options?: OpenOptions): Promise<Database>;
  drop(): Promise<void>;
}

export type InProcessDatabase = Omit<TestDatabase, 'env'>;

export interface TestTarget {
  readonly name: 'embedded' | 'postgresql';
  /** A fresh, migrated database; `close` drops it. Embedded: in memory. */
  open(options?: OpenOptions): Promise<Database>;
  /** A fresh, migrated database that outlives its connections. Embedded: in a directory. */
  create(): Promise<TestDatabase>;
  /** As `create`, if no other process is to use it. Embedded: in memory, which saves two seconds for each `open`. */
  createInProcess(): Promise<InProcessDatabase>;
}

const SERVER_URL_VARIABLE = 'SUTRA_TEST_DATABASE_URL';
const DEFAULT_POOL_MAX = 5;

export function testDatabases(): readonly TestTarget[] {
  return process.env['SUTRA_TEST_SERVER_ONLY'] === 'true' ? postgresqlOnly() : allDatabases();
}

/** The embedded database first, even in a run on the server alone: for files with tests that only make sense embedded. */
export function allDatabases(): readonly TestTarget[] {
  const url = process.env[SERVER_URL_VARIABLE];
  return url === undefined || url === '' ? [embeddedTarget] : [embeddedTarget, postgresTarget(url)];
}

/**
 * The server alone, for what one embedded database cannot show: several replicas, kills beside a database that lives.
 * Without a server the file has no tests, which test/run.ts accepts from files that call this.
 */
export function postgresqlOnly(): readonly TestTarget[] {
  return allDatabases().filter(({ name }) => name === 'postgresql');
}

/** One of them, the server where there is one: for programs that speak HTTP alone, and cannot see which it is. */
export function anyDatabase(): readonly TestTarget[] {
  return testDatabases().slice(-1);
}

/** A new database that is dropped when it is closed. */
async function openOwn(create: () => Promise<InProcessDatabase>, options?: OpenOptions): Promise<Database> {
  const created = await create();
  const database = await created.open(options);
  const close = database.close.bind(database);
  let closing: Promise<void> | null = null;
  return Object.assign(database, { close: () => (closing ??= close().then(() => created.drop())) });
}

// --- embedded -----------------------------------------------------------------------------------

const embeddedTarget: TestTarget = {
  name: 'embedded',
  open: (options) => openOwn(createInMemory, options),
  createInProcess: createInMemory,
  create: async () => {
    const directory = await mkdtemp(join(tmpdir(), 'sutra-test-'));
    await copyMigrated(directory);
    return {
      env: { SUTRA_DATA_DIR: directory },
      url: null,
      open: async ({ log = silentLog } = {}) => {
        const database = await openEmbeddedDatabase({ directory, log });
        recordEvidence('embedded');
        return database;
      },
      drop: () => rm(directory, { recursive: true, force: true }),
    };
  },
};

/**
 * Threads whose database was dropped: starting one takes a second, emptying one a few milliseconds. They do
 * not keep the process alive.
 */
const idleHosts: EmbeddedHost[] = [];

async function createInMemory(): Promise<InProcessDatabase> {
  const host = await emptyHost();
  let opened: Database | null = null;
  let isDropped = false;
  return {
    url: null,
    open: async ({ log = silentLog } = {}) => {
      assert.ok(
        opened === null && !isDropped,
        'an embedded database is open only once at a time, until it is dropped',
      );
      recordEvidence('embedded');
      return (opened = databaseOn(host, log, () => (opened = null)));
    },
    drop: async () => {
      await opened?.close();
      if (!isDropped && !host.isDead) idleHosts.push(host);
      isDropped = true;
    },
  };
}

async function emptyHost(): Promise<EmbeddedHost> {
  const idle = idleHosts.pop();
  const host =
    idle ?? (await EmbeddedHost.start({ directory: null, snapshotFile: await migratedSnapshot() }));
  const database = databaseOn(host, silentLog);
  try {
    const schema = await schemaOf(database);
    if (idle === undefined) pristineSchema = schema;
    if (schema === pristineSchema) {
      if (idle !== undefined) await empty(database);
      return host;
    }
  } finally {
    await database.close();
  }
  // A test has changed the schema.
  await host.kill();
  return emptyHost();
}

function databaseOn(host: EmbeddedHost, log: Log, onClose = (): unknown => null): Database {
  host.ref();
  return embeddedDatabaseOver(
    () => Promise.resolve(host),
    log,
    async () => {
      host.unref();
      onClose();
    },
  );
}

/** Its relations and their column counts, as one text. */
async function schemaOf(database: Database): Promise<string | undefined> {
  const text = `
SELECT string_agg(relname || ' ' || relnatts, ',' ORDER BY relname) AS schema
  FROM pg_class
 WHERE relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace, 'pg_toast'::regnamespace)`;
  const [row] = await database.run<{ schema: string }>({ name: '', text }, []);
  return row?.schema;
}

let pristineSchema: string | undefined;

async function empty(database: Database): Promise<void> {
  await emptyDatabase(database);
  await database.knex('database_format').update({ number: NEWEST_FORMAT });
}

// --- PostgreSQL ---------------------------------------------------------------------------------

let template: Promise<string> | null = null;
/** Copying files takes half the CPU time of the default, but needs checkpoints, which are cheap only without `fsync`. */
let strategy = '';

function postgresTarget(serverUrl: string): TestTarget {
  const create = async (): Promise<TestDatabase & { readonly url: string }> => {
    const name = `sutra_test_p${process.pid}_${randomBytes(6).toString('hex')}`;
    const copy = async (): Promise<void> => {
      const from = await (template ??= makeTemplate(serverUrl));
      await administer(serverUrl, (admin) =>
        admin.query(`CREATE DATABASE ${name} TEMPLATE ${from} ${strategy}`),
      );
    };
    await copy().catch((error: unknown) => {
      // A run of a checkout with another schema has dropped the template.
      if ((error as pg.DatabaseError).code !== '3D000') throw error;
      template = null;
      return copy();
    });
    const url = withDatabase(serverUrl, name);
    return {
      env: { SUTRA_DATASOURCE_URL: url },
      url,
      open: async ({ poolMax = DEFAULT_POOL_MAX, log = silentLog } = {}) => {
        const database = await openPgDatabase({ url, poolMax, log });
        recordEvidence('postgresql');
        return database;
      },
      drop: () =>
        administer(serverUrl, async (admin) => {
          await admin.query(`DROP DATABASE IF EXISTS ${name} WITH (FORCE)`);
        }),
    };
  };
  return { name: 'postgresql', create, createInProcess: create, open: (options) => openOwn(create, options) };
}

async function makeTemplate(serverUrl: string): Promise<string> {
  const name = `sutra_test_template_${await schemaKey()}`;
  const draft = `${name}_new`;
  await administer(serverUrl, async (admin) => {
    await admin.query(`SELECT pg_advisory_lock(hashtext('sutra_test_template'))`);
    const mayCopyFiles = `SELECT WHERE current_setting('server_version_num')::integer >= 150000 AND current_setting('fsync') = 'off'`;
    if ((await admin.query(mayCopyFiles)).rowCount === 1) strategy = 'STRATEGY FILE_COPY';
    await dropLeftOvers(admin, name);
    const found = await admin.query('SELECT 1 FROM pg_database WHERE datname = $1', [name]);
    if (found.rowCount !== 0) return;
    await admin.query(`DROP DATABASE IF EXISTS ${draft} WITH (FORCE)`);
    await admin.query(`CREATE DATABASE ${draft} TEMPLATE template0`);
    const database = await openPgDatabase({ url: withDatabase(serverUrl, draft), poolMax: 1 });
    try {
      await migrate(database);
    } finally {
      await database.close();
    }
    await admin.query(`ALTER DATABASE ${draft} RENAME TO ${name}`);
  });
  return name;
}

/** Other checkouts may be running their tests on the same server. */
const KEPT_TEMPLATES = 12;

/** Databases of test processes that were killed, and old templates of other schemas. */
async function dropLeftOvers(admin: pg.Client, template: string): Promise<void> {
  const { rows } = await admin.query<{ datname: string }>(
    `SELECT datname FROM pg_database WHERE datname LIKE 'sutra\\_test\\_%' AND datname <> $1 ORDER BY oid DESC`,
    [template],
  );
  const kept = rows.filter(({ datname }) => datname.includes('_template_')).slice(0, KEPT_TEMPLATES);
  for (const { datname } of rows.filter((row) => !kept.includes(row))) {
    const pid = /^sutra_test_p(\d+)_/.exec(datname)?.[1];
    if (pid !== undefined && isRunning(Number(pid))) continue;
    // Not by force: what somebody is connected to is in use.
    await admin.query(`DROP DATABASE IF EXISTS ${datname}`).catch(() => {});
  }
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

async function administer<Result>(
  serverUrl: string,
  work: (admin: pg.Client) => Promise<Result>,
): Promise<Result> {
  const admin = new pg.Client({ connectionString: serverUrl });
  await admin.connect();
  try {
    return await work(admin);
  } finally {
    await admin.end();
  }
}

function withDatabase(serverUrl: string, name: string): string {
  const url = new URL(serverUrl);
  url.pathname = `/${name}`;
  return url.href;
}

/**
 * Empty, migrated databases in memory, for scenarios and test engines.
 *
 * Starting PostgreSQL costs far more than a test does. So the first database is unpacked from a snapshot that the build has
 * migrated, and the thread of a closed database is emptied and used again. Databases that are open together share nothing.
 */
import { createHash } from 'node:crypto';
import { clearTimeout, setTimeout } from 'node:timers';
import { silentLog } from '../../telemetry/observe.ts';
import { emptyDatabase } from '../maintenance/empty-database.ts';
import { checksumOf, migrate } from '../migrate.ts';
import { migrations } from '../migration-list.ts';
import { builtDatabaseFile, initialDatabaseFile } from './built-databases.ts';
import { embeddedDatabaseOver, openEmbeddedDatabase, startHost, type EmbeddedDatabase } from './database.ts';
import type { EmbeddedHost } from './host.ts';

/** An idle thread holds much memory, so it ends if no test asks for it within this time. The number is a guess. */
const IDLE_MS = 10_000;

const idle: { readonly host: EmbeddedHost; readonly timer: NodeJS.Timeout }[] = [];

/** @throws SUTRA.STORE.DIRECTORY_UNUSABLE with PostgreSQL's reason, if it does not start */
export async function openScratchDatabase(): Promise<EmbeddedDatabase> {
  const used = takeIdleHost();
  const snapshotFile = used === null ? builtDatabaseFile(migratedSnapshotName()) : null;
  const host = used ?? (await startHost(null, snapshotFile ?? initialDatabaseFile(), 'memory:'));
  const database = borrow(host);
  try {
    if (used !== null) {
      await host.setClock(null);
      await emptyDatabase(database);
    } else if (snapshotFile === null) {
      await migrate(database);
    }
    return database;
  } catch (error) {
    await host.kill();
    await database.close();
    throw error;
  }
}

/** The name changes with the migrations, so a run from the sources never takes the snapshot of an older build. */
export function migratedSnapshotName(): string {
  const hash = createHash('sha256');
  for (const migration of migrations) hash.update(checksumOf(migration));
  return `schema-${hash.digest('hex').slice(0, 12)}.tar.br`;
}

/** Makes a migrated database, and returns its data directory as a tar file. */
export async function dumpMigratedDatabase(): Promise<Uint8Array> {
  const database = await openEmbeddedDatabase({ directory: null });
  try {
    await migrate(database);
    // The template databases are never used, and without them the snapshot is a third smaller.
    await database.knex.raw('UPDATE pg_database SET datistemplate = false');
    for (const name of ['template0', 'template1']) await database.knex.raw(`DROP DATABASE ${name}`);
    // Without a checkpoint, every start from the snapshot would replay the log.
    await database.knex.raw('CHECKPOINT');
    return await database.dump();
  } finally {
    await database.close();
  }
}

/** A closed database cannot reach the thread, because work that outlives one test must not change the next test's data. */
function borrow(host: EmbeddedHost): EmbeddedDatabase {
  let isClosed = false;
  const openHost = (): Promise<EmbeddedHost> =>
    isClosed ? Promise.reject(new Error('the database is closed')) : Promise.resolve(host);
  const release = (): Promise<void> => {
    if (!isClosed) keepIdle(host);
    isClosed = true;
    return Promise.resolve();
  };
  return Object.assign(embeddedDatabaseOver(openHost, silentLog, release), {
    dump: async () => (await openHost()).dump(),
    setClock: async (nowMs: number) => (await openHost()).setClock(nowMs),
    kill: async () => (await openHost()).kill(),
  });
}

function keepIdle(host: EmbeddedHost): void {
  const end = (): void => {
    idle.splice(idle.indexOf(entry), 1);
    void host.kill();
  };
  const entry = { host, timer: setTimeout(end, IDLE_MS).unref() };
  host.unref();
  idle.push(entry);
}

function takeIdleHost(): EmbeddedHost | null {
  const entry = idle.pop();
  if (entry === undefined) return null;
  clearTimeout(entry.timer);
  if (entry.host.isDead) return takeIdleHost();
  entry.host.ref();
  return entry.host;
}

/**
 * Runs the migrations of a declared store, and finds its table.
 *
 * - The package's SQL runs only on a connection of the store's own user, and only in the engine's database.
 * - All migrations of a store are one transaction, under a lock that every replica takes.
 * - Turns use the table through the engine's connection, so the store's user must itself have the rights that they use.
 */
import pg from 'pg';
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { silentLog } from '../../telemetry/observe.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Database, Statement } from '../driver/database.ts';
import { PgConnector } from '../driver/pg-connector.ts';
import { defaultTimeouts } from '../driver/pg-database.ts';
import { readTarget, type PgTarget } from '../driver/pg-target.ts';
import { onlyRow } from '../driver/returning.ts';
import { tableStatements, type StoreTable } from './table-records.ts';

export interface StoreSetup {
  readonly url: string;
  /** If this is null, the URL names the user. */
  readonly user: string | null;
  readonly password: string | null;
  readonly migrations: readonly { readonly path: string; readonly sql: string }[];
  /** The labels to write into each row, by column name, if the table has that column. This is null if the store needs no table. */
  readonly labels: StoreTable['labels'] | null;
}

/** A declared data store cannot be used. The message says why, and contains no secret. */
export class StoreUnusable extends Error {
  override readonly name = 'StoreUnusable';
}

const OWN_DATABASE = "must name the engine's own PostgreSQL database, because a turn is one commit";
const MAX_MESSAGE_LENGTH = 300;
/** A store's migration waits only this long for a table, because turns queue after it. The time is a guess. */
const LOCK_TIMEOUT = '5s';

/** The server is identified by its start time, because no two servers start in the same microsecond. */
export const READ_DATABASE_IDENTITY: Statement = {
  name: 'read_database_identity',
  text: `
SELECT current_database()::text AS name, extract(epoch FROM pg_postmaster_start_time())::text AS server,
  current_user::text AS role`,
};

interface Identity {
  readonly name: string;
  readonly server: string;
  readonly role: string;
}

const FIND_TABLE = `
SELECT n.nspname::text AS schema,
  ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = c.oid AND NOT attisdropped) AS columns,
  EXISTS (
    SELECT FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey)
    WHERE i.indrelid = c.oid AND i.indisunique AND a.attname = 'store_key'
  ) AS "isKeyed",
  has_schema_privilege($1::name, n.oid, 'USAGE') AS "isVisible",
  (SELECT bool_and(has_table_privilege($1::name, c.oid, wanted))
    FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) AS wanted) AS "isGranted"
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.oid = to_regclass('data_store') AND c.relpersistence <> 't'`;

interface FoundTable {
  readonly schema: string;
  readonly columns: readonly string[];
  readonly isKeyed: boolean;
  readonly isVisible: boolean;
  readonly isGranted: boolean;
}

/** Returns null if the store needs no table. @throws StoreUnusable */
export async function prepareTable(database: Database, setup: StoreSetup): Promise<StoreTable | null> {
  if (database.kind === 'embedded')
    throw new StoreUnusable(`its URL ${OWN_DATABASE}, and this engine has the embedded one`);
  const own = onlyRow(await database.run<Identity>(READ_DATABASE_IDENTITY, []));
  const target = targetOf(setup, own);
  const connecting = new PgConnector(target, defaultTimeouts).connect('sutra-store', own.name);
  const { client } = await failingAs(`its URL ${OWN_DATABASE}, and no connection could be had`, connecting);
  try {
    const [other] = (
      await failingAs('its connection failed', client.query<Identity>(READ_DATABASE_IDENTITY.text))
    ).rows;
    if (other?.server !== own.server || other.name !== own.name)
      throw new StoreUnusable(`its URL ${OWN_DATABASE}, and it names another server`);
    await failingAs('the lock for its migrations was not free', begin(client, target));
    for (const { path, sql } of setup.migrations) await failingAs(`${path} failed`, client.query(sql));
    const table =
      setup.labels &&
      (await failingAs('data_store cannot be used', grantTable(client, own.role, setup.labels)));
    await failingAs('its migrations failed', client.query('COMMIT'));
    if (table !== null)
      await failingAs(
        `the role ${own.role} cannot use data_store`,
        tryStatements(table, (text, values) => database.run({ name: '', text }, values)),
      );
    return table;
  } finally {
    await client.end();
  }
}

function targetOf({ url, user, password }: StoreSetup, own: Identity): PgTarget {
  let target: PgTarget;
  try {
    target = readTarget(url, silentLog);
  } catch {
    throw new StoreUnusable(`its URL ${OWN_DATABASE}, and it cannot be read as a postgresql:// URL`);
  }
  if ((target.parameters.get('dbname') ?? target.database) !== own.name)
    throw new StoreUnusable(`its URL ${OWN_DATABASE}, and it names another`);
  // An unknown URL parameter is refused, because its author may have meant it to choose the schema.
  if (target.ignored.length > 0)
    throw new StoreUnusable(
      `its URL has the unknown parameter ${target.ignored.join(', ')}; search_path chooses the schema`,
    );
  // Without a user and a password, the driver would take the engine's own from PGUSER, PGPASSWORD or .pgpass.
  const named = user ?? target.user;
  if (named === null || named === '') throw new StoreUnusable('it has no user: give it a username-ref');
  const given = password ?? target.password ?? '';
  return { ...target, user: named, password: given === '' ? 'none' : given };
}

async function begin(client: pg.Client, { settings }: PgTarget): Promise<void> {
  await client.query(`BEGIN; SET LOCAL statement_timeout = ${defaultTimeouts.statementMs}`);
  await client.query(`SELECT pg_advisory_xact_lock(${advisoryLocks.storeMigrations})`);
  await client.query(`SET LOCAL lock_timeout = '${LOCK_TIMEOUT}'`);
  const path = settings.get('search_path');
  if (path !== undefined) await client.query("SELECT set_config('search_path', $1, true)", [path]);
}

async function grantTable(
  client: pg.Client,
  role: string,
  labels: StoreTable['labels'],
): Promise<StoreTable> {
  const [found] = (await client.query<FoundTable>(FIND_TABLE, [role])).rows;
  if (found === undefined)
    throw new Error("there is no such table in the schemas of the store's search_path");
  if (!found.isKeyed) throw new Error('it needs a primary key on store_name and store_key');
  const table = {
    schema: found.schema,
    labels: Object.fromEntries(Object.entries(labels).filter(([column]) => found.columns.includes(column))),
  };
  await tryStatements(table, (text, values) => client.query(text, values));
  const [schema, engine] = [pg.escapeIdentifier(found.schema), pg.escapeIdentifier(role)];
  if (!found.isVisible) await client.query(`GRANT USAGE ON SCHEMA ${schema} TO ${engine}`);
  if (!found.isGranted)
    await client.query(`GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.data_store TO ${engine}`);
  return table;
}

/** Runs each statement without rows, which checks columns, types and rights. */
async function tryStatements(
  table: StoreTable,
  run: (text: string, values: unknown[]) => Promise<unknown>,
): Promise<void> {
  for (const [name, { text }] of Object.entries(tableStatements(table)))
    await run(
      text,
      Array.from({ length: name === 'insert' || name === 'update' ? 5 : 3 }, () => []),
    );
}

async function failingAs<Result>(what: string, work: Promise<Result>): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof EngineError) throw error;
    throw new StoreUnusable(`${what}: ${asError(error).message.slice(0, MAX_MESSAGE_LENGTH)}`);
  }
}

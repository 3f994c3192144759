/** Finds the engine's installation in a database, and whether the engine can run on it. Nothing here changes the database. */
import { EngineError } from '../../base/engine-error.ts';
import type { Log } from '../telemetry/observe.ts';
import { tableNamesWith } from './catalogue/selections.ts';
import type { StoreCode } from './driver/codes.ts';
import type { Connection, Statement } from './driver/database.ts';

const MIN_SERVER_VERSION = 130_000;

/** An engine that applies no migration only reads their ledger. */
const WRITTEN_TABLES = tableNamesWith(({ name }) => name !== 'schema_migration');

interface InstallationRow {
  readonly database: string;
  readonly role: string;
  readonly schema: string;
  readonly encoding: string;
  /** The number is `server_version_num`, in which 150004 means 15.4. */
  readonly serverVersion: number;
  readonly isReadOnly: boolean;
  readonly hasSchema: boolean;
  readonly canUseSchema: boolean;
  /** The schema has the table in which the engine records its migrations. */
  readonly hasLedger: boolean;
}

export interface Installation extends InstallationRow {
  readonly applied: readonly { readonly version: number; readonly name: string; readonly checksum: string }[];
}

/** The session's `search_path` is one schema. An application's table named `schema_migration` has other columns. */
export const READ_INSTALLATION: Statement = {
  name: 'read_installation',
  text: `
SELECT current_database()::text AS "database",
  current_user::text AS "role",
  s.name AS "schema",
  current_setting('server_encoding') AS "encoding",
  current_setting('server_version_num')::integer AS "serverVersion",
  current_setting('transaction_read_only') = 'on' AS "isReadOnly",
  n.oid IS NOT NULL AS "hasSchema",
  coalesce(has_schema_privilege(n.oid, 'USAGE'), true) AS "canUseSchema",
  (SELECT count(*) = 4
   FROM pg_class c
   JOIN pg_attribute a ON a.attrelid = c.oid
   WHERE c.relnamespace = n.oid
     AND c.relname = 'schema_migration'
     AND a.attname IN ('version', 'name', 'checksum', 'applied_at')) AS "hasLedger"
FROM unnest(parse_ident(current_setting('search_path'))) AS s (name)
LEFT JOIN pg_namespace n ON n.nspname = s.name`,
};

export const READ_APPLIED_MIGRATIONS: Statement = {
  name: 'read_applied_migrations',
  text: `
SELECT version, name, checksum
FROM schema_migration
ORDER BY version`,
};

/** @throws SUTRA.STORE.PERMISSION_DENIED when the role may not use the schema, which would look empty to it */
export async function readInstallation(connection: Connection): Promise<Installation> {
  const [row] = await connection.run<InstallationRow>(READ_INSTALLATION, []);
  if (row === undefined) throw new TypeError('the session has no search_path');
  if (!row.canUseSchema)
    throw denied(`the role ${row.role} lacks the privilege USAGE on schema ${row.schema}`);
  const applied = row.hasLedger
    ? await connection.run<Installation['applied'][number]>(READ_APPLIED_MIGRATIONS, [])
    : [];
  return { applied, ...row };
}

/**
 * Refuses a server that is too old. An encoding other than UTF8 is only logged, because release 0.1.0 accepted it.
 * @throws SUTRA.STORE.DATABASE_UNSUITABLE
 */
export function checkSuitable({ database, encoding, serverVersion }: Installation, log: Log): void {
  const code: StoreCode = 'SUTRA.STORE.DATABASE_UNSUITABLE';
  if (serverVersion < MIN_SERVER_VERSION) {
    const major = Math.floor(serverVersion / 10_000);
    throw new EngineError(code, `the server is PostgreSQL ${major}; the engine needs 13 or later`);
  }
  if (encoding === 'UTF8') return;
  const problem = `the database ${database} has the encoding ${encoding}, and the engine needs UTF8`;
  log.error('database.encoding', {
    notice: `${problem}: a request with a character that the encoding lacks is refused. Dump it and restore it into a UTF8 database`,
  });
}

export const READ_MISSING_PRIVILEGES: Statement = {
  name: 'read_missing_privileges',
  text: `
SELECT current_user::text AS "role",
  p.name AS "privilege",
  array_agg(t.name ORDER BY t.name) AS "tables"
FROM unnest($1::text[]) AS t (name)
CROSS JOIN unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) AS p (name)
WHERE NOT has_table_privilege(to_regclass(t.name), p.name)
GROUP BY p.name
ORDER BY p.name`,
};

/**
 * A missing grant stops the start, and not the first request that needs it.
 * @throws SUTRA.STORE.PERMISSION_DENIED
 */
export async function checkPrivileges(connection: Connection): Promise<void> {
  const missing = await connection.run<{ role: string; privilege: string; tables: string[] }>(
    READ_MISSING_PRIVILEGES,
    [WRITTEN_TABLES],
  );
  if (missing[0] === undefined) return;
  const privileges = missing.map(({ privilege }) => privilege).join(', ');
  const names = [...new Set(missing.flatMap((row) => row.tables))].join(', ');
  throw denied(`the role ${missing[0].role} lacks privileges (${privileges}) on these tables: ${names}`);
}

export interface MissingGrant {
  readonly role: string;
  /** This statement grants what is missing. It needs the role that owns the tables. */
  readonly remedy: string;
}

/** A role that was granted INSERT on the tasks is taken for an engine's. It needs the same privileges on every table as on that one. */
export const LIST_MISSING_GRANTS: Statement = {
  name: 'list_missing_grants',
  text: `
SELECT r.rolname::text AS "role",
  format('GRANT %s ON %s TO %I;',
    string_agg(DISTINCT p.name, ', '),
    string_agg(DISTINCT format('%I.%I', current_schema(), t.name), ', '),
    r.rolname) AS "remedy"
FROM pg_class c
CROSS JOIN aclexplode(c.relacl) AS a
JOIN pg_roles r ON r.oid = a.grantee
CROSS JOIN unnest($1::text[]) AS t (name)
CROSS JOIN unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) AS p (name)
WHERE c.oid = to_regclass('external_task')
  AND a.privilege_type = 'INSERT'
  AND has_table_privilege(r.oid, c.oid, p.name)
  AND NOT has_table_privilege(r.oid, to_regclass(t.name), p.name)
GROUP BY r.rolname
ORDER BY r.rolname`,
};

/** A role that was granted its tables one by one lacks those of a new migration, which its running replicas may already need. */
export function listMissingGrants(connection: Connection): Promise<readonly MissingGrant[]> {
  return connection.run<MissingGrant>(LIST_MISSING_GRANTS, [WRITTEN_TABLES]);
}

function denied(message: string): EngineError {
  return new EngineError('SUTRA.STORE.PERMISSION_DENIED', message);
}

/**
 * Chooses the schema of the engine's tables.
 *
 * `sutra.datasource.schema` is taken as it is. Without it, the engine looks for its tables on the URL's `search_path`. Release 0.1.0
 * put them into `public` whatever the URL said, or, behind a pooler, into the role's default schema. If they are only there,
 * nobody can tell whether the URL means that installation or a second one, so it is refused.
 */
import type pg from 'pg';
import type { Log } from '../../telemetry/observe.ts';
import type { PgTarget } from './pg-target.ts';

export interface SchemaSearch {
  readonly configured: string | null;
  readonly target: PgTarget;
  /** A pooler stands between the engine and the server. */
  readonly isProxied: boolean;
}

/** This asks the catalogue, which every role may read. It looks for two tables, because an application may have one of either name. */
const FIND_INSTALLATION = `
SELECT n.nspname::text AS "name"
FROM pg_catalog.pg_namespace n
JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid
WHERE n.nspname = ANY ($1::text[])
  AND c.relname IN ('schema_migration', 'external_task')
GROUP BY n.nspname
HAVING count(*) = 2
ORDER BY array_position($1::text[], n.nspname::text)`;

const READ_DEFAULTS = `
SELECT current_schemas(false)::text[] AS "path",
  (SELECT nspname::text FROM pg_catalog.pg_namespace WHERE nspname = current_user) AS "ofUser"`;

export async function findSchema(client: pg.Client, search: SchemaSearch, log: Log): Promise<string> {
  const { configured, target, isProxied } = search;
  if (configured !== null) {
    const found = await findInstallation(client, [configured, 'public']);
    if (found !== null && found !== configured) {
      const notice = `schema ${configured} starts empty, and schema public holds another installation, which is not used`;
      log.warn('database.other-installation', { notice });
    }
    return configured;
  }
  if (target.searchPath.length === 0 && !isProxied) return 'public';
  const [defaults] = (await client.query<{ path: string[]; ofUser: string | null }>(READ_DEFAULTS)).rows;
  const named = target.searchPath.flatMap((name) => (name === '$user' ? (defaults?.ofUser ?? []) : name));
  const ofRole = isProxied ? (defaults?.path ?? []) : [];
  const wanted = named[0] ?? (target.isPooled === true ? ofRole[0] : undefined) ?? 'public';
  const found = await findInstallation(client, [...named, ...ofRole, 'public']);
  if (found !== null && named.length > 0 && !named.includes(found)) {
    throw new Error(
      `the URL's search_path begins with ${wanted}, but the engine's tables are in ${found}; ` +
        `set sutra.datasource.schema to ${found} to use them, or to ${wanted} for a new installation`,
    );
  }
  return found ?? wanted;
}

/** The first of the schemas that holds the engine's tables, or null. */
export async function findInstallation(
  client: pg.Client,
  schemas: readonly string[],
): Promise<string | null> {
  return (await client.query<{ name: string }>(FIND_INSTALLATION, [schemas])).rows[0]?.name ?? null;
}

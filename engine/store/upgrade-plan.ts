/** Says what the pending migrations will do, for `sutra db migrate --dry-run`. It only reads, so the replicas may still run. */
import type { Connection, Database, Statement } from './driver/database.ts';
import { returningOne, returningRows } from './driver/returning.ts';
import { tableOfIndex } from './format/follow-ups.ts';
import { describeOlderReplicas } from './format/stop.ts';
import { neededStop, type MigrationStatus } from './migrate.ts';
import type { Migration } from './migration-list.ts';

/** These two were measured with `npm run bench:upgrade`. */
const MS_PER_UPGRADE = 500;
const MS_PER_MIGRATION = 20;
/** This is a guess at a disk's speed. Tables that are in memory were read two to three times as fast. */
const BYTES_PER_MS = 300_000;

export interface UpgradePlan {
  /** Sentences about the changes that operators can notice. */
  readonly changes: readonly string[];
  /** Sentences about what a person must do. */
  readonly steps: readonly string[];
  /** The estimated duration of `sutra db migrate`. */
  readonly estimatedMs: number;
  /** This part of the duration builds indexes. On a server, replicas can run meanwhile. */
  readonly indexMs: number;
}

/** A table that a pending migration creates has no size yet. */
export const SUM_TABLE_SIZES: Statement = {
  name: 'sum_table_sizes',
  text: `
SELECT COALESCE(sum(pg_relation_size(to_regclass(name))), 0)::double precision AS bytes
FROM unnest($1::text[]) AS name`,
};

const sumTableSizes = returningOne<{ bytes: number }, [tables: readonly string[]]>(SUM_TABLE_SIZES);

export const READ_OWNER: Statement = {
  name: 'read_owner',
  text: `
SELECT pg_get_userbyid(relowner)::text AS owner, pg_has_role(relowner, 'USAGE') AS "isOwner"
FROM pg_class
WHERE oid = to_regclass('schema_migration')`,
};

const readOwner = returningOne<{ owner: string; isOwner: boolean }>(READ_OWNER);

/** Finds the roles that were granted INSERT on the tasks, and that no default privilege lets insert into a new table. */
export const LIST_ROLES_WITHOUT_DEFAULTS: Statement = {
  name: 'list_roles_without_defaults',
  text: `
SELECT r.rolname::text AS role
FROM pg_class AS c
CROSS JOIN aclexplode(c.relacl) AS a
JOIN pg_roles AS r ON r.oid = a.grantee
WHERE c.oid = to_regclass('external_task') AND a.privilege_type = 'INSERT' AND NOT pg_has_role(r.oid, c.relowner, 'USAGE')
  AND NOT EXISTS (
    SELECT FROM pg_default_acl AS d
    CROSS JOIN aclexplode(d.defaclacl) AS given
    WHERE (d.defaclrole, d.defaclobjtype) = (c.relowner, 'r') AND d.defaclnamespace IN (0, c.relnamespace)
      AND (given.grantee, given.privilege_type) = (r.oid, 'INSERT'))
ORDER BY r.rolname`,
};

const listRolesWithoutDefaults = returningRows<{ role: string }>(LIST_ROLES_WITHOUT_DEFAULTS);

export async function planUpgrade(database: Database, status: MigrationStatus): Promise<UpgradePlan> {
  const { pending, applied } = status;
  if (pending.length === 0) return { changes: [], steps: [], estimatedMs: 0, indexMs: 0 };
  const duration = await estimateDuration(database, pending);
  if (applied.length === 0) return { changes: ['The tables are created.'], steps: [], ...duration };
  const forPackages = pending.some(({ rewritesPackages }) => rewritesPackages)
    ? await (await import('./upgrades/rewrite-packages.ts')).planRewrites(database)
    : { steps: [], ms: 0 };
  return {
    changes: pending.flatMap(({ change }) => change ?? []),
    steps: [
      ...(database.kind === 'postgresql' ? await stepsOnServer(database, status) : []),
      ...pending.flatMap(({ step }) => step ?? []),
      ...forPackages.steps,
    ],
    ...duration,
    estimatedMs: duration.estimatedMs + forPackages.ms,
  };
}

async function estimateDuration(
  connection: Connection,
  pending: readonly Migration[],
): Promise<Pick<UpgradePlan, 'estimatedMs' | 'indexMs'>> {
  const scannedTables = pending.flatMap(({ scans = [] }) => scans);
  const indexedTables = pending.flatMap(({ indexes = {} }) => Object.values(indexes).map(tableOfIndex));
  const scanMs = (await sumTableSizes(connection, scannedTables)).bytes / BYTES_PER_MS;
  const indexMs = (await sumTableSizes(connection, indexedTables)).bytes / BYTES_PER_MS;
  const fixedMs = MS_PER_UPGRADE + pending.length * MS_PER_MIGRATION;
  return { estimatedMs: Math.ceil(fixedMs + scanMs + indexMs), indexMs: Math.ceil(indexMs) };
}

async function stepsOnServer(connection: Connection, status: MigrationStatus): Promise<string[]> {
  const steps: string[] = [];
  const stop = neededStop(status);
  if (stop !== null) {
    const replicas = await describeOlderReplicas(connection, stop);
    const seen = replicas.length === 0 ? 'None is seen now' : `These run now: ${replicas.join(', ')}`;
    steps.push(`Stop every replica of the older release first. ${seen}.`);
  }
  const { owner, isOwner } = await readOwner(connection);
  if (!isOwner) steps.push(`Run the migration as ${owner}, which owns the tables.`);
  if (status.pending.some(({ sql }) => sql.includes('CREATE TABLE'))) {
    for (const { role } of await listRolesWithoutDefaults(connection))
      steps.push(`The role ${role} will lack the new tables. Run the GRANT that the migration prints.`);
  }
  return steps;
}

/**
 * Stores deployments: the files of each package, and whether it is active, draining or retired.
 *
 * The unique index `deployment_active` allows one active deployment for each tenant and module. The commit that activates or
 * drains a deployment also adds or removes its start timers and start signals.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { advisoryLocks } from './advisory-locks.ts';
import type { Connection, Database, Statement } from './driver/database.ts';
import { returningFirst, returningIds, returningRows } from './driver/returning.ts';
import { NEWEST_FORMAT } from './driver/session-settings.ts';
import { followActivation, HAS_NOTICE } from './notices.ts';
import type { StoreTable } from './tables/table-records.ts';
import {
  moveKnownTimers,
  readEarlierTimers,
  type EarlierTimer,
  type KnownTimer,
} from './triggers/known-timers.ts';
import {
  disarmModule,
  insertSignalStarts,
  insertStartTimers,
  type ArmedStartTimer,
  type SignalStartRow,
} from './triggers/start-timers.ts';

export interface DeploymentFile {
  readonly path: string;
  readonly content: Uint8Array;
}

export interface NewDeployment {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
  readonly files: readonly DeploymentFile[];
  /** The variable paths by which the deployment's instances are indexed for search. */
  readonly searchable?: readonly string[] | undefined;
  /** Those of the paths whose values stay readable under encryption. */
  readonly plainPaths?: readonly string[] | undefined;
  /** Maps the name of each declared data store to its table. */
  readonly storeTables?: ReadonlyMap<string, StoreTable>;
  /** Maps a process id to the retention of its instances, in milliseconds. */
  readonly retention?: ReadonlyMap<string, number> | undefined;
  /** Maps the name of each definition to its version (`camunda/versions.ts`). */
  readonly versions?: ReadonlyMap<string, object> | undefined;
  /** The package has `on-incident`. */
  readonly sendsNotices?: boolean;
}

export interface LiveDeploymentRow {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
  readonly state: 'active' | 'draining';
  readonly deployedAt: Date;
}

/** A deployment starts instances by itself on these timers and signals. */
export interface StartTriggers {
  readonly timers: readonly ArmedStartTimer[];
  /** All timers that the module has had, with those of this deployment. */
  readonly known?: readonly KnownTimer[];
  readonly signals: readonly SignalStartRow[];
}

/** Computes the triggers of a deployment that becomes active at database time `nowMs`. An error rolls the activation back. */
export type StartTriggersAt = (nowMs: number, earlier: readonly EarlierTimer[]) => StartTriggers;

/** Guards a deployment that was built from the tenant's active deployments, so that it cannot undo a concurrent change to them. */
export interface Succession {
  /** The tenant's active deployments, as they were read. */
  readonly seenIds: readonly string[];
  /** These deployments of other modules begin to drain in the same commit. */
  readonly supersededIds: readonly string[];
}

/** Runs in the commit that activates a deployment, under the module's lock. If it throws, nothing is kept. */
export type Alongside = (connection: Connection) => Promise<void>;

const noTriggers: StartTriggersAt = () => ({ timers: [], signals: [] });

interface IdRow {
  readonly id: string;
}

export const INSERT_DEPLOYMENT: Statement = {
  name: 'insert_deployment',
  text: `
INSERT INTO deployment (id, tenant, module, version, format, searchable, retention, store_tables, versions, sends_notices,
  plain_paths, state, drained_at)
VALUES ($1::text, $2::text, $3::text, $4::text, $5::integer, $6::text[], $7::jsonb, $8::jsonb, $9::jsonb, $10::boolean,
  $11::text[], 'draining', now())
ON CONFLICT (id) DO NOTHING
RETURNING id`,
};

export const INSERT_DEPLOYMENT_FILES: Statement = {
  name: 'insert_deployment_files',
  text: `
INSERT INTO deployment_file (deployment_id, path, content)
SELECT $1::text, f.path, f.content
FROM unnest($2::text[], $3::bytea[]) AS f (path, content)`,
};

/**
 * Serialises concurrent activations in one module. Row locks would not work, because neither transaction sees the other's
 * uncommitted row. The lock's number is arbitrary, but must differ from that of the migrations' lock.
 */
export const LOCK_MODULE: Statement = {
  name: 'lock_module',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.module('tenant', 'module')})
FROM deployment
WHERE id = $1::text`,
};

/** Uses `deployment_active`. */
export const DRAIN_OTHER_DEPLOYMENTS: Statement = {
  name: 'drain_other_deployments',
  text: `
UPDATE deployment AS d
SET state = 'draining', drained_at = now()
FROM deployment AS wanted
WHERE wanted.id = $1::text
  AND d.tenant = wanted.tenant AND d.module = wanted.module
  AND d.id <> wanted.id AND d.state = 'active'`,
};

/** `deployed_at` moves only when the deployment becomes active: it says which of two is the newer one. */
export const ACTIVATE_DEPLOYMENT: Statement = {
  name: 'activate_deployment',
  text: `
WITH earlier AS (
  SELECT id, state
  FROM deployment
  WHERE id = $1::text
  FOR UPDATE
)
UPDATE deployment AS d
SET state = 'active', drained_at = NULL, retired_at = NULL,
  deployed_at = CASE WHEN d.state = 'active' THEN d.deployed_at ELSE now() END
FROM earlier
WHERE d.id = earlier.id
RETURNING earlier.state <> 'active' AS "hasChanged",
  (extract(epoch FROM now()) * 1000)::double precision AS "nowMs"`,
};

/**
 * Stores a package and activates it in one commit, so every stored package has been active. Returns false, and changes nothing,
 * if the same package is already stored.
 */
export function insertDeployment(
  database: Database,
  deployment: NewDeployment,
  triggersAt: StartTriggersAt = noTriggers,
  succession: Succession | null = null,
  alongside?: Alongside,
): Promise<boolean> {
  const {
    id,
    tenant,
    module,
    version,
    files,
    searchable = null,
    retention,
    storeTables,
    versions,
  } = deployment;
  return database.transaction(async (connection) => {
    const inserted = await connection.run<IdRow>(INSERT_DEPLOYMENT, [
      id,
      tenant,
      module,
      version,
      NEWEST_FORMAT,
      searchable,
      retention === undefined ? null : JSON.stringify(Object.fromEntries(retention)),
      storeTables?.size ? JSON.stringify([...storeTables]) : null,
      versions === undefined ? null : JSON.stringify(Object.fromEntries(versions)),
      deployment.sendsNotices === true,
      deployment.plainPaths ?? null,
    ]);
    if (inserted.length === 0) return false;
    await connection.run(INSERT_DEPLOYMENT_FILES, [
      id,
      files.map((file) => file.path),
      files.map((file) => file.content),
    ]);
    await activate(connection, id, triggersAt, succession);
    await alongside?.(connection);
    return true;
  });
}

/**
 * Makes a stored deployment, whatever its state, the one that starts instances of its module. One that is active
 * already keeps its timers as they are.
 * @throws SUTRA.STORE.DEPLOYMENT_UNKNOWN
 */
export function activateDeployment(
  database: Database,
  id: string,
  triggersAt: StartTriggersAt = noTriggers,
  succession: Succession | null = null,
  alongside?: Alongside,
): Promise<void> {
  return database.transaction(async (connection) => {
    await activate(connection, id, triggersAt, succession);
    await alongside?.(connection);
  });
}

/** Serialises the deployments that build on a tenant's active deployments. Take this lock before `LOCK_MODULE`. */
export const LOCK_TENANT: Statement = {
  name: 'lock_tenant',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.tenant('tenant')})
FROM deployment
WHERE id = $1::text`,
};

export const LIST_ACTIVE_OF_TENANT: Statement = {
  name: 'list_active_of_tenant',
  text: `
SELECT d.id
FROM deployment AS d
JOIN deployment AS wanted ON wanted.tenant = d.tenant
WHERE wanted.id = $1::text AND d.state = 'active'`,
};

/** @throws SUTRA.STORE.DEPLOYMENTS_CHANGED */
async function drainSuperseded(
  connection: Connection,
  id: string,
  { seenIds, supersededIds }: Succession,
): Promise<void> {
  const active = await connection.run<IdRow>(LIST_ACTIVE_OF_TENANT, [id]);
  const seen = new Set(seenIds);
  if (active.length !== seen.size || !active.every((row) => seen.has(row.id))) {
    throw new EngineError(
      'SUTRA.STORE.DEPLOYMENTS_CHANGED',
      'other deployments of the tenant were made at the same time',
    );
  }
  for (const superseded of supersededIds) await drain(connection, superseded);
}

async function activate(
  connection: Connection,
  id: string,
  triggersAt: StartTriggersAt,
  succession: Succession | null,
): Promise<void> {
  if (succession !== null) await connection.run(LOCK_TENANT, [id]);
  await connection.run(LOCK_MODULE, [id]);
  if (succession !== null) await drainSuperseded(connection, id, succession);
  await connection.run(DRAIN_OTHER_DEPLOYMENTS, [id]);
  const [activated] = await connection.run<{ hasChanged: boolean; nowMs: number }>(ACTIVATE_DEPLOYMENT, [id]);
  if (activated === undefined) {
    throw new EngineError('SUTRA.STORE.DEPLOYMENT_UNKNOWN', `there is no stored deployment ${id}`, {
      attributes: { deploymentId: id },
    });
  }
  if (!activated.hasChanged) return;
  await disarmModule(connection, id);
  await followActivation(connection, id);
  const supersededIds = succession?.supersededIds ?? [];
  const earlier = await readEarlierTimers(connection, id, supersededIds);
  const { timers, signals, known = [] } = triggersAt(activated.nowMs, earlier);
  if (known.length + earlier.length > 0) await moveKnownTimers(connection, id, supersededIds, known);
  await insertStartTimers(connection, timers);
  await insertSignalStarts(connection, id, signals);
}

export const DRAIN_DEPLOYMENT: Statement = {
  name: 'drain_deployment',
  text: `
UPDATE deployment
SET state = 'draining', drained_at = COALESCE(drained_at, now())
WHERE id = $1::text AND state IN ('active', 'draining')
RETURNING id`,
};

/** Stops a deployment from starting instances. Returns false if no live deployment has this id. */
export function drainDeployment(database: Database, id: string): Promise<boolean> {
  return database.transaction((connection) => drain(connection, id));
}

async function drain(connection: Connection, id: string): Promise<boolean> {
  const drained = await connection.run<IdRow>(DRAIN_DEPLOYMENT, [id]);
  if (drained.length === 0) return false;
  await disarmModule(connection, id);
  return true;
}

/** Scans the table, which has only one row for each deployment. */
export const LIST_LIVE_DEPLOYMENTS: Statement = {
  name: 'list_live_deployments',
  text: `
SELECT id, tenant, module, version, state, deployed_at AS "deployedAt"
FROM deployment
WHERE state IN ('active', 'draining')
ORDER BY deployed_at, id`,
};

/** Lists the active and draining deployments, oldest first. */
export const listLiveDeployments = returningRows<LiveDeploymentRow>(LIST_LIVE_DEPLOYMENTS);

export const IS_DEPLOYMENT_KNOWN: Statement = {
  name: 'is_deployment_known',
  text: `
SELECT id
FROM deployment
WHERE id = $1::text AND tenant NOT IN (SELECT tenant FROM removed_tenant)`,
};

/** Returns whether this exact package was ever stored, whatever its state is now. That of a removed tenant counts as deleted. */
export async function isDeploymentKnown(database: Database, id: string): Promise<boolean> {
  const found = await database.run<IdRow>(IS_DEPLOYMENT_KNOWN, [id]);
  return found.length === 1;
}

export const READ_STORE_TABLES: Statement = {
  name: 'read_store_tables',
  text: `
SELECT store_tables AS tables
FROM deployment
WHERE id = $1::text`,
};

/** Returns the tables by the name of their store. The map is also empty for a deployment that is not stored. */
export async function readStoreTables(
  runner: StatementRunner,
  id: string,
): Promise<ReadonlyMap<string, StoreTable>> {
  const [row] = await runner.run<{ tables: [string, StoreTable][] | null }>(READ_STORE_TABLES, [id]);
  return new Map(row?.tables);
}

/** Uses the primary keys. */
export const READ_DEPLOYMENT_FILES: Statement = {
  name: 'read_deployment_files',
  text: `
SELECT path COLLATE "C", content
FROM runnable_file
WHERE deployment_id = $1::text
UNION ALL
SELECT path, content
FROM deployment_file
WHERE deployment_id = $1::text AND NOT EXISTS (SELECT FROM runnable_file WHERE deployment_id = $1::text)
ORDER BY path`,
};

/** Returns the files that the deployment runs, sorted by path, or an empty list if it does not exist. */
export const readDeploymentFiles = returningRows<DeploymentFile, [id: string]>(READ_DEPLOYMENT_FILES);

/** Uses the primary key. */
export const READ_ORIGINAL_FILES: Statement = {
  name: 'read_original_files',
  text: `
SELECT path, content
FROM deployment_file
WHERE deployment_id = $1::text
ORDER BY path COLLATE "C"`,
};

/** Returns the files as they were deployed, whose hash is the deployment's id. */
export const readOriginalFiles = returningRows<DeploymentFile, [id: string]>(READ_ORIGINAL_FILES);

/** Uses the primary key. */
export const READ_DEPLOYMENT_SUMMARY: Statement = {
  name: 'read_deployment_summary',
  text: `
SELECT summary
FROM deployment
WHERE id = $1::text AND summary_release = $2::text`,
};

/** Returns null unless that release has written the summary. */
export const readDeploymentSummary = returningFirst<
  { readonly summary: string },
  [id: string, release: string]
>(READ_DEPLOYMENT_SUMMARY);

export const WRITE_DEPLOYMENT_SUMMARY: Statement = {
  name: 'write_deployment_summary',
  text: `
UPDATE deployment
SET summary = $3::text, summary_release = $2::text
WHERE id = $1::text AND (summary_release, summary) IS DISTINCT FROM ($2::text, $3::text)`,
};

export const writeDeploymentSummary = returningRows<never, [id: string, release: string, summary: string]>(
  WRITE_DEPLOYMENT_SUMMARY,
);

/** Reads the files of all live deployments, so only a command runs it. The decisions of a draining one are not kept compiled. */
export const MEASURE_LIVE_FILES: Statement = {
  name: 'measure_live_files',
  text: `
SELECT split_part(path, '/', 1) AS folder, sum(size)::double precision AS size
FROM (
  SELECT DISTINCT f.path, sha256(f.content), COALESCE(NULLIF(position($1::bytea IN f.content), 0), length(f.content)) AS size
  FROM deployment d
  JOIN deployment_file f ON f.deployment_id = d.id
  WHERE d.state = 'active' OR d.state = 'draining' AND f.path NOT LIKE 'rules/%'
) files
GROUP BY 1`,
};

/** Sums the bytes of the different files in each folder. A file counts only up to the first `end` in it. */
export const measureLiveFiles = returningRows<
  { readonly folder: string; readonly size: number },
  [end: Buffer]
>(MEASURE_LIVE_FILES);

/**
 * Builds SQL that tests whether a table has a row of deployment `d`, by reading one entry of an index such as `instance_live_by_process` or
 * `external_task_fetch`. With `EXISTS`, a planner that expects thousands of rows for each deployment would scan until it finds
 * one, and so read the whole table for a deployment that has none.
 */
const hasRowIn = (table: string, condition = 'true', collation = ''): string => `(
    SELECT r.deployment_id
    FROM ${table} AS r
    WHERE r.deployment_id >= d.id ${collation} AND ${condition}
    ORDER BY r.deployment_id ${collation}
    LIMIT 1
  ) IS NOT DISTINCT FROM d.id`;

const HAS_LIVE_INSTANCE = hasRowIn('instance', 'r.ended_at IS NULL');
const HAS_OPEN_TASK = hasRowIn('external_task', `r.state = 'open' AND NOT r.held`, 'COLLATE "C"');

/** Tests whether an instance of another deployment has called a process of `d`. Uses the primary key of `instance_call`. */
const HAS_CALLER = hasRowIn('instance_call');

/** Tests whether a signal that was thrown while `d` was active has yet to start its instance. Uses `signal_delivery_start`. */
const HAS_SIGNAL_START = hasRowIn('signal_delivery');

/** Uses `outbox_deployment`. `OFFSET 0` keeps the planner from joining the table. */
const HAS_DELIVERY = 'EXISTS (SELECT FROM outbox AS o WHERE o.deployment_id = d.id OFFSET 0)';

/**
 * A failed instance, which can be repaired and keeps its held tasks, prevents retirement. So does a poisoned delivery, but not a
 * failed task.
 */
export const RETIRE_DEPLOYMENTS: Statement = {
  name: 'retire_deployments',
  text: `
UPDATE deployment AS d
SET state = 'retired', retired_at = now()
WHERE d.state = 'draining'
  AND d.drained_at <= now() - $1::double precision * interval '1 millisecond'
  AND d.id <> ALL ($2::text[])
  AND NOT ${HAS_LIVE_INSTANCE}
  AND NOT ${HAS_OPEN_TASK}
  AND NOT ${HAS_CALLER}
  AND NOT ${HAS_SIGNAL_START}
  AND NOT ${HAS_DELIVERY}
  AND NOT ${HAS_NOTICE}
RETURNING d.id`,
};

/**
 * Retires the deployments that have no work left and have drained for at least `drainedForMs`, and returns their ids. That time
 * must be longer than any replica needs to learn of the draining, because it starts instances until then. The deployments in
 * `keptIds` are not retired, because calls are bound to them.
 */
export const retireDeployments = returningIds(RETIRE_DEPLOYMENTS, {
  bind: (drainedForMs: number, keptIds: readonly string[] = []) => [drainedForMs, keptIds],
});

export const REOPEN_DEPLOYMENTS: Statement = {
  name: 'reopen_deployments',
  text: `
UPDATE deployment AS d
SET state = 'draining', drained_at = now(), retired_at = NULL
WHERE d.state = 'retired' AND d.tenant NOT IN (SELECT tenant FROM removed_tenant)
  AND (${HAS_LIVE_INSTANCE}
    OR ${HAS_OPEN_TASK}
    OR ${HAS_CALLER}
    OR ${HAS_DELIVERY}
    OR ${HAS_NOTICE})
RETURNING d.id`,
};

/**
 * Sets retired deployments that still have work back to draining, so that they get messages and workers. This happens if a
 * replica learned of the draining too late and started an instance, or an operator retried a task of an ended instance.
 */
export const reopenDeployments = returningIds(REOPEN_DEPLOYMENTS);

export interface VersionRow {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  /** The deployment's position in its module, from 1, in the order of activation. */
  readonly versionNumber: number;
}

/** Scans the table, which has only one row for each deployment. */
export const LIST_VERSIONS: Statement = {
  name: 'list_versions',
  text: `
SELECT id, tenant, module,
  row_number() OVER (PARTITION BY tenant, module ORDER BY deployed_at, id)::integer AS "versionNumber"
FROM deployment
ORDER BY deployed_at DESC, id DESC`,
};

/** All deployments, retired ones too, the newest first. */
export const listVersions = returningRows<VersionRow>(LIST_VERSIONS);

export const LIST_BUSY_DEPLOYMENTS: Statement = {
  name: 'list_busy_deployments',
  text: `
SELECT d.id
FROM deployment AS d
WHERE d.id = ANY ($1::text[])
  AND (d.state = 'active' OR ${HAS_LIVE_INSTANCE} OR ${HAS_CALLER})`,
};

/** Returns the deployments whose processes may still run, because they are active or have an instance. */
export const listBusyDeployments = returningIds<[ids: readonly string[]]>(LIST_BUSY_DEPLOYMENTS);

export const REVIVE_DEPLOYMENTS: Statement = {
  name: 'revive_deployments',
  text: `
UPDATE deployment
SET state = 'draining', drained_at = now(), retired_at = NULL
WHERE id = ANY ($1::text[]) AND state = 'retired'
RETURNING id`,
};

/** Sets retired deployments back to draining, and returns their ids. */
export const reviveDeployments = returningIds<[ids: readonly string[]]>(REVIVE_DEPLOYMENTS);

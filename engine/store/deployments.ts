/**
 * Deployments: the packages' bytes, and which of them start instances, drain, or are retired.
 *
 * At most one deployment of a (tenant, module) is active: the index `deployment_active` is the last word. What
 * an active one starts by itself, on a timer or a signal, is armed and disarmed in the same commits.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { Connection, Database, Statement } from './driver/database.ts';
import { returningIds, returningRows } from './driver/returning.ts';
import type { StoreTable } from './tables/table-records.ts';
import {
  disarmModule,
  insertSignalStarts,
  insertStartTimers,
  type SignalStartRow,
  type StartTimerRow,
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
  /** The edition of the rules by which the files were compiled. */
  readonly edition: number;
  /** The paths at which its instances are indexed. */
  readonly searchable?: readonly string[] | undefined;
  /** The key is the name of a declared store. */
  readonly storeTables?: ReadonlyMap<string, StoreTable>;
  /** Milliseconds by process id. */
  readonly retention?: ReadonlyMap<string, number> | undefined;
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
  readonly timers: readonly StartTimerRow[];
  readonly signals: readonly SignalStartRow[];
}

/** The triggers of a deployment that becomes active at `nowMs`, by the database's clock. May throw: nothing is kept. */
export type StartTriggersAt = (nowMs: number) => StartTriggers;

/** A deployment that was put together from the tenant's active ones, and must not undo a change to them. */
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
INSERT INTO deployment (id, tenant, module, version, edition, searchable, retention, store_tables, state, drained_at)
VALUES ($1::text, $2::text, $3::text, $4::text, $5::integer, $6::text[], $7::jsonb, $8::jsonb, 'draining', now())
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
 * Two deployments of one module that are activated at once take turns. Row locks would not do: neither sees
 * the other's row, which is not committed yet. The number is arbitrary, apart from the migrations' one.
 */
export const LOCK_MODULE: Statement = {
  name: 'lock_module',
  text: `
SELECT pg_advisory_xact_lock(1937077346, hashtext(tenant || chr(31) || module))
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
 * Stores a package and makes it the one that starts instances, in one commit: there is no stored package
 * that was never active. False, and nothing is changed, when this very package is stored already.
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
    edition,
    files,
    searchable = null,
    retention,
    storeTables,
  } = deployment;
  return database.transaction(async (connection) => {
    const inserted = await connection.run<IdRow>(INSERT_DEPLOYMENT, [
      id,
      tenant,
      module,
      version,
      edition,
      searchable,
      retention === undefined ? null : JSON.stringify(Object.fromEntries(retention)),
      storeTables?.size ? JSON.stringify([...storeTables]) : null,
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

/** Successions of one tenant take turns. Taken before `LOCK_MODULE`. */
export const LOCK_TENANT: Statement = {
  name: 'lock_tenant',
  text: `
SELECT pg_advisory_xact_lock(1937077346, hashtext(tenant))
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
async function succeed(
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
  if (succession !== null) await succeed(connection, id, succession);
  await connection.run(DRAIN_OTHER_DEPLOYMENTS, [id]);
  const [activated] = await connection.run<{ hasChanged: boolean; nowMs: number }>(ACTIVATE_DEPLOYMENT, [id]);
  if (activated === undefined) {
    throw new EngineError('SUTRA.STORE.DEPLOYMENT_UNKNOWN', `there is no stored deployment ${id}`, {
      attributes: { deploymentId: id },
    });
  }
  if (!activated.hasChanged) return;
  await disarmModule(connection, id);
  const { timers, signals } = triggersAt(activated.nowMs);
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

/** It starts no more instances. False when there is no live deployment of this id. */
export function drainDeployment(database: Database, id: string): Promise<boolean> {
  return database.transaction((connection) => drain(connection, id));
}

async function drain(connection: Connection, id: string): Promise<boolean> {
  const drained = await connection.run<IdRow>(DRAIN_DEPLOYMENT, [id]);
  if (drained.length === 0) return false;
  await disarmModule(connection, id);
  return true;
}

/** A scan: there are as many rows as deployments were made. */
export const LIST_LIVE_DEPLOYMENTS: Statement = {
  name: 'list_live_deployments',
  text: `
SELECT id, tenant, module, version, state, deployed_at AS "deployedAt"
FROM deployment
WHERE state IN ('active', 'draining')
ORDER BY deployed_at, id`,
};

/** Active and draining ones, the oldest first. */
export const listLiveDeployments = returningRows<LiveDeploymentRow>(LIST_LIVE_DEPLOYMENTS);

export const IS_DEPLOYMENT_KNOWN: Statement = {
  name: 'is_deployment_known',
  text: `
SELECT id
FROM deployment
WHERE id = $1::text`,
};

/** Was this very package ever stored, whatever became of it? */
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

/**
 * Reads the edition that a stored number stands for when the package names none (`definitions/edition.ts`).
 * Migrations that ran in one transaction have the same time. If 24 and 25 did not, release 0.2.0 has run on this database.
 */
export const READ_DEPLOYMENT_EDITION: Statement = {
  name: 'read_deployment_edition',
  text: `
SELECT CASE
  WHEN edition = 1 AND (SELECT count(DISTINCT applied_at) FROM schema_migration WHERE version IN (24, 25)) = 2 THEN 1.5
  WHEN edition = 2 AND writer_format IS NOT NULL THEN 2.5
  WHEN edition = 4 THEN 3.5
  ELSE edition
END::double precision AS edition
FROM deployment
WHERE id = $1::text`,
};

export async function readDeploymentEdition(runner: StatementRunner, id: string): Promise<number | null> {
  const [row] = await runner.run<{ readonly edition: number }>(READ_DEPLOYMENT_EDITION, [id]);
  return row?.edition ?? null;
}

/** Uses the primary key. */
export const READ_DEPLOYMENT_FILES: Statement = {
  name: 'read_deployment_files',
  text: `
SELECT path, content
FROM deployment_file
WHERE deployment_id = $1::text
ORDER BY path COLLATE "C"`,
};

/** The package's files by path; none when there is no such deployment. */
export const readDeploymentFiles = returningRows<DeploymentFile, [id: string]>(READ_DEPLOYMENT_FILES);

/**
 * Uses `instance_live` and `external_task_fetch`: the first id from this one on that has a row is this one, or
 * it is not. Asked with `EXISTS`, a planner that expects thousands of rows of each deployment reads the table
 * until it finds one, which for a deployment without any is to its end.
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

/** Uses the primary key of `instance_call`: an instance of another deployment that has called a process of this one. */
const HAS_CALLER = hasRowIn('instance_call');

/** Uses `signal_delivery_start`: a start by a signal that was thrown while the deployment was active. */
const HAS_SIGNAL_START = hasRowIn('signal_delivery');

/**
 * A failed instance is live (it can be repaired) and keeps its held tasks; a poisoned delivery is an outbox
 * row; a failed task is not an open one. The outbox, small by construction, is read only for a deployment that
 * has nothing else left: it has no index for this question (`OFFSET 0` keeps the planner from joining it).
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
  AND NOT EXISTS (SELECT FROM outbox AS o WHERE o.deployment_id = d.id OFFSET 0)
RETURNING d.id`,
};

/**
 * Retires the deployments of which nothing is left and that have drained for at least `drainedForMs`, and
 * answers their ids. Until a replica has heard that a deployment drains, it starts instances on it: the time
 * must be longer than any replica takes to hear of it. `keptIds` do not retire: calls are bound to them.
 */
export const retireDeployments = returningIds(RETIRE_DEPLOYMENTS, {
  bind: (drainedForMs: number, keptIds: readonly string[] = []) => [drainedForMs, keptIds],
});

/** The outbox is read whole, once: asked about each deployment, it would be as often as there are retired ones. */
export const REOPEN_DEPLOYMENTS: Statement = {
  name: 'reopen_deployments',
  text: `
UPDATE deployment AS d
SET state = 'draining', drained_at = now(), retired_at = NULL
WHERE d.state = 'retired'
  AND (${HAS_LIVE_INSTANCE}
    OR ${HAS_OPEN_TASK}
    OR ${HAS_CALLER}
    OR d.id = ANY (ARRAY(SELECT DISTINCT o.deployment_id FROM outbox AS o)))
RETURNING d.id`,
};

/**
 * Drains again what was retired although something of it is there, which would get no more messages and no
 * workers: a replica that heard too late that it drains started an instance on it, or a person gave a task
 * of an ended instance a new budget.
 */
export const reopenDeployments = returningIds(REOPEN_DEPLOYMENTS);

export interface VersionRow {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  /** Its place among all deployments of its module, in the order in which they became active; 1 is the first. */
  readonly versionNumber: number;
}

/** A scan: there are as many rows as deployments were made. */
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

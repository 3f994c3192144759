/** Reads deployments for operators, and probes the database for the readiness check. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { LiveDeploymentRow } from '../deployments.ts';
import type { Database } from '../driver/database.ts';
import { returningFirst, returningOne, returningRows } from '../driver/returning.ts';
import { whereFiltered, type FilterOf } from './filters.ts';
import { decodeCursor, DIGITS_PART, readPage, type Page, type PageRequest } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';

export const DEPLOYMENT_STATES = lists.deployments.state.type;

export type DeploymentFilter = Scoped & FilterOf<typeof lists.deployments>;

export interface DeploymentRow extends Omit<LiveDeploymentRow, 'state'> {
  readonly state: (typeof DEPLOYMENT_STATES)[number];
  /** The time is null while the deployment is active. */
  readonly drainedAt: Date | null;
  readonly retiredAt: Date | null;
}

interface ListedDeployment extends DeploymentRow {
  /** The deployment's time in microseconds since the epoch. A cursor in milliseconds could skip rows. */
  readonly sortKey: string;
}

const COLUMNS = `id, tenant, module, version, state, deployed_at AS "deployedAt", drained_at AS "drainedAt",
  retired_at AS "retiredAt"`;
const DEPLOYED_AT_MICROSECONDS = '(extract(epoch FROM deployed_at) * 1000000)::bigint';
const DEPLOYMENT_ID_PART = /^dep-[0-9a-f]{24}$/;

export function isDeploymentId(text: string): boolean {
  return DEPLOYMENT_ID_PART.test(text);
}

/** Lists deployments, newest first. It scans the table, which has only one row for each deployment. */
export async function listDeployments(
  database: Database,
  filter: DeploymentFilter,
  page: PageRequest,
): Promise<Page<DeploymentRow>> {
  const builder = rowsInScope(database, 'deployment', filter.scope)
    .select(database.knex.raw(`${COLUMNS}, ${DEPLOYED_AT_MICROSECONDS}::text AS "sortKey"`))
    .orderByRaw('deployed_at DESC, id DESC');
  whereFiltered(builder, filter, lists.deployments);
  if (page.cursor !== null) {
    const shape = [DIGITS_PART, DEPLOYMENT_ID_PART];
    const [at = '', id = ''] = decodeCursor('list_deployments', page.cursor, shape);
    builder.whereRaw(`(${DEPLOYED_AT_MICROSECONDS}, id) < (?::bigint, ?::text)`, [at, id]);
  }
  const found = await readPage<ListedDeployment>(
    database,
    { list: 'list_deployments', builder, page },
    (row) => [row.sortKey, row.id],
  );
  return { rows: found.rows.map(({ sortKey: _, ...row }) => row), nextCursor: found.nextCursor };
}

/** Uses the primary key. */
export const READ_DEPLOYMENT = {
  name: 'read_deployment',
  text: `
SELECT ${COLUMNS}
FROM deployment
WHERE id = $1::text`,
};

export const readDeployment = returningFirst<DeploymentRow, [id: string]>(READ_DEPLOYMENT);

export interface DeploymentLoad {
  readonly liveInstances: number;
  /** Live instances of other deployments that have called a process of this one. */
  readonly callingInstances: number;
  readonly openTasks: number;
  readonly outboxRows: number;
}

/**
 * Counts the work that keeps a deployment draining. Uses `instance_live_by_process`, `instance_call_pkey`, `external_task_fetch` and
 * `outbox_deployment`. Held tasks are not counted, because their failed instances are.
 */
export const READ_DEPLOYMENT_LOAD = {
  name: 'read_deployment_load',
  text: `
SELECT
  (SELECT count(*) FROM instance WHERE deployment_id = $1::text AND ended_at IS NULL) AS "liveInstances",
  (SELECT count(*) FROM instance_call WHERE deployment_id = $1::text) AS "callingInstances",
  (SELECT count(*) FROM external_task WHERE deployment_id = $1::text COLLATE "C" AND state = 'open' AND NOT held) AS "openTasks",
  (SELECT count(*) FROM outbox WHERE deployment_id = $1::text) AS "outboxRows"`,
};

export const readDeploymentLoad = returningOne<DeploymentLoad, [id: string]>(READ_DEPLOYMENT_LOAD);

/**
 * A read-only session refuses an update, even of no row, and the pool then replaces that connection. The table is one with
 * payloads, so a replica that lacks an encryption key is refused too.
 */
export const PROBE_DATABASE = {
  name: 'probe_database',
  text: 'UPDATE data_record SET value = value WHERE false',
};

/** Resolves if the database accepts writes. The pool's timeouts apply, and the caller sets a shorter one. */
export async function probeDatabase(database: Database): Promise<void> {
  // The probe runs in a transaction, so that its commit waits for a synchronous standby as a turn's commit does.
  await database.transaction((transaction) => {
    const probed = transaction.run(PROBE_DATABASE, []);
    transaction.commitBehind();
    return probed;
  });
  await database.checkSpace();
}

export interface NumberedDeployment extends DeploymentRow {
  readonly state: 'active' | 'draining';
  /** The deployment's position in its module, from 1, in the order of activation. */
  readonly versionNumber: number;
}

/** Scans the table, which has only one row for each deployment. */
export const LIST_NUMBERED_DEPLOYMENTS = {
  name: 'list_numbered_deployments',
  text: `
SELECT ${COLUMNS}, number AS "versionNumber"
FROM (
  SELECT id, tenant, module, version, state, deployed_at, drained_at, retired_at,
    row_number() OVER (PARTITION BY tenant, module ORDER BY deployed_at, id)::integer AS number
  FROM deployment
) AS d
WHERE state IN ('active', 'draining')
ORDER BY deployed_at DESC, id DESC`,
};

/** Lists the active and draining deployments with their version numbers, newest first. */
export const listNumberedDeployments = returningRows<NumberedDeployment>(LIST_NUMBERED_DEPLOYMENTS);

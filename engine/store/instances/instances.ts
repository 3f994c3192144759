/** Instance rows as a turn's commit uses them: lock, drop; all set-based. What it writes is in `writes.ts`. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { StoredReply } from './inbox.ts';

export interface LockedInstance {
  readonly id: string;
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  /** Null: it is long, and `readSnapshots` reads it. */
  readonly snapshot: string | null;
  readonly turn: number;
}

/** A batch locks hundreds of instances at once, so their snapshots come along only while they are short. */
const SHORT_SNAPSHOT = 'CASE WHEN octet_length(snapshot) <= 65536 THEN snapshot END AS snapshot';

/** Uses `instance_pkey`. A row locked elsewhere is skipped: its turn comes again later. */
export const LOCK_INSTANCES = {
  name: 'lock_instances',
  text: `
SELECT id, deployment_id, tenant, module, ${SHORT_SNAPSHOT}, turn
FROM instance
WHERE id = ANY($1::uuid[])
FOR UPDATE SKIP LOCKED`,
};

interface LockedColumns {
  readonly id: string;
  readonly deployment_id: string;
  readonly tenant: string;
  readonly module: string;
  readonly snapshot: string | null;
  readonly turn: number;
}

export async function lockInstances(
  runner: StatementRunner,
  ids: readonly string[],
): Promise<readonly LockedInstance[]> {
  return toLocked(runner, await runner.run<LockedColumns>(LOCK_INSTANCES, [ids]));
}

/** Uses `external_task_pkey` and `instance_pkey`. Sent behind the locks of the tasks, without waiting for them. */
export const LOCK_INSTANCES_OF_TASKS = {
  name: 'lock_instances_of_tasks',
  text: `
SELECT id, deployment_id, tenant, module, ${SHORT_SNAPSHOT}, turn
FROM instance
WHERE id = ANY(ARRAY(SELECT t.instance_id FROM external_task AS t WHERE t.id = ANY($1::uuid[])))
FOR UPDATE SKIP LOCKED`,
};

export async function lockInstancesOfTasks(
  runner: StatementRunner,
  taskIds: readonly string[],
): Promise<readonly LockedInstance[]> {
  return toLocked(runner, await runner.run<LockedColumns>(LOCK_INSTANCES_OF_TASKS, [taskIds]));
}

function toLocked({ cipher }: StatementRunner, rows: readonly LockedColumns[]): readonly LockedInstance[] {
  return rows.map((row) => ({
    id: row.id,
    deploymentId: row.deployment_id,
    tenant: row.tenant,
    module: row.module,
    snapshot: cipher.open(row.snapshot, row.id),
    turn: row.turn,
  }));
}

/** Uses `instance_pkey`. */
export const READ_SNAPSHOTS = {
  name: 'read_snapshots',
  text: `
SELECT id, snapshot AS data
FROM (
  SELECT id, snapshot, sum(octet_length(snapshot)) OVER (ROWS UNBOUNDED PRECEDING) - octet_length(snapshot) AS bytes_before
  FROM instance
  WHERE id = ANY($1::uuid[])
) AS i
WHERE bytes_before < $2::integer`,
};

/** Reads snapshots until they have `maxBytes` together, and at least one. */
export async function readSnapshots(
  runner: StatementRunner,
  ids: readonly string[],
  maxBytes: number,
): Promise<readonly { readonly id: string; readonly data: string }[]> {
  const rows = await runner.run<{ id: string; data: string }>(READ_SNAPSHOTS, [ids, maxBytes]);
  return rows.map(({ id, data }) => ({ id, data: runner.cipher.open(data, id) }));
}

/** Uses `instance_pkey`. Tells an instance that is locked elsewhere from one that does not exist. */
export const INSTANCES_EXIST = {
  name: 'instances_exist',
  text: `
SELECT id
FROM instance
WHERE id = ANY($1::uuid[])`,
};

export async function instancesExist(
  runner: StatementRunner,
  ids: readonly string[],
): Promise<ReadonlySet<string>> {
  const rows = await runner.run<{ id: string }>(INSTANCES_EXIST, [ids]);
  return new Set(rows.map((row) => row.id));
}

/** Uses the primary keys. For a retention of zero: they go when they end. */
export const DELETE_INSTANCES = {
  name: 'delete_instances',
  text: `
WITH gone AS (DELETE FROM instance WHERE id = ANY($1::uuid[]) RETURNING id),
large AS (DELETE FROM instance_value WHERE instance_id = ANY($1::uuid[]))
DELETE FROM history
USING gone
WHERE history.instance_id = ANY($1::uuid[])
  AND history.instance_id = gone.id
  AND NOT $2::boolean`,
};

export async function deleteInstances(
  runner: StatementRunner,
  ids: readonly string[],
  keepsHistory: boolean,
): Promise<void> {
  await runner.run(DELETE_INSTANCES, [ids, keepsHistory]);
}

export interface InstanceState {
  readonly id: string;
  readonly status: 'running' | 'completed' | 'terminated' | 'failed';
  readonly failureCode: string | null;
  readonly failureMessage: string | null;
  readonly reply: StoredReply | null;
}

/** Uses `instance_pkey`. For requests that are held while the instance runs on another replica. */
export const READ_INSTANCE_STATES = {
  name: 'read_instance_states',
  text: `
SELECT id, status, failure_code, failure_message, reply
FROM instance
WHERE id = ANY($1::uuid[])`,
};

export async function readInstanceStates(
  runner: StatementRunner,
  ids: readonly string[],
): Promise<readonly InstanceState[]> {
  const rows = await runner.run<{
    id: string;
    status: InstanceState['status'];
    failure_code: string | null;
    failure_message: string | null;
    reply: StoredReply | null;
  }>(READ_INSTANCE_STATES, [ids]);
  return rows.map((row) => ({
    id: row.id,
    status: row.status,
    failureCode: row.failure_code,
    failureMessage: runner.cipher.open(row.failure_message, row.id),
    reply: runner.cipher.openJson(row.reply, row.id),
  }));
}

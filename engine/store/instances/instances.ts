/** Locks, reads and deletes instance rows in bulk for a turn's commit. Inserts and updates are in `writes.ts`. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningIdSet, returningNothing, returningRows } from '../driver/returning.ts';
import { leaveSubjects } from '../erasure/subjects.ts';
import { clearSecretDigests } from './inbox.ts';
import { openingPacked, openPacked } from './packed-text.ts';
import { dropValues } from './values.ts';

export interface LockedInstance {
  readonly id: string;
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  /** A long snapshot is null here, and `readSnapshots` reads it. */
  readonly snapshot: string | null;
  readonly turn: number;
  readonly createdAtMs: number;
  /** Stands for the id in the order of starts, if the id follows from a cause. */
  readonly sortId: string | null;
  /** A row that this replica has written and cached lacks this. */
  readonly lastTurnAtMs?: number | undefined;
}

/** A batch locks hundreds of instances at once, so their snapshots come along only while they are short. */
const SHORT_SNAPSHOT = 'CASE WHEN octet_length(snapshot) <= 65536 THEN snapshot END AS snapshot';

const TIMES = `date_part('epoch', created_at) * 1000 AS "createdAtMs", sort_id AS "sortId",
  floor(date_part('epoch', updated_at) * 1000) AS "lastTurnAtMs"`;

const open = openingPacked<LockedInstance>((row) => row.id, 'snapshot');

/** Uses `instance_pkey`. An instance that is locked elsewhere is skipped, and its turn is retried later. */
export const LOCK_INSTANCES = {
  name: 'lock_instances',
  text: `
SELECT id, deployment_id AS "deploymentId", tenant, module, ${SHORT_SNAPSHOT}, turn, ${TIMES}
FROM instance
WHERE id = ANY($1::uuid[])
FOR UPDATE SKIP LOCKED`,
};

export const lockInstances = returningRows<LockedInstance, [ids: readonly string[]]>(LOCK_INSTANCES, {
  open,
});

/** Uses `external_task_pkey` and `instance_pkey`. It follows the statement that locks the tasks, in the same round trip. */
export const LOCK_INSTANCES_OF_TASKS = {
  name: 'lock_instances_of_tasks',
  text: `
SELECT id, deployment_id AS "deploymentId", tenant, module, ${SHORT_SNAPSHOT}, turn, ${TIMES}
FROM instance
WHERE id = ANY(ARRAY(SELECT t.instance_id FROM external_task AS t WHERE t.id = ANY($1::uuid[])))
FOR UPDATE SKIP LOCKED`,
};

export const lockInstancesOfTasks = returningRows<LockedInstance, [taskIds: readonly string[]]>(
  LOCK_INSTANCES_OF_TASKS,
  { open },
);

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
  return rows.map(({ id, data }) => ({ id, data: openPacked(runner.cipher, data, id) }));
}

/** Uses `instance_pkey`. Tells an instance that is locked elsewhere from one that does not exist. */
export const INSTANCES_EXIST = {
  name: 'instances_exist',
  text: `
SELECT id
FROM instance
WHERE id = ANY($1::uuid[])`,
};

export const instancesExist = returningIdSet(INSTANCES_EXIST);

/**
 * Deletes instances with a retention of zero as soon as they end. Their events are left to PURGE_EVENTS, because followers have
 * yet to read the last ones. Uses the primary keys.
 */
export const DELETE_INSTANCES = {
  name: 'delete_instances',
  text: `
WITH gone AS (DELETE FROM instance WHERE id = ANY($1::uuid[]) RETURNING id),${dropValues('WHERE instance_id = ANY($1::uuid[])')},
terms AS (DELETE FROM instance_term WHERE instance_id = ANY($1::uuid[])),
searchable AS (DELETE FROM searchable_value WHERE instance_id = ANY($1::uuid[])),
requests AS (DELETE FROM start_request WHERE instance_id = ANY($1::uuid[])),
events AS (UPDATE instance_event SET gone_at = now() WHERE instance_id = ANY($1::uuid[])),
digests AS (${clearSecretDigests('$1::uuid[]')}),
called AS (DELETE FROM called_instance WHERE instance_id = ANY($1::uuid[])),${leaveSubjects('$1::uuid[]')}
DELETE FROM history
USING gone
WHERE history.instance_id = ANY($1::uuid[])
  AND history.instance_id = gone.id
  AND NOT $2::boolean`,
};

export const deleteInstances =
  returningNothing<[ids: readonly string[], keepsHistory: boolean]>(DELETE_INSTANCES);

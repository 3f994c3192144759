/**
 * Stores runs. Any change to a run's jobs needs the lock on the run's row.
 *
 * - Several runs are locked in the order of their ids.
 * - A turn locks a task before its run. So a transaction that holds a run never waits for a task that a worker may have.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { opening } from '../encryption/open-rows.ts';

/** These fields of a run never change. */
export interface RunHead {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly name: string;
  readonly keySecret: Uint8Array;
}

/**
 * The keys under which an earlier run may be stored. The run of a single job is named after the job's channel, and its key
 * is `<channel> <job's key>`. A run of another name may have the same text as its key; the later one is then stored under `apart`.
 */
export interface RunKeys {
  readonly given: string;
  readonly apart: string;
  /** `sutra enqueue` of 0.2.0 gave a run its job's own key. This is null if `given` does not have the form of a job's key. */
  readonly ofJob: string | null;
  /** If true, only a run with the same name counts as a duplicate. That applies to a job's key, and to a key from a header. */
  readonly isPerName: boolean;
}

/**
 * Uses `run_key` and `run_step_key`. $1 to $3 are tenant, module and name; $4 to $7 are the `RunKeys`. Each key is looked up by
 * itself, because with `= ANY` a planner without statistics would read all runs of the module.
 */
const EARLIER_RUN = `
SELECT id
FROM unnest(ARRAY[$4::text, $5::text, $6::text]) AS given (key)
CROSS JOIN LATERAL (
  SELECT id, name, idempotency_key, is_finished, step_count, created_at
  FROM run
  WHERE tenant = $1::text AND module = $2::text AND idempotency_key = given.key
  OFFSET 0
) AS run
WHERE CASE idempotency_key
    WHEN $4 THEN name = $3::text OR NOT ($7::boolean OR (is_finished AND step_count = 1 AND starts_with($4, name || ' ')))
    WHEN $6 THEN name = $3 AND step_count = 1
      AND EXISTS (SELECT FROM run_step AS s WHERE s.run_id = run.id AND s.idempotency_key = $6 OFFSET 0)
    ELSE true
  END`;

export const INSERT_RUN: Statement = {
  name: 'insert_run',
  text: `
INSERT INTO run (id, tenant, module, name, idempotency_key, key_secret)
SELECT $8::uuid, $1::text, $2::text, $3::text, $9::text, $10::bytea
WHERE $4::text IS NULL OR NOT EXISTS (${EARLIER_RUN})
ON CONFLICT (tenant, module, idempotency_key) WHERE idempotency_key IS NOT NULL DO NOTHING
RETURNING created_at AS "createdAt"`,
};

/** Returns the time of creation, or null if there is an earlier run or another run has the key `storedKey`. */
export async function insertRun(
  runner: StatementRunner,
  run: RunHead,
  keys: RunKeys | null,
  storedKey: string | null,
): Promise<Date | null> {
  const values = [...keyValues(run, keys), run.id, storedKey, runner.cipher.seal(run.keySecret, run.id)];
  const [row] = await runner.run<{ createdAt: Date }>(INSERT_RUN, values);
  return row?.createdAt ?? null;
}

/** Release 0.2.0 may have made two runs for one job key, one from the command and one from a client. The older run is used. */
export const FIND_RUN: Statement = { name: 'find_run', text: `${EARLIER_RUN}\nORDER BY created_at` };

export async function findRun(
  runner: StatementRunner,
  run: RunHead,
  keys: RunKeys | null,
): Promise<string | null> {
  return (await runner.run<{ id: string }>(FIND_RUN, keyValues(run, keys)))[0]?.id ?? null;
}

function keyValues({ tenant, module, name }: RunHead, keys: RunKeys | null): (string | boolean | null)[] {
  return [
    tenant,
    module,
    name,
    keys?.given ?? null,
    keys?.apart ?? null,
    keys?.ofJob ?? null,
    keys?.isPerName ?? false,
  ];
}

/** Uses the primary key. */
export const READ_RUN_HEAD: Statement = {
  name: 'read_run_head',
  text: `
SELECT id, tenant, module, name, key_secret AS "keySecret"
FROM run
WHERE id = $1::uuid`,
};

const openHeads = opening<RunHead>((run) => run.id, ['keySecret']);

export async function readRunHead(runner: StatementRunner, id: string): Promise<RunHead | null> {
  return openHeads(runner.cipher, await runner.run<RunHead>(READ_RUN_HEAD, [id]))[0] ?? null;
}

export interface LockedRun {
  readonly id: string;
  readonly stepCount: number;
  readonly isFinished: boolean;
}

/** Uses the primary key. It is a separate statement, so that later statements see the previous lock holder's commit. */
export const LOCK_RUNS: Statement = {
  name: 'lock_runs',
  text: `
SELECT id, step_count AS "stepCount", is_finished AS "isFinished"
FROM run
WHERE id = ANY ($1::uuid[])
ORDER BY id
FOR UPDATE`,
};

export function lockRuns(runner: StatementRunner, ids: readonly string[]): Promise<readonly LockedRun[]> {
  return runner.run<LockedRun>(LOCK_RUNS, [ids]);
}

/** Uses the primary key, `external_task_instance` and `instance_call_instance`. `num_nulls` keeps the planner off `run_ended`. */
export const UPDATE_RUNS: Statement = {
  name: 'update_runs',
  text: `
WITH updated AS (
  UPDATE run
  SET is_finished = is_finished OR $2::boolean,
    updated_at = now(),
    ended_at = CASE
      WHEN NOT (is_finished OR $2::boolean) THEN NULL
      WHEN NOT EXISTS (SELECT FROM external_task AS t WHERE t.instance_id = run.id OFFSET 0) THEN now()
    END
  WHERE id = ANY ($1::uuid[])
    AND num_nulls(ended_at) = 1
  RETURNING id, ended_at
)
DELETE FROM instance_call
WHERE instance_id = ANY (ARRAY(SELECT id FROM updated WHERE ended_at IS NOT NULL))`,
};

/** Notes that locked runs have changed, and ends those that are finished and have no task left. */
export function updateRuns(
  runner: StatementRunner,
  ids: readonly string[],
  isFinishing = false,
): Promise<unknown> {
  return runner.run(UPDATE_RUNS, [ids, isFinishing]);
}

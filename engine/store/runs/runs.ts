/**
 * Rows of runs. A run's row is the lock for everything that changes its steps.
 *
 * R1 Several runs are locked in the order of their ids.
 * R2 A turn locks a task and then waits for its run. So whoever holds a run never waits for a task that a worker may have.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { opening } from '../encryption/open-rows.ts';

/** What never changes of a run. */
export interface RunHead {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly name: string;
  readonly keySecret: Uint8Array;
}

export const INSERT_RUN: Statement = {
  name: 'insert_run',
  text: `
INSERT INTO run (id, tenant, module, name, idempotency_key, key_secret)
VALUES ($1::uuid, $2::text, $3::text, $4::text, $5::text, $6::bytea)
ON CONFLICT (tenant, module, idempotency_key) WHERE idempotency_key IS NOT NULL DO NOTHING
RETURNING created_at AS "createdAt"`,
};

/** Returns when it was made. Null: a run has this key already. */
export async function insertRun(
  runner: StatementRunner,
  run: RunHead,
  key: string | null,
): Promise<Date | null> {
  const { id, tenant, module, name, keySecret } = run;
  const values = [id, tenant, module, name, key, runner.cipher.seal(keySecret, id)];
  const [row] = await runner.run<{ createdAt: Date }>(INSERT_RUN, values);
  return row?.createdAt ?? null;
}

/** Uses `run_key`. */
export const FIND_RUN: Statement = {
  name: 'find_run',
  text: `
SELECT id
FROM run
WHERE tenant = $1::text AND module = $2::text AND idempotency_key = $3::text`,
};

export async function findRun(
  runner: StatementRunner,
  { tenant, module }: Pick<RunHead, 'tenant' | 'module'>,
  key: string | null,
): Promise<string | null> {
  return (await runner.run<{ id: string }>(FIND_RUN, [tenant, module, key]))[0]?.id ?? null;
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

/** Uses the primary key. A statement of its own: those behind it must see what the previous holder has committed. */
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

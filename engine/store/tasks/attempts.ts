/**
 * The attempts of tasks that are under a contract, and what a turn writes when one ends without a result.
 *
 * A1 An attempt has one row, which never changes. A second one for it is a write conflict, and its turn is judged again.
 * A2 The turn holds the task's row lock, so the statements here need no guards.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { FailureKind, ReceiptStatus } from '../../ports/task-completion.ts';
import type { Statement } from '../driver/database.ts';
import { RowParameters } from '../driver/row-parameters.ts';
import { opening } from '../encryption/open-rows.ts';
import { terminalTasks } from './terminal.ts';

export interface Attempt {
  readonly taskId: string;
  readonly generation: number;
  readonly status: ReceiptStatus | 'lost';
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
  readonly instanceId: string;
  readonly lockOwner: string;
  readonly tokenHash: Uint8Array;
  readonly completionId: string | null;
  /** Of the report. Null: it was rejected, or there was none. */
  readonly bodyHash: Uint8Array | null;
  /** Why the engine did not accept the output. */
  readonly reasonCode: string | null;
  readonly errorCode: string | null;
  readonly outcome: FailureKind | null;
  readonly error: string | null;
  /** What the task had left. Null: the task went. */
  readonly retries: number | null;
  readonly endedAt: Date;
}

const NEW_ATTEMPTS = new RowParameters<Attempt>({
  task_id: ['uuid', (row) => row.taskId],
  generation: ['integer', (row) => row.generation],
  status: ['text', (row) => row.status],
  tenant: ['text', (row) => row.tenant],
  module: ['text', (row) => row.module],
  channel: ['text', (row) => row.channel],
  instance_id: ['uuid', (row) => row.instanceId],
  lock_owner: ['text', (row) => row.lockOwner],
  token_hash: ['bytea', (row) => row.tokenHash],
  completion_id: ['text', (row) => row.completionId],
  body_hash: ['bytea', (row, cipher) => cipher.seal(row.bodyHash, row.taskId)],
  reason_code: ['text', (row) => row.reasonCode],
  error_code: ['text', (row) => row.errorCode],
  outcome: ['text', (row) => row.outcome],
  error: ['text', (row, cipher) => cipher.seal(row.error, row.taskId)],
  retries: ['integer', (row) => row.retries],
  ended_at: ['timestamptz', (row) => row.endedAt.toISOString()],
});

const COLUMNS = `task_id, generation, status, tenant, module, channel, instance_id, lock_owner, token_hash, completion_id,
  body_hash, reason_code, error_code, outcome, error, retries, ended_at`;

export const INSERT_ATTEMPTS: Statement = {
  name: 'insert_attempts',
  text: `
INSERT INTO task_attempt (${COLUMNS})
SELECT ${COLUMNS}
FROM ${NEW_ATTEMPTS.text('many').rows} AS a
ORDER BY task_id`,
};

export function insertAttempts(runner: StatementRunner, attempts: readonly Attempt[]): Promise<unknown> {
  return runner.run(INSERT_ATTEMPTS, NEW_ATTEMPTS.values('many', attempts, runner.cipher));
}

export interface FoundAttempt extends Attempt {
  readonly isBlocked: boolean;
}

const SELECT_ATTEMPTS = `
SELECT task_id AS "taskId", generation, status, tenant, module, channel, instance_id AS "instanceId",
  lock_owner AS "lockOwner", token_hash AS "tokenHash", completion_id AS "completionId", body_hash AS "bodyHash",
  reason_code AS "reasonCode", error_code AS "errorCode", outcome, error, retries, ended_at AS "endedAt",
  EXISTS (SELECT FROM policy_block AS b WHERE b.instance_id = a.instance_id OFFSET 0) AS "isBlocked"
FROM task_attempt AS a`;

const openAttempts = opening<FoundAttempt>((attempt) => attempt.taskId, ['bodyHash', 'error']);

/** Uses `task_attempt_pkey`. */
export const FIND_ATTEMPTS: Statement = {
  name: 'find_attempts',
  text: `${SELECT_ATTEMPTS}
WHERE task_id = ANY ($1::uuid[])
ORDER BY task_id, generation DESC`,
};

/** The latest attempt of each task comes first. */
export async function findAttempts(
  runner: StatementRunner,
  taskIds: readonly string[],
): Promise<readonly FoundAttempt[]> {
  return openAttempts(runner.cipher, await runner.run<FoundAttempt>(FIND_ATTEMPTS, [taskIds]));
}

/** Uses `task_attempt_instance`. */
export const LIST_INSTANCE_ATTEMPTS: Statement = {
  name: 'list_instance_attempts',
  text: `${SELECT_ATTEMPTS}
WHERE instance_id = $1::uuid
ORDER BY ended_at DESC, task_id, generation DESC
LIMIT $2::integer`,
};

/** The latest `limit` attempts, the latest first. */
export async function listInstanceAttempts(
  runner: StatementRunner,
  instanceId: string,
  limit: number,
): Promise<readonly FoundAttempt[]> {
  const rows = await runner.run<FoundAttempt>(LIST_INSTANCE_ATTEMPTS, [instanceId, limit]);
  return openAttempts(runner.cipher, rows);
}

/** What decides whether a task gets another attempt, and when. */
export interface TaskBudget {
  readonly id: string;
  readonly retries: number;
  readonly failures: number;
  /** How many locks in a row have expired before the current one. */
  readonly lostLocks: number;
  /** Null: the operator's default. */
  readonly retryTimeoutMs: number | null;
  /** The call has a boundary event that catches the task turning terminal. */
  readonly isCaught: boolean;
}

/** Uses `external_task_pkey`. */
export const READ_BUDGETS: Statement = {
  name: 'read_budgets',
  text: `
SELECT id, retries, failures, lost_locks AS "lostLocks",
  (policy ->> 'retryTimeoutMs')::double precision AS "retryTimeoutMs",
  policy ->> 'terminalWaitId' IS NOT NULL AS "isCaught"
FROM external_task
WHERE id = ANY ($1::uuid[])`,
};

export function readBudgets(runner: StatementRunner, ids: readonly string[]): Promise<readonly TaskBudget[]> {
  return runner.run<TaskBudget>(READ_BUDGETS, [ids]);
}

/** A task after an attempt that brought no result. */
export interface FailedTask extends Omit<TaskBudget, 'retryTimeoutMs'> {
  readonly isTerminal: boolean;
  /** Until the next attempt; counted from the expiry if the lock was lost. */
  readonly delayMs: number;
  readonly message: string;
  readonly details: string | null;
  readonly incidentId: string;
  readonly incidentCode: string;
}

const FAILED_TASKS = new RowParameters<FailedTask>({
  id: ['uuid', (row) => row.id],
  retries: ['integer', (row) => row.retries],
  failures: ['integer', (row) => row.failures],
  lost_locks: ['integer', (row) => row.lostLocks],
  is_terminal: ['boolean', (row) => row.isTerminal],
  is_caught: ['boolean', (row) => row.isCaught],
  delay_ms: ['double precision', (row) => row.delayMs],
  message: ['text', (row, cipher) => cipher.seal(row.message, row.id)],
  details: ['text', (row, cipher) => cipher.seal(row.details, row.id)],
  incident_id: ['uuid', (row) => row.incidentId],
  incident_code: ['text', (row) => row.incidentCode],
});

/** Uses `external_task_pkey`. */
export const END_ATTEMPTS: Statement = {
  name: 'end_attempts',
  text: `
WITH ended AS (
  UPDATE external_task AS t
  SET retries = f.retries, failures = f.failures, lost_locks = f.lost_locks,
    state = CASE WHEN f.is_terminal THEN 'failed' ELSE 'open' END,
    failed_at = CASE WHEN f.is_terminal THEN now() END,
    lock_owner = NULL, lock_token_hash = NULL, locked_at = NULL,
    visible_at = LEAST(t.visible_at, now()) + f.delay_ms * interval '1 millisecond',
    last_error = f.message,
    last_error_details = f.details
  FROM ${FAILED_TASKS.text('many').rows} AS f
  WHERE t.id = ANY ($1::uuid[])
    AND t.id = f.id
  RETURNING t.id, t.tenant, t.module, t.process_id, t.instance_id, t.element_id, t.state, t.held, t.last_error,
    CASE WHEN f.is_caught THEN t.policy END AS policy, f.incident_id, f.incident_code
),${terminalTasks(
    'ended',
    `
  SELECT e.id, e.tenant, e.module, e.process_id, e.instance_id, e.element_id, e.policy, e.last_error, e.incident_id,
    e.incident_code, e.held
  FROM ended AS e
  WHERE e.state = 'failed'`,
    { code: 'r.incident_code', isHeld: 'r.held' },
  )}
SELECT count(*) AS count
FROM ended`,
};

/** Ends the tasks' locks. One that turns terminal gets its incident, or its boundary event is told. */
export function endAttempts(runner: StatementRunner, tasks: readonly FailedTask[]): Promise<unknown> {
  return runner.run(END_ATTEMPTS, FAILED_TASKS.values('many', tasks, runner.cipher));
}

/**
 * Replaces the reads of a batch that runs on cached rows: it takes the same locks, and fails if the rows have changed.
 *
 * - It fails in the database, with a write conflict (`isWriteConflict`). So the statements after it, including COMMIT, run only
 *   if it succeeds, and the caller need not wait for its result.
 * - It never waits for a lock: a row that is locked elsewhere counts as changed.
 * - A task is compared by its lock, and by the fields that a completion reads and that can change under a lock. An instance is
 *   compared by the id of the transaction that wrote its row, which detects any change. Its turn is compared too, because a
 *   failover reuses the ids of lost transactions.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { formOf, RowParameters, type Form } from '../driver/row-parameters.ts';
import { RECORDED_INSTANCE } from '../erasure/erased-keys.ts';
import type { TaskRecord } from '../tasks/settle.ts';
import { INBOX_KEYS, publicKeyIn, type InboxKey } from './inbox.ts';
import type { LockedInstance } from './instances.ts';
import { guard } from './writes.ts';

/** An instance's row as a commit has left it. */
export interface WrittenInstance extends LockedInstance {
  /** The id of the transaction that wrote the row, as `writeTurns` returns it. */
  readonly writtenBy: string;
}

/** A task in its first attempt, with the instance that waits for it. A job has no instance. */
export interface KnownCall {
  readonly task: TaskRecord;
  readonly instance: WrittenInstance | null;
}

const CALLS = new RowParameters<KnownCall>({
  task_id: ['uuid', ({ task }) => task.id],
  lock_owner: ['text', ({ task }) => task.lockOwner],
  lock_token_hash: ['bytea', ({ task }) => task.lockTokenHash],
  deployment_id: ['text', ({ task }) => task.deploymentId],
  element_id: ['text', ({ task }) => task.elementId],
  turn: ['integer', ({ instance }) => instance?.turn ?? null],
  written_by: ['text', ({ instance }) => instance?.writtenBy ?? null],
  retries: ['integer', ({ task }) => task.retries],
  policy: ['jsonb', ({ task }) => JSON.stringify(task.policy)],
});

/** Uses `external_task_pkey`, `instance_pkey` and `inbox_pkey`. Filtering outside the subqueries rules out other indexes. */
function confirmingCalls(form: Form): string {
  const { rows, areAllIn } = CALLS.text(form);
  const holding = `${rows} AS known
CROSS JOIN LATERAL (
  SELECT t.instance_id, t.tenant, t.module, t.channel, t.idempotency_key,
    t.lock_owner = known.lock_owner AND t.lock_token_hash = known.lock_token_hash AND t.visible_at > now()
      AND t.deployment_id = known.deployment_id AND t.element_id = known.element_id
      AND t.state = 'open' AND t.retries = known.retries AND t.policy = known.policy
      AND t.expects_answer = (known.turn IS NOT NULL) AND t.last_error IS NULL AS holds
  FROM external_task AS t
  WHERE t.id = known.task_id
  OFFSET 0
  FOR UPDATE SKIP LOCKED
) AS task
WHERE task.holds AND CASE WHEN known.turn IS NULL THEN true ELSE
  (
    SELECT i.turn = known.turn AND i.xmin::text = known.written_by
    FROM instance AS i
    WHERE i.id = task.instance_id
    FOR UPDATE SKIP LOCKED
  )
  AND NOT EXISTS (
    SELECT FROM inbox
    WHERE inbox.tenant = task.tenant AND inbox.module = task.module
      AND inbox.channel = task.channel AND inbox.dedup_key = ${publicKeyIn('task')}
    OFFSET 0
  )
END`;
  return `\nSELECT ${guard(areAllIn(holding))} AS remembered_rows_hold, date_trunc('milliseconds', now()) AS now`;
}

export const CONFIRM_CALL: Statement = { name: 'confirm_call', text: confirmingCalls('one') };
export const CONFIRM_CALLS: Statement = { name: 'confirm_calls', text: confirmingCalls('many') };

/**
 * Locks the tasks and their instances, and returns the transaction's time. Rejects if any of them has changed, or a task's result
 * is already recorded.
 */
export function confirmCalls(runner: StatementRunner, calls: readonly KnownCall[]): Promise<Date> {
  const form = formOf(calls);
  const statement = form === 'one' ? CONFIRM_CALL : CONFIRM_CALLS;
  return runner.run<{ now: Date }>(statement, CALLS.values(form, calls)).then(timeOf);
}

/** A batch may take this long to reach the database. If it seems to have taken longer, the database's clock may have been set. */
export const MAX_ESTIMATE_AGE_MS = 1_000;

export const CONFIRM_TIME: Statement = {
  name: 'confirm_time',
  text: `
SELECT clock.ms AS now, ${guard(`clock.ms - $1::double precision BETWEEN 0 AND ${MAX_ESTIMATE_AGE_MS}`)} AS estimate_holds
FROM (SELECT (extract(epoch FROM date_trunc('milliseconds', now())) * 1000)::double precision AS ms) AS clock`,
};

/** Returns the transaction's time in milliseconds. Rejects unless that is `estimatedMs`, or shortly after it. */
export function confirmTime(runner: StatementRunner, estimatedMs: number): Promise<number> {
  return runner.run<{ now: number }>(CONFIRM_TIME, [estimatedMs]).then(timeOf);
}

function timeOf<Time>([row]: readonly { readonly now: Time }[]): Time {
  if (row === undefined) throw new Error('a confirmation answered no row');
  return row.now;
}

/**
 * Uses `inbox_pkey`. The later insert also detects duplicates, but not for erased keys, or for refused turns, which insert
 * nothing.
 */
const confirmingNewKeys = (form: Form): string => `
SELECT ${guard('count(*) = 0')} AS remembered_rows_hold
FROM ${INBOX_KEYS.text(form).rows} AS k
CROSS JOIN LATERAL (${RECORDED_INSTANCE}
  OFFSET 0
) AS found`;

export const CONFIRM_NEW_KEY: Statement = { name: 'confirm_new_key', text: confirmingNewKeys('one') };
export const CONFIRM_NEW_KEYS: Statement = { name: 'confirm_new_keys', text: confirmingNewKeys('many') };

/** Rejects if one of the dedup keys is already recorded. */
export function confirmNewKeys(runner: StatementRunner, keys: readonly InboxKey[]): Promise<unknown> {
  const form = formOf(keys);
  return runner.run(form === 'one' ? CONFIRM_NEW_KEY : CONFIRM_NEW_KEYS, INBOX_KEYS.values(form, keys));
}

/**
 * In the place of a batch's reads, when it knows what they would answer: take the same locks, and fail unless it is so.
 *
 * C1 It fails in the database, with a write conflict (`isWriteConflict`). So whatever is sent behind it, COMMIT included,
 *    is executed only if it holds, and nobody has to wait for its answer.
 * C2 It never waits: a row that is locked elsewhere is not as it was known.
 * C3 A task is known by its lock, which has one generation and one beginning, and by what else of a completion's
 *    concern can change under a lock. An instance is known by the transaction that wrote its row, so that a change by
 *    anybody in any way counts; and by its turn, for after a failover the numbers of lost transactions are given again.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { formOf, RowParameters, type Form } from '../driver/row-parameters.ts';
import { RECORDED_INSTANCE } from '../erasure/erased-keys.ts';
import type { TaskRecord } from '../tasks/settle.ts';
import { INBOX_KEYS, type InboxKey } from './inbox.ts';
import type { LockedInstance } from './instances.ts';
import { guard } from './writes.ts';

/** An instance's row as a commit has left it. */
export interface WrittenInstance extends LockedInstance {
  /** The id of that transaction, as `writeTurns` answers it. */
  readonly writtenBy: string;
}

/** The task of a call, in its first attempt, with the instance that waits for it. */
export interface KnownCall {
  readonly task: TaskRecord;
  readonly instance: WrittenInstance;
}

const CALLS = new RowParameters<KnownCall>({
  task_id: ['uuid', ({ task }) => task.id],
  lock_owner: ['text', ({ task }) => task.lockOwner],
  lock_token_hash: ['bytea', ({ task }) => task.lockTokenHash],
  deployment_id: ['text', ({ task }) => task.deploymentId],
  element_id: ['text', ({ task }) => task.elementId],
  turn: ['integer', ({ instance }) => instance.turn],
  written_by: ['text', ({ instance }) => instance.writtenBy],
});

/** Uses `external_task_pkey`, `instance_pkey` and `inbox_pkey`. The conditions stand outside, so that no other index is a way. */
function confirmingCalls(form: Form): string {
  const { rows, areAllIn } = CALLS.text(form);
  const holding = `${rows} AS known
CROSS JOIN LATERAL (
  SELECT t.instance_id, t.tenant, t.module, t.channel, t.idempotency_key,
    t.lock_owner = known.lock_owner AND t.lock_token_hash = known.lock_token_hash AND t.visible_at > now()
      AND t.deployment_id = known.deployment_id AND t.element_id = known.element_id
      AND t.expects_answer AND t.last_error IS NULL AS holds
  FROM external_task AS t
  WHERE t.id = known.task_id
  OFFSET 0
  FOR UPDATE SKIP LOCKED
) AS task
CROSS JOIN LATERAL (
  SELECT i.turn = known.turn AND i.xmin::text = known.written_by AS holds
  FROM instance AS i
  WHERE i.id = task.instance_id
  OFFSET 0
  FOR UPDATE SKIP LOCKED
) AS waiting
WHERE task.holds AND waiting.holds
  AND NOT EXISTS (
    SELECT FROM inbox
    WHERE inbox.tenant = task.tenant AND inbox.module = task.module
      AND inbox.channel = task.channel AND inbox.dedup_key = task.idempotency_key
    OFFSET 0
  )`;
  return `\nSELECT ${guard(areAllIn(holding))} AS remembered_rows_hold`;
}

export const CONFIRM_CALL: Statement = { name: 'confirm_call', text: confirmingCalls('one') };
export const CONFIRM_CALLS: Statement = { name: 'confirm_calls', text: confirmingCalls('many') };

/** Locks the tasks and their instances. Rejects unless all are as given, and no result of them is recorded. */
export function confirmCalls(runner: StatementRunner, calls: readonly KnownCall[]): Promise<unknown> {
  const form = formOf(calls);
  return runner.run(form === 'one' ? CONFIRM_CALL : CONFIRM_CALLS, CALLS.values(form, calls));
}

/** Uses `inbox_pkey`. The insert would fail by itself, but not for an erased key, or for a refused turn, which inserts nothing. */
const confirmingNewKeys = (form: Form): string => `
SELECT ${guard('count(*) = 0')} AS remembered_rows_hold
FROM ${INBOX_KEYS.text(form).rows} AS k
CROSS JOIN LATERAL (${RECORDED_INSTANCE}
  OFFSET 0
) AS found`;

export const CONFIRM_NEW_KEY: Statement = { name: 'confirm_new_key', text: confirmingNewKeys('one') };
export const CONFIRM_NEW_KEYS: Statement = { name: 'confirm_new_keys', text: confirmingNewKeys('many') };

/** Rejects when one of the keys is recorded. */
export function confirmNewKeys(runner: StatementRunner, keys: readonly InboxKey[]): Promise<unknown> {
  const form = formOf(keys);
  return runner.run(form === 'one' ? CONFIRM_NEW_KEY : CONFIRM_NEW_KEYS, INBOX_KEYS.values(form, keys));
}

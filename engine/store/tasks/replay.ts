/** Reads a terminal task to decide whether it can be replayed, and moves a replayed task to another contract version. */
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { TaskUpgrade } from '../../ports/task-completion.ts';
import type { Sent } from '../../ports/transport.ts';
import type { Statement } from '../driver/database.ts';
import { opening } from '../encryption/open-rows.ts';
import { withWholeBodies } from './bodies.ts';
import { HIDDEN_ERROR, hidingErrors, storedSecrets } from './hidden-errors.ts';
import { TASK_TERMS } from './stored-terms.ts';

export interface ReplayableTask extends Omit<Sent, 'version' | 'idempotencyKey'> {
  readonly expectsAnswer: boolean;
  readonly state: 'open' | 'failed' | 'blocked';
  readonly attempts: number;
  readonly terms: TaskTerms;
  readonly policy: object;
  readonly lastError: string | null;
  readonly contentType: string;
  readonly body: Uint8Array;
}

/** Uses the primary key. */
export const READ_REPLAYABLE_TASK: Statement = {
  name: 'read_replayable_task',
  text: `
SELECT id, deployment_id AS "deploymentId", tenant, module, channel, instance_id AS "instanceId", process_id AS "processId",
  element_id AS "elementId", expects_answer AS "expectsAnswer", state, generation AS attempts, ${TASK_TERMS} AS terms, policy,
  last_error AS "lastError", ${HIDDEN_ERROR}, content_type AS "contentType", body, value_bytes AS "valueBytes"
FROM external_task
WHERE id = $1::uuid`,
};

const openTasks = hidingErrors(opening<ReplayableTask>((task) => task.id, ['lastError', 'body']));

export async function readReplayableTask(
  runner: StatementRunner,
  id: string,
): Promise<ReplayableTask | null> {
  const rows = openTasks(runner.cipher, await runner.run<ReplayableTask>(READ_REPLAYABLE_TASK, [id]));
  return (await withWholeBodies(runner, rows))[0] ?? null;
}

/** Uses the primary key. The new policy keeps the task's link to its boundary event, the marks of a guarded call, its fairness key and what it hides. */
export const UPGRADE_TASK: Statement = {
  name: 'upgrade_task',
  text: `
UPDATE external_task
SET channel = $2::text, task_type = $2::text, deployment_id = $3::text, version = $4::text,
  policy = jsonb_set($5::jsonb, '{contract,backoff,maxAttempts}', to_jsonb($6::integer), false) || jsonb_strip_nulls(
    jsonb_build_object(
      'terminalWaitId', policy -> 'terminalWaitId', 'terminalPartId', policy -> 'terminalPartId',
      'catchesUnknown', policy -> 'catchesUnknown', 'outlastsDeadline', policy -> 'outlastsDeadline', 'overdue', policy -> 'overdue',
      'terms', policy -> 'terms', 'isUndoable', policy -> 'isUndoable', 'isInDoubt', policy -> 'isInDoubt', 'doubt', policy -> 'doubt',
      'fairnessKey', policy -> 'fairnessKey'))
    || CASE WHEN ${storedSecrets()} IS NULL THEN '{}' ELSE jsonb_build_object('secrets', ${storedSecrets()}) END
WHERE id = $1::uuid`,
};

/**
 * Gives a task another channel and policy. The turn must have locked its row. `shownAttempts` becomes its backoff's
 * `maxAttempts`.
 */
export function upgradeTask(
  runner: StatementRunner,
  taskId: string,
  upgrade: TaskUpgrade,
  shownAttempts: number,
): Promise<unknown> {
  const { channel, deploymentId, version, policy } = upgrade;
  return runner.run(UPGRADE_TASK, [
    taskId,
    channel,
    deploymentId,
    version,
    JSON.stringify(policy),
    shownAttempts,
  ]);
}

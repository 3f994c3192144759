/** Writes the rows by which user tasks are listed. `queries/user-tasks.ts` reads them. */
import { newId } from '../../../base/new-id.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningFirst } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';

export interface UserTaskKey {
  readonly instanceId: string;
  readonly tokenId: number;
}

export interface UserTaskWrite extends UserTaskKey {
  /**
   * A task that has a row keeps the id of that row. If null, the id is made when the row is written. Lists sort by id, so they
   * show tasks in the order in which they were written.
   */
  readonly id: string | null;
  readonly partId: number | null;
  /** The number of the called instance that has the user task, or 0 for the root instance. */
  readonly callId: number;
  readonly tenant: string;
  readonly module: string;
  readonly deploymentId: string;
  readonly processId: string;
  readonly elementId: string;
  readonly name: string | null;
  readonly assignee: string | null;
  readonly candidateUsers: readonly string[];
  readonly candidateGroups: readonly string[];
  readonly excludedUsers: readonly string[] | null;
  readonly dueAt: Date | null;
  readonly followUpAt: Date | null;
  readonly priority: number;
  readonly formKey: string | null;
}

/** Takes JSON, because `unnest` cannot carry an array for each row. */
const INSERT = `
INSERT INTO user_task (id, instance_id, token_id, part_id, tenant, module, deployment_id, process_id, element_id, title,
  assignee, candidate_users, candidate_groups, due_at, follow_up_at, priority, form_key, call_id, excluded_users)
SELECT id, "instanceId", "tokenId", "partId", tenant, module, "deploymentId", "processId", "elementId", name,
  assignee, "candidateUsers", "candidateGroups", "dueAt", "followUpAt", priority, "formKey", "callId", "excludedUsers"
FROM jsonb_to_recordset($1::jsonb) AS t (id uuid, "instanceId" uuid, "tokenId" integer, "partId" integer, tenant text,
  module text, "deploymentId" text, "processId" text, "elementId" text, name text, assignee text, "candidateUsers" text[],
  "candidateGroups" text[], "dueAt" timestamptz, "followUpAt" timestamptz, priority integer, "formKey" text,
  "callId" integer, "excludedUsers" text[])`;

function sealedJson({ cipher }: StatementRunner, tasks: readonly UserTaskWrite[]): string {
  return JSON.stringify(
    tasks.map((task) => ({ ...task, id: task.id ?? newId(), name: cipher.seal(task.name, task.instanceId) })),
  );
}

/** Inserts user tasks, or updates them after a claim, an update, a task listener or a migration. */
export const UPSERT_USER_TASKS = {
  name: 'upsert_user_tasks',
  text: `${INSERT}
ON CONFLICT (instance_id, token_id) DO UPDATE
SET assignee = excluded.assignee, deployment_id = excluded.deployment_id, element_id = excluded.element_id,
  candidate_users = excluded.candidate_users, candidate_groups = excluded.candidate_groups, due_at = excluded.due_at,
  follow_up_at = excluded.follow_up_at, priority = excluded.priority, title = excluded.title,
  excluded_users = excluded.excluded_users`,
};

export async function upsertUserTasks(
  runner: StatementRunner,
  tasks: readonly UserTaskWrite[],
): Promise<void> {
  await runner.run(UPSERT_USER_TASKS, [sealedJson(runner, tasks)]);
}

/** Inserts user tasks outside a turn. Locking the instance keeps a turn from ending a task between the check and the insert. */
export const INSERT_MISSING_USER_TASKS = {
  name: 'insert_missing_user_tasks',
  text: `
WITH unchanged AS (SELECT FROM instance WHERE id = $2::uuid AND turn = $3::integer FOR SHARE),
inserted AS (${INSERT}
  WHERE EXISTS (SELECT FROM unchanged)
  ON CONFLICT (instance_id, token_id) DO NOTHING)
SELECT true AS "isUnchanged" FROM unchanged`,
};

/** Returns false, and writes nothing, if the instance has had another turn since `turn`. */
export async function insertMissingUserTasks(
  runner: StatementRunner,
  { id, turn }: { readonly id: string; readonly turn: number },
  tasks: readonly UserTaskWrite[],
): Promise<boolean> {
  const rows = await runner.run(INSERT_MISSING_USER_TASKS, [sealedJson(runner, tasks), id, turn]);
  return rows.length > 0;
}

const GIVEN = 'unnest($1::uuid[], $2::integer[]) AS k (instance, token)';

/**
 * A null token id stands for all user tasks of the instance. The condition leaves out the task's id, for which the planner may read
 * all of another index that ends with it.
 */
const IS_ENDING = `instance_id = ANY ($1::uuid[])
  AND token_id >= (SELECT min(COALESCE(token, 0)) FROM ${GIVEN})
  AND token_id <= (SELECT max(COALESCE(token, 2147483647)) FROM ${GIVEN})
  AND ((instance_id, token_id) IN (SELECT instance, token FROM ${GIVEN} WHERE token IS NOT NULL)
    OR instance_id IN (SELECT instance FROM ${GIVEN} WHERE token IS NULL))`;

export const DELETE_USER_TASKS = {
  name: 'delete_user_tasks',
  text: `
DELETE FROM user_task
WHERE ${IS_ENDING}`,
};

/** The columns that an ended user task keeps. */
export const KEPT_COLUMNS = `id, instance_id, token_id, part_id, tenant, module, deployment_id, process_id, element_id, assignee,
  candidate_users, candidate_groups, due_at, follow_up_at, priority, form_key, created_at, call_id`;

/** The end has whole milliseconds, because a cursor holds it. A task that loops keeps its row, and has its last completion here. */
export const KEEP_ENDED_USER_TASKS = {
  name: 'keep_ended_user_tasks',
  text: `
WITH ending AS MATERIALIZED (
  SELECT ${KEPT_COLUMNS}, ($5::text[])[done.place] AS title, ($6::text[])[done.place] AS completed_by,
    ($7::text[])[done.place] AS summary,
    CASE WHEN done.place IS NULL THEN 'canceled' ELSE 'completed' END AS outcome, date_trunc('milliseconds', now()) AS ended_at
  FROM user_task, LATERAL (SELECT array_position($4::text[], instance_id || ' ' || token_id) AS place) AS done
  WHERE ${IS_ENDING} AND (done.place IS NOT NULL OR deployment_id = ANY ($3::text[])) IS TRUE
), again AS (
  UPDATE ended_user_task AS earlier
  SET (title, summary, completed_by, outcome, ended_at) = (SELECT title, summary, completed_by, outcome, ended_at FROM ending WHERE id = earlier.id)
  WHERE id = ANY (ARRAY(SELECT id FROM ending WHERE outcome = 'completed'))
)
INSERT INTO ended_user_task (${KEPT_COLUMNS}, title, summary, completed_by, outcome, ended_at)
SELECT ${KEPT_COLUMNS}, title, summary, completed_by, outcome, ended_at
FROM ending
ON CONFLICT DO NOTHING`,
};

export interface UserTaskCompletion extends UserTaskKey {
  readonly user: string | null;
  readonly title: string | null;
  readonly summary: string | null;
}

/** Copies the completed tasks, and the cancelled ones of these deployments, before `deleteUserTasks` deletes them. */
export async function keepEndedUserTasks(
  runner: StatementRunner,
  deleted: readonly UserTaskDeletion[],
  deploymentIds: readonly string[],
  completed: readonly UserTaskCompletion[],
): Promise<void> {
  const keys = [...deleted, ...completed];
  await runner.run(KEEP_ENDED_USER_TASKS, [
    keys.map((key) => key.instanceId),
    keys.map((key) => key.tokenId),
    deploymentIds,
    completed.map((task) => `${task.instanceId} ${task.tokenId}`),
    completed.map((task) => runner.cipher.seal(task.title, task.instanceId)),
    completed.map((task) => task.user),
    completed.map((task) => runner.cipher.seal(task.summary, task.instanceId)),
  ]);
}

/** A summary ends with its instance, which alone knows the values to hide. The row may wait for the next sweep. */
export const READ_KEPT_SUMMARY = {
  name: 'read_kept_summary',
  text: `
SELECT instance_id AS "instanceId", summary
FROM ended_user_task
WHERE instance_id = $1::uuid AND token_id = $2::integer AND EXISTS (SELECT FROM instance WHERE id = $1::uuid)`,
};

type KeptSummary = Pick<UserTaskCompletion, 'instanceId' | 'summary'>;

export const readKeptSummary = returningFirst<KeptSummary, [instanceId: string, tokenId: number]>(
  READ_KEPT_SUMMARY,
  {
    open: opening<KeptSummary>((row) => row.instanceId, ['summary']),
  },
);

export interface UserTaskDeletion {
  readonly instanceId: string;
  /** A null token stands for all tasks of the instance. */
  readonly tokenId: number | null;
}

export async function deleteUserTasks(
  runner: StatementRunner,
  keys: readonly UserTaskDeletion[],
): Promise<void> {
  await runner.run(DELETE_USER_TASKS, [keys.map((key) => key.instanceId), keys.map((key) => key.tokenId)]);
}

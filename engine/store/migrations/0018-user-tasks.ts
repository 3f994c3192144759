/**
 * User tasks, for lists.
 *
 * Shape: a row for each open user task, written in the commit that changes the task's wait. The snapshot stays the truth, so
 * the instance's row lock orders claims and completions.
 *
 * Rejected: filling the table here. The settings of a task are expressions, and reading every snapshot would hold the
 * migration's locks for minutes. `user_task_catch_up` names the deployments whose instances the engine visits afterwards.
 *
 * Locks: creates tables only.
 */
export const version = 18;
export const name = '0018-user-tasks';

export const sql = `
CREATE TABLE user_task (
  id                uuid PRIMARY KEY,
  instance_id       uuid NOT NULL,
  token_id          integer NOT NULL,
  -- The part of the snapshot that holds the token; null: none.
  part_id           integer,
  tenant            text NOT NULL,
  module            text NOT NULL,
  -- Of the process that has the task, which the instance may have called.
  deployment_id     text NOT NULL,
  process_id        text NOT NULL,
  element_id        text NOT NULL,
  title             text,
  assignee          text,
  candidate_users   text[] NOT NULL,
  candidate_groups  text[] NOT NULL,
  due_at            timestamptz,
  follow_up_at      timestamptz,
  priority          integer NOT NULL,
  form_key          text,
  created_at        timestamptz NOT NULL DEFAULT now(),
  -- UPSERT_USER_TASKS, DELETE_USER_TASKS, and the list by instance.
  UNIQUE (instance_id, token_id)
) WITH (autovacuum_vacuum_scale_factor = 0.02, autovacuum_analyze_scale_factor = 0.02);
-- LIST_USER_TASKS: one for each filter that narrows a list much, and one for each order.
CREATE INDEX user_task_assignee ON user_task (assignee, id);
CREATE INDEX user_task_tenant ON user_task (tenant, id);
CREATE INDEX user_task_process ON user_task (process_id, id);
CREATE INDEX user_task_users ON user_task USING gin (candidate_users);
CREATE INDEX user_task_groups ON user_task USING gin (candidate_groups);
CREATE INDEX user_task_due ON user_task ((COALESCE(due_at, 'infinity')), id);
CREATE INDEX user_task_priority ON user_task ((-priority), id);

-- Deployments whose instances may have user tasks without a row, because release 0.1.0 created them.
CREATE TABLE user_task_catch_up (
  deployment_id  text PRIMARY KEY,
  -- Instances that have not changed since then have their rows.
  checked_at     timestamptz NOT NULL DEFAULT 'epoch',
  created_at     timestamptz NOT NULL DEFAULT now()
);
INSERT INTO user_task_catch_up (deployment_id) SELECT id FROM deployment WHERE state <> 'retired';
`;

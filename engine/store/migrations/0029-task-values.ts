/**
 * Tasks whose bodies refer to their instance's large values (`../tasks/bodies.ts`).
 *
 * Shape: a value has a random tag, and a task lists the tags of its values. So SQL can tell which values a task needs, although
 * it cannot read an encrypted body. A value that its instance drops while a task needs it moves to `task_value`. Equal tags, such
 * as those of existing rows, only keep a value for longer.
 *
 * Rejected: the values' ids in the task's row (`sutra db rekey` changes them, and not all at once); counting references (every
 * completion would write the value's row); leaving dropped values in `instance_value` (a variable can get the same value again).
 *
 * Locks: `instance_value` and `external_task`, for a moment. No table is read.
 */
export const version = 29;
export const name = '0029-task-values';

export const sql = `
-- In two steps, because a column that is added with a random default rewrites its table.
ALTER TABLE instance_value ADD COLUMN tag integer NOT NULL DEFAULT 0;
ALTER TABLE instance_value ALTER COLUMN tag SET DEFAULT (random() * 2147483647)::integer;

-- Both are null if the body is whole. value_bytes is the size of what it leaves out.
ALTER TABLE external_task ADD COLUMN value_tags integer[], ADD COLUMN value_bytes integer;

CREATE TABLE task_value (
  row_id       uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  -- These three are as in instance_value.
  instance_id  uuid NOT NULL,
  id           text NOT NULL,
  data         text NOT NULL,
  -- The row goes when these tasks have gone. Later tasks never need it.
  task_ids     uuid[] NOT NULL
);
-- READ_TASK_VALUES.
CREATE INDEX task_value_id ON task_value (instance_id, id);
`;

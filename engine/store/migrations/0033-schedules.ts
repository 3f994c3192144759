/**
 * Schedules: a job, and the cron expression at whose times it is added.
 *
 * Shape: as `start_timer`, the row has the next time, and the commit that adds the job moves it on.
 *
 * Rejected: a generated package with a timer start event. Its input would be stored unencrypted, every replica would compile
 * it, and each occurrence would be an instance instead of a job.
 *
 * Locks: creates a table only.
 */
export const version = 33;
export const name = '0033-schedules';

export const sql = `
CREATE TABLE schedule (
  id            uuid PRIMARY KEY,
  tenant        text NOT NULL,
  module        text NOT NULL,
  name          text NOT NULL,
  -- Grows with every change of the row.
  revision      bigint NOT NULL DEFAULT 0,
  cron          text NOT NULL,
  time_zone     text NOT NULL,
  overlap       text NOT NULL CHECK (overlap IN ('allow', 'skip')),
  channel       text NOT NULL,
  -- JSON.
  input         text NOT NULL,
  -- The job's retry, timeout and priority.
  terms         jsonb NOT NULL,
  -- Null: the expression has no further time.
  due_at        timestamptz,
  -- The last occurrence, and ENQUEUED, SKIPPED or the code with which its job was refused.
  last_due_at   timestamptz,
  outcome       text,
  -- Of the last job that was added.
  last_run_id   uuid,
  created_at    timestamptz NOT NULL DEFAULT now(),
  updated_at    timestamptz NOT NULL DEFAULT now(),
  CHECK ((last_due_at IS NULL) = (outcome IS NULL)),
  -- PUT_SCHEDULE, DELETE_SCHEDULE.
  UNIQUE (tenant, module, name)
);
-- DUE_SCHEDULES, NEXT_SCHEDULE_DUE.
CREATE INDEX schedule_due ON schedule (due_at);
`;

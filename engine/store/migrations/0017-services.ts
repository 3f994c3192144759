/**
 * Services, and the index for fairness keys.
 *
 * Shape: one row has a service's settings and the state of its gate, so one lock orders all claims and changes. The row
 * lists the tasks that the gate has handed out.
 *
 * Rejected: a counter of locks, which would drift because a lock expires without a statement; and a column of
 * `external_task` with an index, which would need a rewrite of each locked task when a limit is first set.
 *
 * Locks: nothing writes `external_task` while it is read once for the index, which begins empty.
 */
export const version = 17;
export const name = '0017-services';

export const sql = `
CREATE TABLE service (
  id              uuid PRIMARY KEY,
  tenant          text NOT NULL,
  module          text NOT NULL,
  name            text NOT NULL,
  -- Grows with every change of the next four columns. Replicas poll the sum.
  revision        integer NOT NULL DEFAULT 0,
  policy_version  integer NOT NULL DEFAULT 0,
  policy          jsonb NOT NULL,
  paused_at       timestamptz,
  pause_reason    text,
  -- From then on every replica knows that the service has a gate.
  known_at        timestamptz NOT NULL DEFAULT now(),
  -- The first claim from then on looks for locks that task_ids lacks.
  recount_at      timestamptz,
  task_ids        uuid[] NOT NULL DEFAULT '{}',
  -- The hand-outs of the last minute, by second.
  starts          jsonb NOT NULL DEFAULT '[]',
  failures        integer NOT NULL DEFAULT 0,
  open_until      timestamptz,
  probe_id        uuid,
  CHECK (probe_id IS NULL OR open_until IS NOT NULL),
  CHECK (pause_reason IS NULL OR paused_at IS NOT NULL)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0.0, autovacuum_vacuum_threshold = 2000);
-- LOCK_SERVICE.
CREATE UNIQUE INDEX service_name ON service (tenant, module, name);

-- FETCH_AND_LOCK_FAIRLY.
CREATE INDEX external_task_fair ON external_task
  (deployment_id COLLATE "C", channel COLLATE "C", priority, (policy ->> 'fairnessKey') COLLATE "C", visible_at, id)
  WHERE state = 'open' AND NOT held AND policy ->> 'fairnessKey' IS NOT NULL;
`;

/**
 * Runs, their steps, and the channels that exist without a package.
 *
 * Shape: a step that has not succeeded is a row of `external_task` with the step's id, and with the run's id as its instance.
 * It is held while it waits for another step. `run_step` has what a task lacks or loses when it goes: its place in the run, its
 * dependency and its result. So no status is stored that the tasks already say.
 *
 * Rejected: a run as an instance of a built-in process. Its steps would need a model, a snapshot and keys of the engine's own
 * making, and a worker must get the producer's idempotency key. Also rejected: `run_channel` as rows of `deployment`, where
 * they would take version numbers from a module's packages.
 *
 * Locks: creates tables only.
 */
export const version = 20;
export const name = '0020-runs';

export const sql = `
CREATE TABLE run (
  id               uuid PRIMARY KEY,
  tenant           text NOT NULL,
  module           text NOT NULL,
  name             text NOT NULL,
  idempotency_key  text,
  -- The secret of derived step keys. A plain hash would confirm a guess at a step's input.
  key_secret       bytea NOT NULL,
  step_count       integer NOT NULL DEFAULT 0,
  -- It takes no further steps.
  is_finished      boolean NOT NULL DEFAULT false,
  created_at       timestamptz NOT NULL DEFAULT now(),
  updated_at       timestamptz NOT NULL DEFAULT now(),
  -- When it succeeded: it is finished, and no task of it is left.
  ended_at         timestamptz,
  CHECK (ended_at IS NULL OR is_finished)
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0);
-- INSERT_RUN, FIND_RUN.
CREATE UNIQUE INDEX run_key ON run (tenant, module, idempotency_key) WHERE idempotency_key IS NOT NULL;
-- LOCK_EXPIRED_RUNS, for runs that have ended and for the others.
CREATE INDEX run_ended ON run (ended_at);

CREATE TABLE run_step (
  id               uuid PRIMARY KEY,
  run_id           uuid NOT NULL,
  position         integer NOT NULL,
  idempotency_key  text NOT NULL,
  channel          text NOT NULL,
  after_id         uuid,
  after_status     text CHECK (after_status IN ('SUCCEEDED', 'FAILED')),
  is_waiting       boolean NOT NULL,
  -- Copies of its task's terms and counters, for when the task has gone.
  terms            jsonb NOT NULL,
  max_attempts     integer NOT NULL,
  attempts         integer NOT NULL DEFAULT 0,
  -- How it ended last. It says nothing while a replay has opened the task again.
  outcome          text CHECK (outcome IN ('SUCCEEDED', 'EXHAUSTED', 'CANCELLED', 'SKIPPED')),
  content_type     text,
  result           bytea,
  created_at       timestamptz NOT NULL DEFAULT now(),
  ended_at         timestamptz,
  CHECK ((after_id IS NULL) = (after_status IS NULL)),
  CHECK ((content_type IS NULL) = (result IS NULL))
) WITH (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0);
-- FIND_STEPS_BY_KEY.
CREATE UNIQUE INDEX run_step_key ON run_step (run_id, idempotency_key);
-- LIST_STEPS, DELETE_RUNS.
CREATE INDEX run_step_position ON run_step (run_id, position);
-- RELEASE_STEPS.
CREATE INDEX run_step_waiting ON run_step (after_id) WHERE is_waiting;

-- A generated package with one pull channel. A row never changes.
CREATE TABLE run_channel (
  -- Its id as a deployment.
  id           text PRIMARY KEY,
  tenant       text NOT NULL,
  module       text NOT NULL,
  channel      text NOT NULL,
  -- True: a published contract. False: made for the first step that named it.
  is_contract  boolean NOT NULL,
  -- JSON: the text of each file by its path.
  files        text NOT NULL,
  created_at   timestamptz NOT NULL DEFAULT now(),
  -- LIST_RUN_CHANNELS.
  UNIQUE (tenant, module, channel, is_contract)
);
`;

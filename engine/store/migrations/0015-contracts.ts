/**
 * Contracts, the attempts of their tasks, and policy blocks.
 *
 * Shape: a task is under a contract if its policy has the key `contract`, so other tasks store nothing more. `task_attempt`
 * has one immutable row for each attempt that ended. `receipt` keeps saying how the task itself ended; a withdrawal now also
 * records the lock that it revoked.
 *
 * Rejected: attempts as rows of `receipt`. One attempt can have both a withdrawal and a late report, which needs another
 * primary key, and the previous release names that key in its statements.
 *
 * Locks: the new columns have constant defaults and the checks are not validated, so no table is rewritten. The index reads
 * `external_task` once, while nothing writes to it.
 */
export const version = 15;
export const name = '0015-contracts';

export const sql = `
CREATE TABLE contract (
  tenant      text NOT NULL,
  module      text NOT NULL,
  -- name@version
  channel     text NOT NULL,
  digest      text NOT NULL,
  -- The effect and the schemas as JSON. Not jsonb, which cannot hold every string that a schema can.
  document    text NOT NULL,
  created_at  timestamptz NOT NULL DEFAULT now(),
  -- INSERT_CONTRACTS, FIND_CONTRACTS.
  PRIMARY KEY (tenant, module, channel)
);

-- How many attempts have failed: the exponent of the backoff. generation also counts unlocks.
ALTER TABLE external_task ADD COLUMN failures integer NOT NULL DEFAULT 0;
ALTER TABLE external_task DROP CONSTRAINT external_task_state_check;
ALTER TABLE external_task ADD CONSTRAINT external_task_state_check
  CHECK (state IN ('open', 'failed', 'blocked')) NOT VALID;
-- Every statement of every release counts a lost lock when it takes the task over, so none of them can repeat this effect.
ALTER TABLE external_task ADD CONSTRAINT external_task_once
  CHECK (lost_locks = 0 OR lock_owner IS NULL OR policy -> 'contract' ->> 'effect' IS DISTINCT FROM 'once') NOT VALID;
-- DUE_LOST_LOCKS, NEXT_LOCK_EXPIRY.
CREATE INDEX external_task_expiry ON external_task (visible_at)
  WHERE lock_owner IS NOT NULL AND policy -> 'contract' IS NOT NULL;

-- Of a withdrawal. The holder of the revoked lock may report once until the lock would have expired.
ALTER TABLE receipt ADD COLUMN token_hash bytea, ADD COLUMN lock_expires_at timestamptz, ADD COLUMN deployment_id text,
  ADD COLUMN has_contract boolean NOT NULL DEFAULT false;

CREATE TABLE task_attempt (
  task_id        uuid NOT NULL,
  generation     integer NOT NULL,
  -- lost: the lock expired without a report. The others are receipts.
  status         text NOT NULL CHECK (status IN ('completed', 'failed', 'ignored', 'rejected', 'lost')),
  tenant         text NOT NULL,
  module         text NOT NULL,
  channel        text NOT NULL,
  instance_id    uuid NOT NULL,
  lock_owner     text NOT NULL,
  token_hash     bytea NOT NULL,
  completion_id  text,
  body_hash      bytea,
  -- Why the engine did not accept the output.
  reason_code    text,
  -- What the worker said of its failure.
  error_code     text,
  outcome        text CHECK (outcome IN ('not_started', 'failed', 'unknown')),
  error          text,
  -- The retries that the task had left; null if the task went.
  retries        integer,
  ended_at       timestamptz NOT NULL,
  -- FIND_ATTEMPTS.
  PRIMARY KEY (task_id, generation),
  CHECK ((body_hash IS NULL) = (status IN ('rejected', 'lost')))
);
-- LIST_INSTANCE_ATTEMPTS.
CREATE INDEX task_attempt_instance ON task_attempt (instance_id);
-- PURGE_ATTEMPTS.
CREATE INDEX task_attempt_ended ON task_attempt (ended_at);

CREATE TABLE policy_block (
  instance_id  uuid PRIMARY KEY,
  reason       text NOT NULL,
  actor        text,
  created_at   timestamptz NOT NULL DEFAULT now()
);
`;

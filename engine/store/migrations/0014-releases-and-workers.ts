/**
 * Releases, and the workers that are registered with them.
 *
 * Shape: a worker's capacity is checked by counting its unexpired locks. A registration id has a fixed middle part
 * (`workers/registration-id.ts`), so the index for that count holds no lock of an unregistered worker.
 *
 * Rejected: a counter on the worker's row. A lock expires without a statement, so the counter would drift.
 *
 * Locks: nothing writes `external_task` while it is read once for the index, which begins empty.
 */
export const version = 14;
export const name = '0014-releases-and-workers';

export const sql = `
CREATE TABLE worker_release (
  id            uuid PRIMARY KEY,
  digest        text NOT NULL,
  -- Null: any.
  tenant        text,
  module        text,
  capabilities  jsonb NOT NULL,
  metadata      jsonb NOT NULL,
  admitted_at   timestamptz NOT NULL DEFAULT now(),
  withdrawn_at  timestamptz
);
-- INSERT_RELEASE, FIND_RELEASES.
CREATE UNIQUE INDEX worker_release_digest ON worker_release (digest, COALESCE(tenant, ''), COALESCE(module, ''));

CREATE TABLE worker (
  id               uuid PRIMARY KEY,
  name             text,
  -- Null: it registered while authentication was off.
  principal_id     text,
  release_id       uuid NOT NULL REFERENCES worker_release (id),
  -- Null: any.
  tenant           text,
  module           text,
  channels         text[] NOT NULL,
  capacity         integer NOT NULL CHECK (capacity > 0),
  registered_at    timestamptz NOT NULL DEFAULT now(),
  last_contact_at  timestamptz NOT NULL DEFAULT now(),
  revoked_at       timestamptz
) WITH (fillfactor = 70);
-- WORKERS_OF_RELEASE, PURGE_RELEASES.
CREATE INDEX worker_of_release ON worker (release_id);

-- COUNT_WORKER_LOCKS, END_WORKER_LOCKS.
CREATE INDEX external_task_worker ON external_task (lock_owner, visible_at)
  WHERE substr(lock_owner, 15, 9) = '8a5e-b07a';
`;

/**
 * Which workers have asked for tasks lately, so that every replica can tell whether a queue has anybody to serve it.
 *
 * Shape: one row for each worker and list of channels. A replica writes all its rows in one statement every few seconds.
 *
 * Rejected: a write for each fetch, which would double a fetch's cost; one row for each worker with the union of its
 * channels, which would never forget a channel.
 *
 * Locks: none on existing tables.
 */
export const version = 19;
export const name = '0019-pollers';

export const sql = `
CREATE TABLE poller (
  -- A hash of the worker, its channels and its access.
  id               text PRIMARY KEY,
  -- As external_task has it.
  lock_owner       text NOT NULL,
  -- The only ones of its scope. Null: it has several, or any.
  tenant           text,
  module           text,
  channels         jsonb NOT NULL,
  -- Its scope and its release.
  access           jsonb NOT NULL,
  slots            integer NOT NULL,
  last_contact_at  timestamptz NOT NULL
) WITH (fillfactor = 50);
`;

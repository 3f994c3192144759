/**
 * Which replica uses an MQTT session, and the trace of a signal.
 *
 * Shape: a session's row is a lock that expires, like a worker's. It is logged, so that a failover of the database does not
 * give the session to a second replica.
 *
 * Rejected: an advisory lock, which needs a connection of its own and does not pass a transaction pooler.
 *
 * Locks: `signal_delivery`, for a moment.
 */
export const version = 22;
export const name = '0022-broker-sessions-and-signal-traces';

export const sql = `
CREATE TABLE broker_session (
  name            text PRIMARY KEY,
  holder_id       uuid NOT NULL,
  -- The broker keeps messages for it, so every replica may send requests whose replies go there.
  has_subscribed  boolean NOT NULL,
  expires_at      timestamptz NOT NULL
) WITH (fillfactor = 50);

ALTER TABLE signal_delivery ADD COLUMN trace jsonb;
`;

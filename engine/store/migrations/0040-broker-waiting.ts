/**
 * Messages from brokers that wait for room (`../buffer/waiting.ts`), and the places that channels consume (`../broker-sources.ts`).
 *
 * Shape: a waiting message is one row, stored as it arrived. Its order keys are also rows of `waiting_key`, so that one look
 * into a B-tree says whether an earlier message has a key, however many have it.
 *
 * Rejected: leaving the message unacknowledged (brokers count that against it, and it blocks those behind it); the message
 * buffer (its rows expire, and it may be what is full); the send queue (it is not encrypted, and has one order for a channel).
 *
 * Locks: creates tables only.
 */
export const version = 40;
export const name = '0040-broker-waiting';

export const sql = `
CREATE TABLE waiting_message (
  id            uuid PRIMARY KEY,
  position      bigint GENERATED ALWAYS AS IDENTITY UNIQUE,
  tenant        text NOT NULL,
  module        text NOT NULL,
  channel       text NOT NULL,
  -- Digests (engine/turns/order-keys.ts).
  order_keys    text[] NOT NULL,
  -- It would start an instance, and no earlier message has one of its keys.
  needs_place   boolean NOT NULL,
  headers       jsonb NOT NULL,
  content_type  text,
  body          bytea NOT NULL,
  created_at    timestamptz NOT NULL DEFAULT now()
) WITH (autovacuum_vacuum_cost_delay = 0, autovacuum_vacuum_scale_factor = 0.0, autovacuum_vacuum_threshold = 2000);
-- LIST_WAITING, COUNT_WAITING.
CREATE INDEX waiting_message_channel ON waiting_message (tenant, module, channel, needs_place, position);

CREATE TABLE waiting_key (
  key       text NOT NULL,
  position  bigint NOT NULL REFERENCES waiting_message (position) ON DELETE CASCADE,
  PRIMARY KEY (key, position)
) WITH (autovacuum_vacuum_cost_delay = 0, autovacuum_vacuum_scale_factor = 0.0, autovacuum_vacuum_threshold = 2000);
-- The cascade of DELETE_WAITING.
CREATE INDEX waiting_key_position ON waiting_key (position);

CREATE TABLE broker_source (
  transport      text NOT NULL,
  -- A digest of the names that the channel uses on its broker.
  key            text NOT NULL,
  -- The last deployment that declared it.
  deployment_id  text NOT NULL,
  -- JSON: what it takes to connect. It has references to secrets.
  endpoint       text NOT NULL,
  PRIMARY KEY (transport, key)
);
`;

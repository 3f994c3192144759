/**
 * What workers ask for and use below the ceilings, and who was refused, so that an operator can tune them.
 *
 * Shape: counts by the hour. A row is one step of a histogram, or one caller that was refused. Each replica adds what it has
 * counted every few seconds, in one statement.
 *
 * Rejected: metrics alone, which have no tenant and no caller, and need a Prometheus; a row for each call.
 *
 * Locks: none on existing tables.
 */
export const version = 32;
export const name = '0032-ceiling-use';

export const sql = `
CREATE TABLE ceiling_use (
  hour     timestamptz NOT NULL,
  -- The key of the setting.
  name     text NOT NULL,
  kind     text NOT NULL CHECK (kind IN ('asked', 'used', 'refused')),
  -- The only ones of the caller's scope. Empty: it has several, or any.
  tenant   text NOT NULL,
  module   text NOT NULL,
  -- Who was refused, in the form of external_task.lock_owner. Empty in other rows.
  caller   text NOT NULL,
  -- Of the histogram: four steps double the amount. 0 in refusals.
  step     integer NOT NULL,
  count    bigint NOT NULL,
  -- The largest amount counted, in milliseconds or as a number. Null: the refused requests named none.
  most     double precision,
  last_at  timestamptz NOT NULL,
  PRIMARY KEY (hour, name, kind, tenant, module, caller, step)
) WITH (fillfactor = 70);
`;

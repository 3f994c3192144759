/**
 * Operations on sets of instances (`server/api/rest/operations`).
 *
 * Shape: a row for the operation, and one for each instance that it has selected. An item gets its outcome in the commit of
 * its instance's turn, so no crash repeats it. Older replicas ignore both tables.
 *
 * Rejected: only a cursor over the instances. A retried instance that fails again still matches, so after a crash nothing
 * would tell whether it had been retried.
 *
 * Locks: none on existing tables.
 */
export const version = 31;
export const name = '0031-operations';

export const sql = `
CREATE TABLE operation (
  id             uuid PRIMARY KEY,
  action         text NOT NULL CHECK (action IN ('retry', 'cancel', 'migrate', 'move')),
  state          text NOT NULL CHECK (state IN ('running', 'paused', 'cancelled', 'done')),
  -- The request, as JSON. Its filter and its variables are payload.
  request        text NOT NULL,
  -- The tenants and modules that it may touch.
  scope          jsonb NOT NULL,
  -- Whose grants it uses. Null: authentication was off.
  authority      jsonb,
  actor_name     text,
  -- Where the selection goes on. Null: it is complete.
  next_cursor    text,
  matched        integer NOT NULL,
  succeeded      integer NOT NULL DEFAULT 0,
  failed         integer NOT NULL DEFAULT 0,
  stops_failing  boolean NOT NULL,
  -- The latest items, by which it decides whether to stop.
  recent_count   integer NOT NULL DEFAULT 0,
  recent_failed  integer NOT NULL DEFAULT 0,
  -- Why it has paused itself.
  code           text CHECK (code IS NULL OR state = 'paused'),
  due_at         timestamptz NOT NULL DEFAULT now(),
  created_at     timestamptz NOT NULL DEFAULT now(),
  updated_at     timestamptz NOT NULL DEFAULT now()
) WITH (fillfactor = 50);

-- TAKE_OPERATION and NEXT_OPERATION_DUE.
CREATE INDEX operation_running ON operation (id) WHERE state = 'running';

CREATE TABLE operation_item (
  operation_id  uuid NOT NULL,
  instance_id   uuid NOT NULL,
  outcome       text NOT NULL DEFAULT 'pending' CHECK (outcome IN ('pending', 'succeeded', 'failed')),
  -- Of the instance after its turn. Null: it had none.
  status        text,
  code          text CHECK ((code IS NOT NULL) = (outcome = 'failed')),
  -- The message and the reasons of a refusal, as JSON.
  refusal       text,
  PRIMARY KEY (operation_id, instance_id)
);

-- READ_PENDING_ITEMS.
CREATE INDEX operation_item_pending ON operation_item (operation_id, instance_id) WHERE outcome = 'pending';
-- COUNT_ITEM_FAILURES.
CREATE INDEX operation_item_failed ON operation_item (operation_id, code) WHERE outcome = 'failed';
`;

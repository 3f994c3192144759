/**
 * Called instances: called processes that clients see as instances (`engine/core/state/called-instance.ts`).
 *
 * Shape: a row lists one, and the root's snapshot has its state. The root's commit writes the row, which stays as long as
 * the root's. Only deployments of format 3 make such calls, so older replicas never meet one.
 *
 * Rejected: a row in `instance`. A call and its return would be commits of their own, or lock several instances.
 *
 * Locks: adds a column without a default, so `user_task` is locked for a moment and not rewritten.
 */
export const version = 34;
export const name = '0034-called-instances';

export const sql = `
CREATE TABLE called_instance (
  id             uuid PRIMARY KEY,
  -- The root, and the scope in its snapshot.
  instance_id    uuid NOT NULL,
  call_id        integer NOT NULL,
  -- The caller: the root or another called instance.
  parent_id      uuid NOT NULL,
  part_id        integer,
  -- The call activity.
  element_id     text NOT NULL,
  -- Those of the root.
  tenant         text NOT NULL,
  module         text NOT NULL,
  deployment_id  text NOT NULL,
  process_id     text NOT NULL,
  business_key   text,
  status         text NOT NULL CHECK (status IN ('running', 'completed', 'terminated')),
  created_at     timestamptz NOT NULL DEFAULT now(),
  ended_at       timestamptz,
  CHECK ((ended_at IS NULL) = (status = 'running'))
) WITH (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0);
-- PURGE_INSTANCES, DELETE_INSTANCES.
CREATE INDEX called_instance_root ON called_instance (instance_id);
-- LIST_LIVE_INSTANCES.
CREATE INDEX called_instance_parent ON called_instance (parent_id);
CREATE INDEX called_instance_live ON called_instance (deployment_id) WHERE ended_at IS NULL;
CREATE INDEX called_instance_key ON called_instance (business_key, instance_id) WHERE business_key IS NOT NULL;

-- The called instance of the task. Null or 0: the root.
ALTER TABLE user_task ADD COLUMN call_id integer;
`;

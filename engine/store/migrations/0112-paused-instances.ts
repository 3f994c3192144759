/**
 * Lets an operator pause an instance.
 *
 * Shape: the snapshot has the pause with its reason, and `paused_at` repeats its time for lists. A paused instance's deliveries
 * have the state `held`, which keeps them out of `outbox_due`, so that no claim has to pass over them.
 *
 * Rejected: postponing `visible_at`, which the failure of an attempt that was under way would overwrite.
 *
 * Locks: `instance`, `outbox` and `operation`, for a change of the catalogue only. The index is built after the commit.
 */
export const version = 112;
export const name = '0112-paused-instances';

export const sql = `
ALTER TABLE instance ADD COLUMN paused_at timestamptz;

ALTER TABLE outbox DROP CONSTRAINT outbox_state_check,
  ADD CONSTRAINT outbox_state_check CHECK (state IN ('open', 'held', 'poisoned')) NOT VALID;

ALTER TABLE operation DROP CONSTRAINT operation_action_check,
  ADD CONSTRAINT operation_action_check
    CHECK (action IN ('retry', 'cancel', 'migrate', 'move', 'erase', 'remove-tenant', 'rerun', 'pause', 'resume')) NOT VALID;

-- Lists the locks that end in a period, also those of paused instances. Uses external_task_lock.
CREATE OR REPLACE FUNCTION locks_ending(since timestamptz, until timestamptz) RETURNS TABLE (id uuid, locked_at timestamptz)
LANGUAGE plpgsql STABLE AS $$
BEGIN
  RETURN QUERY SELECT t.id, t.locked_at FROM external_task AS t
  WHERE t.lock_owner IS NOT NULL AND t.visible_at > since AND t.visible_at < until;
END
$$;
`;

export const indexes = {
  // The list of paused instances.
  instance_paused: 'instance (id) WHERE paused_at IS NOT NULL',
};

/**
 * Columns by which a late result that nothing has undone becomes an incident, even after its instance has been deleted.
 *
 * Shape: both hold only ids and names of the model, so they are not encrypted. They are null for all other rows.
 *
 * Rejected: keeping the instance alive until the report, which would change when the instances of stored deployments end.
 *
 * Locks: `receipt` and `incident`, each for a moment. No row is read.
 */
export const version = 47;
export const name = '0047-late-results';

export const sql = `
-- The call of a withdrawn task, if it has undo steps.
ALTER TABLE receipt ADD COLUMN undoable_call jsonb;
-- The number, the channel and the idempotency key of the call that an incident of the kind outcome-unknown is about.
ALTER TABLE incident ADD COLUMN interrupted_call jsonb;
`;

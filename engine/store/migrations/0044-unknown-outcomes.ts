/**
 * Adds the kind of incident that an interrupted call raises when compensation needs its outcome.
 *
 * Shape: the call itself is in the instance's snapshot, so the incident needs no column of its own.
 *
 * Rejected: failing the instance. That would also hold up the compensation of the calls whose outcome is known.
 *
 * Locks: the table is locked for a moment. The existing rows met a narrower check, so they are not read.
 */
export const version = 44;
export const name = '0044-unknown-outcomes';

export const sql = `
ALTER TABLE incident DROP CONSTRAINT incident_kind_check;
ALTER TABLE incident ADD CONSTRAINT incident_kind_check
  CHECK (kind IN ('instance-failed', 'task-terminal', 'delivery-poisoned', 'dead-letter', 'outcome-unknown')) NOT VALID;
`;

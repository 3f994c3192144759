/**
 * The state of a service's `per-second`. Older replicas leave it null.
 *
 * Shape: attempts are spread evenly, so one instant says when the next may begin.
 *
 * Rejected: a count for each second, as in `starts`, which would let a second's attempts begin all at once.
 *
 * Locks: `service`, for a change of the catalogue only.
 */
export const version = 67;
export const name = '0067-even-rates';

export const sql = `
ALTER TABLE service ADD COLUMN next_start_at timestamptz;
`;

/**
 * Leaves room in each page of `run_step` for a second version of all its rows.
 *
 * Shape: jobs that are added together fill a page, and end together. With room for all of them, the end of a job with a short
 * result is a HOT update, which writes no index entry and a third of the WAL. The table hardly grows, because an update that finds
 * no room leaves its old page empty.
 *
 * Rejected: one row for a single job and its run. It would need the same indexes as `run`, and every reader would have two forms.
 *
 * Locks: `run_step`, until the commit. No row is read.
 */
export const version = 53;
export const name = '0053-single-jobs';

export const sql = `
ALTER TABLE run_step SET (fillfactor = 45);
`;

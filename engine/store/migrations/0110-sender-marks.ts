/**
 * Keeps the marks of a signal until its delivery, and those of a withdrawn task for the late report of its worker.
 *
 * Shape: both outlive the instance that knew its secrets. The columns are null without marks, as in the rows of earlier releases.
 *
 * Rejected: putting a signal's marks into its payload. Erasure and dead letters read that as the value.
 *
 * Locks: `signal_delivery` and `receipt`, for a change of the catalogue only.
 */
export const version = 110;
export const name = '0110-sender-marks';

export const sql = `
ALTER TABLE signal_delivery ADD COLUMN secrets jsonb;
ALTER TABLE receipt ADD COLUMN secrets jsonb;
`;

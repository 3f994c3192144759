/**
 * Keeps the marks of a data store's record, because any package of the tenant may read it.
 *
 * Shape: the column is null if the writer had no marks, as in the rows of earlier releases. The models then say what is hidden.
 *
 * Rejected: deciding by the models alone. A package does not know what another has written, or what a caller has passed to it.
 *
 * Locks: `data_record`, for a change of the catalogue only.
 */
export const version = 111;
export const name = '0111-record-marks';

export const sql = `
ALTER TABLE data_record ADD COLUMN secrets jsonb;
`;

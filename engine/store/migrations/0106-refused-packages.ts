/**
 * Remembers the packages of a watched folder that were refused, so that a restart does not deploy one that a later version has overtaken.
 *
 * Shape: a deployment lists the ids of the packages that were refused while it was active.
 *
 * Rejected: comparing the names of folders or versions, which may be hashes.
 *
 * Locks: `deployment`, for a change of the catalogue only.
 */
export const version = 106;
export const name = '0106-refused-packages';

export const sql = `
ALTER TABLE deployment ADD COLUMN refused_ids text[] NOT NULL DEFAULT '{}';
`;

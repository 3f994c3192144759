/**
 * Brings format 5. A new database begins with it, and an existing one keeps its number.
 *
 * Locks: none.
 */
export const version = 45;
export const name = '0045-format-5';

export const sql = `
-- All migrations are running in this transaction: the database is new.
UPDATE database_format SET number = 5 WHERE (SELECT applied_at FROM schema_migration WHERE version = 1) = now();
`;

/**
 * Brings format 8. A new database begins with it. An existing one keeps its number, and gets the triggers that refuse the
 * writes of older replicas once the number has risen (migration 25).
 *
 * Rejected: beginning a new database with format 7. It has no earlier release to go back to, and every write would pay for the triggers.
 *
 * Locks: none. Afterwards each guarded table is locked alone, for a moment.
 */
import { guards as earlierGuards } from './0060-format-7.ts';

export const version = 70;
export const name = '0070-format-8';

export const sql = `
-- All migrations are running in this transaction: the database is new.
UPDATE database_format SET number = 8 WHERE (SELECT applied_at FROM schema_migration WHERE version = 1) = now();
`;

export const guards = { format: 8, tables: earlierGuards.tables };

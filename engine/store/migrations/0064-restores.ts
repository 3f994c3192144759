/**
 * Columns for `stable-keys` and `sutra serve --hold`. Older replicas leave them at their defaults.
 *
 * Shape: a stable key does not name its loop run, so a part lists the keys under which it waits.
 *
 * Rejected: an index on those keys, which every step of a run would have to update, although only callbacks search them.
 *
 * Locks: the three tables, for a change of the catalogue only.
 */
export const version = 64;
export const name = '0064-restores';

export const sql = `
-- FIND_PARTS_OF_KEYS.
ALTER TABLE instance_part ADD COLUMN stable_keys text[];
-- A held replica has taken the operation's last step, so the next one goes on with it.
ALTER TABLE operation ADD COLUMN is_under_hold boolean NOT NULL DEFAULT false;
ALTER TABLE replica ADD COLUMN is_held boolean NOT NULL DEFAULT false;
`;

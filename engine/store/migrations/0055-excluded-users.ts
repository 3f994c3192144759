/**
 * Adds the users that a user task excludes, so that their inboxes do not offer it. The core enforces the rule, from the snapshot.
 *
 * Shape: the column is null for a task without `excluded-users`. It needs no index, because it only filters an inbox's rows.
 *
 * Rejected: removing these users from the candidates. They are usually candidates through a group.
 *
 * Locks: `user_task`, until the commit. No row is read.
 */
export const version = 55;
export const name = '0055-excluded-users';

export const sql = `
ALTER TABLE user_task ADD COLUMN excluded_users text[];
`;

/**
 * Marks the principals, such as portals, that may complete a user task in the name of a person.
 *
 * Shape: an older replica that changes a principal leaves the column alone. Setting it needs format 7, because that replica
 * would record the portal in place of the person.
 *
 * Rejected: a role. An older replica could not read a principal that has it, and every administrator would hold it.
 *
 * Locks: `principal`, until the commit. No row is read.
 */
export const version = 66;
export const name = '0066-acts-for-users';

export const sql = `
ALTER TABLE principal ADD COLUMN acts_for_users boolean NOT NULL DEFAULT false;
`;

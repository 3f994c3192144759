/**
 * Keeps the notes that an operation's migration gave for each instance.
 *
 * Shape: the column is a list of notes, or null. They have only ids and names from the models, so they are no payload.
 *
 * Rejected: putting them into `warnings`. Earlier releases would show them as warnings.
 *
 * Locks: `operation_item`, until the commit. No row is read.
 */
export const version = 78;
export const name = '0078-item-notes';

export const sql = `
ALTER TABLE operation_item ADD COLUMN notes jsonb;
`;

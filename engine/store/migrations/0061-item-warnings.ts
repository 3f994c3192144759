/**
 * Keeps the warnings that an operation's action gave for each instance.
 *
 * Shape: the column is a list of sentences, or null. They have only names from the models, so they are no payload.
 *
 * Rejected: putting them into `refusal`. Earlier releases would report such an item as refused.
 *
 * Locks: `operation_item`, until the commit. No row is read.
 */
export const version = 61;
export const name = '0061-item-warnings';

export const sql = `
ALTER TABLE operation_item ADD COLUMN warnings jsonb;
`;

/**
 * Marks the idempotency keys that were stored before format 9. Such a key without a digest takes any request for a repeat, as the
 * release that stored it did. Any other key without a digest refuses the request.
 *
 * Shape: the rows that exist keep the default that the column was added with, and later rows get the second one. Whoever sets a
 * digest to null also clears the mark.
 *
 * Rejected: taking every null for an old key. A digest is also null after it was cleared with its secret.
 *
 * Locks: each table for a moment; no row is rewritten.
 */
export const version = 96;
export const name = '0096-unhashed-keys';
export const change =
  'A request with the idempotency key of an earlier one, and other content, is refused with 422. A key that was stored without its content still answers as a duplicate.';

export const sql = `
ALTER TABLE inbox ADD COLUMN may_be_unhashed boolean NOT NULL DEFAULT true;
ALTER TABLE inbox ALTER COLUMN may_be_unhashed SET DEFAULT false;
ALTER TABLE buffered_message ADD COLUMN may_be_unhashed boolean NOT NULL DEFAULT true;
ALTER TABLE buffered_message ALTER COLUMN may_be_unhashed SET DEFAULT false;
ALTER TABLE erased_key ADD COLUMN may_be_unhashed boolean NOT NULL DEFAULT true;
ALTER TABLE erased_key ALTER COLUMN may_be_unhashed SET DEFAULT false;
`;

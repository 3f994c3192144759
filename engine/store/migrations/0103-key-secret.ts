/**
 * Holds the secret from which the idempotency keys of a loop's items are derived.
 *
 * Shape: one row, which the first start writes, because it is encrypted like a payload.
 *
 * Rejected: a secret for each instance, which a timer's start would draw anew after a restore. A secret that follows from the
 * encryption key alone, which would change with each rotation.
 *
 * Locks: creates a table only.
 */
export const version = 103;
export const name = '0103-key-secret';
export const change =
  'The idempotency keys in a loop follow from its items, and not from their positions. An instance that is running keeps its keys by position, until it is migrated.';

export const sql = `
CREATE TABLE key_secret (
  id      integer PRIMARY KEY DEFAULT 1 CHECK (id = 1),
  secret  text NOT NULL
);
`;

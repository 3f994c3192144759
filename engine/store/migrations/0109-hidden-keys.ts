/**
 * Notes which business keys and aliases came from a secret. Messages and workers use them like any other, and readers do not.
 *
 * Shape: the flag stands beside each key, because a list may not read snapshots. It is false for the rows of earlier releases,
 * which views judge by their instance.
 *
 * Rejected: storing a hash of a hidden key. Workers need its value, and a short one could be guessed.
 *
 * Locks: `instance`, `called_instance` and `alias`, for a change of the catalogue only.
 */
export const version = 109;
export const name = '0109-hidden-keys';
export const change =
  'Every new instance has its business key. One that came from a sensitive value is withheld from readers, like such a correlation key.';

export const sql = `
ALTER TABLE instance ADD COLUMN is_key_hidden boolean NOT NULL DEFAULT false;
ALTER TABLE called_instance ADD COLUMN is_key_hidden boolean NOT NULL DEFAULT false;
ALTER TABLE alias ADD COLUMN is_hidden boolean NOT NULL DEFAULT false;
`;

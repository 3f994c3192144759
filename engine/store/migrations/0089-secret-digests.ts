/**
 * An index by which an instance finds the unencrypted digests that cover its secrets, to clear them when it loses one.
 *
 * Shape: the index is empty unless a keyed request has a sensitive value and the database is not encrypted.
 *
 * Locks: none that stops a write; the index is built concurrently.
 */
export const version = 89;
export const name = '0089-secret-digests';

export const sql = '';

export const indexes = {
  // CLEAR_SECRET_DIGESTS, DELETE_INSTANCES, PURGE_INSTANCES.
  inbox_secret_digest: `inbox (instance_id) WHERE strpos(content_digest, '"covered":') > 0`,
};

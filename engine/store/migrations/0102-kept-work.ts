/**
 * Removes what let accepted work expire: the choice of a buffered message to become no dead letter, and the purge of dead letters.
 *
 * Shape: the empty module already marks a publication, which is the only message that may expire without a dead letter. The
 * purge's progress goes too, or it would seem to fall behind for ever.
 *
 * Rejected: setting `is_dead_lettered` in every row, which scans the buffer.
 *
 * Locks: `buffered_message` and `dead_letter`, for a change of the catalogue only.
 */
export const version = 102;
export const name = '0102-kept-work';
export const change =
  "A channel's buffered message becomes a dead letter when it expires, also one that is stored already. Dead letters, and runs with an open incident, no longer expire.";
export const step =
  'Remove `sutra.dead-letter.retention` from the settings. Discard the dead letters and cancel the failed jobs that you do not want, because buffers take no new message at `sutra.dead-letter.max-count`.';

export const sql = `
ALTER TABLE buffered_message DROP COLUMN is_dead_lettered;
DROP INDEX dead_letter_updated;
DELETE FROM purge_progress WHERE table_name = 'dead_letter';
`;

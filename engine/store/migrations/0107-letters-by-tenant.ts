/**
 * Lets each tenant's dead letters be counted apart, so that those of one cannot close the buffers of another.
 *
 * Shape: every row meets the index's condition. It keeps the planner from using the index to look up a message's key.
 *
 * Locks: none. The index is built while the table takes writes.
 */
export const version = 107;
export const name = '0107-letters-by-tenant';
export const change = '`sutra.dead-letter.max-count` applies to each tenant.';

export const sql = '';

export const indexes = {
  // INSERT_DEAD_LETTERS, READ_LETTER_ROOM, READ_BUFFER_ROOM.
  dead_letter_tenant: 'dead_letter (tenant) WHERE attempts > 0',
};

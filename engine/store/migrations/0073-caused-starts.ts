/**
 * What instances need whose ids follow from their causes (`engine/intake/caused-starts.ts`). Older replicas leave the columns null.
 *
 * Shape: such an id may be much older than its instance, so the row has a second id with the time of its start. Only these rows
 * enter the indexes by that id, and a list merges them with the others (`queries/instance-order.ts`).
 *
 * Rejected: a prefix for keys beside the instance's id. Older replicas find a callback's instance by that prefix.
 *
 * Locks: `instance`, `signal_delivery` and `buffered_message`, for a change of the catalogue only.
 */
export const version = 73;
export const name = '0073-caused-starts';

export const sql = `
-- Stands for the id in lists. Its time is less than 2 s from created_at.
ALTER TABLE instance ADD COLUMN sort_id uuid;

-- Names the throw, if its instance has stable keys.
ALTER TABLE signal_delivery ADD COLUMN cause_id uuid;

-- Names the send, if the message may start an instance with stable keys.
ALTER TABLE buffered_message ADD COLUMN cause_id uuid;
`;

export const indexes = {
  // The lists of instances, and the counts of started ones.
  instance_sorted: 'instance (sort_id) WHERE sort_id IS NOT NULL',
  instance_sorted_by_process:
    'instance (deployment_id, process_id, status, ends, sort_id) WHERE sort_id IS NOT NULL',
  // The lists by time. Unlike `instance_misdated`, it stays empty while the clocks agree.
  instance_misdated_unsorted: `instance (id) WHERE abs(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint
    - date_part('epoch', created_at AT TIME ZONE 'UTC') * 1000) >= 2000 AND sort_id IS NULL`,
};

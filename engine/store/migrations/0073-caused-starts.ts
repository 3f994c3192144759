/**
 * What instances need whose ids follow from their causes (`engine/intake/caused-starts.ts`). Older replicas leave the column null.
 *
 * Shape: such an id may be much older than its instance, so `instance_misdated` is no longer nearly empty. Counts of recent starts
 * get an index of the same rows by their time.
 *
 * Rejected: a prefix for keys beside the instance's id. Older replicas find a callback's instance by that prefix.
 *
 * Locks: `signal_delivery`, for a change of the catalogue only.
 */
export const version = 73;
export const name = '0073-caused-starts';

export const sql = `
-- Names the throw, if its instance has stable keys.
ALTER TABLE signal_delivery ADD COLUMN cause_id uuid;
`;

export const indexes = {
  // The counts of started instances.
  instance_misdated_created: `instance (created_at) WHERE abs(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint
    - date_part('epoch', created_at AT TIME ZONE 'UTC') * 1000) >= 2000`,
};

/**
 * Finds the latest instance of a tenant with a business key, however many instances have had that key.
 *
 * Shape: the index on the key gets the tenant, and the order of the list of instances.
 *
 * Rejected: the module and the process in the index, because a caller need not name them.
 *
 * Locks: none. The index is built concurrently.
 */
export const version = 117;
export const name = '0117-instance-keys';

export const sql = '';

export const indexes = {
  // FIND_INSTANCE_BY_KEY, IDS_BY_KEY.
  instance_key: 'instance (business_key, tenant, (COALESCE(sort_id, id))) WHERE business_key IS NOT NULL',
};

export const replacedIndexes = ['instance_business_key'];

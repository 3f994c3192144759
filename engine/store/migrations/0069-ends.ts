/**
 * The ends that an instance has reached, by which ended instances are listed and counted.
 *
 * Shape: `ends` has the ids in a fixed order, with spaces between them. Only the commit that ends the instance sets it, so other
 * updates stay heap-only. Until then, and if an earlier release ran a turn, it is `-`, which is no id. That is a value and not null, so that the
 * index can count those rows like any others. A process has few combinations of ends, and a list walks each one that matches.
 *
 * Rejected: a GIN index, which has no order, so that a page of a common end would read all its rows. A table with a row for each
 * end would cost the commit and the purge another write.
 *
 * Locks: `instance`, for a change of the catalogue only.
 */
export const version = 69;
export const name = '0069-ends';

export const sql = `
ALTER TABLE instance ADD COLUMN ends text COLLATE "C" NOT NULL DEFAULT '-';
`;

export const indexes = {
  // The list by end, and the counts of ends. The predicate means that `ended_at` is set, in words that no other statement matches.
  instance_by_ends: 'instance (deployment_id, process_id, ends, id) WHERE num_nonnulls(ended_at) > 0',
};

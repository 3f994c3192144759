/** Turns the filter of a list into the conditions of its statement. */
import type { Knex } from 'knex';
import type { FilterValues, ListFilters } from '../../../base/operate/list-filters.ts';

/** A field that is absent or null does not filter. */
export type Filter<Values> = { readonly [Name in keyof Values]?: Values[Name] | null };

export type FilterOf<Filters extends ListFilters> = Filter<FilterValues<Filters>>;

export type Sql = readonly [text: string, ...bindings: Knex.RawBinding[]];

/** The SQL of each field that is more than a comparison with its column. Null marks a field that other code applies. */
export type Conditions<Given> = {
  readonly [Name in keyof Given]?: ((value: NonNullable<Given[Name]>, filter: Given) => Sql) | null;
};

/**
 * Adds a condition for each field that is set. A field of `list` without an entry in `conditions` must equal the column of its
 * name, as `instanceId` equals `instance_id`.
 */
export function whereFiltered<Given extends object>(
  builder: Knex.QueryBuilder,
  filter: Given,
  list: ListFilters,
  conditions: Conditions<NoInfer<Given>> = {},
): Knex.QueryBuilder {
  for (const name of Object.keys({ ...list, ...conditions }) as (keyof Given & string)[]) {
    const [value, condition] = [filter[name], conditions[name]];
    if (value === null || value === undefined || condition === null) continue;
    const column = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    const [text, ...bindings] = condition?.(value, filter) ?? ['?? = ?', column, value as Knex.Value];
    builder.whereRaw(text, bindings);
  }
  return builder;
}

/** A condition with one parameter. A list is bound as one array, so an empty list matches nothing. */
export function bound(text: string): (value: string | number | boolean | Date | readonly string[]) => Sql {
  return (value) => [text, value as Knex.Value];
}

export function either(whenTrue: string, whenFalse: string): (value: boolean) => Sql {
  return (value) => [value ? whenTrue : whenFalse];
}

/** Filters by state. `indexedState` is written as a literal, because only then can a generic plan use its partial index. */
export function stateIs(column: string, indexedState: string): (state: string) => Sql {
  return (state) => (state === indexedState ? [`${column} = '${indexedState}'`] : [`${column} = ?`, state]);
}

export const CREATED = { createdAfter: bound('created_at > ?'), createdBefore: bound('created_at < ?') };

const ENDS_WITH = 'starts_with(reverse(id::text), reverse(lower(?::text)))';

/** No index helps this condition. */
export const idSuffix = bound(ENDS_WITH);

/** An index of short ids has the first 7 digits of each id, which change every 17 minutes, and then its last digits. */
const INDEXED_SUFFIX_LENGTH = 6;

export function isIndexedSuffix(suffix: string | null | undefined): boolean {
  return (suffix?.length ?? 0) >= INDEXED_SUFFIX_LENGTH;
}

/** The condition for a table with an index of short ids. It finds the periods by the primary key, and looks into each. */
export function indexedIdSuffix(table: string): (suffix: string) => Sql {
  const condition = `(left(id::text, 7) || right(id::text, ${INDEXED_SUFFIX_LENGTH})) COLLATE "C" = ANY (ARRAY(
    WITH RECURSIVE period (first_id) AS (
      (SELECT id FROM ${table} ORDER BY id LIMIT 1)
      UNION ALL
      SELECT (SELECT id FROM ${table} WHERE id > rpad(left(first_id::text, 7), 32, 'f')::uuid ORDER BY id LIMIT 1)
      FROM period
      WHERE first_id IS NOT NULL)
    SELECT left(first_id::text, 7) || right(lower(?::text), ${INDEXED_SUFFIX_LENGTH}) FROM period)) AND ${ENDS_WITH}`;
  return (suffix) => (isIndexedSuffix(suffix) ? [condition, suffix, suffix] : idSuffix(suffix));
}

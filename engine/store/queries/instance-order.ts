/**
 * Reads instances, the latest start first.
 *
 * An id that follows from a cause has the time of that cause, so such a row has a `sort_id` that stands for it here. The two kinds
 * of rows have separate indexes, and a page merges a walk of each. A cursor names an id of either kind.
 */
import type { Database, Statement } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import { rootWalks, sortedWalks, unsortedWalks, type InstanceBounds } from './instance-walks.ts';
import {
  idOfCursor,
  LAST_ID,
  pageOfWalks,
  readLargePage,
  readPage,
  type ListQuery,
  type Page,
} from './list.ts';
import { walkRows, type Walked, type WalkRequest } from './walks.ts';

/** A row with the id that gives its place in the list. */
export type Sorted<Row> = Row & { readonly sortId: string };

export interface InstanceListQuery<Row> extends ListQuery<Row> {
  /** These are null if an index of the filter finds all its rows, and they are few. */
  readonly bounds: InstanceBounds | null;
  readonly isInIdOrder?: boolean | undefined;
}

const SORT_ID = 'COALESCE(sort_id, id)';

/** Uses `instance_sorted`. While that is being built, lists stay in the order of ids. */
export const HAS_SORT_IDS: Statement = {
  name: 'has_sort_ids',
  text: `
SELECT CASE WHEN (SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('instance_sorted'))
  THEN (SELECT sort_id FROM instance WHERE sort_id IS NOT NULL ORDER BY sort_id LIMIT 1) IS NOT NULL
  ELSE false END AS "hasAny"`,
};

export async function hasSortIds(database: Database): Promise<boolean> {
  return onlyRow(await database.run<{ hasAny: boolean }>(HAS_SORT_IDS, [])).hasAny;
}

const keyOf = ({ sortId }: Sorted<unknown>): readonly string[] => [sortId];

export async function readNewestFirst<Row extends { readonly id: string }>(
  database: Database,
  query: InstanceListQuery<Row>,
): Promise<Page<Sorted<Row>>> {
  const { list, builder, page, bounds, isInIdOrder } = query;
  if (isInIdOrder === true || (bounds !== null && !(await hasSortIds(database)))) {
    builder.select({ sortId: 'id' });
    const way = bounds === null ? { isNarrow: true } : { walks: rootWalks(database, bounds) };
    return readLargePage<Sorted<Row>>(database, { ...query, table: 'instance', ...way }, 'desc');
  }
  const afterId = idOfCursor(list, page.cursor);
  builder.select(database.knex.raw(`${SORT_ID} AS "sortId"`));
  if (bounds === null) {
    builder.whereRaw(`${SORT_ID} < ?::uuid`, [afterId ?? LAST_ID]).orderByRaw(`${SORT_ID} DESC`);
    return readPage<Sorted<Row>>(database, query, keyOf);
  }
  const limits = { count: page.limit + 1, maxScannedRows: page.maxScannedRows ?? null };
  const request = { builder, alias: 'instance', order: 'desc', afterId, ...limits } as const;
  return pageOfWalks<Sorted<Row>>(database, query, await walkBoth(database, request, bounds), keyOf);
}

async function walkBoth<Row>(
  database: Database,
  request: Omit<WalkRequest, 'walks'>,
  bounds: InstanceBounds,
): Promise<Walked<Sorted<Row>>> {
  const { builder, count } = request;
  const sorted = await walkRows<Sorted<Row>>(database, {
    ...request,
    idColumn: 'sort_id',
    walks: sortedWalks(database, bounds),
  });
  const unsorted = await walkRows<Sorted<Row>>(database, {
    ...request,
    builder: builder.clone().whereNull('sort_id'),
    walks: unsortedWalks(database, bounds),
    // Without this bound, the walks would pass the whole table if all its rows have a `sort_id`.
    lastId: sorted.rows[count - 1]?.sortId ?? sorted.stoppedAt,
  });
  // A walk that has stopped short says nothing about the rows below, so the page ends there.
  const stops = [sorted, unsorted].flatMap(
    (walked) => (walked.rows.length < count && walked.stoppedAt) || [],
  );
  const stoppedAt = stops.toSorted().at(-1) ?? null;
  const rows = [...sorted.rows, ...unsorted.rows]
    .filter(({ sortId }) => stoppedAt === null || sortId >= stoppedAt)
    .toSorted((one, other) => (one.sortId < other.sortId ? 1 : -1));
  return { rows: rows.slice(0, count), stoppedAt };
}

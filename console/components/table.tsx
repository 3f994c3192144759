/** Tables, and the API's paged lists as tables. */
import type { ComponentChildren } from 'preact';
import type { ListFilters } from '../../base/operate/list-filters.ts';
import { get, withQuery, type Query } from '../api/client.ts';
import type { Page } from '../api/responses.ts';
import { useLoad } from '../api/use-api.ts';
import { linkWith, query } from '../shell/location.ts';
import { Empty, Notice } from './layout.tsx';
import { FilterBar, filterInAddress } from './list-filters.tsx';
import { Loaded } from './loaded.tsx';
import { SearchReach } from './search-reach.tsx';

/** `number` and `actions` are aligned to the right. An `actions` column has no visible title. */
export type Column<Row> = readonly [
  title: string,
  cell: (row: Row) => ComponentChildren,
  kind?: 'number' | 'actions',
];

interface TableProps<Row> {
  columns: readonly Column<Row>[];
  empty: ComponentChildren;
  /** Keeps a row's open dialog with that row while the list changes. Default: the row's `id`. */
  keyOf?: (row: Row) => string;
}

export function Table<Row extends object>(props: TableProps<Row> & { rows: readonly Row[] }) {
  const { rows, columns, empty, keyOf = (row: Row) => ('id' in row ? row.id : undefined) } = props;
  if (rows.length === 0) return <Empty icon="inbox">{empty}</Empty>;
  return (
    <table>
      <thead>
        <tr>
          {columns.map(([title, , kind]) => (
            <th class={kind} scope="col">
              <span class={kind === 'actions' ? 'unseen' : undefined}>{title}</span>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            {columns.map(([title, cell, kind]) => (
              <td class={kind} data-title={title}>
                <div>{cell(row)}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** `field` names the response's property that has the rows. */
type PagedProps<Row> = TableProps<Row> & { url: string; field: string; filter?: Query };

/** A paged table with a field for each filter of its list, apart from those that the page sets itself in `filter`. */
export function FilteredTable<Row extends object>({
  list,
  filter = {},
  ...props
}: PagedProps<Row> & { list: ListFilters }) {
  const given = filterInAddress(list);
  const empty = Object.keys(given).some((name) => !(name in filter)) ? 'Nothing matches.' : props.empty;
  return (
    <>
      <FilterBar list={list} except={Object.keys(filter)} />
      <PagedTable {...props} filter={{ ...given, ...filter }} empty={empty} />
    </>
  );
}

/** The tables of these lists can be large, so the console lets the engine end their pages early. */
const LARGE_LISTS = new Set([
  '/sutra/instances',
  '/sutra/runs',
  '/sutra/schedules',
  '/sutra/external-tasks',
  '/sutra/user-tasks',
  '/sutra/operations/{id}/items',
  '/sutra/incidents',
  '/sutra/deliveries',
  '/admin/dead-letters',
  '/admin/buffered-messages',
  '/admin/audit',
]);

/** One load sends at most this many requests. Each has the engine look at about 10,000 rows. */
const MAX_REQUESTS = 20;

/** Loads a page. While the engine ends it early without a row, it asks for the next one. */
async function loadPage<Row>(
  { url, field, filter }: PagedProps<Row>,
  first?: string,
): Promise<Page<string, Row>> {
  const partial = LARGE_LISTS.has(url.replace(/[\da-f-]{36}/i, '{id}')) ? 'true' : undefined;
  for (let [cursor, count] = [first, 1]; ; count++) {
    const page = await get<Page<string, Row>>(withQuery(url, { ...filter, partial, cursor }));
    if (page.nextCursor === null || page[field]?.length !== 0 || count === MAX_REQUESTS) return page;
    cursor = page.nextCursor;
  }
}

export function FilterWarnings({ warnings = [] }: { warnings: readonly string[] | undefined }) {
  return warnings.map((warning) => (
    <Notice key={warning} tone="warn">
      Note that {warning}.
    </Notice>
  ));
}

/** Shows one page of a list. The page's cursor is a query parameter in the browser's address. */
export function PagedTable<Row extends object>(props: PagedProps<Row>) {
  const { cursor } = query();
  const page = useLoad(withQuery(props.url, { ...props.filter, cursor }), () => loadPage(props, cursor));
  return (
    <Loaded of={page}>
      {(data) => (
        <>
          {LARGE_LISTS.has(props.url) && <FilterWarnings warnings={data.warnings} />}
          <Table
            {...props}
            rows={data[props.field] ?? []}
            empty={
              <>
                <span>
                  {data.nextCursor === null
                    ? props.empty
                    : 'Nothing matches so far. The next page searches further.'}
                </span>
                <SearchReach {...props} />
              </>
            }
          />
          {(cursor !== undefined || data.nextCursor !== null) && (
            <nav class="pager" aria-label="Pages">
              {cursor !== undefined && (
                <a class="button" href={linkWith({})}>
                  First page
                </a>
              )}
              {data.nextCursor !== null && (
                <a class="button" href={linkWith({ cursor: data.nextCursor })}>
                  Next page
                </a>
              )}
            </nav>
          )}
        </>
      )}
    </Loaded>
  );
}

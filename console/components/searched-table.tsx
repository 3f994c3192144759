/** Shows the results of a search by value. It requests pages until something is found, and says how much it has searched. */
import { useEffect, useState } from 'preact/hooks';
import { get, withQuery, type Query } from '../api/client.ts';
import type { Page, ValueSearch } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { asError } from '../api/use-api.ts';
import { query } from '../shell/location.ts';
import { Field } from './fields.tsx';
import { formatInstant, plural } from './format.ts';
import { Problem } from './loaded.tsx';
import { SearchReach } from './search-reach.tsx';
import { FilterWarnings, PagedTable, Table, type Column } from './table.tsx';

/** A search sends at most this many requests for one click. Each takes the engine up to half a second. */
const MAX_REQUESTS = 20;

/** The inputs of a search by value. They belong inside `Filters`. */
export function SearchFields() {
  const { value, variable } = query();
  return (
    <>
      <Field key={`value ${value ?? ''}`} label="Value, key or id" name="value" initial={value} />
      <Field
        key={`variable ${variable ?? ''}`}
        label="In variable (optional)"
        name="variable"
        initial={variable}
      />
    </>
  );
}

interface ListProps<Row> {
  url: string;
  field: string;
  filter: Query;
  columns: readonly Column<Row>[];
  empty: string;
  /** The word for one row, such as `instance`. */
  noun: string;
}

export function isSearch({ value, valueFrom, valueTo }: Query): boolean {
  return [value, valueFrom, valueTo].some(Boolean);
}

/** A paged list, or a search if the filter has a value or a range. */
export function SearchableTable<Row extends object>(props: ListProps<Row>) {
  if (!isSearch(props.filter)) return <PagedTable {...props} />;
  return <SearchResults key={withQuery(props.url, props.filter)} {...props} />;
}

interface Progress<Row> {
  rows: readonly Row[];
  /** The search's report, summed over all requests so far. */
  search?: ValueSearch;
  cursor: string | null;
  requestsLeft: number;
  warnings?: readonly string[] | undefined;
  error?: Error | undefined;
}

function SearchResults<Row extends object>({ url, field, filter, columns, noun }: ListProps<Row>) {
  const [progress, setProgress] = useState<Progress<Row>>({
    rows: [],
    cursor: null,
    requestsLeft: MAX_REQUESTS,
  });
  const { rows, search, cursor, requestsLeft, error } = progress;
  useEffect(() => {
    if (requestsLeft === 0) return;
    get<Page<string, Row> & { search: ValueSearch }>(withQuery(url, { ...filter, cursor })).then(
      ({ nextCursor, search: last, warnings, ...lists }) => {
        const found = (lists as Record<string, readonly Row[]>)[field] ?? [];
        const scannedCount = last.scannedCount + (search?.scannedCount ?? 0);
        setProgress({
          rows: [...rows, ...found],
          search: { ...last, scannedCount, reachedAt: last.reachedAt ?? search?.reachedAt ?? null },
          cursor: nextCursor,
          warnings,
          requestsLeft: nextCursor === null || found.length > 0 ? 0 : requestsLeft - 1,
        });
      },
      (thrown: unknown) => setProgress({ ...progress, requestsLeft: 0, error: asError(thrown) }),
    );
  }, [requestsLeft]);
  const isBusy = requestsLeft > 0;
  const goOn = (): void =>
    setProgress({ ...progress, requestsLeft: requestsLeft || MAX_REQUESTS, error: undefined });
  return (
    <>
      {error && <Problem error={error} />}
      <FilterWarnings warnings={progress.warnings} />
      {search && (
        <div class="row spread search-report">
          <p role="status">
            <Report search={search} foundCount={rows.length} noun={noun} />
          </p>
          {!search.isComplete && (
            <button type="button" aria-disabled={isBusy} onClick={goOn}>
              {isBusy ? 'Searching…' : 'Search further'}
            </button>
          )}
        </div>
      )}
      {rows.length === 0 && isBusy ? (
        <div class="loading" role="status" aria-label="Searching" />
      ) : (
        search && (
          <Table
            rows={rows}
            columns={columns}
            empty={[
              `No ${noun} matches${search.isComplete ? '' : ' so far'}.`,
              <SearchReach url={url} filter={filter} />,
            ]}
          />
        )
      )}
    </>
  );
}

/** Only a person who can read instances is told how the engine has searched them. */
function Report({ search, foundCount, noun }: { search: ValueSearch; foundCount: number; noun: string }) {
  const canRead = useCan('read');
  const { variable, value, indexedPaths, isHidden, scannedCount, reachedAt, isComplete } = search;
  const backTo = isComplete || reachedAt === null ? '' : `, as far as ${formatInstant(reachedAt)}`;
  const sentences = [
    `Looked for ${value === null ? 'the range' : `“${value}”`} in ${variable ?? 'business keys, correlation keys and all variables'}.`,
    indexedPaths.length > 0 && `Used the index of ${indexedPaths.join(', ')}.`,
    scannedCount > 0 && `Read ${plural(scannedCount, noun)} one by one${backTo}.`,
    isHidden &&
      (variable === null
        ? 'Hidden values are left out.'
        : 'A package hides this variable, so it never matches there.'),
  ];
  return (
    <>
      <strong>
        {plural(foundCount, noun)} found{isComplete ? '.' : ' so far; there may be more.'}
      </strong>{' '}
      {canRead && <span class="muted">{sentences.filter(Boolean).join(' ')}</span>}
    </>
  );
}

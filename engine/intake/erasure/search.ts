/** Goes through every table that can hold a value of a tenant. It takes no lock, because it may take long. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Scope } from '../../ports/scope.ts';
import type { Connection, Database } from '../../store/driver/database.ts';
import { readSearchedRows, type SearchedRow } from '../../store/erasure/searched-rows.ts';
import { listSearchedTables, type SearchedTable } from '../../store/erasure/searched-tables.ts';
import { isWithin, type RowJudge } from './row-judge.ts';

/** A search reads so many rows of each table, and all messages. The number is a guess at a few seconds in all. */
export const DEFAULT_MAX_ROWS = 10_000;
const MAX_KEPT_OF_TABLE = 1_000;

export interface SearchRequest {
  readonly tenant: string;
  readonly scope: Scope;
  readonly instanceIds: readonly string[];
  readonly maxRows: number;
}

/** A row that mentions a searched value but is not erased, because it may belong to somebody else. */
export interface Kept extends Pick<SearchedRow, 'kind' | 'id' | 'module' | 'isErasable'> {
  /** The columns with a mention, each written as `table.column`. */
  readonly columns: Set<string>;
}

export interface SearchResult {
  readonly toErase: Pick<SearchedRow, 'table' | 'key' | 'kind' | 'id'>[];
  readonly kept: Map<string, Kept>;
  readonly warnings: Set<string>;
}

export function emptyResult(): SearchResult {
  return { toErase: [], kept: new Map(), warnings: new Set() };
}

export async function searchTables(
  database: Database,
  judge: RowJudge,
  request: SearchRequest,
): Promise<SearchResult> {
  const result = emptyResult();
  for (const table of await listSearchedTables(database, request.tenant)) {
    const isInput = table.searched?.isInput === true;
    if (!isInput && !judge.hasValues) continue;
    const keptBefore = result.kept.size;
    let rowCount = 0;
    for await (const row of rowsOf(database, table, request)) {
      rowCount += 1;
      if (!isInput && rowCount > request.maxRows) {
        result.warnings.add(
          `Only the first ${request.maxRows} rows of the table ${table.name} were searched; raise maxRows (--max-rows) to search the rest.`,
        );
        break;
      }
      if (isWithin(request.scope, row))
        record(result, row, await judge.judge(row), result.kept.size - keptBefore);
    }
  }
  // A dead letter's incident and an operation's items are deleted with their owner, so they are not reported as kept.
  const erasedIds = new Set(result.toErase.map(({ id }) => id));
  for (const [name, { id }] of result.kept) if (erasedIds.has(id)) result.kept.delete(name);
  return result;
}

function record(
  { toErase, kept, warnings }: SearchResult,
  row: SearchedRow,
  outcome: 'erase' | readonly string[],
  keptCount: number,
): void {
  const { table, key, kind, id, module, isErasable } = row;
  if (outcome === 'erase') {
    toErase.push({ table, key, kind, id });
    return;
  }
  if (row.isDamaged) warnings.add(`The table ${table.name} has damaged values, which could not be searched.`);
  if (outcome.length === 0) return;
  if (keptCount >= MAX_KEPT_OF_TABLE) {
    warnings.add(`The table ${table.name} has more mentions than the ${MAX_KEPT_OF_TABLE} that are listed.`);
    return;
  }
  const { columns } = getOrAdd(kept, `${kind} ${module ?? ''} ${id}`, () => ({
    kind,
    id,
    module,
    isErasable,
    columns: new Set<string>(),
  }));
  for (const column of outcome) columns.add(`${table.name}.${column}`);
}

async function* rowsOf(
  database: Database,
  table: SearchedTable,
  { tenant, instanceIds }: SearchRequest,
): AsyncGenerator<SearchedRow> {
  let after: readonly string[] | null = null;
  do {
    const page = { tenant, exceptIds: instanceIds, after };
    const rows: readonly SearchedRow[] = await withLongTimeout(database, (transaction) =>
      readSearchedRows(transaction, table, page),
    );
    yield* rows;
    after = rows.at(-1)?.key ?? null;
  } while (after !== null);
}

/** Many tables have no index by instance or tenant, so a statement of erasure may take longer than others may. */
export function withLongTimeout<Result>(
  database: Database,
  work: (transaction: Connection) => Promise<Result>,
): Promise<Result> {
  return database.transaction(async (transaction) => {
    await transaction.run({ name: '', text: `SET LOCAL statement_timeout = '5min'` }, []);
    return work(transaction);
  });
}

/**
 * Goes through every table that can hold a value of a tenant. It takes no lock, because it may take long.
 *
 * A request reads all messages, and the first rows of each other table. Its operation then reads the rest, step by step. Both
 * search the whole tenant, and each caller is shown the findings within their scope.
 */
import type { Scope } from '../../ports/scope.ts';
import type { Connection, Database } from '../../store/driver/database.ts';
import {
  findRemainingRows,
  findWindowEnd,
  readSearchedRows,
  type PageRequest,
  type SearchedRow,
} from '../../store/erasure/searched-rows.ts';
import { listSearchedTables, type SearchedTable } from '../../store/erasure/searched-tables.ts';
import { isWithin, placeOf, storedRowJudge, type inputJudge, type Mention } from './row-judge.ts';
import type { SearchState } from './search-state.ts';

/** A request reads so many rows of each table, and all messages. The number is a guess at a few seconds in all. */
export const DEFAULT_MAX_ROWS = 10_000;

/** A step begins no further page after this time. It is a guess, well within the reservation of its operation. */
const STEP_MS = 250;

export interface SearchRequest {
  readonly tenant: string;
  /** Only rows within this scope are erased. */
  readonly scope: Scope;
  readonly instanceIds: readonly string[];
  readonly maxRows: number;
  readonly judgeInput: ReturnType<typeof inputJudge>;
}

export type ErasedRow = Pick<SearchedRow, 'table' | 'key' | 'kind' | 'id'>;

/** Searches from the start of each table, and returns the rows to erase. */
export async function beginSearch(
  database: Database,
  state: SearchState,
  request: SearchRequest,
): Promise<readonly ErasedRow[]> {
  const toErase: ErasedRow[] = [];
  const judgeStored = storedRowJudge(state.sought);
  for (const table of await listSearchedTables(database, request.tenant)) {
    const isInput = table.searched?.isInput === true;
    // Without any value, a message can still echo the id of an instance.
    if (!isInput && state.sought.prints.length === 0) continue;
    let [rowCount, lastKey]: [number, readonly string[]] = [0, []];
    for await (const row of rowsOf(database, table, request)) {
      if (!isInput && rowCount === request.maxRows) {
        state.positions.set(table.name, lastKey);
        break;
      }
      [rowCount, lastKey] = [rowCount + 1, row.key];
      const outcome = isInput ? await request.judgeInput(row) : judgeStored(row);
      if (outcome !== 'erase') record(state, row, outcome);
      else if (isWithin(request.scope, row))
        toErase.push({ table, key: row.key, kind: row.kind, id: row.id });
      else record(state, row, { reason: 'same-text', columns: [] });
    }
  }
  // A dead letter's incident and an operation's items are deleted with their owner, so they are not reported as kept.
  const erasedIds = new Set(toErase.map(({ id }) => id));
  state.forget(({ id }) => erasedIds.has(id));
  return toErase;
}

/** Searches on from the state's positions, for one step. */
export async function continueSearch(database: Database, state: SearchState, tenant: string): Promise<void> {
  const endsAt = performance.now() + STEP_MS;
  const judge = storedRowJudge(state.sought);
  const tables = await listSearchedTables(database, tenant);
  for (const [name, position] of state.positions) {
    const table = tables.find((each) => each.name === name);
    for (let after: typeof position | null = position; table !== undefined && after !== null;) {
      // The window bounds the statement, however few rows of the table are this tenant's.
      const until = await findWindowEnd(database, table, after);
      const rows = await readPage(database, table, { tenant, exceptIds: [], after, until });
      for (const row of rows) record(state, row, judge(row));
      after = rows.at(-1)?.key ?? until;
      if (after === null || performance.now() < endsAt) continue;
      state.positions.set(name, after);
      return;
    }
    state.positions.delete(name);
  }
}

/** Drops the findings whose rows have been removed since they were found. */
export async function forgetRemoved(
  runner: Connection,
  state: SearchState,
  tenant: string | null,
): Promise<void> {
  if (tenant === null || state.findings.size === 0) return;
  const tables = await listSearchedTables(runner, tenant);
  for (const [name, ofTable] of state.findings) {
    const table = tables.find((each) => each.name === name);
    const remaining = new Set(table && (await findRemainingRows(runner, table, [...ofTable.values()])));
    state.forget((finding) => finding.table === name && !remaining.has(finding));
  }
}

function record(state: SearchState, row: SearchedRow, mention: Mention | null): void {
  const { kind, id, key, isErasable } = row;
  const table = row.table.name;
  if (row.isDamaged)
    state.warnings.set(`The table ${table} has damaged values, which could not be searched.`, table);
  const place = mention && placeOf(row);
  if (mention !== null && place !== null) state.add({ kind, id, key, isErasable, table, place, ...mention });
}

async function* rowsOf(
  database: Database,
  table: SearchedTable,
  { tenant, instanceIds }: SearchRequest,
): AsyncGenerator<SearchedRow> {
  let after: readonly string[] | null = null;
  do {
    const rows = await readPage(database, table, { tenant, exceptIds: instanceIds, after });
    yield* rows;
    after = rows.at(-1)?.key ?? null;
  } while (after !== null);
}

export function readPage(
  database: Database,
  table: SearchedTable,
  page: PageRequest,
): Promise<readonly SearchedRow[]> {
  return withLongTimeout(database, (transaction) => readSearchedRows(transaction, table, page));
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

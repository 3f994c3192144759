/** Narrows a paged list by a test that its statement cannot make. */
import { MAX_SCANNED_ROWS, type Page, type PageRequest } from '../../../../engine/store/queries/list.ts';

/** A request begins no further batch after this time, so that a page comes within about a second. */
const BUDGET_MS = 500;
const BATCH_ROWS = 100;

/** The page may be short, or empty, before the last one. It has the cursors of the list itself. */
export async function narrowPage<Row>(
  { limit, cursor }: PageRequest,
  read: (page: PageRequest) => Promise<Page<Row>>,
  keep: (rows: readonly Row[]) => Promise<readonly Row[]>,
): Promise<Page<Row>> {
  const until = performance.now() + BUDGET_MS;
  const rows: Row[] = [];
  let request = { limit: BATCH_ROWS, cursor, maxScannedRows: MAX_SCANNED_ROWS };
  for (;;) {
    const batch = await read(request);
    const kept = await keep(batch.rows);
    const surplus = kept[limit - rows.length];
    if (surplus !== undefined) {
      // Only the list can make a cursor, so it reads the batch again, up to the first match that does not fit.
      request = { ...request, limit: batch.rows.indexOf(surplus) };
      continue;
    }
    rows.push(...kept);
    // A search by value has its own budget, and its report is about one batch.
    const isSpent = performance.now() > until || 'search' in batch;
    if (batch.nextCursor === null || rows.length === limit || isSpent) return { ...batch, rows };
    request = { ...request, limit: BATCH_ROWS, cursor: batch.nextCursor };
  }
}

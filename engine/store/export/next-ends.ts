/** Chooses the instances of an export's next page, within limits on the rows that are passed and on the bytes that are read. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import { LAST_ID, MAX_SCANNED_ROWS } from '../queries/list.ts';
import { microsecondsOf, timeOf } from './horizon.ts';
import { isSelected, selectionValues, type Position, type Selection } from './selection.ts';

/** The stored size of a page's instances. It is a guess, so that a page takes the thread for no more than a moment. */
const MAX_PAGE_BYTES = 2 * 1024 * 1024;
/** Each turn and user task counts as this much more than its texts. It is a guess. */
const ROW_BYTES = 256;

export interface NextEnds {
  readonly ends: readonly Position[];
  /** The only instance is larger than a page. */
  readonly isLarge: boolean;
  /** Every selected instance up to this position is in this page or an earlier one. */
  readonly reached: Position;
}

/** Uses `instance_ended`. With a constant offset, the planner would expect to read the whole period, and sort it. */
export const FIND_END_OF_WINDOW: Statement = {
  name: 'find_end_of_window',
  text: `
SELECT ${microsecondsOf('ended_at')} AS "endedAtUs"
FROM (
  SELECT ended_at
  FROM instance
  WHERE ended_at > ${timeOf('$1')} AND ended_at <= ${timeOf('$2')}
  ORDER BY ended_at
  OFFSET $3::integer
  LIMIT 1
) AS last`,
};

/**
 * Uses `instance_ended`. The planner would sort the whole period if it had to order by the id as well, or expected few rows to
 * match. It takes NULLIF for a condition that nearly all rows meet.
 */
export const LIST_NEXT_ENDS: Statement = {
  name: 'list_next_ends',
  text: `
SELECT id, ${microsecondsOf('ended_at')} AS "endedAtUs"
FROM (
  SELECT id, ended_at
  FROM instance
  WHERE ended_at >= ${timeOf('$3')} AND ended_at <= ${timeOf('$5')}
    AND NULLIF((ended_at, id) > (${timeOf('$3')}, $4::uuid) AND ${isSelected('instance')}, false) IS NOT NULL
  ORDER BY ended_at
  FETCH FIRST ($6::integer) ROWS WITH TIES
) AS first
ORDER BY ended_at, id
LIMIT $6::integer`,
};

/** More rows than these exceed a page by their number alone. */
const sizeIn = (table: string, column: string): string => `(
      SELECT COALESCE(sum(${ROW_BYTES} + COALESCE(octet_length(${column}), 0)), 0)
      FROM (
        SELECT ${column} FROM ${table} WHERE instance_id = ($1::uuid[])[count + 1] LIMIT ${MAX_PAGE_BYTES / ROW_BYTES + 1}
      ) AS counted)`;

/** Counts the first instances that fit into a page together, and stops at one that does not. Uses the indexes by instance. */
export const COUNT_FITTING_INSTANCES: Statement = {
  name: 'count_fitting_instances',
  text: `
WITH RECURSIVE page (count, bytes) AS (
  SELECT 0, 0::bigint
  UNION ALL
  SELECT count + 1, bytes + COALESCE((SELECT octet_length(snapshot) FROM instance WHERE id = ($1::uuid[])[count + 1]), 0)
    + ${sizeIn('instance_value', 'data')}
    + ${sizeIn('history', 'entries')}
    + ${sizeIn('ended_user_task', 'summary')}
  FROM page
  WHERE count < cardinality($1::uuid[]) AND bytes <= ${MAX_PAGE_BYTES}
)
SELECT max(count) AS count
FROM page
WHERE bytes <= ${MAX_PAGE_BYTES}`,
};

/** Finds the next selected instances after a position that have ended by `untilUs`. There may be none although later pages have some. */
export async function findNextEnds(
  runner: StatementRunner,
  selection: Selection,
  { after, untilUs, limit }: { readonly after: Position; readonly untilUs: number; readonly limit: number },
): Promise<NextEnds> {
  const takesAll = selection.scope === null && selection.processId === null;
  const [last] = takesAll
    ? []
    : await runner.run<Pick<Position, 'endedAtUs'>>(FIND_END_OF_WINDOW, [
        after.endedAtUs,
        untilUs,
        MAX_SCANNED_ROWS,
      ]);
  // This position has only a time, because the window's last row may be outside the caller's scope.
  const windowEnd = { endedAtUs: last?.endedAtUs ?? untilUs, id: LAST_ID };
  const bounds = [after.endedAtUs, after.id, windowEnd.endedAtUs, limit + 1];
  const found = await runner.run<Position>(LIST_NEXT_ENDS, [...selectionValues(selection), ...bounds]);
  const ids = found.slice(0, limit).map(({ id }) => id);
  const { count } = onlyRow(await runner.run<{ count: number }>(COUNT_FITTING_INSTANCES, [ids]));
  const ends = found.slice(0, Math.max(count, 1));
  const reached = found.length > ends.length ? ends.at(-1) : undefined;
  return { ends, isLarge: count < ends.length, reached: reached ?? windowEnd };
}

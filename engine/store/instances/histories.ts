/** Reads the whole histories of many instances, for the timings of a process, for migrations and for cancellations. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import type { HistoryTurnRow } from '../queries/instances.ts';
import { openPacked } from './packed-text.ts';
import { READ_CHUNK_BYTES } from './values.ts';

/** The most history rows in one statement. It is a guess, so that parsing them blocks the engine for only milliseconds. */
const CHUNK_ROWS = 1_000;

/** Reads a chunk of several instances' histories, starting after turn $2 of the first instance. Uses the primary key. */
export const READ_HISTORIES: Statement = {
  name: 'read_histories',
  text: `
SELECT place, turn, at, entries
FROM (
  SELECT place, turn, at, entries,
    sum(octet_length(entries)) OVER (ORDER BY place, turn) - octet_length(entries) AS bytes_before
  FROM (
    SELECT k.place::integer - 1 AS place, h.turn, h.at, h.entries
    FROM unnest($1::uuid[]) WITH ORDINALITY AS k (id, place)
    CROSS JOIN LATERAL (
      SELECT turn, at, entries
      FROM history
      WHERE instance_id = k.id AND turn > CASE WHEN k.place = 1 THEN $2::integer ELSE 0 END
      ORDER BY turn
      LIMIT ${CHUNK_ROWS}
    ) AS h
    ORDER BY k.place, h.turn
    LIMIT ${CHUNK_ROWS}
  ) AS page
) AS measured
WHERE bytes_before < ${READ_CHUNK_BYTES}
ORDER BY place, turn`,
};

/** A turn of the history. `place` is the index of its instance in the requested list of ids. */
export type PlacedTurn = HistoryTurnRow & { readonly place: number };

/** All turns of the instances, one instance after the other, a chunk at a time. */
export async function* readHistories(
  runner: StatementRunner,
  ids: readonly string[],
): AsyncGenerator<readonly PlacedTurn[]> {
  for await (const turns of readStoredHistories(runner, ids))
    yield turns.map((turn) => ({
      ...turn,
      entries: openPacked(runner.cipher, turn.entries, ids[turn.place] ?? ''),
    }));
}

/** Does the same, but leaves the entries as they are stored, for `openPacked`. */
export async function* readStoredHistories(
  runner: StatementRunner,
  ids: readonly string[],
): AsyncGenerator<readonly PlacedTurn[]> {
  const idsPerChunk = CHUNK_ROWS / 4;
  for (let [first, afterTurn] = [0, 0]; first < ids.length;) {
    const chunkIds = ids.slice(first, first + idsPerChunk);
    const rows = await runner.run<PlacedTurn>(READ_HISTORIES, [chunkIds, afterTurn]);
    const offset = first;
    yield rows.map((row) => ({ ...row, place: offset + row.place }));
    const last = rows.at(-1);
    [first, afterTurn] = last === undefined ? [first + chunkIds.length, 0] : [first + last.place, last.turn];
  }
}

/**
 * Reads the histories that the migrations of a batch ask for. Only their summaries stay in memory.
 *
 * A damaged or very large history must not keep an instance from being migrated, so the reading stops there. The caller
 * notices that from the count of turns, as it notices a row that is gone.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  addEntries,
  emptySummary,
  type HistoryEntry,
  type HistorySummary,
} from '../../core/migration/history-summary.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readStoredHistories } from '../../store/instances/histories.ts';
import { openPacked } from '../../store/instances/packed-text.ts';

/** Audited payloads can make a history of few turns large. This is a guess at how much can be parsed in well under a second. */
const MAX_STORED_LENGTH = 32 * 1024 * 1024;

export interface ReadHistory {
  readonly summary: HistorySummary;
  /** The summary covers so many turns. */
  turnCount: number;
  storedLength: number;
}

const unread = (): ReadHistory => ({ summary: emptySummary(), turnCount: 0, storedLength: 0 });

export async function summariseHistories(
  runner: StatementRunner,
  instanceIds: readonly string[],
  histories: Map<string, ReadHistory>,
): Promise<void> {
  for (const id of instanceIds) histories.set(id, unread());
  let ids = instanceIds;
  while (ids.length > 0) ids = await readUntilStopped(runner, ids, histories);
}

/** Returns the instances after the first one whose history cannot be read to its end. */
async function readUntilStopped(
  runner: StatementRunner,
  ids: readonly string[],
  histories: Map<string, ReadHistory>,
): Promise<readonly string[]> {
  for await (const turns of readStoredHistories(runner, ids))
    for (const { place, entries } of turns) {
      const id = ids[place] ?? '';
      const history = getOrAdd(histories, id, unread);
      history.storedLength += entries.length;
      if (history.storedLength > MAX_STORED_LENGTH) return ids.slice(place + 1);
      try {
        addEntries(history.summary, JSON.parse(openPacked(runner.cipher, entries, id)) as HistoryEntry[]);
      } catch {
        return ids.slice(place + 1);
      }
      history.turnCount += 1;
    }
  return [];
}

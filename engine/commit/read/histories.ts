/** Reads the histories that the migrations and cancellations of a batch ask for. Only their summaries stay in memory. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  addEntries,
  emptySummary,
  type HistoryEntry,
  type HistorySummary,
} from '../../core/migration/history-summary.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readHistories } from '../../store/instances/histories.ts';

export async function summariseHistories(
  runner: StatementRunner,
  instanceIds: ReadonlySet<string>,
  summaries: Map<string, HistorySummary>,
): Promise<void> {
  const ids = [...instanceIds];
  for (const id of ids) summaries.set(id, emptySummary());
  for await (const turns of readHistories(runner, ids))
    for (const { place, entries } of turns)
      addEntries(getOrAdd(summaries, ids[place] ?? '', emptySummary), JSON.parse(entries) as HistoryEntry[]);
}

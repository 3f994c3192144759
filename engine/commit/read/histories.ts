/** Reads the histories that the migrations of a batch ask for. Only their summaries stay in memory. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  addEntries,
  emptySummary,
  type HistoryEntry,
  type HistorySummary,
} from '../../core/migration/history-summary.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readMigrationHistories } from '../../store/instances/migrated-instances.ts';

export async function summariseHistories(
  runner: StatementRunner,
  instanceIds: ReadonlySet<string>,
  summaries: Map<string, HistorySummary>,
): Promise<void> {
  for (const id of instanceIds) summaries.set(id, emptySummary());
  let unreadIds = [...instanceIds];
  let afterTurn = -1;
  for (;;) {
    const rows = await readMigrationHistories(runner, unreadIds, afterTurn);
    const last = rows.at(-1);
    if (last === undefined) return;
    for (const { instanceId, entries } of rows)
      addEntries(getOrAdd(summaries, instanceId, emptySummary), JSON.parse(entries) as HistoryEntry[]);
    unreadIds = unreadIds.slice(unreadIds.indexOf(last.instanceId));
    afterTurn = last.turn;
  }
}

/** Searches the latest part of a history, to find out what became of a call whose result the engine has refused. */
import type { HistoryEffect } from '../../core/state/effect.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readHistoryBack } from '../queries/instances.ts';

export type FoundEntry = Pick<HistoryEffect, 'elementId' | 'detail'> & { readonly event: string };

/** A search reads at most this many of the latest turns. The number is a guess. */
const MAX_SEARCHED_TURNS = 1_000;
const AFTER_LAST_TURN = 2 ** 31 - 1;

/** Finds the recent entries that name one of these tasks, keys or elements. `isWhole` is true if the search has reached the first turn. */
export async function entriesWith(
  database: StatementRunner,
  instanceId: string,
  ...ids: readonly string[]
): Promise<{ readonly entries: readonly FoundEntry[]; readonly isWhole: boolean }> {
  const turns = await readHistoryBack(database, instanceId, AFTER_LAST_TURN, MAX_SEARCHED_TURNS);
  const entries = turns
    .filter((turn) => ids.some((id) => turn.entries.includes(id)))
    .flatMap((turn) => JSON.parse(turn.entries) as FoundEntry[])
    .filter(({ elementId, detail }) =>
      ids.some((id) => id === elementId || Object.values(detail).includes(id)),
    );
  return { entries, isWhole: turns.at(-1)?.turn === 1 };
}

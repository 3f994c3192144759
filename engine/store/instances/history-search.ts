/** Searches the latest part of a history, to find out what became of a call whose result the engine has refused. */
import type { HistoryEffect } from '../../core/state/effect.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Delivery } from '../../ports/transport.ts';
import { readHistoryBack } from '../queries/instances.ts';

export type FoundEntry = Pick<HistoryEffect, 'elementId' | 'detail'> & { readonly event: string };

/** The history records the resolution of a delivery as this command. */
export const RESOLVE_DELIVERY = 'resolveDelivery';

export const OTHER_RESULT = 'an operator had given its call another result';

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

/**
 * Tells what a call has made of the result with which an operator has resolved its delivery, or returns null if none did. Only the
 * history knows, because a failed instance keeps that result, and judges it by its `throws` at the repair.
 */
export async function verdictOnResolution(
  database: StatementRunner,
  { instanceId, elementId, idempotencyKey }: Pick<Delivery, 'instanceId' | 'elementId' | 'idempotencyKey'>,
): Promise<'success' | 'error' | 'unjudged' | null> {
  const rows = await readHistoryBack(database, instanceId, AFTER_LAST_TURN, MAX_SEARCHED_TURNS);
  const turnsWith = (text: string): FoundEntry[][] =>
    rows
      .filter(({ entries }) => entries.includes(text))
      .map(({ entries }) => JSON.parse(entries) as FoundEntry[]);
  const isAnswer = ({ event, detail }: FoundEntry): boolean =>
    event === 'messageReceived' && detail['key'] === idempotencyKey;
  const isKept = (entry: FoundEntry): boolean =>
    entry.event === 'outcomeKept' && entry.elementId === elementId;
  const resolutions = turnsWith(RESOLVE_DELIVERY).filter((turn) =>
    turn.some(({ detail }) => detail['command'] === RESOLVE_DELIVERY),
  );
  if (!resolutions.flat().some((entry) => isAnswer(entry) || isKept(entry))) return null;
  const turn = turnsWith(idempotencyKey).find((entries) => entries.some(isAnswer)) ?? [];
  const later = turn.slice(turn.findIndex(isAnswer)).filter((entry) => entry.elementId === elementId);
  if (later.some(({ event }) => event === 'errorThrown')) return 'error';
  return later.some(({ event }) => event === 'completed') ? 'success' : 'unjudged';
}

/** The id of an event is its position in its stream. A follower sends the last one back to resume. */
import { EngineError } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import type { RowPosition, StreamHead } from '../../../../engine/store/instances/events.ts';

export interface Position extends RowPosition {
  /** The event's number within its row. */
  readonly index: number;
}

/** Returns the position at which the latest turns begin. A job's rows have the turn 0, and numbers from 1. */
export function startOf(head: StreamHead, turnCount: number): Position {
  const turn = head.turn - turnCount + 1;
  return turn > 0 ? { turn, number: 0, index: 0 } : { turn: 0, number: 1, index: 0 };
}

/** The event `ended` has at least this index, which no other event reaches. So its id alone tells that it was the end. */
export const END_INDEX = 100_000_000;

/** A job can end again after a retry, so its ends differ by their attempts. */
export function endOf({ turn, number, attempts }: StreamHead): Position {
  return { turn, number, index: END_INDEX + attempts };
}

export function idOf({ turn, number, index }: Position): string {
  return `${turn}-${number}-${index}`;
}

/** @throws EngineError SUTRA.EVENTS.ID_INVALID */
export function positionOf(id: string): Position {
  const [, turn, number, index] = /^(\d{1,9})-(\d{1,15})-(\d{1,10})$/.exec(id) ?? [];
  if (index === undefined) throw eventIdInvalid(id);
  return { turn: Number(turn), number: Number(number), index: Number(index) };
}

export function eventIdInvalid(id: string): EngineError {
  return new EngineError(
    'SUTRA.EVENTS.ID_INVALID',
    `${quoteText(id)} is not the id of an event of this stream`,
  );
}

/** The dead letters of a batch: those that its turns replay, and those that it creates for refused starts. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  deleteDeadLetters,
  insertDeadLetters,
  resolveDeadLetterIncidents,
  type DeadLetterKind,
  type DeadLetterWrite,
} from '../../store/dead-letters.ts';

/** Each list has one entry for each dead letter, which is the letter's kind. */
export interface LetterCounts {
  readonly kept: readonly DeadLetterKind[];
  /** These dead letters were dropped for lack of room. */
  readonly dropped: readonly DeadLetterKind[];
}

/** Sends its statements without waiting for their answers. This transaction must have locked the rows of `replayedIds`. */
export function writeLetters(
  runner: StatementRunner,
  replayedIds: readonly string[],
  letters: readonly DeadLetterWrite[],
  maxCount: number,
): { readonly writes: readonly Promise<unknown>[]; readonly counts: Promise<LetterCounts> } {
  const writes: Promise<unknown>[] = [];
  if (replayedIds.length > 0) {
    writes.push(
      deleteDeadLetters(runner, replayedIds).then(({ length }) => {
        if (length !== replayedIds.length) throw new Error('a dead letter went under its own lock');
      }),
      resolveDeadLetterIncidents(runner, replayedIds),
    );
  }
  if (letters.length === 0) return { writes, counts: Promise.resolve({ kept: [], dropped: [] }) };
  const counts = insertDeadLetters(runner, letters, maxCount).then((rows) => {
    const keptIds = new Set(rows.map(({ id }) => id));
    const kindsOf = (isKept: boolean): readonly DeadLetterKind[] =>
      letters.filter(({ id }) => keptIds.has(id) === isKept).map(({ kind }) => kind);
    return { kept: kindsOf(true), dropped: kindsOf(false) };
  });
  // The caller awaits the writes, and gets the failure from there.
  counts.catch(() => undefined);
  return { writes: [...writes, counts], counts };
}

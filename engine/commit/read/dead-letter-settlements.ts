/** The dead letters of a batch: those that its turns replay, and those that it creates for refused starts. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  deleteDeadLetters,
  insertDeadLetters,
  resolveDeadLetterIncidents,
  type DeadLetterWrite,
} from '../../store/dead-letters.ts';

/** Sends its statements without waiting for their answers. This transaction must have locked the rows of `replayedIds`. */
export function writeLetters(
  runner: StatementRunner,
  replayedIds: readonly string[],
  letters: readonly DeadLetterWrite[],
): readonly Promise<unknown>[] {
  const writes: Promise<unknown>[] = [];
  if (replayedIds.length > 0) {
    writes.push(
      deleteDeadLetters(runner, replayedIds).then(({ length }) => {
        if (length !== replayedIds.length) throw new Error('a dead letter went under its own lock');
      }),
      resolveDeadLetterIncidents(runner, replayedIds),
    );
  }
  if (letters.length > 0) writes.push(insertDeadLetters(runner, letters, null));
  return writes;
}

/** Tells the caller of a migration which changes do not apply to the instance. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { Wait } from '../../state/snapshot.ts';
import type { Step } from '../../state/step.ts';
import { MAX_REASONS } from '../reasons.ts';
import { notesOnSends } from './kept-sends.ts';
import { noteOnWait } from './kept-waits.ts';
import type { MigrationNote } from './note.ts';
import { adviceForStep, passedSteps } from './passed-steps.ts';
import type { Progress } from './progress.ts';

/** The new version's events must already be armed. @throws NeedsHistory, NeedsRequests, NeedsUndelivered */
export function emitNotes(step: Step, next: Step, processes: readonly Progress[]): void {
  const emit = (note: MigrationNote): number =>
    next.effects.push({
      kind: 'warning',
      event: 'migrationNote',
      elementId: note.elementId,
      detail: {},
      note,
    });
  let count = 0;
  for (const progress of processes)
    for (const note of notesOf(step, next, progress)) {
      count += 1;
      if (count > MAX_REASONS) {
        emit({
          ...note,
          kind: 'more',
          elementId: null,
          message: `only the first ${MAX_REASONS} notes are listed`,
          command: null,
        });
        return;
      }
      emit(
        note.processId === next.before.processId
          ? note
          : { ...note, message: `in ${note.processId}, ${note.message}` },
      );
    }
}

function* notesOf(step: Step, next: Step, progress: Progress): Iterable<MigrationNote> {
  const processId = progress.graph.process.id;
  for (const node of passedSteps(progress))
    yield { kind: 'stepPassed', processId, elementId: node.id, ...adviceForStep(next, progress, node) };
  yield* notesOnSends(step, next, progress.pair);
  // One run of a loop stands for all.
  const waits = new Map<string, Wait>();
  for (const wait of next.waits.values()) {
    const place = [
      wait.kind === 'timer' ? wait.purpose : wait.kind,
      wait.trigger,
      'kept' in wait,
      wait.elementId,
    ];
    if (next.scopeOf(wait).graph === progress.graph) getOrAdd(waits, place.join(), () => wait);
  }
  for (const wait of waits.values()) {
    const note = noteOnWait(step, next, progress, wait);
    if (note !== null) yield { processId, elementId: wait.elementId, ...note };
  }
}

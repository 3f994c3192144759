/** Finds the parts of a snapshot that a turn is known to need before it runs. */
import type { Stimulus } from '../../core/state/stimulus.ts';
import { partOfKey } from '../../turns/implicit-key.ts';

/** The part that holds the call or send to which the key belongs, or the user task. */
export function partOfStimulus(stimulus: Stimulus): number | null {
  switch (stimulus.kind) {
    case 'message':
    case 'callError':
    case 'callFailed':
    case 'callSuspended':
    case 'callResumed':
      return stimulus.key === null ? null : partOfKey(stimulus.key);
    case 'completeUserTask':
    case 'assignUserTask':
    case 'updateUserTask':
      return stimulus.partId ?? null;
    default:
      return null;
  }
}

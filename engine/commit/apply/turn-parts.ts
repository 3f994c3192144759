/** Finds the parts of a snapshot that a turn is known to need before it runs. */
import { kindOfStableKey } from '../../core/keys/public-key.ts';
import type { Stimulus } from '../../core/state/stimulus.ts';
import { partOfKey } from '../../turns/implicit-key.ts';

/** Returns the part of the snapshot that holds the call, send or user task that the stimulus is for. */
export function partOfStimulus(stimulus: Stimulus): number | null {
  switch (stimulus.kind) {
    case 'message':
    case 'callError':
    case 'callAccepted':
    case 'callFailed':
    case 'setCallVariables':
    case 'callSuspended':
    case 'callResumed':
    case 'callRenewed':
      return stimulus.key === null ? null : partOfKey(stimulus.key);
    case 'completeUserTask':
    case 'assignUserTask':
    case 'updateUserTask':
      return stimulus.partId ?? null;
    default:
      return null;
  }
}

/** Returns the stable key that a callback echoes, or null. Such a key names no part, so the batch looks that up. */
export function echoedKeyOf(stimulus: Stimulus): string | null {
  const key = stimulus.kind === 'message' ? stimulus.key : null;
  return key !== null && kindOfStableKey(key) !== null ? key : null;
}

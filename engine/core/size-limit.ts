/**
 * Keeps an instance's data under `maxInstanceBytes`, so that the instance can always be read again.
 *
 * Z1 A turn that would exceed the limit is refused if a caller brought the data and can be told.
 * Z2 A worker's result, a timer or a signal must not be lost. It is taken, and the instance fails before any token runs.
 * Z3 An instance that is over the limit already still runs in turns that add little, so that it can end or be repaired.
 */
import { instanceSize, storedEffectsSize } from './data/instance-size.ts';
import type { AdvanceResult } from './state/effect.ts';
import type { Snapshot } from './state/snapshot.ts';
import type { Stimulus } from './state/stimulus.ts';

/** One turn may add this much to an instance that is over the limit already (Z3). */
export const GROWTH_OVER_LIMIT_BYTES = 65_536;

/** Returns a message if the turn's result exceeds the size limit, and null otherwise. */
export function sizeError(
  before: Snapshot | null,
  { snapshot, effects }: Extract<AdvanceResult, { kind: 'advanced' }>,
  maxBytes: number,
): string | null {
  const written = storedEffectsSize(effects);
  if (written > maxBytes) return exceeds("the turn's records and signals", written, maxBytes);
  const size = instanceSize(snapshot);
  if (size <= maxBytes) return null;
  const sizeBefore = before === null ? 0 : instanceSize(before);
  const isTolerated = sizeBefore > maxBytes && size <= sizeBefore + GROWTH_OVER_LIMIT_BYTES;
  return isTolerated ? null : exceeds("the instance's variables", size, maxBytes);
}

function exceeds(what: string, size: number, maxBytes: number): string {
  return `${what} would take ${size} bytes of memory; the limit is ${maxBytes} for this heap`;
}

/** Whether the stimulus must be accepted even if it makes the instance too large, because a refusal would lose it (Z2). */
export function mustBeTaken(stimulus: Stimulus): boolean {
  if (stimulus.kind === 'message') return stimulus.key !== null;
  return ['timer', 'signal', 'callError', 'callFailed', 'callResumed', 'resume', 'cancel'].includes(
    stimulus.kind,
  );
}

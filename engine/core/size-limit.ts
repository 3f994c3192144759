/**
 * Keeps an instance's data under `maxInstanceBytes`, so that the instance can always be read again.
 *
 * Z1 A turn that would exceed the limit is refused if a caller brought the data and can be told.
 * Z2 A worker's result, a timer or a signal must not be lost. It is taken, and the instance fails before any token runs.
 * Z3 An instance that is over the limit already still runs in turns that add little, so that it can end or be repaired.
 * Z4 Every turn reads the names that may hold a copy of a tiny secret, and none can be left out. So a turn that adds to too many
 *    is taken, and the instance fails before any token runs.
 */
import { storedEffectsSize, instanceSize } from './data/instance-size.ts';
import { copyNamesIn } from './hiding/former-names.ts';
import type { AdvanceResult } from './state/effect.ts';
import type { Snapshot } from './state/snapshot.ts';
import type { Stimulus } from './state/stimulus.ts';

/** One turn may add this much to an instance that is over the limit already (Z3). */
export const GROWTH_OVER_LIMIT_BYTES = 65_536;

/** The number is a guess. Only merged data under ever new keys reaches it (Z4). */
export const MAX_COPY_NAMES = 2_000;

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

/** Returns a message if the turn has added to too many hidden names (Z4), and null otherwise. */
export function namesError(
  before: Snapshot | null,
  { snapshot }: Extract<AdvanceResult, { kind: 'advanced' }>,
): string | null {
  const count = copyNamesIn(snapshot.formerNames).length;
  // A rerun begins with the names of its original.
  if (count <= MAX_COPY_NAMES || before === null || count <= copyNamesIn(before.formerNames).length)
    return null;
  return `the instance hides ${count} names that may hold a copy of a very short or a chosen secret; the limit is ${MAX_COPY_NAMES}, so put each result into one variable instead of merging it`;
}

function exceeds(what: string, size: number, maxBytes: number): string {
  return `${what} would take ${size} bytes of memory; the limit is ${maxBytes} for this heap`;
}

/** Whether the stimulus must be accepted even if it makes the instance too large, because a refusal would lose it (Z2). */
export function mustBeTaken(stimulus: Stimulus): boolean {
  if (stimulus.kind === 'message') return stimulus.key !== null;
  return ['timer', 'signal', 'callError', 'callFailed', 'callResumed', 'cancel'].includes(stimulus.kind);
}

/** Words the incident of an undo step that was interrupted. It quotes ids and codes, and never a value. */
import type { UndoIncident } from '../../core/state/effect.ts';
import type { InterruptedCall } from '../../core/state/interrupted-call.ts';

/** A message names so many different steps, and counts the rest. It is a guess at what a person reads. */
const MAX_NAMED_STEPS = 50;

export function undoMessage(call: InterruptedCall, undo: UndoIncident): string {
  const { lostIds, heldIds } = undo;
  const sentences = [firstSentence(call, undo)];
  if (lostIds.length > 0) sentences.push(`These undo steps never ran because of it: ${listOf(lostIds)}`);
  if (heldIds.length > 0)
    sentences.push(
      `These undo steps run only if the instance compensates again, which its history shows: ${listOf(heldIds)}`,
    );
  return sentences.join('. ');
}

function firstSentence(
  { id, elementId, requestChannel, idempotencyKey }: InterruptedCall,
  { state, failureCode }: UndoIncident,
): string {
  if (state === 'calling')
    return `call ${id} on ${requestChannel} was to undo an earlier step, and was interrupted before its result came; look for the idempotency key ${idempotencyKey} at its target, finish the undoing there, then let the call go`;
  const code = failureCode === null ? '' : ` with ${failureCode}`;
  const what =
    state === 'failed' ? `had failed${code}, and was interrupted before a repair` : 'and was interrupted';
  return `${elementId} was to undo an earlier step, ${what}; finish the undoing by hand, then let call ${id} go`;
}

function listOf(ids: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
  const names = [...counts].map(([id, count]) => (count === 1 ? id : `${id} (${count} times)`));
  const restCount = names.length - MAX_NAMED_STEPS;
  return names.slice(0, MAX_NAMED_STEPS).join(', ') + (restCount > 0 ? ` and ${restCount} more` : '');
}

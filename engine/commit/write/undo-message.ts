/** Words the incident of an undo step that was interrupted. It quotes ids and codes, and never a value. */
import { stepListText } from '../../core/compensation/undo-steps.ts';
import { publicKeyOf } from '../../core/keys/public-key.ts';
import type { UndoIncident } from '../../core/state/effect.ts';
import type { InterruptedCall } from '../../core/state/interrupted-call.ts';

export function undoMessage(call: InterruptedCall, undo: UndoIncident): string {
  const { lostIds, heldIds } = undo;
  if (undo.state === 'dropped')
    return `the cancellation could not run these undo steps: ${stepListText(lostIds)}. Their work was in a block that had not finished, or in a called process without inputs; undo it by hand, then run \`<resolve> --let-go\``;
  const sentences = [firstSentence(call, undo)];
  if (lostIds.length > 0)
    sentences.push(`These undo steps never ran because of it: ${stepListText(lostIds)}`);
  if (heldIds.length > 0)
    sentences.push(
      `These undo steps run only if the instance compensates again, which its history shows: ${stepListText(heldIds)}`,
    );
  return sentences.join('. ');
}

function firstSentence(
  { id, elementId, requestChannel, idempotencyKey }: InterruptedCall,
  { state, failureCode }: UndoIncident,
): string {
  if (state === 'calling')
    return `call ${id} on ${requestChannel} was to undo an earlier step, and was interrupted before its result came; look for the idempotency key ${publicKeyOf(idempotencyKey)} at its target, finish the undoing there, then run \`<resolve> --let-go\``;
  const code = failureCode === null ? '' : ` with ${failureCode}`;
  const what =
    state === 'failed' ? `had failed${code}, and was interrupted before a repair` : 'and was interrupted';
  return `${elementId} was to undo an earlier step, ${what}; finish the undoing by hand, then run \`<resolve> --let-go\``;
}

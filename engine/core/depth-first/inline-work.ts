/** Work that a worker does in place of the engine's own thread, and what arrives meanwhile (G1 and G4 in state/agenda.ts). */
import type { Context } from '../../../definitions/data/values/value.ts';
import { assignAll } from '../data/scope-variables.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { depthFirstOf } from './elements.ts';

/** @param token the token that the result or message has made ready */
export function assignOnArrival({ agenda }: Step, token: LiveToken, variables: Context): void {
  const item = agenda?.itemOf(token.id);
  if (item === undefined || agenda?.postpone() !== true) {
    assignAll(token.scope, variables);
    return;
  }
  const local = token.message?.scoped?.local;
  agenda.add({ variables, ...(local && { local }), ...item });
}

/** The positions that an operator has named are known only in this turn, so no token may be held back in it. */
export function holdForInlineWork(step: Step, token: LiveToken): void {
  if (
    (step.placement === null || token.ending !== null) &&
    depthFirstOf(token.scope)?.inlineIds.has(token.elementId) === true
  )
    step.openAgenda().add({ id: token.id, action: 'holding' });
}

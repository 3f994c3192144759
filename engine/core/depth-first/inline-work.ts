/** Holds other tokens and inputs back while a worker runs inline code (G1 and G4 in state/agenda.ts). */
import type { Context } from '../../../definitions/data/values/value.ts';
import { assignAll } from '../data/scope-variables.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { outermost } from './elements.ts';

/** Writes the variables of a result or message. While a worker runs inline code, they are kept until the token runs. */
export function assignOnArrival(step: Step, token: LiveToken, variables: Context): void {
  const { agenda } = step;
  const item = agenda?.itemOf(token.id);
  if (item === undefined || agenda?.postpone() !== true) {
    assignAll(token.scope, variables);
    return;
  }
  const local = token.message?.scoped?.local;
  agenda.add({ variables, ...(local && { local }), ...item });
  if (item.action !== 'completing' || token.scope.graph.marks.listeners.has(token.elementId)) return;
  // The element's work is done, so its boundary events must not occur while it waits for its turn.
  for (const wait of outermost(token).waits) if (wait.kind !== 'condition') step.withdrawWait(wait);
}

/** Pauses other tokens while a worker runs this token's inline code, except while an operator places tokens, which must take one turn. */
export function holdForInlineWork(step: Step, token: LiveToken): void {
  const { rules, marks } = token.scope.graph;
  const isInline = rules.waitsForInlineCode && marks.inlineIds.has(token.elementId);
  if (isInline && (step.placement === null || token.ending !== null))
    step.openAgenda().add({ id: token.id, action: 'holding' });
}

/**
 * Tells a person when compensation is itself interrupted, because no later throw event runs a handler a second time. The history
 * names each activity whose undoing was cut short. In a saga, each call that a handler was waiting for also raises an incident.
 */
import { processScopeOf } from '../data/scope-variables.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { unstartedRecords } from './compensation-records.ts';

/** Call this before the scopes of a token that compensates are removed. */
export function reportInterruptedUndo(step: Step, token: LiveToken): void {
  const { scope, childScopes } = token;
  const { graph } = scope;
  const raisesIncidents = graph.hasNestedCompensation && graph.rules.reportsInterruptedUndo;
  for (const handler of childScopes ?? []) {
    if (handler.kind !== 'handler') continue;
    const isUndone = (id: string): boolean => graph.facts(id).compensationHandlerId === handler.elementId;
    step.historyIn(scope, 'undoInterrupted', [...graph.process.nodes.keys()].find(isUndone) ?? null);
    if (raisesIncidents) raiseIncidents(step, handler);
  }
  // A saga has taken its unstarted handlers back by now, for a later throw event.
  for (const record of unstartedRecords(token)) step.historyIn(scope, 'undoInterrupted', record.elementId);
}

function raiseIncidents(step: Step, scope: LiveScope): void {
  for (const { waits, childScopes } of scope.tokens) {
    for (const inner of childScopes ?? []) raiseIncidents(step, inner);
    for (const wait of waits) {
      if (wait.kind !== 'call') continue;
      const { id, elementId, idempotencyKey, channel, requestChannel, aliases } = wait;
      const request = { id, elementId, idempotencyKey, channel, requestChannel, aliases };
      const call = {
        scopeId: processScopeOf(scope).id,
        state: 'unknown',
        variables: {},
        timer: null,
        ...request,
      } as const;
      step.effects.push({ kind: 'callIncident', call, isOpen: true, isOfUndo: true });
    }
  }
}

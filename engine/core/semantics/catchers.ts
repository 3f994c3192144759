/**
 * Finds the event that catches an error or escalation. The search tries the token's boundary events, then the event sub-processes
 * of its scope, and so on outwards, through call activities too. BPMN 2.0.2 §10.5.6, §13.5.3, §13.5.4.
 */
import type { BoundaryEvent, CatchDefinition } from '../../../definitions/model/model.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import { outermost } from '../depth-first/elements.ts';
import type { EventHandler } from '../state/graph.ts';
import { isRun, keepsReturnedFlow, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { scopeFactsAt } from './event-waits.ts';
import { triggerBoundaryEvent, triggerEventSubProcess } from './interrupt.ts';

export type Catcher = { readonly trigger: CatchDefinition } & (
  | { readonly kind: 'boundary'; readonly token: LiveToken; readonly boundary: BoundaryEvent }
  | { readonly kind: 'eventSubProcess'; readonly scope: LiveScope; readonly handler: EventHandler }
);

/** How a trigger matches a thrown code: by naming it (`exact`), by catching every code (`any`), or not at all (null). */
export type Fit = 'exact' | 'any' | null;

/** Finds the innermost event that catches a throw. Among equally near events, an exact code wins over a catch-all. */
export function findCatcher(thrower: LiveToken, fitOf: (trigger: CatchDefinition) => Fit): Catcher | null {
  if (thrower.ending !== null) return null;
  let isFromCall = false;
  for (let token: LiveToken | null = thrower; token !== null; token = token.scope.owner) {
    const catcher = best(boundariesAt(token), fitOf) ?? best(catchersOfScope(token, isFromCall), fitOf);
    if (catcher !== null) return catcher;
    isFromCall ||= token.scope.kind === 'called';
    if (!hasInterrupted(token)) continue;
    // The search leaves this process, and continues in its caller.
    const { owner } = processScopeOf(token.scope);
    return owner === null ? null : findCatcher(owner, fitOf);
  }
  return null;
}

/** Whether the token is at an interrupting event sub-process, which ends the search under `catchesUntilInterrupted`. */
function hasInterrupted({ scope, elementId }: LiveToken): boolean {
  if (!scope.graph.rules.catchesUntilInterrupted) return false;
  const own = scopeFactsAt(scope).handlers.find(({ subProcess }) => subProcess.id === elementId);
  return (
    own?.start.isInterrupting === true && !own.start.triggers.some(({ kind }) => kind === 'compensation')
  );
}

/** Under `catchesUntilInterrupted`, the boundary events of a sub-process are as near as its event sub-processes. */
function* catchersOfScope(token: LiveToken, isFromCall: boolean): Iterable<Catcher> {
  const { owner, kind, graph } = token.scope;
  const isInterrupted = hasInterrupted(token);
  if (!isInterrupted) yield* handlersAround(token, isFromCall);
  if (!graph.rules.catchesUntilInterrupted || owner === null || kind !== undefined) return;
  for (const catcher of boundariesAt(outermost(owner)))
    if (!isInterrupted || catcher.trigger.kind === 'escalation') yield catcher;
}

/** Triggers the catching boundary event or event sub-process, and returns the token that continues there. */
export function runCatcher(step: Step, catcher: Catcher): LiveToken {
  return catcher.kind === 'boundary'
    ? triggerBoundaryEvent(step, catcher.token, catcher.boundary)
    : triggerEventSubProcess(step, catcher.scope, catcher.handler);
}

/** Boundary events belong to the activity as a whole, so one run of a loop has none. Nor has a token outside the sequence flow. */
function* boundariesAt(token: LiveToken): Iterable<Catcher> {
  if (isRun(token) || token.compensating?.isDetached === true || keepsReturnedFlow(token)) return;
  // A listener's task may be a sibling of its element. The element's boundary events then catch the listener's errors too.
  const ownerId = token.scope.graph.marks.listeners.get(token.elementId)?.elementId;
  const isBeside = ownerId !== undefined && ownerId !== token.scope.graph.node(token.elementId).parentId;
  const elementId = isBeside ? ownerId : token.elementId;
  for (const boundary of token.scope.graph.facts(elementId).boundaries) {
    for (const trigger of boundary.triggers) yield { kind: 'boundary', token, boundary, trigger };
  }
}

/**
 * An event sub-process normally catches nothing from itself or from a sibling. Under `catchesFromSiblings` it catches the events
 * of a sibling, and the errors of a process that it has called itself.
 */
function* handlersAround(
  { scope, elementId, compensating }: LiveToken,
  isFromCall: boolean,
): Iterable<Catcher> {
  if (scope.isCancelling || compensating?.isBesideFlow === true) return;
  const { handlers } = scopeFactsAt(scope);
  const own = handlers.find(({ subProcess }) => subProcess.id === elementId);
  if (scope.kind === 'restored' || (own !== undefined && !scope.graph.rules.catchesFromSiblings)) return;
  for (const handler of handlers) {
    for (const trigger of handler.start.triggers) {
      if (handler !== own || (isFromCall && trigger.kind === 'error'))
        yield { kind: 'eventSubProcess', scope, handler, trigger };
    }
  }
}

function best(catchers: Iterable<Catcher>, fitOf: (trigger: CatchDefinition) => Fit): Catcher | null {
  let any: Catcher | null = null;
  for (const catcher of catchers) {
    const fit = fitOf(catcher.trigger);
    if (fit === 'exact') return catcher;
    if (fit === 'any') any ??= catcher;
  }
  return any;
}

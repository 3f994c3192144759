/** Works through the agenda of a depth-first process (state/agenda.ts) until a token has a flow node to execute. */
import { mapFinalOutputs } from '../data/data-mappings.ts';
import { assignAll } from '../data/scope-variables.ts';
import { messageWithLocals } from '../data/task-variables.ts';
import { shownName } from '../secrets/event-names.ts';
import { removeInside } from '../semantics/interrupt.ts';
import { dropRun, openRuns } from '../semantics/loops.ts';
import { signalOccurs } from '../semantics/occurrences.ts';
import type { Agenda } from '../state/agenda.ts';
import { isRun, type LiveToken } from '../state/live-state.ts';
import type { AgendaItem } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

/**
 * Returns the next token to run. The ordinary queue precedes the agenda, as a depth-first process may call an ordinary one.
 * @throws NeedsParts
 */
export function nextToken(step: Step): LiveToken | undefined {
  for (;;) {
    const queued = step.dequeue();
    const { agenda } = step;
    if (queued !== undefined || agenda === null) return queued;
    const item = agenda.take();
    if (item === undefined) return undefined;
    const token = carryOut(step, agenda, item);
    if (token !== undefined) return token;
  }
}

/** Carries out one agenda item. Returns its token if that token now has a phase to run. */
function carryOut(step: Step, agenda: Agenda, item: AgendaItem): LiveToken | undefined {
  const { id, action } = item;
  const token = step.tokens.get(id);
  const wasPostponed = agenda.postponed.delete(item);
  if (action === 'signal') deliverSignal(step, agenda, item, wasPostponed);
  else if (token === undefined) step.requireParts();
  else if (action === 'unwinding' || action === 'dropping')
    endInterrupted(step, token, action === 'unwinding');
  else if (action === 'opening') {
    agenda.isUnderWay = true;
    openRuns(step, token);
  } else if (action === 'entering' && item.hasYielded !== true && isAsync(step, token)) {
    agenda.addLast({ hasYielded: true, ...item });
  } else if (action !== 'holding') {
    token.state = 'running';
    token.phase = action;
    takePostponed(agenda, token, item);
    if (action === 'entering' || token.scope.graph.node(token.elementId).kind === 'boundaryEvent')
      agenda.isUnderWay = true;
    return token;
  }
  return undefined;
}

function takePostponed(agenda: Agenda, token: LiveToken, { variables, local }: AgendaItem): void {
  if (variables === undefined) return;
  agenda.isUnderWay = false;
  assignAll(token.scope, variables);
  if (local !== undefined) token.message = messageWithLocals(local);
}

/** Whether the token enters an asynchronous element, so that other work goes first. Never true while an operator places tokens. */
function isAsync(step: Step, token: LiveToken): boolean {
  const id = isRun(token) && token.scope.index !== undefined ? token.elementId : token.arrivedByFlowId;
  return step.placement === null && id !== null && token.scope.graph.marks.asyncIds.has(id);
}

function deliverSignal(step: Step, agenda: Agenda, item: AgendaItem, wasPostponed: boolean): void {
  const { id, payload = null, elementId = null } = item;
  const wait = step.waits.get(id);
  if (wait?.kind !== 'signal') {
    if (wasPostponed) step.history('signalDropped', elementId);
    return;
  }
  agenda.isUnderWay = false;
  step.historyOf(step.scopeOf(wait), 'signalReceived', wait.elementId, {
    signal: shownName(wait.name, wait),
  });
  signalOccurs(step, wait, payload);
}

function endInterrupted(step: Step, token: LiveToken, hasBegun: boolean): void {
  const { scope } = token;
  if (hasBegun) mapFinalOutputs(step, token);
  if (hasBegun && !isRun(token)) step.historyIn(scope, 'interrupted', token.elementId);
  removeInside(step, token);
  if (isRun(token) && scope.index !== undefined) dropRun(step, token);
  else step.removeToken(token);
}

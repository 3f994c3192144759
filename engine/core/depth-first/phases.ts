/**
 * Adds to the phases of a token what two rules need: `checksConditionsAtEachChange` and `choosesFlowsBeforeOutputs`. With both,
 * an element maps its inputs, runs its start listeners, does its work, chooses its outgoing flows, runs its end listeners, and
 * then maps its outputs.
 */
import { isActivity, type FlowNode } from '../../../definitions/model/model.ts';
import { announceChanges, evaluateConditionsOf, evaluateNewScope } from '../conditions/condition-changes.ts';
import { define } from '../data/scope-variables.ts';
import { armBoundaryEvents } from '../semantics/event-waits.ts';
import { flowsThatHold } from '../semantics/flow-choice.ts';
import { removeInside } from '../semantics/interrupt.ts';
import { closeScope, takeFlows } from '../semantics/token-flow.ts';
import { isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { isShell, isWrapper, outermost } from './elements.ts';

/** Evaluates conditional events before a token enters a node, unless the token only runs the end listeners of an element. */
export function beforeEntering(step: Step, token: LiveToken): void {
  if (token.ending !== null) return;
  step.arriving = token;
  announceChanges(step);
  step.arriving = null;
}

/** Boundary events wait even on work that ends at once, because their conditions may hold already. */
export function beforeWork(step: Step, token: LiveToken, node: FlowNode): void {
  if (token.ending !== null) return;
  if (!isRun(token)) armBoundaryEvents(step, token);
  // The activity's input mappings do not count as variable changes, because its conditions are first evaluated here.
  step.root.writes.changes = null;
  if (!isShell(token, node)) evaluateConditionsOf(step, outermost(token));
}

/** The conditions of a catch event, of an event-based gateway and of a scope's event sub-processes may hold from the start. */
export function afterEventEntered(step: Step, token: LiveToken, node: FlowNode): void {
  if (node.kind === 'startEvent') evaluateScopeOnceStarted(step, token);
  else evaluateConditionsOf(step, token);
}

/** Evaluates the conditions of a scope's event sub-processes, unless a start listener of the scope has yet to run. */
function evaluateScopeOnceStarted(step: Step, { scope, elementId }: LiveToken): void {
  const [flow] = scope.graph.facts(elementId).outgoing;
  if (flow === undefined || !isListenerOfScope(scope, flow.targetId)) evaluateNewScope(step, scope);
}

function isListenerOfScope(scope: LiveScope, nodeId: string): boolean {
  return scope.graph.marks.listeners.get(nodeId)?.elementId === scope.graph.node(nodeId).parentId;
}

/** The element's work is done and its variables are set, so its own conditional boundary events may still interrupt it. */
export function afterWork(step: Step, token: LiveToken, node: FlowNode): void {
  const { rules } = token.scope.graph;
  if (token.ending !== null || isShell(token, node)) return;
  // A loop whose completion condition held has kept its state while its other runs were unwound.
  if (rules.finishesInterruptedElements && token.loop !== null) removeInside(step, token);
  if (isWrapper(token.scope)) {
    const locals = Object.entries(token.message?.scoped?.local ?? {});
    for (const [name, value] of locals)
      define(token.scope.parent?.kind === 'frame' ? token.scope.parent : token.scope, name, value);
  }
  if (rules.checksConditionsAtEachChange && isListenerOfScope(token.scope, node.id)) {
    // The first evaluation of the scope's conditions covers the variables that its start listeners have set.
    step.root.writes.changes = null;
    evaluateScopeOnceStarted(step, token);
  }
  if (rules.checksConditionsAtEachChange) announceChanges(step);
  if (rules.choosesFlowsBeforeOutputs && token.state === 'running') chooseFlows(step, token, node);
}

function chooseFlows(step: Step, token: LiveToken, node: FlowNode): void {
  const { scope } = token;
  const { marks } = scope.graph;
  const isAdded = isWrapper(scope)
    ? marks.wrappedIds.get(scope.elementId) !== node.id
    : marks.listeners.has(node.id);
  if (isAdded || !(isActivity(node) || 'outputs' in node)) return;
  const outer = outermost(token);
  if (isRun(outer) || outer.chosenFlowIds?.length === 0) return;
  let exitId = outer.elementId;
  for (let id = listenerAfter(token, exitId); id !== null; id = listenerAfter(token, id)) exitId = id;
  const { node: exit, outgoing } = scope.graph.facts(exitId);
  if (outgoing.every(({ condition }) => condition === null)) return;
  const defaultFlowId = 'defaultFlowId' in exit ? exit.defaultFlowId : null;
  outer.chosenFlowIds = flowsThatHold(step, token, defaultFlowId, outgoing).map(({ id }) => id);
}

/** Returns the id of the end listener's task that directly follows the node, or null. */
function listenerAfter({ scope }: LiveToken, nodeId: string): string | null {
  const [flow] = scope.graph.facts(nodeId).outgoing;
  return flow && scope.graph.marks.listeners.get(flow.targetId)?.event === 'end' ? flow.targetId : null;
}

/** Ends a listener's token, or takes the flows that were chosen earlier. Returns false if the token must leave in the usual way. */
export function leaveAsPlanned(step: Step, token: LiveToken): boolean {
  const { scope, elementId, ending, chosenFlowIds } = token;
  if (ending !== null) {
    step.removeToken(token);
    if (ending !== 'interrupted' && scope.tokens.size === 0) closeScope(step, scope, ending);
    return true;
  }
  if (chosenFlowIds === null) return false;
  const { outgoing } = scope.graph.facts(elementId);
  if (listenerAfter(token, elementId) !== null) {
    takeFlows(step, token, outgoing);
    token.chosenFlowIds = chosenFlowIds;
    return true;
  }
  const flows = outgoing.filter(({ id }) => chosenFlowIds.includes(id));
  // After a migration the chosen flows may be gone. The new model then chooses again.
  if (flows.length < chosenFlowIds.length) return false;
  takeFlows(step, token, flows);
  return true;
}

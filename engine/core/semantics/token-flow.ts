/** Moves tokens over sequence flows, and ends tokens and scopes. */
import { isEventSubProcess, type SequenceFlow } from '../../../definitions/model/model.ts';
import { setInstanceResult } from '../calls/call-results.ts';
import { holdEnd } from '../calls/holds.ts';
import { returnEarly } from '../calls/returned-flows.ts';
import { wrapFlow } from '../compensation/called-flows.ts';
import { keepInside } from '../compensation/compensation-records.ts';
import { continueCompensation } from '../compensation/compensation.ts';
import { interruptedFlowsOf } from '../compensation/interrupted-flows.ts';
import { keepUnfinished } from '../compensation/nested-compensation.ts';
import { ownContext } from '../data/scope-variables.ts';
import { endListenersOfScope } from '../depth-first/elements.ts';
import { startListeners } from '../depth-first/unwinding.ts';
import { pathsOfSplit } from '../keys/places.ts';
import { holdBlockEnd } from '../mailbox/block-ends.ts';
import { hasReturned, isFlowWithInputs, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { noteFlow } from './coverage.ts';
import { removeTokensOf, tokensOfFlow } from './interrupt.ts';
import { finishRequests } from './replies.ts';

/** Moves the token over the first flow, and creates a token for each other flow. With no flow the token ends. BPMN 2.0.2 §13.3.1. */
export function takeFlows(step: Step, token: LiveToken, flows: readonly SequenceFlow[]): void {
  const first = flows[0];
  if (first === undefined) {
    endToken(step, token);
    return;
  }
  const { node, outgoing } = token.scope.graph.facts(token.elementId);
  if (outgoing.length > 1) {
    for (const flow of flows) step.historyIn(token.scope, 'flowTaken', node.id, { flowId: flow.id });
  }
  if (token.scope.graph.process.routes !== undefined)
    for (const { id } of flows) noteFlow(step, token.scope, id);
  const { path } = token;
  const paths = pathsOfSplit(token, flows);
  token.path = paths?.get(first) ?? path;
  if (token.scope.graph.rules.runsDepthFirst) {
    // The agenda is a stack, so the first flow is added last.
    for (const flow of flows.slice(1).reverse()) branchOff(step, token, flow, paths?.get(flow) ?? path);
    step.moveToken(token, first.targetId, first.id);
    return;
  }
  step.moveToken(token, first.targetId, first.id);
  if (flows.length === 1) return;
  for (const flow of flows.slice(1)) branchOff(step, token, flow, paths?.get(flow) ?? path);
}

function branchOff(
  step: Step,
  { scope, requests, caught }: LiveToken,
  flow: SequenceFlow,
  path: string,
): void {
  const branch = step.newToken(scope, flow.targetId, 'entering', flow.id);
  branch.requests = requests;
  branch.caught = caught;
  branch.path = path;
}

/**
 * Consumes a token, and ends its scope if that was the last one. If only event sub-processes still run in the scope, no more of
 * them may start, except under `listensUntilScopeEnds`. BPMN 2.0.2 §13.5.6, §13.3.4, §13.5.4.
 */
export function endToken(step: Step, token: LiveToken): void {
  const { scope } = token;
  if (holdBlockEnd(step, token, scope)) return;
  step.removeToken(token);
  if (isAdHoc(scope) && !endsWhenIdle(scope)) return;
  if (scope.tokens.size === 0 || (step.interruptedCalls !== null && tokensOfFlow(scope).length === 0))
    endScope(step, scope, token.compensating?.isTerminating === true ? 'terminated' : 'completed');
  else if (
    scope.waits.length > 0 &&
    !scope.graph.rules.listensUntilScopeEnds &&
    hasOnlyEventSubProcesses(scope)
  )
    step.withdrawWaits(scope);
  else returnEarly(step, scope);
}

/** Whether an ad hoc sub-process ends with its last token: it launches its own activities and has no completion condition. */
function endsWhenIdle({ graph, elementId }: LiveScope): boolean {
  const node = graph.node(elementId);
  if (node.kind !== 'subProcess' || node.variant.kind !== 'adHoc') return false;
  return node.variant.activeElements !== undefined && node.variant.completionCondition === null;
}

export function hasOnlyEventSubProcesses({ graph, tokens }: LiveScope): boolean {
  for (const { elementId } of tokens) if (!isEventSubProcess(graph.node(elementId))) return false;
  return true;
}

/** Ends a scope with all that is still in it: its sub-process then continues as usual. §13.5.6 Terminate. */
export function terminateScope(
  step: Step,
  scope: LiveScope,
  outcome: 'completed' | 'terminated' = 'terminated',
): void {
  const tokens = tokensOfFlow(scope);
  for (const token of tokens) keepUnfinished(step, token);
  removeTokensOf(step, scope, tokens);
  endScope(step, scope, outcome);
}

/** Whether the scope is that of an ad hoc sub-process, which can stay open without tokens. BPMN 2.0.2 §13.3.5. */
export function isAdHoc({ owner, kind, graph, elementId }: LiveScope): boolean {
  if (owner === null || (kind !== undefined && kind !== 'restored')) return false;
  const node = graph.process.nodes.get(elementId);
  return node?.kind === 'subProcess' && node.variant.kind === 'adHoc';
}

/** Ends a scope that holds no token any more, once its interrupted calls are settled and its end listeners have run. */
export function endScope(step: Step, scope: LiveScope, outcome: 'completed' | 'terminated'): void {
  if (holdEnd(step, scope, outcome)) return;
  const listenerIds = endListenersOfScope(scope);
  if (listenerIds.length === 0) {
    closeScope(step, scope, outcome);
    return;
  }
  step.withdrawWaits(scope);
  startListeners(step, scope, listenerIds, outcome);
}

/** Lets the token that waited for the scope go on, or ends the instance. */
export function closeScope(step: Step, scope: LiveScope, outcome: 'completed' | 'terminated'): void {
  const { owner, kind } = scope;
  if (owner === null) {
    step.withdrawWaits(scope);
    const endedAs = scope.isCancelling ? 'terminated' : outcome;
    if (endedAs === 'completed' && !setInstanceResult(step)) return;
    for (const flow of interruptedFlowsOf(step)) step.removeScope(flow);
    step.endedAs = endedAs;
  } else if (kind === 'handler' || (kind === 'called' && owner.compensating !== null)) {
    // A compensation in any part may have waited for that call.
    if (step.interruptedCalls?.endUndo(scope) === true) step.requireParts();
    step.removeScope(scope);
    continueCompensation(step, owner);
  } else if (kind === 'restored') {
    continueCompensation(step, owner);
  } else if (hasReturned(scope)) {
    for (const record of wrapFlow(step, scope, step.compensations.take(scope.id, null)))
      step.compensations.add(record);
    step.removeScope(scope, 'completed');
    endToken(step, owner);
  } else if (kind === 'called') {
    // A called process's scope stays until the call activity has read its results from it.
    step.withdrawWaits(scope);
    // The caller of a flow that returns early may already be on its way.
    if (owner.state === 'waiting' || !isFlowWithInputs(scope)) step.complete(owner);
  } else {
    if (step.tracksRequests) finishRequests(step, scope);
    step.records?.end(scope, true);
    keepInside(step, scope, outcome);
    // An event sub-process has no frame, so its token takes the variables along for the output mappings.
    if (scope.graph.rules.mapsEventSubProcessOutputs && isEventSubProcess(scope.graph.node(owner.elementId)))
      owner.heldPayload = ownContext(scope);
    step.removeScope(scope);
    step.complete(owner);
  }
}

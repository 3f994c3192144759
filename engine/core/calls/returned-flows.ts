/**
 * Lets a flow with `inputs` return while its handlers with `continue: true` still run. They would not hold up the next step if
 * they stood in the caller.
 *
 * The caller's token takes the results and goes on. A new token stays at the call activity, and only keeps the flow's scope until
 * its last handler has ended. So the block around the call waits for those handlers, interrupts them and catches their errors.
 */
import { sidePathIdsOf } from '../../../definitions/model/paths.ts';
import {
  addChild,
  hasReturned,
  isFlowWithInputs,
  isRun,
  keepsReturnedFlow,
  type LiveScope,
  type LiveToken,
} from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

/** Completes the call activity if only side paths are left in the scope of its flow. */
export function returnEarly(step: Step, flow: LiveScope): void {
  const { owner } = flow;
  if (!isFlowWithInputs(flow) || hasReturned(flow) || owner?.state !== 'waiting' || !mayGoOn(owner)) return;
  for (const token of flow.tokens) if (!isOnSidePath(token)) return;
  step.withdrawWaits(flow);
  step.complete(owner);
}

/** Tells whether a token, which stands directly in a flow, does not keep that flow from returning. */
export function isOnSidePath(token: LiveToken): boolean {
  return keepsReturnedFlow(token) || sidePathIdsOf(token.scope.graph.process).has(token.elementId);
}

/** A call activity that loops or has boundary events is a block, which waits for all that is in it. So does another engine's. */
export function mayGoOn(caller: LiveToken): boolean {
  const { graph, kind } = caller.scope;
  const isBlock =
    isRun(caller) ||
    kind === 'handler' ||
    caller.compensating !== null ||
    graph.facts(caller.elementId).boundaries.length > 0;
  return (
    !isBlock && graph.hasNestedCompensation && !graph.rules.runsDepthFirst && !graph.rules.joinsCountTokens
  );
}

/** Moves the scope of a flow that has given its results to a token of its own. */
export function keepReturnedFlow(step: Step, caller: LiveToken, flow: LiveScope): void {
  const keeper = step.newWaitingToken(caller.scope, caller.elementId);
  caller.childScopes?.delete(flow);
  addChild(keeper, flow);
  flow.owner = keeper;
  flow.called &&= { ...flow.called, hasReturned: true };
}

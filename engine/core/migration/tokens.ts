/**
 * Checks that each token fits the new model.
 *
 * A loop's run is at the same node as the activity's own token, so it is not checked separately. A token that has not begun its
 * node, or failed while entering it, starts there again, so its node need only be of the same kind.
 */
import type { FlowNode } from '../../../definitions/model/model.ts';
import { isInterruptedFlow } from '../compensation/interrupted-flows.ts';
import { lookUp } from '../data/scope-variables.ts';
import { hasBegun } from '../depth-first/elements.ts';
import { setCommandIn } from '../seen-from.ts';
import { isReopened, isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import type { MigrationReasons } from './reasons.ts';
import { kindTrait, workTraits, type Trait } from './traits.ts';

export function checkTokens(step: Step, pairs: ProcessPairs, reasons: MigrationReasons): void {
  for (const token of step.tokens.values()) {
    const pair = pairs.of(token.scope);
    if (pair !== null && !isRun(token)) checkToken(pair, token, !hasBegun(step, token), reasons);
  }
}

function checkToken(
  pair: ProcessPair,
  token: LiveToken,
  beginsAnew: boolean,
  reasons: MigrationReasons,
): void {
  const { id, elementId } = token;
  const target = checkNode(pair, elementId, id, beginsAnew ? [] : workTraits, reasons);
  if (target !== null && (token.state === 'joining' || (beginsAnew && isJoin(target))))
    checkArrival(pair, token, target, reasons);
}

/**
 * Finds a node's counterpart in the new model, and checks that its kind, its parent and the given traits are the same.
 * @returns the new node, or null after adding the differences to `reasons`
 */
export function checkNode(
  pair: ProcessPair,
  elementId: string,
  tokenId: number | null,
  traits: readonly Trait[],
  reasons: MigrationReasons,
): FlowNode | null {
  const node = pair.from.node(elementId);
  const target = pair.node(elementId);
  if (target === undefined) {
    reasons.add(elementId, tokenId, `${elementId} is not in the new model: map it to another element`);
    return null;
  }
  const differing = kindTrait(node) === kindTrait(target) ? traits : [kindTrait];
  const breaches = differing.flatMap((trait): string[] => {
    const [old, now] = [trait(node), trait(target)];
    return old === now ? [] : [`${elementId} ${old}, and in the new model ${target.id} ${now}`];
  });
  if (pair.nodeId(node.parentId) !== target.parentId) {
    breaches.push(
      `${elementId} is in ${node.parentId}, and in the new model ${target.id} is in ${target.parentId}`,
    );
  }
  for (const message of breaches) reasons.add(elementId, tokenId, message);
  return breaches.length === 0 ? target : null;
}

/** Checks that the flow over which a token reached a join also leads to that join in the new model. */
function checkArrival(
  pair: ProcessPair,
  token: LiveToken,
  target: FlowNode,
  reasons: MigrationReasons,
): void {
  const { id, elementId, arrivedByFlowId } = token;
  if (target.kind === 'complexGateway' && !isJoin(target)) {
    reasons.add(elementId, id, `${elementId} joins tokens, and in the new model ${target.id} does not`);
    return;
  }
  const flowId = arrivedByFlowId === null ? null : pair.flowId(arrivedByFlowId);
  if (flowId !== null && target.incoming.includes(flowId)) return;
  const message = `the token came to ${elementId} over the sequence flow ${arrivedByFlowId ?? '(none)'}, and in the new model that does not lead to ${target.id}: map it to one that does`;
  reasons.add(elementId, id, message);
}

function isJoin(node: FlowNode): boolean {
  if (node.incoming.length < 2) return false;
  if (node.kind === 'complexGateway') return node.activationCondition !== null;
  return node.kind === 'parallelGateway' || node.kind === 'inclusiveGateway';
}

/** Checks the nodes that scopes refer to although no token is at them. */
export function checkScopes(step: Step, pairs: ProcessPairs, reasons: MigrationReasons): void {
  for (const scope of step.scopes.values()) {
    const pair = pairs.of(scope);
    const hasEnded = isInterruptedFlow(scope) || (scope.kind === 'called' && isReopened(scope));
    const caller = hasEnded ? pairs.of(scope.parent ?? step.root) : null;
    if (caller !== null) checkNode(caller, scope.elementId, null, [], reasons);
    if (pair !== null) {
      if (scope.kind === 'restored') checkNode(pair, scope.elementId, null, workTraits, reasons);
      checkComplexGateways(pair, scope, reasons);
      if (!hasEnded && (scope.kind === 'called' || scope.parent === null)) checkInputs(pair, scope, reasons);
    } else if (pairs.isOfOld(scope) && (scope.kind === 'called' || scope.parent === null)) {
      const { id } = scope.graph.process;
      const by = scope.parent === null ? '' : `, which ${scope.elementId} has called`;
      const message = `the deployment ${pairs.deploymentId} has no process ${id}${by}`;
      reasons.add(scope.parent === null ? null : scope.elementId, scope.owner?.id ?? null, message);
    }
  }
}

/** The new model counts on its required inputs, and a process that runs will not be given any more. */
function checkInputs({ from, to }: ProcessPair, scope: LiveScope, reasons: MigrationReasons): void {
  for (const { name, isOptional } of to.process.inputs?.values() ?? []) {
    const wasRequired = from.process.inputs?.get(name)?.isOptional === false;
    if (isOptional || wasRequired || (lookUp(scope, name) ?? null) !== null) continue;
    const message = `the new model of ${to.process.id} has the input ${name}, which the instance lacks; set it first with ${setCommandIn(scope, name)}, or make it optional`;
    reasons.add(null, null, message);
  }
}

/** Checks that the complex gateways which have fired, and wait to be reset, fit the new model. */
function checkComplexGateways(pair: ProcessPair, scope: LiveScope, reasons: MigrationReasons): void {
  const seen = new Map<string, string>();
  for (const [gatewayId, flowIds] of scope.complexGateways ?? []) {
    const target = checkNode(pair, gatewayId, null, [], reasons);
    if (target === null) continue;
    for (const flowId of flowIds) {
      const mapped = pair.flowId(flowId);
      if (mapped !== null && target.incoming.includes(mapped)) continue;
      const message = `${gatewayId} has taken a token of the sequence flow ${flowId}, and in the new model that does not lead to ${target.id}`;
      reasons.add(gatewayId, null, message);
    }
    const other = seen.get(target.id);
    if (other !== undefined) {
      const message = `${other} and ${gatewayId} have both fired, and in the new model both are ${target.id}`;
      reasons.add(gatewayId, null, message);
    }
    seen.set(target.id, gatewayId);
  }
}

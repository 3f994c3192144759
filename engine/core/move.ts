/**
 * Moves tokens on an operator's command, for cases that the model does not foresee, or to get past a failed element.
 *
 * V1 Either all moves apply or none does. Each is checked against the instance as it was before the first move.
 * V2 The token's activity ends as if an event had interrupted it. Completed activities can still be compensated.
 *    The history and the answer name the undo steps that end with the activity.
 * V3 A token stays in its scope, and begins at the target as if it had come over a sequence flow.
 * V4 A move over a guarded call that is unsettled is refused, unless it abandons that call.
 * V5 The instance is failed afterwards if and only if one of its failures remains.
 */
import { namesPosition, parseStepName } from '../../base/operate/step-names.ts';
import { isActivity, type FlowNode } from '../../definitions/model/model.ts';
import { endedRefusal, isEnded, refusal, run } from './apply-stimulus.ts';
import { keepOtherFailures } from './barrier.ts';
import { positionAt, tokensNamed } from './calls/find-steps.ts';
import { unsettledCallAt } from './calls/guarded-calls.ts';
import { EndedActivities } from './compensation/left-undo-steps.ts';
import { keepRepeatedActivity, keepUnfinished } from './compensation/nested-compensation.ts';
import { correctUndoSteps } from './compensation/undo-corrections.ts';
import { stepListText, tokensWithin, undoScopeOf, undoStepIds } from './compensation/undo-steps.ts';
import { auditVariables } from './data/audit.ts';
import { assignAll } from './data/scope-variables.ts';
import { publicKeyOf } from './keys/public-key.ts';
import { warnCaller } from './seen-from.ts';
import { removeInside } from './semantics/interrupt.ts';
import { isLinkTarget, unreachableReason } from './semantics/place-tokens.ts';
import { typedVariables } from './set-variables.ts';
import type { CoreCode } from './state/codes.ts';
import type { AdvanceResult } from './state/effect.ts';
import { ElementFailure } from './state/element-failure.ts';
import {
  isInside,
  isRun,
  keepsReturnedFlow,
  removeJoining,
  type LiveScope,
  type LiveToken,
} from './state/live-state.ts';
import type { Step } from './state/step.ts';
import type { Move, Stimulus } from './state/stimulus.ts';

interface Planned {
  readonly token: LiveToken;
  readonly target: FlowNode;
}

interface Obstacle {
  readonly code: CoreCode;
  readonly message: string;
}

/** @throws NeedsParts, NeedsRequests, NeedsCalledDeployments */
export function moveTokens(
  step: Step,
  { moves, variables: given, abandons = false }: Extract<Stimulus, { readonly kind: 'move' }>,
): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  // All parts must be loaded, because the token, or a second token at the same element, may be in any of them.
  step.requireParts();
  const planned: Planned[] = [];
  for (const move of moves) {
    const plan = planOf(step, move, planned);
    if ('code' in plan) return refusal(plan.code, plan.message);
    planned.push(plan);
  }
  const unsettled = unsettledCallsText(step, planned);
  if (unsettled !== null && !abandons) {
    const text = `the move would leave a call that may have had its effect: ${unsettled}. Wait for its outcome or resolve it, or look it up at its target and move with --abandon`;
    return refusal('SUTRA.CORE.CALL_UNSETTLED', text);
  }
  const variables = typedVariables(step.root, { variables: given, keepsTypes: true });
  if (variables instanceof ElementFailure) return refusal(variables.code, variables.message);
  // Failures without a token, such as stuck joins, are cleared. Joins are checked again when all tokens wait.
  const open = step.failures.filter(({ tokenId }) => tokenId !== null);
  step.failures.splice(0, step.failures.length, ...open);
  const names = Object.keys(variables);
  if (names.length > 0) {
    const payload = auditVariables(step.root, step.root.graph.process, variables);
    step.history('variablesSet', null, { names: names.join(', ') }, payload);
    assignAll(step.root, variables);
    correctUndoSteps(
      step,
      step.root,
      variables,
      planned.map(({ token }) => token),
    );
  }
  const ended = new EndedActivities(step);
  step.abandonsCalls = abandons;
  for (const plan of planned) moveOne(step, plan, ended);
  step.abandonsCalls = false;
  ended.addToHistory(true);
  const isRepaired = before.status === 'failed' && !keepOtherFailures(step);
  // Conditions were not evaluated while the instance was failed, so a repair evaluates them all, as a retry does.
  return run(step, isRepaired);
}

/** Names the unsettled calls that the moves would interrupt, or returns null if there is none. @throws NeedsRequests */
function unsettledCallsText(step: Step, planned: readonly Planned[]): string | null {
  const calls = planned
    .flatMap(({ token }) => [token, ...[...(token.childScopes ?? [])].flatMap(tokensWithin)])
    .flatMap((token) => unsettledCallAt(step, token) ?? []);
  const names = calls.map(
    ({ elementId, idempotencyKey }) => `${elementId} with the key ${publicKeyOf(idempotencyKey)}`,
  );
  return names.length === 0 ? null : stepListText(names);
}

function moveOne(step: Step, { token, target }: Planned, ended: EndedActivities): void {
  step.historyIn(token.scope, 'moved', token.elementId, {
    from: token.elementId,
    to: target.id,
    tokenId: token.id,
  });
  ended.end(token, () => {
    const undoneTwice = keepRepeatedActivity(step, token, target.id);
    if (repeatsWork(token, target)) warnOfSingleUndo(step, undoneTwice ?? token, target);
    keepUnfinished(step, token);
    removeInside(step, token);
  });
  step.withdrawWaits(token);
  if (token.state === 'joining') removeJoining(token);
  const phase = isLinkTarget(target) ? 'completing' : 'entering';
  step.moveToken(token, target.id, arrivalFlow(token, target), phase);
}

/** Whether the token goes back, or begins an activity again that may have had an effect. A cycle of the model repeats work anyway. */
function repeatsWork({ scope: { graph }, elementId, state, phase }: LiveToken, target: FlowNode): boolean {
  if (target.id === elementId) return isActivity(target) && (state !== 'failed' || phase !== 'entering');
  return graph.reachOf(elementId).has(target.id) && !graph.reachOf(target.id).has(elementId);
}

/** A handler around the repeated work cannot run twice, because it would also undo work that was done once. */
function warnOfSingleUndo(step: Step, token: LiveToken, target: FlowNode): void {
  const { owner } = token.scope;
  if (owner === null || owner.compensating !== null) return;
  const { graph } = owner.scope;
  const handlerId = isRun(token) ? null : graph.facts(owner.elementId).compensationHandlerId;
  if (handlerId === null) return warnOfSingleUndo(step, owner, target);
  const undoSteps = stepListText(undoStepIds(graph, handlerId));
  warnCaller(
    step,
    `The move to ${target.id} repeats work inside ${owner.elementId}, whose undo steps run at most once: ${undoSteps}. If that work has already had an effect, undo it by hand.`,
  );
}

/** Chooses the flow over which a moved token arrives. At a join it fills an empty incoming flow, preferably one it could reach. */
function arrivalFlow({ scope, elementId }: LiveToken, target: FlowNode): string | null {
  const { incoming } = target;
  const reached = scope.graph.reachOf(target.id).get(elementId) ?? new Set<string>();
  const taken = new Set<string | null>();
  for (const other of scope.tokens) if (other.elementId === target.id) taken.add(other.arrivedByFlowId);
  const empty = incoming.filter((id) => !taken.has(id));
  return empty.find((id) => reached.has(id)) ?? empty[0] ?? incoming[0] ?? null;
}

// --- checking a move ---

function planOf(step: Step, move: Move, planned: readonly Planned[]): Planned | Obstacle {
  const token = tokenOf(step, move);
  if ('code' in token) return token;
  const overlap = planned.find((other) => isInside(token, other.token) || isInside(other.token, token));
  if (overlap !== undefined) {
    const message = `token ${token.id} at ${token.elementId} is moved twice, or together with what it is inside`;
    return { code: 'SUTRA.CORE.MOVE_OVERLAP', message };
  }
  const to = parseStepName(move.to);
  if (namesPosition(to, positionAt(token.scope, to.elementId))) return targetOf(step, token, to.elementId);
  const message = `${move.to} is not in the scope of token ${token.id} at ${token.elementId}, which is ${nameOf(token.scope)}`;
  return { code: 'SUTRA.CORE.MOVE_SCOPE_DIFFERS', message };
}

function tokenOf(step: Step, { from, tokenId }: Move): LiveToken | Obstacle {
  const { instanceId } = step.before;
  const there = tokensNamed(step, from);
  if (tokenId !== null) {
    const token = there.find(({ id }) => id === tokenId);
    if (token === undefined) return missing(`instance ${instanceId} has no token ${tokenId} at ${from}`);
    if (isMovable(token)) return token;
    const message = `token ${tokenId} at ${from} stands for ${token.ending === null && !keepsReturnedFlow(token) ? 'compensation' : 'the end of an element'} that is under way, and not for a place in the flow${undoAdvice(token)}`;
    return { code: 'SUTRA.CORE.MOVE_TOKEN_COMPENSATES', message };
  }
  // Without a token id, the move applies to the whole activity and never to one of its runs.
  const candidates = there.filter((token) => isMovable(token) && !isRun(token));
  const [token] = candidates;
  if (token === undefined)
    return missing(
      `instance ${instanceId} has no token at ${from} that could be moved${undoAdvice(there[0])}`,
    );
  if (candidates.length === 1) return token;
  const ids = candidates.slice(0, 10).map(({ id }) => String(id));
  const message = `instance ${instanceId} has ${candidates.length} tokens at ${from}: name one by its tokenId, such as ${ids.join(', ')}`;
  return { code: 'SUTRA.CORE.MOVE_TOKEN_AMBIGUOUS', message };
}

/** Says how to get past an undo step, whose token cannot leave its handler. It is empty for any other token. */
function undoAdvice(token: LiveToken | undefined): string {
  const runner = token && undoScopeOf(token)?.owner;
  if (!runner) return '';
  const [next] = isMovable(token) ? token.scope.graph.facts(token.elementId).outgoing : [];
  const skip = next === undefined ? 'repair it and retry' : `to skip it, move it to ${next.targetId}`;
  const giveUp = isMovable(runner) ? `move the token at ${runner.elementId}` : 'abandon the instance';
  return `. It is an undo step: ${skip}; to give up all remaining undo steps, ${giveUp}`;
}

function missing(message: string): Obstacle {
  return { code: 'SUTRA.CORE.MOVE_TOKEN_MISSING', message };
}

/** Whether an operator may move the token. Tokens that only run compensation, end listeners or the rest of a flow are outside the sequence flow. */
export function isMovable(token: LiveToken): boolean {
  const { scope, compensating, ending } = token;
  if (ending !== null || keepsReturnedFlow(token)) return false;
  return compensating?.isDetached !== true && scope.kind !== 'handler' && scope.kind !== 'restored';
}

function targetOf(step: Step, token: LiveToken, to: string): Planned | Obstacle {
  const { scope } = token;
  const { process } = scope.graph;
  const target = process.nodes.get(to);
  if (target !== undefined && childrenOf(scope).includes(to)) {
    const flaw = unreachableReason(target);
    if (flaw === null) return { token, target };
    return {
      code: 'SUTRA.CORE.MOVE_TARGET_INVALID',
      message: `a token cannot be put at ${to}: it is ${flaw}`,
    };
  }
  const isKnown = target !== undefined || step.root.graph.process.nodes.has(to);
  if (!isKnown) {
    const message = `the process ${process.id} has no flow node ${to}`;
    return { code: 'SUTRA.CORE.MOVE_TARGET_UNKNOWN', message };
  }
  const message = `${to} is not in the scope of token ${token.id} at ${token.elementId}, which is ${nameOf(scope)}${undoAdvice(token) || leavingAdvice(token, to)}`;
  return { code: 'SUTRA.CORE.MOVE_SCOPE_DIFFERS', message };
}

/** A flow's step with undo steps stands in a sub-process that its author never wrote, so the next step is a level higher. */
function leavingAdvice({ scope, elementId }: LiveToken, to: string): string {
  if (scope.kind === 'called' || scope.parent === null || !childrenOf(scope.parent).includes(to)) return '';
  const [next, ...others] = scope.graph.facts(elementId).outgoing;
  if (next === undefined || others.length > 0) return '';
  const node = scope.graph.node(next.targetId);
  if (node.kind !== 'endEvent' || node.results.length > 0) return '';
  return `. To go on after ${elementId}, move the token to ${node.id}`;
}

/** Lists the ids of the flow nodes at which a token of this scope can be. */
function childrenOf({ kind, parent, elementId, graph }: LiveScope): readonly string[] {
  if (kind === 'frame') return [elementId];
  if (kind === 'called' || parent === null) return graph.process.children;
  const node = graph.process.nodes.get(elementId);
  return node?.kind === 'subProcess' ? node.children : [];
}

function nameOf({ kind, parent, elementId, index, graph }: LiveScope): string {
  if (kind === 'frame') return `run ${(index ?? 0) + 1} of ${elementId}`;
  if (kind === 'called') return `the process ${graph.process.id}, called by ${elementId}`;
  return parent === null ? `the process ${graph.process.id}` : `the sub-process ${elementId}`;
}

/**
 * A stopped step has done its work, and a failure has kept it from completing: its `throws`, outputs, results or loop have
 * failed, or the turn has reached a limit. If it is interrupted there, its work must still be undone.
 *
 * P1 The nearest compensation handler whose activity has no work left gets its record, unless `throws` makes an error of the answer.
 * P2 The handler sees the results and outputs that can be evaluated.
 * P3 A process that an event takes past the step has never seen it succeed. The step then counts as an interrupted call with a
 *    late result. After an operator's move it counts as completed, because the process goes on with its effect.
 */
import { isActivity } from '../../../definitions/model/model.ts';
import { takeEarlyResults } from '../calls/call-results.ts';
import { callTarget } from '../calls/call-target.ts';
import { mapOutputs } from '../data/data-mappings.ts';
import { ownContext, processScopeOf } from '../data/scope-variables.ts';
import { isErrorAnswer } from '../data/take-answer.ts';
import { unlessItFails } from '../state/element-failure.ts';
import { heldScopeOf, InterruptedCallBook } from '../state/interrupted-call-book.ts';
import { isFlowWithInputs, isRun, type LiveToken } from '../state/live-state.ts';
import { hasFrames } from '../state/loop-facts.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { handlerRecord } from './compensation-records.ts';

export interface OwedHandler {
  readonly handlerId: string;
  /** The token of the activity that has the handler. */
  readonly token: LiveToken;
  /** The stopped steps and the activities that would complete with them, from the inside out to `token`. */
  readonly path: readonly LiveToken[];
}

/** Finds the handlers that are owed for the stopped steps at or inside the token (P1). */
export function owedHandlersIn(step: Step, outermost: LiveToken): readonly OwedHandler[] {
  if (step.failures.length === 0 && step.before.status !== 'failed') return [];
  const owed: OwedHandler[] = [];
  const pathTo = (token: LiveToken): readonly LiveToken[] => {
    const inside = workingInside(token).map((inner) => ({ inner, path: pathTo(inner) }));
    const path = [...inside.flatMap((each) => each.path), token];
    const endsWithThem =
      path.length > 1 &&
      token.loop === null &&
      inside.every((each) => hasOnlyEndAhead(each.inner, each.path.length > 0));
    // Under these rules such a completion is rolled back, and nothing is compensated for it.
    if (token.scope.graph.rules.runsDepthFirst || !(endsWithThem || isStopped(step, token))) return [];
    const { compensationHandlerId: handlerId } = token.scope.graph.facts(token.elementId);
    if (handlerId === null) return path;
    if (isRun(token) || hasYetToComplete(token)) owed.push({ handlerId, token, path });
    return [];
  };
  pathTo(outermost);
  return owed;
}

function workingInside({ childScopes, compensating }: LiveToken): readonly LiveToken[] {
  return compensating === null ? [...(childScopes ?? [])].flatMap(({ tokens }) => [...tokens]) : [];
}

/** A token that leaves has its outputs and its record, and so has an activity whose runs have ended. */
export function hasYetToComplete(token: LiveToken): boolean {
  const node = token.scope.graph.node(token.elementId);
  return token.phase !== 'leaving' && isActivity(node) && (isRun(token) || !hasFrames(node));
}

export function isStopped(step: Step, token: LiveToken): boolean {
  const { id, scope, elementId, state, phase, chosenFlowIds, childScopes } = token;
  const node = scope.graph.node(elementId);
  if (phase === 'entering' || chosenFlowIds?.length === 0 || token.compensating !== null) return false;
  if (!isActivity(node) && node.kind !== 'intermediateCatchEvent') return false;
  // A repair queues several tokens, and the first may interrupt the others. For blocks, nested-compensation.ts covers that.
  const isBlock = node.kind === 'subProcess' || [...(childScopes ?? [])].some(isFlowWithInputs);
  if (state !== 'failed' && (state !== 'ready' || isBlock || step.before.status !== 'failed')) return false;
  if (!('throws' in node) || !hasYetToComplete(token)) return true;
  // The mappings of a task that calls nothing are its work.
  if (node.implementation.kind === 'data') return false;
  const failure = step.failures.find(({ tokenId }) => tokenId === id);
  return failure?.code !== 'SUTRA.BPMN_ERROR.UNCAUGHT' && !isErrorAnswer(step, token, node);
}

/** Whether only gateways and plain end events are left for the token in its scope. */
function hasOnlyEndAhead(token: LiveToken, isPastNode: boolean): boolean {
  if (isRun(token)) return isPastNode;
  const { scope, elementId } = token;
  const idsAfter = (id: string): string[] => scope.graph.facts(id).outgoing.map(({ targetId }) => targetId);
  const aheadIds = new Set(isPastNode ? idsAfter(elementId) : [elementId]);
  for (const id of aheadIds) {
    const node = scope.graph.node(id);
    if (node.kind === 'endEvent' ? node.results.length > 0 : !node.kind.endsWith('Gateway')) return false;
    for (const nextId of idsAfter(id)) aheadIds.add(nextId);
  }
  return true;
}

/** Takes the results along the path (P2), and makes the handler's record. */
export function owedRecord(step: Step, owed: OwedHandler): CompensationRecord {
  const { handlerId, token, path } = owed;
  for (const each of path.filter(hasYetToComplete)) takeOutputs(step, each);
  const owner = isRun(token) ? token.scope.owner : null;
  const interruptedCallId = keepAsLateResult(step, owed);
  return {
    ...handlerRecord(step, token, handlerId),
    ...(interruptedCallId !== null && { interruptedCallId }),
    ...(owner && { scopeId: owner.scope.id, variables: ownContext(token.scope) }),
    ...(owner?.loop && { pendingTokenId: owner.id }),
  };
}

function takeOutputs(step: Step, token: LiveToken): void {
  const node = token.scope.graph.node(token.elementId);
  if (!isActivity(node)) return;
  for (const scope of token.childScopes ?? []) takeEarlyResults(step, token, scope);
  for (const output of node.data.outputs) {
    if (output.to.kind !== 'variable') continue;
    unlessItFails(() => mapOutputs(step, token, { ...node, data: { ...node.data, outputs: [output] } }));
  }
}

/** Returns the id of the interrupted call that stands for the stopped step, or null if the step counts as completed (P3). */
function keepAsLateResult(step: Step, { token, path }: OwedHandler): number | null {
  const [stopped = token] = path;
  if (!token.scope.graph.undoesLateResults || step.compensations.cause === 'operator') return null;
  if (stopped.phase === 'leaving') return null;
  const process = processScopeOf(token.scope);
  const { elementId } = path.find(({ scope }) => processScopeOf(scope) === process) ?? token;
  const node = stopped.scope.graph.node(stopped.elementId);
  const channel = ('implementation' in node ? callTarget(node)?.channel : undefined) ?? elementId;
  const { id, callKey } = stopped;
  (step.interruptedCalls ??= new InterruptedCallBook(step.before)).set({
    id,
    state: 'succeeded',
    scopeId: process.id,
    heldScopeId: heldScopeOf(token.scope).id,
    elementId,
    idempotencyKey: callKey ?? `${step.context.instanceId}:step-${id}`,
    channel,
    requestChannel: channel,
    aliases: [],
    variables: {},
    timer: null,
  });
  return id;
}

/**
 * Holds a flow while one of its interrupted calls is unsettled, so that nothing can repeat or replace that call's work.
 *
 * H1 A held scope does not end.
 * H2 A token in it waits before a step whose request is not harmless. That step has not begun, so none of its timers runs.
 * H3 Undo steps are held only by the calls of their own handler.
 */
import type { FlowNode, SendDefinition } from '../../../definitions/model/model.ts';
import { isHalted } from '../halt.ts';
import { isUndoScope } from '../state/interrupted-call-book.ts';
import { isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { CallAttempt, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { callTarget } from './call-target.ts';
import { effectAt, hasOwnUndoSteps } from './guarded-calls.ts';

/**
 * Lets a token wait if its step must not begin (H2), and returns whether it does.
 * @param retry the attempt of its call that is due
 */
export function holdRequest(step: Step, token: LiveToken, retry?: CallAttempt): boolean {
  if (!isInHeldScope(step, token) || isHarmless(step, token)) return false;
  hold(step, token, { before: 'request', ...(retry && { retry }) });
  return true;
}

/** Lets a finished run of a loop wait (H1), and returns whether it does. */
export function holdRun(step: Step, run: LiveToken): boolean {
  if (step.interruptedCalls?.holds(run.scope.id) !== true) return false;
  hold(step, run, { before: 'end' });
  return true;
}

/** Gives a scope whose flow has ended a token that waits in its place (H1). Returns false if the scope may end now. */
export function holdEnd(step: Step, scope: LiveScope, outcome: 'completed' | 'terminated'): boolean {
  const isHeld = step.interruptedCalls?.holds(scope.id) === true;
  if (!isHeld && scope.tokens.size === 0) return false;
  step.withdrawWaits(scope);
  const isTerminating = outcome === 'terminated';
  if (!isHeld) {
    // A token that is left has undone a late success, and the scope ends when it leaves.
    for (const runner of scope.tokens) runner.compensating &&= { ...runner.compensating, isTerminating };
    return true;
  }
  const token = step.newWaitingToken(scope, lastElementIn(step, scope));
  token.compensating = { groups: [], isDetached: true, isTerminating };
  hold(step, token, { before: 'end' });
  return true;
}

/** Lets the tokens go on whose calls have been settled. Returns whether there were any. @throws NeedsParts */
export function releaseHolds(step: Step): boolean {
  const { interruptedCalls: calls, scopes } = step;
  // A call can be settled while its instance is halted, and its tokens then wait until it runs again.
  if (calls === null && !isHalted(step.before)) return false;
  if (calls?.freedScopeIds().some((id) => (scopes.get(id)?.partId ?? null) === null) === true)
    step.requireParts();
  const holds = [...step.waits.values()].filter((wait) => wait.kind === 'hold');
  return holds.filter((wait) => release(step, wait)).length > 0;
}

function release(step: Step, wait: WaitOf<'hold'>): boolean {
  const { elementId, before, retry } = wait;
  const token = step.holderOf(wait);
  if ('tokens' in token || wait.blockEnd !== undefined) return false;
  const isHeld = before === 'end' ? step.interruptedCalls?.holds(token.scope.id) : isInHeldScope(step, token);
  if (isHeld === true) return false;
  step.satisfyWait(wait);
  if (retry === undefined) step.enqueue(token, before === 'end' ? 'leaving' : 'entering');
  else {
    const timer = { id: step.allocate(), tokenId: token.id, elementId, dueAtMs: step.context.nowMs };
    step.addWait(token, { kind: 'timer', ...timer, purpose: 'call-retry', retry });
  }
  return true;
}

function hold(step: Step, token: LiveToken, what: Pick<WaitOf<'hold'>, 'before' | 'retry'>): void {
  const { id: tokenId, scope, elementId } = token;
  token.state = 'waiting';
  step.addWait(token, { kind: 'hold', id: step.allocate(), tokenId, elementId, ...what });
  if (what.before === 'request') step.historyIn(scope, 'held', elementId);
}

/** Lists the scopes whose interrupted calls concern the token, from the inside outwards (H3). */
export function scopesAround({ scope }: LiveToken): readonly LiveScope[] {
  return scope.owner === null || isUndoScope(scope) ? [scope] : [scope, ...scopesAround(scope.owner)];
}

function isInHeldScope({ interruptedCalls: calls }: Step, token: LiveToken): boolean {
  return calls !== null && scopesAround(token).some(({ id }) => calls.holds(id));
}

function isHarmless(step: Step, token: LiveToken): boolean {
  const node = token.scope.graph.node(token.elementId);
  const channels = channelsOf(node);
  if (channels.length === 0) return true;
  if ('implementation' in node && hasOwnUndoSteps(token)) return false;
  return channels.every((name) => name !== null && effectAt(step, token.scope, name) === 'harmless');
}

/** Lists the channels that the node calls or sends to. Null stands for one that an expression chooses. */
export function channelsOf(node: FlowNode): readonly (string | null)[] {
  if (node.kind === 'serviceTask' || node.kind === 'businessRuleTask') {
    const target = callTarget(node);
    if (target !== null) return [node.job?.type ? null : target.channel];
  }
  return sendsOf(node).map(({ channel }) => channel);
}

function sendsOf(node: FlowNode): readonly SendDefinition[] {
  if (node.kind === 'sendTask') return [node.send];
  if (node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent')
    return node.results.flatMap((result) => (result.kind === 'message' ? result.send : []));
  if (!('implementation' in node) || node.implementation.kind !== 'template') return [];
  return node.implementation.send === null ? [] : [node.implementation.send];
}

/** Chooses the element at which people see that the scope waits: where its flow has ended, or else at an unsettled call. */
function lastElementIn(
  { running, interruptedCalls }: Step,
  { id, graph, kind, elementId }: LiveScope,
): string {
  if (kind === 'handler') return elementId;
  if (running?.scope.graph === graph && !isRun(running)) return running.elementId;
  const call = interruptedCalls?.all.find(
    (each) => each.scopeId === id && each.called === undefined && each.storedDoubt === undefined,
  );
  return call?.elementId ?? graph.process.children[0] ?? elementId;
}

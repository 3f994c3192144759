/**
 * Runs tokens until none can move by itself, which is the quiescent point.
 *
 * - Tokens run in the order in which they became ready, so equal input gives equal output. A depth-first process follows its
 *   agenda instead (state/agenda.ts).
 * - A failure stops only its own token. Earlier work stays done, and the other tokens continue.
 * - Every turn ends. After `stepLimit` flow nodes, or when the budget is spent, the tokens that are still ready are marked as
 *   failed, to be retried or cancelled.
 * - Conditional events and inclusive joins are evaluated only when no token can move. The rules `joinsCountTokens`,
 *   `checksConditionsAtEachChange` and `checksConditionsAtEachUpdate` evaluate them as the tokens move.
 */
import { redactSecrets } from '../../base/redact-secrets.ts';
import {
  isActivity,
  isEventSubProcess,
  type Activity,
  type FlowNode,
} from '../../definitions/model/model.ts';
import type { Behaviour, Entered } from './behaviour/behaviour.ts';
import { behaviourOf } from './behaviour/behaviours.ts';
import { defaultLeave } from './behaviour/leave.ts';
import { passesFlowEdge } from './calls/flow-passage.ts';
import { holdRequest, holdRun, releaseHolds } from './calls/holds.ts';
import { doubtRacingRequest } from './calls/racing-requests.ts';
import { keepActivity } from './compensation/compensation-records.ts';
import { resumeCompensations } from './compensation/compensation.ts';
import { noteFinishedWork } from './compensation/dropped-undo.ts';
import { undoLateSuccesses } from './compensation/late-successes.ts';
import { announceChanges } from './conditions/condition-changes.ts';
import { ConditionWatch } from './conditions/conditions.ts';
import { beginWithInputs, completeWithOutputs, setOutputs } from './data/data-mappings.ts';
import { keptMessage } from './data/kept-message.ts';
import { savePayload } from './data/ordered-mappings.ts';
import { recordedItem } from './data/step-records.ts';
import { dropLocals, restoreLocals, saveLocals } from './data/task-variables.ts';
import { nextToken } from './depth-first/next-token.ts';
import {
  afterEventEntered,
  afterWork,
  beforeEntering,
  beforeWork,
  leaveAsPlanned,
} from './depth-first/phases.ts';
import { heldEndsOf, releaseBlockEnd } from './mailbox/block-ends.ts';
import { leavesAdHoc } from './semantics/ad-hoc.ts';
import { reportStuckJoins } from './semantics/dead-joins.ts';
import { armBoundaryEvents, armDeadlines } from './semantics/event-waits.ts';
import { removeInside } from './semantics/interrupt.ts';
import { fireJoin } from './semantics/joins.ts';
import { beginRuns, endRun } from './semantics/loops.ts';
import { mergeStuckParts } from './semantics/parts.ts';
import { endToken } from './semantics/token-flow.ts';
import type { CoreCode } from './state/codes.ts';
import { isDeadline } from './state/deadlines.ts';
import { ElementFailure } from './state/element-failure.ts';
import { isRun, isWithin, type LiveToken } from './state/live-state.ts';
import { hasFrames } from './state/loop-facts.ts';
import type { Failure } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import { followVariables } from './timers/follow-variables.ts';

/** The most flow nodes that a turn may execute. It is a guess, far above a sensible model, and takes some tens of milliseconds. */
export const STEP_LIMIT = 10_000;
/** The turn may execute this many more flow nodes for each parallel multi-instance run that it has begun. */
const LIMIT_PER_INSTANCE = 10;
/** The absolute limit on flow nodes in a turn, because an endless loop may keep starting multi-instance activities. */
export const WIDEST_STEP_LIMIT = 60_000;
/** Units of the turn's budget for executing a node. */
const NODE_UNITS = 70;

function stepLimit({ begunInstanceCount }: Step): number {
  return Math.min(STEP_LIMIT + begunInstanceCount * LIMIT_PER_INSTANCE, WIDEST_STEP_LIMIT);
}

/** Runs tokens until all of them wait. With `isFresh`, all conditional events are evaluated even if no variable has changed. */
export function runToQuiescence(step: Step, isFresh = false): void {
  const conditions = new ConditionWatch(step, isFresh);
  let executedCount = 0;
  do {
    for (let token = nextToken(step); token !== undefined; token = nextToken(step)) {
      if (executedCount >= stepLimit(step)) {
        const message = `the turn executed ${executedCount} flow nodes without coming to rest`;
        stopAtLimit(step, token, 'SUTRA.CORE.STEP_LIMIT', message);
        return;
      }
      if (step.sizeError !== null) {
        stopAtLimit(step, token, 'SUTRA.CORE.INSTANCE_TOO_LARGE', step.sizeError);
        return;
      }
      if (step.budget.isSpent) {
        const message = `the turn was stopped after ${executedCount} flow nodes: they and their expressions do more work than one turn may`;
        stopAtLimit(step, token, 'SUTRA.CORE.COST_LIMIT', message);
        return;
      }
      executedCount += 1;
      step.budget.spend(NODE_UNITS);
      step.running = token;
      const { end } = step.queue;
      const wasAtEdge = passesFlowEdge(token);
      runToken(step, token);
      if (wasAtEdge || (token.state === 'waiting' && passesFlowEdge(token))) step.queue.moveToFront(end);
      step.running = null;
      if (step.root.writes.updates !== null) conditions.fireUpdated();
      step.payForCopies();
    }
  } while (
    settleTransaction(step) ||
    (!step.budget.isSpent && (announceChanges(step) || conditions.fire() || fireJoin(step))) ||
    followSettledCalls(step) ||
    releaseBlockEnds(step)
  );
  failOversizedAgenda(step);
  mergeStuckParts(step);
  reportStuckJoins(step);
}

/** Continues what has waited for an interrupted call. Returns whether there was anything. */
function followSettledCalls(step: Step): boolean {
  return (
    step.endedAs === null && (resumeCompensations(step) || undoLateSuccesses(step) || releaseHolds(step))
  );
}

/** Continues the steps that have waited for the handlers of their blocks. Returns whether there were any. */
function releaseBlockEnds(step: Step): boolean {
  const held = heldEndsOf(step);
  if (held.length === 0 || step.pause !== undefined) return false;
  // A handler may have moved a timer to before the end of the steps, or past it.
  followVariables(step);
  return held.filter((end) => releaseBlockEnd(step, end)).length > 0;
}

/** Runs `work` for a token. If it throws ElementFailure, only that token fails, and the turn continues. */
export function attempt(step: Step, token: LiveToken, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
    step.records?.rollBackPhase();
    step.historyIn(token.scope, 'failed', token.elementId, { code: error.code });
    failToken(step, token, error);
    if (token.phase === 'entering' && token.waits.length === 0) armDeadlines(step, token);
  }
}

/** Runs the phases of a token at its node until it waits or has left. */
function runToken(step: Step, token: LiveToken): void {
  const node = token.scope.graph.node(token.elementId);
  const behaviour = behaviourOf(node);
  attempt(step, token, () => {
    step.records?.beginPhase();
    if (token.phase === 'entering') {
      doubtRacingRequest(step, token, node);
      if (holdRequest(step, token)) return;
      const entered = enter(step, token, node, behaviour);
      if (entered === 'done' && hasMovedOn(token)) return;
      if (entered !== 'done') {
        markWaiting(token, entered === 'waits' ? 'waiting' : 'joining');
        return;
      }
      token.phase = 'completing';
      step.records?.beginPhase();
    }
    if (token.phase === 'completing') {
      complete(step, token, node, behaviour);
      if (hasMovedOn(token)) return;
      token.phase = 'leaving';
      step.records?.beginPhase();
    }
    leave(step, token, node, behaviour);
  });
}

/** Whether the token has stopped running at its node, for example because a catching event removed it or took it over. */
function hasMovedOn({ state }: LiveToken): boolean {
  return state !== 'running';
}

/** Marks a running token as waiting. The token is left alone if its event has already occurred or has removed it. */
function markWaiting(token: LiveToken, state: 'waiting' | 'joining'): void {
  if (token.state === 'running') token.state = state;
}

/** Enters a node. If conditions are checked at each change, a conditional event may interrupt the token at each stage. */
function enter(step: Step, token: LiveToken, node: FlowNode, behaviour: Behaviour): Entered {
  const isWatched = token.scope.graph.rules.checksConditionsAtEachChange;
  if (isWatched) beforeEntering(step, token);
  if (hasMovedOn(token)) return 'waits';
  recordHistory(step, token, node, 'entered');
  if (!isActivity(node)) {
    const entered = behaviour.enter(step, token, node);
    if (isWatched) afterEventEntered(step, token, node);
    return entered;
  }
  const opensFrames = hasFrames(node) && !isRun(token);
  const begin = (): Entered => {
    if (isWatched) beforeWork(step, token, node);
    if (hasMovedOn(token)) return 'waits';
    const entered = opensFrames ? beginRuns(step, token, node) : behaviour.enter(step, token, node);
    if (entered === 'waits' && !isWatched) armAtActivity(step, token, node);
    return entered;
  };
  return opensFrames ? begin() : beginWithInputs(step, token, node, begin);
}

/** Arms an activity's boundary events. If they can read its inputs, that is left to the run which maps them. */
function armAtActivity(step: Step, token: LiveToken, { loop, data }: Activity): void {
  const { owner, graph } = token.scope;
  const isLeftToRun = graph.rules.boundariesSeeInputs && loop === null && data.locals.length > 0;
  if (!isRun(token)) {
    if (!isLeftToRun) armBoundaryEvents(step, token);
    return;
  }
  // A retry of the run keeps the waits, so a failure must not leave only some of them.
  if (!isLeftToRun || owner === null || owner.waits.length > 0) return;
  try {
    armBoundaryEvents(step, owner);
  } catch (error) {
    step.withdrawWaits(owner);
    throw error;
  }
}

/** Completes a node: collects its result and maps its outputs. A loop, or an activity with local data, does that in each run. */
function complete(step: Step, token: LiveToken, node: FlowNode, behaviour: Behaviour): void {
  const isWatched = token.scope.graph.rules.checksConditionsAtEachChange;
  // An error that nothing caught has ended the work, so there is no result to collect and nothing to compensate.
  const isAbandoned = token.chosenFlowIds?.length === 0;
  const hasWorked = isActivity(node) && (!hasFrames(node) || isRun(token));
  if (!isWatched) step.withdrawWaits(token);
  if (hasWorked) restoreLocals(token);
  if (hasWorked && !isAbandoned) behaviour.collect?.(step, token, node);
  if (!hasMovedOn(token)) afterWork(step, token, node);
  if (hasMovedOn(token)) return;
  if (isWatched) step.withdrawWaits(token);
  if (!isActivity(node)) {
    if ('outputs' in node) setOutputs(step, token, node.outputs);
    behaviour.complete?.(step, token, node);
    if ('results' in node) noteFinishedWork(step, token);
  } else if (token.scope.graph.rules.mapsEventSubProcessOutputs && isEventSubProcess(node)) {
    setOutputs(step, token, node.data.outputs);
    behaviour.complete?.(step, token, node);
  } else if (hasWorked) {
    completeWithOutputs(step, token, node, () => {
      dropLocals(token);
      behaviour.complete?.(step, token, node);
    });
  }
  if (hasMovedOn(token)) return;
  if (isActivity(node) && !isRun(token) && !isAbandoned) keepActivity(step, token, node);
  recordHistory(step, token, node, 'completed');
}

function leave(step: Step, token: LiveToken, node: FlowNode, behaviour: Behaviour): void {
  if (token.compensating?.isDetached === true) endToken(step, token);
  else if (isRun(token)) {
    if (!holdRun(step, token)) endRun(step, token);
  } else if (leavesAdHoc(step, token, node) || leaveAsPlanned(step, token)) return;
  else if (behaviour.leave !== undefined) behaviour.leave(step, token, node);
  else defaultLeave(step, token);
}

/** Records that a node was entered or completed. Gateways are skipped, and so is the inner run of an activity that does not loop. */
function recordHistory(step: Step, token: LiveToken, node: FlowNode, event: 'entered' | 'completed'): void {
  if (node.kind.endsWith('Gateway')) return;
  if (!isRun(token)) step.historyAt(token, event);
  else if (isActivity(node) && node.loop !== null) {
    const item = event === 'entered' ? recordedItem(step, token, node) : undefined;
    step.historyAt(token, event, { loopCounter: (token.scope.index ?? 0) + 1 }, item);
  }
}

type Cause = Pick<Failure, 'code' | 'message'> & { readonly hiddenMessage?: string | undefined };

function failToken(step: Step, token: LiveToken, { code, message, hiddenMessage }: Cause): void {
  saveLocals(token);
  for (const wait of token.waits) if (!isDeadline(token.scope, wait)) step.withdrawWait(wait);
  // An activity that failed while starting is emptied, so that a retry starts it from the beginning.
  if (token.phase === 'entering') removeInside(step, token);
  savePayload(token);
  token.message = keptMessage(step, token);
  token.state = 'failed';
  // A failed end listener blocks the agenda. Otherwise its scope would be removed next, and the failure would vanish with it.
  if (token.ending !== null) step.openAgenda().addUrgent({ id: token.id, action: 'holding' });
  else step.agenda?.remove(token.id);
  // The hidden message may quote a transient variable, of which nothing is kept.
  const isKept = hiddenMessage !== undefined && token.scope.graph.transientVariables.length === 0;
  step.failures.push({
    code,
    message: redactSecrets(message),
    ...(isKept && { hiddenMessage: redactSecrets(hiddenMessage) }),
    elementId: token.elementId,
    tokenId: token.id,
    atMs: step.context.nowMs,
  });
}

/** Fails every token that is still ready when the turn reaches a limit. A retry resumes each token at its next phase. */
function stopAtLimit(step: Step, first: LiveToken, code: CoreCode, message: string): void {
  step.historyOf(first.scope, 'failed', first.elementId, { code });
  failToken(step, first, { code, message });
  do {
    for (let token = step.dequeue(); token !== undefined; token = step.dequeue())
      failToken(step, token, { code, message });
  } while (abortTransaction(step));
}

/** When no token of the open transaction is ready, fires a join in it or else rolls it back. Returns false if none is open. */
function settleTransaction(step: Step): boolean {
  const scope = step.records?.transaction?.scope;
  return scope !== undefined && (fireJoin(step, scope) || abortTransaction(step));
}

/** Rolls back the open transaction and fails it as a whole, so that a retry rereads its records. Returns false if none is open. */
function abortTransaction(step: Step): boolean {
  const scope = step.records?.transaction?.scope;
  const owner = scope?.owner ?? null;
  if (scope === undefined || owner === null) return false;
  const cause = step.failures.find(({ tokenId }) =>
    isWithin(step.tokens.get(tokenId ?? 0)?.scope ?? step.root, scope),
  );
  const code = cause?.code ?? 'SUTRA.CORE.JOIN_STUCK';
  const why =
    cause === undefined ? 'it cannot come to its end' : `${cause.elementId} failed: ${cause.message}`;
  step.historyIn(owner.scope, 'failed', owner.elementId, { code });
  owner.phase = 'entering';
  failToken(step, owner, { code, message: `the transaction was rolled back, because ${why}` });
  return true;
}

/** Fails an instance that a postponed input has made too large. Such an input runs no token that could fail instead. */
function failOversizedAgenda(step: Step): void {
  const { sizeError: message, agenda, failures } = step;
  if (message === null || failures.length > 0 || agenda === null || agenda.stored().length === 0) return;
  const code = 'SUTRA.CORE.INSTANCE_TOO_LARGE';
  const elementId = step.before.processId;
  step.history('failed', elementId, { code });
  failures.push({ code, message, elementId, tokenId: null, atMs: step.context.nowMs });
}

/**
 * The pure core. It applies one stimulus to one instance, and runs the instance until all its tokens wait.
 *
 * A1 Equal arguments give byte-identical results. The core uses no clock, randomness or I/O, and changes no argument.
 * A2 A stimulus that does not fit the snapshot is refused and changes nothing.
 * A3 In a valid model, data that an element cannot work with fails the instance and never throws. An InvariantError means a bug,
 *    or a snapshot that does not belong to the process.
 * A4 The choice of parts (separately stored loop runs) that the caller loads affects only whether the result is `incomplete`.
 */
import { assertNever, InvariantError } from '../../base/invariant-error.ts';
import type { ProcessDefinition } from '../../definitions/model/model.ts';
import {
  completeAdHoc,
  fireTimer,
  fireTimerEarly,
  launchActivity,
  noteAcceptedCall,
  receiveCallError,
  receiveCallFailure,
  receiveMessage,
  refusal,
  retry,
  signalInstance,
  type StimulusOf,
} from './apply-stimulus.ts';
import {
  blockInstance,
  hasKeptOutcomes,
  meetBarrier,
  renewCall,
  resolutionRefusal,
  resumeCall,
  suspendCall,
} from './barrier.ts';
import { readStoredDoubts, WAKE_UP_ID } from './calls/stored-doubts.ts';
import { cancelCall } from './cancel-call.ts';
import { cancel } from './cancel.ts';
import { isHalted } from './halt.ts';
import { withStoredKey } from './keys/echoed-key.ts';
import { beginSeries } from './keys/places.ts';
import { resolveCall, takeLateReport, wakeUp } from './late-reports.ts';
import { keepOrder, withQueueKeys, askForNext } from './mailbox/next-event.ts';
import { meetDeadline } from './meet-deadline.ts';
import { migrate } from './migration/migrate.ts';
import { modify } from './modify.ts';
import { moveTokens } from './move.ts';
import { pauseInstance, resumeInstance, withinPause } from './pause.ts';
import { hasReachedLimit, longLoopsIn } from './semantics/loop-pacing.ts';
import { setCallVariables, setVariables } from './set-variables.ts';
import { mustBeTaken, sizeError } from './size-limit.ts';
import { startInstance } from './start.ts';
import type { AdvanceResult } from './state/effect.ts';
import { ElementFailure } from './state/element-failure.ts';
import {
  NeedsCalledDeployments,
  NeedsHistory,
  NeedsParts,
  NeedsRecord,
  NeedsRequests,
  NeedsUndelivered,
} from './state/incomplete.ts';
import type { Snapshot } from './state/snapshot.ts';
import { Step } from './state/step.ts';
import type { AdvanceContext, Stimulus } from './state/stimulus.ts';
import { setTimer } from './timers/set-timer.ts';
import { assignUserTask, completeUserTask, describeUserTasks, updateUserTask } from './user-task-commands.ts';

const REPAIRS: ReadonlySet<Stimulus['kind']> = new Set(['retry', 'move', 'modify', 'cancelCall']);

/**
 * Applies the stimulus to the instance and runs it until it waits or has ended.
 * @param snapshot null for a `start` stimulus, and for no other
 * @throws InvariantError only for bugs
 */
export function advance(
  process: ProcessDefinition,
  snapshot: Snapshot | null,
  stimulus: Stimulus,
  context: AdvanceContext,
): AdvanceResult {
  try {
    const attempt = (pacedIds: Step['pacedIds'], stopsWith: Step['sizeError'] = null): AdvanceResult =>
      apply(process, snapshot, stimulus, context, { pacedIds, sizeError: stopsWith });
    const whole = attempt(null);
    const longIds = longLoopsIn(snapshot, whole);
    const paced = longIds === null ? null : attempt(longIds);
    const isPaced = paced !== null && !hasReachedLimit(snapshot, paced);
    const result = isPaced ? paced : whole;
    if (result.kind !== 'advanced' || context.maxInstanceBytes === undefined) return result;
    const error = sizeError(snapshot, result, context.maxInstanceBytes);
    if (error !== null && !mustBeTaken(stimulus)) return refusal('SUTRA.CORE.INSTANCE_TOO_LARGE', error);
    return error === null ? result : attempt(isPaced ? longIds : null, error);
  } catch (error) {
    if (error instanceof NeedsParts) return { kind: 'incomplete', needsParts: true, records: [] };
    if (error instanceof NeedsHistory)
      return { kind: 'incomplete', needsParts: false, needsHistory: true, records: [] };
    if (error instanceof NeedsCalledDeployments)
      return { kind: 'incomplete', needsParts: false, needsCalledDeployments: true, records: [] };
    if (error instanceof NeedsUndelivered)
      return { kind: 'incomplete', needsParts: false, needsUndelivered: true, records: [] };
    if (error instanceof NeedsRequests)
      return { kind: 'incomplete', needsParts: false, needsRequests: true, records: [] };
    // No token has run yet, so unusable data leads to a refusal of the stimulus, and the instance does not fail.
    if (error instanceof ElementFailure) return refusal(error.code, error.message, true);
    if (error instanceof NeedsRecord) return { kind: 'incomplete', needsParts: false, records: [error.key] };
    throw error;
  }
}

function apply(
  process: ProcessDefinition,
  snapshot: Snapshot | null,
  stimulus: Stimulus,
  context: AdvanceContext,
  limits: Pick<Step, 'pacedIds' | 'sizeError'>,
): AdvanceResult {
  if (stimulus.kind === 'start') {
    if (snapshot !== null)
      throw new InvariantError(`the instance ${context.instanceId} has been started already`);
    return startInstance(process, stimulus, context, limits.pacedIds);
  }
  if (snapshot === null) throw new InvariantError(`there is no instance to apply a ${stimulus.kind} to`);
  if (snapshot.instanceId !== context.instanceId || snapshot.processId !== process.id) {
    throw new InvariantError(`the snapshot is not one of ${context.instanceId} of the process ${process.id}`);
  }
  const applyOnce = (isRepairing: boolean): AdvanceResult => {
    const step = new Step(process, context, snapshot);
    beginSeries(step, context.lastTurnAtMs);
    step.pacedIds = limits.pacedIds;
    step.sizeError = limits.sizeError;
    step.isRepairing = isRepairing;
    step.closeMailbox = askForNext;
    readStoredDoubts(step);
    const keyed = withQueueKeys(step, withStoredKey(step, stimulus));
    step.stimulus = keyed;
    const held =
      resolutionRefusal(step, keyed) ??
      keepOrder(step, keyed) ??
      (isHalted(snapshot) ? meetBarrier(step, keyed) : null);
    return held ?? takeLateReport(step, keyed) ?? meetDeadline(step, keyed) ?? applyTo(step, keyed);
  };
  const result = applyOnce(false);
  if (snapshot.pause !== undefined) return stimulus.kind === 'resume' ? result : withinPause(result);
  // Only running a command shows whether it repairs the instance. If so, it runs again with the outcomes kept during the failure.
  const isRepair = REPAIRS.has(stimulus.kind);
  if (!isRepair || result.kind !== 'advanced' || result.snapshot.status === 'failed') return result;
  return hasKeptOutcomes(snapshot) ? applyOnce(true) : result;
}

function applyTo(step: Step, stimulus: Exclude<Stimulus, { readonly kind: 'start' }>): AdvanceResult {
  switch (stimulus.kind) {
    case 'message':
      return receiveMessage(step, stimulus);
    case 'timer':
      return stimulus.waitId === WAKE_UP_ID ? wakeUp(step) : fireTimer(step, stimulus);
    case 'queueHead':
      throw new InvariantError('the mailbox has not taken its own stimulus');
    case 'fireTimer':
      return fireTimerEarly(step, stimulus);
    case 'setTimer':
      return setTimer(step, stimulus);
    case 'signal':
      return signalInstance(step, stimulus);
    case 'callError':
      return receiveCallError(step, stimulus);
    case 'callAccepted':
      return noteAcceptedCall(step, stimulus);
    case 'callFailed':
      return receiveCallFailure(step, stimulus);
    case 'callSuspended':
      return suspendCall(step, stimulus);
    case 'callResumed':
      return resumeCall(step, stimulus);
    case 'callRenewed':
      return renewCall(step, stimulus);
    case 'block':
      return blockInstance(step, stimulus);
    case 'completeUserTask':
      return completeUserTask(step, stimulus);
    case 'assignUserTask':
      return assignUserTask(step, stimulus);
    case 'updateUserTask':
      return updateUserTask(step, stimulus);
    case 'describeUserTasks':
      return describeUserTasks(step);
    case 'launchActivity':
      return launchActivity(step, stimulus);
    case 'completeAdHoc':
      return completeAdHoc(step, stimulus);
    case 'setVariables':
      return setVariables(step, stimulus);
    case 'setCallVariables':
      return setCallVariables(step, stimulus);
    case 'resolveCall':
      return resolveCall(step, stimulus);
    default:
      return applyCommand(step, stimulus);
  }
}

/** Applies an operator's command that concerns the instance as a whole. */
function applyCommand(
  step: Step,
  stimulus: StimulusOf<
    'pause' | 'resume' | 'retry' | 'move' | 'modify' | 'migrate' | 'cancelCall' | 'cancel'
  >,
): AdvanceResult {
  switch (stimulus.kind) {
    case 'pause':
      return pauseInstance(step, stimulus);
    case 'resume':
      return resumeInstance(step);
    case 'retry':
      return retry(step);
    case 'move':
      return moveTokens(step, stimulus);
    case 'modify':
      return modify(step, stimulus);
    case 'migrate':
      return migrate(step, stimulus);
    case 'cancelCall':
      return cancelCall(step, stimulus);
    case 'cancel':
      return cancel(step, stimulus);
    default:
      return assertNever(stimulus);
  }
}

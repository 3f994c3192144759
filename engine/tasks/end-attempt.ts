/**
 * Decides how an attempt ends, for every API and every kind of task. It has no database, clock or randomness of its own.
 * See docs/internals.md.
 *
 * An attempt ends once, and a worker with a stale lock never gets a response that looks like success. Output is searched for
 * secrets before it is hashed, validated or given to the instance. The task's own row decides; its deployment only says what the
 * output must look like, and where it goes.
 */
import { EngineError } from '../../base/engine-error.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { sha256 } from '../../base/sha256.ts';
import type { Context } from '../../definitions/data/values/value.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { decodeVariables } from '../codec/codec.ts';
import { findSecret } from '../codec/contract-checks.ts';
import { withheldText } from '../core/secrets/masking.ts';
import {
  byNoWorker,
  type Ending,
  type Failed,
  type Outcome,
  type Repair,
  type Report,
  type TaskCall,
  type TaskFacts,
} from '../ports/task-completion.ts';
import { needsDecision } from '../store/tasks/doubt.ts';
import type { TaskChange } from '../store/tasks/end-attempts.ts';
import { hiddenWhole } from '../store/tasks/hidden-errors.ts';
import type { Attempt } from '../store/tasks/receipts.ts';
import type { TaskRecord } from '../store/tasks/settle.ts';
import { instanceTarget, keptIfFailed } from '../turns/turn-answers.ts';
import type { InstanceTarget, Target, TurnAnswer } from '../turns/turn.ts';
import { storedText } from './failure-text.ts';
import {
  afterBadResult,
  afterFailure,
  afterLostLock,
  afterUnlock,
  reopened,
  terminal,
  TERMINAL,
  type RetryDefaults,
  withCallState,
} from './next-attempt.ts';
import { factsOf, repetitionOf, reportHash } from './receipts.ts';
import {
  claimantOf,
  goneReason,
  isSameHash,
  judgeLock,
  replayRefusal,
  taskRefusal,
  type KnownTask,
  type TaskRefusal,
} from './refusals.ts';
import { hidingOf, shownCode, shownText, type Hiding } from './row-secrets.ts';

/** A plan lists the stimuli that the end of an attempt gives to instances. */
export interface CompletionPlan {
  readonly targets: readonly Target[];
  readonly isBroadcast: boolean;
  /** The turn only settles the task, and changes no instance. */
  readonly settlesOnly: boolean;
}

export const NO_TARGETS: CompletionPlan = { targets: [], isBroadcast: false, settlesOnly: true };

/** @throws EngineError when the inbound path refuses the outcome. */
export type PlanCompletion = (task: TaskRecord, outcome: Outcome, nowMs: number) => CompletionPlan;

export interface EndRules {
  /** The database's time. It is NaN if it was not read, and an attempt then ends at the time of the transaction that stores it. */
  readonly nowMs: number;
  readonly retryDefaults: RetryDefaults;
  /** This function is used only for a report that has an outcome for the instance. */
  readonly planCompletion: PlanCompletion;
  /** If a task's deployment is missing here, nobody can tell whether it has secrets, and its errors are hidden. */
  readonly models: ReadonlyMap<string, PackageModel>;
}

/** Describes everything that one commit must write to end an attempt. */
export interface AttemptEnd {
  readonly kind: 'end';
  readonly call: TaskCall;
  /** This is undefined if the report came after the task was removed. */
  readonly task: TaskRecord | undefined;
  /** This is the task's next state. With `done`, the outcome is delivered and the task removed. Null means it was already gone. */
  readonly next: TaskChange | 'done' | null;
  /** This is null if no attempt has ended, as after an unlock or a repair. */
  readonly attempt: Attempt | null;
  readonly plan: CompletionPlan;
  /** The caller gets these facts in its response. */
  readonly facts: TaskFacts;
  readonly hiding?: Hiding | undefined;
}

/** The task turns terminal, and a boundary event of its call is due. */
export function firesWait({ next }: AttemptEnd): boolean {
  return next !== 'done' && next !== null && (next.isCaught || next.task.policy.overdue !== undefined);
}

/** With `invalid`, the outcome is refused, and the worker keeps its lock so that it can correct it. */
export type Decision = AttemptEnd | TurnAnswer | { readonly kind: 'invalid'; readonly error: EngineError };

interface Case {
  readonly task: TaskRecord;
  readonly call: TaskCall;
  readonly rules: EndRules;
  readonly hiding?: Hiding | undefined;
}

const REJECTIONS = {
  none: null,
  found: {
    code: 'SUTRA.EXTERNAL_TASK.SECRET_OUTPUT',
    message: 'its output has a value in a field that is marked x-secret or writeOnly',
  },
  unchecked: {
    code: 'SUTRA.EXTERNAL_TASK.OUTPUT_UNCHECKED',
    message: 'its output could not be searched for secret fields in time',
  },
} as const;

export function endAttempt(known: KnownTask, call: TaskCall, rules: EndRules): Decision {
  const { task } = known;
  const { action, taskId } = call;
  const lockStatus = judgeLock(known, claimantOf(call), true);
  const refused = (refusal: TaskRefusal): Decision => ({
    kind: 'refused',
    error: taskRefusal(refusal, taskId, lockStatus === 'HOLDS_LOCK' ? undefined : goneReason(known)),
  });
  if (isReport(action)) {
    const repeated = repetitionOf(known, call, action, lockStatus === 'HOLDS_LOCK');
    if (repeated !== null) return typeof repeated === 'string' ? refused(repeated) : repeated;
    if (task === undefined && known.receipts[0]?.isBlocked === true) return refused('BLOCKED');
    const late = task === undefined ? lateReport(known, call, action, rules) : null;
    if (late !== null) return late;
  }
  if (action.kind === 'lockLost' && ((task?.lockOwner ?? null) === null || task?.isLockCurrent === true))
    return { kind: 'gone' };
  if (task === undefined) return refused(lockStatus === 'WITHDRAWN' ? lockStatus : 'NOT_FOUND');
  const held = { task, call, rules, hiding: hidingOf(task.policy, rules.models.get(task.deploymentId)) };
  if (
    action.kind === 'rearm' ||
    action.kind === 'renew' ||
    action.kind === 'resolve' ||
    action.kind === 'exhaust'
  )
    return lockStatus === 'WITHDRAWN' ? refused(lockStatus) : repair(held, action);
  if (action.kind === 'lockLost') return ended(held, afterLostLock(task, rules.retryDefaults), LOST);
  if (lockStatus !== 'HOLDS_LOCK') return refused(lockStatus);
  if (action.kind === 'unlocked') {
    // Only the holder of the token knows that the work has not begun.
    const isUnproven = task.terms.effect === 'once' && call.lockToken === null;
    if (isUnproven) return refused('TOKEN_UNLOCKS');
    return ended(held, afterUnlock(task, action, rules.retryDefaults), null);
  }
  if (action.kind === 'completed') return endWithResult(held, action);
  return action.kind === 'failed' ? endWithFailure(held, action) : endWithOutcome(held, action);
}

function endWithResult(held: Case, completed: Extract<Outcome, { kind: 'completed' }>): Decision {
  const { task } = held;
  // The worker's clock may run ahead, and the call's timer may be late. Half-done work would then complete the call.
  if (completed.hasTimedOut === true && task.policy.isInterrupted !== true)
    return { kind: 'refused', error: taskRefusal('TIMEOUT_PENDING', task.id) };
  return endWithOutcome(held, completed);
}

function endWithFailure(held: Case, failure: Failed): Decision {
  const { task, rules } = held;
  const change = afterFailure(task, failure, rules.retryDefaults);
  if (change instanceof EngineError) return { kind: 'refused', error: change };
  const noted = reported('failed', failure, held.hiding);
  if (failure.variables === undefined) return ended(held, change, noted);
  try {
    const variables = variablesOf(held, failure, failure.variables);
    return ended(
      held,
      change,
      noted,
      toCall(task, { kind: 'setCallVariables', key: task.idempotencyKey, variables }),
    );
  } catch (error) {
    if (error instanceof EngineError) return { kind: 'refused', error };
    throw error;
  }
}

/** @throws EngineError if the task cannot take the variables of its failure */
function variablesOf({ task, rules }: Case, failure: Failed, json: Uint8Array): Context {
  if (!task.expectsAnswer) {
    const message = `No process waits for task ${task.id}, so its failure cannot set variables.`;
    throw new EngineError('SUTRA.EXTERNAL_TASK.NOT_A_CALL', message);
  }
  const rejection = rejectionOf(rules.models.get(task.deploymentId), task.channel, failure);
  if (rejection !== null) throw new EngineError(rejection.code, rejection.message);
  return decodeVariables(json);
}

function isReport(action: Ending | Repair): action is Report {
  const { kind } = action;
  return kind === 'completed' || kind === 'failed' || kind === 'bpmnError' || kind === 'callFailed';
}

function endWithOutcome(held: Case, outcome: Outcome): Decision {
  const { task, call, rules } = held;
  const rejection = rejectionOf(rules.models.get(task.deploymentId), task.channel, outcome);
  if (rejection !== null) {
    const { code, message } = rejection;
    return ended(held, terminal(task, code, message), { status: 'rejected', reasonCode: code });
  }
  const plan = planOf(held, outcome);
  if (!(plan instanceof EngineError)) return ended(held, 'done', reported('completed', outcome), plan);
  const isInvalid = plan.code === 'SUTRA.INBOUND.VALIDATION_FAILED';
  const isBad = isInvalid || plan.code.split('.')[1] === 'CODEC';
  if (!isBad || (task.terms.badResult !== 'terminal' && call.isStrict !== true))
    return { kind: 'invalid', error: plan };
  // A decoder's message may quote the body.
  const change = afterBadResult(task, isInvalid ? plan.message : plan.code);
  return ended(held, change, { reasonCode: plan.code, ...reported('failed', outcome) });
}

/** A cancelled step is terminal without an incident, and keeps its input for a replay. */
export function cancelAttempt(task: TaskRecord, nowMs: number): AttemptEnd {
  const held = { task, call: byNoWorker(task.id, { kind: 'lockLost' }), rules: { nowMs } };
  const message = task.lastError === null ? 'it was cancelled' : null;
  const error = 'it was cancelled while it ran, so its effect may or may not have happened';
  const change = { ...reopened(task), isTerminal: true, retries: 0, message };
  return ended(held, change, task.lockOwner === null ? null : { error, ...LOST });
}

function repair(held: Case, action: Repair): Decision {
  const { task, rules } = held;
  if ('keepsDoubt' in action && action.keepsDoubt && task.state === 'failed' && needsDecision(task))
    return { kind: 'refused', error: taskRefusal('IN_DOUBT', task.id) };
  if (action.kind === 'rearm') {
    const { retries, replay } = action;
    const error = replayRefusal(task) ?? versionRefusal(task, replay?.expectedChannel ?? task.channel);
    if (error !== null) return { kind: 'refused', error };
    const isHeard = replay !== undefined || task.terms.onTerminal === 'suspend';
    const plan = isHeard
      ? toCall(task, { kind: 'callResumed', key: task.idempotencyKey, channel: replay?.upgrade?.channel })
      : NO_TARGETS;
    return ended(held, { ...reopened(task), retries, delayMs: 0 }, null, plan);
  }
  if (action.kind === 'renew') return renew(held);
  const { id: taskId, channel, instanceId, state } = task;
  if (state === 'blocked') return { kind: 'refused', error: taskRefusal('BLOCKED', taskId) };
  if (action.kind === 'exhaust') {
    if (state === 'failed') return { kind: 'replayed', task: { taskId, channel, instanceId } };
    return ended(held, { ...terminal(task, TERMINAL, ''), isFailure: false, message: null }, null);
  }
  if (state === 'open' && (!action.isEngineHeld || task.lockOwner !== null))
    return {
      kind: 'refused',
      error: taskRefusal(action.isEngineHeld ? 'UNDER_WAY' : 'NOT_TERMINAL', taskId),
    };
  const rejection = rejectionOf(rules.models.get(task.deploymentId), task.channel, action.outcome);
  const plan =
    rejection === null ? planOf(held, action.outcome) : new EngineError(rejection.code, rejection.message);
  return plan instanceof EngineError ? { kind: 'invalid', error: plan } : ended(held, 'done', null, plan);
}

function renew(held: Case): Decision {
  const { task } = held;
  const message = `No process waits for task ${task.id}, so nothing can evaluate its input again.`;
  const error =
    replayRefusal(task) ??
    (task.expectsAnswer ? null : new EngineError('SUTRA.EXTERNAL_TASK.NOT_A_CALL', message));
  if (error !== null) return { kind: 'refused', error };
  return ended(held, 'done', null, toCall(task, { kind: 'callRenewed', key: task.idempotencyKey }));
}

function versionRefusal({ id, channel }: TaskRecord, expected: string): EngineError | null {
  if (expected === channel) return null;
  const message = `task ${id} is on ${quoteText(channel)}, not on ${quoteText(expected)}`;
  return new EngineError('SUTRA.REPLAY.VERSION_CHANGED', message, { attributes: { channel } });
}

/** Records the one report that the holder of a revoked lock may still make. Returns null for any other worker. */
function lateReport(
  { receipts }: KnownTask,
  call: TaskCall,
  report: Report,
  { models, nowMs }: EndRules,
): AttemptEnd | null {
  const [withdrawal, latest] = receipts;
  if (withdrawal?.status !== 'withdrawn' || latest?.generation === withdrawal.generation) return null;
  const { taskId: id, lockOwner, tokenHash: lockTokenHash, tenant, module } = withdrawal;
  if (call.lockToken === null) return null;
  if (lockOwner !== call.workerId || !isSameHash(sha256(call.lockToken), lockTokenHash)) return null;
  if (tenant === null || module === null) return null;
  const model = models.get(withdrawal.deploymentId ?? '');
  const rejection = rejectionOf(model, withdrawal.channel, report);
  const hiding = hidingOf(withdrawal, model);
  const attempt = attemptOf({ ...withdrawal, id, lockTokenHash, tenant, module }, call, nowMs, {
    error: report.kind === 'failed' ? storedText(shownText(report.message, hiding)) : null,
    ...(rejection === null
      ? reported('ignored', report, hiding)
      : { status: 'rejected', reasonCode: rejection.code }),
  });
  return {
    kind: 'end',
    call,
    task: undefined,
    next: null,
    attempt,
    plan: NO_TARGETS,
    facts: factsOf(attempt),
  };
}

/** The variables of a BPMN error or a failure are searched as if they were a result. */
function rejectionOf(
  model: PackageModel | undefined,
  channel: string,
  report: Report,
): (typeof REJECTIONS)[keyof typeof REJECTIONS] {
  const body = report.kind === 'bpmnError' || report.kind === 'failed' ? (report.variables ?? null) : null;
  const result = report.kind === 'completed' ? report.result : null;
  const output = body === null ? result : { contentType: 'application/json', body };
  return model === undefined || output === null ? null : REJECTIONS[findSecret(model, channel, output)];
}

/** Plans where the outcome goes, or returns its refusal. A failed instance keeps the outcome until its repair. */
function planOf({ task, call, rules }: Case, outcome: Outcome): CompletionPlan | EngineError {
  try {
    const plan = rules.planCompletion(task, outcome, rules.nowMs);
    if (!task.expectsAnswer) return plan;
    return { ...plan, targets: plan.targets.map((target) => keptIfFailed(target, call.isTokenless)) };
  } catch (error) {
    if (error instanceof EngineError) return error;
    throw error;
  }
}

function toCall(task: TaskRecord, stimulus: InstanceTarget['stimulus']): CompletionPlan {
  if (!task.expectsAnswer) return NO_TARGETS;
  const targets = [instanceTarget(task.instanceId, stimulus)];
  return { targets, isBroadcast: false, settlesOnly: false };
}

/** These fields of an attempt's row say how it ended. */
type AttemptOutcome = Pick<Attempt, 'status'> & Partial<Attempt>;

const LOST: AttemptOutcome = { status: 'lost' };

function reported(status: Attempt['status'], report: Report, hiding?: Hiding): AttemptOutcome {
  const bodyHash = reportHash(report);
  if (report.kind !== 'failed') return { status, bodyHash };
  const { code: errorCode } = report;
  const shown = errorCode && shownCode(errorCode, hiding);
  const outcome = report.outcome ?? 'unknown';
  return { status, bodyHash, errorCode, shownCode: shown === errorCode ? null : shown, outcome };
}

function ended(
  { task, call, rules, hiding }: Omit<Case, 'rules'> & { readonly rules: Pick<EndRules, 'nowMs'> },
  change: TaskChange | 'done',
  noted: AttemptOutcome | null,
  plan = NO_TARGETS,
): AttemptEnd {
  const { id: taskId, channel, instanceId, deploymentId, lockedAt } = task;
  const next = change === 'done' ? change : withHiding(withCallState(change, call.action), hiding, noted);
  const left =
    next === 'done'
      ? null
      : { error: next.message && (next.shownMessage ?? next.message), retries: next.retries };
  const isIgnored = call.isStrict === true && task.policy.isInterrupted === true;
  const stored =
    noted && isIgnored && noted.status !== 'rejected' ? { ...noted, status: 'ignored' as const } : noted;
  const attempt = stored === null ? null : attemptOf(task, call, rules.nowMs, { ...left, ...stored });
  const facts = { taskId, channel, instanceId, deploymentId, lockedAt, ...(attempt && factsOf(attempt)) };
  if (next === 'done') return { kind: 'end', call, task, next, attempt, plan, facts, hiding };
  const standing = {
    retries: next.retries,
    isTerminal: next.isTerminal,
    delayMs: next.delayMs ?? 0,
    ...(next.excess && { excess: next.excess }),
  };
  const suspends = next.incidentCode !== null && !next.isCaught && task.terms.onTerminal === 'suspend';
  const stimulus = plan.targets[0]?.stimulus;
  const variables = stimulus?.kind === 'setCallVariables' ? stimulus.variables : undefined;
  const finalPlan = suspends
    ? toCall(task, { kind: 'callSuspended', key: task.idempotencyKey, variables })
    : plan;
  return { kind: 'end', call, task, next, attempt, plan: finalPlan, facts: { ...facts, standing } };
}

type Locked = 'id' | 'generation' | 'tenant' | 'module' | 'channel' | 'instanceId' | 'lockOwner';

function attemptOf(
  task: Pick<TaskRecord, Locked | 'lockTokenHash'>,
  { completionId }: TaskCall,
  nowMs: number,
  noted: AttemptOutcome,
): Attempt {
  const { id: taskId, generation, tenant, module, channel, instanceId, lockOwner, lockTokenHash } = task;
  if (lockOwner === null || lockTokenHash === null) throw new InvariantError(`task ${taskId} has no lock`);
  return {
    taskId,
    generation,
    tenant,
    module,
    channel,
    instanceId,
    lockOwner,
    tokenHash: lockTokenHash,
    completionId,
    bodyHash: null,
    reasonCode: null,
    errorCode: null,
    outcome: null,
    error: null,
    retries: null,
    endedAt: new Date(nowMs),
    ...noted,
  };
}

/** Gives the incident and the attempt the last error as readers get it. A new message in the engine's own words is shown there. */
function withHiding(
  change: TaskChange,
  hiding: Hiding | undefined,
  noted: AttemptOutcome | null,
): TaskChange {
  if (hiding === undefined) return change;
  const { task, message, marks } = change;
  const isOwn = message !== null && noted?.status !== 'failed';
  return {
    ...change,
    ...(!isOwn && { shownMessage: withheldText(hiding.cause) }),
    // The task of an earlier release gets marks here, so that every query hides its error.
    marks: { ...marks, secrets: task.policy.secrets ?? hiddenWhole(hiding.cause) },
  };
}

/**
 * Decides a turn of a task that is under a contract, while the batch holds the task's row. See docs/reference/contracts.md.
 *
 * D1 Every attempt ends in at most one row of `task_attempt`, written in the commit that acts on it.
 * D2 Output is searched for secrets before it is hashed, validated or given to the instance.
 * D3 A task turns terminal and suspends its instance in one commit, and is re-armed and resumes it in one commit.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { DEFAULT_TERMS, type TaskTerms } from '../../../definitions/model/task-contract.ts';
import { findSecret } from '../../codec/contract-checks.ts';
import type { TaskReplay } from '../../ports/task-completion.ts';
import type { EndedStep } from '../../store/runs/steps.ts';
import type { Attempt, FailedTask, TaskBudget } from '../../store/tasks/attempts.ts';
import type { FoundReceipt, TaskForCompletion } from '../../store/tasks/settle.ts';
import {
  isSameHash,
  judgeAbsence,
  notTerminal,
  replayRefusal,
  taskRefusal,
} from '../../store/tasks/verdict.ts';
import { instanceTarget } from '../../turns/turn-answers.ts';
import type { Target, TaskCommand, TaskFacts, TaskSettlement, TurnAnswer } from '../../turns/turn.ts';
import {
  completionHash,
  judgeCompletion,
  judgeReporter,
  type CompletionPlan,
  type PlanCompletion,
} from '../completion.ts';
import type { LockedTasks } from '../read/task-settlements.ts';
import { afterFailure, afterLostLock, terminal, type RetryDefaults } from './failed-attempt.ts';
import { factsOf, replayAttempt, replayBlocked } from './receipts.ts';

export interface ContractRules {
  readonly planCompletion: PlanCompletion;
  readonly retryDefaults: RetryDefaults;
  readonly models: ReadonlyMap<string, PackageModel>;
}

/** A turn that is to be applied, and what its commit writes if it is. */
export interface ContractStep {
  readonly kind: 'step';
  readonly plan: CompletionPlan;
  /** The instance gets the outcome and the task goes, as for any completion. */
  readonly endsTask: boolean;
  readonly facts: TaskFacts;
  readonly attempt?: Attempt;
  readonly failed?: FailedTask;
  readonly command?: TaskCommand;
  /** Of the task of a run's step. */
  readonly ofRun?: Pick<EndedStep, 'attempts' | 'result'>;
}

/** `invalid`: the result is refused, and the worker keeps its lock to correct it. */
type Decision =
  | ContractStep
  | TurnAnswer
  | { readonly kind: 'invalid'; readonly task: TaskForCompletion; readonly error: EngineError };

interface Case extends ContractRules {
  readonly settles: TaskSettlement;
  readonly task: TaskForCompletion;
  readonly terms: TaskTerms;
  readonly budget: TaskBudget;
  readonly nowMs: number;
}

const NO_TURN: CompletionPlan = { targets: [], isBroadcast: false, settlesOnly: true };

const REJECTIONS = {
  found: {
    code: 'SUTRA.EXTERNAL_TASK.SECRET_OUTPUT',
    message: 'its output has a value in a field that is marked x-secret or writeOnly',
  },
  unchecked: {
    code: 'SUTRA.EXTERNAL_TASK.OUTPUT_UNCHECKED',
    message: 'its output could not be searched for secret fields in time',
  },
} as const;

type Rejection = (typeof REJECTIONS)[keyof typeof REJECTIONS];

export function decideUnderContract(
  settles: TaskSettlement,
  locked: LockedTasks,
  rules: ContractRules,
  nowMs: number,
): Decision {
  const { taskId, command } = settles;
  const task = locked.tasks.get(taskId);
  const verdict = task === undefined ? null : judgeReporter(task, settles);
  const replayed = replayAttempt(settles, locked.attempts.get(taskId) ?? [], verdict === 'HOLDS_LOCK');
  if (replayed !== null) return replayed;
  if (task === undefined || verdict === null) return decideGone(settles, locked, rules, nowMs);
  const budget = locked.budgets.get(taskId);
  if (budget === undefined) throw new InvariantError(`the budget of task ${taskId} was not read`);
  const held: Case = { settles, task, terms: task.terms ?? DEFAULT_TERMS, budget, nowMs, ...rules };
  if (command !== undefined) return decideCommand(held, command);
  if (verdict !== 'HOLDS_LOCK') return { kind: 'refused', error: taskRefusal(verdict, taskId) };
  return settles.report === undefined ? decideOutcome(held) : decideFailure(held, settles.report);
}

function decideOutcome(held: Case): Decision {
  const { settles, task, terms, budget } = held;
  const rejection = rejectionOf(held.models.get(task.deploymentId), task.channel, settles);
  if (rejection !== null) {
    const failed = terminal(budget, rejection.code, rejection.message);
    return failedStep(held, failed, { status: 'rejected', reasonCode: rejection.code });
  }
  const plan = planOf(held);
  const bodyHash = completionHash(settles);
  if (!(plan instanceof EngineError)) {
    const attempt = attemptOf(held, { status: 'completed', bodyHash });
    return { kind: 'step', plan, endsTask: true, facts: factsOf(attempt), attempt };
  }
  const isInvalid = plan.code === 'SUTRA.INBOUND.VALIDATION_FAILED';
  const isBad = isInvalid || plan.code.split('.')[1] === 'CODEC';
  if (!isBad || (terms.badResult === 'refuse' && settles.isStrict !== true))
    return { kind: 'invalid', task, error: plan };
  // A decoder's message may quote the body.
  const message = `its result was refused: ${isInvalid ? plan.message : plan.code}`;
  // The worker has done its work, so with `effect: once` the model must not go on as if it had not.
  const code =
    terms.effect === 'once' ? 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN' : 'SUTRA.EXTERNAL_TASK.TERMINAL';
  const failed = terminal(budget, code, message);
  return failedStep(held, failed, { status: 'failed', bodyHash, reasonCode: plan.code });
}

function decideFailure(held: Case, report: NonNullable<TaskSettlement['report']>): Decision {
  const failed = caught(() => afterFailure(held.terms, held.budget, report, held.retryDefaults));
  if (failed instanceof EngineError) return { kind: 'refused', error: failed };
  const bodyHash = completionHash(held.settles);
  return failedStep(held, failed, {
    status: 'failed',
    bodyHash,
    errorCode: report.code,
    outcome: report.outcome,
  });
}

function decideCommand(held: Case, command: TaskCommand): Decision {
  const { settles, task, terms, budget } = held;
  if (command.kind === 'settleLock') {
    if (task.lockOwner === null || task.isLockCurrent) return { kind: 'gone' };
    return failedStep(held, afterLostLock(terms, budget, held.retryDefaults), { status: 'lost' });
  }
  const facts = { taskId: task.id, channel: task.channel, instanceId: task.instanceId };
  if (command.kind === 'rearm') {
    const error = replayRefusal(task) ?? versionRefusal(task, command.replay);
    const plan = toCall(task, 'callResumed', command.replay?.upgrade?.channel);
    return error === null
      ? { kind: 'step', plan, endsTask: false, facts, command }
      : { kind: 'refused', error };
  }
  if (task.state === 'blocked') return { kind: 'refused', error: taskRefusal('BLOCKED', task.id) };
  if (task.state !== 'failed') return { kind: 'refused', error: notTerminal(task.id) };
  const rejection = rejectionOf(held.models.get(task.deploymentId), task.channel, settles);
  const plan = rejection === null ? planOf(held) : new EngineError(rejection.code, rejection.message);
  if (plan instanceof EngineError) return { kind: 'invalid', task, error: plan };
  return { kind: 'step', plan, endsTask: true, facts, command };
}

function versionRefusal(
  { id, channel }: TaskForCompletion,
  replay: TaskReplay | undefined,
): EngineError | null {
  if (replay === undefined || replay.expectedChannel === channel) return null;
  const message = `task ${id} is on ${quoteText(channel)}, not on ${quoteText(replay.expectedChannel)}`;
  return new EngineError('SUTRA.REPLAY.VERSION_CHANGED', message, { attributes: { channel } });
}

function decideGone(
  settles: TaskSettlement,
  locked: LockedTasks,
  rules: ContractRules,
  nowMs: number,
): Decision {
  const { taskId, command, lockToken } = settles;
  const receipts = locked.receipts.get(taskId) ?? [];
  const [latest] = receipts;
  const absent = {
    kind: 'refused',
    error: taskRefusal(judgeAbsence(latest?.outcome ?? null), taskId),
  } as const;
  if (command !== undefined) return command.kind === 'settleLock' ? { kind: 'gone' } : absent;
  if (latest === undefined) return absent;
  if (latest.isBlocked) return replayBlocked(settles, receipts);
  if (lockToken === null && settles.report === undefined) {
    const verdict = judgeCompletion(settles, undefined, false, receipts);
    if (verdict.kind === 'duplicate') return { ...verdict, instanceId: latest.instanceId, key: null };
    return verdict.kind === 'holds' ? absent : verdict;
  }
  const hasReported = locked.attempts.get(taskId)?.[0]?.generation === latest.generation;
  return (hasReported ? null : lateStep(settles, latest, rules, nowMs)) ?? absent;
}

/** The one report that the holder of a revoked lock may still make. Null: the worker is not that holder. */
function lateStep(
  settles: TaskSettlement,
  withdrawal: FoundReceipt,
  { models }: ContractRules,
  nowMs: number,
): ContractStep | null {
  const { taskId, workerId, lockToken, completionId, report } = settles;
  const { generation, channel, instanceId, revokedTokenHash, hasContract } = withdrawal;
  const model = models.get(withdrawal.deploymentId ?? '');
  if (lockToken === null || model === undefined || !(hasContract || settles.isStrict === true)) return null;
  const tokenHash = sha256(lockToken);
  if (withdrawal.lockOwner !== workerId || !isSameHash(tokenHash, revokedTokenHash)) return null;
  const rejection = rejectionOf(model, channel, settles);
  const attempt: Attempt = {
    taskId,
    generation,
    status: rejection === null ? 'ignored' : 'rejected',
    tenant: model.identity.tenant,
    module: model.identity.module,
    channel,
    instanceId,
    lockOwner: workerId,
    tokenHash,
    completionId,
    bodyHash: rejection === null ? completionHash(settles) : null,
    reasonCode: rejection?.code ?? null,
    errorCode: report?.code ?? null,
    outcome: report?.outcome ?? null,
    error: report?.message ?? null,
    retries: null,
    endedAt: new Date(nowMs),
  };
  return { kind: 'step', plan: NO_TURN, endsTask: false, facts: factsOf(attempt), attempt };
}

/** The variables of a BPMN error are searched as if they were a result. */
function rejectionOf(
  model: PackageModel | undefined,
  channel: string,
  { result, bpmnError }: TaskSettlement,
): Rejection | null {
  const body = bpmnError?.variables ?? null;
  const output = body === null ? result : { contentType: 'application/json', body };
  const found = model === undefined || output === null ? 'none' : findSecret(model, channel, output);
  return found === 'none' ? null : REJECTIONS[found];
}

/** Where the outcome goes, or why it cannot. A failed instance keeps it. */
function planOf({ planCompletion, task, settles, nowMs }: Case): CompletionPlan | EngineError {
  const plan = caught(() => planCompletion(task, settles, nowMs));
  return plan instanceof EngineError || !task.expectsAnswer
    ? plan
    : { ...plan, targets: plan.targets.map(kept) };
}

function kept(target: Target): Target {
  if (target.kind !== 'instance') return target;
  const { stimulus } = target;
  const isOutcome = stimulus.kind === 'message' || stimulus.kind === 'callError';
  return isOutcome ? { ...target, stimulus: { ...stimulus, isKept: true } } : target;
}

type Ending = Pick<Attempt, 'status'> & Partial<Attempt>;

function failedStep(held: Case, failed: FailedTask, ending: Ending): ContractStep {
  const attempt = attemptOf(held, { error: failed.message, retries: failed.retries, ...ending });
  const suspends = failed.isTerminal && !failed.isCaught && held.terms.onTerminal === 'suspend';
  const { retries, isTerminal, delayMs } = failed;
  const facts = { ...factsOf(attempt), standing: { retries, isTerminal, delayMs } };
  const plan = suspends ? toCall(held.task, 'callSuspended') : NO_TURN;
  return { kind: 'step', plan, endsTask: false, facts, attempt, failed };
}

function attemptOf({ task, settles, nowMs }: Case, ending: Ending): Attempt {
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
    completionId: settles.completionId,
    bodyHash: null,
    reasonCode: null,
    errorCode: null,
    outcome: null,
    error: null,
    retries: null,
    endedAt: new Date(nowMs),
    ...ending,
  };
}

function toCall(
  task: TaskForCompletion,
  kind: 'callSuspended' | 'callResumed',
  channel?: string,
): CompletionPlan {
  if (!task.expectsAnswer) return NO_TURN;
  const targets = [instanceTarget(task.instanceId, { kind, key: task.idempotencyKey, channel })];
  return { targets, isBroadcast: false, settlesOnly: false };
}

function caught<Result>(work: () => Result): Result | EngineError {
  try {
    return work();
  } catch (error) {
    if (error instanceof EngineError) return error;
    throw error;
  }
}

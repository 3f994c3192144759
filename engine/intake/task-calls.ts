/**
 * Passes reports and operators' actions on tasks to `endAttempt`, and commits its decisions in the cheapest way.
 *
 * C1 A decision that concerns only the task is one statement, which applies only if the row has not changed since it was judged.
 * C2 Every other call is a turn, which locks the row and decides again. So is a call whose statement did not apply.
 * C3 A refused call fails no other call.
 */
import { EngineError } from '../../base/engine-error.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { RowCache } from '../commit/read/row-cache.ts';
import {
  byNoWorker,
  type CurrentTasks,
  type MarkedTask,
  type HandedTask,
  type TaskAnswer,
  type TaskCall,
  type TaskCallPort,
  type TaskWithBody,
} from '../ports/task-completion.ts';
import type { TextHiding } from '../ports/text-hiding.ts';
import { endAttempts } from '../store/tasks/end-attempts.ts';
import { readTasks } from '../store/tasks/settle.ts';
import {
  endAttempt,
  firesWait,
  type AttemptEnd,
  type Decision,
  type EndRules,
} from '../tasks/end-attempt.ts';
import { knownTask, mayRepeat, withReceipts, type KnownTasks } from '../tasks/known-tasks.ts';
import { markNeededResults } from '../tasks/needed-results.ts';
import type { RetryDefaults } from '../tasks/next-attempt.ts';
import type { Log } from '../telemetry/observe.ts';
import { busyError } from '../turns/turn-answers.ts';
import type { SubmitTurn, TurnAnswer } from '../turns/turn.ts';
import { withCurrentInput, type CurrentInputDeps } from './current-input.ts';
import { isLateResult, recordLateResult } from './dropped-results.ts';
import { textHiding, type TextHidingDeployments } from './reported-texts.ts';

export interface TaskCallsOptions extends CurrentInputDeps {
  readonly deployments: CurrentInputDeps['deployments'] & TextHidingDeployments;
  readonly remembered: RowCache;
  readonly retryDefaults: RetryDefaults;
  readonly submit: SubmitTurn;
  readonly log: Log;
  /** Called after a timer was written that is due at once. */
  readonly timerDue: () => void;
  /** Called after a commit that may have added an event to the stream of the instance or run. */
  readonly changed: (instanceId: string) => void;
}

type Answers = Map<TaskCall, TurnAnswer>;

export class TaskCalls implements TaskCallPort {
  readonly secrets: TextHiding;
  readonly #options: TaskCallsOptions;

  constructor(options: TaskCallsOptions) {
    this.#options = options;
    this.secrets = textHiding(options.deployments);
  }

  markNeededResults(tasks: readonly MarkedTask[]): Promise<void> | null {
    return markNeededResults(this.#options.deployments, tasks);
  }

  withCurrentInput<Task extends TaskWithBody>(
    tasks: readonly Task[],
    maxBytes: number,
  ): Promise<CurrentTasks<Task>> | null {
    return withCurrentInput(this.#options, tasks, maxBytes);
  }

  handedOut(workerId: string, tasks: readonly HandedTask[]): void {
    this.#options.remembered.handedOut(workerId, tasks);
  }

  published(instanceId: string): void {
    this.#options.changed(instanceId);
  }

  call(call: TaskCall): Promise<TaskAnswer> {
    return this.#answer(call, mayNeedNoTurn(call) ? this.#withoutTurn([call]) : null, this.#shardOf(call));
  }

  /** The calls get one shard key, so they share commits and never contend for an instance that several of them reach. */
  callMany(calls: readonly TaskCall[]): Promise<readonly PromiseSettledResult<TaskAnswer>[]> {
    const answers = calls.every(mayNeedNoTurn) ? this.#withoutTurn(calls) : null;
    const shardKey = calls[0] === undefined ? '' : this.#shardOf(calls[0]);
    return Promise.allSettled(calls.map((call) => this.#answer(call, answers, shardKey)));
  }

  async settleLostLock(taskId: string): Promise<TaskAnswer | 'gone' | 'busy'> {
    const call = byNoWorker(taskId, { kind: 'lockLost' });
    const answer = (await this.#withoutTurn([call])).get(call) ?? (await this.#turn(call, taskId));
    return answer.kind === 'gone' || answer.kind === 'busy' ? answer.kind : this.#ended(call, answer);
  }

  /** Prefers the task's instance as the shard key. If its tasks went into two batches, each would keep finding it locked. */
  #shardOf({ taskId }: TaskCall): string {
    return this.#options.remembered.instanceOf(taskId) ?? taskId;
  }

  async #answer(call: TaskCall, answers: Promise<Answers> | null, shardKey: string): Promise<TaskAnswer> {
    const early = answers === null ? undefined : (await answers).get(call);
    const answer = early ?? (await this.#turn(call, shardKey));
    if (isLateResult(call, answer)) await recordLateResult(this.#options, call);
    return this.#ended(call, answer);
  }

  #ended({ taskId }: TaskCall, answer: TurnAnswer): TaskAnswer {
    const ended = taskAnswerOf(taskId, answer);
    this.#options.changed(ended.instanceId);
    return ended;
  }

  #turn(call: TaskCall, shardKey: string): Promise<TurnAnswer> {
    const settles = { kind: 'task', ...call } as const;
    return this.#options.submit({ shardKey, dedup: null, settles, targets: [], isBroadcast: false });
  }

  /** Answers the calls that concern only their task, and never rejects. Calls that are missing from the result need a turn. */
  async #withoutTurn(calls: readonly TaskCall[]): Promise<Answers> {
    const { remembered } = this.#options;
    const answers: Answers = new Map();
    // A remembered task is of no use here, because the record of its attempt needs the database's time.
    for (const { taskId } of calls) remembered.forgetTask(taskId);
    try {
      const { known, readMs } = await this.#read(calls);
      const rules = this.#rules(readMs, await this.#modelsOf(known, calls));
      const decisions = calls.map((call) => {
        const decision = endAttempt(knownTask(known, call.taskId), call, rules);
        if (decision.kind !== 'end' && decision.kind !== 'invalid') answers.set(call, decision);
        return decision.kind === 'end' ? { ...decision, call } : decision;
      });
      await this.#write(decisions, answers);
    } catch (error) {
      // Any other error is the database's refusal of a statement, perhaps for one call. Turns find out which.
      if (error instanceof EngineError)
        for (const call of calls) if (!answers.has(call)) answers.set(call, { kind: 'refused', error });
    }
    return answers;
  }

  async #read(calls: readonly TaskCall[]): Promise<{ known: KnownTasks; readMs: number }> {
    const { database } = this.#options;
    const rows = await readTasks(
      database,
      calls.map(({ taskId }) => taskId),
    );
    const known = await withReceipts(database, rows, calls, mayRepeat);
    return { known, readMs: rows[0]?.readMs ?? NaN };
  }

  /** Leaves out a deployment that this replica cannot read. */
  async #modelsOf(known: KnownTasks, calls: readonly TaskCall[]): Promise<EndRules['models']> {
    const models = new Map<string, PackageModel>();
    for (const { taskId } of calls) {
      const { task, receipts } = knownTask(known, taskId);
      const id = task?.deploymentId ?? receipts[0]?.deploymentId ?? null;
      const model = id === null ? null : await this.#options.deployments.lazyModel(id);
      if (model !== null) models.set(model.deploymentId, model);
    }
    return models;
  }

  async #write(decisions: readonly Decision[], answers: Answers): Promise<void> {
    const ends = decisions.filter(concernsOnlyTask);
    if (ends.length === 0) return;
    const written = await endAttempts(this.#options.database, ends);
    if (ends.some(firesWait)) this.#options.timerDue();
    for (const { call, facts } of ends)
      if (written.has(call.taskId)) answers.set(call, { kind: 'applied', instances: [], task: facts });
  }

  #rules(nowMs: number, models: EndRules['models']): EndRules {
    return {
      nowMs,
      retryDefaults: this.#options.retryDefaults,
      planCompletion: noOutcome,
      models,
    };
  }
}

function noOutcome(): never {
  throw new InvariantError('an outcome was decided without a turn');
}

function mayNeedNoTurn({ action }: TaskCall): boolean {
  if (action.kind === 'rearm') return action.replay === undefined;
  if (action.kind === 'failed') return action.variables === undefined;
  return action.kind === 'unlocked' || action.kind === 'exhaust';
}

/** A job that runs out of attempts or is reopened also changes its run, so it needs a turn. */
function concernsOnlyTask(decision: Decision): decision is AttemptEnd {
  if (decision.kind !== 'end' || decision.next === 'done' || decision.next === null) return false;
  const { task, isTerminal } = decision.next;
  if (task.terms.isStep === true && (isTerminal || task.state === 'failed')) return false;
  return decision.plan.settlesOnly;
}

/** @throws EngineError of a call that was refused, or whose rows stayed locked */
function taskAnswerOf(taskId: string, answer: TurnAnswer): TaskAnswer {
  if (answer.kind === 'refused') throw answer.error;
  if (answer.kind === 'busy') throw busyError(taskId);
  if (!('task' in answer) || answer.task === null)
    throw new InvariantError(`the end of task ${taskId} was answered ${answer.kind} without its task`);
  return { outcome: answer.kind === 'duplicate' ? 'DUPLICATE' : 'ACCEPTED', ...answer.task };
}

/**
 * The turns of a batch between their locks and their answers: does what a turn settles hold, what must
 * be applied, and what became of it.
 *
 * G1 Every turn has exactly one answer.
 * G2 A row is settled only for a turn that was applied, or whose message was recorded before; a refused
 *    completion leaves its task where it is.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { InboxKey, InboxRow } from '../store/instances/inbox.ts';
import type { Receipt, TaskForCompletion } from '../store/tasks/settle.ts';
import { taskRefusal } from '../store/tasks/verdict.ts';
import type { InstanceWork } from '../turns/instance-work.ts';
import {
  isResult,
  type InstanceAfterTurn,
  type Settlement,
  type TaskFacts,
  type TaskSettlement,
  type TurnAnswer,
  type TurnRequest,
} from '../turns/turn.ts';
import type { Applied } from './apply/apply.ts';
import { migrationTargetOf } from './apply/migration-target.ts';
import type { ReadyTurn } from './apply/ready-turn.ts';
import {
  completionHash,
  judgeCompletion,
  rejectedCompletion,
  type CompletionPlan,
  type PlanCompletion,
} from './completion.ts';
import { decideUnderContract, type ContractRules, type ContractStep } from './contracts/decide.ts';
import { timerText, type LockedSettlements } from './read/read.ts';
import { isUnderContract } from './read/task-settlements.ts';
import { holdsTrigger, isTrigger, TriggerOutcomes, triggerText } from './read/trigger-settlements.ts';
import { replayEntry, taskEntry } from './task-entry.ts';
import type { SettledRows } from './write/write.ts';

/** Refusals of a timer that say that its row has no meaning any more. */
const waitGoneCodes: ReadonlySet<string> = new Set([
  'SUTRA.CORE.WAIT_GONE',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.INBOUND.NOT_CORRELATED',
]);

/** Sorts the turns by whether their settlement holds, and turns results into answers and settled rows. */
export class Triage {
  readonly #turns: readonly TurnRequest[];
  readonly #locked: LockedSettlements;
  readonly #planCompletionOf: PlanCompletion;
  readonly #rules: ContractRules;
  /** By turn: those that follow the rules of contracts. */
  readonly #steps = new Map<number, ContractStep>();
  readonly #answers = new Map<number, TurnAnswer>();
  readonly #rejected: string[] = [];
  /** Tasks already taken by an earlier turn of this batch: one completion each. */
  readonly #takenTasks = new Set<string>();
  /** Instances that an earlier turn of this batch may migrate: a task of theirs was read as that of the old model. */
  readonly #migrated = new Set<string>();
  /** As for tasks: a dead letter is replayed once, and a buffered message tried once. */
  readonly #takenMessages = new Set<string>();
  #nowMs = 0;

  constructor(turns: readonly TurnRequest[], locked: LockedSettlements, rules: ContractRules) {
    this.#turns = turns;
    this.#locked = locked;
    this.#planCompletionOf = rules.planCompletion;
    this.#rules = rules;
  }

  #dedupOf(turn: TurnRequest): ReadyTurn['dedup'] {
    if (turn.settles?.kind !== 'task') return turn.dedup;
    const task = this.#locked.tasks.get(turn.settles.taskId);
    // What is no result is not recorded as one: a later attempt has a key of its own.
    if (task === undefined || !isResult(turn.settles)) return null;
    // A step's result is no message, and its key is unique only within its run.
    if (task.terms?.isStep === true) return null;
    return { tenant: task.tenant, module: task.module, channel: task.channel, dedupKey: task.idempotencyKey };
  }

  ready(nowMs: number): ReadyTurn[] {
    this.#nowMs = nowMs;
    const ready: ReadyTurn[] = [];
    this.#turns.forEach((turn, index) => {
      const prepared = this.#prepare(turn, index, nowMs);
      if (prepared !== null) ready.push(prepared);
    });
    return ready;
  }

  #prepare(turn: TurnRequest, index: number, nowMs: number): ReadyTurn | null {
    const { settles } = turn;
    const [target] = turn.targets;
    if (target?.kind === 'instance' && migrationTargetOf(target) !== null)
      this.#migrated.add(target.instanceId);
    if (settles?.kind === 'task') {
      return isUnderContract(settles, this.#locked)
        ? this.#prepareUnderContract(turn, settles, index)
        : this.#prepareCompletion(turn, settles, index, nowMs);
    }
    const plain: ReadyTurn = {
      index,
      targets: turn.targets,
      isBroadcast: turn.isBroadcast,
      dedup: turn.dedup,
      settlesOnly: false,
      // A stored message is no delivery of a call: what it answers is withdrawn as for any other.
      settlesDelivery: settles !== null && !isStoredMessage(settles),
      partId: settles?.kind === 'timer' ? (this.#locked.timers.get(timerText(settles)) ?? null) : null,
      cause: turn.cause ?? null,
      isDry: turn.isDry === true,
      buffer: turn.buffer ?? null,
    };
    if (settles === null) return plain;
    const { key, holds } = this.#rowOf(settles);
    const isTaken = isStoredMessage(settles) && this.#takenMessages.has(key);
    if (holds && !isTaken) {
      if (isStoredMessage(settles)) this.#takenMessages.add(key);
      return plain;
    }
    this.#answers.set(index, {
      kind: isTaken || this.#locked.lockedElsewhere.has(key) ? 'busy' : 'gone',
    });
    return null;
  }

  /** How the row that a turn settles is named among those that are locked, and whether it is one of them. */
  #rowOf(settles: Exclude<Settlement, TaskSettlement>): { readonly key: string; readonly holds: boolean } {
    if (isTrigger(settles)) return { key: triggerText(settles), holds: holdsTrigger(settles, this.#locked) };
    if (settles.kind === 'outbox') return { key: settles.id, holds: this.#locked.outboxIds.has(settles.id) };
    if (settles.kind === 'deadLetter') {
      return { key: settles.id, holds: this.#locked.deadLetterIds.has(settles.id) };
    }
    if (settles.kind === 'buffered') {
      return { key: settles.id, holds: this.#locked.buffered.get(settles.id) === settles.receiverCount };
    }
    const key = timerText(settles);
    return { key, holds: this.#locked.timers.has(key) };
  }

  #prepareCompletion(
    turn: TurnRequest,
    settles: TaskSettlement,
    index: number,
    nowMs: number,
  ): ReadyTurn | null {
    const verdict = judgeCompletion(
      settles,
      this.#locked.tasks.get(settles.taskId),
      this.#locked.lockedElsewhere.has(settles.taskId),
      this.#locked.receipts.get(settles.taskId) ?? [],
    );
    if (verdict.kind === 'busy') this.#answers.set(index, { kind: 'busy' });
    else if (verdict.kind === 'refused') this.#answers.set(index, verdict);
    else if (verdict.kind === 'replayed') this.#answers.set(index, verdict);
    else if (verdict.kind === 'duplicate') {
      this.#answers.set(index, {
        kind: 'duplicate',
        instanceId: verdict.task.instanceId,
        key: null,
        task: verdict.task,
      });
    } else if (this.#takenTasks.has(settles.taskId) || this.#migrated.has(verdict.task.instanceId)) {
      // The first completion of this batch decides; this one is judged by its receipt afterwards, or by the new model.
      this.#answers.set(index, { kind: 'busy' });
    } else {
      return this.#planCompletion(turn, settles, verdict.task, index, nowMs);
    }
    return null;
  }

  #planCompletion(
    turn: TurnRequest,
    settles: TaskSettlement,
    task: TaskForCompletion,
    index: number,
    nowMs: number,
  ): ReadyTurn | null {
    this.#takenTasks.add(task.id);
    try {
      const plan = this.#planCompletionOf(task, settles, nowMs);
      return readyOf(index, plan, this.#dedupOf(turn), taskEntry(task, settles));
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      this.#answers.set(index, this.#reject(settles, task, error));
      return null;
    }
  }

  #prepareUnderContract(turn: TurnRequest, settles: TaskSettlement, index: number): ReadyTurn | null {
    const { taskId } = settles;
    const task = this.#locked.tasks.get(taskId);
    const isBusy =
      this.#locked.lockedElsewhere.has(taskId) ||
      this.#takenTasks.has(taskId) ||
      this.#migrated.has(task?.instanceId ?? '');
    const decision = isBusy ? BUSY : decideUnderContract(settles, this.#locked, this.#rules, this.#nowMs);
    if (decision.kind === 'invalid') {
      this.#answers.set(index, this.#reject(settles, decision.task, decision.error));
    } else if (decision.kind !== 'step') {
      this.#answers.set(index, decision);
    } else {
      this.#takenTasks.add(taskId);
      const isOfRun = task?.terms?.isStep === true;
      this.#steps.set(
        index,
        isOfRun ? { ofRun: { attempts: task.generation, result: settles.result }, ...decision } : decision,
      );
      return task !== undefined && decision.endsTask
        ? readyOf(index, decision.plan, this.#dedupOf(turn), taskEntry(task, settles))
        : readyOf(index, decision.plan, null, replayEntry(task, settles));
    }
    return null;
  }

  #reject(settles: TaskSettlement, task: TaskForCompletion, error: EngineError): TurnAnswer {
    this.#rejected.push(task.id);
    return { kind: 'refused', error: rejectedCompletion(settles, error) };
  }

  settle(
    applied: Applied,
    models: ReadonlyMap<string, PackageModel>,
  ): { answers: TurnAnswer[]; settled: SettledRows; rejectedTaskIds: string[] } {
    const taskIds: string[] = [];
    const receipts: Receipt[] = [];
    const steps: ContractStep[] = [];
    const timers: { instanceId: string; waitId: number }[] = [];
    const outboxIds: string[] = [];
    const deadLetterIds: string[] = [];
    const triggers = new TriggerOutcomes(this.#locked, this.#nowMs, models);
    const inbox: InboxRow[] = applied.buffer === null ? [] : [...applied.buffer.inbox];
    const answers = this.#turns.map((turn, index): TurnAnswer => {
      const early = this.#answers.get(index);
      if (early !== undefined) return early;
      const { settles } = turn;
      const task = settles?.kind === 'task' ? this.#locked.tasks.get(settles.taskId) : undefined;
      const step = this.#steps.get(index);
      const facts = task === undefined ? (step?.facts ?? null) : factsOf(task, step?.facts);
      const result = applied.answers.get(index);
      if (result === undefined || result.kind === 'busy') return { kind: 'busy' };
      if (result.kind === 'previewed') return result;
      if (result.kind === 'refused') {
        if (step !== undefined && isOvertaken(task, applied)) return BUSY;
        if (settles !== null && isTrigger(settles)) triggers.refuse(settles, result.error);
        return this.#refusedAnswer(turn, result.error, applied, timers);
      }
      if (step !== undefined) steps.push(step);
      if (step?.endsTask === false) return { kind: 'applied', instances: [], task: facts };
      if (settles !== null && isTrigger(settles)) triggers.settle(settles);
      if (settles?.kind === 'timer') timers.push(settles);
      if (settles?.kind === 'outbox') outboxIds.push(settles.id);
      if (settles?.kind === 'deadLetter') deadLetterIds.push(settles.id);
      if (settles?.kind === 'task' && task !== undefined) {
        taskIds.push(task.id);
        receipts.push(receiptOf(settles, task, result.kind === 'applied' ? 'completed' : 'ignored'));
      }
      if (result.kind === 'buffered') return result;
      const dedup = this.#dedupOf(turn);
      if (result.kind === 'duplicate')
        return { kind: 'duplicate', instanceId: result.instanceId, key: dedup, task: facts };
      const recordedFor = result.instanceIds[0] ?? task?.instanceId;
      if (dedup !== null && recordedFor !== undefined) inbox.push(inboxRowOf(dedup, recordedFor));
      return { kind: 'applied', instances: instancesOf(result.instanceIds, applied), task: facts };
    });
    return {
      answers,
      settled: { taskIds, receipts, steps, timers, outboxIds, deadLetterIds, triggers, inbox },
      rejectedTaskIds: this.#rejected,
    };
  }

  #refusedAnswer(
    turn: TurnRequest,
    error: EngineError,
    applied: Applied,
    timers: { instanceId: string; waitId: number }[],
  ): TurnAnswer {
    const isWaitGone = waitGoneCodes.has(error.code);
    const settles = turn.settles?.kind === 'task' ? turn.settles : null;
    const task = settles === null ? undefined : this.#locked.tasks.get(settles.taskId);
    if (settles !== null && task !== undefined) {
      const withdrawnKeys = applied.works.get(task.instanceId)?.withdrawnKeys ?? [];
      // A turn before it in this batch has ended its wait, and takes the task along.
      return isWaitGone && withdrawnKeys.includes(task.idempotencyKey)
        ? { kind: 'refused', error: taskRefusal('WITHDRAWN', task.id) }
        : this.#reject(settles, task, error);
    }
    if (turn.settles?.kind === 'timer' && isWaitGone) {
      // Its wait is gone: the row has no meaning any more.
      timers.push(turn.settles);
      return { kind: 'gone' };
    }
    return { kind: 'refused', error };
  }
}

const BUSY = { kind: 'busy' } as const;

function readyOf(
  index: number,
  { targets, isBroadcast, settlesOnly }: CompletionPlan,
  dedup: ReadyTurn['dedup'],
  cause: ReadyTurn['cause'],
): ReadyTurn {
  return {
    index,
    targets,
    isBroadcast,
    dedup,
    settlesOnly,
    settlesDelivery: true,
    partId: null,
    cause,
    isDry: false,
    buffer: null,
  };
}

/** An earlier turn of the batch has withdrawn or blocked the task. Its report is judged again after that commit. */
function isOvertaken(task: TaskForCompletion | undefined, { works }: Applied): boolean {
  const work = task && works.get(task.instanceId);
  if (task === undefined || work === undefined) return false;
  return work.block !== null || work.withdrawnKeys.includes(task.idempotencyKey);
}

function isStoredMessage({ kind }: Settlement): boolean {
  return kind === 'deadLetter' || kind === 'buffered';
}

function inboxRowOf({ tenant, module, channel, dedupKey }: InboxKey, instanceId: string): InboxRow {
  return { tenant, module, channel, dedupKey, instanceId };
}

function instancesOf(ids: readonly string[], applied: Applied): InstanceAfterTurn[] {
  return ids
    .map((id) => applied.works.get(id))
    .filter((work) => work !== undefined)
    .map(afterTurn);
}

function factsOf(
  { id, channel, instanceId, deploymentId }: TaskForCompletion,
  ofStep?: TaskFacts,
): TaskFacts {
  return ofStep === undefined
    ? { taskId: id, channel, instanceId, deploymentId }
    : { deploymentId, ...ofStep };
}

function receiptOf(
  settles: TaskSettlement,
  task: TaskForCompletion,
  outcome: 'completed' | 'ignored',
): Receipt {
  return {
    taskId: task.id,
    generation: task.generation,
    completionId: settles.completionId,
    outcome,
    lockOwner: task.lockOwner,
    bodyHash: completionHash(settles),
    channel: task.channel,
    instanceId: task.instanceId,
  };
}

/** What the commit made of an instance. */
export function afterTurn(work: InstanceWork): InstanceAfterTurn {
  const status = work.snapshot?.status ?? 'running';
  const failure = status === 'failed' ? (work.snapshot?.failure ?? null) : null;
  return {
    instanceId: work.origin.id,
    status,
    failure: failure === null ? null : { code: failure.code, message: failure.message },
    reply: work.reply,
    isNew: work.isNew,
  };
}

/**
 * Decides which turns of a batch can be applied once their rows are locked, and afterwards works out
 * the answer of each.
 *
 * - Every turn has exactly one answer.
 * - A row is settled only for a turn that was applied, or whose message was recorded before; a refused
 *   completion leaves its task where it is.
 */
import type { EngineError } from '../../base/engine-error.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import { isHold } from '../deployments/hold/holds.ts';
import { outcomeOf } from '../ports/task-completion.ts';
import { rekeyedNote } from '../store/buffer/messages.ts';
import type { InboxKey, InboxRow } from '../store/instances/inbox.ts';
import { siblingNotes } from '../store/instances/start-keys.ts';
import { submissionNote } from '../store/instances/submissions.ts';
import { itemText, type SettledItem } from '../store/operations/items.ts';
import type { Receipt } from '../store/tasks/receipts.ts';
import type { TaskRecord } from '../store/tasks/settle.ts';
import { endAttempt, type AttemptEnd, type EndRules } from '../tasks/end-attempt.ts';
import { knownTask } from '../tasks/known-tasks.ts';
import { reportHash } from '../tasks/receipts.ts';
import { rejectedOutcome } from '../tasks/refusals.ts';
import { storedDigestOf } from '../turns/content-digest.ts';
import type { InstanceWork } from '../turns/instance-work.ts';
import { isRequest, requestNoteOf } from '../turns/request-note.ts';
import {
  settledItem,
  type InstanceAfterTurn,
  type SentSettlement,
  type Settlement,
  type TaskSettlement,
  type TurnAnswer,
  type TurnRequest,
} from '../turns/turn.ts';
import type { Applied } from './apply/apply.ts';
import { migrationTargetOf } from './apply/migration-target.ts';
import type { ReadyTurn } from './apply/ready-turn.ts';
import { timerText, type LockedSettlements } from './read/read.ts';
import { holdsTrigger, isTrigger, TriggerOutcomes, triggerText } from './read/trigger-settlements.ts';
import { taskEntry } from './task-entry.ts';
import type { SettledRows } from './write/write.ts';

/** With these refusals, a timer's wait has gone and its row is obsolete. */
const waitGoneCodes: ReadonlySet<string> = new Set([
  'SUTRA.CORE.WAIT_GONE',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.INBOUND.NOT_CORRELATED',
]);

/** Sorts the turns by whether their settlement holds, and turns results into answers and settled rows. */
export class Triage {
  readonly #turns: readonly TurnRequest[];
  readonly #locked: LockedSettlements;
  readonly #rules: EndRules;
  readonly #unreadable: ReadonlyMap<string, EngineError>;
  /** This maps a turn's index to the end of its task's attempt, which is written if the turn is applied. */
  readonly #ends = new Map<number, AttemptEnd>();
  readonly #answers = new Map<number, TurnAnswer>();
  readonly #rejected: string[] = [];
  /** Earlier turns of this batch have taken these tasks. A batch decides only one call for each task. */
  readonly #takenTasks = new Set<string>();
  /** An earlier turn of this batch may migrate these instances, whose tasks were read under the old model. */
  readonly #migrated = new Set<string>();
  /** Earlier turns of this batch have taken these stored messages, each of which may be taken only once. */
  readonly #takenMessages = new Set<string>();

  /** @param unreadable the refusals of the deployments that do not compile */
  constructor(
    turns: readonly TurnRequest[],
    locked: LockedSettlements,
    rules: EndRules,
    unreadable: ReadonlyMap<string, EngineError>,
  ) {
    this.#unreadable = unreadable;
    this.#turns = turns;
    this.#locked = locked;
    this.#rules = rules;
  }

  #dedupOf(turn: TurnRequest): ReadyTurn['dedup'] {
    if (turn.settles?.kind !== 'task') return turn.dedup;
    const task = this.#locked.tasks.get(turn.settles.taskId);
    // Only a result is recorded in the inbox. After any other outcome, a later attempt has a key of its own.
    if (task === undefined || outcomeOf(turn.settles)?.kind !== 'completed') return null;
    // A job's result is no message, and its key is unique only within its run.
    if (task.terms.isStep === true) return null;
    // A message with the key that the worker has seen is a repeat of the result.
    const dedupKey = publicKeyOf(task.idempotencyKey);
    return { tenant: task.tenant, module: task.module, channel: task.channel, dedupKey };
  }

  ready(): ReadyTurn[] {
    const ready: ReadyTurn[] = [];
    this.#turns.forEach((turn, index) => {
      const prepared = this.#prepare(turn, index);
      if (prepared !== null) ready.push(prepared);
    });
    return ready;
  }

  #prepare(turn: TurnRequest, index: number): ReadyTurn | null {
    const { settles } = turn;
    const [target] = turn.targets;
    if (target?.kind === 'instance' && migrationTargetOf(target) !== null)
      this.#migrated.add(target.instanceId);
    if (settles?.kind === 'task') return this.#prepareTask(turn, settles, index);
    const plain: ReadyTurn = {
      index,
      targets: turn.targets,
      isBroadcast: turn.isBroadcast,
      dedup: turn.dedup,
      content: turn.content,
      settlesOnly: false,
      // A stored message is not a call's own delivery, so the request that it answers must still be withdrawn.
      settlesDelivery: settles !== null && !isStoredMessage(settles),
      partId:
        settles?.kind === 'timer' ? (this.#locked.timers.get(timerText(settles))?.partId ?? null) : null,
      cause: turn.cause ?? null,
      isDry: turn.isDry === true,
      buffer: turn.buffer ?? null,
      mail: settles?.kind === 'sent' ? turn.mail && { ...turn.mail, atMs: settles.sentAtMs } : turn.mail,
      sequence: turn.sequence,
    };
    if (settles === null) return plain;
    const { key, holds } = this.#rowOf(settles);
    const isTaken = isStoredMessage(settles) && this.#takenMessages.has(key);
    const mustWait = isTaken || (holds && settles.kind === 'sent' && this.#overtakes(settles));
    if (holds && !mustWait) {
      if (isStoredMessage(settles)) this.#takenMessages.add(key);
      return plain;
    }
    this.#answers.set(index, {
      kind: mustWait || this.#locked.lockedElsewhere.has(key) ? 'busy' : 'gone',
    });
    return null;
  }

  #overtakes({ aheadIds }: SentSettlement): boolean {
    const { sentIds, lockedElsewhere } = this.#locked;
    return aheadIds.some(
      (id) => lockedElsewhere.has(id) || (sentIds.has(id) && !this.#takenMessages.has(id)),
    );
  }

  /** Returns the key of the row that a turn settles, and whether this batch has locked that row. */
  #rowOf(settles: Exclude<Settlement, TaskSettlement>): { readonly key: string; readonly holds: boolean } {
    if (isTrigger(settles)) return { key: triggerText(settles), holds: holdsTrigger(settles, this.#locked) };
    if (settles.kind === 'outbox') return { key: settles.id, holds: this.#locked.outboxIds.has(settles.id) };
    if (settles.kind === 'sent') return { key: settles.id, holds: this.#locked.sentIds.has(settles.id) };
    if (settles.kind === 'waiting')
      return { key: settles.id, holds: this.#locked.waitingIds.has(settles.id) };
    if (settles.kind === 'item')
      return { key: itemText(settles), holds: this.#locked.items.has(itemText(settles)) };
    if (settles.kind === 'deadLetter') {
      return { key: settles.id, holds: this.#locked.deadLetterIds.has(settles.id) };
    }
    if (settles.kind === 'buffered') {
      const row = this.#locked.buffered.get(settles.id);
      const holds = row?.receiverCount === settles.receiverCount && row.ownerId === settles.ownerId;
      return { key: settles.id, holds };
    }
    const key = timerText(settles);
    return { key, holds: this.#locked.timers.has(key) };
  }

  #prepareTask(turn: TurnRequest, call: TaskSettlement, index: number): ReadyTurn | null {
    const { taskId } = call;
    const known = knownTask(this.#locked, taskId);
    // The first call of this batch decides. A later one is judged afterwards by its receipt, or by the new model.
    const isBusy =
      this.#locked.lockedElsewhere.has(taskId) ||
      this.#takenTasks.has(taskId) ||
      this.#migrated.has(known.task?.instanceId ?? '');
    const decision = isBusy ? BUSY : endAttempt(known, call, this.#rules);
    // Without the model a report can be neither checked nor searched for secrets.
    const hold = this.#unreadable.get((known.task ?? known.receipts[0])?.deploymentId ?? '');
    const isJudged = decision.kind === 'end' || decision.kind === 'invalid';
    if (hold !== undefined && isJudged && call.action.kind !== 'lockLost') {
      this.#answers.set(index, this.#reject(call, hold));
      return null;
    }
    if (decision.kind !== 'end') {
      this.#answers.set(index, decision.kind === 'invalid' ? this.#reject(call, decision.error) : decision);
      return null;
    }
    this.#takenTasks.add(taskId);
    this.#ends.set(index, decision);
    const { targets, isBroadcast, settlesOnly } = decision.plan;
    return {
      index,
      targets,
      isBroadcast,
      dedup: decision.next === 'done' ? this.#dedupOf(turn) : null,
      settlesOnly,
      settlesDelivery: true,
      partId: null,
      cause: taskEntry(decision),
      isDry: false,
      buffer: null,
    };
  }

  #reject(call: TaskSettlement, cause: EngineError): TurnAnswer {
    this.#rejected.push(call.taskId);
    if (isHold(cause)) return { kind: 'refused', error: cause };
    return {
      kind: 'refused',
      error: rejectedOutcome(call.taskId, (outcomeOf(call) ?? call.action).kind, cause),
    };
  }

  settle(applied: Applied): { answers: TurnAnswer[]; settled: SettledRows; rejectedTaskIds: string[] } {
    const taskIds: string[] = [];
    const receipts: Receipt[] = [];
    const ends: AttemptEnd[] = [];
    const timers: { instanceId: string; waitId: number }[] = [];
    const outboxIds: string[] = [];
    const deadLetterIds: string[] = [];
    const stored: Record<'sent' | 'waiting', string[]> = { sent: [], waiting: [] };
    const items: SettledItem[] = [];
    const triggers = new TriggerOutcomes(this.#locked, this.#rules.nowMs, this.#rules.models);
    const inbox: InboxRow[] = applied.buffer === null ? [] : [...applied.buffer.inbox];
    const answers = this.#turns.map((turn, index): TurnAnswer => {
      const early = this.#answers.get(index);
      if (early !== undefined) return early;
      const { settles } = turn;
      const end = this.#ends.get(index);
      const [task, facts] = [end?.task, end?.facts ?? null];
      const result = applied.answers.get(index);
      if (result === undefined || result.kind === 'busy') return { kind: 'busy' };
      if (result.kind === 'previewed') return result;
      if (result.kind === 'refused') {
        if (settles?.kind === 'task')
          return isOvertaken(task, applied) ? BUSY : this.#reject(settles, result.error);
        if (settles !== null && isTrigger(settles)) triggers.refuse(settles, result.error);
        if (settles?.kind !== 'timer' || !waitGoneCodes.has(result.error.code)) return result;
        timers.push(settles);
        return { kind: 'gone' };
      }
      if (end !== undefined) ends.push(end);
      if (end !== undefined && end.next !== 'done') return { kind: 'applied', instances: [], task: facts };
      if (settles !== null && isTrigger(settles)) triggers.settle(settles);
      if (settles?.kind === 'timer') timers.push(settles);
      if (settles?.kind === 'outbox') outboxIds.push(settles.id);
      if (settles?.kind === 'deadLetter') deadLetterIds.push(settles.id);
      if (settles?.kind === 'sent' || settles?.kind === 'waiting') stored[settles.kind].push(settles.id);
      if (settles?.kind === 'task' && task !== undefined) {
        taskIds.push(task.id);
        receipts.push(receiptOf(settles, task, result.kind === 'applied' ? 'completed' : 'ignored'));
      }
      if (result.kind === 'buffered') return result;
      const dedup = this.#dedupOf(turn);
      if (result.kind === 'duplicate') return { ...result, key: dedup, task: facts };
      const recordedFor = result.instanceIds[0] ?? task?.instanceId;
      if (dedup !== null && recordedFor !== undefined) {
        recordKey(inbox, dedup, turn, recordedFor);
        if (turn.isBroadcast)
          inbox.push(...siblingNotes(recordedFor, startedBeside(result.instanceIds, applied)));
      }
      const instances = instancesOf(result.instanceIds, applied);
      if (settles?.kind === 'item') items.push(...instances.map((after) => settledItem(settles, after)));
      const { callId } = result;
      return { kind: 'applied', instances, task: facts, ...(callId !== undefined && { callId }) };
    });
    return {
      answers,
      settled: { taskIds, receipts, ends, timers, outboxIds, deadLetterIds, stored, items, triggers, inbox },
      rejectedTaskIds: this.#rejected,
    };
  }
}

const BUSY = { kind: 'busy' } as const;

/** An earlier turn of the batch has withdrawn, interrupted or blocked the task. Its report is judged again after that commit. */
function isOvertaken(task: TaskRecord | undefined, { works }: Applied): boolean {
  const work = task && works.get(task.instanceId);
  if (task === undefined || work === undefined) return false;
  if (work.interruptedKeys?.has(task.idempotencyKey) === true) return true;
  return work.block !== null || work.withdrawnKeys.includes(task.idempotencyKey);
}

function isStoredMessage({ kind }: Settlement): boolean {
  return kind === 'deadLetter' || kind === 'buffered' || kind === 'sent' || kind === 'waiting';
}

function recordKey(inbox: InboxRow[], key: InboxKey, turn: TurnRequest, instanceId: string): void {
  inbox.push(inboxRowOf(key, instanceId, storedDigestOf(turn.content)));
  const note = isRequest(turn) ? requestNoteOf(turn.dedup) : submissionNote(turn);
  if (note !== null) inbox.push(inboxRowOf(note, instanceId));
  const stored = turn.settles?.kind === 'buffered' ? turn.buffer?.message : undefined;
  if (stored?.dedupKey && stored.dedupKey !== key.dedupKey)
    inbox.push(inboxRowOf(rekeyedNote(stored), instanceId));
}

function startedBeside([, ...otherIds]: readonly string[], { works }: Applied): string[] {
  return otherIds.filter((id) => works.get(id)?.isNew === true);
}

function inboxRowOf(
  { tenant, module, channel, dedupKey }: InboxKey,
  instanceId: string,
  contentDigest?: string,
): InboxRow {
  return { tenant, module, channel, dedupKey, instanceId, contentDigest };
}

function instancesOf(ids: readonly string[], applied: Applied): InstanceAfterTurn[] {
  return ids
    .map((id) => applied.works.get(id))
    .filter((work) => work !== undefined)
    .map(afterTurn);
}

function receiptOf(settles: TaskSettlement, task: TaskRecord, outcome: 'completed' | 'ignored'): Receipt {
  const reported = outcomeOf(settles);
  return {
    taskId: task.id,
    generation: task.generation,
    completionId: settles.completionId,
    outcome,
    lockOwner: task.lockOwner,
    bodyHash: reported && reportHash(reported),
    channel: task.channel,
    instanceId: task.instanceId,
  };
}

export function afterTurn(work: InstanceWork): InstanceAfterTurn {
  const status = work.snapshot?.status ?? 'running';
  const failure = status === 'failed' ? (work.snapshot?.failure ?? null) : null;
  return {
    instanceId: work.origin.id,
    status,
    failure: failure === null ? null : { code: failure.code, message: failure.message },
    replies: work.replies,
    isNew: work.isNew,
    readTurn: work.readTurn,
    turn: work.turn,
    warnings: work.warnings,
  };
}

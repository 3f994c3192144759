/**
 * The working state of one instance within a batch: its current snapshot, and the combined effects of its turns.
 *
 * W1 Effects that cancel out within the batch cause no write, such as a timer that is set and cleared, or a call that is
 *    sent and withdrawn.
 * W2 `snapshot` holds no parts. The parts that the batch has read or created are in `parts`, and each turn gets the ones
 *    that it needs (S6 of `engine/core/state/snapshot.ts`).
 * W3 Maps and sets are null until their first entry, because most instances need none of them.
 */
import { traceOf, type TraceContext } from '../../base/http/trace-context.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { encodeBody } from '../codec/codec.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import type { MailboxEffect } from '../core/mailbox/mailbox.ts';
import type {
  AliasEffect,
  CalledInstanceEffect,
  Effect,
  HistoryEffect,
  ReplyEffect,
  SendEffect,
  WarningEffect,
} from '../core/state/effect.ts';
import { START_REQUEST } from '../core/state/open-requests.ts';
import type { Snapshot } from '../core/state/snapshot.ts';
import type { Stimulus } from '../core/state/stimulus.ts';
import type { StoredReply } from '../store/instances/inbox.ts';
import type { LockedInstance } from '../store/instances/instances.ts';
import type { RerunLink } from '../store/instances/reruns.ts';
import type { NewStartRequest } from '../store/instances/start-requests.ts';
import { InstanceParts, type PartChoice, type PartsRead } from './instance-parts.ts';

/** These events of the history are also logged as warnings. */
const LOGGED_EVENTS: ReadonlySet<string> = new Set([
  'outcomeUnknown',
  'callAbandoned',
  'nameMissing',
  'migrationWarning',
  'undoUnchanged',
  'cancelled',
  'cancelling',
  'undoLeft',
  'messageDropped',
]);

const NO_REPLY: StoredReply = { contentType: '', headers: {}, bodyBase64: '' };

export interface JournalEntry {
  readonly event: string;
  readonly elementId: string | null;
  readonly detail: Readonly<Record<string, unknown>>;
  /** The element belongs to this called process. Releases before 0.6.0 did not record it. */
  readonly calledProcessId?: string;
  /** Only the entry of an audited element has a payload. */
  readonly payload?: Value;
}

export interface InstanceOrigin {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly deploymentId: string;
  readonly processId: string;
}

export type DatedOrigin = InstanceOrigin & Pick<LockedInstance, 'createdAtMs' | 'sortId' | 'lastTurnAtMs'>;

type CallEffect = Extract<
  Effect,
  {
    readonly kind:
      | 'callWithdrawn'
      | 'callInterrupted'
      | 'callOverdue'
      | 'callStalled'
      | 'callIncident'
      | 'callMigrated';
  }
>;
type MigratedCallEffect = Extract<Effect, { readonly kind: 'callMigrated' }>;

export class InstanceWork {
  /** The origin follows the deployment of the snapshot, which a migration changes. */
  origin: DatedOrigin;
  /** The snapshot as it was read, or null if this batch starts the instance. */
  readonly readSnapshot: Snapshot | null;
  readonly readTurn: number;
  snapshot: Snapshot | null;
  turn: number;
  readonly sends: SendEffect[] = [];
  readonly withdrawnKeys: string[] = [];
  /** The calls with these keys were withdrawn because a timer fired. */
  timedOutKeys: Set<string> | null = null;
  /** This maps the key of each call whose report is newly awaited to the id that its wait had. */
  interruptedKeys: Map<string, number> | null = null;
  /** This maps the key of each call that is newly overdue or stalled to the last such effect. */
  overdueCalls: Map<string, Extract<Effect, { readonly kind: 'callOverdue' | 'callStalled' }>> | null = null;
  /** This maps the key of each interrupted call whose incident is raised or closed to the last such effect. */
  callIncidents: Map<string, Extract<Effect, { readonly kind: 'callIncident' }>> | null = null;
  completedUserTasks: Extract<Effect, { readonly kind: 'userTaskDone' }>[] | null = null;
  /** The log warns of these entries of the history after the commit. */
  warnings: (HistoryEffect | WarningEffect)[] | null = null;
  block: Extract<Effect, { readonly kind: 'blocked' }> | null = null;
  /** Earlier commits sent these calls, whose rows move to another deployment with the instance. The keys are idempotency keys. */
  migratedCalls: Map<string, MigratedCallEffect> | null = null;
  timersSet: Map<number, { elementId: string; dueAtMs: number; partId: number | null }> | null = null;
  timersCleared: Set<number> | null = null;
  readonly aliases: AliasEffect[] = [];
  mailboxEffects: MailboxEffect[] | null = null;
  /** The other deployments whose processes the instance has called. */
  calls: Set<string> | null = null;
  /** This maps the call id of each called instance that has changed to its change. */
  calledInstances: Map<number, CalledInstanceEffect> | null = null;
  /** These scopes have ended in this batch, and may have had subject keys. */
  endedScopes: Extract<Effect, { readonly kind: 'scopeEnded' }>[] | null = null;
  readonly parts: InstanceParts;
  /** The instance has thrown these signals, which the commit passes on to all other receivers. */
  readonly signals: Extract<Effect, { readonly kind: 'signalThrown' }>[] = [];
  readonly journal: { turn: number; entries: JournalEntry[] }[] = [];
  /** This maps a turn to the trace of the sender whose message, signal or request caused it. */
  inboundTraces: Map<number, TraceContext> | null = null;
  /** An operator has cancelled the instance, so its undelivered rows are withdrawn, including sends that await no answer. */
  isCancelled = false;
  /** This batch starts the instance as a copy of another. */
  rerun: RerunLink | null = null;
  startRequest: NewStartRequest | null = null;
  /** The instance has lost values under these sensitive names. */
  lostNames: Set<string> | null = null;
  /** This maps the id of each request to its first reply in this batch. The writes do not replace the reply of an earlier commit. */
  replies: Map<string, StoredReply> | null = null;

  constructor(
    origin: DatedOrigin,
    readSnapshot: Snapshot | null,
    readTurn: number,
    partsRead: PartsRead | null,
  ) {
    this.origin = origin;
    this.readSnapshot = readSnapshot;
    this.readTurn = readTurn;
    this.snapshot = readSnapshot;
    this.turn = readTurn;
    this.parts = new InstanceParts(readSnapshot, partsRead);
  }

  get isNew(): boolean {
    return this.readSnapshot === null;
  }

  /** The reply for the request that has started the instance. */
  get reply(): StoredReply | null {
    return this.replies?.get(START_REQUEST) ?? null;
  }

  get hasChanged(): boolean {
    return this.turn > this.readTurn;
  }

  get hasEnded(): boolean {
    return this.snapshot?.status === 'completed' || this.snapshot?.status === 'terminated';
  }

  /** The snapshot for a turn, with the parts that it is given. */
  snapshotWith(choice: PartChoice): Snapshot | null {
    const parts = this.parts.chosen(choice);
    return this.snapshot === null || parts.length === 0 ? this.snapshot : { parts, ...this.snapshot };
  }

  /** Adds an applied turn. The journal records its `cause`, and `choice` names the parts that the turn was given. */
  apply(
    snapshot: Snapshot,
    effects: readonly Effect[],
    cause: JournalEntry | null,
    choice: PartChoice,
  ): void {
    const { deploymentId, parts } = snapshot;
    this.snapshot = parts === undefined ? snapshot : withoutParts(snapshot);
    if (deploymentId !== this.origin.deploymentId) this.origin = { ...this.origin, deploymentId };
    this.parts.replace(choice, parts ?? []);
    this.turn += 1;
    const entries: JournalEntry[] = cause === null ? [] : [cause];
    for (const effect of effects) this.#take(effect, entries);
    if (cause !== null) entries[0] = withCalledProcess(cause, entries);
    this.journal.push({ turn: this.turn, entries });
  }

  /** Withdraws a call's outbox row or task when its answer has come another way, such as by a message. Call this before `apply`. */
  withdrawAnswered(stimulus: Stimulus, choice: PartChoice): void {
    if ((stimulus.kind !== 'message' && stimulus.kind !== 'callError') || stimulus.key === null) return;
    const key = publicKeyOf(stimulus.key);
    const call = [this.snapshot, ...this.parts.chosen(choice)]
      .flatMap((contents) => contents?.waits ?? [])
      .find((wait) => wait.kind === 'call' && publicKeyOf(wait.idempotencyKey) === key);
    if (call?.kind === 'call') this.#withdraw(call.idempotencyKey);
  }

  /** Notes the sender's trace; call it after `apply`. The answer to a call belongs to the instance's own trace. */
  noteTrace(stimulus: Stimulus): void {
    const { kind } = stimulus;
    if (kind !== 'start' && kind !== 'signal' && (kind !== 'message' || stimulus.key !== null)) return;
    const message = kind === 'signal' ? null : stimulus.message;
    const given = kind === 'message' ? undefined : stimulus.trace;
    // A CloudEvent may carry the trace as an attribute.
    const trace = given ?? (message && (traceOf(message.headers) ?? traceOf(message.event)));
    if (trace !== null) (this.inboundTraces ??= new Map()).set(this.turn, trace);
  }

  /** Drops the instance's sends, except the jobs of `canceling` task listeners. Call it after `apply`. */
  cancel(): void {
    this.isCancelled = true;
    const spared = this.sends.filter((send) => send.idempotencyKey.includes('canceling-'));
    this.sends.splice(0, Infinity, ...spared);
  }

  #withdrawCall(key: string, entries: readonly JournalEntry[]): void {
    this.#withdraw(key);
    // If an operator has fired the timer, the command's entry comes first.
    if (entries[0]?.event === 'timerFired' || entries[1]?.event === 'timerFired')
      (this.timedOutKeys ??= new Set()).add(key);
  }

  #take(effect: Effect, entries: JournalEntry[]): void {
    switch (effect.kind) {
      case 'send':
        this.sends.push(effect);
        return;
      case 'callWithdrawn':
      case 'callInterrupted':
      case 'callOverdue':
      case 'callStalled':
      case 'callIncident':
      case 'callMigrated':
        this.#changeCall(effect, entries);
        return;
      case 'userTaskDone':
        (this.completedUserTasks ??= []).push(effect);
        return;
      case 'blocked':
        this.block = effect;
        return;
      case 'timerSet':
      case 'timerCleared':
        this.#changeTimer(effect);
        return;
      case 'aliasSet':
        this.aliases.push(effect);
        return;
      case 'messageQueued':
      case 'messageDue':
      case 'queueDropped':
        (this.mailboxEffects ??= []).push(effect);
        return;
      case 'deploymentCalled':
        if (effect.deploymentId !== this.origin.deploymentId)
          (this.calls ??= new Set()).add(effect.deploymentId);
        return;
      case 'scopeEnded':
        (this.endedScopes ??= []).push(effect);
        return;
      case 'calledInstance':
        this.#noteCalled(effect);
        return;
      case 'signalThrown':
        this.signals.push(effect);
        return;
      case 'recordWritten':
      case 'publicationReceived':
      case 'statusChanged':
        // The batch's `RecordView` and `Publication` handle the first two, and the snapshot already has the status.
        return;
      case 'reply':
      case 'runEnded':
        this.#reply(effect);
        return;
      case 'history':
      case 'warning':
        this.#record(effect, entries);
        return;
    }
  }

  #changeTimer(effect: Extract<Effect, { readonly kind: 'timerSet' | 'timerCleared' }>): void {
    const { waitId } = effect;
    if (effect.kind === 'timerSet') (this.timersSet ??= new Map()).set(waitId, effect);
    else if (this.timersSet?.delete(waitId) !== true) (this.timersCleared ??= new Set()).add(waitId);
  }

  #changeCall(effect: CallEffect, entries: JournalEntry[]): void {
    switch (effect.kind) {
      case 'callWithdrawn':
        this.#withdrawCall(effect.idempotencyKey, entries);
        return;
      case 'callInterrupted':
        (this.interruptedKeys ??= new Map()).set(effect.idempotencyKey, effect.waitId);
        return;
      case 'callOverdue':
      case 'callStalled':
        (this.overdueCalls ??= new Map()).set(effect.idempotencyKey, effect);
        return;
      case 'callIncident':
        (this.callIncidents ??= new Map()).set(effect.call.idempotencyKey, effect);
        return;
      case 'callMigrated':
        this.#migrateCall(effect);
        return;
    }
  }

  #record(effect: HistoryEffect | WarningEffect, entries: JournalEntry[]): void {
    if (effect.kind === 'history') entries.push(entryOf(effect));
    if (effect.kind === 'warning' || LOGGED_EVENTS.has(effect.event)) (this.warnings ??= []).push(effect);
  }

  #withdraw(idempotencyKey: string): void {
    const sentHere = this.sends.findIndex((send) => send.idempotencyKey === idempotencyKey);
    if (sentHere >= 0) this.sends.splice(sentHere, 1);
    else this.withdrawnKeys.push(idempotencyKey);
    this.migratedCalls?.delete(idempotencyKey);
    this.overdueCalls?.delete(idempotencyKey);
  }

  #noteCalled(effect: CalledInstanceEffect): void {
    const first = this.calledInstances?.get(effect.callId) ?? effect;
    (this.calledInstances ??= new Map()).set(effect.callId, {
      ...first,
      ...effect,
      businessKey: first.businessKey,
    });
  }

  #migrateCall(effect: MigratedCallEffect): void {
    const { idempotencyKey, deploymentId, processId, elementId, terminalWait } = effect;
    const index = this.sends.findIndex((send) => send.idempotencyKey === idempotencyKey);
    const send = this.sends[index];
    if (send === undefined) (this.migratedCalls ??= new Map()).set(idempotencyKey, effect);
    else this.sends[index] = { ...send, deploymentId, processId, elementId, terminalWait };
  }

  #reply(effect: Extract<Effect, { kind: 'reply' | 'runEnded' }>): void {
    const { requestIds = [START_REQUEST] } = effect;
    const openIds = requestIds.filter((id) => this.replies?.has(id) !== true);
    if (openIds.length === 0) return;
    const reply =
      effect.kind === 'reply' ? storedReplyOf(effect) : { ...NO_REPLY, runOutcome: effect.outcome };
    for (const id of openIds) (this.replies ??= new Map()).set(id, reply);
  }
}

function storedReplyOf({ contentType, headers, body }: ReplyEffect): StoredReply {
  const encoded = encodeBody(contentType, body);
  return {
    contentType: encoded.contentType,
    headers,
    bodyBase64: Buffer.from(encoded.body).toString('base64'),
  };
}

function withoutParts({ parts: _, ...snapshot }: Snapshot): Snapshot {
  return snapshot;
}

/** The history names a request by the key that its receiver has seen. */
function publicDetail({ event, detail }: HistoryEffect): HistoryEffect['detail'] {
  const name = event === 'messageReceived' ? 'key' : 'idempotencyKey';
  const stored = detail[name];
  if (typeof stored !== 'string') return detail;
  const key = publicKeyOf(stored);
  return key === stored ? detail : { ...detail, [name]: key };
}

function entryOf(effect: HistoryEffect): JournalEntry {
  const { event, elementId, payload, calledProcessId } = effect;
  const detail = publicDetail(effect);
  const entry = payload === undefined ? { event, elementId, detail } : { event, elementId, detail, payload };
  return calledProcessId === undefined ? entry : { calledProcessId, ...entry };
}

/** The end of a task belongs to the same process as the core's first entry about its element. */
function withCalledProcess(cause: JournalEntry, entries: readonly JournalEntry[]): JournalEntry {
  const first = entries.find((entry) => entry !== cause && entry.elementId === cause.elementId);
  return first?.calledProcessId === undefined ? cause : { calledProcessId: first.calledProcessId, ...cause };
}

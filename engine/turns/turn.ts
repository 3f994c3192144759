/**
 * A turn is one stimulus for one instance, or for the few that a broadcast reaches, together with the row that it settles.
 * Its receivers are determined inside the batch, under the row locks.
 *
 * U1 A turn is answered exactly once: applied, duplicate, refused or failed.
 * U2 A turn that is not applied changes nothing, not even its inbox key.
 */
import type { EngineError } from '../../base/engine-error.ts';
import type { Envelope } from '../core/mailbox/mailbox.ts';
import type { Secrets } from '../core/secrets/mark-types.ts';
import type { HistoryEffect, WarningEffect } from '../core/state/effect.ts';
import type { Stimulus } from '../core/state/stimulus.ts';
import type { TaskCall, TaskFacts } from '../ports/task-completion.ts';
import type { PlaceInSequence } from '../ports/transport.ts';
import type { BufferedMessage } from '../store/buffer/messages.ts';
import type { LetterKey, LetterStart } from '../store/dead-letters.ts';
import type { AliasKey } from '../store/instances/aliases.ts';
import type { InboxKey, StoredReply } from '../store/instances/inbox.ts';
import type { RerunLink } from '../store/instances/reruns.ts';
import type { NewStartRequest } from '../store/instances/start-requests.ts';
import type { ItemKey, SettledItem } from '../store/operations/items.ts';
import type { ArmedTime } from '../store/triggers/start-timers.ts';
import type { KeyContent } from './content-digest.ts';
import type { JournalEntry } from './instance-work.ts';
import { notesIn, warningsIn, type DryTurn } from './turn-preview.ts';

/** This target starts a new instance, whose id was chosen before the batch. */
export interface StartTarget {
  readonly kind: 'start';
  readonly instanceId: string;
  /** If `instanceId` follows from a cause, this new id gives the instance its place in lists. */
  readonly sortId?: string;
  readonly tenant: string;
  readonly module: string;
  readonly deploymentId: string;
  readonly processId: string;
  readonly stimulus: Extract<Stimulus, { kind: 'start' }>;
  /** The instance starts only while fewer than `maxCount` instances hold this alias. */
  readonly limit?: { readonly key: AliasKey; readonly maxCount: number };
  /** The tenant has no room for another instance, so the turn gets this error if it would start one. */
  readonly refusal?: EngineError;
  /** The instance is a copy. Its commit locks the original, and links the two. */
  readonly rerun?: RerunLink;
  /** A person has asked for the start, and its commit stores this request. */
  readonly request?: NewStartRequest;
}

/** This target gives the stimulus to an existing instance. */
export interface InstanceTarget {
  readonly kind: 'instance';
  readonly instanceId: string;
  /** A key from outside reaches only instances of the sender's module. With null, as for an operator's command, any is reached. */
  readonly scope: { readonly tenant: string; readonly module: string } | null;
  readonly stimulus: Exclude<Stimulus, { kind: 'start' }>;
  /** The turn is refused as busy unless the instance has had exactly this many turns. */
  readonly atTurn?: number;
}

/** This target gives the message to the instances that have registered one of these alias values. */
export interface AliasTarget {
  readonly kind: 'alias';
  readonly keys: readonly AliasKey[];
  /** Names whose values may reach several instances. */
  readonly multiNames: ReadonlySet<string>;
  /** The element ids of the calls that the message may be an answer to. */
  readonly callIds?: ReadonlySet<string>;
  readonly stimulus: Extract<Stimulus, { kind: 'message' }>;
}

export type Target = StartTarget | InstanceTarget | AliasTarget;

/** A call on a task: the target is known only when the task's row is locked. */
export interface TaskSettlement extends TaskCall {
  readonly kind: 'task';
}

/** Why an attempt of a call has failed. */
export interface CallFailure {
  readonly code: string;
  readonly message: string;
  /** A delivery with attempts of its own has been given up, so a handler may take the failure as it takes a task's. */
  readonly isTerminal?: true;
  /** The request may have had its effect. A call over HTTP must then not be repeated under a new key. */
  readonly isInDoubt?: true;
}

export interface TimerSettlement {
  readonly kind: 'timer';
  readonly instanceId: string;
  readonly waitId: number;
}

export interface OutboxSettlement {
  readonly kind: 'outbox';
  readonly id: string;
}

interface RefusableStart {
  /** There is room for a dead letter, so a permanent refusal settles the row. Otherwise the row stays. */
  readonly mayGiveUp?: true;
}

/** The row of a signal's delivery to one receiver. */
export interface SignalSettlement extends RefusableStart {
  readonly kind: 'signal';
  readonly id: number;
  /** A dead letter needs this description of the start. It is null if the signal is for an existing instance. */
  readonly start: SignalStart | null;
}

export interface SignalStart extends LetterStart {
  readonly tenant: string;
  readonly module: string;
  readonly name: string;
  /** The payload is a value in its stored encoding. */
  readonly payload: string;
  readonly secrets?: Secrets | undefined;
  /** All starts of one throw have this id, also after a restore. */
  readonly causeId: string;
}

/** A timer that starts instances, as it was read. */
export interface StartTimerSettlement extends LetterStart, ArmedTime, RefusableStart {
  readonly kind: 'startTimer';
  readonly tenant: string;
  readonly module: string;
}

/** A dead letter that is replayed, as it was read. */
export interface DeadLetterSettlement extends LetterKey {
  readonly kind: 'deadLetter';
}

/** A buffered message that is delivered, as it was read. */
export interface BufferedSettlement {
  readonly kind: 'buffered';
  readonly id: string;
  readonly receiverCount: number;
  readonly ownerId: string | null;
  readonly causeId: string;
}

/** A message in the send queue. */
export interface SentSettlement {
  readonly kind: 'sent';
  readonly id: string;
  readonly sentAtMs: number;
  readonly position: number;
  /** The message is taken only if each of these rows has gone, or is taken earlier in the same batch. */
  readonly aheadIds: readonly string[];
}

/** A message from a broker that has waited for room. */
export interface WaitingSettlement {
  readonly kind: 'waiting';
  readonly id: string;
}

/** An instance's item of an operation on a set. */
export interface ItemSettlement extends ItemKey {
  readonly kind: 'item';
  /** The command repairs nothing, so it has succeeded also if the instance is still failed. */
  readonly mayStayFailed: boolean;
  /** These warnings were known before the turn, and have no data. */
  readonly warnings?: readonly string[];
}

/** The outcome of an item whose turn was applied. */
export function settledItem(
  { operationId, instanceId, mayStayFailed, warnings: known = [] }: ItemSettlement,
  { status, failure, warnings }: InstanceAfterTurn,
): SettledItem {
  return {
    operationId,
    instanceId,
    status,
    code: mayStayFailed ? null : (failure?.code ?? null),
    refusal: null,
    ...(known.length > 0 && { warnings: known }),
    // Only the warnings of the history are sure to have no data, and may be stored.
    ...warningsIn(warnings?.filter(({ kind }) => kind === 'history') ?? []),
    ...notesIn(warnings ?? []),
  };
}

export type Settlement =
  | ItemSettlement
  | TaskSettlement
  | TimerSettlement
  | OutboxSettlement
  | SignalSettlement
  | StartTimerSettlement
  | DeadLetterSettlement
  | BufferedSettlement
  | SentSettlement
  | WaitingSettlement;

/** Tells whether the turn takes a new message that the database has queued. Its own loop retries such a message. */
export function isQueued(settles: Settlement | null): boolean {
  return settles?.kind === 'sent' || settles?.kind === 'waiting';
}

/** A loop has taken the turn's row from a table and will take it again, so the queue does not retry the turn when it is busy. */
export function isRetriedByLoop(settles: Settlement | null): boolean {
  if (settles?.kind === 'task') return settles.action.kind === 'lockLost';
  return settles !== null && settles.kind !== 'deadLetter' && settles.kind !== 'item';
}

export interface BufferPlan {
  readonly message: BufferedMessage;
  /** A message that has just arrived is buffered for this long. With zero, it is not buffered. */
  readonly keepMs: number;
  /** This is the message's place in the buffer, or null if it has just arrived. */
  readonly position: number | null;
  /** A publication has one inbox key for each module that records it. This is null for a message of one channel. */
  readonly inboxKeys: readonly TurnKey[] | null;
}

/** Lets the mailbox of an instance keep the turn's message. */
export interface Mail extends Envelope {
  /** Builds the stored form of the message, which few messages need. It gives the same plan each time. */
  readonly plan: () => BufferPlan;
}

export interface TurnKey extends InboxKey {
  /** The channel or one of its starts has a `dedup-key`, so a person may have entered this key, also in another version (`request-note.ts`). */
  readonly isShared?: true;
}

export interface TurnRequest {
  /** Turns with the same key run in order, so that the turns of one instance never contend for its lock. */
  readonly shardKey: string;
  readonly dedup: TurnKey | null;
  /** A sender has chosen the key, so a duplicate is compared with the first request. */
  readonly content?: KeyContent | undefined;
  /** All tries of one call of a client have the same id. */
  readonly submissionId?: string | undefined;
  readonly settles: Settlement | null;
  /** The targets are tried in order, and the next is tried only if a target has no matching wait. */
  readonly targets: readonly Target[];
  /** All start targets are taken together: a broadcast. */
  readonly isBroadcast: boolean;
  /** A dry turn is applied under the lock of its one instance, and nothing of it is stored. */
  readonly isDry?: true;
  /** The journal gets this cause where neither the stimulus nor the settlement explains the turn. */
  readonly cause?: JournalEntry;
  /** The turn has a plan if its message may be buffered, comes out of the buffer, or is a publication. */
  readonly buffer?: BufferPlan;
  readonly mail?: Mail;
  readonly sequence?: PlaceInSequence;
  /** The turn answers `busy` at once, because its sender retries it. */
  readonly isImpatient?: boolean | undefined;
}

/** A follower comes after other turns of a sequence. If it is not taken, its sender retries it once they have been. */
export function isFollower({ sequence }: Pick<TurnRequest, 'sequence'>): boolean {
  return sequence !== undefined && sequence.index > 0;
}

export type SubmitTurn = (request: TurnRequest) => Promise<TurnAnswer>;

export interface InstanceAfterTurn {
  readonly instanceId: string;
  readonly status: 'running' | 'completed' | 'terminated' | 'failed';
  readonly failure: { readonly code: string; readonly message: string } | null;
  /** This maps the id of each request that the commit has answered to its reply. */
  readonly replies: ReadonlyMap<string, StoredReply> | null;
  /** This commit has started the instance. */
  readonly isNew: boolean;
  /** The instance had this many turns before the commit, and has `turn` after it. */
  readonly readTurn: number;
  readonly turn: number;
  /** The log warns of these entries that the commit has added to the history. */
  readonly warnings: readonly (HistoryEffect | WarningEffect)[] | null;
}

/** No instance has taken the message yet. It is in the buffer, or in the mailbox of its instance. */
export interface BufferedAnswer {
  readonly kind: 'buffered';
  readonly messageId: string;
  /** The buffer already held the message. */
  readonly isDuplicate: boolean;
  /** The message is in the mailbox of a paused instance, so its sender need not wait for a reply. */
  readonly isPaused?: true;
}

export type TurnAnswer =
  | BufferedAnswer
  | {
      readonly kind: 'applied';
      readonly instances: readonly InstanceAfterTurn[];
      /** The id of the called instance that has received the message, within the first of `instances`. */
      readonly callId?: number;
      readonly task: TaskFacts | null;
    }
  | {
      readonly kind: 'duplicate';
      readonly instanceId: string;
      readonly key: InboxKey | null;
      readonly task: TaskFacts | null;
    }
  /** A receipt says that this very completion was accepted before. */
  | { readonly kind: 'replayed'; readonly task: TaskFacts }
  /** A dry turn is answered with the changes that it would have made. */
  | { readonly kind: 'previewed'; readonly turn: DryTurn }
  /** The row that the turn would settle has already gone. */
  | { readonly kind: 'gone' }
  /** A row that the turn needs is locked elsewhere, so the turn must be tried again later. */
  | { readonly kind: 'busy' }
  | { readonly kind: 'refused'; readonly error: EngineError };

/** A turn with one target and no dedup key. */
export function turnFor(
  target: StartTarget | InstanceTarget,
  settles: Settlement | null = null,
): TurnRequest {
  return { shardKey: target.instanceId, dedup: null, settles, targets: [target], isBroadcast: false };
}

/** `advance` returns effects beside the next snapshot. They are everything else that the commit must do. */
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { StoreTable } from '../../../definitions/model/data-store.ts';
import type { RetrySettings } from '../../../definitions/model/retry.ts';
import type { MailboxEffect } from '../mailbox/mailbox.ts';
import type { MigrationNote } from '../migration/notes/note.ts';
import type { RequestSecrets, Secrets } from '../secrets/mark-types.ts';
import type { InterruptedCall } from './interrupted-call.ts';
import type { Failure, InstanceStatus, Snapshot } from './snapshot.ts';

export type Effect =
  | SendEffect
  | WarningEffect
  /** A call's request is no longer wanted. Its outbox row or task is deleted in the same commit. */
  | { readonly kind: 'callWithdrawn'; readonly idempotencyKey: string; readonly elementId: string }
  /** The request gets no further attempt and its worker is told to stop, but its report is still taken. */
  | { readonly kind: 'callInterrupted'; readonly idempotencyKey: string; readonly waitId: number }
  /**
   * The call's timeout has passed while an attempt runs. That attempt is not disturbed, and no other follows. If it ends without
   * a result, the wait is fired like a timer.
   */
  | {
      readonly kind: 'callOverdue';
      readonly idempotencyKey: string;
      readonly waitId: number;
      readonly partId: number | null;
    }
  /**
   * The call waits for a person, so its idle task or delivery is out of attempts, and gets an incident unless it has an open one.
   * It loses its deadline, so that a retry can send it again under its key.
   */
  | {
      readonly kind: 'callStalled';
      readonly idempotencyKey: string;
      /** Without a doubt, the incident is that of a request which is out of attempts. */
      readonly isInDoubt: boolean;
    }
  /** A person has completed a user task. The title is null if it is hidden. */
  | {
      readonly kind: 'userTaskDone';
      readonly tokenId: number;
      readonly user: string | null;
      readonly title: string | null;
      readonly summary?: Value;
    }
  /** The incident of an interrupted call is raised or closed. It may stay open after the call has left the snapshot. */
  | {
      readonly kind: 'callIncident';
      readonly call: InterruptedCall;
      readonly isOpen: boolean;
      /** The call was a step of a compensation handler. */
      readonly undo?: UndoIncident;
      /** The call was not interrupted, and its token still waits (calls/awaited-outcomes.ts). */
      readonly waiting?: 'overdue' | 'unanswered' | 'unanswerable';
    }
  | {
      readonly kind: 'timerSet';
      readonly waitId: number;
      readonly elementId: string;
      readonly dueAtMs: number;
      /** The part that holds the wait and must be loaded when the timer fires, or null if the snapshot holds the wait. */
      readonly partId: number | null;
    }
  | { readonly kind: 'timerCleared'; readonly waitId: number }
  /** A signal to broadcast to waiting instances and signal start events. This instance has already received it. */
  | {
      readonly kind: 'signalThrown';
      readonly name: string;
      readonly isNameHidden?: true;
      readonly payload: Value;
      readonly secrets?: Secrets;
      readonly elementId: string;
      /** With `stable-keys`, the keys of the instances that the signal starts follow from this place. */
      readonly place?: string;
    }
  /** A wait of this process has received the published message. */
  | { readonly kind: 'publicationReceived'; readonly processId: string }
  /** A new value to write to a record of a data store. */
  | (Omit<RecordKey, 'isForUpdate'> & {
      readonly kind: 'recordWritten';
      readonly value: Value;
      readonly secrets?: Secrets;
    })
  /** The instance runs a process of another deployment, which must stay until the instance has ended. */
  | { readonly kind: 'deploymentCalled'; readonly deploymentId: string }
  /** No snapshot has the last variables of a scope that has ended, but its subject keys must be indexed. */
  | { readonly kind: 'scopeEnded'; readonly deploymentId: string; readonly variables: Context }
  /** A waiting call has been migrated, so its outbox row or task must name the new model. */
  | {
      readonly kind: 'callMigrated';
      readonly idempotencyKey: string;
      readonly deploymentId: string;
      readonly processId: string;
      readonly elementId: string;
      /** The wait to fire when the task is out of attempts, or null if the new model does not catch that error. */
      readonly terminalWait: SendEffect['terminalWait'];
      /** The new model declares this secret, which the request may hold anywhere. */
      readonly newSecret?: string;
      /** The new model guards the call. */
      readonly isGuarded?: true;
    }
  /** An administrator has blocked the instance. The commit stores the reason, and the instance's tasks lose their locks. */
  | { readonly kind: 'blocked'; readonly reason: string; readonly actor: string | null }
  | CalledInstanceEffect
  | AliasEffect
  | MailboxEffect
  | ReplyEffect
  /** These senders get no reply, because the run of their handler has ended without one. */
  | { readonly kind: 'runEnded'; readonly requestIds: readonly string[]; readonly outcome: RunOutcome }
  | HistoryEffect
  /** The instance's status changed. `failure` is set when it became `failed`. */
  | { readonly kind: 'statusChanged'; readonly status: InstanceStatus; readonly failure: Failure | null };

export type RunOutcome = 'finished' | 'interrupted';

/** Describes an interrupted undo step. The lists have the id of each step once for every time that it had yet to run. */
export interface UndoIncident {
  /** `dropped` stands for no step, but for the work that a cancellation cannot undo. */
  readonly state: 'calling' | 'failed' | 'waiting' | 'dropped';
  readonly failureCode: string | null;
  /** These undo steps can no longer run. */
  readonly lostIds: readonly string[];
  /** A later throw event can still run these. */
  readonly heldIds: readonly string[];
}

/** An outgoing message, which the commit stores as an outbox row or as a task. */
export interface SendEffect {
  readonly kind: 'send';
  /** This is the deployment of the sending process. For a called process it may differ from the instance's. */
  readonly deploymentId: string;
  readonly processId: string;
  readonly elementId: string;
  readonly channel: string;
  readonly idempotencyKey: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string | null;
  readonly body: Value;
  /** Whether the message is a call's request, so that the instance waits for a response under its idempotency key. */
  readonly expectsAnswer: boolean;
  /** Workers get tasks with a higher priority first. It is 0 for a message that becomes no task. */
  readonly priority: number;
  /** Workers get tasks with different fairness keys in rotation. */
  readonly fairnessKey?: string;
  /** The attempts that the model gives the task. */
  readonly retries?: number;
  /** The call's own retry policy for the task. */
  readonly retry?: RetrySettings;
  /** The name when the task is a `registered:` function, else null. */
  readonly registeredName: string | null;
  /** The instant after which no attempt may start (`q:timeout`), or null. */
  readonly deadlineMs: number | null;
  /** Every request of an instance with marks has this, even if it holds no secret. */
  readonly secrets?: RequestSecrets;
  /** The call is guarded, so its outcome matters even after an interruption. */
  readonly isGuarded?: true;
  /** An attempt that runs at `deadlineMs` may finish, so its worker is not told of that time. */
  readonly outlastsDeadline?: true;
  /** The call's wait, which is fired like a timer when the task is out of attempts. It is null unless the model catches that error. */
  readonly terminalWait: TerminalWait | null;
}

export interface TerminalWait {
  readonly waitId: number;
  readonly partId: number | null;
  /** A handler names SUTRA.CALL.OUTCOME_UNKNOWN, so the wait is also fired for an unknown outcome under `effect: once`. */
  readonly catchesUnknown?: true;
}

/** A called instance has begun, was migrated, or has ended (called-instance.ts). */
export interface CalledInstanceEffect {
  readonly kind: 'calledInstance';
  readonly callId: number;
  readonly parentCallId: number;
  readonly partId: number | null;
  /** The id of the call activity that started the called instance. */
  readonly elementId: string;
  readonly deploymentId: string;
  readonly processId: string;
  readonly status: Exclude<InstanceStatus, 'failed'>;
  readonly businessKey: string | null;
  readonly isBusinessKeyHidden?: true;
}

export interface AliasEffect {
  readonly kind: 'aliasSet';
  /** The deployment whose module the alias belongs to. */
  readonly deploymentId: string;
  readonly name: string;
  readonly value: string;
  readonly isSecret?: true;
  readonly isUnique: boolean;
  readonly onConflict: 'reject' | 'correlate';
  readonly elementId: string;
}

export interface ReplyEffect {
  readonly kind: 'reply';
  /** The requests that get the reply. Without this list, the instance knows of none but its start (semantics/replies.ts). */
  readonly requestIds?: readonly string[];
  readonly elementId: string;
  readonly contentType: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Value;
}

/** A warning for the engine's log, which the history does not keep. */
export interface WarningEffect extends Pick<HistoryEffect, 'elementId' | 'detail'> {
  readonly kind: 'warning';
  readonly event:
    | 'conditionNull'
    | 'expressionFailed'
    | 'zoneSent'
    | 'wideLoop'
    | 'joinStuck'
    | 'replyShared'
    | 'ceilingApplied'
    | 'commandWarning'
    | 'migrationNote';
  readonly note?: MigrationNote;
}

/** One entry in the instance's history. */
export interface HistoryEffect {
  readonly kind: 'history';
  readonly event:
    | 'started'
    | 'messageReceived'
    | 'messageQueued'
    | 'messageDropped'
    | 'timerFired'
    | 'timerMoved'
    | 'entered'
    | 'completed'
    | 'interrupted'
    | 'flowTaken'
    | 'sent'
    | 'responseAwaited'
    | 'held'
    | 'callAbandoned'
    | 'attemptFailed'
    | 'attemptStarted'
    | 'errorThrown'
    | 'escalationThrown'
    | 'signalThrown'
    | 'signalReceived'
    | 'signalDropped'
    | 'conditionMet'
    | 'nameMissing'
    | 'compensationThrown'
    | 'reportAwaited'
    | 'lateSuccess'
    | 'lateFailure'
    | 'outcomeUnknown'
    | 'undoInterrupted'
    | 'undoLeft'
    | 'undoUnchanged'
    | 'notUndone'
    | 'decided'
    | 'inputRecorded'
    | 'resultRecorded'
    | 'variablesSet'
    | 'userTaskAssigned'
    | 'userTaskUpdated'
    | 'userTaskCompleted'
    | 'failed'
    | 'retried'
    | 'suspended'
    | 'resumed'
    | 'outcomeKept'
    | 'blocked'
    | 'moved'
    | 'migrated'
    | 'elementMigrated'
    | 'migrationWarning'
    | 'cancelled'
    | 'cancelling'
    | 'ended';
  readonly elementId: string | null;
  /** The event's details, such as `flowId`, `channel`, `idempotencyKey` or `code`. */
  readonly detail: Readonly<Record<string, string | number | boolean | null>>;
  /** The element belongs to this called process, and not to the instance's own. */
  readonly calledProcessId?: string;
  /** Only an audited element has a payload. Sensitive values are left out of it (audit.ts). */
  readonly payload?: Value;
}

/** The outcome of applying a stimulus. The codes of refusals are listed in `engine/core/state/codes.ts`. */
export type AdvanceResult =
  | {
      readonly kind: 'advanced';
      readonly snapshot: Snapshot;
      readonly effects: readonly Effect[];
    }
  /**
   * Nothing has changed, because the turn needs more data. The caller must load it and apply the stimulus again. `needsParts`
   * asks for all parts of the instance, and `records` for data store records, to be passed in `AdvanceContext.records`.
   */
  | {
      readonly kind: 'incomplete';
      readonly needsParts: boolean;
      readonly needsRequests?: true;
      readonly needsHistory?: true;
      readonly needsCalledDeployments?: true;
      readonly needsUndelivered?: true;
      readonly records: readonly RecordKey[];
    }
  /** Nothing changed: the stimulus does not fit the snapshot. `isRetryable`: it may fit later. */
  | {
      readonly kind: 'refused';
      readonly code: string;
      readonly message: string;
      readonly isRetryable: boolean;
      /** A refused migration lists its obstacles here. If there are over 100, the last entry counts the rest. */
      readonly reasons?: readonly RefusalReason[];
      readonly attributes?: Readonly<Record<string, string | number | null>>;
    };

/** One obstacle to a migration, with the element and token that it concerns. */
export interface RefusalReason {
  /** The id is from the instance's present model. It is null if the obstacle concerns no single element. */
  readonly elementId: string | null;
  readonly tokenId: number | null;
  readonly message: string;
  /** A migration that accepts this code does not have the obstacle. */
  readonly code?: string;
}

/** One record of a data store of the instance's tenant. */
export interface RecordKey {
  readonly store: string;
  readonly key: string;
  /** The package's table that holds the record. If it is absent, the record is in the engine's own table. */
  readonly table?: StoreTable;
  /** Whether the record must stay locked until the turn commits. */
  readonly isForUpdate: boolean;
}

/** Whether the effect is a send under one of these keys, or its line in the journal. */
export function isOfSend(effect: Effect, keys: ReadonlySet<unknown>): boolean {
  if (effect.kind === 'send') return keys.has(effect.idempotencyKey);
  return effect.kind === 'history' && effect.event === 'sent' && keys.has(effect.detail['idempotencyKey']);
}

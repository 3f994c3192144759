/** `advance` returns effects beside the next snapshot. They are everything else that the commit must do. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { StoreTable } from '../../../definitions/model/data-store.ts';
import type { RetrySettings } from '../../../definitions/model/retry.ts';
import type { Failure, InstanceStatus, Snapshot } from './snapshot.ts';

export type Effect =
  | SendEffect
  /** A delivery that is no longer wanted: its outbox row or parked task goes in the same commit. */
  | { readonly kind: 'callWithdrawn'; readonly idempotencyKey: string; readonly elementId: string }
  /** The request gets no further attempt and its worker is told to stop, but its report is still taken. */
  | { readonly kind: 'callInterrupted'; readonly idempotencyKey: string; readonly waitId: number }
  | {
      readonly kind: 'timerSet';
      readonly waitId: number;
      readonly elementId: string;
      readonly dueAtMs: number;
      /** The part that holds the wait, to be given with the timer's stimulus; null: none. */
      readonly partId: number | null;
    }
  | { readonly kind: 'timerCleared'; readonly waitId: number }
  /** For everyone who waits for that signal now, and for its start events. This instance has had it already. */
  | {
      readonly kind: 'signalThrown';
      readonly name: string;
      readonly payload: Value;
      readonly elementId: string;
    }
  /** A wait of this process has received the publication. */
  | { readonly kind: 'publicationReceived'; readonly processId: string }
  /** The next value of a record of a data store. */
  | (Omit<RecordKey, 'isForUpdate'> & { readonly kind: 'recordWritten'; readonly value: Value })
  /** The instance runs a process of another deployment, which must stay until the instance has ended. */
  | { readonly kind: 'deploymentCalled'; readonly deploymentId: string }
  /**
   * A call that waits belongs to another model now: so do its outbox row and its parked task. Nothing else of them has
   * changed.
   */
  | {
      readonly kind: 'callMigrated';
      readonly idempotencyKey: string;
      readonly deploymentId: string;
      readonly processId: string;
      readonly elementId: string;
      /** This has the meaning that it has in `SendEffect`, and follows the new model. */
      readonly terminalWait: SendEffect['terminalWait'];
    }
  /** The instance is blocked: the entry is stored, and its tasks lose their locks. */
  | { readonly kind: 'blocked'; readonly reason: string; readonly actor: string | null }
  | CalledInstanceEffect
  | AliasEffect
  | ReplyEffect
  | HistoryEffect
  /** The instance's status changed. `failure` is set when it became `failed`. */
  | { readonly kind: 'statusChanged'; readonly status: InstanceStatus; readonly failure: Failure | null };

/** One outbox row. */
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
  /** A channel call: the instance waits for the answer under the idempotency key. */
  readonly expectsAnswer: boolean;
  /** Workers get tasks with a higher priority first. It is 0 for a message that becomes no task. */
  readonly priority: number;
  /** Tasks with different keys take turns. */
  readonly fairnessKey?: string;
  /** The attempts that the model gives the task. */
  readonly retries?: number;
  /** The call's own retry policy for the task. */
  readonly retry?: RetrySettings;
  /** The name when the task is a `registered:` function, else null. */
  readonly registeredName: string | null;
  /** The instant after which no attempt may start (`q:timeout`), or null. */
  readonly deadlineMs: number | null;
  /** Compensation can undo the call, so its outcome matters even after an interruption. */
  readonly isUndoable?: true;
  /** The call's wait, where the author catches that its task turns terminal: it is to be fired like a timer then. */
  readonly terminalWait: { readonly waitId: number; readonly partId: number | null } | null;
}

/** A called instance has begun, was migrated, or has ended (called-instance.ts). */
export interface CalledInstanceEffect {
  readonly kind: 'calledInstance';
  readonly callId: number;
  readonly parentCallId: number;
  readonly partId: number | null;
  /** The call activity. */
  readonly elementId: string;
  readonly deploymentId: string;
  readonly processId: string;
  readonly status: Exclude<InstanceStatus, 'failed'>;
  readonly businessKey: string | null;
}

export interface AliasEffect {
  readonly kind: 'aliasSet';
  /** Whose module the alias belongs to. */
  readonly deploymentId: string;
  readonly name: string;
  readonly value: string;
  readonly isUnique: boolean;
  readonly onConflict: 'reject' | 'correlate';
  readonly elementId: string;
}

export interface ReplyEffect {
  readonly kind: 'reply';
  readonly elementId: string;
  readonly contentType: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Value;
}

/** One line of the instance's journal. */
export interface HistoryEffect {
  readonly kind: 'history';
  readonly event:
    | 'started'
    | 'messageReceived'
    | 'timerFired'
    | 'entered'
    | 'completed'
    | 'interrupted'
    | 'flowTaken'
    | 'sent'
    | 'attemptFailed'
    | 'attemptStarted'
    | 'errorThrown'
    | 'escalationThrown'
    | 'signalThrown'
    | 'signalReceived'
    | 'conditionMet'
    | 'nameMissing'
    | 'compensationThrown'
    | 'reportAwaited'
    | 'lateSuccess'
    | 'lateFailure'
    | 'outcomeUnknown'
    | 'undoSkipped'
    | 'decided'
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
    | 'cancelled'
    | 'ended';
  readonly elementId: string | null;
  /** Facts: `flowId`, `channel`, `idempotencyKey`, `code`, … */
  readonly detail: Readonly<Record<string, string | number | boolean | null>>;
  /** Only an audited element has a payload. Sensitive values are left out of it (audit.ts). */
  readonly payload?: Value;
}

/** Codes of a refusal are rows of `engine/core/state/codes.ts`. */
export type AdvanceResult =
  | { readonly kind: 'advanced'; readonly snapshot: Snapshot; readonly effects: readonly Effect[] }
  /**
   * Nothing changed: the turn needs more than it was given. Give it and apply the stimulus again.
   * `needsParts`: all parts of the instance. `records`: of data stores, by `AdvanceContext.records`.
   */
  | {
      readonly kind: 'incomplete';
      readonly needsParts: boolean;
      readonly needsRequests?: true;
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

/** One thing that is in the way, and where. */
export interface RefusalReason {
  /** The id is from the instance's present model. It is null if the obstacle concerns no single element. */
  readonly elementId: string | null;
  readonly tokenId: number | null;
  readonly message: string;
}

/** One record of a data store of the instance's tenant. */
export interface RecordKey {
  readonly store: string;
  readonly key: string;
  /** Without a table, the record is in the engine's own. */
  readonly table?: StoreTable;
  /** It must be locked until the turn's commit. */
  readonly isForUpdate: boolean;
}

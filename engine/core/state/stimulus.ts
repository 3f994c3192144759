/** A stimulus is the input of `advance`: one thing that has happened to one instance. */
import type { TraceContext } from '../../../base/http/trace-context.ts';
import type { Context, TemporalKind, Value } from '../../../definitions/data/values/value.ts';
import type { Decision } from '../../../definitions/dmn/decisions.ts';
import type { CompiledExpression, CostLimits } from '../../../definitions/feel.ts';
import type { CallBinding } from '../../../definitions/model/call-binding.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../../definitions/model/package-model.ts';
import type { PersonNames, UserTaskFacts, UserTaskSetting } from '../../../definitions/model/user-task.ts';
import type { Acceptance, Dequeued, Envelope, QueuePlace } from '../mailbox/mailbox.ts';
import type { HistorySummary } from '../migration/history-summary.ts';
import type { StoredMarks } from '../secrets/instance-marks.ts';
import type { Secrets } from '../secrets/mark-types.ts';
import type { RecordKey } from './effect.ts';
import type { InboundMessage } from './inbound-message.ts';
import type { RequestState } from './interrupted-call.ts';
import type { Position } from './position.ts';
import type { AliasValue, CallError, ReplyAddress } from './snapshot.ts';

export type { DedupKey, InboundMessage, ScopedResult } from './inbound-message.ts';

export type Stimulus =
  /**
   * Starts an instance; there must be no snapshot. Routing has chosen `startEventId`: a start event, an instantiating receive
   * task, or a catch event or receive task after an instantiating gateway. If it is null, the process begins as a called process
   * does (`ProcessDefinition.start`).
   */
  | {
      readonly kind: 'start';
      readonly startEventId: string | null;
      /** Which trigger of the start event has occurred. Default: the first. */
      readonly trigger?: number;
      readonly message: InboundMessage | null;
      /** The signal's payload, if a signal starts the instance. */
      readonly signal?: Value;
      readonly signalSecrets?: Secrets;
      readonly variables: Context;
      readonly replyTo: ReplyAddress | null;
      /** A unique alias to register. While the instance runs, it keeps a second one with this key from starting. */
      readonly startKey?: AliasValue;
      /** This is the trace of a request or signal that starts the instance without a message. Only the commit reads it. */
      readonly trace?: TraceContext;
      /** An alias to register, by which the live instances of a channel are counted. */
      readonly countedAs?: AliasValue;
      /** The elements at which the instance begins instead of at a start event. `startEventId` is then null. */
      readonly position?: Position;
      /** With a position, the instance gets the aliases of this start, as if the payload had come there. */
      readonly skippedStart?: { readonly nodeId: string; readonly trigger: number; readonly payload: Value };
      /** The person whose request starts the instance. */
      readonly startedBy?: string | null;
      /** The variables come from another instance, which had these marks. */
      readonly marks?: StoredMarks;
    }
  /**
   * A message for a wait on `channel`. The wait is found by `key`, the idempotency key of a request, or by `aliases`. If the
   * message is addressed to this instance, the oldest message wait on the channel takes it.
   */
  | {
      readonly kind: 'message';
      readonly channel: string;
      readonly key: string | null;
      readonly aliases: readonly AliasValue[];
      readonly isAddressed?: boolean;
      /** Restricts the message to the waits of this called instance, or of the root instance for 0. */
      readonly callId?: number | undefined;
      /** Publishes the message: each of these processes receives it once, whether it is the instance's own or a called one. */
      readonly processes?: ProcessChoice;
      /** Set if the message is a call's response that a failed instance must keep until it is repaired. */
      readonly isKept?: true;
      /** A worker has reported it through another engine's API, so a suspended instance refuses it. */
      readonly heedsSuspension?: true;
      /** Set if an operator gives the outcome of a delivery, which must still be out of attempts. */
      readonly isResolution?: true;
      /** The instance may queue the message. */
      readonly envelope?: Envelope;
      /** The message comes out of the instance's mailbox, which has its keys. */
      readonly dequeued?: Dequeued;
      readonly message: InboundMessage;
    }
  /** Describes the message at this place of the mailbox. With null, that has been given up or discarded. */
  | (QueuePlace & { readonly kind: 'queueHead'; readonly head: Acceptance | null })
  | { readonly kind: 'timer'; readonly waitId: number }
  /** An operator fires the timer now, whenever it is due. A cycle keeps its later times. */
  | { readonly kind: 'fireTimer'; readonly waitId: number }
  /** An operator moves the timer. A date that follows its variables keeps this time until one of them changes. */
  | { readonly kind: 'setTimer'; readonly waitId: number; readonly dueAtMs: number }
  /** A signal from outside the instance, which satisfies all waits for it. Only the commit reads `trace`. */
  | {
      readonly kind: 'signal';
      readonly name: string;
      readonly payload: Value;
      readonly secrets?: Secrets;
      readonly trace?: TraceContext;
    }
  /** The worker of the call that waits under `key` reports a BPMN error. */
  | (CallError & {
      readonly kind: 'callError';
      readonly key: string;
      readonly isKept?: true;
      readonly heedsSuspension?: true;
      readonly isResolution?: true;
    })
  /** The worker of the call under `key` has reported a failure with variables, which are local to the task. */
  | { readonly kind: 'setCallVariables'; readonly key: string; readonly variables: Context }
  /** The task of the call under `key` is terminal, and its channel has `on-terminal: suspend`. Its failure may have variables. */
  | { readonly kind: 'callSuspended'; readonly key: string; readonly variables?: Context | undefined }
  /** An operator has given a suspended call's task new attempts. `channel` is set if the task was upgraded to another channel. */
  | { readonly kind: 'callResumed'; readonly key: string; readonly channel?: string | undefined }
  /** An operator has removed the terminal task of the call under `key`, so that the call is made again. A delivery is withdrawn here. */
  | { readonly kind: 'callRenewed'; readonly key: string; readonly isDelivery?: true }
  /** The service has taken the request of the call under `key` with this HTTP status, and has not answered it. */
  | { readonly kind: 'callAccepted'; readonly key: string; readonly status: number }
  /** The current attempt of the call that waits under `key` has failed. This applies to calls with `q:retry`. */
  | {
      readonly kind: 'callFailed';
      readonly key: string;
      readonly code: string;
      readonly message: string;
      /** The call's request has attempts of its own, and has been given up. A handler that names the failure takes it. */
      readonly isTerminal?: true;
      /** The request may have had its effect. A guarded call must then not be repeated under a new key. */
      readonly isInDoubt?: true;
      readonly hasResultAfterStop?: true;
      readonly isKept?: true;
      readonly minDelayMs?: number;
    }
  | (UserTaskCommand & {
      readonly kind: 'completeUserTask';
      readonly variables: Context;
      /** These note the types that the client has given the variables. The fields of an `output` have none. */
      readonly notes?: Context;
      /** The person was shown this secret, so their answer is hidden. */
      readonly secret?: string;
      /** The list of completed tasks shows this. */
      readonly summary?: Context;
    })
  /** A null assignee leaves the task unassigned. */
  | (UserTaskCommand & { readonly kind: 'assignUserTask'; readonly assignee: string | null })
  | (UserTaskCommand & UserTaskUpdate & { readonly kind: 'updateUserTask' })
  /** Evaluates the settings of the user tasks that release 0.1.0 created. */
  | { readonly kind: 'describeUserTasks' }
  /** Somebody starts an activity of the ad hoc sub-process at which `tokenId` waits. */
  | {
      readonly kind: 'launchActivity';
      readonly tokenId: number;
      readonly activityId: string;
      readonly variables: Context;
    }
  /** Somebody says that the ad hoc sub-process at which `tokenId` waits is done. */
  | { readonly kind: 'completeAdHoc'; readonly tokenId: number }
  /** Sets variables in the token's scope, or without a token in the called or root instance. Conditions are then evaluated again. */
  | {
      readonly kind: 'setVariables';
      readonly tokenId: number | null;
      readonly callId?: number;
      /** Writes into the token's element itself, or wherever that element sees each name (local-variables.ts). */
      readonly reach?: 'local' | 'nearest';
      /** A string that replaces a date, a time or a duration is read as one (keep-types.ts). Only the APIs of other engines leave this out. */
      readonly keepsTypes?: boolean;
      /** The strings at these paths are read as values of these types. */
      readonly types?: Readonly<Record<string, TemporalKind>> | undefined;
      /** Chooses the tokens at this element instead of `tokenId` (seen-from.ts). */
      readonly elementId?: string | undefined;
      readonly variables: Context;
    }
  /**
   * An operator gives a call with an incident its result, or says with null that it has none. An interrupted call is then undone or
   * let go. A call that still waits goes on, or times out.
   */
  | {
      readonly kind: 'resolveCall';
      readonly interruptedCallId: number;
      readonly undo: { readonly result: Value } | null;
    }
  /** Run the failed elements again, after the cause is gone. */
  | { readonly kind: 'retry' }
  /** An operator moves tokens to other elements. `variables` are first written to the root scope. */
  | {
      readonly kind: 'move';
      readonly moves: readonly Move[];
      readonly variables: Context;
      /** The move may leave unsettled calls behind. Otherwise it is refused for them. */
      readonly abandons?: boolean | undefined;
    }
  /** An operator cancels and starts activities in a called instance, or in the root if `callId` is 0. `variables` are written first. */
  | {
      readonly kind: 'modify';
      readonly callId: number;
      readonly instructions: readonly Modification[];
      readonly variables: Context;
    }
  /**
   * An operator migrates the instance to the process with the same id in another deployment. `elements` maps ids of flow nodes
   * and sequence flows from the old model to the new one. Unlisted elements keep their ids.
   */
  | {
      readonly kind: 'migrate';
      readonly deploymentId: string;
      readonly elements: Readonly<Record<string, string>>;
      /** Undo steps take what was not kept of these variables from their current values (migration/undo-data.ts). */
      readonly useCurrent?: readonly string[] | undefined;
      /** Findings with these codes do not refuse the migration. */
      readonly accepted?: readonly string[] | undefined;
    }
  /** An administrator stops the instance permanently. It can then only be cancelled. */
  | { readonly kind: 'block'; readonly reason: string; readonly actor: string | null }
  /** An operator stops the instance until a `resume`. `actor` is that operator's name. */
  | {
      readonly kind: 'pause';
      readonly reason: string | null;
      readonly actor?: string | null;
      readonly isSuspension?: true;
    }
  | { readonly kind: 'resume' }
  /** Ends a called instance, and with it its call activity. */
  | { readonly kind: 'cancelCall'; readonly callId: number; readonly reason: string }
  | {
      readonly kind: 'cancel';
      readonly reason: string;
      readonly lastWork?: LastWork;
      readonly compensates?: boolean | undefined;
    };

/** Says which work the elements of a depth-first process still do when their instance is cancelled. By default they do none. */
export interface LastWork {
  readonly listeners: boolean;
  readonly outputs: boolean;
}

/** The fields that all commands on a user task share. `tokenId` is the token that waits at the task. */
export interface UserTaskCommand {
  readonly tokenId: number;
  /** The part that holds the token. Without it, all parts may have to be read. */
  readonly partId?: number | null;
  /** The history names this user as the author of the command. */
  readonly user?: string | null;
  /** The principal that completes the task for `user`, such as a portal. `user` is null if it has named nobody. */
  readonly via?: string;
  /** Says who is behind the names in this command. A name without an entry is compared exactly. */
  readonly people?: readonly PersonNames[];
  /** If this is set, the command is refused when the task is assigned to anybody else. */
  readonly unlessOtherThan?: string;
  /** If this is set, the command is refused when the task has no assignee. */
  readonly needsAssignee?: boolean;
  /** The assignee in the task's row. It is used for a wait that release 0.1.0 created, which records no assignee. */
  readonly listedAssignee?: string | null;
}

export interface UserTaskUpdate {
  /** The user task's settings to change. Null clears a setting. */
  readonly settings: { readonly [Name in UserTaskSetting]?: UserTaskFacts[Name] | null };
  /** Adds or removes one candidate in the current list, so that concurrent updates do not overwrite each other. */
  readonly candidate?: {
    readonly setting: 'candidateUsers' | 'candidateGroups';
    readonly name: string;
    readonly isAdded: boolean;
  };
}

export type UserTaskStimulus = Extract<Stimulus, { readonly kind: `${string}UserTask` }>;

/** Selects, by id, the processes that may receive a published message. */
export interface ProcessChoice {
  /** The ids of the processes that may receive the message, or null for all. */
  readonly only: readonly string[] | null;
  readonly except: readonly string[];
}

/** An instruction to move one token to another element in the same scope. */
export interface Move {
  readonly from: string;
  /** This may be null if only one token is at `from`. */
  readonly tokenId: number | null;
  readonly to: string;
}

export interface Modification {
  readonly action: 'cancel' | 'start';
  /** The id of the flow node to cancel or start. A start may also name a sequence flow. */
  readonly elementId: string;
  /** The token to cancel (null: all at the element), or the token of the sub-process to start in (0: the process; null: the innermost). */
  readonly tokenId: number | null;
}

/** The context is all that `advance` may know of the world. Everything in it is a value. */
export interface AdvanceContext {
  readonly instanceId: string;
  readonly deploymentId: string;
  /**
   * The turn's time by the database's clock, in milliseconds since the epoch. Read only where the result depends on it:
   * a turn that does not read it saves a round trip to the database.
   */
  readonly nowMs: number;
  /** Returns the end of a timeout that begins in this turn, usually without that round trip. By default it counts from `nowMs`. */
  readonly deadlineAfter?: (timeoutMs: number) => number;
  /** The time of the instance's last stored turn. It may be absent if this replica made that turn (K5 in keys/places.ts). */
  readonly lastTurnAtMs?: number | undefined;
  /** Returns the secret from which the keys of a loop's items are derived (keys/item-ids.ts). */
  readonly keySecret?: (() => string) | undefined;
  /** These limit the cost of the turn. Without them, the default limits apply. */
  readonly costLimits?: CostLimits;
  /** The most data that the instance may hold (size-limit.ts). If it is absent, there is no limit. */
  readonly maxInstanceBytes?: number;
  /** Whether the deployment declares subject keys. The turn then reports the variables of each scope that it ends. */
  hasSubjectKeys?(deploymentId: string): boolean;
  /** The channels that the package can send to. If this is absent, destinations are not checked. */
  readonly channels?: ChannelDirectory | undefined;
  /** Finds the processes that call activities run. If it is absent, no other process can be called. */
  readonly calls?: CallDirectory;
  /** The data store records that the turn's transaction has read. If the core needs another, it returns `incomplete`. */
  readonly records?: RecordReader;
  /** Unique alias values that other instances hold, as `aliasKeyText` writes them; registering one fails. */
  readonly takenAliases?: ReadonlySet<string>;
  /**
   * Returns the state of a call's request, null if it has no row, or undefined if the rows have not been read yet.
   * Without this method, no request has begun.
   */
  requestOf?(idempotencyKey: string): RequestState | null | undefined;
  /** Sums up the instance's history. Returns null if that is too long, damaged or incomplete, or undefined if it has not been read yet. */
  history?(): HistorySummary | null | undefined;
  /** Lists the other deployments whose processes the instance has called, or returns undefined if they have not been read yet. */
  calledDeployments?(): readonly string[] | undefined;
  /** Lists the senders of the queued messages that await no answer, or returns undefined if they have not been read yet. */
  undelivered?(): readonly Sender[] | undefined;
}

export interface Sender {
  readonly processId: string;
  readonly elementId: string;
}

export interface CallDirectory {
  /** Finds the process that a call from the given deployment currently refers to, or returns null. */
  resolve(
    processId: string,
    binding: CallBinding<string>,
    callerDeploymentId: string,
  ): { readonly deploymentId: string; readonly process: ProcessDefinition } | null;
  /** Finds the decision that a call refers to. Without this method, a task finds only the decisions of its own package. */
  resolveDecision?(
    decisionId: string,
    binding: CallBinding<string>,
    callerDeploymentId: string,
  ): { readonly deploymentId: string; readonly decision: Decision } | null;
  /** Returns a process of a given deployment, or null. It must find the process of every `called` scope in the snapshot. */
  get(deploymentId: string, processId: string): ProcessDefinition | null;
  /** Without this method, a migration does not compare stored values with the package's types. */
  packageOf?(deploymentId: string): PackageModel | undefined;
  /** Returns the channels that the deployment's package can send to. */
  channelsOf(deploymentId: string): ChannelDirectory | undefined;
}

export interface ChannelDirectory {
  has(name: string): boolean;
  definitionOf?(name: string): ChannelDefinition | undefined;
  /** Returns the name of the channel's service if an operator has paused that, and otherwise null. */
  pausedServiceOf?(name: string): string | null;
  /** Tells when a sender on the channel is answered. */
  ackModeOf?(name: string): ChannelDefinition['ackMode'] | undefined;
  /** Returns the channel's `task: priority` expression, or null if it has none. Without this method, no channel has one. */
  taskPriorityOf?(name: string): CompiledExpression | null;
  /** Returns `task: fairness-key` of the channel, or null if it has none. */
  fairnessKeyOf?(name: string): CompiledExpression | null;
  /** Returns the channel whose format outgoing messages must have. It is undefined for a pull channel, whose codec is for results. */
  outgoingOf?(name: string): ChannelDefinition | undefined;
  /** Explains why the body does not match the channel's `task: input` schema, or returns null if it does. */
  inputViolation?(name: string, body: Value): string | null;
  /** Explains why the value does not match the schema in that folder of the package, or returns null if it does. */
  schemaViolation?(schemaName: string, value: Value): string | null;
  /** Whether the name can be a computed job type: it names a pull channel that takes results, or no channel of the package. */
  acceptsJobs?(name: string): boolean;
  /** The operator's ceiling for the retries of a task. */
  readonly maxRetries?: number;
  /** These ceilings bind a call that workers do and that is repeated as a whole. */
  readonly retryCeilings?: { readonly maxRetries: number; readonly maxRetryTimeoutMs: number } | null;
}

export interface RecordReader {
  /** Returns the record's value, or null if it does not exist. Returns undefined if it is not loaded, or not locked as the key asks. */
  get(key: RecordKey): Value | undefined;
  /** Returns the record's write count and last write time, which is null for this commit. Returns undefined if it is not loaded. */
  revisionOf(key: RecordKey): { readonly rev: number; readonly atMs: number | null } | undefined;
  /** Returns the marks that a loaded record has kept, if any. */
  secretsOf(key: RecordKey): Secrets | undefined;
  /** Describes a known problem with a record in a package's table, such as `cannot be read`, or returns null. */
  problemWith(key: RecordKey, isWrite: boolean): string | null;
}

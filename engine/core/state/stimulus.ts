/** A stimulus is the input of `advance`: one thing that has happened to one instance. */
import type { TraceContext } from '../../../base/trace-context.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { Decision } from '../../../definitions/dmn/decisions.ts';
import type { CompiledExpression, CostLimits } from '../../../definitions/feel.ts';
import type { CallBinding } from '../../../definitions/model/call-binding.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import type { UserTaskFacts, UserTaskSetting } from '../../../definitions/model/user-task.ts';
import type { RecordKey } from './effect.ts';
import type { InboundMessage } from './inbound-message.ts';
import type { RequestState } from './interrupted-call.ts';
import type { Position } from './position.ts';
import type { AliasValue, CallError, ReplyAddress } from './snapshot.ts';

export type { DedupKey, InboundMessage, ScopedResult } from './inbound-message.ts';

export type Stimulus =
  /**
   * Start an instance; the snapshot must be absent. `startEventId` was chosen by the routing: a start event,
   * or a receive task that instantiates, or a catch event or receive task behind a gateway that does. Null:
   * the process begins as a called one does (`ProcessDefinition.start`).
   */
  | {
      readonly kind: 'start';
      readonly startEventId: string | null;
      /** Which trigger of the start event has occurred. Default: the first. */
      readonly trigger?: number;
      readonly message: InboundMessage | null;
      /** The payload of the signal, when it is one that starts the instance. */
      readonly signal?: Value;
      readonly variables: Context;
      readonly replyTo: ReplyAddress | null;
      /** A unique alias to register. While the instance runs, it keeps a second one with this key from starting. */
      readonly startKey?: AliasValue;
      /** This is the trace of a request or signal that starts the instance without a message. Only the commit reads it. */
      readonly trace?: TraceContext;
      /** An alias to register, by which the live instances of a channel are counted. */
      readonly countedAs?: AliasValue;
      /** Where it begins instead; `startEventId` is null then. */
      readonly position?: Position;
    }
  /**
   * A message for a wait on `channel`, found by `key` (implicit) or by `aliases` (evaluated over the message). An
   * addressed one is for this very instance: the oldest wait for a message there takes it.
   */
  | {
      readonly kind: 'message';
      readonly channel: string;
      readonly key: string | null;
      readonly aliases: readonly AliasValue[];
      readonly isAddressed?: boolean;
      /** Only a wait of this called instance takes it; 0: only one of the root. */
      readonly callId?: number | undefined;
      /** Makes it a publication: each of these processes receives it once, the instance's own and those it has called. */
      readonly processes?: ProcessChoice;
      /** It answers the call under `key`, and a failed instance keeps it until it is repaired. */
      readonly isKept?: true;
      readonly message: InboundMessage;
    }
  | { readonly kind: 'timer'; readonly waitId: number }
  /** An operator fires the timer now, whenever it is due. A cycle keeps its later times. */
  | { readonly kind: 'fireTimer'; readonly waitId: number }
  /** A signal that somebody else threw. All waits for it are satisfied. Only the commit reads `trace`. */
  | { readonly kind: 'signal'; readonly name: string; readonly payload: Value; readonly trace?: TraceContext }
  /** The worker of the call that waits under `key` reports a BPMN error. */
  | (CallError & { readonly kind: 'callError'; readonly key: string; readonly isKept?: true })
  /** The task of the call under `key` is terminal, and its channel has `on-terminal: suspend`. */
  | { readonly kind: 'callSuspended'; readonly key: string }
  /** A person has given that task new retries. `channel`: it has been upgraded to this one. */
  | { readonly kind: 'callResumed'; readonly key: string; readonly channel?: string | undefined }
  /** The work of the call that waits under `key` could not be done: this attempt has failed. Of calls with `q:retry`. */
  | { readonly kind: 'callFailed'; readonly key: string; readonly code: string; readonly message: string }
  | (UserTaskCommand & { readonly kind: 'completeUserTask'; readonly variables: Context })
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
  /** Somebody writes variables, as seen from the token (null: from the called instance, or the root); conditions are looked at again. */
  | {
      readonly kind: 'setVariables';
      readonly tokenId: number | null;
      readonly callId?: number;
      readonly variables: Context;
    }
  /** An operator has an interrupted call undone with this result, or with null lets it go. */
  | {
      readonly kind: 'resolveCall';
      readonly interruptedCallId: number;
      readonly undo: { readonly result: Value } | null;
    }
  /** Run the failed elements again, after the cause is gone. */
  | { readonly kind: 'retry' }
  /** An operator puts tokens somewhere else. `variables` are written first, as seen from the root. */
  | { readonly kind: 'move'; readonly moves: readonly Move[]; readonly variables: Context }
  /** An operator cancels and starts activities of a called instance, or with 0 of the root. `variables` are written first. */
  | {
      readonly kind: 'modify';
      readonly callId: number;
      readonly instructions: readonly Modification[];
      readonly variables: Context;
    }
  /**
   * An operator lets the instance go on with the process of another deployment, that of the same id. `elements`: ids of
   * flow nodes and sequence flows of the old model to those of the new one; what is not named keeps its id.
   */
  | {
      readonly kind: 'migrate';
      readonly deploymentId: string;
      readonly elements: Readonly<Record<string, string>>;
    }
  /** An administrator stops the instance permanently. It can then only be cancelled. */
  | { readonly kind: 'block'; readonly reason: string; readonly actor: string | null }
  /** Ends a called instance, and with it its call activity. */
  | { readonly kind: 'cancelCall'; readonly callId: number; readonly reason: string }
  | { readonly kind: 'cancel'; readonly reason: string; readonly lastWork?: LastWork };

/** Says which work the elements of a depth-first process still do when their instance is cancelled. By default they do none. */
export interface LastWork {
  readonly listeners: boolean;
  readonly outputs: boolean;
}

/** About the user task at which `tokenId` waits. */
export interface UserTaskCommand {
  readonly tokenId: number;
  /** The part that holds the token. Without it, all parts may have to be read. */
  readonly partId?: number | null;
  /** The history names this user as the author of the command. */
  readonly user?: string | null;
  /** It is refused if the task has another assignee than this one; absent: it always applies. */
  readonly unlessOtherThan?: string;
  /** The assignee by the task's row. It counts for a wait of release 0.1.0, which records none. */
  readonly listedAssignee?: string | null;
}

export interface UserTaskUpdate {
  /** Null clears a setting. */
  readonly settings: { readonly [Name in UserTaskSetting]?: UserTaskFacts[Name] | null };
  /** Changes one name of a list as it is in this turn, so that two such updates keep each other's. */
  readonly candidate?: {
    readonly setting: 'candidateUsers' | 'candidateGroups';
    readonly name: string;
    readonly isAdded: boolean;
  };
}

export type UserTaskStimulus = Extract<Stimulus, { readonly kind: `${string}UserTask` }>;

/** Process ids. */
export interface ProcessChoice {
  /** Null allows every process. */
  readonly only: readonly string[] | null;
  readonly except: readonly string[];
}

/** One token, from the element where it is to another one in the same scope. */
export interface Move {
  readonly from: string;
  /** This may be null if only one token is at `from`. */
  readonly tokenId: number | null;
  readonly to: string;
}

export interface Modification {
  readonly action: 'cancel' | 'start';
  /** A flow node, or for a start also a sequence flow. */
  readonly elementId: string;
  /** To cancel: which token; null: all at the element. To start: that of the sub-process to begin in; 0: the process; null: any. */
  readonly tokenId: number | null;
}

/** The context is all that `advance` may know of the world. Everything in it is a value. */
export interface AdvanceContext {
  readonly instanceId: string;
  readonly deploymentId: string;
  /**
   * The turn's time by the database's clock, in milliseconds since the epoch. Read only where the result depends on it:
   * a turn that does not read it saves the intake a question to the database.
   */
  readonly nowMs: number;
  /** These limit the cost of the turn. Without them, the default limits apply. */
  readonly costLimits?: CostLimits;
  /** The operator has set `sutra.history.old-decision-values`. */
  readonly keepsOldDecisionValues?: boolean | undefined;
  /** The most data that the instance may hold (size-limit.ts); absent: any amount. */
  readonly maxInstanceBytes?: number;
  /** The channels that the package can send to; absent: not checked. */
  readonly channels?: ChannelDirectory | undefined;
  /** Finds processes that call activities run; absent: none can be called. */
  readonly calls?: CallDirectory;
  /** Records of data stores as read in the turn's transaction; what is not in here is asked for (`incomplete`). */
  readonly records?: RecordReader;
  /** Unique alias values that other instances hold, as `aliasKeyText` writes them; registering one fails. */
  readonly takenAliases?: ReadonlySet<string>;
  /**
   * Returns the state of a call's request, null if it has no row, or undefined if the rows have not been read yet.
   * Without this method, no request has begun.
   */
  requestOf?(idempotencyKey: string): RequestState | null | undefined;
}

export interface CallDirectory {
  /** The process that a call reaches now, or null. `callerDeploymentId`: whose process calls. */
  resolve(
    processId: string,
    binding: CallBinding<string>,
    callerDeploymentId: string,
  ): { readonly deploymentId: string; readonly process: ProcessDefinition } | null;
  /** Works like `resolve`, for a decision. Without it, a task finds only the decisions of its own package. */
  resolveDecision?(
    decisionId: string,
    binding: CallBinding<string>,
    callerDeploymentId: string,
  ): { readonly deploymentId: string; readonly decision: Decision } | null;
  /** A process that was called before. Must be there for every `called` scope of the snapshot. */
  get(deploymentId: string, processId: string): ProcessDefinition | null;
  /** Returns the channels that the deployment's package can send to. */
  channelsOf(deploymentId: string): ChannelDirectory | undefined;
}

export interface ChannelDirectory {
  has(name: string): boolean;
  /** `task: priority` of the channel; null: it has none. Absent: no channel has. */
  taskPriorityOf?(name: string): CompiledExpression | null;
  /** Returns `task: fairness-key` of the channel, or null if it has none. */
  fairnessKeyOf?(name: string): CompiledExpression | null;
  /** The channel, for the form that it gives its messages. Undefined for a pull channel, whose codec is that of the results. */
  outgoingOf?(name: string): ChannelDefinition | undefined;
  /** Why `task: input` of the channel rules the body out; null: it does not. */
  inputViolation?(name: string, body: Value): string | null;
  /** Whether a computed job type may be this name: a pull channel that takes answers, or none of the package. */
  acceptsJobs?(name: string): boolean;
  /** The operator's ceiling for the retries of a task. */
  readonly maxRetries?: number;
}

export interface RecordReader {
  /** The record's value, null when there is none; undefined when it was not read (for update, if asked). */
  get(key: RecordKey): Value | undefined;
  /** How often it was written, and when last; `atMs` is null in this very commit. Undefined: as for `get`. */
  revisionOf(key: RecordKey): { readonly rev: number; readonly atMs: number | null } | undefined;
  /** Describes a known problem with a record in a package's table, such as `cannot be read`, or returns null. */
  faultOf(key: RecordKey, isWrite: boolean): string | null;
}

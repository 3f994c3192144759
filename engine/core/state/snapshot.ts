/**
 * The durable state of a process instance at a quiescent point.
 *
 * S1 A snapshot is plain immutable data; `decodeSnapshot(encodeSnapshot(s))` deep-equals `s`.
 * S2 Every token sits in exactly one scope, at one flow node, in one state.
 * S3 Every wait belongs to a token or to a scope that exists; ending that ends its waits.
 * S4 `status` is `completed` or `terminated` if and only if there is no token, no wait and no scope
 *    but the root; a `failed` instance keeps its tokens, the failed ones in state `failed`.
 * S5 Ids are drawn from `nextSequence`, so the same stimuli give the same bytes.
 * S6 A part (the separately stored state of one run of a parallel multi-instance activity) refers to nothing in
 *    another part, and the rest of the snapshot refers to nothing in a part. So a turn loads only the parts
 *    that it concerns, and a wide multi-instance activity costs no more a turn than a narrow one.
 *    Only an interrupted call may refer to a part, which it then names.
 * Optional properties are absent, not null, when they are unused: most snapshots have none of them.
 */
import type { TraceContext } from '../../../base/http/trace-context.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { TimerTime } from '../../../definitions/model/time/timer-definition.ts';
import type { Schedule } from '../../../definitions/model/time/timer-times.ts';
import type { TaskListenerEvent, UserTaskFacts } from '../../../definitions/model/user-task.ts';
import type { BlockEnd, Mailbox } from '../mailbox/mailbox.ts';
import type { StoredMarks } from '../secrets/instance-marks.ts';
import type { CoreCode } from './codes.ts';
import type { InboundMessage } from './inbound-message.ts';
import type { InterruptedCall, ProcessReference } from './interrupted-call.ts';

export type InstanceStatus = 'running' | 'completed' | 'terminated' | 'failed';

export interface Snapshot {
  readonly formatVersion: 1;
  readonly instanceId: string;
  readonly deploymentId: string;
  readonly processId: string;
  readonly status: InstanceStatus;
  /** The next number for tokens, scopes, waits and idempotency keys. */
  readonly nextSequence: number;
  readonly scopes: readonly Scope[];
  readonly tokens: readonly Token[];
  readonly waits: readonly Wait[];
  /** The loaded parts, in the order of their ids. Absent parts are those that the turn was not given. */
  readonly parts?: readonly Part[];
  /** The size of the data in all parts, loaded or not (data/instance-size.ts). It is absent if the instance has no parts. */
  readonly partsBytes?: number;
  /** These activities can be compensated. They are in order of completion. */
  readonly compensations?: readonly CompensationRecord[];
  /** The compensation records refer to these large values (compensation/undo-values.ts). */
  readonly undoValues?: readonly (readonly [name: string, value: Value])[];
  /** Each of these variables may have changed since the compensation records up to this id were made (overwrites.ts). */
  readonly overwrites?: readonly (readonly [name: string, recordId: number])[];
  /** No running activity holds this dropped work (compensation/dropped-undo.ts). */
  readonly dropped?: readonly DroppedUndo[];
  /** All dropped work is listed. Only a model with `mayOweUndo` has the flag, and lacks it if an earlier release began the instance. */
  readonly knowsDrops?: true;
  readonly interruptedCalls?: readonly InterruptedCall[];
  /** Only releases before 0.9.0 stored these (calls/stored-doubts.ts). */
  readonly callsInDoubt?: readonly CallInDoubt[];
  /** Flows of these other deployments have left steps to undo, so each turn needs their models. */
  readonly undoDeploymentIds?: readonly string[];
  /** These are the revisions of data store records as they were last read (semantics/store-records.ts). */
  readonly revisions?: Readonly<Record<string, string>>;
  /** The pending work of depth-first processes while a worker runs inline code. The last item runs next (agenda.ts). */
  readonly agenda?: readonly AgendaItem[];
  /** Aliases registered by this instance: they stay until it ends. */
  readonly aliases: readonly AliasValue[];
  /** This is absent unless a message is queued or a timer is held. */
  readonly mailbox?: Mailbox;
  /** The key of the message that started the instance, beside which its reply is kept, or null. */
  readonly replyTo: ReplyAddress | null;
  /** Set once the sender of a later message has waited for a reply, so that tokens carry `requests`. */
  readonly tracksRequests?: true;
  /** The instance was cancelled with compensation, and only runs its undo steps. The flag outlasts its end. */
  readonly isCancelling?: true;
  /** Set while `failed`: the first unrepaired failure. */
  readonly failure: Failure | null;
  /** An operator has paused the instance, whatever its status (pause.ts). */
  readonly pause?: Pause;
  /** The ids of the waits whose timers and messages still occur although the instance has failed (deadlines.ts). */
  readonly deadlineIds?: readonly number[];
  /** This is absent if the instance has met no secret. */
  readonly marks?: StoredMarks;
  /** Only releases before 0.9.0 stored these two, in an instance with secrets. Its next turn drops them (secrets/snapshot-marks.ts). */
  readonly quotedValues?: unknown;
  readonly formerNames?: unknown;
  /** The distributed trace that the instance belongs to. The core neither reads nor returns it: the commit carries it on. */
  readonly trace?: TraceContext;
  /** The ends that the instance has reached, if all are known. The commit carries these on too (commit/apply/reached-ends.ts). */
  readonly ends?: readonly string[];
}

/** A scope holds tokens and variables. It is the process itself (id 0, no parent), a sub-process, or one of the kinds in `kind`. */
export interface Scope {
  readonly id: number;
  /** The scope whose variables are visible here, and that errors and escalations go to next. */
  readonly parentId: number | null;
  /** The process id, or the id of the activity whose scope this is. */
  readonly elementId: string;
  /** The token that waits for this scope to end, or null for the root and for an interrupted flow. It is not always in the parent scope. */
  readonly ownerTokenId: number | null;
  readonly variables: Context;
  /**
   * The kind is absent for the process, a sub-process or an event sub-process. A `frame` is one run of an activity that loops or
   * has local data, and holds one token at that activity. A `called` scope is the process that a call activity runs. A `handler`
   * is one run of a compensation handler. A `restored` scope is a completed sub-process, reopened for compensation.
   */
  readonly kind?: 'frame' | 'called' | 'handler' | 'restored';
  /** In the scope of a loop's run, this is the number of that run, from 0. */
  readonly index?: number;
  /** A `called` scope names the process that runs in it. For `isInstance` see called-instance.ts, and for `hasReturned` calls/returned-flows.ts. */
  readonly called?: {
    readonly deploymentId: string;
    readonly processId: string;
    readonly isInstance?: true;
    readonly hasReturned?: true;
  };
  /** Maps the id of each complex gateway that has fired and waits to be reset to the flows whose tokens it consumed. */
  readonly complexGateways?: Readonly<Record<string, readonly string[]>>;
  /** A process with `q:coverage` counts how many flows it has taken of each route. */
  readonly routes?: Readonly<Record<string, number>>;
  /** Stable keys are made from these two (keys/places.ts). */
  readonly place?: string;
  readonly visits?: readonly VisitCount[];
}

export type VisitCount = readonly [path: string, elementId: string, count: number];

export interface Token {
  /** The id identifies one visit to one node. The token gets a new id when it moves on. */
  readonly id: number;
  readonly scopeId: number;
  readonly elementId: string;
  /**
   * `waiting`: at a wait state, or owner of a child scope. `joining`: arrived at a parallel, inclusive or
   * complex join over `arrivedByFlowId`. `failed`: the element could not be executed.
   */
  readonly state: 'waiting' | 'joining' | 'failed';
  readonly arrivedByFlowId: string | null;
  /**
   * The phase at which a retry resumes a failed token. `entering` runs the element from its beginning. `completing` skips its
   * work, and makes its assignments and its reply. `leaving` only chooses the outgoing flows.
   */
  readonly failedIn?: 'entering' | 'completing' | 'leaving';
  /** A failed token keeps this much of its message or answer (data/kept-message.ts). */
  readonly message?: InboundMessage;
  /** The idempotency key of the answered call. Before its element, the token has that of a call which timed out, to use it again. */
  readonly callKey?: string;
  /** The loop's progress. It is set while the token waits for the runs of a looping activity. */
  readonly loop?: LoopState;
  /** This is set while the token waits for compensation handlers. */
  readonly compensating?: CompensationState;
  /** The flows that the element chose before its end listeners and output mappings ran (depth-first/phases.ts). */
  readonly chosenFlowIds?: readonly string[];
  /** Set on a token that has left the sequence flow and only runs end listeners or outputs. It says how its element or scope ended. */
  readonly ending?: Ending;
  /** The requests that the token's path has yet to answer (open-requests.ts). Without the list, that is only the start. */
  readonly requests?: readonly string[];
  /** The path has caught these errors, and may throw them again. */
  readonly caught?: readonly CaughtError[];
  /** This work was dropped inside the activity, whose own handler may yet cover it. */
  readonly dropped?: readonly DroppedUndo[];
  /** With stable keys, this is the last place that the visit has used (keys/places.ts). */
  readonly place?: string;
  /** The path is absent on the scope's main path (K3 in keys/places.ts). */
  readonly path?: string;
}

export interface CaughtError {
  readonly catcherId: string;
  readonly error: BpmnError;
}

export interface BpmnError {
  readonly code: string;
  /** A worker's failure may have a code of its own. The handler's variable gets it, but `code` chooses the handler. */
  readonly workerCode?: string | null;
  /** This is null if the error has only a code. */
  readonly message: string | null;
  /** The code with which the instance fails if nothing catches the error. */
  readonly uncaughtAs: CoreCode;
  /** Set if the message comes from a worker or an expression. It says whether the history may show it or must withhold it. */
  readonly reported?: 'shown' | 'withheld';
  /** Readers do not get the message, because it came from this secret. The flow does. */
  readonly messageHiddenBy?: string;
  /** The same holds for `workerCode`, or without one for `code`. */
  readonly codeHiddenBy?: string;
  /** A worker has sent these variables along, and they have been set where the error was thrown. */
  readonly variableNames?: readonly string[];
}

export type Ending = 'interrupted' | 'completed' | 'terminated';

export interface AgendaItem {
  /** The id of a token, or for a `signal` that of a wait. */
  readonly id: number;
  /**
   * The first three actions are the phases of a token. A `holding` token waits for inline work, and an `opening` one begins
   * the next run of its parallel loop. An interrupted token is `unwinding` if it has outputs to give, and else `dropping`.
   */
  readonly action:
    | 'entering'
    | 'completing'
    | 'leaving'
    | 'holding'
    | 'opening'
    | 'unwinding'
    | 'dropping'
    | 'signal';
  /** The token is at an asynchronous element, and has already let the other work go first. */
  readonly hasYielded?: true;
  /** A postponed result or message sets these variables when its turn comes. */
  readonly variables?: Context;
  readonly local?: Context;
  readonly payload?: Value;
  /** The event that waited for a signal, so that the history can name it if the wait has gone. */
  readonly elementId?: string;
}

/** How far the loop of an activity has come. BPMN 2.0.2 §10.3.8, the instance attributes. */
export interface LoopState {
  /** The number of runs, or null for a standard loop, which decides after each run. */
  readonly total: number | null;
  readonly started: number;
  readonly active: number;
  readonly completed: number;
  /** A loop over a collection keeps the items of the runs that have not started. */
  readonly items?: readonly Value[];
  /** If this is set, `items` is the whole list, which is stored only once, and this is the index of the next run's item. */
  readonly nextItem?: number;
  /** With stable keys, these name the runs, by run index (keys/item-ids.ts). A loop without them names each run by its index. */
  readonly itemIds?: readonly string[];
  /** The collected output of each finished run, by run index, unless the runs are stored as separate parts. */
  readonly outputs?: Readonly<Record<string, Value>>;
  /** The outputs that are not in `outputs`, in chunks (long-lists.ts). If this is absent, `outputs` has them all. */
  readonly earlierOutputs?: readonly (readonly (readonly [index: number, output: Value])[])[];
  /** Set if each run of the loop is stored as a separate part, outside the snapshot. */
  readonly isParted?: true;
  /** The parts may hold compensation records and running handlers. */
  readonly hasUndoInParts?: true;
  /** The called processes in the parts refer to these large values (calls/shared-inputs.ts). */
  readonly sharedInputs?: readonly Value[];
  /** With stable keys, the places of the runs follow from this one. */
  readonly place?: string;
}

/**
 * The state of one run of a parallel multi-instance activity, stored separately from the snapshot. The part of a completed run
 * has no scopes left, and is kept only for its output.
 */
export interface Part {
  /** A part has the id of its run's outermost scope. */
  readonly id: number;
  /** The token of the looping activity. */
  readonly ownerTokenId: number;
  readonly index: number;
  readonly scopes: readonly Scope[];
  readonly tokens: readonly Token[];
  readonly waits: readonly Wait[];
  readonly output?: Value;
  /** The records of the part's own scopes. They move to the snapshot when the run ends. */
  readonly compensations?: readonly CompensationRecord[];
}

/** An activity that has completed and can be compensated. BPMN 2.0.2 §10.7.1, §13.5.5. */
export interface CompensationRecord {
  readonly id: number;
  /** The scope in which the activity can be compensated. */
  readonly scopeId: number;
  readonly elementId: string;
  /** The id of the compensation handler, or null if the inner `records` or an event sub-process undo the activity. */
  readonly handlerId: string | null;
  /** The saved local variables of the run or sub-process, which its compensation handlers see. */
  readonly variables?: Context;
  /** These variables are null here. Each has the index of its value in `Snapshot.undoValues`. */
  readonly shared?: Readonly<Record<string, number>>;
  /** These are the activities inside a sub-process, or the runs of a loop, in order of completion. */
  readonly records?: readonly CompensationRecord[];
  /** The activity has called this flow, to which `variables` and `records` belong (compensation/called-flows.ts). */
  readonly called?: ProcessReference;
  /** `records` are runs of a parallel multi-instance activity: compensated at the same time. */
  readonly isParallel?: true;
  /** The record is no activity: it only holds a chunk of older records in their place (compensation-book.ts). */
  readonly isChunk?: true;
  /** The token of the activity that this record belongs to. The record cannot be compensated until that activity completes. */
  readonly pendingTokenId?: number;
  /** The activity did not complete, and the handler runs only if this interrupted call has succeeded. */
  readonly interruptedCallId?: number;
  /** With stable keys, the handler's scope gets this place. No two records have the same. */
  readonly place?: string;
}

/** Runs of an activity whose undo steps no compensation can reach. The ids are those of the model of the time. */
export interface DroppedUndo {
  readonly processId: string;
  readonly elementId: string;
  readonly stepIds: readonly string[];
  readonly count: number;
  /**
   * A cancellation with compensation raises an incident for work that is `owed`. Work is `released` if the model or an operator has
   * gone on without it, if its file is another engine's, or once it has that incident. `doubtful` work may not have been done.
   */
  readonly kind: 'owed' | 'released' | 'doubtful';
  /** The entry stands for the token's own activity, which still runs. */
  readonly isUnfinished?: true;
  /** A handler covers the work after all if this interrupted call has succeeded. */
  readonly callId?: number;
}

export interface CompensationState {
  /** The groups of compensation handlers that have yet to run. The last group runs next. */
  readonly groups: readonly CompensationGroup[];
  /** Set if the throw event does not wait for the handlers. This token was then created only to run them, and ends with them. */
  readonly isDetached?: true;
  /** Set if the token outlasts a terminate event, so that its scope must still end as terminated. */
  readonly isTerminating?: true;
  /** Set if the token undoes a late success beside the flow (compensation/late-successes.ts). */
  readonly isBesideFlow?: true;
}

/** Handlers that run at the same time. */
export type CompensationGroup = readonly CompensationRun[];

export interface CompensationRun {
  /** If this has `records`, it stands for runs of a loop whose handlers are not listed yet (H6 in compensation.ts). */
  readonly record: CompensationRecord;
  /** The scope that the handler runs in; a `restored` one is opened for records from inside a sub-process. */
  readonly scopeId: number;
}

interface WaitBase {
  readonly id: number;
  /** The token that waits. It is null for an event sub-process's start event, which waits as long as the scope `scopeId` lives. */
  readonly tokenId: number | null;
  readonly scopeId?: number;
  /** The node that continues when the wait is satisfied: the token's own, a boundary event, a catch event
   * after an event-based gateway, or the start event of an event sub-process. */
  readonly elementId: string;
  /** The index of the node's trigger that the wait is for. It is absent for the first trigger. */
  readonly trigger?: number;
  /** The name of the awaited message or signal came from a secret. */
  readonly isNameHidden?: true;
}

/** One attempt of a call: 1 is the first. The key is the idempotency key of its request. */
export interface CallAttempt {
  readonly attempt: number;
  readonly key: string;
}

/** A timer that follows its variables, or has a calendar, keeps these when it moves (timers/). Each is absent if it is not needed. */
export interface TimerMemory {
  /** The timer began at this time, which `now()` gives and from which a calendar counts. */
  readonly armedAtMs?: number;
  /** A non-interrupting timer has last fired for this value, or its cycle for the times up to this one. */
  readonly firedForMs?: number;
  /** This is the time before the calendar was applied. */
  readonly time?: TimerTime;
}

type TimerWaitBase = WaitBase & TimerMemory;

export type Wait =
  /** A timer has no due time at present, and so no row. With `hasFailed`, its time cannot be computed (timers/follow-variables.ts). */
  | (TimerWaitBase & { readonly kind: 'idle-timer'; readonly hasFailed?: true })
  | (TimerWaitBase & {
      readonly kind: 'timer';
      readonly dueAtMs: number;
      /** The model gives this time, but a command has chosen `dueAtMs`. */
      readonly computedMs?: number;
      readonly purpose: 'event' | 'call-timeout' | 'call-retry' | 'loop';
      /** The timer is due, but another event comes first, so it has no row (mailbox/next-event.ts). */
      readonly isHeld?: true;
      /** A `call-retry` timer makes this attempt when it is due. */
      readonly retry?: CallAttempt;
      /** For a repeating timer, the number of further firings (null for no limit) and the interval between them. */
      readonly cycle?: { readonly remaining: number | null; readonly intervalMs: number };
      /** If a cycle's intervals differ, this gives the later times, and `intervalMs` is only the next interval. */
      readonly schedule?: Schedule;
    })
  | (WaitBase & {
      readonly kind: 'message';
      readonly channel: string;
      /** The correlation keys that a message can match. With none, it must be addressed to the instance or echo the key of a send. */
      readonly aliases: readonly AliasValue[];
    })
  | (WaitBase & {
      readonly kind: 'call';
      /** The channel on which the answer comes. */
      readonly channel: string;
      readonly requestChannel: string;
      /** The request's idempotency key: the implicit correlation key of this very attempt. */
      readonly idempotencyKey: string;
      readonly aliases: readonly AliasValue[];
      /** The number of the attempt, from 1. It is higher only with `q:retry`. */
      readonly attempt: number;
      /** Set if the call's task is out of attempts, and keeps the instance failed until a person retries or resolves it (barrier.ts). */
      readonly isSuspended?: true;
      readonly kept?: KeptOutcome;
      /** The service has taken the request with this HTTP status, and the call waits for a later response. */
      readonly acceptedWith?: number;
      /** The request has held this secret, so its answer is hidden. */
      readonly secret?: string;
      /** The request is a GET or HEAD on a channel that computes its method. */
      readonly onlyReads?: true;
      /** The timeout has passed while an attempt was running, and the call awaits its outcome (calls/awaited-outcomes.ts). */
      readonly isOverdue?: true;
      /** The call itself has an incident, because its attempt has outlasted its lock too, or no answer has come. */
      readonly incident?: 'overdue' | 'unanswered';
      /** The local variables of a task that has no scope of its own (local-variables.ts). */
      readonly locals?: Context;
    })
  /** `task` is absent if release 0.1.0 created the wait. Its settings are then in the table `user_task` only. */
  | (WaitBase & {
      readonly kind: 'user-task';
      readonly task?: UserTaskFacts;
      /** A task with listeners keeps its id, because their jobs name it. */
      readonly taskId?: string;
      readonly change?: TaskChange;
      readonly locals?: Context;
    })
  | (WaitBase & { readonly kind: 'signal'; readonly name: string })
  /** A conditional event, which fires when its condition becomes true. `wasTrue` is the result of the last evaluation. */
  | (WaitBase & { readonly kind: 'condition'; readonly wasTrue: boolean })
  /** An ad hoc sub-process that waits for someone to launch an activity or to complete it. */
  | (WaitBase & { readonly kind: 'ad-hoc' })
  /** The token waits until the interrupted calls around it are settled (calls/holds.ts). With `retry`, that attempt is due. */
  | (WaitBase & {
      readonly kind: 'hold';
      readonly before: 'request' | 'end';
      readonly retry?: CallAttempt;
      /** The token waits instead for the handlers of its block. */
      readonly blockEnd?: BlockEnd;
    });

/** A call whose request may have had its effect, and without whose outcome the instance has gone on. */
export interface CallInDoubt {
  /** The id of the call's wait. It is 0 if a migration has put the call in doubt, and null if the call stands for others too. */
  readonly id: number | null;
  /** The token that has made the call, or the one that has failed because it could repeat it. */
  readonly tokenId: number;
  readonly elementId: string;
  readonly channel: string;
  readonly idempotencyKey: string;
}

/** A change of a user task that waits for its listeners. The token currently waits for the job of the listener at `index`. */
export interface TaskChange {
  readonly event: TaskListenerEvent;
  /** The position of the running listener among the listeners for this change. */
  readonly index: number;
  /** The user task's settings after the change, with the listeners' corrections so far. */
  readonly task: UserTaskFacts;
  readonly user?: string | null;
  /** The principal that completes the task for `user`. */
  readonly via?: string;
  /** The variables with which the user task is completed. Other changes have none. */
  readonly variables?: Context;
  /** While a task is being created, this holds the model's assignee, who gets the task after the listeners have run. */
  readonly assignee?: string;
}

/** A call's result or BPMN error that arrived while the instance was failed or paused. `sequence` orders the arrivals. */
export type KeptOutcome = { readonly sequence: number } & (
  | { readonly kind: 'result'; readonly message: InboundMessage }
  | { readonly kind: 'error'; readonly error: CallError; readonly request?: KeptRequest }
);

/** A kept error stands for this request, which was given up (kept-failures.ts). */
export interface KeptRequest {
  readonly code: string;
  /** A handler takes the failure, and not the call's `q:retry`. */
  readonly isHandled: boolean;
}

/** A BPMN error that a worker reports. */
export interface CallError {
  readonly code: string;
  readonly message: string | null;
  readonly variables: Context;
}

export interface AliasValue {
  readonly name: string;
  readonly value: string;
  /** The key came from a secret, so no view shows it. */
  readonly isSecret?: true;
  /** In the snapshot's own list, a key may name the channels on which it has been waited for (mailbox/arrivals.ts). */
  readonly awaitedOn?: readonly string[];
}

export interface ReplyAddress {
  readonly channel: string;
  /** This is null if the message had no dedup key. The reply is then not kept for duplicates. */
  readonly dedupKey: string | null;
}

export interface Pause {
  readonly atMs: number;
  readonly reason: string | null;
  /** The operator's name. There is none while authentication is off. */
  readonly actor: string | null;
  /** A client of another engine's API has suspended the instance, so the reports of that API's workers are refused and not kept. */
  readonly isSuspension?: true;
}

export interface Failure {
  readonly code: string;
  readonly message: string;
  /** The message without anything withheld, for those who may reveal secrets. */
  readonly hiddenMessage?: string;
  readonly elementId: string;
  readonly tokenId: number | null;
  readonly atMs: number;
}

export type WaitOf<Kind extends Wait['kind']> = Extract<Wait, { readonly kind: Kind }>;

/**
 * The compiled process model: what a BPMN file means to the engine, checked and immutable.
 *
 * M1 Every id in `incoming`, `outgoing`, `boundaryEventIds`, `attachedToId` and `children` exists in
 *    the same process.
 * M2 Every node that a token can reach has a kind that the core executes; anything else was refused.
 * M3 Expressions are compiled: a model that exists cannot fail to parse later.
 * M4 Everything carries a `place`, so that a fault at run time names file, line, column and element.
 */
import type { Place } from '../../base/engine-error.ts';
import type { Decision } from '../dmn/decisions.ts';
import type { Edition } from '../edition.ts';
import type { CompiledExpression } from '../feel.ts';
import type { CallBinding, DecisionCall } from './call-binding.ts';
import type { CompensationCatch, CompensationThrow } from './compensation.ts';
import type { CoverageTask, Route } from './coverage.ts';
import type { StoreReference, StoreTable } from './data-store.ts';
import type { DepthFirstModel } from './depth-first.ts';
import type { LoopDefinition } from './loop-definition.ts';
import type {
  AliasDefinition,
  MessageVariable,
  Rendering,
  HeaderDefinition,
  ParamDefinition,
  ReplyDefinition,
  SendDefinition,
  SourceDefinition,
} from './messaging.ts';
import type { RetrySettings } from './retry.ts';
import type { TimerDefinition } from './timer-definition.ts';
import type { TaskListenerEvent, UserTaskDetails } from './user-task.ts';
import type { CodeOptions, JobDefinition, SignalOptions, SignalThrowOptions } from './vendor-model.ts';

export interface ProcessDefinition {
  readonly id: string;
  readonly name: string | null;
  /** A call can be bound to this tag. If it is absent, the package's version stands for it. */
  readonly versionTag?: string;
  /** A process has the edition of its package. If this is absent, the current one applies. */
  readonly edition?: Edition;
  /** The process's file was made for Camunda 7 or one of its forks. */
  readonly isCamunda7?: true;
  /** `camunda:historyTimeToLive` as it is written. The package's `retention` says whether it counts. */
  readonly historyTimeToLive?: string;
  /** `camunda:properties` by the id of their element. */
  readonly extensionProperties?: ReadonlyMap<string, Readonly<Record<string, string | null>>>;
  readonly place: Place;
  /** All flow nodes of the process, those inside sub-processes included, by id. */
  readonly nodes: ReadonlyMap<string, FlowNode>;
  readonly flows: ReadonlyMap<string, SequenceFlow>;
  /** Ids of the flow nodes directly inside the process. */
  readonly children: readonly string[];
  /** Tokens begin at these nodes when the process is started by its id or called. */
  readonly start: ScopeStart;
  /** The start event with a trigger at which it begins then, if `start` is empty. Absent: it cannot be started so. */
  readonly fallbackStartId?: string;
  /** These are the tables of the stores in `datastores.yaml`. They are known once the package is deployed. */
  readonly storeTables?: ReadonlyMap<string, StoreTable>;
  /** The transactions that write or lock such a store: each is a transaction of the database. */
  readonly atomicIds?: ReadonlySet<string>;
  /** Event sub-processes directly inside the process, in document order. */
  readonly eventSubProcessIds: readonly string[];
  /** Declared variables (`q:variables`, data objects, properties), by name. */
  readonly variables: ReadonlyMap<string, VariableDeclaration>;
  /** `q:audit` on the process: what is written from outside is audited, see `NodeBase`. */
  readonly isAudited?: true;
  /** Names of the package's data that are never shown in a history (sensitive-names.ts). Absent: there are none. */
  readonly sensitiveNames?: ReadonlySet<string>;
  readonly routes?: readonly Route[];
  /** Variables that the engine writes, and that are as if they were declared sensitive. */
  readonly hiddenNames?: readonly string[];
  /** The process reads these variables, so each message sets them. */
  readonly messageVariables?: readonly MessageVariable[];
  /** The process reads facts that only the original format has in `event`, such as `event.idempotencyKey`. */
  readonly readsEventFacts?: true;
  /** Mappings and event payloads follow Camunda 8's rules (engine/core/data/camunda8-mappings.ts). */
  readonly hasCamunda8Variables?: true;
  /** The condition of a flow, or a completion condition, fails if it gives null. Absent: null counts as false. */
  readonly hasStrictConditions?: true;
  /** If this is absent, tokens take turns by the rules of BPMN. */
  readonly depthFirst?: DepthFirstModel;
}

/**
 * Ids of the nodes that get a token when a scope begins by itself: its one none start event; or, when it has
 * no start event at all, every activity, gateway and event without an incoming sequence flow that is neither
 * a boundary event, an event sub-process, a compensation handler nor a link target. Empty: it cannot begin by
 * itself (a process with only message starts, an ad hoc sub-process, an event sub-process).
 * BPMN 2.0.2 §13.2, §10.5.2 (the implicit start).
 */
export type ScopeStart = readonly string[];

export interface SequenceFlow {
  readonly id: string;
  readonly name: string | null;
  readonly sourceId: string;
  readonly targetId: string;
  readonly condition: CompiledExpression | null;
  readonly place: Place;
}

export interface VariableDeclaration {
  readonly name: string;
  readonly type: string | null;
  /** Never shown by the operate routes, never in history. */
  readonly isSensitive: boolean;
  /** The author wrote `sensitive: false`, so it is shown even if it is computed from a sensitive value. */
  readonly isOpen?: true;
  readonly isTransient: boolean;
  /** The variable's value names a person, whose instances can be erased by it. */
  readonly isSubjectKey?: true;
}

interface NodeBase {
  readonly id: string;
  readonly name: string | null;
  readonly place: Place;
  /** The process id or the sub-process id that directly contains this node. */
  readonly parentId: string;
  readonly incoming: readonly string[];
  readonly outgoing: readonly string[];
  /** `q:audit`, its own or of what it is in: the history has the payloads that come to it and go from it. */
  readonly isAudited?: true;
  /** A business rule task whose `q:audit` says no, so that its decision is not recorded. */
  readonly isUnaudited?: true;
}

interface ActivityBase extends NodeBase {
  readonly boundaryEventIds: readonly string[];
  /** The outgoing flow taken when no condition holds, or null. BPMN 2.0.2 §10.2 "default". */
  readonly defaultFlowId: string | null;
  /** Runs only to undo another activity; no sequence flow leads to it or from it. BPMN 2.0.2 §10.7. */
  readonly isForCompensation: boolean;
  readonly loop: LoopDefinition | null;
  readonly data: ActivityData;
}

export type { LoopDefinition, MultiInstanceLoop, StandardLoop } from './loop-definition.ts';

// --- data --------------------------------------------------------------------------------------

/** An activity reads this data when it begins, and writes it when it is done. BPMN 2.0.2 §10.4.2. */
export interface ActivityData {
  /** Data inputs and outputs by name: variables local to the activity. */
  readonly locals: readonly string[];
  /** Run in document order when the activity begins. */
  readonly inputs: readonly DataMapping[];
  /** Run in document order when its work is done. */
  readonly outputs: readonly DataMapping[];
  /** `q:local`: what its work gives stays in the activity, and only `outputs` go out of it. */
  readonly isClosed: boolean;
}

/** One data association without an assignment, or one `bpmn:assignment`. */
export interface DataMapping {
  readonly from:
    | { readonly kind: 'expression'; readonly expression: CompiledExpression }
    | { readonly kind: 'store'; readonly store: StoreReference };
  readonly to:
    | { readonly kind: 'variable'; readonly path: readonly string[] }
    | { readonly kind: 'store'; readonly store: StoreReference };
  readonly place: Place;
}

// --- q: vocabulary -----------------------------------------------------------------------------

export type {
  AliasDefinition,
  Rendering,
  HeaderDefinition,
  ParamDefinition,
  ReplyDefinition,
  SendDefinition,
  SourceDefinition,
} from './messaging.ts';

// --- events ------------------------------------------------------------------------------------

export type { RepeatingInterval, TimerDefinition } from './timer-definition.ts';

/** One event definition of an event that catches. BPMN 2.0.2 §10.5.5. */
export type CatchDefinition =
  | {
      readonly kind: 'message';
      readonly source: SourceDefinition;
      readonly aliases: readonly AliasDefinition[];
    }
  | { readonly kind: 'timer'; readonly timer: TimerDefinition }
  /** The payload goes to `variable`; null: a context becomes variables, another payload is dropped. */
  | (SignalOptions & {
      readonly kind: 'signal';
      readonly name: string;
      readonly variable: string | null;
      readonly place: Place;
    })
  | { readonly kind: 'conditional'; readonly condition: CompiledExpression; readonly place: Place }
  /** Boundary events and event sub-processes. A null code catches every BPMN error. */
  | {
      readonly kind: 'error';
      readonly errorCode: string | null;
      readonly codeVariable: string | null;
      readonly messageVariable: string | null;
    }
  /** Boundary events and event sub-processes. A null code catches every escalation. */
  | {
      readonly kind: 'escalation';
      readonly escalationCode: string | null;
      readonly codeVariable: string | null;
    }
  /** On a boundary event `handlerId` is the associated activity; in an event sub-process it is null. */
  | CompensationCatch
  /** Boundary events of transactions. */
  | { readonly kind: 'cancel' }
  /** Intermediate only: reached by the throwing link events of that name in the same scope. */
  | { readonly kind: 'link'; readonly name: string };

/** One event definition of an event that throws. */
export type ThrowDefinition =
  | { readonly kind: 'message'; readonly send: SendDefinition }
  /** A signal without a body has no payload. */
  | (SignalThrowOptions & {
      readonly kind: 'signal';
      readonly name: string;
      readonly body: CompiledExpression | null;
    })
  | (CodeOptions & { readonly kind: 'error'; readonly errorCode: string })
  | (CodeOptions & { readonly kind: 'escalation'; readonly escalationCode: string | null })
  | CompensationThrow
  | { readonly kind: 'cancel' }
  /** `isAll`: ends the whole instance, not only the scope of the event. */
  | { readonly kind: 'terminate'; readonly isAll?: true }
  | { readonly kind: 'link'; readonly targetId: string };

interface CatchEventBase extends NodeBase {
  /** Only a none start event has no trigger. If there are several, the first one that occurs counts. */
  readonly triggers: readonly CatchDefinition[];
  /** All triggers must occur. BPMN 2.0.2 §10.5.5, parallel multiple. */
  readonly isParallelMultiple: boolean;
  /** Run in document order when it has occurred, after its payload was taken. BPMN 2.0.2 §10.4.2. */
  readonly outputs: readonly DataMapping[];
}

export interface StartEvent extends CatchEventBase {
  readonly kind: 'startEvent';
  /** Only the start event of an event sub-process can have false here. */
  readonly isInterrupting: boolean;
  /** The none start event of a process registers these from the variables of a start by id. */
  readonly aliases: readonly AliasDefinition[];
}

export interface EndEvent extends NodeBase {
  readonly kind: 'endEvent';
  /** In document order; empty: a none end event. */
  readonly results: readonly ThrowDefinition[];
  readonly outputs?: readonly DataMapping[];
  readonly reply: ReplyDefinition | null;
}

export interface IntermediateCatchEvent extends CatchEventBase {
  readonly kind: 'intermediateCatchEvent';
}

export interface IntermediateThrowEvent extends NodeBase {
  readonly kind: 'intermediateThrowEvent';
  /** In document order; empty: a none event. */
  readonly results: readonly ThrowDefinition[];
  readonly outputs?: readonly DataMapping[];
  readonly reply: ReplyDefinition | null;
}

export interface BoundaryEvent extends CatchEventBase {
  readonly kind: 'boundaryEvent';
  readonly attachedToId: string;
  readonly isInterrupting: boolean;
}

// --- activities --------------------------------------------------------------------------------

/** `registered` names a function of the embedding program. Only business rule tasks have `decision`. */
export type Implementation =
  | { readonly kind: 'channel'; readonly channel: string }
  | { readonly kind: 'registered'; readonly name: string }
  | { readonly kind: 'decision'; readonly decision: Decision; readonly call?: undefined }
  /** `decision`: the package's own one of that id, if it has one. */
  | { readonly kind: 'decision'; readonly decision: Decision | null; readonly call: DecisionCall }
  | Rendering
  | CoverageTask
  | { readonly kind: 'data' };

export interface RetryDefinition {
  readonly maxAttempts: number;
  readonly initialDelayMs: number;
  readonly backoffCoefficient: number;
  readonly maxDelayMs: number;
  readonly nonRetryableCodes: readonly string[];
}

/** `q:throw`: the work has ended in a way that is a BPMN error to the process. */
export interface ErrorCondition {
  readonly errorCode: string;
  readonly when: CompiledExpression;
}

/** `businessRuleTask`: the same, on whatever decides; or a decision of the package, made at once. */
export interface ServiceTask extends ActivityBase {
  readonly kind: 'serviceTask' | 'businessRuleTask';
  readonly implementation: Implementation;
  /** For a decision these are its inputs. An input without a parameter is read from the variable of its name. */
  readonly params: readonly ParamDefinition[];
  /** `q:output`: the variable that receives the answer. Null: an object answer merges into the scope. */
  readonly outputVariable: string | null;
  readonly headers: readonly HeaderDefinition[];
  readonly contentType: string | null;
  /** The channel on which the answer comes. Null: the request's own channel. */
  readonly responseSource: SourceDefinition | null;
  readonly aliases: readonly AliasDefinition[];
  readonly timeoutMs: number | null;
  /** Repeats the whole call, as a new request. */
  readonly retry: RetryDefinition | null;
  /** Repeats the call's task when its worker fails. */
  readonly taskRetry?: RetrySettings;
  /** Asked when the work is done, over the variables that it has given; the first that holds throws its error. */
  readonly throws: readonly ErrorCondition[];
  readonly job?: JobDefinition;
  /** The request is the value of `requestBody` or a variable like it, as in the original format. */
  readonly hasOriginalRequest?: true;
  /** Only the output mappings see the answer. */
  readonly dropsAnswer?: boolean;
  readonly reply: ReplyDefinition | null;
}

export interface SendTask extends ActivityBase {
  readonly kind: 'sendTask';
  readonly send: SendDefinition;
  readonly reply: ReplyDefinition | null;
}

export interface ReceiveTask extends ActivityBase {
  readonly kind: 'receiveTask';
  /** A message starts an instance of the process here. BPMN 2.0.2 §10.3.3. */
  readonly instantiates: boolean;
  readonly source: SourceDefinition;
  readonly aliases: readonly AliasDefinition[];
  readonly reply: ReplyDefinition | null;
}

export interface UserTask extends ActivityBase {
  readonly kind: 'userTask';
  /** This is absent if the model gives only the task's name. */
  readonly details?: UserTaskDetails;
  /** Camunda 8's task listeners, in the order of the file. Each job is a call that has the id of the user task. */
  readonly listeners?: readonly { readonly event: TaskListenerEvent; readonly job: ServiceTask }[];
  /** This is null if no message completes the task. */
  readonly source: SourceDefinition | null;
  readonly aliases: readonly AliasDefinition[];
  readonly reply: ReplyDefinition | null;
}

export interface ScriptTask extends ActivityBase {
  readonly kind: 'scriptTask';
  readonly script: CompiledExpression;
  /** With null, a result that is a context is merged into the scope. */
  readonly outputVariable: string | null;
  readonly reply: ReplyDefinition | null;
}

/** `bpmn:task` and `bpmn:manualTask`: done as soon as they are reached. */
export interface PassThroughTask extends ActivityBase {
  readonly kind: 'task' | 'manualTask';
  readonly reply: ReplyDefinition | null;
}

export interface SubProcess extends ActivityBase {
  readonly kind: 'subProcess';
  /** Ids of the flow nodes directly inside. */
  readonly children: readonly string[];
  readonly variant:
    | { readonly kind: 'embedded' }
    /** BPMN 2.0.2 §10.7.1, transaction: a cancel end event undoes it as a whole. */
    | { readonly kind: 'transaction' }
    /** `triggeredByEvent`: no flow leads here; its start event says when it runs. */
    | { readonly kind: 'event'; readonly startEventId: string }
    | AdHocVariant;
  /** This is empty for the variants `event` and `adHoc`. */
  readonly start: ScopeStart;
  readonly eventSubProcessIds: readonly string[];
  /** Data objects and properties of the sub-process: variables local to it, null at the beginning. */
  readonly variables: ReadonlyMap<string, VariableDeclaration>;
}

/** BPMN 2.0.2 §10.3.5, ad hoc: whoever performs it decides what runs, when, and how often. */
export interface AdHocVariant {
  readonly kind: 'adHoc';
  /** Ids of the activities without an incoming flow: those that can be launched. */
  readonly launchableIds: readonly string[];
  /** At most one runs at a time. */
  readonly isSequential: boolean;
  /** Asked after each activity; null: it ends only when it is told to. */
  readonly completionCondition: CompiledExpression | null;
  /** When the condition holds, what still runs is ended too. */
  readonly cancelsRemaining: boolean;
  /** Gives the ids that are launched at the beginning. Without a condition it then ends when they are done. */
  readonly activeElements?: CompiledExpression;
}

/** BPMN 2.0.2 §10.3.6, §13.3.5: runs another process as a scope of this instance. */
export interface CallActivity extends ActivityBase {
  readonly kind: 'callActivity';
  readonly called:
    | { readonly kind: 'process'; readonly processId: string }
    /** `calledElement` written as FEEL (`=…`): yields the process id. */
    | { readonly kind: 'expression'; readonly expression: CompiledExpression }
    | DispatchDefinition;
  readonly binding: CallBinding;
  /** The called process begins with these variables. With null, it gets all visible ones. */
  readonly params: readonly ParamDefinition[] | null;
  /** Evaluated over the variables of the called process; null: all of them become variables here. */
  readonly results: readonly CallResultDefinition[] | null;
  /** All variables go in, or come out, as well. They override this many of the first `params`, or `results`. */
  readonly paramsUnderAll?: number;
  readonly resultsUnderAll?: number;
  /** The called process has an id of its own (engine/core/state/called-instance.ts). */
  readonly isInstance?: true;
  readonly reply: ReplyDefinition | null;
}

export interface CallResultDefinition {
  readonly variable: string;
  /** With null, the result is all variables of the called process, as one context. */
  readonly expression: CompiledExpression | null;
}

/** `q:dispatch`: the first case whose condition holds names the process. */
export interface DispatchDefinition {
  readonly kind: 'dispatch';
  readonly cases: readonly { readonly when: CompiledExpression; readonly processId: string }[];
  readonly defaultProcessId: string | null;
  /** With no case and no default: `skip` completes the activity, `error` fails the element. */
  readonly onNoMatch: 'error' | 'skip';
  readonly place: Place;
}

// --- gateways ----------------------------------------------------------------------------------

export interface ConditionalGateway extends NodeBase {
  readonly kind: 'exclusiveGateway' | 'inclusiveGateway';
  readonly defaultFlowId: string | null;
}

export interface ParallelGateway extends NodeBase {
  readonly kind: 'parallelGateway';
}

export interface EventBasedGateway extends NodeBase {
  readonly kind: 'eventBasedGateway';
  /** The gateway has no incoming flow, and the first of its messages starts an instance. */
  readonly instantiates: boolean;
  /** Only with `instantiates`: the instance then waits for all the other events too. BPMN 2.0.2 §10.6.6. */
  readonly isParallel: boolean;
}

/** BPMN 2.0.2 §10.6.5, §13.4.5. */
export interface ComplexGateway extends NodeBase {
  readonly kind: 'complexGateway';
  /** Sees `activationCount` (tokens on incoming flows) and, by flow id, the tokens on each one. */
  readonly activationCondition: CompiledExpression | null;
  readonly defaultFlowId: string | null;
}

export type FlowNode =
  | StartEvent
  | EndEvent
  | IntermediateCatchEvent
  | IntermediateThrowEvent
  | BoundaryEvent
  | ServiceTask
  | SendTask
  | ReceiveTask
  | UserTask
  | ScriptTask
  | PassThroughTask
  | SubProcess
  | CallActivity
  | ConditionalGateway
  | ParallelGateway
  | EventBasedGateway
  | ComplexGateway;

export type FlowNodeKind = FlowNode['kind'];
export type Activity = Extract<FlowNode, { readonly boundaryEventIds: readonly string[] }>;

export function isActivity(node: FlowNode): node is Activity {
  return 'boundaryEventIds' in node;
}

/** One place at which a node takes messages. */
export interface MessageTrigger {
  readonly source: SourceDefinition;
  readonly aliases: readonly AliasDefinition[];
  /** This is the index among the triggers of an event, or 0 at a task. */
  readonly trigger: number;
}

/** Returns the message triggers of an event, or the `q:source` of a task. */
export function messageTriggersOf(node: FlowNode): readonly MessageTrigger[] {
  switch (node.kind) {
    case 'startEvent':
    case 'intermediateCatchEvent':
    case 'boundaryEvent':
      return node.triggers
        .map((event, trigger) =>
          event.kind === 'message' ? { source: event.source, aliases: event.aliases, trigger } : null,
        )
        .filter((found) => found !== null);
    case 'receiveTask':
    case 'userTask':
      return node.source === null ? [] : [{ source: node.source, aliases: node.aliases, trigger: 0 }];
    case 'serviceTask':
    case 'businessRuleTask':
      return node.responseSource === null
        ? []
        : [{ source: node.responseSource, aliases: node.aliases, trigger: 0 }];
    default:
      return [];
  }
}

/** The node and the trigger at which an instance of the process can be started from outside. */
export interface StartPoint {
  readonly nodeId: string;
  readonly trigger: number;
  readonly event: CatchDefinition;
  readonly place: Place;
}

/**
 * Everything that starts instances of the process: the triggers of its own start events, the receive tasks
 * that instantiate, and what stands behind an event-based gateway that does. BPMN 2.0.2 §13.2.
 */
export function startPointsOf(process: ProcessDefinition): readonly StartPoint[] {
  return process.children.flatMap((id) => {
    const node = process.nodes.get(id);
    if (node?.kind === 'startEvent') return startPointsAt(node);
    if (node?.kind === 'receiveTask' && node.instantiates) return startPointsAt(node);
    if (node?.kind !== 'eventBasedGateway' || !node.instantiates) return [];
    return node.outgoing.flatMap((flowId) => {
      const target = process.nodes.get(process.flows.get(flowId)?.targetId ?? '');
      return target?.kind === 'intermediateCatchEvent' || target?.kind === 'receiveTask'
        ? startPointsAt(target)
        : [];
    });
  });
}

function startPointsAt(node: StartEvent | IntermediateCatchEvent | ReceiveTask): readonly StartPoint[] {
  const { id: nodeId, place } = node;
  if (node.kind !== 'receiveTask') {
    return node.triggers.map((event, trigger) => ({ nodeId, trigger, event, place }));
  }
  const { source, aliases } = node;
  return [{ nodeId, trigger: 0, event: { kind: 'message', source, aliases }, place }];
}

/** Returns the nodes at which a start by id or a call begins. There are none if the process cannot be started so. */
export function firstNodesOf({ start, fallbackStartId }: ProcessDefinition): ScopeStart {
  return fallbackStartId === undefined ? start : [fallbackStartId];
}

/**
 * The compiled process model is the checked and immutable meaning of a BPMN file.
 *
 * Every id in `incoming`, `outgoing`, `boundaryEventIds`, `attachedToId` and `children` exists in the same process. The core can
 * execute every node that a token can reach. Expressions are already compiled, so none can fail to parse later. Every element has
 * a `place`, so that an error at run time names the file, line, column and element.
 */
import type { Place } from '../../base/engine-error.ts';
import type { Decision } from '../dmn/decisions.ts';
import type { CompiledExpression } from '../feel.ts';
import type { CallBinding, DecisionCall } from './call-binding.ts';
import type { CompensationCatch, CompensationThrow } from './compensation.ts';
import type { CoverageTask, Route } from './coverage.ts';
import type { StoreReference, StoreTable } from './data-store.ts';
import type { ElementMarks } from './element-marks.ts';
import type { LoopDefinition } from './loop-definition.ts';
import type {
  AliasDefinition,
  HeaderDefinition,
  MessageVariable,
  ParamDefinition,
  Rendering,
  ReplyDefinition,
  SendDefinition,
  SourceDefinition,
} from './messaging.ts';
import type { PackageSecrets } from './package-secrets.ts';
import type { RetrySettings } from './retry.ts';
import type { Rules } from './rules.ts';
import type { TimerDefinition } from './time/timer-definition.ts';
import type { RequestSettings, TaskListenerEvent, UserTaskDetails } from './user-task.ts';
import type { Signature } from './variables/signature.ts';
import type { VariableDeclaration, Visibility } from './variables/variable-declaration.ts';
import type { CodeOptions, JobDefinition, SignalOptions, SignalThrowOptions } from './vendor-model.ts';

export interface ProcessDefinition extends Signature {
  readonly id: string;
  readonly name: string | null;
  /** A call can be bound to this tag. If it is absent, the package's version stands for it. */
  readonly versionTag?: string;
  readonly rules: Rules;
  /** The process's file was made for Camunda 7 or one of its forks. This is for lint; the engine asks `rules`. */
  readonly isCamunda7?: true;
  /** The process's file was not written for Sutra, so lint does not hold it to our conventions. */
  readonly isForeign?: true;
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
  /** If `start` is empty, a start by id or a call begins at this triggered start event. Without it, both are impossible. */
  readonly fallbackStartId?: string;
  /** These are the tables of the stores in `datastores.yaml`. They are known once the package is deployed. */
  readonly storeTables?: ReadonlyMap<string, StoreTable>;
  /** These BPMN transactions write or lock a declared store, so each runs as one database transaction. */
  readonly atomicIds?: ReadonlySet<string>;
  /** Event sub-processes directly inside the process, in document order. */
  readonly eventSubProcessIds: readonly string[];
  /** Declared variables (`q:variables`, data objects, properties), by name. */
  readonly variables: ReadonlyMap<string, VariableDeclaration>;
  /** What `sensitive` and `shows` say about a name, which may be that of a mere field. */
  readonly visibility?: ReadonlyMap<string, Visibility>;
  /** The process or its package turns auditing on, so variables that are written from outside are audited. See `NodeBase`. */
  readonly isAudited?: true;
  /** The process turns auditing off. */
  readonly isUnaudited?: true;
  /** The author means the findings that these marks name, anywhere in the process (intended.ts). */
  readonly intended?: readonly string[];
  readonly secrets?: PackageSecrets;
  readonly routes?: readonly Route[];
  /** The process reads these variables, so each message sets them. */
  readonly messageVariables?: readonly MessageVariable[];
  /** The process reads facts that only the original format has in `event`, such as `event.idempotencyKey`. */
  readonly readsEventFacts?: true;
  /** Only a process that runs depth first has these. */
  readonly marks?: ElementMarks;
}

/**
 * Lists the nodes that get a token when a scope begins without a trigger. That is its none start event. If it has no start event
 * at all, it is every node without an incoming flow, except boundary events, event sub-processes, compensation handlers and link
 * targets. The list is empty for a process with only triggered starts, and for an ad hoc or event sub-process.
 * Source: BPMN 2.0.2 §13.2, §10.5.2 (the implicit start).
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

export interface NodeBase {
  readonly id: string;
  readonly name: string | null;
  readonly place: Place;
  /** The process id or the sub-process id that directly contains this node. */
  readonly parentId: string;
  readonly incoming: readonly string[];
  readonly outgoing: readonly string[];
  /** The node or a scope around it has `q:audit`, so the history records its incoming and outgoing payloads. */
  readonly isAudited?: true;
  /** `q:audit` is turned off for this business rule task, so its decision is not recorded. */
  readonly isUnaudited?: true;
  /** The author means the findings that these marks name, at the node and inside it (intended.ts). */
  readonly intended?: readonly string[];
}

export interface ActivityBase extends NodeBase {
  readonly boundaryEventIds: readonly string[];
  /** The outgoing flow taken when no condition holds, or null. BPMN 2.0.2 §10.2 "default". */
  readonly defaultFlowId: string | null;
  /** The activity runs only to undo another one, and has no sequence flows. BPMN 2.0.2 §10.7. */
  readonly isForCompensation: boolean;
  readonly loop: LoopDefinition | null;
  readonly data: ActivityData;
}

export type { LoopDefinition, MultiInstanceLoop, StandardLoop } from './loop-definition.ts';

// --- data --------------------------------------------------------------------------------------

/** An activity reads this data when it begins, and writes it when it is done. BPMN 2.0.2 §10.4.2. */
export interface ActivityData {
  /** These are the names of the data inputs and outputs, which are variables local to the activity. */
  readonly locals: readonly string[];
  /** These mappings run in document order when the activity begins. */
  readonly inputs: readonly DataMapping[];
  /** These mappings run in document order when the activity's work is done. */
  readonly outputs: readonly DataMapping[];
  /** With `q:local`, the results of the work stay inside the activity, and only `outputs` leave it. */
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

export type { RepeatingInterval, TimerDefinition } from './time/timer-definition.ts';

/** One event definition of an event that catches. BPMN 2.0.2 §10.5.5. */
export type CatchDefinition =
  | {
      readonly kind: 'message';
      readonly source: SourceDefinition;
      readonly aliases: readonly AliasDefinition[];
    }
  | { readonly kind: 'timer'; readonly timer: TimerDefinition; readonly skipsOverlap?: true }
  /** The payload goes to `variable`. If that is null, a context becomes variables, and any other payload is dropped. */
  | (SignalOptions & {
      readonly kind: 'signal';
      readonly name: string;
      readonly variable: string | null;
      readonly place: Place;
    })
  | { readonly kind: 'conditional'; readonly condition: CompiledExpression; readonly place: Place }
  /** Only boundary events and event sub-processes catch errors. A null code catches every BPMN error. */
  | {
      readonly kind: 'error';
      readonly errorCode: string | null;
      /** The event refers to an error that has this name and no code. Only lint reads it. */
      readonly nameWithoutCode?: string;
      readonly codeVariable: string | null;
      readonly messageVariable: string | null;
    }
  /** Only boundary events and event sub-processes catch escalations. A null code catches every escalation. */
  | {
      readonly kind: 'escalation';
      readonly escalationCode: string | null;
      readonly nameWithoutCode?: string;
      readonly codeVariable: string | null;
    }
  /** On a boundary event `handlerId` is the associated activity; in an event sub-process it is null. */
  | CompensationCatch
  /** Only the boundary event of a transaction catches a cancellation. */
  | { readonly kind: 'cancel' }
  /** An intermediate link event is reached from the throwing link events of that name in the same scope. */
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
  /** With `catcherId`, it is the error that this event has caught. `errorCode` is then empty if that catches any code. */
  | (CodeOptions & { readonly kind: 'error'; readonly errorCode: string; readonly catcherId?: string })
  | (CodeOptions & { readonly kind: 'escalation'; readonly escalationCode: string | null })
  | CompensationThrow
  | { readonly kind: 'cancel' }
  /** With `isAll`, the event ends the whole instance, and not only its own scope. */
  | { readonly kind: 'terminate'; readonly isAll?: true; readonly exit?: Exit }
  | { readonly kind: 'link'; readonly targetId: string };

/** `q:terminate`: the event ends its process, the nearest loop, or the run of that loop. */
export interface Exit {
  readonly scope: 'process' | 'loop' | 'run';
  readonly status: 'completed' | 'terminated';
}

interface CatchEventBase extends NodeBase {
  /** Only a none start event has no trigger. If there are several, the first one that occurs counts. */
  readonly triggers: readonly CatchDefinition[];
  /** All triggers must occur. BPMN 2.0.2 §10.5.5, parallel multiple. */
  readonly isParallelMultiple: boolean;
  /** These mappings run in document order after the event's payload has been stored. BPMN 2.0.2 §10.4.2. */
  readonly outputs: readonly DataMapping[];
}

export interface StartEvent extends CatchEventBase {
  readonly kind: 'startEvent';
  /** Only the start event of an event sub-process can have false here. */
  readonly isInterrupting: boolean;
  /** The none start event of a process registers these from the variables of a start by id. */
  readonly aliases: readonly AliasDefinition[];
  readonly request?: RequestSettings;
}

export interface EndEvent extends NodeBase {
  readonly kind: 'endEvent';
  /** The results are in document order. A none end event has no results. */
  readonly results: readonly ThrowDefinition[];
  readonly outputs?: readonly DataMapping[];
  readonly reply: ReplyDefinition | null;
}

export interface IntermediateCatchEvent extends CatchEventBase {
  readonly kind: 'intermediateCatchEvent';
}

export interface IntermediateThrowEvent extends NodeBase {
  readonly kind: 'intermediateThrowEvent';
  /** The results are in document order. A none event has no results. */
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
  /** `decision` is the package's own decision with the called id, or null if the package has none. */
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

/** `q:throw` turns a result into a BPMN error if its condition holds. */
export interface ErrorCondition {
  readonly errorCode: string;
  readonly when: CompiledExpression;
}

/** A business rule task is a service task too. It calls an outside service, or evaluates a decision within the turn. */
export interface ServiceTask extends ActivityBase {
  readonly kind: 'serviceTask' | 'businessRuleTask';
  readonly implementation: Implementation;
  /** For a decision these are its inputs. An input without a parameter is read from the variable of its name. */
  readonly params: readonly ParamDefinition[];
  /** This variable, from `q:output`, receives the answer. If it is null, an answer that is an object is merged into the scope. */
  readonly outputVariable: string | null;
  readonly headers: readonly HeaderDefinition[];
  readonly contentType: string | null;
  /** The answer comes on this channel. If it is null, the answer comes on the request's own channel. */
  readonly responseSource: SourceDefinition | null;
  readonly aliases: readonly AliasDefinition[];
  readonly timeoutMs: number | null;
  /** Repeats the whole call, as a new request. */
  readonly retry: RetryDefinition | null;
  /** Repeats the call's task when its worker fails. */
  readonly taskRetry?: RetrySettings;
  /** These conditions are evaluated after the result is stored. The first one that holds throws its error. */
  readonly throws: readonly ErrorCondition[];
  readonly job?: JobDefinition;
  /** The request is the value of `requestBody` or a variable like it, as in the original format. */
  readonly hasOriginalRequest?: true;
  /** Only the output mappings and `throws` see the answer. */
  readonly dropsAnswer?: boolean;
  /** Without `params`, the request is empty instead of carrying all visible variables. */
  readonly hasNoInput?: boolean;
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
  /** A person sets only the fields of a form that the package has, or nothing. Absent with an output, a computed form or another engine's rules. */
  readonly writesOnlyFields?: true;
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

/** `bpmn:task` and `bpmn:manualTask` complete as soon as they are reached. */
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
    /**
     * `triggeredByEvent`: no flow leads here; its start event says when it runs. While an exclusive one runs, the scope around it
     * takes no other message or timer.
     */
    | { readonly kind: 'event'; readonly startEventId: string; readonly isExclusive?: true }
    | AdHocVariant;
  /** This is empty for the variants `event` and `adHoc`. */
  readonly start: ScopeStart;
  readonly eventSubProcessIds: readonly string[];
  /** The sub-process's data objects and properties are its local variables, and begin as null. */
  readonly variables: ReadonlyMap<string, VariableDeclaration>;
}

/** The performer of an ad hoc sub-process decides which activities run, when, and how often. BPMN 2.0.2 §10.3.5. */
export interface AdHocVariant {
  readonly kind: 'adHoc';
  /** These activities have no incoming flow, so they can be launched. */
  readonly launchableIds: readonly string[];
  /** At most one activity runs at a time. */
  readonly isSequential: boolean;
  /** This condition is evaluated after each activity. Without it and `activeElements`, only a command ends the sub-process. */
  readonly completionCondition: CompiledExpression | null;
  /** When the completion condition holds, the activities that still run are cancelled. */
  readonly cancelsRemaining: boolean;
  /** This gives the ids to launch at the beginning. Without a completion condition, the sub-process ends when they are done. */
  readonly activeElements?: CompiledExpression;
}

/** A call activity runs another process as a scope of this instance. BPMN 2.0.2 §10.3.6, §13.3.5. */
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
  /** The results are evaluated over the called process's variables. With null, all those variables are copied to the caller. */
  readonly results: readonly CallResultDefinition[] | null;
  /** All variables go in, or come out, as well. They override this many of the first `params`, or `results`. */
  readonly paramsUnderAll?: number;
  readonly resultsUnderAll?: number;
  /** The called process has an id of its own (engine/core/state/called-instance.ts). */
  readonly isInstance?: true;
  /** The activity may call a process of its package that has `inputs`, and one of those that leaves steps to undo. */
  readonly callsFunction?: true;
  readonly leavesUndoSteps?: true;
  readonly reply: ReplyDefinition | null;
}

export interface CallResultDefinition {
  readonly variable: string;
  /** With null, the value is the `result` of the called process, or else all its variables as one context. */
  readonly expression: CompiledExpression | null;
  /** The call is an error if the called process has no `result`. */
  readonly needsResult?: true;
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
  /** An instance that this gateway has started waits for all the other events too. BPMN 2.0.2 §10.6.6. */
  readonly isParallel: boolean;
}

/** Source: BPMN 2.0.2 §10.6.5, §13.4.5. */
export interface ComplexGateway extends NodeBase {
  readonly kind: 'complexGateway';
  /** The condition can read `activationCount`, the number of waiting tokens, and each incoming flow's count under its id. */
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

export function isEventSubProcess(
  node: FlowNode,
): node is SubProcess & { readonly variant: { readonly kind: 'event' } } {
  return node.kind === 'subProcess' && node.variant.kind === 'event';
}

export function isConditional(node: FlowNode): boolean {
  return 'triggers' in node && node.triggers.some(({ kind }) => kind === 'conditional');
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
 * Lists the places at which instances start: the triggers of the process's start events, instantiating receive tasks, and the
 * events after an instantiating event-based gateway. BPMN 2.0.2 §13.2.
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
  if (node.kind !== 'receiveTask')
    return node.triggers.map((event, trigger) => ({ nodeId, trigger, event, place }));
  const { source, aliases } = node;
  return [{ nodeId, trigger: 0, event: { kind: 'message', source, aliases }, place }];
}

/** Returns the nodes at which a start by id or a call begins. There are none if the process cannot be started so. */
export function firstNodesOf({ start, fallbackStartId }: ProcessDefinition): ScopeStart {
  return fallbackStartId === undefined ? start : [fallbackStartId];
}

/**
 * A flow: a process as a list of steps that is read from top to bottom (docs/reference/flows.md).
 *
 * F1 It is what the author wrote, with places, and nothing else: what BPMN needs besides (gateways, sequence flows, the
 *    start and end events of parts) is made from it by build/document.ts, and found again by convert/read-bpmn.
 * F2 Every step has an id. One that was not given is derived from the step itself, never from where it stands
 *    (step-ids.ts).
 * F3 Expressions are FEEL texts here, with or without `=`; they are compiled as those of BPMN files are.
 */
import type { Written } from '../../data/xml/source-text.ts';
import type { PlaceSource } from '../../data/xml/translated-document.ts';
import type { RetryKey } from '../../model/retry.ts';
import type { VariableFlags } from './variable-flags.ts';

export interface Flow {
  /** The id of the process. */
  readonly id: Written;
  readonly name: Written | null;
  readonly place: PlaceSource;
  readonly audit?: Audit;
  readonly intended?: Intended;
  readonly inputs?: readonly FlowInput[];
  readonly result?: readonly Pair[];
  readonly variables: readonly FlowVariable[];
  /** A flow has at least one start. Each begins an instance at the first step. */
  readonly starts: readonly Start[];
  readonly steps: Steps;
  /** The flow's own `on-message`. BPMN: event sub-processes of the process. */
  readonly handlers?: readonly Handler[];
  /** The values that were written without `=`. Each stands in its step as a FEEL string. */
  readonly texts?: readonly Written[];
}

/** `true` or `false`: whether the history has the payloads. BPMN: `q:audit`. */
export type Audit = Written;

/** The findings that the author means. BPMN: `q:intended`. */
export type Intended = readonly Written[];

/** Steps in the order in which they run. The list is empty only where the author may omit it. */
export type Steps = readonly Step[];

/** `variables: { order: { type: context, sensitive: true } }`. BPMN: `q:variable`. */
export interface FlowVariable extends VariableFlags {
  readonly name: Written;
  readonly type: Written | null;
  /** The fields that readers see of a hidden value, with spaces between them. */
  readonly shows?: Written;
}

/** `inputs: { note: { type: string, optional: true } }`. BPMN: `q:input`. */
export interface FlowInput {
  readonly name: Written;
  readonly type: Written;
  readonly isOptional: boolean;
}

/** A name with an expression, written as `name: =expression`. */
export interface Pair {
  readonly name: Written;
  readonly value: Written;
}

/** A correlation key by which messages find an instance. It becomes `q:alias` in BPMN. */
export interface FlowAlias {
  readonly name: Written;
  readonly expression: Written;
  readonly message: Written | null;
  readonly isUnique: boolean;
  /** The action if another instance already has the alias: `reject` or `correlate`. */
  readonly onConflict: Written | null;
  readonly isMulti: boolean;
}

/** BPMN: `q:source`. At most one of `type` and `typePattern`, and of `variable` and `isMerged`, is set. */
export interface FlowSource {
  readonly channel: Written;
  readonly variable: Written | null;
  readonly isMerged: boolean;
  readonly type: Written | null;
  readonly typePattern: Written | null;
  readonly dedupKey: Written | null;
  /** Whether a wait takes the messages that came while it was closed. */
  readonly queue?: boolean;
  /** The files in `rules/` that validate the message. They become `q:validators` in BPMN. */
  readonly validators?: readonly Written[];
  /** The redactors in `redactors/` that apply to the message. They become `q:redactors` in BPMN. */
  readonly redactors?: readonly Written[];
  readonly onValidation?: { readonly mode: Written; readonly errorCode: Written | null };
}

/** `PT5M`, or `{ after: … }`, `{ at: … }`, `{ every: … }`. BPMN: timeDuration, timeDate, timeCycle. */
export interface FlowTimer {
  readonly kind: 'after' | 'at' | 'every';
  readonly value: Written;
  readonly calendar?: Written;
}

/** The keys of a flow for the kinds of timers. */
export const TIMER_KEYS = { duration: 'after', date: 'at', cycle: 'every' } as const;

export type Trigger =
  | { readonly kind: 'message'; readonly source: FlowSource; readonly aliases: readonly FlowAlias[] }
  /** Only a start has `overlap`. */
  | { readonly kind: 'timer'; readonly timer: FlowTimer; readonly overlap?: Written }
  | { readonly kind: 'signal'; readonly signal: Written; readonly variable: Written | null }
  | { readonly kind: 'condition'; readonly condition: Written };

/** A BPMN start event. Without a trigger, the process is started by its id, and has no other start. */
export interface Start {
  readonly id: Written;
  readonly name: Written | null;
  readonly place: PlaceSource;
  readonly audit?: Audit;
  readonly intended?: Intended;
  readonly trigger: Trigger | null;
  /** These belong to a start without a trigger. The aliases of a message are in its trigger. */
  readonly aliases: readonly FlowAlias[];
  /** The attributes of `q:request`. */
  readonly request?: Readonly<Record<string, Written | null>>;
}

/** This maps each attribute of `q:request` to its key in a start. */
export const REQUEST_KEYS = {
  form: 'form',
  candidateGroups: 'candidate-groups',
  startedBy: 'started-by',
} as const;

export interface StepBase {
  readonly id: Written;
  /** Whether the author wrote the id. Otherwise it is derived. */
  readonly isIdGiven: boolean;
  readonly name: Written | null;
  readonly place: PlaceSource;
  readonly audit?: Audit;
  readonly intended?: Intended;
  /** These keys are written as `{}` or `false`, which looks like a choice but means the default. */
  readonly blankKeys?: readonly Written[];
}

interface StepWithResult extends StepBase {
  /** `merge: true`: each property of the result becomes a variable. */
  readonly isMerged?: true;
}

/** BPMN: service task on a channel, or on a function of the embedding program. */
export interface CallStep extends StepWithResult {
  readonly verb: 'call';
  /** This is the name of a channel, or `registered:<name>` for a function. */
  readonly target: Written;
  readonly input: readonly Pair[];
  /** `input: none`: the request carries no variable. */
  readonly hasNoInput?: true;
  readonly output: Written | null;
  readonly headers: readonly Pair[];
  readonly timeout: Written | null;
  readonly retry: FlowRetry | FlowTaskRetry | null;
  readonly aliases: readonly FlowAlias[];
  /** The answer comes from this source, if it comes on another channel. */
  readonly response: FlowSource | null;
  readonly throws: readonly { readonly code: Written; readonly when: Written }[];
}

/** The retry policy of a call's task. BPMN: `q:retry` without `maxAttempts`. */
export interface FlowTaskRetry {
  readonly place: PlaceSource;
  readonly settings: Readonly<Record<RetryKey, Written | null>>;
}

/** Repeats the whole call. BPMN: `q:retry` with `maxAttempts`. */
export interface FlowRetry {
  readonly place: PlaceSource;
  readonly maxAttempts: Written;
  readonly initialDelay: Written | null;
  readonly backoffCoefficient: Written | null;
  readonly maxDelay: Written | null;
  /** The error codes that are not retried, separated by spaces as in `q:retry`. */
  readonly nonRetryableCodes: Written | null;
}

/** BPMN: `q:send`. Exactly one of `channel` and `destination` is set. */
export interface FlowMessage {
  readonly channel: Written | null;
  readonly destination: Written | null;
  readonly contentType: Written | null;
  readonly body: Written | null;
  readonly headers: readonly Pair[];
}

/** Sends a message. It becomes an intermediate message throw event in BPMN. */
export interface SendStep extends StepBase {
  readonly verb: 'send';
  readonly message: FlowMessage;
}

/** The reply to a message's sender. It becomes `q:reply` in BPMN. */
export interface FlowReply {
  readonly contentType: Written | null;
  readonly body: Written | null;
  readonly headers: readonly Pair[];
  readonly schema?: Written;
  /** The reply's `continue` flag, or null if it is not written. It has no effect. */
  readonly isContinued: boolean | null;
}

/** BPMN: intermediate throw event without a definition, with `q:reply`. */
export interface ReplyStep extends StepBase {
  readonly verb: 'reply';
  readonly reply: FlowReply;
}

/** BPMN: intermediate signal throw event. */
export interface SignalStep extends StepBase {
  readonly verb: 'signal';
  readonly signal: Written;
  readonly body: Written | null;
}

/** BPMN: intermediate escalation throw event. */
export interface EscalateStep extends StepBase {
  readonly verb: 'escalate';
  readonly code: Written;
}

/** BPMN: intermediate compensation throw event. */
export interface CompensateStep extends StepBase {
  readonly verb: 'compensate';
  /** The id of the step to undo, which has or contains a `compensate`. It is null for `compensate: all`. */
  readonly target: Written | null;
}

/** Waits for a single trigger. It becomes an intermediate catch event in BPMN. */
export interface WaitStep extends StepBase {
  readonly verb: 'wait';
  readonly trigger: Trigger;
}

/** Waits for the first of several triggers. It becomes an event-based gateway, a catch event for each trigger, and a join. */
export interface WaitFirstStep extends StepBase {
  readonly verb: 'wait-first';
  /** There are at least two alternatives. */
  readonly alternatives: readonly (StepBase & { readonly trigger: Trigger; readonly steps: Steps })[];
}

/** The default flow of a `choose` with `else: []` has this name. */
export const EMPTY_ELSE = 'else';

/** BPMN: exclusive gateway and a join. */
export interface ChooseStep extends StepBase {
  readonly verb: 'choose';
  /** There is at least one case. The first whose condition holds is taken. */
  readonly cases: readonly {
    readonly when: Written;
    readonly name: Written | null;
    readonly steps: Steps;
    readonly place: PlaceSource;
  }[];
  /** With null, the flow continues after the step if no case holds. */
  readonly otherwise: Steps | null;
}

export interface Branch {
  readonly name: Written | null;
  readonly place: PlaceSource;
  readonly steps: Steps;
}

/** With `all`, it becomes parallel gateways. With `any`, it becomes a sub-process that the first finished branch terminates. */
export interface ParallelStep extends StepBase {
  readonly verb: 'parallel';
  readonly until: 'all' | 'any';
  /** There are at least two branches. */
  readonly branches: readonly Branch[];
}

/** BPMN: sub-process with multi-instance loop characteristics. */
export interface ForEachStep extends StepBase {
  readonly verb: 'for-each';
  readonly item: Written;
  readonly collection: Written;
  readonly isParallel: boolean;
  /** A parallel loop has at most this many open runs. */
  readonly atOnce?: Written;
  /** This condition is evaluated after each iteration. If it is true, the remaining iterations are cancelled. */
  readonly until: Written | null;
  /** `collect: { results: result }` puts the final `value` of each iteration into the variable `list`. */
  readonly collect: readonly { readonly list: Written; readonly value: Written }[];
  readonly steps: Steps;
}

/** BPMN: sub-process with standard loop characteristics. At least one of `condition` and `atMost` is set. */
export interface RepeatStep extends StepBase {
  readonly verb: 'repeat';
  /** `while` is evaluated before each iteration, and `until` after it. */
  readonly condition: { readonly kind: 'while' | 'until'; readonly expression: Written } | null;
  readonly atMost: Written | null;
  readonly steps: Steps;
}

/** The error of a `repeat` whose condition asks for more runs than `at-most`. */
export const AT_MOST = 'SUTRA.REPEAT.AT_MOST';

/** BPMN: business rule task with a decision of the package. */
export interface DecideStep extends StepWithResult {
  readonly verb: 'decide';
  readonly decision: Written;
  readonly input: readonly Pair[];
  readonly output: Written | null;
}

/** BPMN: service task whose implementation is a template. */
export interface RenderStep extends StepBase {
  readonly verb: 'render';
  readonly template: Written;
  readonly input: readonly Pair[];
  readonly output: Written | null;
  readonly reply: FlowReply | null;
  readonly message: FlowMessage | null;
}

/** The keys of a `user-task` step, by the attributes of `q:userTask`. */
export const USER_TASK_KEYS = {
  title: 'title',
  description: 'description',
  assignee: 'assignee',
  candidateUsers: 'candidate-users',
  candidateGroups: 'candidate-groups',
  excludedUsers: 'excluded-users',
  due: 'due',
  followUp: 'follow-up',
  priority: 'priority',
  form: 'form',
  formKey: 'form-key',
  completedBy: 'completed-by',
} as const;

/** BPMN: user task with `q:userTask`. */
export interface UserTaskStep extends StepBase {
  readonly verb: 'user-task';
  /** The keys are the attributes of `q:userTask`. */
  readonly settings: Readonly<Record<string, Written | null>>;
  readonly output: Written | null;
}

/** Assigns variables or dotted paths, in order. It becomes a service task with only output assignments. */
export interface SetStep extends StepBase {
  readonly verb: 'set';
  readonly assignments: readonly Pair[];
}

/** A handler of a `try` or a flow: an event and the steps that follow it. */
export type Handler = {
  readonly id: Written;
  readonly isIdGiven: boolean;
  readonly name: Written | null;
  readonly place: PlaceSource;
  readonly audit?: Audit;
  readonly intended?: Intended;
  readonly steps: Steps;
} & (
  | {
      readonly kind: 'error';
      /** With null, the handler catches any code. */
      readonly code: Written | null;
      readonly codeVariable: Written | null;
      readonly messageVariable: Written | null;
    }
  | {
      readonly kind: 'message';
      readonly source: FlowSource;
      readonly aliases: readonly FlowAlias[];
      readonly isInterrupting: boolean;
    }
  | { readonly kind: 'timeout'; readonly timer: FlowTimer; readonly isInterrupting: boolean }
  | {
      readonly kind: 'escalation';
      readonly code: Written | null;
      readonly codeVariable: Written | null;
      readonly isInterrupting: boolean;
    }
);

/** BPMN: sub-process with boundary events, and an event sub-process for each exclusive handler. */
export interface TryStep extends StepBase {
  readonly verb: 'try';
  /** The author wrote `compensate` on a single step, and the reader put this `try` around it. */
  readonly isImplicit?: true;
  readonly steps: Steps;
  readonly handlers: readonly Handler[];
  /** BPMN: a compensation boundary event and, as its handler, a sub-process of these steps. */
  readonly compensation: { readonly place: PlaceSource; readonly steps: Steps } | null;
}

/** Calls another process. BPMN: call activity. */
export interface FlowStep extends StepWithResult {
  readonly verb: 'flow';
  /** A process id, or FEEL after `=`. */
  readonly process: Written;
  readonly input: readonly Pair[];
  /** Each pair sets a variable of this process from an expression over the called process's variables. */
  readonly output: readonly Pair[];
  /** `output: booking`: this variable takes the `result` of the called flow. */
  readonly resultVariable?: Written;
}

/** Ends the flow. */
export interface EndStep extends StepBase {
  readonly verb: 'end';
  /** The instance ends as terminated. */
  readonly isTerminating: boolean;
  /** The step was read from a BPMN event that ends its whole process. */
  readonly endsFlow?: true;
  readonly message: FlowMessage | null;
  readonly reply: FlowReply | null;
}

/** Leaves the innermost loop. BPMN: terminate end event with `q:terminate`. */
export interface BreakStep extends StepBase {
  readonly verb: 'break';
}

/** Ends this run of the innermost loop. BPMN: terminate end event with `q:terminate`. */
export interface NextStep extends StepBase {
  readonly verb: 'next';
}

/** BPMN: error end event. */
export interface FailStep extends StepBase {
  readonly verb: 'fail';
  readonly code: Written;
}

/** Throws the error that the innermost `on-error` around it has caught. BPMN: error end event with `q:rethrow`. */
export interface RethrowStep extends StepBase {
  readonly verb: 'rethrow';
  /** The step was read from a BPMN event that names this handler. */
  readonly handlerId?: string;
}

export type Step =
  | CallStep
  | SendStep
  | ReplyStep
  | SignalStep
  | EscalateStep
  | CompensateStep
  | WaitStep
  | WaitFirstStep
  | ChooseStep
  | ParallelStep
  | ForEachStep
  | RepeatStep
  | DecideStep
  | RenderStep
  | UserTaskStep
  | SetStep
  | TryStep
  | FlowStep
  | EndStep
  | BreakStep
  | NextStep
  | FailStep
  | RethrowStep;

export type Verb = Step['verb'];

/** These types describe a scenario: its inputs, its workers' answers and its expectations. */
import type { Place } from '../../../base/engine-error.ts';
import type { Context, Value } from '../../data/values/value.ts';
import type { CompiledExpression } from '../../feel.ts';

export interface Scenario {
  /** The path inside the package. */
  readonly file: string;
  readonly name: string;
  readonly place: Place;
  readonly startsAtMs: number;
  readonly steps: readonly ScenarioStep[];
  /** The key is a channel. Its answers are tried in their order. */
  readonly answers: ReadonlyMap<string, ChannelAnswers>;
  readonly expect: Expectations;
}

// --- steps -------------------------------------------------------------------------------------

export type ScenarioStep = SendStep | StartStep | SignalStep | CompleteStep | AnswerStep | AfterStep;

export interface SendStep {
  readonly kind: 'send';
  readonly channel: string;
  readonly contentType: string;
  readonly body: Uint8Array;
  /** The names of the headers are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The query of the request, without the `?`. */
  readonly query?: string;
  /** This is the expected outcome of the message. A refusal names its code. */
  readonly becomes: 'accepted' | 'buffered' | 'duplicate' | { readonly refused: string };
  readonly place: Place;
}

export interface StartStep {
  readonly kind: 'start';
  /** This person makes a request, and the variables are its fields. */
  readonly user?: string;
  readonly process: string;
  readonly variables: Context;
  readonly place: Place;
}

export interface SignalStep {
  readonly kind: 'signal';
  readonly name: string;
  readonly payload: Value;
  readonly place: Place;
}

/** A person completes a user task. */
export interface CompleteStep {
  readonly kind: 'complete';
  readonly element: string;
  readonly user?: string;
  readonly variables: Context;
  readonly place: Place;
}

/** A worker ends the oldest task that it holds on the channel and that fits `when`. */
export interface AnswerStep extends Answer {
  readonly kind: 'answer';
  readonly channel: string;
}

export interface AfterStep {
  readonly kind: 'after';
  /** These months are added before `durationMs`, on the calendar of UTC. */
  readonly months?: number;
  readonly durationMs: number;
  readonly place: Place;
}

// --- answers -----------------------------------------------------------------------------------

export interface ChannelAnswers {
  readonly answers: readonly Answer[];
  readonly place: Place;
}

export interface Answer {
  /** The answer applies if this is null or true. It can read `body`, `headers`, `attempt`, `element`, `method` and `url`. */
  readonly when: CompiledExpression | null;
  /** The answer is used at most this often. Null means no limit. */
  readonly times: number | null;
  readonly outcome: AnswerOutcome;
  readonly place: Place;
}

export type AnswerOutcome =
  | {
      readonly kind: 'result';
      readonly result: AnswerResult;
      readonly status: number | null;
      readonly headers?: Readonly<Record<string, string>>;
    }
  | {
      readonly kind: 'failure';
      readonly message: string;
      /** The task has this many retries left after the failure. Null means one fewer than before. */
      readonly retries: number | null;
      /** With null, the channel's delay applies. */
      readonly retryAfterMs: number | null;
      /** A registered function throws an error with this code, or with null an error without one. */
      readonly code: string | null;
      /** The worker reports this effect of the attempt at its target. It may report none. */
      readonly outcome?: 'not_started' | 'failed' | 'unknown';
    }
  | BpmnErrorOutcome
  /** The worker dies, and its lock runs out at once. */
  | { readonly kind: 'lost-lock' }
  | { readonly kind: 'left-open' };

/** The work has ended in an error that the model knows. */
export interface BpmnErrorOutcome {
  readonly kind: 'bpmn-error';
  /** The code has 1 to 255 characters. */
  readonly code: string;
  readonly codePlace: Place;
  readonly message: string | null;
  readonly variables: Context | null;
}

export type AnswerResult =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'expression'; readonly expression: CompiledExpression }
  | { readonly kind: 'text'; readonly text: string }
  /** An HTTP answer without a body. */
  | { readonly kind: 'nothing' };

// --- expectations ------------------------------------------------------------------------------

export const instanceStatuses = ['running', 'completed', 'terminated', 'failed'] as const;
export type ExpectedStatus = (typeof instanceStatuses)[number];

/** An expected value keeps its place, so that a failure can point at it. */
export interface Expected<Value> {
  readonly value: Value;
  readonly place: Place;
}

/** These must hold for one instance. An expectation that is null is not checked. */
export interface InstanceExpectations {
  readonly status: Expected<ExpectedStatus> | null;
  readonly failure: Expected<string> | null;
  readonly waitingAt: readonly Expected<string>[] | null;
  readonly path: readonly Expected<string>[] | null;
  readonly notPassed: readonly Expected<string>[];
  readonly variables: ReadonlyMap<string, Expected<Value>>;
  readonly place: Place;
}

export interface Expectations extends InstanceExpectations {
  /** The instance belongs to this process. With null, it is the first one that was started. */
  readonly process: Expected<string> | null;
  /** How many instances were started in all. */
  readonly instances: Expected<number> | null;
  readonly sent: readonly ExpectedDelivery[];
  readonly notSent: readonly Expected<string>[];
  readonly reply: ExpectedReply | null;
  readonly others: readonly OtherInstance[];
}

/** These expectations apply to the first instance of the process that no earlier entry has taken. */
export interface OtherInstance extends InstanceExpectations {
  readonly process: Expected<string>;
}

export interface ExpectedDelivery {
  readonly channel: string;
  readonly body: Expected<Value> | null;
  readonly text: Expected<string> | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly place: Place;
}

/** The sender of the first message on an HTTP channel must get this response. */
export interface ExpectedReply {
  readonly status: Expected<number> | null;
  readonly body: Expected<Value> | null;
  readonly text: Expected<string> | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly place: Place;
}

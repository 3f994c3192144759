/**
 * These are the errors that a handler throws, the reasons of its `AbortSignal`, and the errors of calls and options.
 * A message is for operators and goes to the engine as it is, so none may contain a payload or a lock token.
 */
import type { Step } from './client/client-types.ts';
import { noteIgnoredOptions } from './ignored-options.ts';
import { delayTextOf, type RetryAfter } from './retry-after.ts';
import { shareClasses } from './share-classes.ts';

/**
 * An outcome says whether failed work had its effect. With `not_started` nothing was sent to the target, and with `failed` the target refused.
 * With `unknown` the effect may have happened, as after a timeout.
 */
export type FailureOutcome = 'not_started' | 'failed' | 'unknown';

export interface RetryableOptions extends NonRetryableOptions {
  /**
   * The task may be fetched again after this ISO 8601 duration or number of seconds, or at this time. The text of a
   * `Retry-After` header works too. Default: the channel's retry time.
   */
  readonly retryAfter?: RetryAfter | null | undefined;
  /** Sets the number of retries that are left, which may be 0. Default: one less than before. */
  readonly retries?: number;
  /**
   * With false, the task only waits for `retryAfter`, or 5 s without it, and keeps all its attempts. This says that the work has
   * not begun, as after a provider's 429, so it does not count with the outcome `unknown`. Default: true.
   */
  readonly usesAttempt?: boolean;
}

const FAILURE_OPTIONS = ['details', 'outcome', 'code', 'cause'];

/**
 * The work failed and may succeed later, which uses one retry. An error of no other SDK class is treated like this one.
 * @example
 * throw new RetryableError('the bank is busy', { outcome: 'failed', retryAfter: 'PT1M' });
 */
export class RetryableError extends Error {
  override readonly name = 'RetryableError';
  /** The delay as an ISO 8601 duration. */
  readonly retryAfter: string | null;
  readonly retries: number | null;
  readonly usesAttempt?: boolean;
  readonly details: string | null;
  readonly outcome: FailureOutcome | null;
  readonly failureCode: string | null;

  constructor(message: string, options: RetryableOptions = {}) {
    super(message, 'cause' in options ? { cause: options.cause } : {});
    const { retryAfter = null } = options;
    this.retryAfter = retryAfter === null ? null : delayTextOf(retryAfter);
    this.retries = options.retries ?? null;
    this.usesAttempt = options.usesAttempt ?? true;
    this.details = options.details ?? null;
    this.outcome = options.outcome ?? (this.usesAttempt ? null : 'not_started');
    this.failureCode = options.code ?? null;
    noteIgnoredOptions(this, options, ['retryAfter', 'usesAttempt', 'retries', ...FAILURE_OPTIONS]);
  }
}

export interface NonRetryableOptions {
  /** Operators see this text, such as the end of a log. Default: the stack, with its causes. */
  readonly details?: string;
  /**
   * Without it, a task with `effect: once` is not retried, and an interrupted saga skips the call's undo steps unless the
   * cause is a timeout, a broken connection or the abort. So say `unknown` whenever the work may be done.
   */
  readonly outcome?: FailureOutcome;
  /** Names the failure for operators, such as `CARD_DECLINED`. */
  readonly code?: string;
  readonly cause?: unknown;
}

/**
 * Trying again cannot help: the task turns terminal at once, with an incident.
 * @example
 * throw new NonRetryableError('the order has no amount', { outcome: 'not_started' });
 */
export class NonRetryableError extends Error {
  override readonly name = 'NonRetryableError';
  readonly details: string | null;
  readonly outcome: FailureOutcome | null;
  readonly failureCode: string | null;

  constructor(message: string, options: NonRetryableOptions = {}) {
    super(message, 'cause' in options ? { cause: options.cause } : {});
    this.details = options.details ?? null;
    this.outcome = options.outcome ?? null;
    this.failureCode = options.code ?? null;
    noteIgnoredOptions(this, options, FAILURE_OPTIONS);
  }
}

/**
 * An outcome that the process models. The boundary event or event sub-process for `code` catches it. With generated types,
 * take this class from the handler's context, where the compiler checks `code` against the channel's `errors`.
 * @example
 * throw new BpmnError('CARD_DECLINED', { reason: 'expired' });
 */
export class BpmnError extends Error {
  override readonly name = 'BpmnError';
  readonly code: string;
  readonly variables: Readonly<Record<string, unknown>> | null;
  /** If no message was given, this is null and none is sent. */
  readonly errorMessage: string | null;

  constructor(code: string, variables?: Readonly<Record<string, unknown>> | null, message?: string) {
    super(message ?? `BPMN error ${code}`);
    this.code = code;
    this.variables = variables ?? null;
    this.errorMessage = message ?? null;
  }

  /** An engine recognises the error by this member when a registered function throws it. */
  get bpmnErrorCode(): string {
    return this.code;
  }
}

/** The option `classify` turns other errors into one of these. */
export type Failure = RetryableError | NonRetryableError | BpmnError;

/**
 * Why a task is no longer this worker's. `cancelled`: nobody wants the work any more. `lost`: the lock ended, and another
 * attempt may follow. `exhausted`: it has no attempt left, and waits for an operator. `done`: another attempt has completed it.
 */
export type WhyGone = 'cancelled' | 'lost' | 'exhausted' | 'done';

interface GoneOptions extends ErrorOptions {
  readonly why?: WhyGone;
}

/** The lock ran out, was released, or somebody else has it. */
export class LockLostError extends Error {
  override readonly name = 'LockLostError';
  readonly why: WhyGone;

  constructor(message?: string, options?: GoneOptions) {
    super(message, options);
    this.why = options?.why ?? 'lost';
  }
}

/** Nobody waits for the task any more: its instance ended, timed out, was cancelled or moved on. Undo what you can, and then throw. */
export class WithdrawnError extends Error {
  override readonly name = 'WithdrawnError';
  readonly why: WhyGone;

  constructor(message?: string, options?: GoneOptions) {
    super(message, options);
    this.why = options?.why ?? 'cancelled';
  }
}

/** The call or this attempt has reached its timeout. */
export class DeadlineError extends Error {
  override readonly name = 'DeadlineError';
  /** There is no `why`, because the worker and not the engine has ended the work. */
  declare readonly why?: undefined;
}

/** The worker stops and its drain time is over. The task is given back, with no retry spent. */
export class DrainError extends Error {
  override readonly name = 'DrainError';
  /** There is no `why`, because the worker and not the engine has ended the work. */
  declare readonly why?: undefined;
}

export type AbortReason = LockLostError | WithdrawnError | DeadlineError | DrainError;

/** A call to the engine that was refused, or had no usable answer within its time. */
export class CallError extends Error {
  override readonly name = 'CallError';
  /** This is the engine's error code, or null if no engine answered. */
  readonly code: string | null;
  /** This is the HTTP status, or null if nothing answered. */
  readonly status: number | null;
  /** Facts of the engine's error, such as `instanceId` or `limit`. */
  readonly attributes: Readonly<Record<string, unknown>>;

  constructor(
    message: string,
    code: string | null,
    status: number | null,
    attributes: CallError['attributes'] = {},
  ) {
    super(message);
    this.attributes = attributes;
    this.code = code;
    this.status = status;
  }
}

/** An item is `unsent` if the list ended before it. */
export type ItemOutcome<Result = unknown> = PromiseSettledResult<Result> | { readonly status: 'unsent' };

/** The engine has not accepted every item of a list. The others stay accepted. `cause` is the error of the first item that failed. */
export class BulkError<Result = unknown> extends Error {
  override readonly name = 'BulkError';
  /** Each item has an outcome, in the order of the list. */
  readonly outcomes: readonly ItemOutcome<Result>[];

  constructor(outcomes: readonly ItemOutcome<Result>[]) {
    const first = outcomes.find((outcome) => outcome.status === 'rejected');
    const cause: unknown = first?.reason;
    const count = outcomes.filter(({ status }) => status === 'fulfilled').length;
    const failure =
      first === undefined ? '' : `; item ${outcomes.indexOf(first)} failed: ${messageOf(cause)}`;
    super(`${count} of ${outcomes.length} items were accepted${failure}`, { cause });
    this.outcomes = outcomes;
  }
}

/** A step that a client waited for is exhausted, cancelled or skipped. An operator can replay the first two. */
export class StepFailedError extends Error {
  override readonly name = 'StepFailedError';
  readonly step: Step;

  constructor(step: Step) {
    super(`step ${step.id} is ${step.status}${step.lastError === null ? '' : `: ${step.lastError}`}`);
    this.step = step;
  }
}

/** A wait has timed out. The instance, step or worker goes on. */
export class WaitTimeoutError extends Error {
  override readonly name: string = 'WaitTimeoutError';
}

/** No reply has come in time. The instance goes on, and the same message under the same key waits again. */
export class ReplyTimeoutError extends WaitTimeoutError {
  override readonly name = 'ReplyTimeoutError';
  /** This is false if the engine never answered, and may or may not have the message. */
  readonly isAccepted: boolean;
  /** The id is null until an instance is known to have the message. */
  readonly instanceId: string | null;
  readonly idempotencyKey: string;

  constructor(
    timeout: string,
    known: Pick<ReplyTimeoutError, 'isAccepted' | 'instanceId' | 'idempotencyKey'>,
    cause?: unknown,
  ) {
    const state = known.isAccepted ? 'the message is accepted' : 'the engine has not confirmed the message';
    super(`no reply has come within ${timeout}; ${state}`, cause === undefined ? {} : { cause });
    this.isAccepted = known.isAccepted;
    this.instanceId = known.instanceId;
    this.idempotencyKey = known.idempotencyKey;
  }
}

/** An option is missing, unknown or invalid. The constructor throws one error that lists all problems. */
export class WorkerOptionsError extends Error {
  override readonly name = 'WorkerOptionsError';
}

shareClasses({
  RetryableError,
  NonRetryableError,
  BpmnError,
  LockLostError,
  WithdrawnError,
  DeadlineError,
  DrainError,
  CallError,
  BulkError,
  StepFailedError,
  WaitTimeoutError,
  ReplyTimeoutError,
  WorkerOptionsError,
});

/** Returns the text of a thrown value. It never throws, although reading such a value may. */
export function messageOf(error: unknown): string {
  try {
    if (isError(error)) return error.message === '' ? error.name : error.message;
    return String(error);
  } catch {
    return 'something that is no error and has no text was thrown';
  }
}

/** Unlike `instanceof`, this also recognises the errors of the runtime's own modules inside a sandbox such as Jest's. */
export function isError(thrown: unknown): thrown is Error {
  return thrown instanceof Error || Object.prototype.toString.call(thrown) === '[object Error]';
}

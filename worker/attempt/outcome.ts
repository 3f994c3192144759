/** Runs a handler, and turns its end into a report for the engine: a result, a failure, or a BPMN error. */
import { BpmnError, messageOf, NonRetryableError, RetryableError, type Failure, isError } from '../errors.ts';
import { resultFields, type Stringify } from '../http/body.ts';
import { wholeJson } from '../http/whole-json.ts';
import { warningsOf } from '../ignored-options.ts';
import { pathsOf, type StandardSchemaV1 } from '../standard-schema.ts';
import type { HandlerContext, Task, WorkerHandler } from '../task.ts';
import { warnOnce } from '../warn-once.ts';
import { detailsOf } from './causes.ts';
import { ignoredClassification, ignoredErrors, isFailure } from './ignored-errors.ts';

/** A report is the API call that ends a task's attempt. */
export type Report =
  | { readonly call: 'complete'; readonly fields: Readonly<Record<string, unknown>> }
  | { readonly call: 'bpmn-error'; readonly fields: Readonly<Record<string, unknown>> }
  | {
      readonly call: 'failure';
      readonly fields: Readonly<Record<string, unknown>>;
      readonly error: unknown;
      /** The handler asks to wait for this long without using an attempt. The failure is reported only if the engine cannot do that. */
      readonly unlockFor?: string | null;
    };

export type Classify = (error: unknown) => Failure | undefined;

export interface OutcomeOptions {
  readonly handler: WorkerHandler<never>;
  readonly schema: StandardSchemaV1 | null;
  readonly classify: Classify | null;
  readonly stringify: Stringify | null;
  readonly sendsStacks: boolean;
  readonly log: (line: string) => void;
}

/** The engine keeps 4,000 characters of a message and 100,000 of details, and marks what it cut. */
const MAX_MESSAGE_LENGTH = 10_000;
const MAX_DETAILS_LENGTH = 200_000;

/** Runs the handler. Never rejects. */
export async function outcomeOf(
  task: Task,
  context: HandlerContext,
  options: OutcomeOptions,
): Promise<Report> {
  const { handler, schema, stringify } = options;
  const completionId = completionIdOf(task);
  try {
    const body = schema === null ? task.body : await validated(task, schema);
    const result = await handler({ ...task, body } as Task<never>, context);
    // An error is never a result, so its handler has only forgotten `throw`.
    if (isError(result)) throw result;
    return { call: 'complete', fields: { completionId, ...resultFields(result, stringify, options.log) } };
  } catch (error) {
    try {
      return reportOf(task, error, options);
    } catch (ownError) {
      // A handler without types may throw an error whose fields have the wrong types.
      const message = `what the handler threw cannot be reported: ${messageOf(ownError)}`;
      return { call: 'failure', fields: { errorMessage: message, ...failureId(task) }, error };
    }
  }
}

/** The id stays the same however often an attempt is reported. */
function completionIdOf({ id, attempts }: Task): string {
  return `${id}-${attempts}`;
}

/** The engine recognises a repeated failure by this id. */
export function failureId(task: Task): Readonly<Record<string, unknown>> {
  return { completionId: completionIdOf(task) };
}

function reportOf(task: Task, error: unknown, options: OutcomeOptions): Report {
  const failure = failureOf(error, options);
  for (const line of warningsOf(failure)) warnOnce(options.log, line);
  if (!(failure instanceof BpmnError)) return failureReport(task, failure, error, options.sendsStacks);
  const { code, errorMessage, variables } = failure;
  const fields = {
    completionId: completionIdOf(task),
    errorCode: code,
    ...(errorMessage === null ? {} : { errorMessage }),
    ...(variables === null ? {} : { variables }),
  };
  try {
    wholeJson(fields, options.log);
  } catch (unwritable) {
    const why = `the variables of BPMN error ${code} cannot be written as JSON: ${messageOf(unwritable)}`;
    return failureReport(task, new NonRetryableError(why), error, options.sendsStacks);
  }
  return { call: 'bpmn-error', fields };
}

export function failureReport(
  task: Task,
  failure: RetryableError | NonRetryableError,
  error: unknown,
  sendsStacks = false,
): Report {
  const details = failure.details ?? (sendsStacks ? detailsOf([failure, error], 'stack') : null);
  const fields = {
    errorMessage: messageOf(failure).slice(0, MAX_MESSAGE_LENGTH),
    ...(details === null || details === '' ? {} : { errorDetails: details.slice(0, MAX_DETAILS_LENGTH) }),
    ...failureId(task),
    ...optionFields(failure),
  };
  return { call: 'failure', fields, error, unlockFor: unlockDelayOf(failure) };
}

/** Returns the duration for which the task is to wait without using an attempt, or null for an ordinary failure. */
export function unlockDelayOf(failure: unknown): string | null {
  if (!(failure instanceof RetryableError) || failure.usesAttempt !== false) return null;
  return failure.outcome === 'unknown' ? null : (failure.retryAfter ?? 'PT5S');
}

/** Returns the fields of a failure report that say what the attempt did, and whether and when another may follow. */
export function optionFields(failure: RetryableError | NonRetryableError): Report['fields'] {
  const common = {
    ...(failure.outcome === null ? {} : { outcome: failure.outcome }),
    ...(failure.failureCode === null ? {} : { code: failure.failureCode }),
  };
  // Unlike `retries: 0`, this blames the task itself, so the failure does not count for the circuit of its service.
  if (failure instanceof NonRetryableError) return { ...common, retryable: false };
  const { retryAfter, retries } = failure;
  return {
    ...common,
    ...(retries === null ? {} : { retries }),
    ...(retryAfter === null ? {} : { retryTimeout: retryAfter }),
  };
}

/** `sutra work` throws this if a program that it has stopped gives a result. Nothing says whether that program has undone its work. */
export class ResultAfterStop extends Error {}

/** Tells the engine if a failure stands for a result that came after the stop. */
export function afterInterruption(report: Report): Report {
  if (report.call !== 'failure' || !(report.error instanceof ResultAfterStop)) return report;
  return { ...report, fields: { ...report.fields, doubt: 'result-after-stop' } };
}

export const RESULT_MISSING =
  'the handler returned nothing, but its call has an output or merges its result; return a result (null if there is none), or remove that key';

/** Fails a task whose own body would pass for its result. A retry would do the work again, and return nothing again. */
export function withNeededResult(task: Task, report: Report): Report {
  const { call, fields } = report;
  if (task.needsResult !== true || call !== 'complete' || 'result' in fields || 'resultBase64' in fields)
    return report;
  const failure = new NonRetryableError(RESULT_MISSING, { details: '', outcome: 'unknown' });
  return failureReport(task, failure, failure);
}

export const STOPPED_WITHOUT_RESULT =
  'the handler was told to stop and returned no result, so it may have skipped or undone its work';
export const RESULT_AFTER_STOP =
  'the handler was told to stop and returned a result, so compensation undoes its work or asks an operator; a handler that has skipped or undone its work must throw';

/**
 * Judges the return of a handler that could see the interruption of its undoable call. Such a handler may undo its own
 * work and return. To report that as a success would undo the work twice.
 */
export function afterSeenInterruption(task: Task, report: Report, log: (line: string) => void): Report {
  if (report.call !== 'complete') return report;
  log(`task ${task.id}: ${hasResult(report) ? RESULT_AFTER_STOP : STOPPED_WITHOUT_RESULT}`);
  if (hasResult(report)) return report;
  const failure = new RetryableError(STOPPED_WITHOUT_RESULT, { outcome: 'unknown' });
  return failureReport(task, failure, failure);
}

function hasResult({ fields }: Report): boolean {
  return (fields['result'] ?? fields['resultBase64'] ?? null) !== null;
}

function failureOf(error: unknown, { classify, sendsStacks, log }: OutcomeOptions): Failure {
  if (isFailure(error)) return error;
  try {
    const classified: unknown = classify?.(error);
    if (isFailure(classified)) return classified;
    for (const line of ignoredClassification(classified, error)) warnOnce(log, line);
  } catch (ownError) {
    log(`classify failed: ${messageOf(ownError)}`);
  }
  for (const line of ignoredErrors(error)) warnOnce(log, line);
  return new RetryableError(messageOf(error), {
    details: (sendsStacks ? detailsOf([error], 'stack') : null) ?? '',
    cause: error,
  });
}

/** @throws NonRetryableError which names the places that are wrong, and none of the values. */
async function validated({ body }: Task, schema: StandardSchemaV1): Promise<unknown> {
  const result = await schema['~standard'].validate(body);
  if (result.issues === undefined) return result.value;
  throw new NonRetryableError(`the body does not fit the handler's schema at ${pathsOf(result.issues)}`, {
    details: '',
    outcome: 'not_started',
  });
}

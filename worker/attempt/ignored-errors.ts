/** Words the warnings for errors that seem to decide how a task ends, but do not. They quote no data. */
import { BpmnError, NonRetryableError, RetryableError, type Failure } from '../errors.ts';
import { causesOf } from './causes.ts';

const EFFECT = 'so the attempt ends as an ordinary failure, which may be retried';

export function isFailure(error: unknown): error is Failure {
  return error instanceof RetryableError || error instanceof NonRetryableError || error instanceof BpmnError;
}

/** A classifier may return its argument or a falsy value for an error that it does not know. */
export function ignoredClassification(classified: unknown, error: unknown): string[] {
  if (!classified || classified === error) return [];
  const [value, remedy] =
    classified instanceof Promise
      ? ['a promise', 'it must not be async']
      : [
          'a value that is no error of the SDK',
          'return a new NonRetryableError, RetryableError or BpmnError',
        ];
  return [`classify returned ${value}, ${EFFECT}; ${remedy}`];
}

/** It never throws, even if the thrown value has a getter that does. */
export function ignoredErrors(thrown: unknown): string[] {
  try {
    if (isFailure(thrown)) return [];
    const { name, retryable } = Object(thrown) as { readonly name?: unknown; readonly retryable?: unknown };
    if (retryable === false || name === 'NonRetryableError')
      return [
        `a handler's error calls itself not retryable, but is not the SDK's NonRetryableError, ${EFFECT}; throw that class instead`,
      ];
    return causesOf(thrown).flatMap(({ value }) =>
      decidesEnd(value)
        ? `a ${value.name} is inside another error, as its cause or in an AggregateError, ${EFFECT}; throw the ${value.name} itself`
        : [],
    );
  } catch {
    return [];
  }
}

function decidesEnd(error: unknown): error is Failure {
  if (!(error instanceof RetryableError)) return isFailure(error);
  return (error.retryAfter ?? error.retries ?? error.outcome) !== null;
}

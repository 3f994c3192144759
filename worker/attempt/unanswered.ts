/** Recognises the errors of a request that has left and got no answer, so that its target may have done the work. */
import { isError } from '../errors.ts';
import { partsOf } from './causes.ts';

/** Node, its `fetch` and axios give these codes for a timeout or a broken connection. */
const CODES: ReadonlySet<unknown> = new Set([
  'ETIMEDOUT',
  'ESOCKETTIMEDOUT',
  'ECONNRESET',
  'ECONNABORTED',
  'EPIPE',
  'UND_ERR_SOCKET',
  'ERR_STREAM_PREMATURE_CLOSE',
]);
/** A handler's own time limit often ends its request by an abort. */
const NAMES = /Timeout|^AbortError$|^CanceledError$/;
/** A chain of causes may be a circle. */
const MAX_CAUSES = 8;

/** It looks at the error, its causes and the parts of an `AggregateError`. A connection that was never made has sent nothing. */
export function isUnanswered(thrown: unknown): boolean {
  return hasUnansweredCause(thrown, new Set());
}

function hasUnansweredCause(thrown: unknown, seen: Set<unknown>): boolean {
  if (seen.has(thrown)) return false;
  seen.add(thrown);
  let isFound = false;
  for (let error = thrown, depth = 0; isError(error) && depth < MAX_CAUSES; error = error.cause, depth += 1) {
    const { name, code, syscall } = error as Error & { readonly code?: unknown; readonly syscall?: unknown };
    if (syscall === 'connect' || name === 'ConnectTimeoutError') return false;
    // Many libraries give their error classes no `name`.
    isFound ||= CODES.has(code) || NAMES.test(name) || NAMES.test(error.constructor.name);
    isFound ||= partsOf(error).some((part) => hasUnansweredCause(part, seen));
  }
  return isFound;
}

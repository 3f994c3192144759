/**
 * Converts an error to the `application/problem+json` document that routes respond with.
 *
 * P1 The message, stack and cause of an error other than an `EngineError` are never sent to the client. The response is
 *    `SUTRA.INTERNAL` with a random id, and the log has the details under that id.
 * P2 Every 429 and 503 has `Retry-After`, and every 401 has `WWW-Authenticate`.
 */
import { randomUUID } from 'node:crypto';
import { STATUS_CODES } from 'node:http';
import { EngineError } from '../../../base/engine-error.ts';
import { capitalized } from '../../../base/quote-text.ts';
import { valueRefusal } from '../../../engine/store/driver/refused-value.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { codeRegistry } from './code-registry.ts';

export interface Problem {
  readonly type: 'about:blank';
  readonly title: string;
  readonly status: number;
  /** A code from a `codes.ts` table. On HTTP channels it can also be a code that a user's model throws. */
  readonly code: string;
  readonly detail: string;
  readonly attributes: Readonly<Record<string, unknown>>;
}

export interface ProblemAnswer {
  readonly problem: Problem;
  readonly headers: Readonly<Record<string, string>>;
}

export const PROBLEM_CONTENT_TYPE = 'application/problem+json';

/** Long enough for any sentence; a message that quotes a caller's value must not echo megabytes. */
const MAX_DETAIL_CHARACTERS = 2_000;
/** The `Retry-After` for each status. Both are guesses: a queue drains in a second, and a database takes longer to recover. */
export const RETRY_AFTER_SECONDS: Readonly<Record<number, number>> = { 429: 1, 503: 2 };

/** Caches the response for each error object, because an overloaded engine refuses many requests with the same one. */
const coded = new WeakMap<EngineError, ProblemAnswer>();

/** Converts any thrown value to an error response, and logs internal errors. */
export function problemOf(thrown: unknown, log: Log): ProblemAnswer {
  if (thrown instanceof EngineError) {
    const known = coded.get(thrown);
    if (known !== undefined) return known;
    const row = codeRegistry.get(thrown.code);
    if (row !== undefined) {
      const { code, message, attributes, place } = thrown;
      const answer = makeProblem(
        row.httpStatus,
        code,
        message,
        place ? { ...attributes, place } : attributes,
      );
      coded.set(thrown, answer);
      return answer;
    }
  }
  const refusal = valueRefusal(thrown);
  if (refusal !== null) return problemOf(refusal, log);
  const errorId = randomUUID();
  log.error('http.internal-error', { errorId, error: thrown });
  return makeProblem(
    500,
    'SUTRA.INTERNAL',
    'The engine met a fault of its own; the log has it under errorId.',
    {
      errorId,
    },
  );
}

/** Builds a problem with an explicit status, for codes that are not in the registry. */
export function makeProblem(
  status: number,
  code: string,
  detail: string,
  attributes: Readonly<Record<string, unknown>> = {},
): ProblemAnswer {
  const problem: Problem = {
    type: 'about:blank',
    title: titleOf(code, status),
    status,
    code,
    detail: detail.length > MAX_DETAIL_CHARACTERS ? `${detail.slice(0, MAX_DETAIL_CHARACTERS)}…` : detail,
    attributes,
  };
  const headers = problemHeaders(status, attributes);
  // The client's next try must look its host name up again.
  if (code === 'SUTRA.TENANT.MOVED') headers['connection'] = 'close';
  return { problem, headers };
}

function problemHeaders(
  status: number,
  attributes: Readonly<Record<string, unknown>>,
): Record<string, string> {
  const headers: Record<string, string> = {};
  const usual = RETRY_AFTER_SECONDS[status];
  if (usual !== undefined) {
    const wished = attributes['retryAfterMs'];
    const seconds = typeof wished === 'number' && wished > 0 ? Math.ceil(wished / 1000) : usual;
    headers['retry-after'] = String(seconds);
  }
  if (status === 401) headers['www-authenticate'] = challenge(attributes['scheme']);
  const allow = attributes['allow'];
  if (status === 405 && Array.isArray(allow)) headers['allow'] = allow.join(', ');
  return headers;
}

function challenge(scheme: unknown): string {
  return scheme === 'basic' ? 'Basic realm="sutra", charset="UTF-8"' : 'Bearer realm="sutra"';
}

/** Derives a title from the code: `SUTRA.EXTERNAL_TASK.LOCK_LOST` gives "Lock lost". Other formats get the HTTP status text. */
function titleOf(code: string, status: number): string {
  const last = code.split('.').at(-1) ?? '';
  if (!/^[A-Z][A-Z0-9_]*$/.test(last)) return STATUS_CODES[status] ?? 'Error';
  const words = last.toLowerCase().replaceAll('_', ' ');
  return capitalized(words);
}

/** Serialises a problem as JSON. A bigint among its attributes is written as a string. */
export function encodeProblem(problem: Problem): Buffer {
  return Buffer.from(
    JSON.stringify(problem, (_key, value: unknown) => (typeof value === 'bigint' ? value.toString() : value)),
  );
}

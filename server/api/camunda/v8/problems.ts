/**
 * Error responses in Camunda 8's format: problem+json whose `title` is the broker's rejection code.
 *
 * R1 A missing resource is 404, a conflict with the current state is 409, and an invalid request is 400. Camunda has no 422.
 * R2 A 503 says RESOURCE_EXHAUSTED only if nothing was changed, because clients retry such a request automatically.
 *    A search that ran out of time says DEADLINE_EXCEEDED, because it would load the database again and fail again.
 */
import type { Finding } from '../../../../base/engine-error.ts';
import { STATEMENT_TIMEOUT } from '../../../../engine/store/driver/connection-errors.ts';
import { PROBLEM_CONTENT_TYPE, type Problem } from '../../errors/problem.ts';
import { bytesAnswer, type Answer } from '../../http/answer.ts';

/** These refusals come before any change, so the same request may be sent again. */
const SAFE_TO_REPEAT: ReadonlySet<string> = new Set([
  'SUTRA.HEALTH.HELD',
  'SUTRA.INTAKE.INSTANCE_BUSY',
  'SUTRA.INTAKE.STOPPING',
  'SUTRA.SHUTTING_DOWN',
  'SUTRA.PERSISTENCE_UNAVAILABLE',
  'SUTRA.TENANT.MOVED',
]);

/** These errors are reported as "not found", because Camunda 8 forgets jobs and instances that have ended. */
const GONE: ReadonlySet<string> = new Set(['SUTRA.EXTERNAL_TASK.WITHDRAWN', 'SUTRA.CORE.INSTANCE_ENDED']);

const TITLES: Readonly<Record<number, string>> = {
  400: 'INVALID_ARGUMENT',
  401: 'UNAUTHORIZED',
  403: 'FORBIDDEN',
  404: 'NOT_FOUND',
  405: 'Method Not Allowed',
  408: 'Request Timeout',
  409: 'INVALID_STATE',
  413: 'Content Too Large',
  415: 'Unsupported Media Type',
  429: 'RESOURCE_EXHAUSTED',
  500: 'INTERNAL',
  504: 'DEADLINE_EXCEEDED',
};

/** A response lists at most this many errors of uploaded models, and only counts the rest. */
const MAX_LISTED_ERRORS = 20;

/** Builds Camunda 8's error response, with our own error code in the additional member `code`. */
export function problemAnswer(problem: Problem, path: string): Answer {
  const status = statusOf(problem);
  const body = {
    type: 'about:blank',
    title: titleOf(problem, status, path),
    status,
    detail: status === 404 ? withKeyOfPath(problem.detail, path) : detailOf(problem),
    instance: path,
    code: problem.code,
  };
  return bytesAnswer(status, PROBLEM_CONTENT_TYPE, Buffer.from(JSON.stringify(body)));
}

function statusOf({ status, code }: Problem): number {
  if (GONE.has(code)) return 404;
  if (status !== 422) return status;
  return code.split('.')[1] === 'DEPLOYMENT' || code === 'SUTRA.USER_TASK.FORM_INVALID' ? 400 : 409;
}

function titleOf({ code, title, attributes }: Problem, status: number, path: string): string {
  if (code === 'SUTRA.COMPAT.MESSAGE_EXISTS') return 'ALREADY_EXISTS';
  if (status !== 503) return TITLES[status] ?? title;
  if (attributes['causeCode'] === STATEMENT_TIMEOUT && path.endsWith('/search')) return 'DEADLINE_EXCEEDED';
  const isUndone = SAFE_TO_REPEAT.has(code) && attributes['outcome'] !== 'unknown';
  return isUndone ? 'RESOURCE_EXHAUSTED' : 'UNAVAILABLE';
}

/** Names a missing thing as the caller did. Our own id would also tell whether a short key belongs to another tenant. */
function withKeyOfPath(detail: string, path: string): string {
  const key = /\/(\d{1,58})(?:\/|$)/.exec(path)?.[1];
  return key === undefined ? detail : detail.replace(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/, key);
}

/** Puts the errors of an invalid model into `detail`, because clients show no other field. */
function detailOf({ code, detail, attributes }: Problem): string {
  const { findings } = attributes;
  if (code !== 'SUTRA.DEPLOYMENT.INVALID' || !Array.isArray(findings)) return detail;
  const lines = (findings as readonly Finding[]).slice(0, MAX_LISTED_ERRORS).map(({ place, message }) => {
    const { file = '', line, elementId } = place;
    const where = [file, line, elementId].filter((part) => part !== undefined && part !== '').join(':');
    return `- ${where}: ${message}`;
  });
  const rest = findings.length - lines.length;
  return [detail, ...lines, ...(rest > 0 ? [`and ${rest} more`] : [])].join('\n');
}

/**
 * Error responses in Camunda 7's format, `{"type", "message", "code"}`, with the statuses that its clients distinguish.
 *
 * C1 A missing task is 404, a task that another worker holds is 400, and a process that could not continue is 500. The
 *    clients map these to "gone", "lost" and "failed".
 * C2 Our own error code is in the header `sutra-code`.
 */
import type { Problem } from '../../errors/problem.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import { camundaTypes, parseDetails } from './engine-errors.ts';

interface Wording {
  readonly status: number;
  readonly type: string;
}

const taken: Wording = { status: 400, type: 'RestException' };
const gone: Wording = { status: 404, type: 'RestException' };

/** Camunda's response for each error code. Source: Camunda 7 REST API reference, External Task, and its clients' tests. */
const wordings: Readonly<Record<string, Wording>> = {
  'SUTRA.CORE.DECISION_FAILED': { status: 500, type: 'RestException' },
  'SUTRA.EXTERNAL_TASK.REQUEST_INVALID': { status: 400, type: 'InvalidRequestException' },
  'SUTRA.EXTERNAL_TASK.NOT_FOUND': gone,
  'SUTRA.EXTERNAL_TASK.WITHDRAWN': gone,
  'SUTRA.EXTERNAL_TASK.LOCK_LOST': taken,
  'SUTRA.EXTERNAL_TASK.LOCK_HELD': taken,
  'SUTRA.EXTERNAL_TASK.TERMINAL': taken,
  'SUTRA.EXTERNAL_TASK.NOT_TERMINAL': taken,
  'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT': taken,
  'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED': { status: 500, type: 'ProcessEngineException' },
};

const typesOfStatuses: Readonly<Record<number, string>> = {
  401: 'AuthenticationException',
  403: 'AuthorizationException',
};

/** Camunda gives these exception types a numeric `code`, which is 0 unless the error has a specific one. */
const ENGINE_EXCEPTIONS: ReadonlySet<string> = new Set(['RestException', 'ProcessEngineException']);

export function camundaProblem(problem: Problem): Answer {
  const { status, type } = wordings[problem.code] ?? {
    status: statusOf(problem),
    type: typeOf(problem),
  };
  const details = parseDetails(problem);
  const body = {
    type,
    message: problem.detail,
    code: ENGINE_EXCEPTIONS.has(type) ? 0 : null,
    ...(details === null ? {} : { details }),
  };
  // The content type must have no charset, or Camunda's JavaScript client does not read the body.
  return jsonAnswer(status, body, { 'sutra-code': problem.code });
}

/** Maps 409 and 422 to 400, because Camunda 7's clients know neither. */
function statusOf({ status }: Problem): number {
  return status === 409 || status === 422 ? 400 : status;
}

function typeOf({ code, status }: Problem): string {
  const own = camundaTypes[code] ?? typesOfStatuses[status];
  return own ?? (status >= 500 ? 'ProcessEngineException' : 'RestException');
}

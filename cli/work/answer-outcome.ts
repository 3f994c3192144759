/** Turns an endpoint's answer into the outcome of its task. `docs/reference/cli.md` has the table. */
import { parseRetryAfter } from '../../base/http/retry-after.ts';
import { isObject } from '../../base/plain-data.ts';
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import { failed, isFailureOutcome, type Failed, type Outcome } from './outcome.ts';
import type { EndpointAnswer } from './post-task.ts';
import { isErrorCode } from './report.ts';

const BPMN_ERROR_HEADER = 'sutra-bpmn-error';
/**
 * These statuses are retried because the task is not their cause. Either the address or the credentials are wrong, which somebody
 * will repair, or the endpoint asks for a later try.
 */
const retryable4xx: ReadonlySet<number> = new Set([401, 403, 404, 405, 407, 408, 421, 425, 429]);
const MAX_DETAILS_BYTES = 65_536;
const MAX_REASON_LENGTH = 500;

/** `endpoint` names the endpoint in error messages. `nowMs` converts a `Retry-After` date into a delay. */
export function outcomeOfAnswer(answer: EndpointAnswer, endpoint: string, nowMs: number): Outcome {
  const { status, headers, body } = answer;
  const isGood = status >= 200 && status < 300;
  const code = headers[BPMN_ERROR_HEADER];
  const retryAfterMs = parseRetryAfter(headers['retry-after'] ?? null, nowMs);
  if (body === null)
    return failed(`${endpoint} answered ${String(status)} with more than --max-output`, { retryAfterMs });
  if (code !== undefined && (isGood || (status >= 400 && status < 500))) {
    const isProblem = /^application\/problem\+json\b/i.test(headers['content-type'] ?? '');
    return bpmnErrorOf(code, body, isProblem, endpoint);
  }
  if (!isGood) return refusal(answer, body, endpoint, retryAfterMs);
  if (body.length === 0) return { kind: 'completed', result: null };
  return {
    kind: 'completed',
    result: { bytes: body, contentType: headers['content-type'] ?? 'application/octet-stream' },
  };
}

/** Builds a BPMN error from a response. A problem document gives `detail` and `variables`; any other object is the variables. */
function bpmnErrorOf(code: string, body: Uint8Array, isProblem: boolean, endpoint: string): Outcome {
  if (!isErrorCode(code)) return failed(`${endpoint} answered a ${BPMN_ERROR_HEADER} that is no code`);
  if (body.length === 0) return { kind: 'bpmn-error', code, message: null, variables: null };
  const parsed = parseExactJson(body, { maxDepth: 100, numbers: 'doubles' });
  if (!parsed.ok || !isObject(parsed.value)) {
    return failed(`${endpoint} answered a ${BPMN_ERROR_HEADER} whose body is no JSON object`);
  }
  if (!isProblem) return { kind: 'bpmn-error', code, message: null, variables: parsed.value };
  const { detail, variables } = parsed.value;
  return {
    kind: 'bpmn-error',
    code,
    message: typeof detail === 'string' ? detail : null,
    variables: isObject(variables) ? variables : null,
  };
}

function refusal(
  { status, headers }: EndpointAnswer,
  body: Uint8Array,
  endpoint: string,
  retryAfterMs: number | null,
): Failed {
  const details = Buffer.from(body.subarray(0, MAX_DETAILS_BYTES)).toString('utf8');
  const reason = reasonOf(body);
  const message = `${endpoint} answered ${String(status)}${reason === null ? '' : `: ${reason}`}`;
  const outcome = headers['sutra-outcome'];
  return failed(message, {
    details,
    ...(isFailureOutcome(outcome) ? { outcome } : {}),
    isRetryable: status < 400 || status >= 500 || retryable4xx.has(status),
    retryAfterMs,
  });
}

/** Reads the reason from a body that is a problem document. */
function reasonOf(body: Uint8Array): string | null {
  const parsed = parseExactJson(body);
  if (!parsed.ok || !isObject(parsed.value)) return null;
  const reason = parsed.value['detail'] ?? parsed.value['title'];
  return typeof reason === 'string' ? reason.slice(0, MAX_REASON_LENGTH) : null;
}

/**
 * A running command reports anything but its result on file descriptor 3, as one JSON object a line.
 *
 *     echo '{"progress": {"done": 40, "of": 100}}' >&3
 *     echo '{"bpmnError": {"code": "ORDER_REJECTED", "message": "…", "variables": {"reason": "stock"}}}' >&3
 *     echo '{"retryAfter": "PT5M"}' >&3
 *     echo '{"outcome": "failed"}' >&3
 *
 * A descriptor of its own, because nothing but a report is ever written there: no line of standard output or of standard
 * error can be taken for one.
 */
import { isObject } from '../../base/plain-data.ts';
import { quoteText } from '../../base/quote-text.ts';
import { parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import type { FailureOutcome } from '../../worker/index.ts';
import { delayMsOf } from '../../worker/retry-after.ts';
import { isFailureOutcome } from './outcome.ts';

export type Report =
  | { readonly kind: 'progress'; readonly value: unknown }
  | {
      readonly kind: 'bpmnError';
      readonly code: string;
      readonly message: string | null;
      readonly variables: Readonly<Record<string, unknown>> | null;
    }
  | { readonly kind: 'retryAfter'; readonly ms: number }
  | { readonly kind: 'outcome'; readonly outcome: FailureOutcome };

export type ReportResult =
  | { readonly ok: true; readonly report: Report }
  | { readonly ok: false; readonly message: string };

/** The engine's route has the same limit. */
export const MAX_PROGRESS_BYTES = 4096;
export const MAX_ERROR_CODE_LENGTH = 255;

const readers = {
  progress: readProgress,
  bpmnError: readBpmnError,
  retryAfter: readRetryAfter,
  outcome: readOutcome,
} satisfies Record<Report['kind'], (value: unknown) => ReportResult>;

/** With `numbers: 'doubles'`, a number that a double cannot hold is refused instead of rounded. */
const limits = { maxDepth: 100, numbers: 'doubles' } as const;

export function readReport(line: string): ReportResult {
  const parsed = parseExactJsonText(line, limits);
  if (!parsed.ok) return refuse(`it is no JSON: ${parsed.message}`);
  if (!isObject(parsed.value)) return refuse('it is no JSON object');
  const names = Object.keys(parsed.value);
  const [name = ''] = names;
  if (names.length !== 1 || !isKind(name)) {
    const found = names.length === 0 ? 'nothing' : names.map(quoteText).join(', ');
    return refuse(`it has exactly one of progress, bpmnError, retryAfter and outcome, not ${found}`);
  }
  return readers[name](parsed.value[name]);
}

function isKind(name: string): name is Report['kind'] {
  return Object.hasOwn(readers, name);
}

function readProgress(value: unknown): ReportResult {
  const sizeBytes = Buffer.byteLength(JSON.stringify(value));
  if (sizeBytes > MAX_PROGRESS_BYTES) {
    return refuse(
      `progress has ${String(sizeBytes)} bytes of JSON; it may have ${String(MAX_PROGRESS_BYTES)}`,
    );
  }
  return { ok: true, report: { kind: 'progress', value } };
}

function readBpmnError(value: unknown): ReportResult {
  if (!isObject(value)) return refuse('bpmnError is an object');
  const unknownName = Object.keys(value).find((name) => !['code', 'message', 'variables'].includes(name));
  if (unknownName !== undefined) return refuse(`bpmnError has no ${quoteText(unknownName)}`);
  const { code, message = null, variables = null } = value;
  if (!isErrorCode(code)) {
    return refuse(`bpmnError.code is a text of 1 to ${String(MAX_ERROR_CODE_LENGTH)} characters`);
  }
  if (message !== null && typeof message !== 'string') return refuse('bpmnError.message is a text');
  if (variables !== null && !isObject(variables)) return refuse('bpmnError.variables is an object');
  return { ok: true, report: { kind: 'bpmnError', code, message, variables } };
}

export function isErrorCode(code: unknown): code is string {
  return typeof code === 'string' && code.trim() !== '' && code.length <= MAX_ERROR_CODE_LENGTH;
}

function readRetryAfter(value: unknown): ReportResult {
  const ms = delayMsOf(value);
  return ms === null
    ? refuse(
        'retryAfter is a duration such as "PT5M", a number of seconds, or the text of a Retry-After header',
      )
    : { ok: true, report: { kind: 'retryAfter', ms } };
}

function readOutcome(outcome: unknown): ReportResult {
  return isFailureOutcome(outcome)
    ? { ok: true, report: { kind: 'outcome', outcome } }
    : refuse('outcome is "not_started", "failed" or "unknown"');
}

function refuse(message: string): ReportResult {
  return { ok: false, message };
}

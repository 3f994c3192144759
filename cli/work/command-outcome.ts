/** Turns the end of a command into the outcome of its task. `docs/reference/cli.md` has the table. */
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import { failed, type Completed, type Failed, type Outcome, type TaskResult } from './outcome.ts';
import type { Report } from './report.ts';
import type { RunEnd } from './run-command.ts';

/** These are the ways to read standard output. `auto` tries JSON, then text, then bytes. */
export const outputKinds = ['auto', 'json', 'text', 'bytes'] as const;
export type OutputKind = (typeof outputKinds)[number];

export interface OutcomeOptions {
  readonly output: OutputKind;
  /** The result gets this content type. If it is null, the type follows from the output. */
  readonly contentType: string | null;
  readonly maxOutputBytes: number;
  /** This is the command's time limit in words, or null if it has none. */
  readonly timeout: string | null;
}

/** Only the last report of each kind counts. */
export interface LastReports {
  readonly bpmnError: Extract<Report, { kind: 'bpmnError' }> | null;
  readonly retryAfterMs: number | null;
}

/** In sysexits.h, this exit code means that the input is wrong, so a retry cannot help. */
const EX_DATAERR = 65;
/** In sysexits.h, this exit code means a temporary failure. */
const EX_TEMPFAIL = 75;
const MAX_MESSAGE_LENGTH = 1_000;

export function outcomeOf(end: RunEnd, reports: LastReports, options: OutcomeOptions): Outcome {
  const failure = stopFailure(end, options) ?? exitFailure(end, reports);
  if (failure !== null) return withErrors(failure, end, reports.retryAfterMs);
  if (end.invalidReport !== null) return withErrors(failed(end.invalidReport), end, reports.retryAfterMs);
  if (reports.bpmnError !== null) {
    const { code, message, variables } = reports.bpmnError;
    return { kind: 'bpmn-error', code, message, variables };
  }
  return resultOf(end, options, reports.retryAfterMs);
}

/** Returns the failure of a command that `sutra work` has stopped, or null if the command ended by itself. */
function stopFailure(
  { stopReason, exitCode }: RunEnd,
  { maxOutputBytes, timeout }: OutcomeOptions,
): Failed | null {
  switch (stopReason) {
    case null:
      return null;
    case 'timeout':
      return failed(`the command did not end within ${timeout ?? 'its time'} and was stopped`);
    case 'output':
      return failed(`the command wrote more than ${String(maxOutputBytes)} bytes and was stopped`);
    case 'aborted':
      // A saga must hear of a command that has finished its work all the same.
      return exitCode === 0 ? null : failed('the command was stopped');
  }
}

function exitFailure({ exitCode, exitSignal }: RunEnd, { bpmnError }: LastReports): Failed | null {
  if (exitCode === 0) return null;
  const how = exitCode === null ? `was ended by ${exitSignal ?? 'a signal'}` : meaningOf(exitCode);
  const unused =
    bpmnError === null
      ? ''
      : `; the BPMN error ${bpmnError.code} that it reported counts only with exit code 0`;
  return failed(`the command ${how}${unused}`, { isRetryable: exitCode !== EX_DATAERR });
}

function meaningOf(exitCode: number): string {
  const code = `ended with exit code ${String(exitCode)}`;
  if (exitCode === EX_TEMPFAIL) return `${code}, a failure that may pass`;
  if (exitCode === EX_DATAERR) return `${code}: the input is wrong`;
  if (exitCode === 126) return `${code}: it cannot be executed`;
  if (exitCode === 127) return `${code}: it, or a command in it, was not found`;
  return code;
}

/** Adds standard error to a failure. Its last line goes into the message, because it usually has the reason. */
function withErrors(failure: Failed, { errorText }: RunEnd, retryAfterMs: number | null): Failed {
  const last = errorText
    .split('\n')
    .findLast((line) => line.trim() !== '')
    ?.trim();
  const message = last === undefined ? failure.message : `${failure.message}: ${last}`;
  return { ...failure, message: cut(message), details: errorText, retryAfterMs };
}

function cut(text: string): string {
  return text.length <= MAX_MESSAGE_LENGTH ? text : `${text.slice(0, MAX_MESSAGE_LENGTH - 1)}…`;
}

function resultOf(
  end: RunEnd,
  { output, contentType }: OutcomeOptions,
  retryAfterMs: number | null,
): Outcome {
  const bytes = end.output;
  if (bytes.length === 0) return { kind: 'completed', result: null };
  if (output === 'bytes') return completed(bytes, contentType ?? 'application/octet-stream');
  const json = output === 'text' ? null : parseExactJson(bytes);
  if (json?.ok === true) return completed(bytes, contentType ?? 'application/json');
  if (output === 'json') {
    const reason = json === null ? '' : `: ${json.message}`;
    return withErrors(failed(`standard output is no JSON${reason}`), end, retryAfterMs);
  }
  const text = trimmedUtf8(bytes);
  if (text !== null) return completed(text, contentType ?? 'text/plain; charset=utf-8');
  if (output === 'text') return withErrors(failed('standard output is no UTF-8 text'), end, retryAfterMs);
  return completed(bytes, contentType ?? 'application/octet-stream');
}

function completed(bytes: TaskResult['bytes'], contentType: string): Completed {
  return { kind: 'completed', result: { bytes, contentType } };
}

/** Removes the final line break, which programs write for the terminal. It returns null if the bytes are not UTF-8. */
function trimmedUtf8(bytes: Uint8Array): Uint8Array | null {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
  if (bytes.at(-1) !== 0x0a) return bytes;
  return bytes.subarray(0, bytes.at(-2) === 0x0d ? -2 : -1);
}

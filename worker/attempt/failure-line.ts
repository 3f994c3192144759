/** Describes a failed attempt for the worker's log. It reads neither the task's body nor the data that is attached to an error. */
import { DrainError, messageOf, WithdrawnError } from '../errors.ts';
import type { Task } from '../task.ts';
import { detailsOf } from './causes.ts';
import type { RunEnd } from './run-end.ts';

/** This is room for several stacks, but not for a whole response that a library has put into a message. */
const MAX_ERROR_LENGTH = 8_000;

const ENDINGS = {
  PENDING: 'failed, and the task will be retried',
  TERMINAL: 'failed, and the task will not be retried',
  UNKNOWN: 'failed',
} as const;

/** Returns null if nothing went wrong. A cancelled task and a worker that stops are no failures. */
export function failureLine(task: Task, end: RunEnd): string | null {
  if (end.kind === 'completed') return null;
  const attempt = `task ${task.id} of ${task.channel}: attempt ${task.attempts}`;
  if (end.kind === 'lost') {
    const isExpected = end.reason instanceof WithdrawnError || end.reason instanceof DrainError;
    return isExpected ? null : `${attempt} lost its lock: ${end.reason.message}`;
  }
  const error = detailsOf([end.error], 'stack') ?? messageOf(end.error);
  const shown = error.length > MAX_ERROR_LENGTH ? `${error.slice(0, MAX_ERROR_LENGTH)}…` : error;
  // The indent keeps a line of a message from passing for an entry of the log.
  return `${attempt} ${ENDINGS[end.status]}: ${shown.replaceAll(/\r\n?|\n/g, '\n  ')}`;
}

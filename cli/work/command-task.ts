/** Implements `sutra work --exec`, which runs a command for each task. */
import { asError } from '../../base/as-error.ts';
import { formatDuration } from '../../base/iso8601.ts';
import { outcomeOf, type LastReports, type OutputKind } from './command-outcome.ts';
import { LatestProgress } from './latest-progress.ts';
import { failed, type Failed, type Outcome } from './outcome.ts';
import { runCommand, type RunOptions } from './run-command.ts';
import type { RunContext, RunTask } from './run-task.ts';
import { MAX_HEADERS_BYTES, taskEnvironment } from './task-environment.ts';
import type { TaskInput } from './task-input.ts';

/** The variables of its task are added to the environment of each run. */
export interface CommandTaskOptions extends Omit<RunOptions, 'input' | 'signal' | 'onReport'> {
  readonly output: OutputKind;
  /** The result gets this content type. If it is null, the type follows from the output. */
  readonly contentType: string | null;
  /** Prints a diagnostic line for the user. */
  readonly note: (line: string) => void;
}

export function commandTask(options: CommandTaskOptions): RunTask {
  return (task, context) => runForTask(task, context, options);
}

async function runForTask(
  task: TaskInput,
  context: RunContext,
  options: CommandTaskOptions,
): Promise<Outcome> {
  const variables = taskEnvironment(task);
  if (variables === null) {
    const limit = String(MAX_HEADERS_BYTES);
    return failed(`the task's headers are longer than ${limit} bytes, too long for the environment`, {
      isRetryable: false,
      outcome: 'not_started',
    });
  }
  const reports: { -readonly [K in keyof LastReports]: LastReports[K] } = {
    bpmnError: null,
    retryAfterMs: null,
  };
  let known: Pick<Failed, 'outcome'> = {};
  const progress = new LatestProgress({
    send: context.progress,
    onError: (error) =>
      options.note(`task ${task.id}: its progress was not taken: ${asError(error).message}`),
  });
  try {
    const end = await runCommand({
      ...options,
      environment: { ...options.environment, ...variables },
      input: task.body,
      signal: context.signal,
      onReport: (report) => {
        if (report.kind === 'progress') progress.offer(report.value);
        else if (report.kind === 'bpmnError') reports.bpmnError = report;
        else if (report.kind === 'outcome') known = { outcome: report.outcome };
        else reports.retryAfterMs = report.ms;
      },
    });
    const timeout = options.timeoutMs === null ? null : formatDuration(options.timeoutMs);
    const outcome = outcomeOf(end, reports, { ...options, timeout });
    // The reported outcome counts only if the command itself failed. Otherwise it may have done more after that report.
    const isOwnFailure = outcome.kind === 'failed' && end.stopReason === null && (end.exitCode ?? 0) !== 0;
    return isOwnFailure ? { ...outcome, ...known } : outcome;
  } catch (error) {
    return failed(`the command could not be started: ${asError(error).message}`, { outcome: 'not_started' });
  } finally {
    progress.stop();
  }
}

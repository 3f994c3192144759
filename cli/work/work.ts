/**
 * Runs the worker of `sutra work`. It connects the SDK, which handles locks and tasks, to a program that knows neither.
 *
 * A task's outcome is reported only after its program has ended completely.
 * After the first signal no task is fetched, and `work` resolves when no program is running.
 */
import { asError } from '../../base/as-error.ts';
import { formatDuration } from '../../base/iso8601.ts';
import { redactSecrets } from '../../base/redact-secrets.ts';
import { Worker, type Auth } from '../../worker/index.ts';
import { engineFetch } from '../client/engine-options.ts';
import { parseWithBodyBytes } from './body-bytes.ts';
import { HandledTasks } from './handled-tasks.ts';
import { killAllGroups } from './process-group.ts';
import type { RunTask } from './run-task.ts';
import { listenForStop } from './stop-signals.ts';

export interface WorkOptions {
  readonly channels: readonly string[];
  readonly runTask: RunTask;
  /** This is the engine's base URL. */
  readonly url: URL;
  /** These headers are sent with each call to the engine. */
  readonly headers: () => Promise<Record<string, string>>;
  /** This is null if the engine needs no credential, or if `headers` has it. */
  readonly auth: Auth | null;
  readonly concurrency: number;
  /** Running tasks may continue for this ISO 8601 duration after a stop signal. */
  readonly drainTimeout: string;
  /** A program may take this long to end after it is told to stop. */
  readonly stopMs: number;
  /** If this is null, the worker gets a random id. */
  readonly workerId: string | null;
  /** The duration is ISO 8601. If it is null, the channel's lock duration applies. */
  readonly lockDuration: string | null;
  /** If this is null, the worker does not register. */
  readonly release: string | null;
  /** Prints a diagnostic line for the user. */
  readonly note: (line: string) => void;
  /** This is called once, when the engine has answered the first fetch. */
  readonly ready: (line: string) => void;
}

const EXIT_UNFINISHED = 1;
/** The SDK waits this much longer than `stopMs` for an aborted program. The value is a guess. */
const STOP_MARGIN_MS = 2_000;
/** A shell reports this code for a process that an interrupt has ended. */
const EXIT_OF_SECOND_SIGNAL = 130;

/** Runs the worker until it stops, and returns the exit code. */
export async function work(options: WorkOptions): Promise<number> {
  const { channels, url, note } = options;
  const handled = new HandledTasks(options.runTask);
  const worker = workerOf(options, handled);
  worker.on('failed', ({ task, error, status, retries }) => {
    const left = status === 'TERMINAL' ? 'permanently' : `${String(retries ?? 'some')} retries left`;
    note(`task ${task.id} of ${task.channel} has failed (${left}): ${redactSecrets(asError(error).message)}`);
  });
  worker.on('lock-lost', ({ task, reason }) => {
    const why = reason.why === undefined ? '' : ` (${reason.why})`;
    note(`task ${task.id} of ${task.channel}: its outcome was dropped: ${reason.message}${why}`);
  });
  const stopAsked = new Promise<void>((resolve) => {
    listenForStop({
      onFirst: (signal) => {
        note(`${signal}: ${String(handled.runningCount)} running; a second signal stops them at once`);
        resolve();
      },
      onSecond: () => {
        killAllGroups();
        process.exit(EXIT_OF_SECOND_SIGNAL);
      },
    });
  });
  await worker.start();
  void worker.ready().then(
    () => options.ready(`sutra work is ready: ${channels.join(', ')} at ${url.origin}`),
    () => undefined,
  );
  // The worker stops itself when its registration is revoked or its token is about to expire.
  const stoppedItself = new Promise<boolean>((resolve) => {
    worker.on('stopped', ({ reason }) => resolve(reason !== undefined));
  });
  await Promise.race([stopAsked, stoppedItself]);
  await worker.stop();
  await handled.allEnded();
  return handled.unfinishedCount === 0 && !(await stoppedItself) ? 0 : EXIT_UNFINISHED;
}

function workerOf(options: WorkOptions, { handler }: HandledTasks): Worker {
  const { channels, url, auth, workerId, lockDuration, release } = options;
  return new Worker({
    baseUrl: url.href,
    concurrency: options.concurrency,
    drainTimeout: options.drainTimeout,
    // The SDK must not unlock a task while the task's program may still be running.
    abortGrace: formatDuration(options.stopMs + STOP_MARGIN_MS),
    headers: options.headers,
    // The command has chosen its credential, and names no tenant or module. The SDK would take them from the environment.
    auth,
    tenant: null,
    module: null,
    // Only this `fetch` has the command's certificate and proxy, and a stream would bypass it.
    fetch: engineFetch(),
    transport: 'poll',
    parseJson: parseWithBodyBytes,
    log: options.note,
    // The listeners above report each failure, with its secrets redacted.
    logFailures: false,
    channels: Object.fromEntries(channels.map((channel) => [channel, handler])),
    ...(workerId === null ? {} : { workerId }),
    ...(release === null ? {} : { release }),
    ...(lockDuration === null ? {} : { lockDuration }),
  });
}

/** Runs a program's handlers with the SDK's own `TaskRun`, so that results and errors mean what they do in a worker. */
import { InvariantError } from '../../base/invariant-error.ts';
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import { lossOf } from '../../worker/attempt/refusals.ts';
import { TaskRun } from '../../worker/attempt/task-run.ts';
import { CallError, DrainError } from '../../worker/errors.ts';
import { EngineClient } from '../../worker/http/engine-client.ts';
import { HttpCaller } from '../../worker/http/http-call.ts';
import type { ChannelSettings, Settings } from '../../worker/options/worker-options.ts';
import { readTask, type LockedTask as WorkerTask, type WorkerHandler } from '../../worker/task.ts';
import { monotonicNow } from '../../worker/timing.ts';
import { encodeTask } from '../api/rest/tasks/task-json.ts';
import { WORKER_ID } from '../simulator/virtual-clock.ts';
import type { OnGone } from './running-tasks.ts';
import type { TaskFailure } from './test-engine.ts';

/** Virtual time stands still while a handler runs, so its lock needs no extension. */
export const REAL_LOCK_MS = 86_400_000;
/** A report that gets no answer is a fault of this process, and must not hold a test for long. */
const REPORTING_MS = 30_000;

export class HandlerRunner {
  readonly failures: TaskFailure[] = [];
  readonly #settings: Settings;
  readonly #credentials: ReadonlyMap<string, string>;
  readonly #client: EngineClient;
  readonly #runs = new Map<TaskRun, () => void>();

  constructor(settings: Settings, credentials: Readonly<Record<string, string>>) {
    const { baseUrl, parseJson } = settings;
    this.#settings = settings;
    this.#credentials = new Map(Object.entries(credentials));
    this.#client = new EngineClient({
      http: new HttpCaller(settings),
      baseUrl,
      workerId: WORKER_ID,
      parseJson,
    });
  }

  get channels(): readonly string[] {
    return [...this.#settings.channels.keys()];
  }

  /** Counts the handlers that have begun and not ended. */
  get runningCount(): number {
    return this.#runs.size;
  }

  read(task: LockedTask): WorkerTask {
    const locked = readTask(this.#settings.parseJson(encodeTask(task)));
    if (locked === null) throw new InvariantError('the SDK cannot read a task of the engine');
    return locked;
  }

  /** Resolves when the engine has the outcome, or at `stop`. `instead` takes the place of the channel's handler. */
  run(task: LockedTask, onGone: OnGone, instead?: WorkerHandler): Promise<void> {
    const settings = this.#settings;
    const locked = this.read(task);
    const channel = instead ? { handler: instead, schema: null } : settings.channels.get(task.channel);
    if (channel === undefined) throw new InvariantError('a task has no handler');
    const run = new TaskRun({
      ...settings,
      locked,
      handler: this.#withCredentials(channel),
      schema: channel.schema,
      lockDurationMs: REAL_LOCK_MS,
      lockExpiresAt: monotonicNow() + REAL_LOCK_MS,
      deadlineAt: null,
      client: this.#client,
      callTimeoutMs: REPORTING_MS,
      backoff: { maxMs: settings.maxBackoffMs, now: monotonicNow, random: Math.random },
      onResult: () => {},
      onEnd: (_run, end) => {
        if (end.kind !== 'failed') return;
        this.failures.push({ task: locked.task, error: end.error, isTerminal: end.status === 'TERMINAL' });
      },
    });
    onGone(({ code, attributes }) => {
      const reason = lossOf({ code, attributes });
      if (reason !== null && !run.isReporting) run.abort({ reason, code });
    });
    return new Promise<void>((resolve, reject) => {
      this.#runs.set(run, resolve);
      run.run().then(resolve, reject);
    }).finally(() => this.#runs.delete(run));
  }

  async stop(): Promise<void> {
    for (const [run, release] of this.#runs) {
      await run.giveBack(new DrainError('the test engine stops'));
      release();
    }
  }

  /** Gives the handler the test's credentials, because a real lease needs a principal and a release. */
  #withCredentials({ handler }: Pick<ChannelSettings, 'handler'>): WorkerHandler<never> {
    const credential = (slot: string): Promise<string> => {
      const secret = this.#credentials.get(slot);
      if (secret !== undefined) return Promise.resolve(secret);
      const message = `the test engine has no credential for the slot ${JSON.stringify(slot)}; give it in "credentials"`;
      return Promise.reject(new CallError(message, 'SUTRA.CREDENTIAL.DENIED', 403));
    };
    return (task, context) => handler(task, Object.assign(context, { credential }));
  }
}

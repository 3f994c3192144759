/**
 * A worker: fetches tasks of its channels, runs their handlers, and tells the engine how they ended.
 *
 * - It fetches while it has room, for ever: no fault of the network, the engine, a handler, a listener or the credentials ends
 *   that. `stop` does; and the worker stops itself when its registration is revoked or its fixed token is about to expire.
 * - A slot is taken by a run and freed by the same run: by its result, or else its end.
 * - Every task that is locked for this worker is run or given back.
 * - A worker that cannot fetch says so: `health()`, the event `unhealthy`, a line in the log.
 * - `stop` always resolves, within the drain time, the graces and one call's time; then no timer and no call is left.
 */
import { failureLine } from './attempt/failure-line.ts';
import { callErrorOf, lossOf } from './attempt/refusals.ts';
import type { Receipt, RunEnd } from './attempt/run-end.ts';
import { TaskRun } from './attempt/task-run.ts';
import { Emitter, type Listener } from './emitter.ts';
import { DrainError, LockLostError, messageOf, type AbortReason, type CallError } from './errors.ts';
import { HealthRecord, type WorkerHealth, type WorkerState } from './health.ts';
import { Authorizer } from './http/auth.ts';
import { EngineClient, REVOKED } from './http/engine-client.ts';
import { HttpCaller } from './http/http-call.ts';
import { hasUpgradeAdvice } from './http/older-engine.ts';
import { ignoredOptions } from './ignored-options.ts';
import { stopOnSignals } from './node.ts';
import { readOptions, type Settings, type WorkerOptions } from './options/worker-options.ts';
import type { TypedWorkerOptions } from './package-types.ts';
import { TaskFetcher } from './polling/fetch-tasks.ts';
import type { FetchedTask } from './polling/fetched-task.ts';
import { PollLoop, type Poll, type PollOutcome } from './polling/poll-loop.ts';
import { Watchdog } from './polling/watchdog.ts';
import { runQuery } from './queries.ts';
import { Registration } from './registration.ts';
import { Slots } from './slots.ts';
import { Stream, type WorkerReadiness } from './stream/stream.ts';
import { objectOf, readReference, type LockReference, type Task } from './task.ts';
import { monotonicNow, sleep, startTimer } from './timing.ts';
import { warnOnce } from './warn-once.ts';

export interface WorkerEvents {
  /** A handler begins. Each is followed by exactly one of `completed`, `failed` and `lock-lost`. */
  task: { readonly task: Task };
  /** The engine has said that it has the outcome: a result, or a BPMN error. */
  completed: {
    readonly task: Task;
    readonly status: 'COMPLETED' | 'BPMN_ERROR';
    readonly outcome: 'ACCEPTED' | 'DUPLICATE';
    readonly receipt?: Receipt;
  };
  /** A failure was reported. The status is `UNKNOWN` if the answer was lost, and the worker knows only that the attempt is over. */
  failed: {
    readonly task: Task;
    readonly error: unknown;
    readonly status: 'PENDING' | 'TERMINAL' | 'UNKNOWN';
    readonly retries: number | null;
    readonly receipt?: Receipt;
  };
  /** The engine has not taken this attempt's outcome, as far as is known; another attempt will do the task, if it is wanted. */
  'lock-lost': {
    readonly task: Task;
    readonly reason: AbortReason;
    readonly code: string | null;
    readonly receipt?: Receipt;
  };
  /** A fetch begins. */
  polling: { readonly maxTasks: number; readonly channels: readonly string[] };
  /** A fetch had no usable answer. */
  'poll-failed': { readonly error: Error; readonly failures: number; readonly nextPollInMs: number };
  /** The engine has registered the worker's stream, for the first time or again. */
  registered: Readonly<Record<string, never>>;
  /** The engine refuses the stream, and will do so until something is changed. */
  rejected: { readonly error: CallError };
  unhealthy: { readonly reason: string; readonly since: Date };
  healthy: Readonly<Record<string, never>>;
  /** There is a `reason` if the worker stopped itself: its registration was revoked, its stream rejected, or its token expires. */
  stopped: { readonly reason?: Error };
}

const EVENT_NAMES: readonly (keyof WorkerEvents)[] = [
  'task',
  'completed',
  'failed',
  'lock-lost',
  'polling',
  'poll-failed',
  'registered',
  'rejected',
  'unhealthy',
  'healthy',
  'stopped',
];

/** A worker that stops waits this long for a fetch's answer that is already arriving. */
const ANSWER_GRACE_MS = 1_000;
/** The end of a fixed token's life is kept for giving tasks back. */
const TOKEN_RESERVE_MS = 15_000;
/** After the drain time, reports that are under way on a stream get this much longer. */
const FLUSH_GRACE_MS = 5_000;

export class Worker<Bodies extends object = Readonly<Record<string, unknown>>> {
  readonly #settings: Settings;
  readonly #client: EngineClient;
  readonly #authorizer: Authorizer | null;
  readonly #registration: Registration;
  readonly #events: Emitter<WorkerEvents>;
  readonly #slots: Slots<TaskRun>;
  readonly #fetcher: TaskFetcher;
  readonly #watchdog: Watchdog;
  readonly #health: HealthRecord;
  /** A worker that only polls has no stream. */
  readonly #stream: Stream | null;
  readonly #queries = new Set<Promise<void>>();
  /** Only `stop` waits for these calls. */
  readonly #givingBack = new Set<Promise<unknown>>();
  /** Advice is logged once for each of these subjects, although its cause comes back with every task or fetch. */
  readonly #advised = new Set<string>();
  #loop: PollLoop | null = null;
  #loopEnd: Promise<void> = Promise.resolve();
  #state: 'new' | 'running' | 'draining' | 'stopped' = 'new';
  #stopping: Promise<void> | null = null;
  #isAnswerComing = false;

  /** @throws WorkerOptionsError which names every option that is wrong. */
  constructor(options: WorkerOptions<Bodies> | TypedWorkerOptions<Bodies>) {
    const settings = readOptions(options);
    this.#settings = settings;
    const { baseUrl, workerId, parseJson, headers, adviceFor } = settings;
    this.#authorizer = settings.auth === null ? null : new Authorizer(settings.auth, settings.fetch);
    const http = new HttpCaller({
      baseUrl,
      fetch: settings.fetch,
      headers,
      adviceFor,
      authorizer: this.#authorizer,
    });
    this.#stream = settings.transport === 'poll' ? null : this.#createStream(http);
    this.#client = new EngineClient({
      http: this.#stream ?? http,
      baseUrl,
      workerId,
      parseJson,
      onRevoked: (reply) => this.#onRevoked(callErrorOf(reply)),
      onOlderEngine: (call, message) => this.#advise(call, `the ${call} of a task failed: ${message}`),
    });
    this.#registration = new Registration(settings, this.#client);
    this.#events = new Emitter((line) => this.#log(line));
    this.#slots = new Slots(settings.concurrency - settings.reservedSlots, [...settings.channels.values()]);
    this.#health = new HealthRecord({
      unhealthyAfterMs: settings.unhealthyAfterMs,
      onUnhealthy: (reason, since) => {
        this.#log(`not healthy: ${reason}`);
        this.#events.emit('unhealthy', { reason, since });
      },
      onHealthy: () => {
        this.#log('healthy again');
        this.#events.emit('healthy', {});
      },
    });
    this.#watchdog = new Watchdog({
      overdueAt: () => this.#overdueAt(),
      onStalled: () => this.#replaceLoop(),
      onTick: () => this.#health.judge(this.#isStuck()),
      onError: (error) => this.#log(`the watchdog failed: ${messageOf(error)}`),
    });
    this.#fetcher = new TaskFetcher({
      settings,
      client: this.#client,
      lastFreeAt: () => this.#watchdog.lastFreeAt(),
      freeCount: () => this.#slots.freeCount,
      onTasks: (tasks) => this.#begin(tasks),
      log: (line) => this.#log(line),
      onUnwanted: (locks, isTransferBroken) => this.#returnLocks(locks, isTransferBroken),
    });
  }

  /** Once a worker with a `release` has registered, this is the id of its registration. */
  get workerId(): string {
    return this.#client.workerId;
  }

  get state(): WorkerState {
    if (this.#state === 'running') return this.#loop?.state ?? 'idle';
    return this.#state;
  }

  /**
   * Starts the worker, and resolves once SIGTERM, SIGINT or `stop` has stopped it. A second signal ends the process at once.
   * @throws the reason if the worker stops itself, so that a supervisor sees a failure
   */
  async run(): Promise<void> {
    const stopped = new Promise<WorkerEvents['stopped']>((resolve) => this.on('stopped', resolve));
    const ignoreSignals = stopOnSignals(this);
    try {
      await this.start();
      const { reason } = await stopped;
      if (reason !== undefined) throw reason;
    } finally {
      ignoreSignals();
    }
  }

  /** Begins to fetch. It does not wait for the engine, which may come later. @throws when it was started before. */
  async start(): Promise<void> {
    if (this.#state !== 'new') throw new Error(`a worker starts once; this one is ${this.state}`);
    this.#state = 'running';
    this.#watchdog.start();
    const { queries, concurrency } = this.#settings;
    if (queries.size > 0 && concurrency === 1)
      this.#log('with a concurrency of 1, queries wait behind tasks; use 2 or more');
    if (!this.#registration.isNeeded) this.#stream?.start();
    this.#startLoop();
  }

  /**
   * Stops the worker, and may be called at any time and repeatedly. Fetching ends, and handlers get `drainTimeout` to finish.
   * Their signals are then aborted, and tasks that have not ended within `abortGrace` are given back.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop(this.#settings.drainTimeoutMs, null);
    return this.#stopping;
  }

  /**
   * Resolves once a fetch has succeeded, or its stream is registered. Without a `timeout` it waits as long as that takes.
   * @throws when it stops or is rejected before; WaitTimeoutError or the signal's reason, and the worker keeps trying
   */
  ready(options: { readonly timeout?: string; readonly signal?: AbortSignal } = {}): Promise<void> {
    for (const line of ignoredOptions('ready', options, ['timeout', 'signal'])) this.#warnOnce(line);
    return this.#health.ready(options);
  }

  /** Returns the state for a readiness probe. Stopping does not change it. */
  readiness(): WorkerReadiness {
    const { isReady, slots } = this.#stream?.readiness() ?? { isReady: false, slots: [] };
    return {
      isReady: this.#settings.transport === 'stream' ? isReady : this.health().lastPollAt !== null,
      slots,
    };
  }

  health(): WorkerHealth {
    const runs = [...this.#slots.runs];
    return this.#health.read({
      state: this.state,
      inFlight: runs.length,
      abandoned: runs.filter(({ isAborted }) => isAborted).length,
      reason: this.#isStuck(),
    });
  }

  /**
   * Returns a function that removes the listener. An error that a listener throws is logged.
   * @example
   * worker.on('completed', ({ task }) => console.log(`task ${task.id} is done`));
   */
  on<Name extends keyof WorkerEvents>(name: Name, listener: Listener<WorkerEvents[Name]>): () => void {
    if (!EVENT_NAMES.includes(name))
      this.#warnOnce(
        `there is no event ${JSON.stringify(name)}, so its listener is never called; there are ${EVENT_NAMES.join(', ')}`,
      );
    return this.#events.on(name, listener);
  }

  #createStream(http: HttpCaller): Stream {
    const settings = this.#settings;
    const { channels, queries, concurrency: slots, reservedSlots } = settings;
    return new Stream({
      settings,
      http,
      authorizer: this.#authorizer,
      registration: () => ({
        workerId: this.workerId,
        channels: [...channels.keys()],
        queries: [...queries.keys()],
        slots,
        reservedSlots,
        held: [...this.#slots.runs].map(({ lock }) => ({ taskId: lock.id, lockToken: lock.lockToken })),
      }),
      onRegistered: () => {
        this.#health.polled();
        this.#events.emit('registered', {});
      },
      onFailed: (error) => this.#health.failed(error),
      onFallback: (error) => this.#log(`polling until a stream can be opened: ${error.message}`),
      onRejected: (error) => this.#onRejected(error),
      onCancel: (lockToken, code, attributes) => {
        const reason = lossOf({ code, attributes });
        const run = [...this.#slots.runs].find(({ lock }) => lock.lockToken === lockToken);
        // For a run that reports, the reply decides: its own outcome may be what ended the lock.
        if (reason !== null && run?.isReporting === false) run.abort({ reason, code });
      },
      onQuery: (name, request, connection, queryId) => {
        const running = runQuery(settings, { name, request, queryId }, connection);
        this.#queries.add(running);
        void running.then(() => this.#queries.delete(running));
      },
      onLateReply: (text) => {
        const { tasks } = objectOf(text);
        if (Array.isArray(tasks)) this.#returnLocks(tasks.flatMap((task) => readReference(task) ?? []));
      },
    });
  }

  #onRejected(error: CallError): void {
    this.#log(`the engine refuses the stream: ${error.message}`);
    this.#health.rejected(error);
    this.#events.emit('rejected', { error });
    if (error.code === REVOKED) this.#onRevoked(error);
    else if (this.#settings.stopsOnRejection)
      this.#stopping ??= this.#stop(this.#settings.drainTimeoutMs, error);
  }

  #startLoop(): void {
    const { pollTimeoutMs, pollMarginMs, maxBackoffMs } = this.#settings;
    const loop: PollLoop = new PollLoop({
      demand: () => (this.#state === 'running' && this.#loop === loop ? this.#slots.demand() : null),
      released: (signal) => this.#slots.released(signal),
      poll: (poll) => this.#poll(poll),
      channelCount: this.#settings.channels.size,
      maxPollMs: pollTimeoutMs + pollMarginMs,
      backoff: { maxMs: maxBackoffMs, now: monotonicNow, random: Math.random },
      onPolled: () => this.#health.polled(),
      onFailed: (failure) => {
        const line = `a fetch failed and is tried again: ${failure.error.message}`;
        if (failure.failures === 1) this.#advised.delete('fetch');
        if (hasUpgradeAdvice(line)) this.#advise('fetch', line);
        else if (failure.failures === 1) this.#log(line);
        this.#health.failed(failure.error);
        this.#events.emit('poll-failed', failure);
      },
    });
    this.#loop = loop;
    this.#loopEnd = loop.run();
  }

  #poll(poll: Poll): Promise<PollOutcome> {
    const { demand } = poll;
    const { tokenMarginMs, pollTimeoutMs } = this.#settings;
    const authorizer = this.#authorizer;
    if (authorizer !== null && authorizer.endsAt - monotonicNow() < tokenMarginMs + pollTimeoutMs) {
      return this.#holdBack(authorizer);
    }
    if (this.#registration.isNeeded) return this.#registration.register(poll.signal);
    this.#stream?.start();
    this.#isAnswerComing = false;
    this.#events.emit('polling', {
      maxTasks: demand.maxTasks,
      channels: demand.channels.map(({ name }) => name),
    });
    return this.#fetcher.fetch({
      ...poll,
      onHeaders: () => {
        this.#isAnswerComing = true;
        poll.onHeaders();
      },
    });
  }

  /** A task fetched now might finish after the token has expired, and its outcome could not be reported. */
  async #holdBack(authorizer: Authorizer): Promise<PollOutcome> {
    const error = new Error('the access token expires within tokenMargin and could not be renewed');
    if (authorizer.isFixed) {
      this.#stopping ??= this.#stop(
        Math.max(authorizer.endsAt - monotonicNow() - TOKEN_RESERVE_MS, 0),
        error,
      );
      return { kind: 'given-up' };
    }
    await authorizer.header();
    return { kind: 'failed', error, retryAfterMs: null };
  }

  #onRevoked(cause: CallError): void {
    const reason = new LockLostError("the worker's registration was revoked");
    for (const run of this.#slots.runs) run.abort({ reason, code: REVOKED });
    this.#stopping ??= this.#stop(0, cause);
  }

  #overdueAt(): number {
    if (this.#state !== 'running' || this.#loop === null) return Number.POSITIVE_INFINITY;
    // The loop is overdue if it has ended, or is idle although a slot is free.
    if (this.#loop.state === 'stopped') return 0;
    if (this.#loop.state === 'idle') return this.#slots.demand() === null ? Number.POSITIVE_INFINITY : 0;
    return Math.max(this.#loop.overdueAt, this.#fetcher.movingUntil);
  }

  #replaceLoop(): void {
    const stalled = this.#loop;
    this.#log(
      `the poll loop stood still while it was ${stalled?.state ?? 'not there'}; another takes its place`,
    );
    stalled?.stop();
    this.#startLoop();
  }

  /** Says why no task can begin, or returns null. Handlers that ignore their signals keep their slots, because they still run. */
  #isStuck(): string | null {
    if (this.#state !== 'running' || this.#slots.freeCount > 0) return null;
    const isAll = [...this.#slots.runs].every(({ isAborted }) => isAborted);
    return isAll ? 'every slot is held by a handler that goes on after its signal was aborted' : null;
  }

  #begin(tasks: readonly FetchedTask[]): void {
    if (this.#state !== 'running') {
      this.#returnLocks(tasks.map(({ locked: { task, lockToken } }) => ({ id: task.id, lockToken })));
      return;
    }
    // A standing fetch succeeds long before it ends.
    if (this.#stream !== null && tasks.length > 0) this.#health.polled();
    this.#supersede(new Set(tasks.map(({ locked }) => locked.task.id)));
    for (const fetched of tasks) this.#runTask(fetched);
  }

  /** If a task is handed out again, an earlier attempt of it that still runs has lost its lock. */
  #supersede(ids: ReadonlySet<string>): void {
    for (const run of this.#slots.runs) {
      if (!ids.has(run.task.id)) continue;
      const reason = new LockLostError('the task was handed out again');
      run.abort({ reason, code: 'SUTRA.EXTERNAL_TASK.LOCK_LOST' });
    }
  }

  #runTask(fetched: FetchedTask): void {
    const settings = this.#settings;
    const { task } = fetched.locked;
    const channel = settings.channels.get(task.channel);
    // The fetcher has already checked that the channel is known.
    if (channel === undefined) return;
    const { classify, stringify, sendsStacks, callTimeoutMs, maxBackoffMs } = settings;
    const run = new TaskRun({
      handler: channel.handler,
      schema: channel.schema,
      classify,
      stringify,
      sendsStacks,
      callTimeoutMs,
      callStallMs: settings.callStallMs,
      client: this.#client,
      backoff: { maxMs: maxBackoffMs, now: monotonicNow, random: Math.random },
      log: (line) => this.#log(line),
      onResult: (handled) => this.#slots.handled(handled),
      onEnd: (ended, end) => this.#tellEnd(ended.task, end),
      ...fetched,
    });
    this.#slots.take(run);
    this.#adviseToPoll(task);
    this.#events.emit('task', { task });
    void run
      .run()
      .catch((error: unknown) => this.#log(`task ${task.id}: the run failed: ${messageOf(error)}`))
      .finally(() => {
        this.#slots.release(run);
        this.#stream?.announceRoom();
      });
  }

  #tellEnd(task: Task, end: RunEnd): void {
    const line = this.#settings.logsFailures ? failureLine(task, end) : null;
    if (line !== null) this.#log(line);
    const kept = end.receipt === undefined ? {} : { receipt: end.receipt };
    if (end.kind === 'completed') {
      this.#events.emit('completed', { task, status: end.status, outcome: end.outcome, ...kept });
    } else if (end.kind === 'failed') {
      const { error, status, retries } = end;
      this.#events.emit('failed', { task, error, status, retries, ...kept });
    } else {
      this.#events.emit('lock-lost', { task, reason: end.reason, code: end.code, ...kept });
    }
  }

  #returnLocks(locks: readonly LockReference[], isTransferBroken = false): void {
    const fields = isTransferBroken ? { transferBroken: true } : {};
    const bounds = { timeoutMs: this.#settings.callTimeoutMs };
    for (const { id: taskId, lockToken } of locks)
      this.#await(this.#client.about({ call: 'unlock', taskId, lockToken, fields })(bounds));
  }

  #await(call: Promise<unknown>): void {
    this.#givingBack.add(call);
    void call.finally(() => this.#givingBack.delete(call));
  }

  /** The cause is null if the program asked the worker to stop. */
  async #stop(drainTimeoutMs: number, cause: Error | null): Promise<void> {
    const { abortGraceMs } = this.#settings;
    if (cause !== null) this.#log(`stopping: ${cause.message}`);
    const wasRunning = this.#state === 'running';
    this.#state = 'draining';
    if (wasRunning) {
      const ending = this.#endLoop();
      this.#stream?.drain();
      await ending;
      await this.#within(drainTimeoutMs, (signal) => this.#slots.empty(signal));
      const reason = new DrainError('the worker stops');
      for (const run of this.#slots.runs) run.abort({ reason, code: null });
      await this.#within(abortGraceMs, (signal) => this.#slots.empty(signal));
      if (this.#stream !== null) await this.#within(FLUSH_GRACE_MS, (signal) => this.#flushed(signal));
      for (const run of [...this.#slots.runs]) {
        this.#await(run.giveBack(reason));
        this.#slots.release(run);
      }
      await Promise.all(this.#givingBack);
      await this.#stream?.close();
      await this.#registration.end();
      this.#watchdog.stop();
    }
    this.#state = 'stopped';
    this.#health.stopped(cause);
    this.#events.emit('stopped', cause === null ? {} : { reason: cause });
  }

  async #flushed(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#queries);
    while (!signal.aborted && [...this.#slots.runs].some(({ isReporting }) => isReporting))
      await this.#slots.released(signal);
  }

  async #endLoop(): Promise<void> {
    const end = this.#loopEnd;
    // Tasks that are on their way are better received and given back than left locked.
    if (this.#isAnswerComing && this.#loop?.state === 'polling') {
      await this.#within(ANSWER_GRACE_MS, (signal) => this.#polledOnce(signal));
    }
    this.#loop?.stop();
    await this.#within(ANSWER_GRACE_MS, () => end);
  }

  async #polledOnce(signal: AbortSignal): Promise<void> {
    while (this.#loop?.state === 'polling' && !signal.aborted) await sleep(10, signal);
  }

  /** Waits for `work` no longer than `ms`. */
  async #within(ms: number, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const ending = new AbortController();
    const time = new Promise<void>((resolve) => {
      const cancel = startTimer(ms, resolve);
      ending.signal.addEventListener('abort', cancel);
    });
    try {
      await Promise.race([time, work(ending.signal)]);
    } finally {
      ending.abort();
    }
  }

  /** Only a task tells the worker about its channel's `effect`, so the advice cannot come before the first one. */
  #adviseToPoll({ channel, effect }: Task): void {
    if (effect !== 'once' || this.#stream === null || this.#settings.isTransportAsked) return;
    this.#advise(
      `channel ${channel}`,
      `the tasks of ${channel} have effect: once, so each one that runs while a stream breaks raises an incident; ` +
        "give their worker transport: 'poll', or name another transport to accept that",
    );
  }

  #advise(subject: string, line: string): void {
    if (this.#advised.has(subject)) return;
    this.#advised.add(subject);
    this.#log(line);
  }

  #warnOnce(warning: string): void {
    warnOnce((line) => this.#log(line), warning);
  }

  #log(line: string): void {
    void this.#write(line);
  }

  async #write(line: string): Promise<void> {
    try {
      // The user's function may be asynchronous, although its type returns nothing.
      await (this.#settings.log(line) as unknown);
    } catch {
      // A log that cannot be written must not end the work, nor the process.
    }
  }
}

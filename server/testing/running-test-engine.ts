/** A test engine is the simulator's engine with the real HTTP API, and with a program's handlers as its workers. */
import { EngineError } from '../../base/engine-error.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import type { Settings } from '../../config/settings.ts';
import type { PackageFile } from '../../definitions/model/package-model.ts';
import { parsePeriod, plusDate } from '../../definitions/model/time/calendar-text.ts';
import { LAST_DUE_AT_MS } from '../../definitions/model/time/local-time.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { REGISTERED } from '../../definitions/package/scenarios/check-names.ts';
import type { ScenarioCode } from '../../definitions/package/scenarios/codes.ts';
import type { InboundPort } from '../../engine/ports/transport.ts';
import type { EmbeddedDatabase } from '../../engine/store/embedded/database.ts';
import { ClientCaller, type ClientCall } from '../../worker/client/client-caller.ts';
import { newKey, SUBMISSION_HEADER } from '../../worker/client/new-key.ts';
import { fetchAnyPort } from '../../worker/http/any-port.ts';
import { isJsonType } from '../../worker/http/body.ts';
import {
  Client,
  ReplyTimeoutError,
  WaitTimeoutError,
  type FollowOptions,
  type SendAndWaitOptions,
  type WaitOptions,
} from '../../worker/index.ts';
import { readOptions } from '../../worker/options/worker-options.ts';
import type { WorkerHandler } from '../../worker/task.ts';
import type { HttpServer } from '../api/http/http-server.ts';
import { createHttpServer } from '../create-http-server.ts';
import { abortIfGone } from '../registered-worker.ts';
import { bodyFor, credentialsOf } from '../simulator/http-sender.ts';
import type { Mismatch } from '../simulator/mismatch.ts';
import { ScenarioEngine } from '../simulator/scenario-engine.ts';
import { HandlerRunner, REAL_LOCK_MS } from './handler-runner.ts';
import { HeldTasks, type AttemptEnds } from './held-tasks.ts';
import { RunningTasks } from './running-tasks.ts';
import type { TaskOrder } from './task-order.ts';
import type {
  SentMessage,
  TaskFailure,
  TestEngine,
  TestEngineOptions,
  HeldTask,
  RaceControls,
} from './test-engine.ts';

/** Handlers nest when one calls the client. This limit ends a job that enqueues itself without a delay. */
const MAX_NESTED_HANDLERS = 100;

/** These parts exist only after the port is open. */
interface Connected {
  readonly url: string;
  readonly client: Client;
  readonly caller: ClientCaller;
}

/** This is what differs between the engine of a test and that of one run of an exploration. */
interface Role extends Pick<RaceControls<Client>, 'explore'> {
  /** In a run of an exploration, this decides how each task ends. */
  readonly order: TaskOrder | null;
}

export class RunningTestEngine implements TestEngine<Client>, RaceControls<Client> {
  readonly explore: Role['explore'];
  readonly #order: TaskOrder | null;
  readonly #held: HeldTasks;
  readonly #running = new RunningTasks();
  /** This ends the loops over `client.follow`, which would otherwise wait for the engine to come back. */
  readonly #stopped = new AbortController();
  readonly #options: TestEngineOptions<object>;
  readonly #database: EmbeddedDatabase;
  readonly #engine: ScenarioEngine;
  readonly #server: HttpServer;
  /** The next call of the test engine that finishes throws the first of these problems. */
  readonly #problems: Mismatch[] = [];
  /** The calls of `sendAndWait` with these submission ids are under way. The clock does their work between their requests. */
  readonly #waitingIds = new Set<string>();
  #connected: Connected | null = null;
  #handlers: HandlerRunner | null = null;
  #stopping: Promise<void> | null = null;

  constructor(
    options: TestEngineOptions<object>,
    settings: Settings,
    database: EmbeddedDatabase,
    { order, explore }: Role,
  ) {
    const { registered: functions = {} } = options;
    const functionChannels = Object.keys(functions).map((name) => REGISTERED + name);
    const handled = (): string[] => [...(this.#handlers?.channels ?? []), ...functionChannels];
    const ends: AttemptEnds = {
      run: (task, instead) => this.#run(task, instead),
      loseLock: (task, isAfterWork) => this.#loseLock(task, isAfterWork),
      read: (task) => this.#runner().read(task).task,
      hasHandler: (channel) => handled().includes(channel),
    };
    this.explore = explore;
    this.#order = order;
    this.#held = new HeldTasks(ends, (act) => this.#thenRest(act));
    this.#options = options;
    this.#database = database;
    this.#engine = new ScenarioEngine({
      database,
      settings,
      functions,
      fetch: options.fetch ?? (() => Promise.resolve(new Response(null, { status: 202 }))),
      inbound: (engine) => this.#holdingUntilRest(engine),
      report: (problem) => this.#problems.push(problem),
      workers: {
        channels: () => (this.#stopping ? [] : [...new Set([...handled(), ...this.#held.channels])]),
        work: (task) => this.#work(task),
        whenIdle: async () => {
          if (this.#stopping !== null) return false;
          await this.#running.abortGone(this.#engine.parts);
          return order !== null && order.endNext(ends, this.#engine.clock);
        },
      },
    });
    this.#server = createHttpServer(this.#engine.parts.services);
  }

  async start(atMs: number): Promise<void> {
    const { handlers = {}, credentials = {}, classify, parseJson, stringify } = this.#options;
    await this.#engine.start(atMs);
    const url = `http://127.0.0.1:${String(await this.#server.start())}`;
    // A test must not depend on the environment, from which the SDK would take each option that is null here.
    const connection = {
      baseUrl: url,
      auth: null,
      proxy: null,
      tenant: null,
      module: null,
      ...(parseJson && { parseJson }),
      ...(stringify && { stringify }),
    };
    const ofClient = {
      ...connection,
      // Calls are not retried, because the engine is in this process and would fail in the same way again.
      retryFor: 'PT0S',
      callTimeout: 'PT1H',
      // A message is signed for its channel, which needs a request of its own.
      batchSends: false,
      fetch: this.#signingFetch(),
    };
    const { tenant = null, module = null } = this.#options;
    this.#connected = {
      url,
      client: this.#resting(new Client({ ...ofClient, tenant, module })),
      caller: new ClientCaller(ofClient),
    };
    // A worker must have a channel, but a test without handlers still reports the tasks that it holds.
    const hasHandlers = Object.keys(handlers).length > 0;
    const settings = readOptions({
      ...connection,
      classify,
      channels: hasHandlers ? handlers : { none: () => {} },
    });
    this.#handlers = new HandlerRunner(
      hasHandlers ? settings : { ...settings, channels: new Map() },
      credentials,
    );
  }

  deploy(files: readonly PackageFile[], folderName: string): Promise<void> {
    return this.#engine.deploy(files, folderName);
  }

  get client(): Client {
    return this.#connection().client;
  }

  get url(): string {
    return this.#connection().url;
  }

  get now(): Date {
    return new Date(this.#engine.clock.nowMs);
  }

  get failures(): readonly TaskFailure[] {
    return [...(this.#handlers?.failures ?? [])];
  }

  get sent(): readonly SentMessage[] {
    const { clock, parts } = this.#engine;
    return clock.deliveries.sent.flatMap(({ deploymentId, channel, headers, contentType, body }) => {
      const kind = transportKindOf(parts.registry.loadedModel(deploymentId)?.channels.get(channel));
      if (kind === undefined || kind.hasWorkers) return [];
      const text = Buffer.from(body).toString();
      const isJson = isJsonType(contentType) && text !== '';
      return [{ channel, headers, body: isJson ? this.#connection().caller.parse(text) : text }];
    });
  }

  get held(): readonly HeldTask[] {
    return this.#held.all;
  }

  hold = async (...channels: string[]): Promise<void> => {
    if (channels.some((channel) => typeof channel !== 'string' || channel === ''))
      throw new TypeError('hold takes the names of channels, each as an argument of its own');
    this.#held.channels = channels;
    await this.advance('PT0S');
  };

  advance = (duration: string): Promise<void> =>
    this.#call(async () => {
      const untilMs = this.#after(duration);
      if (await this.#engine.clock.rest()) await this.#engine.clock.pass(untilMs);
    });

  completeUserTask = async (elementId: string, variables = {}, options = {}): Promise<void> => {
    const path = `/sutra/user-tasks?limit=1&elementId=${encodeURIComponent(elementId)}`;
    const [task] = (await this.request<{ userTasks: { id: string }[] }>('GET', path)).userTasks;
    if (task === undefined) {
      const code: ScenarioCode = 'SUTRA.SCENARIO.NOT_WAITING';
      throw new EngineError(code, `no instance waits for a person at ${quoteText(elementId)}`);
    }
    await this.request('POST', `/sutra/user-tasks/${task.id}/complete`, { variables, ...options });
  };

  request = <Answer>(method: string, path: string, body?: unknown): Promise<Answer> =>
    this.#thenRest(async () => {
      if (!path.startsWith('/'))
        throw new TypeError('request takes a method, and a path such as "/sutra/incidents"');
      const { caller } = this.#connection();
      const { text } = await caller.call({
        method: method as ClientCall['method'],
        path,
        body,
        isPathGiven: true,
      });
      return caller.parse(text) as Answer;
    });

  /** `stop` is a bound property, like the other methods, so that it can be passed to a test runner's `after`. */
  stop = (): Promise<void> => (this.#stopping ??= this.#stop());

  async #stop(): Promise<void> {
    this.#stopped.abort(new Error('the test engine has stopped'));
    await this.#handlers?.stop();
    await this.#server.close();
    await this.#engine.stop();
    await this.#database.close();
  }

  async #work(task: LockedTask): Promise<boolean> {
    if (this.#held.channels.includes(task.channel)) this.#held.add(task);
    else if (this.#order !== null) this.#order.add(task);
    else await this.#run(task);
    return true;
  }

  async #run(task: LockedTask, instead?: WorkerHandler): Promise<void> {
    if (instead !== undefined || !task.channel.startsWith(REGISTERED))
      return this.#running.during(task, (onGone) => this.#runner().run(task, onGone, instead));
    try {
      await this.#running.during(task, (onGone) => {
        const work = new AbortController();
        onGone((refusal) => abortIfGone(work, refusal));
        return this.#engine.parts.registeredWorker.execute({ ...task, lockMs: REAL_LOCK_MS }, work);
      });
    } catch (error) {
      // A refusal with a reason says that the task had gone, which is an ordinary end of a race.
      if (!(error instanceof EngineError) || error.attributes['reason'] === undefined) throw error;
    }
  }

  /** The lock ends first, so that the engine refuses the handler's report as if it had never come. */
  async #loseLock(task: LockedTask, isAfterWork: boolean): Promise<void> {
    await this.#engine.clock.loseLock(task);
    if (isAfterWork) await this.#run(task);
  }

  #runner(): HandlerRunner {
    if (this.#handlers === null) throw new InvariantError('the test engine has not started');
    return this.#handlers;
  }

  /** Wraps the client so that each method also does the work that follows. A proxy covers every method that the SDK has. */
  #resting(client: Client): Client {
    return new Proxy(client, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function' || typeof name !== 'string' || name in Object.prototype)
          return member;
        const call = (...args: unknown[]): Promise<unknown> =>
          Reflect.apply(member, target, args) as Promise<unknown>;
        // `inTransaction` makes no call to the engine, and returns no promise.
        if (name === 'inTransaction') return call;
        if (name === 'follow')
          return (subject: string, { signal, ...options }: FollowOptions = {}) =>
            target.follow(subject, {
              ...options,
              signal: AbortSignal.any([this.#stopped.signal, signal ?? this.#stopped.signal]),
            });
        if (name === 'sendAndWait')
          return (path: string, body: unknown, options: SendAndWaitOptions = {}) =>
            this.#awaitReply((own) => call(path, body, own), options);
        if (!name.startsWith('waitFor')) return (...args: unknown[]) => this.#thenRest(() => call(...args));
        return (subject: unknown, options: WaitOptions = {}) =>
          this.#wait(() => call(subject, { ...options, timeout: 'PT0S' }), options.timeout ?? 'PT5M');
      },
    });
  }

  /** Sends the message at the present time, and then asks for its reply as virtual time passes. */
  async #awaitReply(
    send: (options: SendAndWaitOptions) => Promise<unknown>,
    { timeout = 'PT5M', ...options }: SendAndWaitOptions,
  ): Promise<unknown> {
    const id = newKey();
    const headers: Record<string, string> = { ...options.headers, [SUBMISSION_HEADER]: id };
    let again: Pick<SendAndWaitOptions, 'idempotencyKey'> = {};
    let answer: unknown;
    const poll = async (): Promise<unknown> =>
      (answer ??= await send({ ...options, ...again, headers, timeout: 'PT0S' }));
    const sendFirst = (): Promise<unknown> =>
      poll().catch((error: unknown) => {
        if (!(error instanceof ReplyTimeoutError)) throw error;
        again = { idempotencyKey: error.idempotencyKey };
        if (error.instanceId !== null) headers['sutra-accepted-as'] = error.instanceId;
      });
    this.#waitingIds.add(id);
    try {
      await this.#call(sendFirst);
      return await this.#wait(poll, timeout);
    } finally {
      this.#waitingIds.delete(id);
    }
  }

  /** @param poll rejects with a WaitTimeoutError while the subject has not ended */
  #wait(poll: () => Promise<unknown>, timeout: string): Promise<unknown> {
    const { clock } = this.#engine;
    const hasEnded = (): Promise<boolean> =>
      poll().then(
        () => true,
        (error: unknown) => !(error instanceof WaitTimeoutError),
      );
    return this.#call(async () => {
      const untilMs = this.#after(timeout);
      if ((await clock.rest()) && !(await hasEnded())) await clock.pass(untilMs, hasEnded);
    })
      .then(poll)
      .catch((error: unknown) => {
        if (error instanceof ReplyTimeoutError)
          throw new ReplyTimeoutError(`${timeout} of virtual time`, error);
        if (!(error instanceof WaitTimeoutError)) throw error;
        throw new WaitTimeoutError(error.message.replace('PT0S', `${timeout} of virtual time`));
      });
  }

  #thenRest<Result>(act: () => Promise<Result>): Promise<Result> {
    return this.#call(async () => {
      const result = await act();
      await this.#engine.clock.rest();
      return result;
    });
  }

  /** @throws EngineError for a problem in the work that has followed the action */
  async #call<Result>(act: () => Promise<Result>): Promise<Result> {
    if (this.#stopping !== null) throw new Error('the test engine has stopped');
    const isNested = (this.#handlers?.runningCount ?? 0) >= MAX_NESTED_HANDLERS;
    if (isNested) {
      const code: ScenarioCode = 'SUTRA.SCENARIO.NEVER_AT_REST';
      throw new EngineError(code, `${String(MAX_NESTED_HANDLERS)} handlers wait for work that they made`);
    }
    const result = await act().catch((error: unknown) => {
      throw this.#stopping === null ? error : new Error('the test engine has stopped', { cause: error });
    });
    const [problem] = this.#problems.splice(0);
    if (problem !== undefined) throw new EngineError(problem.code, problem.message);
    return result;
  }

  /** A channel that waits for a reply gets it, or answers `running` as soon as the engine is at rest. */
  #holdingUntilRest(engine: InboundPort): InboundPort {
    return {
      deliver: async (delivery) => {
        const outcome = await engine.deliver(delivery);
        if (this.#waitingIds.has(delivery.headers[SUBMISSION_HEADER] ?? '')) return outcome;
        if (outcome.instanceId !== null) return { ...outcome, settled: this.#untilRest(outcome.settled) };
        const { answered } = outcome;
        return answered === undefined ? outcome : { ...outcome, answered: this.#untilRest(answered) };
      },
    };
  }

  #untilRest<Answer>(
    hold: (holdMs: number, signal: AbortSignal) => Promise<Answer>,
  ): (holdMs: number) => Promise<Answer> {
    return async (holdMs) => {
      const atRest = new AbortController();
      const rest = this.#engine.clock.rest().finally(() => atRest.abort());
      return (await Promise.all([hold(holdMs, atRest.signal), rest]))[0];
    };
  }

  /** Adds the credentials or the signature that a channel's `auth` asks for. */
  #signingFetch(): typeof fetch {
    const send = fetchAnyPort(fetch);
    return (url, init) => {
      const binding = this.#engine.parts.services.httpChannel.match(new URL(new Request(url).url).pathname);
      if (binding === null || typeof init?.body !== 'string') return send(url, init);
      const headers = Object.fromEntries(new Headers(init.headers));
      const body = bodyFor(binding, Buffer.from(init.body));
      const proof = credentialsOf(binding, { headers, body });
      return send(url, { ...init, body: Buffer.from(body).toString(), headers: { ...proof, ...headers } });
    };
  }

  #after(duration: unknown): number {
    const period = typeof duration === 'string' ? parsePeriod(duration) : 'it is no string';
    if (typeof period === 'string') throw new TypeError(`give an ISO-8601 duration such as "P1M": ${period}`);
    const atMs = plusDate(this.#engine.clock.nowMs, period.months, period.days) + period.ms;
    if (atMs > LAST_DUE_AT_MS) throw new TypeError(`${String(duration)} leads beyond the year 9999`);
    return atMs;
  }

  #connection(): Connected {
    if (this.#connected === null) throw new InvariantError('the test engine has not started');
    return this.#connected;
  }
}

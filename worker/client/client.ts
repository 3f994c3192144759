/** The client sends messages, starts processes, enqueues jobs, and waits for their results. */
import { minutesHint, parseDuration } from '../duration.ts';
import { CallError, StepFailedError, WaitTimeoutError } from '../errors.ts';
import { decodeBase64, isJsonType } from '../http/body.ts';
import type { HttpAnswer } from '../http/http-call.ts';
import type { ClientOptions } from '../options/client-options.ts';
import { isObject } from '../task.ts';
import { monotonicNow, sleep } from '../timing.ts';
import { awaitReply } from './await-reply.ts';
import { checkOptions, placeOf } from './call-options.ts';
import { ClientCaller, type ClientCall } from './client-caller.ts';
import type * as T from './client-types.ts';
import type { FollowOptions, StreamEvent } from './event-types.ts';
import { followEvents } from './follow.ts';
import { JobSender, printWarnings, runPath } from './job-sender.ts';
import { prepareEach, sendInChunks } from './lists.ts';
import { firstOutcome, newKey } from './new-key.ts';
import type { AnyTransaction } from './sql-libraries.ts';
import { TransactionClient, type TransactionOptions } from './transaction-client.ts';

/** A result that comes quickly is seen quickly, and a long wait costs the engine one read a second. */
const FIRST_POLL_MS = 20;
const MAX_POLL_MS = 1_000;
const DEFAULT_TIMEOUT = 'PT5M';
const ENDED: readonly T.Step['status'][] = ['SUCCEEDED', 'EXHAUSTED', 'CANCELLED', 'SKIPPED'];

interface PreparedMessage {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
  readonly hasGeneratedKey: boolean;
}

/** The functions that take a client find its caller here. The symbol is global, because the test engine has its own copy of this class. */
export const CALLER = Symbol.for('sutra.client.caller');

/** Every method rejects with a `CallError` if the engine refuses the call, or does not answer within `retryFor`. */
export class Client {
  readonly #caller: ClientCaller;
  readonly #jobs: JobSender;

  /** @throws WorkerOptionsError which names every option that is wrong */
  constructor(options: ClientOptions = {}) {
    this.#caller = new ClientCaller(options);
    this.#jobs = new JobSender(this.#caller);
    Object.defineProperty(this, CALLER, { value: this.#caller });
  }

  /**
   * Sends a JSON message.
   * @param path the path that the HTTP channel is bound to, such as `/channels/orders`
   * @example
   * const sent = await client.send('/channels/orders', { amount: 120 }, { idempotencyKey: 'order-17' });
   */
  async send<Reply = unknown>(
    path: string,
    body: unknown,
    options: T.SendOptions = {},
  ): Promise<T.Sent<Reply>> {
    requirePath('send', path);
    checkOptions('send', options);
    return this.#send(this.#prepareMessage(path, body, options), { signal: options.signal });
  }

  /**
   * Sends a JSON message, and waits until the instance has replied or ended, also while the engine restarts.
   * @throws ReplyTimeoutError
   * @example
   * const { reply } = await client.sendAndWait('/channels/orders', { amount: 120 }, { timeout: 'PT10M' });
   */
  async sendAndWait<Reply = unknown>(
    path: string,
    body: unknown,
    options: T.SendAndWaitOptions = {},
  ): Promise<T.Sent<Reply>> {
    requirePath('sendAndWait', path);
    checkOptions('sendAndWait', options);
    const { timeout = DEFAULT_TIMEOUT, signal } = options;
    const message = this.#prepareMessage(path, body, options);
    return awaitReply(this.#caller, {
      call: { method: 'POST', ...message, signal, isPathGiven: true },
      idempotencyKey: options.idempotencyKey ?? message.headers['idempotency-key'] ?? '',
      timeout,
      timeoutMs: timeoutMsOf(timeout),
      read: (answer) => this.#sentOf<Reply>(path, answer),
    });
  }

  /**
   * Sends a list of messages in few requests, and returns their results in order.
   * @throws BulkError unless all are accepted
   * @example
   * await client.sendMany('/channels/orders', [{ body: { amount: 120 }, idempotencyKey: 'order-17' }]);
   */
  async sendMany<Reply = unknown>(
    path: string,
    messages: readonly T.MessageItem[],
    options: T.CallOptions = {},
  ): Promise<T.Sent<Reply>[]> {
    requirePath('sendMany', path);
    checkOptions('sendMany', options);
    const prepared = prepareEach(messages, 'body', (message) => {
      checkOptions('a message of a list', message);
      return this.#prepareMessage(path, message.body, message);
    });
    const list = this.#caller.newList();
    return sendInChunks(prepared, options.signal, (message, signal) =>
      this.#send<Reply>(message, { signal, list }),
    );
  }

  #prepareMessage(path: string, body: unknown, options: T.SendOptions): PreparedMessage {
    const given = options.headers === undefined ? {} : Object.fromEntries(new Headers(options.headers));
    // The engine takes an empty header for none, and a message without a key could not be repeated.
    const key =
      options.idempotencyKey ?? (given['idempotency-key'] === '' ? undefined : given['idempotency-key']);
    const headers = { ...given, ...keyHeader(key) };
    const text = body === undefined ? '' : this.#caller.stringify(body);
    return { path, headers, text, hasGeneratedKey: key === undefined };
  }

  async #send<Reply>(
    { path, headers, text, hasGeneratedKey }: PreparedMessage,
    { signal, list }: Pick<ClientCall, 'signal' | 'list'>,
  ): Promise<T.Sent<Reply>> {
    const answer = await this.#caller.call({
      method: 'POST',
      path,
      headers,
      text,
      signal,
      list,
      isPathGiven: true,
      mayJoinBatch: true,
      mayShareKey: true,
      hasGeneratedKey,
    });
    return this.#sentOf(path, answer);
  }

  #sentOf<Reply>(path: string, answer: HttpAnswer): T.Sent<Reply> {
    const value = isJsonType(answer.headers.get('content-type') ?? '')
      ? this.#caller.parse(answer.text)
      : answer.text;
    const instanceId = answer.headers.get('sutra-instance-id');
    const sent =
      instanceId === null
        ? value
        : { instanceId, duplicate: answer.headers.has('sutra-duplicate'), reply: value };
    if (!isObject(sent) || !('instanceId' in sent))
      throw new TypeError(`the answer of ${path} is not that of a channel`);
    return sent as unknown as T.Sent<Reply>;
  }

  /**
   * Returns a client that works in a transaction on the engine's database. Its messages and jobs exist only if that commits.
   * @example
   * await client.inTransaction(transaction).enqueue('mail', { to: 'ada@example.com' });
   */
  inTransaction(transaction: AnyTransaction, options: TransactionOptions = {}): TransactionClient {
    return new TransactionClient(transaction, options, this.#caller);
  }

  /**
   * Starts a process at its start event without a trigger.
   * @example
   * const { instanceId } = await client.start('order', { amount: 120 }, { businessKey: 'order-17' });
   */
  async start(
    processId: string,
    variables: Readonly<Record<string, unknown>> = {},
    options: T.StartOptions = {},
  ): Promise<T.Started> {
    checkOptions('start', options);
    const { businessKey, signal } = options;
    const path = `/sutra/processes/${encodeURIComponent(processId)}/start`;
    const body = { variables, businessKey };
    return this.#caller.json<T.Started>({
      method: 'POST',
      path,
      query: this.#place(options),
      headers: keyHeader(options.idempotencyKey),
      body,
      signal,
      mayShareKey: true,
      hasGeneratedKey: options.idempotencyKey === undefined,
    });
  }

  /** Evaluates a deployed decision by its id or name, and returns its result. */
  async decide<Result = unknown>(
    decision: string,
    variables: Readonly<Record<string, unknown>> = {},
    options: T.DecideOptions = {},
  ): Promise<Result> {
    checkOptions('decide', options);
    const { signal } = options;
    const path = `/sutra/decisions/${encodeURIComponent(decision)}/evaluate`;
    const call = { method: 'POST', path, query: this.#place(options), body: { variables }, signal } as const;
    return (await this.#caller.json<{ readonly value: Result }>(call)).value;
  }

  getInstance<Variables = T.Instance['variables']>(
    id: string,
    options: T.CallOptions = {},
  ): Promise<T.Instance<Variables>> {
    checkOptions('getInstance', options);
    const { signal } = options;
    return this.#caller.json({ method: 'GET', path: `/sutra/instances/${encodeURIComponent(id)}`, signal });
  }

  /**
   * Returns the instance with this business key that has started last, running or ended, or null.
   * @example
   * const order = await client.getInstanceByKey('order-17', { processId: 'order' });
   */
  async getInstanceByKey<Variables = T.Instance['variables']>(
    key: string,
    options: T.InstanceKeyOptions = {},
  ): Promise<T.Instance<Variables> | null> {
    requireKey('getInstanceByKey', key);
    checkOptions('getInstanceByKey', options);
    const { processId, signal } = options;
    const query = { key, processId, ...this.#place(options) };
    try {
      return await this.#caller.json({ method: 'GET', path: '/sutra/instance-by-key', query, signal });
    } catch (error) {
      if (error instanceof CallError && error.code === 'SUTRA.INSTANCE.KEY_NOT_FOUND') return null;
      throw error;
    }
  }

  /**
   * Resolves when the instance has ended or failed; see its `status`.
   * @throws WaitTimeoutError
   * @example
   * const { status, variables } = await client.waitForInstance(instanceId, { timeout: 'PT1M' });
   */
  waitForInstance<Variables = T.Instance['variables']>(
    id: string,
    options: T.WaitOptions = {},
  ): Promise<T.Instance<Variables>> {
    checkOptions('waitForInstance', options);
    const read = (): Promise<T.Instance<Variables>> => this.getInstance<Variables>(id, signalOf(options));
    return poll(`instance ${id}`, read, ({ status }) => status !== 'running', options);
  }

  /**
   * Yields the events of an instance or a job from the start, and then as they happen, up to the event `ended`. It connects
   * again by itself, and neither misses nor repeats an event.
   * @example
   * for await (const event of client.follow(instanceId)) console.log(event);
   */
  follow<Value = unknown>(
    subject: string | { readonly id: string },
    options: FollowOptions = {},
  ): AsyncGenerator<StreamEvent<Value>, void, undefined> {
    checkOptions('follow', options);
    const id = typeof subject === 'string' ? subject : subject.id;
    const events = followEvents(this.#caller.eventsAt(`/sutra/events/${encodeURIComponent(id)}`), options);
    return events as AsyncGenerator<StreamEvent<Value>, void, undefined>;
  }

  /** Finds instances by their business key, or open ones by the value of an alias. The newest come first. */
  async findInstances(key: string, options: T.InstanceFilter = {}): Promise<T.InstancePage> {
    // Without a key the route would list every instance, which the caller might then cancel.
    requireKey('findInstances', key);
    checkOptions('findInstances', options);
    const { signal, ...filter } = options;
    const query = { key, ...filter, ...this.#place(options) };
    return this.#caller.json({ method: 'GET', path: '/sutra/instances', query, signal });
  }

  /** Returns an instance's variables and errors with nothing hidden. It needs the role `revealer`, and the audit log keeps the reason. */
  async revealInstance<Variables = T.Instance['variables']>(
    id: string,
    reason: string,
    options: T.RevealOptions = {},
  ): Promise<T.RevealedInstance<Variables>> {
    checkOptions('revealInstance', options);
    const { partsAfter, signal } = options;
    const path = `/sutra/instances/${encodeURIComponent(id)}/reveal`;
    return this.#caller.json({ method: 'POST', path, body: { reason, partsAfter }, signal });
  }

  /** Stops an instance and runs its undo steps. It is `running` until they are done and its calls are settled. */
  async cancelInstance(id: string, options: T.CancelOptions = {}): Promise<T.ChangedInstance> {
    checkOptions('cancelInstance', options);
    const { reason, abandon, compensate, signal } = options;
    const path = `/sutra/instances/${encodeURIComponent(id)}/cancel`;
    const body = { reason, abandon, compensate };
    return this.#caller.json({ method: 'POST', path, headers: keyHeader(), body, signal });
  }

  /** Sends a signal to every instance of the tenant that waits for it now, and to its start events. */
  async sendSignal(
    name: string,
    payload: unknown = null,
    options: T.SignalOptions = {},
  ): Promise<T.Signalled> {
    checkOptions('sendSignal', options);
    return this.#caller.json<T.Signalled>({
      method: 'POST',
      path: `/sutra/signals/${encodeURIComponent(name)}`,
      query: { tenant: this.#place(options).tenant },
      headers: keyHeader(options.idempotencyKey),
      body: payload,
      mayShareKey: true,
      hasGeneratedKey: options.idempotencyKey === undefined,
      signal: options.signal,
    });
  }

  async listUserTasks(options: T.UserTaskFilter = {}): Promise<T.UserTaskPage> {
    checkOptions('listUserTasks', options);
    const { signal, ...filter } = options;
    const query = { ...filter, ...this.#place(options) };
    return this.#caller.json({ method: 'GET', path: '/sutra/user-tasks', query, signal });
  }

  async getUserTask(
    task: string | Pick<T.UserTask, 'id'>,
    options: T.CallOptions = {},
  ): Promise<T.UserTaskDetail> {
    checkOptions('getUserTask', options);
    return this.#caller.json({ method: 'GET', path: userTaskPath(task), signal: options.signal });
  }

  /**
   * The engine checks the variables against the task's form.
   * @example
   * const { userTasks } = await client.listUserTasks({ processId: 'expense' });
   * for (const task of userTasks) await client.completeUserTask(task, { approved: true });
   */
  async completeUserTask(
    task: string | Pick<T.UserTask, 'id'>,
    variables: Readonly<Record<string, unknown>> = {},
    options: T.CompleteOptions = {},
  ): Promise<T.ChangedInstance> {
    checkOptions('completeUserTask', options);
    const { user, rows, signal } = options;
    const path = `${userTaskPath(task)}/complete`;
    return this.#caller.json({
      method: 'POST',
      path,
      headers: keyHeader(),
      body: { variables, user, rows },
      signal,
    });
  }

  async createRun(
    name: string,
    options: T.KeyedOptions & T.Place = {},
  ): Promise<T.Run & { readonly duplicate: boolean }> {
    checkOptions('createRun', options);
    const { idempotencyKey = newKey(), signal } = options;
    const run = await this.#caller.json<T.Run & { readonly duplicate: boolean }>({
      method: 'POST',
      path: '/sutra/runs',
      body: { name, idempotencyKey, ...this.#place(options) },
      mayShareKey: options.idempotencyKey !== undefined,
      signal,
    });
    return firstOutcome(run, options.idempotencyKey);
  }

  /**
   * Adds a durable job for the workers of `channel`.
   * @example
   * await client.enqueue('mail', { to: 'ada@example.com' }, { delay: 'PT1H', idempotencyKey: 'welcome-ada' });
   */
  async enqueue(channel: string, input: unknown, options: T.EnqueueOptions = {}): Promise<T.Enqueued> {
    checkOptions('enqueue', options);
    return this.#jobs.add(this.#jobs.prepare(channel, input, options), { signal: options.signal });
  }

  /**
   * Adds a list of jobs in few requests, and returns them in order.
   * @throws BulkError unless all are accepted
   * @example
   * await client.enqueueMany('greet', [{ input: { name: 'Ada' } }, { input: { name: 'Bob' }, delay: 'PT1H' }]);
   */
  async enqueueMany(
    channel: string,
    jobs: readonly T.JobItem[],
    options: T.CallOptions = {},
  ): Promise<T.Enqueued[]> {
    checkOptions('enqueueMany', options);
    const prepared = prepareEach(jobs, 'input', (job) => {
      checkOptions('a job of a list', job);
      return this.#jobs.prepare(channel, job.input, job);
    });
    const list = this.#caller.newList();
    return sendInChunks(prepared, options.signal, (job, signal) => this.#jobs.add(job, { signal, list }));
  }

  /** Cancels a job unless it has succeeded or was replaced. A worker that has it is told to stop. */
  async cancelJob(job: T.StepReference, options: T.CallOptions = {}): Promise<T.Step> {
    checkOptions('cancelJob', options);
    return this.#caller.json({
      method: 'POST',
      path: `${stepPath(job)}/cancel`,
      body: {},
      signal: options.signal,
    });
  }

  /**
   * Creates or replaces the schedule of that name. It is safe to call at every start of a program.
   * @example
   * await client.setSchedule('nightly-report', { cron: '0 3 * * *', channel: 'report', input: {} });
   */
  async setSchedule(name: string, options: T.ScheduleOptions): Promise<T.Schedule> {
    checkOptions('setSchedule', options);
    const { signal, input = {}, ...fields } = options;
    const body = { input, ...fields, ...this.#place(options) };
    const schedule = await this.#caller.json<T.Schedule>({
      method: 'PUT',
      path: schedulePath(name),
      body,
      signal,
    });
    printWarnings(schedule);
    return schedule;
  }

  async listSchedules(options: T.ScheduleFilter = {}): Promise<T.SchedulePage> {
    checkOptions('listSchedules', options);
    const { signal, ...filter } = options;
    const query = { ...filter, ...this.#place(options) };
    return this.#caller.json({ method: 'GET', path: '/sutra/schedules', query, signal });
  }

  /** `deleted` is false if there is no such schedule. The jobs that it has added go on. */
  async deleteSchedule(
    name: string,
    options: T.CallOptions & T.Place = {},
  ): Promise<{ readonly deleted: boolean }> {
    checkOptions('deleteSchedule', options);
    const { signal } = options;
    const query = this.#place(options);
    return this.#caller.json({
      method: 'DELETE',
      path: schedulePath(name),
      query,
      headers: keyHeader(),
      signal,
    });
  }

  /** Says that no further step will come. */
  finishRun(id: string, options: T.CallOptions = {}): Promise<T.Run> {
    checkOptions('finishRun', options);
    const { signal } = options;
    return this.#caller.json({ method: 'POST', path: `${runPath(id)}/finish`, body: {}, signal });
  }

  getRun(id: string, options: T.CallOptions & { readonly cursor?: string } = {}): Promise<T.RunPage> {
    checkOptions('getRun', options);
    const { cursor, signal } = options;
    return this.#caller.json({ method: 'GET', path: runPath(id), query: { cursor }, signal });
  }

  getStep<Result = unknown>(job: T.StepReference, options: T.CallOptions = {}): Promise<T.Step<Result>> {
    checkOptions('getStep', options);
    const { signal } = options;
    return this.#caller.json({ method: 'GET', path: stepPath(job), signal });
  }

  /**
   * Waits for a step's result: a JSON value, or a `Uint8Array` for any other type. A job that was replaced gets the result
   * of the job that took its place.
   * @throws StepFailedError when it is exhausted, cancelled or skipped; WaitTimeoutError
   * @example
   * const job = await client.enqueue('score', { amount: 120 });
   * const { score } = await client.waitForResult<{ score: number }>(job, { timeout: 'PT1M' });
   */
  async waitForResult<Result = unknown>(
    reference: T.StepReference,
    options: T.WaitOptions = {},
  ): Promise<Result> {
    checkOptions('waitForResult', options);
    let latest = reference;
    const read = async (): Promise<T.Step> => {
      for (;;) {
        const found = await this.getStep(latest, signalOf(options));
        if (found.replacedBy === undefined) return found;
        latest = found.replacedBy;
      }
    };
    const step = await poll(`step ${reference.id}`, read, ({ status }) => ENDED.includes(status), options);
    if (step.status !== 'SUCCEEDED') throw new StepFailedError(step);
    return (step.resultBase64 === undefined ? step.result : decodeBase64(step.resultBase64)) as Result;
  }

  #place(options: T.Place): ReturnType<typeof placeOf> {
    return placeOf(options, this.#caller.place);
  }
}

function requirePath(method: string, path: string): void {
  if (!path.startsWith('/'))
    throw new TypeError(`${method} takes the path of a channel, such as "/channels/orders"`);
}

function requireKey(method: string, key: unknown): void {
  if (typeof key !== 'string' || key === '') throw new TypeError(`${method} takes a key, such as "A-1"`);
}

function timeoutMsOf(timeout: string): number {
  const timeoutMs = parseDuration(timeout);
  if (timeoutMs === null)
    throw new TypeError(`timeout takes an ISO-8601 duration such as "PT5M"${minutesHint(timeout)}`);
  return timeoutMs;
}

function stepPath({ runId, id }: T.StepReference): string {
  return `${runPath(runId)}/steps/${encodeURIComponent(id)}`;
}

function userTaskPath(task: string | Pick<T.UserTask, 'id'>): string {
  return `/sutra/user-tasks/${encodeURIComponent(typeof task === 'string' ? task : task.id)}`;
}

function schedulePath(name: string): string {
  return `/sutra/schedules/${encodeURIComponent(name)}`;
}

function signalOf({ signal }: T.CallOptions): T.CallOptions {
  return signal === undefined ? {} : { signal };
}

/** A header holds bytes. A key that Latin-1 cannot write goes as UTF-8. */
function keyHeader(key: string = newKey()): Record<string, string> {
  const isLatin1 = !/[\u0100-\uffff]/.test(key);
  return { 'idempotency-key': isLatin1 ? key : String.fromCharCode(...new TextEncoder().encode(key)) };
}

async function poll<Value>(
  subject: string,
  read: () => Promise<Value>,
  hasEnded: (value: Value) => boolean,
  { timeout = DEFAULT_TIMEOUT, signal = new AbortController().signal }: T.WaitOptions,
): Promise<Value> {
  const until = monotonicNow() + timeoutMsOf(timeout);
  for (let waitMs = FIRST_POLL_MS; ; waitMs = Math.min(waitMs * 1.5, MAX_POLL_MS)) {
    const value = await read();
    if (hasEnded(value)) return value;
    const leftMs = until - monotonicNow();
    if (leftMs <= 0) throw new WaitTimeoutError(`${subject} has not ended within ${timeout}; it goes on`);
    await sleep(Math.min(waitMs, leftMs), signal);
  }
}

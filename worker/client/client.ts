/** For programs that make work: sends messages, starts processes, enqueues jobs, and waits for their results. */
import { parseDuration } from '../duration.ts';
import { StepFailedError, WaitTimeoutError } from '../errors.ts';
import { decodeBase64, isJsonType } from '../http/body.ts';
import type { ClientOptions } from '../options.ts';
import { isObject } from '../task.ts';
import { monotonicNow, sleep } from '../timing.ts';
import { checkOptions } from './call-options.ts';
import { ClientCaller } from './client-caller.ts';
import type * as T from './client-types.ts';
import { TransactionClient, type SqlTransaction, type TransactionOptions } from './transaction-client.ts';

/** A result that comes quickly is seen quickly, and a long wait costs the engine one read a second. */
const FIRST_POLL_MS = 20;
const MAX_POLL_MS = 1_000;
const ENDED: readonly T.Step['status'][] = ['SUCCEEDED', 'EXHAUSTED', 'CANCELLED', 'SKIPPED'];

/** Every method rejects with a `CallError` if the engine refuses the call, or does not answer within `retryFor`. */
export class Client {
  readonly #caller: ClientCaller;

  /** @throws WorkerOptionsError which names every option that is wrong */
  constructor(options: ClientOptions) {
    this.#caller = new ClientCaller(options);
  }

  /** Sends a JSON message. @param path that the HTTP channel is bound to, such as `/channels/orders` */
  async send<Reply = unknown>(
    path: string,
    body: unknown,
    options: T.SendOptions = {},
  ): Promise<T.Sent<Reply>> {
    if (!path.startsWith('/'))
      throw new TypeError('send takes the path of a channel, such as "/channels/orders"');
    checkOptions('send', options);
    const given = Object.fromEntries(new Headers(options.headers));
    const headers = { ...given, ...keyHeader(options.idempotencyKey ?? given['idempotency-key']) };
    const answer = await this.#caller.call({ method: 'POST', path, headers, body, signal: options.signal });
    const value = isJsonType(answer.headers.get('content-type') ?? '')
      ? this.#caller.parse(answer.text)
      : answer.text;
    const instanceId = answer.headers.get('sutra-instance-id');
    if (instanceId !== null)
      return { instanceId, duplicate: answer.headers.has('sutra-duplicate'), reply: value as Reply };
    if (isObject(value) && 'instanceId' in value) return value as unknown as T.Sent<Reply>;
    throw new TypeError(`the answer of ${path} is not that of a channel`);
  }

  /** Makes work through a transaction on the engine's database: it begins if that commits, and otherwise never. */
  inTransaction(transaction: SqlTransaction, options: TransactionOptions = {}): TransactionClient {
    return new TransactionClient(transaction, options, (value) => this.#caller.stringify(value));
  }

  /** Starts a process at its start event without a trigger. */
  async start(
    processId: string,
    variables: Readonly<Record<string, unknown>> = {},
    options: T.StartOptions = {},
  ): Promise<T.Started> {
    checkOptions('start', options);
    const { tenant, module, businessKey, signal } = options;
    const path = `/sutra/processes/${encodeURIComponent(processId)}/start`;
    const body = { variables, businessKey };
    return this.#caller.json({
      method: 'POST',
      path,
      query: { tenant, module },
      headers: keyHeader(options.idempotencyKey),
      body,
      signal,
    });
  }

  /** Evaluates a deployed decision by its id or name, and returns its result. */
  async decide<Result = unknown>(
    decision: string,
    variables: Readonly<Record<string, unknown>> = {},
    options: T.DecideOptions = {},
  ): Promise<Result> {
    checkOptions('decide', options);
    const { tenant, module, signal } = options;
    const path = `/sutra/decisions/${encodeURIComponent(decision)}/evaluate`;
    const call = { method: 'POST', path, query: { tenant, module }, body: { variables }, signal } as const;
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

  /** Resolves when the instance has ended or failed; see its `status`. @throws WaitTimeoutError */
  waitForInstance<Variables = T.Instance['variables']>(
    id: string,
    options: T.WaitOptions = {},
  ): Promise<T.Instance<Variables>> {
    checkOptions('waitForInstance', options);
    const read = (): Promise<T.Instance<Variables>> => this.getInstance<Variables>(id, signalOf(options));
    return poll(`instance ${id}`, read, ({ status }) => status !== 'running', options);
  }

  async createRun(
    name: string,
    options: T.KeyedOptions & T.Place = {},
  ): Promise<T.Run & { readonly duplicate: boolean }> {
    checkOptions('createRun', options);
    const { tenant, module, idempotencyKey = crypto.randomUUID(), signal } = options;
    return this.#caller.json({
      method: 'POST',
      path: '/sutra/runs',
      body: { name, tenant, module, idempotencyKey },
      signal,
    });
  }

  /** Adds a durable job for the workers of `channel`. */
  async enqueue(channel: string, input: unknown, options: T.EnqueueOptions = {}): Promise<T.Enqueued> {
    checkOptions('enqueue', options);
    const { idempotencyKey, tenant, module, signal } = options;
    const { after, delay, runAt, retry, maxAttempts, timeout, priority } = options;
    const body = {
      channel,
      input,
      idempotencyKey,
      after,
      delay,
      runAt,
      retry,
      maxAttempts,
      timeout,
      priority,
    };
    // An input that cannot be sent must not leave an empty run behind.
    if (options.runId === undefined) this.#caller.stringify(body);
    // Jobs of different channels often have the same key, such as an order's id.
    const runKey = idempotencyKey === undefined ? {} : { idempotencyKey: `${channel} ${idempotencyKey}` };
    const runId =
      options.runId ??
      (await this.createRun(channel, { tenant, module, signal, ...runKey } as T.KeyedOptions & T.Place)).id;
    const step = await this.#caller.json<Omit<T.Enqueued, 'runId'>>({
      method: 'POST',
      path: `${runPath(runId)}/steps`,
      body,
      signal,
    });
    if (options.runId === undefined) await this.finishRun(runId, signalOf(options));
    return { runId, ...step };
  }

  /** Creates or replaces the schedule of that name. It is safe to call at every start of a program. */
  async setSchedule(name: string, options: T.ScheduleOptions): Promise<T.Schedule> {
    checkOptions('setSchedule', options);
    const { signal, input = {}, ...fields } = options;
    return this.#caller.json({ method: 'PUT', path: schedulePath(name), body: { input, ...fields }, signal });
  }

  async listSchedules(options: T.ScheduleFilter = {}): Promise<T.SchedulePage> {
    checkOptions('listSchedules', options);
    const { signal, ...query } = options;
    return this.#caller.json({ method: 'GET', path: '/sutra/schedules', query, signal });
  }

  /** `deleted` is false if there is no such schedule. The jobs that it has added go on. */
  async deleteSchedule(
    name: string,
    options: T.CallOptions & T.Place = {},
  ): Promise<{ readonly deleted: boolean }> {
    checkOptions('deleteSchedule', options);
    const { signal, ...query } = options;
    return this.#caller.json({ method: 'DELETE', path: schedulePath(name), query, signal });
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

  getStep<Result = unknown>(
    { runId, id }: T.StepReference,
    options: T.CallOptions = {},
  ): Promise<T.Step<Result>> {
    checkOptions('getStep', options);
    const { signal } = options;
    return this.#caller.json({
      method: 'GET',
      path: `${runPath(runId)}/steps/${encodeURIComponent(id)}`,
      signal,
    });
  }

  /**
   * Waits for a step's result: a JSON value, or a `Uint8Array` for any other type.
   * @throws StepFailedError when it is exhausted, cancelled or skipped; WaitTimeoutError
   */
  async waitForResult<Result = unknown>(
    reference: T.StepReference,
    options: T.WaitOptions = {},
  ): Promise<Result> {
    checkOptions('waitForResult', options);
    const read = (): Promise<T.Step> => this.getStep(reference, signalOf(options));
    const step = await poll(`step ${reference.id}`, read, ({ status }) => ENDED.includes(status), options);
    if (step.status !== 'SUCCEEDED') throw new StepFailedError(step);
    return (step.resultBase64 === undefined ? step.result : decodeBase64(step.resultBase64)) as Result;
  }
}

function runPath(id: string): string {
  return `/sutra/runs/${encodeURIComponent(id)}`;
}

function schedulePath(name: string): string {
  return `/sutra/schedules/${encodeURIComponent(name)}`;
}

function signalOf({ signal }: T.CallOptions): T.CallOptions {
  return signal === undefined ? {} : { signal };
}

/** A header holds bytes. A key that Latin-1 cannot write goes as UTF-8. */
function keyHeader(key: string = crypto.randomUUID()): Record<string, string> {
  const isLatin1 = !/[\u0100-\uffff]/.test(key);
  return { 'idempotency-key': isLatin1 ? key : String.fromCharCode(...new TextEncoder().encode(key)) };
}

async function poll<Value>(
  subject: string,
  read: () => Promise<Value>,
  hasEnded: (value: Value) => boolean,
  { timeout = 'PT5M', signal = new AbortController().signal }: T.WaitOptions,
): Promise<Value> {
  const timeoutMs = parseDuration(timeout);
  if (timeoutMs === null) throw new TypeError('timeout takes an ISO-8601 duration such as "PT5M"');
  const until = monotonicNow() + timeoutMs;
  for (let waitMs = FIRST_POLL_MS; ; waitMs = Math.min(waitMs * 1.5, MAX_POLL_MS)) {
    const value = await read();
    if (hasEnded(value)) return value;
    const leftMs = until - monotonicNow();
    if (leftMs <= 0) throw new WaitTimeoutError(`${subject} has not ended within ${timeout}; it goes on`);
    await sleep(Math.min(waitMs, leftMs), signal);
  }
}

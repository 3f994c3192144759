/**
 * Keeps a worker's stream connected, and makes the worker's calls on it.
 *
 * - It connects again after every end, until `close`. Each registration names the locks that the worker still holds.
 * - Only a fetch waits for the stream. A call about a task goes over HTTP while there is none, or if its body is too large.
 * - An extension of a lock may be stuck behind large frames, so it also goes over HTTP if its reply is late.
 * - It is ready from its first registration on, except between a permanent rejection and the next registration.
 * - With `transport: 'auto'`, fetches go over HTTP too from a failed attempt to connect until the next registration.
 *   That is for a proxy which blocks WebSockets. An engine that is older than the SDK counts as a permanent rejection.
 */
import { Backoff } from '../backoff.ts';
import { CallError, messageOf, isError } from '../errors.ts';
import type { Authorizer } from '../http/auth.ts';
import { LARGE_BODY_BYTES, UNKNOWN_DELAY_MS } from '../http/call-timer.ts';
import type { HttpAnswer, HttpCall, HttpCaller, NoAnswer } from '../http/http-call.ts';
import { hasUpgradeAdvice } from '../http/older-engine.ts';
import type { Settings } from '../options/worker-options.ts';
import type { StopSignal } from '../stop-signal.ts';
import { monotonicNow, sleep } from '../timing.ts';
import { KeptValues } from './kept-values.ts';
import { HandshakeError, refusalOf, StreamConnection, type ConnectionListener } from './stream-connection.ts';

export interface SlotReadiness {
  /** `shared` slots take tasks and queries, `reserved` ones only queries. */
  readonly kind: 'shared' | 'reserved';
  readonly count: number;
  /** This is false for a moment while the worker reconnects. */
  readonly isRegistered: boolean;
  /** The permanent rejection since the last registration. */
  readonly lastRejection: CallError | null;
}

export interface WorkerReadiness {
  /** A registered worker is ready, whether or not a slot is free. A reconnect does not change that, but a permanent rejection does. */
  readonly isReady: boolean;
  /** The list is empty for a worker that polls. */
  readonly slots: readonly SlotReadiness[];
}

export interface StreamOptions extends ConnectionListener {
  readonly settings: Settings;
  readonly http: HttpCaller;
  readonly authorizer: Authorizer | null;
  readonly onRegistered: () => void;
  readonly onFailed: (error: Error) => void;
  readonly onFallback: (error: Error) => void;
  readonly onRejected: (error: CallError) => void;
}

/** A connection that ends sooner counts as a failure, so that nothing makes the loop spin. */
const STEADY_MS = 1_000;
const LATE_EXTENSION_MS = 1_000;
/** After a large call has failed on the stream, such calls go over HTTP for this long. The time is a guess. */
const LARGE_CALL_PAUSE_MS = 600_000;
const MAX_PROBLEM_BYTES = 65_536;

export class Stream {
  readonly #options: StreamOptions;
  readonly #closing = new AbortController();
  /** The set has the latest connection, and earlier ones that are finishing their calls. */
  readonly #connections = new Set<StreamConnection>();
  readonly #waiting = new Set<(failure: string | null) => void>();
  #connection: StreamConnection | null = null;
  #running: Promise<void> | null = null;
  #rejection: CallError | null = null;
  #wasRegistered = false;
  #isPolling = false;
  #isDraining = false;
  #takesLargeCallsFrom = 0;
  /** The last registration took this long. */
  #delayMs = UNKNOWN_DELAY_MS;

  constructor(options: StreamOptions) {
    this.#options = options;
  }

  /** A second call has no effect. */
  start(): void {
    this.#running ??= this.#keepConnected();
  }

  readiness(): WorkerReadiness {
    const { concurrency, reservedSlots } = this.#options.settings;
    const state = { isRegistered: this.#connection?.isOpen === true, lastRejection: this.#rejection };
    const slots: SlotReadiness[] = [{ kind: 'shared', count: concurrency - reservedSlots, ...state }];
    if (reservedSlots > 0) slots.push({ kind: 'reserved', count: reservedSlots, ...state });
    return { isReady: this.#wasRegistered && this.#rejection === null, slots };
  }

  async call(request: HttpCall): Promise<HttpAnswer | NoAnswer> {
    const { frame, body, signal } = request;
    const isFetch = frame?.type === 'fetch';
    const mustWait = isFetch && !this.#isPolling && this.#connection?.isOpen !== true;
    const failure = mustWait ? await this.#nextAttempt(signal) : null;
    const connection = this.#connection;
    if (frame !== undefined && connection?.isOpen === true && connection.fits(body ?? '')) {
      if (!isFetch && frame.call === 'extend-lock')
        return this.#extend(connection.call(frame, request), request);
      if (isFetch || (body?.length ?? 0) <= LARGE_BODY_BYTES) return connection.call(frame, request);
      if (monotonicNow() >= this.#takesLargeCallsFrom)
        return this.#largeCall(connection.call(frame, request));
    }
    if (!isFetch || this.#isPolling) return this.#options.http.call(request);
    return { kind: 'none', isAborted: signal?.aborted === true, message: failure ?? 'the stream broke' };
  }

  announceRoom(): void {
    if (this.#connection?.isOpen === true) this.#connection.announceRoom();
  }

  /** Tells the engine to send no more queries, and to let no task wait for this worker. */
  drain(): void {
    this.#isDraining = true;
    if (this.#connection?.isOpen === true) this.#connection.send({ type: 'drain' });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    for (const connection of this.#connections) connection.close(new Error('the worker has stopped'));
    await this.#running;
  }

  async #extend(onStream: Promise<HttpAnswer | NoAnswer>, request: HttpCall): Promise<HttpAnswer | NoAnswer> {
    const ended = new AbortController();
    const overHttp = async (): Promise<HttpAnswer | NoAnswer> => {
      await sleep(Math.min(LATE_EXTENSION_MS, request.timeoutMs / 4), ended.signal);
      if (ended.signal.aborted) return onStream;
      const answer = await this.#options.http.call({ ...request, signal: ended.signal });
      return answer.kind === 'answer' && answer.status === 200 ? answer : onStream;
    };
    return Promise.race([onStream, overHttp()]).finally(() => ended.abort());
  }

  /** A proxy that refuses large frames would break the stream, and with it every lock, at each attempt. */
  async #largeCall(onStream: Promise<HttpAnswer | NoAnswer>): Promise<HttpAnswer | NoAnswer> {
    const answer = await onStream;
    if (answer.kind === 'none') this.#takesLargeCallsFrom = monotonicNow() + LARGE_CALL_PAUSE_MS;
    return answer;
  }

  /** Waits for the next attempt to connect, and resolves with the reason for its failure, or with null. */
  #nextAttempt(signal: StopSignal | undefined): Promise<string | null> {
    return new Promise((resolve) => {
      const settle = (failure: string | null): void => {
        this.#waiting.delete(settle);
        signal?.removeEventListener('abort', onAbort);
        resolve(failure);
      };
      const onAbort = (): void => settle('the call was given up');
      this.#waiting.add(settle);
      signal?.addEventListener('abort', onAbort);
      if (signal?.aborted === true) onAbort();
    });
  }

  async #keepConnected(): Promise<void> {
    const { signal } = this.#closing;
    const backoff = new Backoff({
      maxMs: this.#options.settings.maxBackoffMs,
      now: monotonicNow,
      random: Math.random,
    });
    while (!signal.aborted) {
      const startedAt = monotonicNow();
      try {
        const { ended } = await this.#connect();
        const cause = await ended;
        if (cause instanceof CallError) throw cause;
        if (monotonicNow() - startedAt >= STEADY_MS) backoff.reset();
      } catch (error) {
        this.#failed(isError(error) ? error : new Error(messageOf(error)));
      }
      await sleep(backoff.next(null), signal);
    }
  }

  async #connect(): Promise<StreamConnection> {
    const { settings, http, onRegistered } = this.#options;
    const { baseUrl, webSocket, pollMarginMs, pollStallMs, transport } = settings;
    // A worker that can poll instead does not wait longer for a stream.
    const timeoutMs =
      pollMarginMs + (pollStallMs !== undefined && transport === 'stream' ? this.#delayMs : 0);
    const startedAt = monotonicNow();
    const { signal } = this.#closing;
    const url = `${baseUrl}/sutra/streams`;
    const headers = await this.#headers(timeoutMs);
    signal.throwIfAborted();
    const connection = new StreamConnection(
      webSocket(url.replace(/^http/, 'ws'), headers),
      this.#options,
      timeoutMs,
      // A user's own parser must see each body whole, and its values cannot be copied.
      new KeptValues(
        settings.parseJson === JSON.parse ? settings.valueCacheBytes : 0,
        settings.hasLazyValues,
      ),
    );
    this.#connection = connection;
    this.#connections.add(connection);
    void connection.closed.then(() => this.#connections.delete(connection));
    try {
      await connection.registered;
    } catch (error) {
      if (error instanceof CallError) throw error;
      const advice = settings.adviceFor(url);
      if (!(error instanceof HandshakeError)) throw new Error(messageOf(error) + advice, { cause: error });
      // The same request without the upgrade is refused for the same reason, and its answer can be read.
      const answer = await http.call({
        method: 'GET',
        url,
        body: null,
        maxAnswerBytes: MAX_PROBLEM_BYTES,
        timeoutMs,
        signal,
      });
      if (answer.kind === 'none') throw new Error(answer.message, { cause: error });
      const refusal = refusalOf(answer.status, answer.text);
      // Only the WebSocket has failed. The runtime may lead `fetch` through a proxy by itself, or a proxy may refuse tunnels.
      if (answer.status === 426) refusal.message += ` (${error.message}${advice})`;
      throw refusal;
    }
    this.#delayMs = Math.min(Math.round(monotonicNow() - startedAt), UNKNOWN_DELAY_MS);
    this.#wasRegistered = true;
    this.#isPolling = false;
    this.#rejection = null;
    if (this.#isDraining) this.drain();
    for (const settle of this.#waiting) settle(null);
    onRegistered();
    return connection;
  }

  async #headers(timeoutMs: number): Promise<Readonly<Record<string, string>>> {
    const { settings, authorizer } = this.#options;
    const read = async (): Promise<Readonly<Record<string, string>>> => ({
      ...(typeof settings.headers === 'function' ? await settings.headers() : settings.headers),
      ...(authorizer === null ? {} : { authorization: await authorizer.header() }),
    });
    const done = new AbortController();
    const giveUp = (): void => done.abort();
    this.#closing.signal.addEventListener('abort', giveUp);
    try {
      const headers = await Promise.race([read(), sleep(timeoutMs, done.signal)]);
      if (headers === undefined) throw new Error(`no credentials within ${timeoutMs} ms`);
      return headers;
    } finally {
      this.#closing.signal.removeEventListener('abort', giveUp);
      giveUp();
    }
  }

  #failed(error: Error): void {
    for (const settle of this.#waiting) settle(error.message);
    if (this.#closing.signal.aborted) return;
    const wasPolling = this.#isPolling;
    this.#isPolling = this.#options.settings.transport === 'auto' && !hasUpgradeAdvice(error.message);
    if (this.#isPolling) {
      if (!wasPolling) this.#options.onFallback(error);
      return;
    }
    this.#options.onFailed(error);
    if (!(error instanceof CallError) || !this.#isPermanent(error)) return;
    const isNew = this.#rejection?.code !== error.code;
    this.#rejection = error;
    if (isNew) this.#options.onRejected(error);
  }

  /** 426 is not permanent: an engine also answers it if it has come back between the handshake and the request that asks why. */
  #isPermanent({ code, status }: CallError): boolean {
    if (code === null || status === null || status >= 500 || status === 426 || status === 429) return false;
    const { settings, authorizer } = this.#options;
    return status !== 401 || (authorizer?.isFixed !== false && typeof settings.headers !== 'function');
  }
}

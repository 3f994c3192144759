/**
 * One WebSocket to the engine, from its registration to its end. docs/reference/external-tasks.md has the frames.
 *
 * - Every call ends: with its reply, at its timeout, or with the connection.
 * - A frame that is not understood ends the connection, because a reply or a cancellation may have been in it.
 * - A fetch that is given up still waits for its reply, so that the tasks in it can be given back.
 * - The engine hears of a standing fetch's new total with the next call, or by `announceRoom`.
 * - All calls share one line, so each counts as moving while the parts of a body come or the engine says that it is receiving.
 */
import { parseDuration } from '../duration.ts';
import { CallError } from '../errors.ts';
import { CallTimer } from '../http/call-timer.ts';
import type { HttpAnswer, HttpCall, NoAnswer, Standing } from '../http/http-call.ts';
import { isUnknownToEngine, withUpgradeAdvice } from '../http/older-engine.ts';
import { isObject, objectOf } from '../task.ts';
import { monotonicNow, startTimer } from '../timing.ts';
import type { FillIn, KeptValues } from './kept-values.ts';
import { MAX_FRAME_BYTES, type StreamSocket } from './web-socket.ts';

export const PROTOCOL_VERSION = 1;

type Head = Readonly<Record<string, unknown>>;

interface Frame {
  readonly head: Head;
  readonly text: string;
  readonly fillIn?: FillIn | undefined;
  readonly firstPartAt: number | undefined;
}

export interface ConnectionListener {
  /** Returns the body of the frame `register`. */
  registration(): unknown;
  onCancel(lockToken: string, code: string, attributes: Readonly<Record<string, unknown>>): void;
  onQuery(name: string, request: string, connection: StreamConnection, queryId: string): void;
  /** Gets the tasks of a fetch that has already timed out. */
  onLateReply(text: string): void;
}

interface StandingFetch {
  readonly id: number;
  readonly standing: Standing<HttpAnswer>;
  readonly sentAt: number;
  /** The total number of tasks that the engine was last allowed to send for this fetch. It is infinite once the fetch is being ended. */
  announcedTotal: number;
}

/** The handshake has failed. A standard WebSocket does not tell why. */
export class HandshakeError extends Error {}

/** A stream may go this many ping intervals without a frame. Ticks are counted, so that a blocked event loop costs only one. */
const SILENT_TICKS = 3;
const NO_TASKS = '{"tasks":[]}';

export class StreamConnection {
  /** Rejects with a `CallError` if the engine refuses the stream. */
  readonly registered: Promise<void>;
  /** Resolves with the cause when the connection takes no more calls, or with null if the engine has asked for a new stream. */
  readonly ended: Promise<Error | null>;
  /** Resolves when the worker has closed the socket. */
  readonly closed: Promise<void>;
  readonly #socket: StreamSocket;
  readonly #listener: ConnectionListener;
  readonly #pending = new Map<number, (answer: Frame | string) => void>();
  readonly #timers = new Set<CallTimer>();
  readonly #values: KeptValues;
  /** The beginning of the next frame's body. */
  #parts = '';
  #firstPartAt: number | undefined;
  #onRegistered: () => void = () => {};
  #onEnded: (cause: Error | null) => void = () => {};
  #onClosed: () => void = () => {};
  #state: 'connecting' | 'registering' | 'open' | 'leaving' | 'closed' = 'connecting';
  #maxBodyBytes = 0;
  #fetch: StandingFetch | null = null;
  #lastId = 0;
  #queryCount = 0;
  #silentTicks = 0;
  #cancelTimer: () => void;

  constructor(socket: StreamSocket, listener: ConnectionListener, timeoutMs: number, values: KeptValues) {
    this.#socket = socket;
    this.#listener = listener;
    this.#values = values;
    this.ended = new Promise((resolve) => (this.#onEnded = resolve));
    this.closed = new Promise((resolve) => (this.#onClosed = resolve));
    this.registered = new Promise((resolve, reject) => {
      this.#onRegistered = resolve;
      void this.ended.then((cause) => reject(cause ?? new Error('the replica is stopping')));
    });
    this.#cancelTimer = startTimer(timeoutMs, () =>
      this.close(new Error(`the stream was not registered within ${timeoutMs} ms`)),
    );
    const onBroken = (event: unknown): void => {
      const why = isObject(event) && typeof event['message'] === 'string' ? `: ${event['message']}` : '';
      this.close(
        this.#state === 'connecting'
          ? new HandshakeError(`the handshake failed${why}`)
          : new Error('the stream broke'),
      );
    };
    socket.addEventListener('error', onBroken);
    socket.addEventListener('close', onBroken);
    socket.addEventListener('message', (event) => this.#receive(isObject(event) ? event['data'] : null));
    socket.addEventListener('open', () => {
      if (this.#state !== 'connecting') return;
      this.#state = 'registering';
      this.send(
        { type: 'register', version: PROTOCOL_VERSION, valueCacheBytes: values.maxBytes, parts: true },
        JSON.stringify(listener.registration()),
      );
    });
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get maxBodyBytes(): number {
    return this.#maxBodyBytes;
  }

  fits(body: string): boolean {
    const most = this.#maxBodyBytes;
    return body.length * 3 <= most || (body.length <= most && new TextEncoder().encode(body).length <= most);
  }

  send(head: Head, body?: string): void {
    if (this.#state === 'closed') return;
    if (head['call'] === 'complete') this.#socket.joinWrites?.();
    this.#socket.send(body === undefined ? JSON.stringify(head) : `${JSON.stringify(head)}\n${body}`);
  }

  call(head: Head, request: HttpCall): Promise<HttpAnswer | NoAnswer> {
    const { body, signal, onHeaders, standing } = request;
    const isFetch = head['type'] === 'fetch';
    const givenUp: NoAnswer = { kind: 'none', isAborted: true, message: 'the call was given up' };
    if (signal?.aborted === true) return Promise.resolve(givenUp);
    const id = (this.#lastId += 1);
    const sentAt = monotonicNow();
    return new Promise((resolve) => {
      const end = (answer: HttpAnswer | NoAnswer): void => {
        this.#pending.delete(id);
        if (this.#fetch?.id === id) this.#fetch = null;
        timer.stop();
        this.#timers.delete(timer);
        signal?.removeEventListener('abort', onAbort);
        resolve(answer);
        this.#leaveIfDone();
      };
      const fail = (message: string): void => end({ kind: 'none', isAborted: false, message });
      const onAbort = (): void => (isFetch ? this.#endFetch() : end(givenUp));
      const timer = new CallTimer(request, body?.length ?? 0, (ms) => fail(`no reply within ${ms} ms`));
      this.#timers.add(timer);
      signal?.addEventListener('abort', onAbort);
      this.#pending.set(id, (reply) => {
        if (typeof reply === 'string') return fail(reply);
        if (signal?.aborted === true && reply.text === NO_TASKS) return end(givenUp);
        onHeaders?.();
        return end(answerOf(reply, sentAt));
      });
      if (isFetch && standing !== undefined) {
        this.#fetch = { id, standing, sentAt, announcedTotal: 0 };
        this.send({ id, standing: true, ...head }, body ?? '{}');
        // The body may have asked for less, because of the engine's ceiling on `maxTasks`.
        this.announceRoom();
      } else this.send({ id, total: isFetch ? undefined : this.#newTotal(), ...head }, body ?? '{}');
    });
  }

  /** Tells the engine if the standing fetch has room for more tasks. */
  announceRoom(): void {
    const total = this.#newTotal();
    if (total !== undefined) this.send({ type: 'room', total });
  }

  /** Call this once for each `onQuery`. */
  answerQuery(queryId: string, type: 'query-result' | 'query-failure', body: string): void {
    this.send({ type, queryId }, body);
    this.#queryCount -= 1;
    this.#leaveIfDone();
  }

  close(cause: Error): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#cancelTimer();
    this.#values.clear();
    for (const settle of [...this.#pending.values()]) settle(cause.message);
    this.#socket.close();
    this.#socket.terminate?.();
    this.#onEnded(cause);
    this.#onClosed();
  }

  #newTotal(): number | undefined {
    const fetch = this.#fetch;
    const total = fetch?.standing.total() ?? 0;
    if (fetch === null || total <= fetch.announcedTotal) return undefined;
    fetch.announcedTotal = total;
    return total;
  }

  #endFetch(): void {
    if (this.#fetch !== null) this.#fetch.announcedTotal = Infinity;
    this.send({ type: 'end-fetch' });
  }

  #takeTasks(frame: Frame): void {
    const { head, text } = frame;
    const fetch = this.#fetch;
    if (fetch === null || fetch.id !== head['id']) this.#listener.onLateReply(text);
    else if (!fetch.standing.onTasks(answerOf({ ...frame, head: { ...head, status: 200 } }, fetch.sentAt)))
      this.#endFetch();
  }

  #leaveIfDone(): void {
    if (this.#state === 'leaving' && this.#pending.size + this.#queryCount === 0)
      this.close(new Error('the stream has moved'));
  }

  #receive(data: unknown): void {
    if (this.#state === 'closed') return;
    this.#silentTicks = 0;
    const frame = typeof data === 'string' ? data : '';
    const end = frame.includes('\n') ? frame.indexOf('\n') : frame.length;
    const head = objectOf(frame.slice(0, end));
    const text = this.#parts + frame.slice(end + 1);
    if (head['type'] === 'part') return this.#takePart(head, text);
    const firstPartAt = this.#firstPartAt;
    this.#parts = '';
    // Values come before the tasks that they belong to.
    if (head['type'] !== 'value') this.#firstPartAt = undefined;
    return this.#take(head, text, firstPartAt);
  }

  #takePart({ id }: Head, text: string): void {
    if (text.length > MAX_FRAME_BYTES)
      return this.close(new Error(`a body is longer than ${MAX_FRAME_BYTES} bytes`));
    this.#parts = text;
    this.#firstPartAt ??= monotonicNow();
    this.send({ type: 'pong', id });
    return this.#moved();
  }

  #moved(): void {
    for (const timer of this.#timers) timer.moved();
  }

  #take(head: Head, text: string, firstPartAt: number | undefined): void {
    const fillIn = 'values' in head ? this.#values.take(head) : undefined;
    if (fillIn === null) return this.close(new Error('the stream named a value that it has not brought'));
    switch (head['type']) {
      case 'value':
        return this.#values.add(String(head['id']), text);
      case 'reply':
        return (this.#pending.get(Number(head['id'])) ?? (() => this.#listener.onLateReply(text)))({
          head,
          text,
          fillIn,
          firstPartAt,
        });
      case 'tasks':
        return this.#takeTasks({ head, text, fillIn, firstPartAt });
      case 'receiving':
        return this.#moved();
      case 'ping':
        return this.send({ type: 'pong' });
      case 'cancel':
        return this.#listener.onCancel(
          String(head['lockToken']),
          String(head['code']),
          isObject(head['attributes']) ? head['attributes'] : {},
        );
      case 'query':
        this.#queryCount += 1;
        return this.#listener.onQuery(String(head['name']), text, this, String(head['queryId']));
      case 'registered':
        return this.#register(head);
      case 'reconnect':
        this.#state = 'leaving';
        this.#onEnded(null);
        return this.#leaveIfDone();
      case 'rejected':
        return this.close(refusalOf(Number(head['status']), text));
      default:
        return this.close(new Error('the stream brought a frame that no engine sends'));
    }
  }

  #register({ version, pingInterval, maxBodyBytes, standing }: Head): void {
    const pingMs = parseDuration(String(pingInterval));
    if (version !== PROTOCOL_VERSION || pingMs === null) {
      const message = `the engine speaks version ${String(version)} of the stream protocol, and this worker version ${PROTOCOL_VERSION}`;
      return this.close(new CallError(message, 'SUTRA.STREAM.VERSION_UNSUPPORTED', 400));
    }
    if (standing !== true) {
      const message = withUpgradeAdvice('the engine offers no standing fetches');
      return this.close(new CallError(message, 'SUTRA.STREAM.VERSION_UNSUPPORTED', 400));
    }
    this.#state = 'open';
    this.#maxBodyBytes = Number(maxBodyBytes);
    this.#cancelTimer();
    const timer = setInterval(() => {
      this.#silentTicks += 1;
      if (this.#silentTicks >= SILENT_TICKS) this.close(new Error('the engine sends no pings any more'));
    }, pingMs);
    this.#cancelTimer = () => clearInterval(timer);
    return this.#onRegistered();
  }
}

function answerOf({ head, text, fillIn, firstPartAt }: Frame, sentAt: number): HttpAnswer {
  const { status, date, retryAfter, outageGrace, warning } = head;
  const get = (name: string): string | null => {
    const value = {
      date,
      'retry-after': retryAfter,
      'sutra-outage-grace': outageGrace,
      'sutra-warning': warning,
    }[name];
    return typeof value === 'string' ? value : null;
  };
  return {
    kind: 'answer',
    status: Number(status),
    headers: { get, has: (name) => get(name) !== null },
    text,
    fillIn,
    sentAt,
    firstPartAt,
    headersAt: monotonicNow(),
  };
}

/** Builds the error for a refused stream. Its code is null unless `text` is a problem document of an engine. */
export function refusalOf(status: number, text: string): CallError {
  const { code, detail, attributes } = objectOf(text);
  if (typeof code !== 'string' || code.split('.')[0] !== 'SUTRA')
    return new CallError(`the stream was refused with ${status}, not by an engine`, null, status);
  const refusal = `${code}: ${String(detail)}`;
  const message = isUnknownToEngine({ code, detail }) ? withUpgradeAdvice(refusal) : refusal;
  return new CallError(message, code, status, isObject(attributes) ? attributes : {});
}

/**
 * The WebSocket of one stream: it reads frames, answers calls, and pings.
 *
 * K1 Every call gets exactly one reply, unless the socket closes first. Any other frame that is refused ends the stream.
 * K2 The calls that have arrived are finished before the locks of a broken stream are ended.
 * K3 Once the credential has ended, no call is run and no task or query is sent.
 */
import type { Socket } from 'node:net';
import { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from 'node:timers';
import type { WebSocket } from 'ws';
import { asError } from '../../../../base/as-error.ts';
import { EngineError } from '../../../../base/engine-error.ts';
import { formatDuration } from '../../../../base/iso8601.ts';
import type { LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';
import { streamError } from '../../../../channels/pull/streams/codes.ts';
import type { QueryOutcome, Stream, StreamWorker } from '../../../../channels/pull/streams/stream.ts';
import type { Movable } from '../../../../channels/pull/streams/streams.ts';
import { tasksFor, type CallerTasks } from '../../caller-tasks.ts';
import { encodeProblem, problemOf } from '../../errors/problem.ts';
import { admitBody, UNCOUNTED_BODY_BYTES } from '../../http/body-gate.ts';
import { nothing } from '../../http/concerns.ts';
import { mendText } from '../../http/json-body.ts';
import type { Call } from '../../http/route.ts';
import { encodeFetchAnswer } from '../tasks/task-json.ts';
import * as frames from './frames.ts';
import { SentValues } from './sent-values.ts';
import { StreamCalls, type StreamDeps, type WorkerRoutes } from './stream-calls.ts';
import { StreamParts } from './stream-parts.ts';

export const REGISTER_WITHIN_MS = 10_000;
/** A worker that is asked to leave a stream has this long to finish its calls and queries. */
const CLOSE_GRACE_MS = 5_000;
const MISSED_PINGS = 2;
/** A worker that leaves this much unread is disconnected. The limit is above the largest response to a fetch. */
const MAX_UNSENT_BYTES = 128 * 1024 * 1024;
/** The limit on open calls for each slot: enough for a result, a lock extension and a progress note, for two tasks. */
export const CALLS_PER_SLOT = 8;
/** The WebSocket close code for a policy violation. Source: RFC 6455, 7.4.1. */
const POLICY_VIOLATION = 1008;

export class StreamSocket implements Movable {
  readonly #deps: StreamDeps;
  readonly #routes: WorkerRoutes;
  readonly #opening: Call;
  readonly #tasks: CallerTasks;
  readonly #webSocket: WebSocket;
  readonly #socket: Socket;
  readonly #maxBodyBytes: number;
  readonly #working = new Set<Promise<void>>();
  readonly #closed: Promise<void>;
  #stream: Stream | null = null;
  #calls: StreamCalls | null = null;
  /** Tracks the large values that the worker has cached. It is null if the worker has no cache. */
  #values: SentValues | null = null;
  /** This is null unless the worker takes large bodies in parts. */
  #parts: StreamParts | null = null;
  #fetching: Promise<void> = Promise.resolve();
  #deadline: NodeJS.Timeout;
  #isRegistering = false;
  #isMoving = false;
  /** Whether calls are refused, because the credential has ended or the stream was rejected. */
  #isRefusing = false;
  #isCorked = false;

  /** @param opening the authorised request whose connection this is */
  constructor(deps: StreamDeps, routes: WorkerRoutes, opening: Call, webSocket: WebSocket, socket: Socket) {
    this.#deps = deps;
    this.#routes = routes;
    this.#opening = opening;
    this.#tasks = tasksFor(deps, opening);
    this.#webSocket = webSocket;
    this.#socket = socket;
    this.#maxBodyBytes = Math.min(frames.MAX_FRAME_BODY_BYTES, deps.settings.codec.maxPayloadBytes);
    this.#deadline = setTimeout(() => {
      this.#reject(
        frames.frameInvalid(`no register frame came within ${formatDuration(REGISTER_WITHIN_MS)}`),
      );
    }, REGISTER_WITHIN_MS);
    const pings = this.#startPings();
    this.#closed = new Promise((resolve) => webSocket.once('close', resolve)).then(() => {
      clearInterval(pings);
      return this.#end();
    });
    // `ws` closes the connection itself, with the code of the violation.
    webSocket.on('error', () => this.#cutOffLater());
    webSocket.on('message', (message: Buffer) => this.#receive(message));
    const { signal } = opening;
    if (signal.aborted) this.#credentialEnded();
    else signal.addEventListener('abort', () => this.#credentialEnded(), { once: true });
  }

  move(): Promise<void> {
    if (this.#isMoving || this.#webSocket.readyState !== this.#webSocket.OPEN) return this.#closed;
    this.#isMoving = true;
    this.#cutOffLater();
    if (this.#stream !== null) this.#track(this.#deps.streams.drain(this.#stream));
    // `reconnect` is sent after the last tasks, so that the worker lists their locks when it opens its next stream.
    void this.#fetching.then(() => this.#send({ type: 'reconnect' }));
    return this.#closed;
  }

  /** Closes the stream when its credential ends. It is also called when the connection closes, and then does nothing. */
  #credentialEnded(): void {
    if (this.#socket.destroyed) return;
    this.#isRefusing = true;
    this.#parts?.abandon();
    this.#parts?.flush();
    void this.move();
    this.#stream?.close();
  }

  #startPings(): NodeJS.Timeout {
    let [bytesRead, missedCount] = [-1, 0];
    return setInterval(() => {
      missedCount = this.#socket.bytesRead === bytesRead ? missedCount + 1 : 0;
      ({ bytesRead } = this.#socket);
      if (missedCount >= MISSED_PINGS) this.#webSocket.terminate();
      else this.#send({ type: 'ping' });
    }, this.#deps.streams.settings.pingIntervalMs);
  }

  #receive(message: Buffer): void {
    const unsentBytes = this.#webSocket.bufferedAmount + (this.#parts?.heldBytes ?? 0);
    if (unsentBytes > MAX_UNSENT_BYTES) return this.#webSocket.terminate();
    try {
      const { head, body } = frames.readFrame(message);
      if (head.type === 'pong') return this.#parts?.confirm(head.id ?? 0);
      if (head.type === 'register' && !this.#isRegistering) {
        this.#isRegistering = true;
        const registration = frames.readRegistration(head.version, body);
        if (head.valueCacheBytes > 0) this.#values = new SentValues(head.valueCacheBytes);
        if (head.parts) this.#useParts(registration.workerId);
        this.#track(this.#register(registration).catch((error: unknown) => this.#reject(error)));
      } else if (this.#stream === null || this.#calls === null) {
        throw frames.frameInvalid(`the frame ${head.type} came before the stream was registered`);
      } else this.#take(head, body, this.#stream, this.#calls);
    } catch (error) {
      this.#reject(error);
    }
  }

  #useParts(workerId: string): void {
    const parts = new StreamParts(
      (head, body) => this.#write(head, body),
      ({ id: taskId, lockToken, lockMs }) =>
        this.#tasks.extend({ taskId, workerId, lockToken }, Math.round(lockMs), {
          isArriving: true,
          isAtLeast: true,
        }),
    );
    this.#parts = parts;
    this.#socket.on('data', ({ length }: Buffer) => parts.received(length));
  }

  #take(
    head: Exclude<frames.Head, { type: 'pong' }>,
    body: Buffer,
    stream: Stream,
    calls: StreamCalls,
  ): void {
    switch (head.type) {
      case 'fetch': {
        const { id, standing } = head;
        const push = (tasks: readonly LockedTask[]): void => this.#sendTasks({ type: 'tasks', id }, tasks);
        const fetch = (): Promise<readonly LockedTask[]> =>
          calls.fetch(body, standing === true ? push : null, this.#values !== null);
        this.#fetching = this.#reply(id, body, fetch, true);
        return this.#track(this.#fetching);
      }
      case 'room':
        return stream.allow(head.total);
      case 'call': {
        const answered = head.call === 'complete' ? stream.keepFor(head.taskId) : undefined;
        try {
          // The slot is freed before the call runs, so that the call's commit can hand it the next task.
          if (head.total !== null) stream.allow(head.total);
        } catch (error) {
          answered?.();
          throw error;
        }
        const replied = this.#reply(head.id, body, () => calls.call(head, body), false);
        return this.#track(answered === undefined ? replied : replied.then(answered));
      }
      case 'end-fetch':
        return stream.endFetch();
      case 'drain':
        this.#releaseTravelling(stream);
        return this.#track(this.#deps.streams.drain(stream));
      case 'query-result':
      case 'query-failure':
        return stream.endQuery(head.queryId, outcomeOf(head.type, body));
      case 'register':
        throw frames.frameInvalid('a stream registers once');
    }
  }

  /** A worker that drains starts no more tasks, and may close the stream before they have arrived. */
  #releaseTravelling(stream: Stream): void {
    const tasks = this.#parts?.abandon() ?? [];
    this.#parts?.flush();
    if (tasks.length > 0) this.#track(stream.release(tasks).catch((error: unknown) => this.#reject(error)));
  }

  async #register({ workerId, held, ...terms }: frames.Registration): Promise<void> {
    const { streams } = this.#deps;
    const admit = (): ReturnType<CallerTasks['admit']> => this.#tasks.admit(workerId, terms.channels);
    const admitted = await admit();
    if (this.#isMoving || this.#isRefusing || this.#socket.destroyed) return;
    const free = this.#tasks.takePlace();
    void this.#closed.then(free, free);
    clearTimeout(this.#deadline);
    const worker: StreamWorker = {
      fetch: async (demand, signal) => (await this.#tasks.fetchInPlace(demand, signal)).tasks,
      cancel: (lock, refusal) => this.#cancel(lock, refusal),
      // A registration may have been revoked while its worker was idle.
      query: ({ id: queryId, name, request }) =>
        void admit().then(
          () => this.#send({ type: 'query', queryId, name }, request),
          (error: unknown) => this.#reject(error),
        ),
    };
    const stream = streams.open({ ...terms, ...admitted }, worker);
    this.#stream = stream;
    await streams.activate(stream, () => {
      this.#calls = new StreamCalls(this.#deps, this.#routes, this.#opening, stream, workerId);
      const { pingIntervalMs, maxSlotsPerStream: maxSlots } = streams.settings;
      const limits = {
        pingInterval: formatDuration(pingIntervalMs),
        maxSlots,
        maxBodyBytes: this.#maxBodyBytes,
      };
      this.#send({ type: 'registered', version: frames.PROTOCOL_VERSION, ...limits, standing: true });
    });
    for (const lock of held) {
      try {
        await this.#tasks.readHeld({ workerId, ...lock });
        streams.adopt(stream, lock.taskId, lock.lockToken);
      } catch (error) {
        // If the database has failed, the worker learns of a lost lock from its next extension.
        if (error instanceof EngineError) this.#cancel(lock, error);
      }
    }
  }

  async #reply(
    id: number,
    body: Buffer,
    run: () => Promise<string | readonly LockedTask[]>,
    isFetch: boolean,
  ): Promise<void> {
    let releaseBody: (() => void) | undefined;
    try {
      this.#admitCall(body);
      if (!isFetch && body.length > UNCOUNTED_BODY_BYTES) releaseBody = await admitBody(body.length);
      const answer = await run();
      if (typeof answer === 'string') this.#send({ type: 'reply', id, status: 200 }, answer);
      else this.#sendTasks({ type: 'reply', id, status: 200 }, answer);
    } catch (error) {
      const { problem, headers } = problemOf(error, this.#deps.log);
      this.#send(
        { type: 'reply', id, status: problem.status, retryAfter: headers['retry-after'] },
        encodeProblem(problem),
      );
      // The next stream may reach the tenant's side.
      if (problem.code === 'SUTRA.TENANT.MOVED') void this.move();
    } finally {
      releaseBody?.();
    }
  }

  #admitCall({ length }: Buffer): void {
    if (this.#isRefusing) throw streamError('SUTRA.STREAM.MOVED', 'This stream has ended; open a new one.');
    if (length > this.#maxBodyBytes)
      throw frames.frameInvalid(
        `the body has ${length} bytes; at most ${this.#maxBodyBytes} are taken on a stream`,
      );
    const limit = CALLS_PER_SLOT * (this.#stream?.terms.slots ?? 0);
    if (this.#working.size >= limit)
      throw streamError(
        'SUTRA.STREAM.CAPACITY',
        `${limit} calls of this stream are unanswered, which is its limit.`,
        { limit },
      );
  }

  #cancel(
    { taskId, lockToken }: { readonly taskId: string; readonly lockToken: string },
    refusal: EngineError,
  ): void {
    const attributes = { reason: refusal.attributes['reason'] };
    this.#send({ type: 'cancel', taskId, lockToken, code: refusal.code, attributes });
  }

  #reject(error: unknown): void {
    const { problem } = problemOf(error, this.#deps.log);
    if (this.#webSocket.readyState !== this.#webSocket.OPEN) return;
    this.#isRefusing = true;
    const { principal } = this.#opening.caller;
    const path = '/sutra/streams';
    void this.#deps.identity.audit.denied(
      { action: `GET ${path}`, path, params: null, concerns: nothing, address: null, principal },
      error,
    );
    this.#deps.log.warn('stream.rejected', { code: problem.code, detail: problem.detail });
    this.#send({ type: 'rejected', status: problem.status }, encodeProblem(problem));
    this.#parts?.flush();
    this.#webSocket.close(POLICY_VIOLATION, problem.code);
    this.#stopWork();
    this.#cutOffLater();
  }

  #cutOffLater(): void {
    clearTimeout(this.#deadline);
    this.#deadline = setTimeout(() => this.#webSocket.terminate(), CLOSE_GRACE_MS);
  }

  #sendTasks(fields: Readonly<Record<string, unknown>>, tasks: readonly LockedTask[]): void {
    const { outageGraceMs } = this.#deps.tasks;
    const warning = this.#deps.deployments.removed.warningFor(this.#opening.scope);
    const head = {
      ...fields,
      ...(outageGraceMs > 0 && { outageGrace: formatDuration(outageGraceMs) }),
      ...(warning !== null && { warning }),
    };
    const kept = this.#isRefusing ? [] : tasks;
    if (this.#values === null) this.#send(head, encodeFetchAnswer(tasks), kept);
    else
      this.#values.send(head, tasks, (own, body) =>
        this.#send(own, body, own['type'] === 'value' ? [] : kept),
      );
  }

  #send(
    head: Readonly<Record<string, unknown>>,
    body?: string | Uint8Array,
    tasks: readonly LockedTask[] = [],
  ): void {
    if (this.#parts === null) this.#write(head, body);
    else this.#parts.send(head, body, tasks);
  }

  /** The frames of one iteration of the event loop leave in one system call. */
  #write(head: Readonly<Record<string, unknown>>, body?: string | Uint8Array): void {
    if (this.#webSocket.readyState !== this.#webSocket.OPEN) return;
    // While only the fetch is open, no reply can join its tasks. They then leave at once, before their sender is answered.
    if (!this.#isCorked && this.#working.size > 1) {
      this.#isCorked = true;
      this.#socket.cork();
      setImmediate(() => {
        this.#isCorked = false;
        this.#socket.uncork();
      });
    }
    this.#webSocket.send(frames.writeFrame(head, body), { binary: false });
  }

  #track(work: Promise<void>): void {
    this.#working.add(work);
    void work.then(() => this.#working.delete(work));
  }

  #stopWork(): void {
    if (this.#stream === null) return;
    this.#track(this.#deps.streams.drain(this.#stream));
    this.#stream.close();
  }

  async #end(): Promise<void> {
    clearTimeout(this.#deadline);
    this.#stopWork();
    while (this.#working.size > 0) await Promise.all(this.#working);
    if (this.#stream !== null) {
      await this.#endTransfers(this.#stream);
      await this.#deps.streams.close(this.#stream, this.#isMoving);
    }
    this.#deps.streams.sockets.delete(this);
  }

  /** Gives back the tasks that cannot have reached the worker. That uses no attempt, but counts as a broken transfer. */
  async #endTransfers(stream: Stream): Promise<void> {
    const travelling = this.#parts?.abandon() ?? [];
    const unwritten = this.#parts?.dropUnwritten() ?? [];
    if (travelling.length === 0) return;
    const unconfirmed = travelling.filter((task) => !unwritten.includes(task));
    this.#deps.log.warn('stream.transfer-broken', {
      workerId: stream.terms.lockOwner,
      unlockedTaskIds: unwritten.map(({ id }) => id).join(' '),
      lostTaskIds: unconfirmed.map(({ id }) => id).join(' '),
      warning:
        'the stream ended while tasks were on their way, as on a slow or unstable line; those that may have arrived lose their locks',
    });
    // The line is not at fault if the engine itself has ended the stream.
    if (this.#isMoving) return stream.release(unwritten);
    const { brokenTransfers } = this.#deps.tasks;
    for (const { lockToken } of unwritten) stream.forget(lockToken);
    await brokenTransfers.giveBack(stream.terms.lockOwner, unwritten);
    await brokenTransfers.noteUnconfirmed(unconfirmed);
  }
}

/** A result that the engine cannot read fails its query, and not the stream. */
function outcomeOf(type: 'query-result' | 'query-failure', body: Buffer): QueryOutcome {
  try {
    if (type === 'query-failure') {
      const message: unknown = Reflect.get(Object(frames.readJson(mendText(body))), 'message');
      return { kind: 'failure', text: typeof message === 'string' ? message : 'it gave no message' };
    }
    frames.readJson(body);
    return { kind: 'result', text: new TextDecoder().decode(body) };
  } catch (error) {
    return { kind: 'failure', text: asError(error).message };
  }
}

/**
 * A proxy between a worker and a server, over real connections, that can be told to do with calls what networks and
 * the machines in them do. Without a fault it passes everything on, and a caller's disconnection too.
 *
 *   const proxy = await FaultProxy.start(engine.url);
 *   proxy.strike('drop-after', ['complete']);   // from now on every completion loses its answer
 *   proxy.calm();                               // the fault's end
 *
 * P1 A call is struck by the fault of its kind at the moment at which its headers are there, or by none.
 * P2 What a fault holds (a connection that stays silent, an answer that drips, a call that the server has not answered)
 *    ends with the fault: it is reset. What an endless one holds stays, until its caller hangs up.
 * P3 The port stays the same, also over `refused`.
 */
import { once, setMaxListeners } from 'node:events';
import { Agent, createServer, request as send, type IncomingMessage, type Server } from 'node:http';
import {
  connect,
  createServer as createListener,
  type AddressInfo,
  type Server as Listener,
  type Socket,
} from 'node:net';
import { pause } from './fault-load.ts';
import {
  faults,
  isEndless,
  passOn,
  readBody,
  resetSocket,
  type Call,
  type FaultName,
  type ServerAnswer,
} from './fault-proxy-faults.ts';
import { relayStream } from './fault-proxy-streams.ts';

/** Of the pull surface; `other` is everything else. */
export const callKinds = [
  'fetch',
  'complete',
  'failure',
  'extend-lock',
  'unlock',
  'bpmn-error',
  'progress',
  'other',
] as const;
export type CallKind = (typeof callKinds)[number];

const TASKS_PATH = /^\/sutra\/external-tasks\/(?:(?<fetch>fetch-and-lock)|[^/]+\/(?<call>[a-z-]+))$/;
/** Headers that are of one connection, and what this proxy frames anew. */
const OWN_HEADERS = new Set(['connection', 'keep-alive', 'transfer-encoding', 'content-length', 'host']);

export function callKindOf(path: string): CallKind {
  const { fetch, call } = TASKS_PATH.exec(path)?.groups ?? {};
  if (fetch !== undefined) return 'fetch';
  return callKinds.find((kind) => kind === call) ?? 'other';
}

export class FaultProxy {
  /** Of the calls that a fault has struck so far. */
  readonly struckPaths = new Set<string>();
  readonly #target: URL;
  readonly #http: Server;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #sockets = new Set<Socket>();
  readonly #strikes = new Map<CallKind, FaultName>();
  readonly #struck = new Map<CallKind, number>();
  readonly #passed = new Map<CallKind, number>();
  /** Fetches that are with the server, or on their way there. */
  readonly #openPolls = new Set<object>();
  #lastPolledAt = Number.NEGATIVE_INFINITY;
  #listener: Listener;
  #faultEnd = newEnd();
  #port = 0;

  private constructor(target: URL) {
    this.#target = target;
    this.#http = createServer((request, response) => {
      void this.#take({
        request,
        response,
        socket: request.socket,
        number: 0,
        end: this.#faultEnd.signal,
        forward: () => this.#forward(request, null),
      });
    });
    this.#http.on('upgrade', (request, _socket, head) =>
      relayStream(request, head, target, (kind) => this.#judgeFrame(kind)),
    );
    // The worker's patience is what is tested, not this server's.
    this.#http.requestTimeout = 0;
    this.#http.headersTimeout = 0;
    this.#http.keepAliveTimeout = 60_000;
    this.#listener = this.#newListener();
  }

  static async start(targetUrl: string): Promise<FaultProxy> {
    const proxy = new FaultProxy(new URL(targetUrl));
    await proxy.#listen();
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${String(this.#port)}`;
  }

  /** Calls of the kind that a fault has struck so far. */
  struckCount(kind: CallKind): number {
    return this.#struck.get(kind) ?? 0;
  }

  /** Calls of the kind that were passed on by no fault. */
  passedCount(kind: CallKind): number {
    return this.#passed.get(kind) ?? 0;
  }

  /** Has a fetch that no fault struck been under way at the instant (of `performance.now()`) or after it? */
  hasPolledSince(atMs: number): boolean {
    return this.#openPolls.size > 0 || this.#lastPolledAt >= atMs;
  }

  /** From now on calls of these kinds, all when none is named, are struck. `refused` refuses connections, so all calls. */
  strike(fault: FaultName, kinds: readonly CallKind[] = callKinds): void {
    for (const kind of kinds) this.#strikes.set(kind, fault);
    if (fault === 'refused') {
      this.#listener.close();
      for (const socket of this.#sockets) resetSocket(socket);
    }
  }

  /** The end of all faults. Resolves when connections are taken again. */
  async calm(): Promise<void> {
    this.#strikes.clear();
    this.#faultEnd.abort();
    this.#faultEnd = newEnd();
    if (!this.#listener.listening) await this.#listen();
  }

  /**
   * While there is no fault: resolves when it has taken the connections that were opened before. Node takes one in each turn
   * of its event loop, and on a busy one they wait for seconds, which are none of the caller's.
   */
  async caughtUp(): Promise<void> {
    await once(connect(this.#port, '127.0.0.1').end().resume(), 'close');
  }

  async stop(): Promise<void> {
    this.#strikes.clear();
    this.#faultEnd.abort();
    this.#listener.close();
    for (const socket of this.#sockets) socket.destroy();
    this.#agent.destroy();
    while (this.#sockets.size > 0) await pause(5);
  }

  #newListener(): Listener {
    return createListener((socket) => {
      this.#sockets.add(socket);
      socket.on('error', () => socket.destroy());
      socket.once('close', () => this.#sockets.delete(socket));
      // Whoever is deaf to all calls does not even read that there is one.
      if ([...callKinds].every((kind) => this.#strikes.get(kind) === 'deaf')) {
        this.#faultEnd.signal.addEventListener('abort', () => resetSocket(socket), { once: true });
        for (const kind of callKinds) this.#count(this.#struck, kind);
        return;
      }
      this.#http.emit('connection', socket);
    });
  }

  async #listen(): Promise<void> {
    this.#listener = this.#newListener();
    await new Promise<void>((resolve, reject) => {
      this.#listener.once('error', reject).listen(this.#port, '127.0.0.1', resolve);
    });
    this.#port = (this.#listener.address() as AddressInfo).port;
  }

  async #take(call: Call): Promise<void> {
    const { pathname } = new URL(call.request.url ?? '/', this.#target);
    const kind = callKindOf(pathname);
    const fault = this.#strikes.get(kind);
    try {
      if (fault === undefined) {
        this.#count(this.#passed, kind);
        if (kind === 'fetch') this.#notePoll(call.request, call);
        await passOn(call);
      } else {
        const number = this.#count(this.#struck, kind);
        this.struckPaths.add(pathname);
        const end = isEndless(fault) ? NO_END : call.end;
        const forward = (): Promise<ServerAnswer> => {
          if (!end.aborted) return this.#forward(call.request, end);
          // Nothing cuts a fetch that was delayed beyond the end of its fault, so it is an ordinary poll.
          if (kind === 'fetch') this.#notePoll(call.request, call);
          return this.#forward(call.request, null);
        };
        await faults[fault]({ ...call, number, end, forward });
      }
    } catch {
      // The server or the caller has gone: to the other one it is the connection that ends.
      call.socket.destroy();
    }
  }

  #judgeFrame(kind: CallKind) {
    const fault = this.#strikes.get(kind);
    if (fault !== undefined)
      return {
        fault,
        number: this.#count(this.#struck, kind),
        end: isEndless(fault) ? NO_END : this.#faultEnd.signal,
      };
    this.#count(this.#passed, kind);
    const poll = {};
    if (kind === 'fetch') {
      this.#openPolls.add(poll);
      this.#lastPolledAt = performance.now();
    }
    return { answered: () => this.#openPolls.delete(poll) };
  }

  #notePoll(poll: IncomingMessage, { response }: Call): void {
    this.#openPolls.add(poll);
    this.#lastPolledAt = performance.now();
    response.once('close', () => {
      this.#openPolls.delete(poll);
      if (response.writableFinished) this.#lastPolledAt = performance.now();
    });
  }

  /** Counts from 1. */
  #count(counts: Map<CallKind, number>, kind: CallKind): number {
    const count = (counts.get(kind) ?? 0) + 1;
    counts.set(kind, count);
    return count;
  }

  /** @param end what is still waiting for the server then is given up */
  async #forward(request: IncomingMessage, end: AbortSignal | null): Promise<ServerAnswer> {
    const body = await readBody(request);
    if (request.socket.destroyed || end?.aborted === true) throw new Error('nobody waits for it');
    const sent = send(new URL(request.url ?? '/', this.#target), {
      agent: this.#agent,
      method: request.method ?? 'GET',
      headers: { ...passedHeaders(request), 'content-length': body.length },
    });
    const giveUp = (): void => void sent.destroy(new Error('nobody waits for it any more'));
    request.socket.once('close', giveUp);
    end?.addEventListener('abort', giveUp);
    try {
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        sent.once('response', resolve).on('error', reject);
        sent.end(body);
      });
      return {
        status: answer.statusCode ?? 0,
        headers: passedHeaders(answer),
        body: await readBody(answer),
      };
    } finally {
      request.socket.off('close', giveUp);
      end?.removeEventListener('abort', giveUp);
    }
  }
}

function passedHeaders({ headers }: IncomingMessage): Record<string, string> {
  const passed: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (typeof value === 'string' && !OWN_HEADERS.has(name)) passed[name] = value;
  }
  return passed;
}

const NO_END = newEnd().signal;

/** Every call that a fault holds listens to it. */
function newEnd(): AbortController {
  const end = new AbortController();
  setMaxListeners(0, end.signal);
  return end;
}

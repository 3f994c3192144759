/**
 * The HTTP server: sockets, TLS, timeouts and request metrics. It hands each request to the router.
 *
 * N1 Every request gets a documented response, or its socket is closed. None is left hanging.
 * N2 There are limits on a sender's time, a body's size, and the number of pipelined requests on one socket.
 * N3 After `stopAccepting`, no new work is accepted. Requests in progress are answered, and their connections closed.
 * N4 An idle connection is closed, but not before `keepAliveMs`, which its responses announce.
 */
import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http';
import { Server as TlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { EngineError } from '../../../base/engine-error.ts';
import { listenAddress } from '../../../base/http/loopback.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import type { Log, Meter } from '../../../engine/telemetry/observe.ts';
import { answerClientError, answerRaw } from './client-error.ts';
import { Connection } from './connection.ts';
import { Exchange, type ExchangeOptions } from './exchange.ts';
import { mount, type RequestHandler } from './mount.ts';
import { preflightAnswer, type Origins } from './origins.ts';
import type { Router } from './router.ts';
import { AcceptQueue } from './scheduling/accept-queue.ts';
import { RequestBatch } from './scheduling/request-batch.ts';
import { securityHeaders } from './security-headers.ts';
import type { TlsFiles } from './tls-files.ts';
import { Request, responseToHandshake } from './upgrade.ts';

export interface HttpServerOptions {
  readonly host: string;
  /** The port to listen on. With 0, any free port is used. */
  readonly port: number;
  readonly router: Router;
  readonly origins: Origins;
  /** Without these files, the server speaks plain HTTP. */
  readonly tls: TlsFiles | null;
  readonly log: Log;
  readonly meter: Meter;
  readonly timeouts?: Partial<HttpTimeouts>;
}

export interface HttpTimeouts {
  /** The time that a client has to send its headers. Default: 15 s, a guess. */
  readonly headersMs: number;
  /** The time that a client has for each 64 KiB of its request's body. Default: 60 s. */
  readonly requestMs: number;
  /** How long an idle connection stays open. Default: 75 s, above the 60 s after which load balancers close theirs. */
  readonly keepAliveMs: number;
}

export const DEFAULT_TIMEOUTS: HttpTimeouts = { headersMs: 15_000, requestMs: 60_000, keepAliveMs: 75_000 };
/** Even a body that keeps moving must end within this time. 10 MiB then need 23 kbit/s. */
export const MAX_REQUEST_MS = 3_600_000;
/** Node checks for requests that have timed out at this interval. */
const TIMEOUT_CHECK_MS = 1_000;
/** Idle connections are checked this many times per `keepAliveMs`, so one may stay open up to a tenth longer. */
const IDLE_CHECKS = 10;
/** An answer may still be in a buffer on its way, so each this many bytes of it keep its connection open for one more check. */
const ANSWER_BYTES_PER_CHECK = 65_536;
/** One socket may have this many unanswered requests. The number is a guess, since real clients do not pipeline at all. */
export const MAX_PIPELINED = 64;
/** The liveness probe is answered even during shutdown, so that the orchestrator sees that the process is alive. */
const LIVE_PATH = '/sutra/health/live';

interface RequestLabels {
  readonly method: string;
  readonly status: number;
  readonly counted: Readonly<Record<string, string>>;
  readonly timed: Readonly<Record<string, string>>;
}

export class HttpServer {
  readonly #options: HttpServerOptions;
  readonly #server: Server;
  readonly #connections = new Map<Socket, Connection<Exchange>>();
  /** These connections belong to the application's own server, which decides when they are closed. */
  readonly #mounted = new Map<Socket, Connection<Exchange>>();
  /** Caches the metric labels of each route, with one entry for each method and status. */
  readonly #labels = new Map<string, readonly RequestLabels[]>();
  /** The raw TCP sockets of TLS connections, tracked from before their handshake. */
  readonly #tcpSockets = new Set<Socket>();
  readonly #batch = new RequestBatch();
  readonly #acceptQueue = new AcceptQueue();
  readonly #keepAliveMs: number;
  readonly #exchangeOptions: ExchangeOptions;
  #idleTimer: NodeJS.Timeout | undefined;
  #isClosing = false;
  #openCount = 0;
  #onDrained: (() => void)[] = [];

  constructor(options: HttpServerOptions) {
    this.#options = options;
    const timeouts = { ...DEFAULT_TIMEOUTS, ...options.timeouts };
    this.#keepAliveMs = timeouts.keepAliveMs;
    this.#exchangeOptions = {
      log: options.log,
      isClosing: () => this.#isClosing,
      protocolOf: (path, method) => options.router.protocolOf(path, method),
      keepAlive: `timeout=${Math.floor(timeouts.keepAliveMs / 1000)}`,
      bodyStallMs: timeouts.requestMs,
      commonHeaders: securityHeaders(options.tls !== null),
    };
    const serverOptions: ServerOptions = {
      IncomingMessage: Request,
      connectionsCheckingInterval: Math.min(TIMEOUT_CHECK_MS, timeouts.headersMs),
      headersTimeout: timeouts.headersMs,
      requestTimeout: MAX_REQUEST_MS,
      // `#closeIdle` replaces Node's timeout, which would create a timer for each response and reset it on all I/O.
      keepAliveTimeout: 0,
      noDelay: true,
      // Otherwise Node would reject a request without a Host header itself, and not in our error format.
      requireHostHeader: false,
    };
    const { tls } = options;
    this.#server = tls === null ? createServer(serverOptions) : this.#createTlsServer(tls, serverOptions);
    this.#listenForEvents();
    options.meter.gauge('sutra_http_requests_open', () => this.#openCount);
    options.meter.gauge('sutra_http_connections_open', () => this.#connections.size);
    options.meter.gauge('sutra_http_tls_expiry_seconds', () =>
      tls === null ? [] : (tls.expiresAtMs - Date.now()) / 1000,
    );
  }

  #createTlsServer(tls: TlsFiles, options: ServerOptions): TlsServer {
    const server = new TlsServer({
      ...options,
      ...tls.options,
      requestCert: tls.options.ca !== undefined,
      handshakeTimeout: options.headersTimeout,
    });
    server.on('connection', (socket: Socket) => {
      this.#tcpSockets.add(socket.once('close', () => this.#tcpSockets.delete(socket)));
    });
    // Node passes this on as a `clientError`, but without a handshake no answer can be written.
    server.prependListener('tlsClientError', (_error, socket) => socket.destroy());
    server.once('listening', () => tls.watch(() => server.setSecureContext(tls.options)));
    return server;
  }

  /** Resolves with the port once connections are taken. */
  start(): Promise<number> {
    return new Promise((resolve, reject) => {
      const refuse = (cause: Error): void => {
        reject(listenFailed(this.#options, cause));
      };
      this.#server.once('error', refuse);
      this.#server.listen(listenAddress(this.#options), () => {
        this.#server.off('error', refuse);
        this.#server.on('error', (error) => {
          this.#options.log.error('http.server-error', { error });
        });
        this.#idleTimer = setInterval(() => this.#closeIdle(), this.#keepAliveMs / IDLE_CHECKS).unref();
        resolve(portOf(this.#server));
      });
    });
  }

  /** Serves the same routes in another server, whether or not this one was started. */
  handler(prefix: string): RequestHandler {
    const options = { ...this.#exchangeOptions, keepAlive: null, prefix };
    return mount(prefix, (request, response, refusal) => {
      // The client may have disconnected while an earlier middleware was running.
      if (request.socket.destroyed) return;
      if (!this.#mounted.has(request.socket)) this.#trackSocket(request.socket, this.#mounted);
      if (refusal === null) this.#take(request, response, options);
      else void this.#open(request, response, options).fail(refusal);
    });
  }

  /** Stops accepting connections and requests, and closes idle connections. Requests in progress continue. */
  stopAccepting(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    clearInterval(this.#idleTimer);
    this.#options.tls?.stop();
    if (this.#server.listening) this.#server.close();
    this.#server.closeIdleConnections();
  }

  /** Resolves when every request has its answer or its client is gone. */
  drained(): Promise<void> {
    if (this.#openCount === 0) return Promise.resolve();
    return new Promise((resolve) => this.#onDrained.push(resolve));
  }

  /** Closes every connection, whatever it is doing, and resolves when none is left. */
  async close(): Promise<void> {
    this.stopAccepting();
    this.#server.closeAllConnections();
    for (const socket of [...this.#connections.keys(), ...this.#tcpSockets]) socket.destroy();
    for (const [socket, { open }] of this.#mounted) if (open.length > 0) socket.destroy();
    await this.drained();
  }

  #listenForEvents(): void {
    const server = this.#server;
    const take = (request: IncomingMessage, response: ServerResponse): void => {
      this.#take(request, response);
    };
    server.on('connection', () => this.#acceptQueue.noteAccepted());
    server.on(this.#options.tls === null ? 'connection' : 'secureConnection', (socket: Socket) => {
      this.#trackSocket(socket);
      this.#acceptQueue.giveWay(socket);
    });
    server.on('request', take);
    server.on('upgrade', (request: IncomingMessage, _socket: Socket, head: Buffer) => {
      const response = responseToHandshake(request, head);
      if (response !== null) take(request, response);
    });
    // The body reader sends "100 Continue" itself, once it wants the body.
    server.on('checkContinue', take);
    server.on('checkExpectation', (request: IncomingMessage, response: ServerResponse) => {
      const exchange = this.#open(request, response);
      void exchange.fail(
        new EngineError('SUTRA.HTTP.EXPECTATION_FAILED', 'only "Expect: 100-continue" can be met'),
      );
    });
    server.on('connect', (_request: IncomingMessage, socket: Socket) => {
      answerRaw(socket, 405, 'SUTRA.HTTP.METHOD_NOT_ALLOWED', 'CONNECT is not possible here', {
        allow: 'GET, POST',
      });
    });
    server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) => {
      // If the bad bytes follow a complete request, an error response must not overtake that request's response.
      const isAnswerOwed = (this.#connections.get(socket)?.open ?? []).some(
        ({ request, response }) => request.complete || response.headersSent,
      );
      answerClientError(error, socket, isAnswerOwed);
    });
  }

  #trackSocket(socket: Socket, connections = this.#connections): void {
    const connection = new Connection<Exchange>();
    connections.set(socket, connection);
    socket.once('close', () => {
      connections.delete(socket);
      for (const exchange of connection.close()) {
        exchange.gone();
        this.#settle();
      }
    });
  }

  #closeIdle(): void {
    for (const [socket, connection] of this.#connections) {
      const checks = IDLE_CHECKS + Math.floor(connection.lastAnswerBytes / ANSWER_BYTES_PER_CHECK);
      if (connection.countIdle(socket.bytesRead) >= checks) socket.destroy();
    }
  }

  #connectionOf({ socket }: IncomingMessage): Connection<Exchange> | undefined {
    return this.#connections.get(socket) ?? this.#mounted.get(socket);
  }

  #open(request: IncomingMessage, response: ServerResponse, options = this.#exchangeOptions): Exchange {
    const connection = this.#connectionOf(request) ?? new Connection<Exchange>();
    const exchange = new Exchange(request, response, splitTarget(request.url ?? ''), connection, options);
    connection.open.push(exchange);
    this.#openCount += 1;
    const { socket } = request;
    response.on('finish', () => {
      // A stream has no more responses, so it gives way after each read.
      if (response.statusCode === 101) socket.on('data', () => this.#acceptQueue.giveWay(socket));
      else this.#acceptQueue.giveWay(socket);
      exchange.finished();
      this.#measure(exchange, performance.now() - exchange.startedAt);
      if (connection.remove(exchange)) this.#settle();
    });
    return exchange;
  }

  /** Counts a request as finished. It is called once, when the response has been written or the socket has closed. */
  #settle(): void {
    this.#openCount -= 1;
    if (this.#openCount > 0) return;
    const waiting = this.#onDrained;
    this.#onDrained = [];
    for (const resolve of waiting) resolve();
  }

  #measure(exchange: Exchange, durationMs: number): void {
    const { meter } = this.#options;
    const { counted, timed } = this.#labelsOf(exchange);
    meter.add('sutra_http_requests_total', 1, counted);
    meter.record('sutra_http_request_duration_seconds', durationMs / 1000, timed);
  }

  #labelsOf({ route, request, response }: Exchange): RequestLabels {
    const given = request.method ?? 'unknown';
    const method = KNOWN_METHODS.has(given) ? given : 'other';
    const status = response.statusCode;
    const ofRoute = this.#labels.get(route) ?? [];
    const known = ofRoute.find((labels) => labels.status === status && labels.method === method);
    if (known !== undefined) return known;
    const labels = {
      method,
      status,
      counted: Object.freeze({ route, method, status: String(status) }),
      timed: Object.freeze({ route, method }),
    };
    this.#labels.set(route, [...ofRoute, labels]);
    return labels;
  }

  #take(request: IncomingMessage, response: ServerResponse, options?: ExchangeOptions): void {
    const exchange = this.#open(request, response, options);
    const cors = this.#options.origins.corsHeaders(request.headers);
    if (cors !== null) exchange.commonHeaders = [...exchange.commonHeaders, ...cors];
    const preflight = cors === null ? null : preflightAnswer(request);
    const refusal = this.#refusalOf(exchange);
    if (refusal !== null) this.#batch.add(() => void this.#options.router.refuseUnrouted(exchange, refusal));
    else if (preflight !== null) this.#batch.add(() => void exchange.answer(preflight));
    else this.#batch.add(() => this.#options.router.serve(exchange));
  }

  #refusalOf(exchange: Exchange): EngineError | null {
    const { request, path } = exchange;
    if (this.#isClosing && path !== LIVE_PATH) {
      return new EngineError('SUTRA.SHUTTING_DOWN', 'this replica is stopping; send the request again');
    }
    if (request.headers.host === undefined && request.httpVersion !== '1.0') {
      return new EngineError('SUTRA.HTTP.REQUEST_MALFORMED', 'the request has no Host header');
    }
    if (!path.startsWith('/') && request.method !== 'OPTIONS') {
      return new EngineError('SUTRA.HTTP.URL_INVALID', 'the request target is not a path');
    }
    if ((this.#connectionOf(request)?.open.length ?? 0) > MAX_PIPELINED) {
      return new EngineError(
        'SUTRA.HTTP.PIPELINE_TOO_DEEP',
        `more than ${String(MAX_PIPELINED)} requests of this connection wait for their answers`,
      );
    }
    return this.#options.origins.refusalOf(request);
  }
}

const KNOWN_METHODS: ReadonlySet<string> = new Set([
  'GET',
  'POST',
  'DELETE',
  'PUT',
  'PATCH',
  'HEAD',
  'OPTIONS',
]);

/** Path and query of a request target; an absolute one (`GET http://host/path`) loses its origin. */
function splitTarget(url: string): { readonly path: string; readonly query: string } {
  if (url.startsWith('/') && !url.includes('?')) return { path: url, query: '' };
  const origin = /^https?:\/\/[^/?#]*/i.exec(url);
  const target = origin === null ? url : url.slice(origin[0].length);
  const mark = target.indexOf('?');
  const path = mark === -1 ? target : target.slice(0, mark);
  return { path: path === '' ? '/' : path, query: mark === -1 ? '' : target.slice(mark + 1) };
}

function portOf(server: Server): number {
  const address: AddressInfo | string | null = server.address();
  if (address === null || typeof address === 'string') throw new InvariantError('the server has no port');
  return address.port;
}

function listenFailed({ host, port }: HttpServerOptions, cause: Error): EngineError {
  const reason = 'code' in cause ? String(cause.code) : cause.message;
  return new EngineError(
    'SUTRA.HTTP.LISTEN_FAILED',
    `cannot listen on ${host} port ${String(port)}: ${reason}`,
    { cause },
  );
}

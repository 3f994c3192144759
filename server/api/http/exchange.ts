/**
 * One request and its response, for hot routes, channels and Express alike.
 *
 * States: open → answering → finished, or → gone when the socket closes first.
 *
 * E1 Exactly one response is written, or none if the client has disconnected.
 * E2 `disconnected` aborts when the socket closes, also for a pipelined request whose response waits behind another. It
 *    belongs to the connection, so a listener must remove itself once it has responded.
 * E3 A response's `undelivered` is called once if the response was not written in full, and otherwise never.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { databaseNowMs, isOwnClockWrong } from '../../../base/database-time.ts';
import type { Unpack } from '../../../channels/http/content-encoding.ts';
import { toPlainJsonContent } from '../../../definitions/data/values/plain-json.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { problemOf } from '../errors/problem.ts';
import type { Answer, AnswerBody } from './answer.ts';
import { admitBody, UNCOUNTED_BODY_BYTES } from './body-gate.ts';
import type { Connection } from './connection.ts';
import type { Protocol } from './protocol.ts';
import { ClientGoneError, discardBody, readBody } from './read-body.ts';
import type { HeaderList } from './security-headers.ts';
import { switchProtocols } from './upgrade.ts';

/** Builds the headers as a flat list, which Node writes without conversion. A response's own headers override the common ones. */
function headersOf(
  own: Answer['headers'],
  common: HeaderList,
  contentType: string | null,
  length: string,
): string[] {
  const headers = contentType === null ? [] : ['content-type', contentType, 'content-length', length];
  for (const name in own) headers.push(name, own[name] ?? '');
  for (const [name, value] of common) {
    if (own?.[name] === undefined) headers.push(name, value);
  }
  // Clients compare this header with the database's times. Without it, Node writes this machine's time.
  if (isOwnClockWrong()) headers.push('date', new Date(databaseNowMs()).toUTCString());
  return headers;
}

/** Serialises a response body. Node writes a string together with the headers, in one write. */
function contentOf(body: AnswerBody): string | Uint8Array {
  switch (body.kind) {
    case 'json':
      return toPlainJsonContent(body.value);
    case 'bytes':
      return body.bytes;
    case 'none':
      return Buffer.alloc(0);
  }
}

function contentTypeOf(body: AnswerBody): string | null {
  switch (body.kind) {
    case 'json':
      return 'application/json';
    case 'bytes':
      return body.contentType;
    case 'none':
      return null;
  }
}

export interface ExchangeOptions {
  readonly log: Log;
  readonly isClosing: () => boolean;
  readonly protocolOf: (path: string, method: string | undefined) => Protocol;
  /** The `Keep-Alive` header for connections that stay open, or null if the application's server writes its own. */
  readonly keepAlive: string | null;
  /** The path below which the engine is mounted. */
  readonly prefix?: string;
  readonly bodyStallMs: number;
  readonly commonHeaders: HeaderList;
}

export class Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly path: string;
  readonly query: string;
  /** The route's template, for metrics. */
  route: string;
  /** These headers are sent with the response, unless it sets a header of the same name. */
  commonHeaders: HeaderList;
  /** The API's protocol, which formats error responses. */
  readonly protocol: Protocol;
  readonly startedAt = performance.now();
  readonly #connection: Connection;
  readonly #options: ExchangeOptions;
  #state: 'open' | 'answering' | 'finished' | 'gone' = 'open';
  #undelivered: Answer['undelivered'];
  #releaseBody: (() => void) | null = null;

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    target: { readonly path: string; readonly query: string },
    connection: Connection,
    options: ExchangeOptions,
  ) {
    this.request = request;
    this.response = response;
    this.path = target.path;
    this.query = target.query;
    this.protocol = options.protocolOf(target.path, request.method);
    this.route = this.protocol.prefix || 'unknown';
    this.commonHeaders = options.commonHeaders;
    this.#connection = connection;
    this.#options = options;
  }

  /** The engine's URL with its mount prefix. It relies on the request's headers, so use it only for links in the response. */
  get baseUrl(): string {
    const { headers, socket } = this.request;
    const isSecure = 'encrypted' in socket || /^https\b/i.test(String(headers['x-forwarded-proto']));
    return `${isSecure ? 'https' : 'http'}://${headers.host ?? 'localhost'}${this.#options.prefix ?? ''}`;
  }

  get disconnected(): AbortSignal {
    return this.#connection.closed;
  }

  /** Reads the body, and waits for memory to decode it (see `releaseBody`). Without `unpack`, a compressed body is refused. */
  async readBody(maxBytes: number, unpack?: Unpack): Promise<Buffer> {
    let body = await readBody(
      this.request,
      this.response,
      maxBytes,
      this.#options.bodyStallMs,
      unpack !== undefined,
    );
    if (unpack !== undefined) body = await unpack(body);
    if (body.length > UNCOUNTED_BODY_BYTES) this.#releaseBody = await admitBody(body.length);
    return body;
  }

  /** Releases the memory that was reserved for the body. It is called when the handler ends, if not before. */
  releaseBody(): void {
    this.#releaseBody?.();
  }

  async answer(answer: Answer): Promise<void> {
    if (this.#state !== 'open') {
      this.#giveBack(answer.undelivered);
      return;
    }
    if (answer.upgrade !== undefined) {
      switchProtocols(this.response);
      answer.upgrade(this.request);
      return;
    }
    if (answer.stream !== undefined) return this.#stream(answer, answer.stream);
    // The body is serialised before the state changes, so that a value that JSON cannot hold is still answered, as an internal error.
    let content: string | Uint8Array;
    try {
      content = contentOf(answer.body);
    } catch (error) {
      this.#giveBack(answer.undelivered);
      throw error;
    }
    this.#state = 'answering';
    this.#undelivered = answer.undelivered;
    const canGoOn = this.request.complete || (await discardBody(this.request));
    this.#write(answer, content, !canGoOn || this.#options.isClosing());
  }

  /** Sends the error response for a thrown value, unless the client has disconnected. */
  async fail(thrown: unknown): Promise<void> {
    if (thrown instanceof ClientGoneError || this.#state !== 'open') {
      if (!(thrown instanceof ClientGoneError) && this.#state !== 'gone')
        problemOf(thrown, this.#options.log);
      return;
    }
    const { problem, headers } = problemOf(thrown, this.#options.log);
    const refusal = this.protocol.refuse(problem, this.path);
    return this.answer({
      status: refusal.status,
      body: refusal.body,
      headers: { ...headers, ...refusal.headers },
    });
  }

  /** The server calls this once the response has been written in full. */
  finished(): void {
    if (this.#state === 'gone') return;
    this.#state = 'finished';
    this.#undelivered = undefined;
  }

  /** Called by the server when the socket closed; does nothing after `finished`. */
  gone(): void {
    if (this.#state === 'finished' || this.#state === 'gone') return;
    this.#state = 'gone';
    const undelivered = this.#undelivered;
    this.#undelivered = undefined;
    this.#giveBack(undelivered);
  }

  /** The connection is not used again, because a shutdown may be what ends the stream. */
  async #stream({ status, headers }: Answer, write: NonNullable<Answer['stream']>): Promise<void> {
    this.#state = 'answering';
    this.response.writeHead(status, [
      ...headersOf(headers, this.commonHeaders, null, ''),
      'connection',
      'close',
    ]);
    await write(this.response).finally(() => this.response.end());
  }

  #giveBack(undelivered: Answer['undelivered']): void {
    undelivered?.().catch((error: unknown) => {
      this.#options.log.error('http.undelivered-failed', { route: this.route, error });
    });
  }

  #write({ status, headers, body }: Answer, content: string | Uint8Array, isLast: boolean): void {
    if (this.#state === 'gone') return;
    this.#connection.lastAnswerBytes = Buffer.byteLength(content);
    const length = String(this.#connection.lastAnswerBytes);
    const { keepAlive, prefix } = this.#options;
    const own =
      prefix !== undefined && headers?.['location']?.startsWith('/sutra/') === true
        ? { ...headers, location: prefix + headers['location'] }
        : headers;
    const all = headersOf(own, this.commonHeaders, contentTypeOf(body), length);
    if (isLast) all.push('connection', 'close');
    else if (this.response.shouldKeepAlive && keepAlive !== null) all.push('keep-alive', keepAlive);
    try {
      this.response.writeHead(status, all);
      this.response.end(content);
    } catch (error) {
      // Node refused to write a header. Nothing was sent, but the response is unusable, so the socket is closed.
      this.#options.log.error('http.answer-unwritable', { route: this.route, status, error });
      this.request.socket.destroy();
    }
  }
}

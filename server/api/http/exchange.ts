/**
 * One request and its answer, for hot routes, channels and Express alike.
 *
 * States: open → answering → finished, or → gone when the socket closes first.
 *
 * E1 Exactly one answer is written, or none when the client is gone.
 * E2 `disconnected` aborts when the socket closes, also for a pipelined request whose answer waits behind another. It is
 *    the connection's: whoever listens to it stops doing so when it has answered.
 * E3 An answer's `undelivered` is called once if that answer was not handed over whole, else never.
 */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { toPlainJson } from '../../../definitions/values/plain-json.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { encodeProblem, problemOf, PROBLEM_CONTENT_TYPE, type ProblemAnswer } from '../errors/problem.ts';
import type { Connection } from './connection.ts';
import { ClientGoneError, discardBody, readBody } from './read-body.ts';

export type AnswerBody =
  | { readonly kind: 'json'; readonly value: unknown }
  | { readonly kind: 'bytes'; readonly contentType: string; readonly bytes: Uint8Array }
  /** Neither a body nor a word about one. */
  | { readonly kind: 'none' };

export interface Answer {
  readonly status: number;
  readonly body: AnswerBody;
  readonly headers?: Readonly<Record<string, string>>;
  readonly undelivered?: (() => Promise<void>) | undefined;
}

export function jsonAnswer(
  status: number,
  value: unknown,
  headers: Readonly<Record<string, string>> = {},
): Answer {
  return { status, body: { kind: 'json', value }, headers };
}

/** Nothing here may be cached or sniffed: every answer is the state of a moment, for a program. */
const COMMON_HEADERS: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
};
const COMMON_NAMES = Object.keys(COMMON_HEADERS);

/** A flat list, which Node does not take apart. An answer's own headers come before the common ones. */
function headersOf(own: Answer['headers'], contentType: string | null, length: string): string[] {
  const headers = contentType === null ? [] : ['content-type', contentType, 'content-length', length];
  for (const name in own) headers.push(name, own[name] ?? '');
  for (const name of COMMON_NAMES) {
    if (own?.[name] === undefined) headers.push(name, COMMON_HEADERS[name] ?? '');
  }
  return headers;
}

/** Node writes a text in one piece with the head. */
function contentOf(body: AnswerBody): string | Uint8Array {
  switch (body.kind) {
    case 'json':
      return toPlainJson(body.value);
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
  /** The `Keep-Alive` header of an answer whose connection stays open. */
  readonly keepAlive: string;
}

export class Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly path: string;
  readonly query: string;
  /** The route's template, for metrics. */
  route = 'unknown';
  /** By the monotonic clock. */
  readonly startedAt = performance.now();
  readonly #link: Connection;
  readonly #options: ExchangeOptions;
  #state: 'open' | 'answering' | 'finished' | 'gone' = 'open';
  #undelivered: Answer['undelivered'];

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    target: { readonly path: string; readonly query: string },
    link: Connection,
    options: ExchangeOptions,
  ) {
    this.request = request;
    this.response = response;
    this.path = target.path;
    this.query = target.query;
    this.#link = link;
    this.#options = options;
  }

  get disconnected(): AbortSignal {
    return this.#link.closed;
  }

  get headers(): IncomingHttpHeaders {
    return this.request.headers;
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  readBody(maxBytes: number): Promise<Buffer> {
    return readBody(this.request, this.response, maxBytes);
  }

  async answer(answer: Answer): Promise<void> {
    if (this.#state !== 'open') {
      this.#giveBack(answer.undelivered);
      return;
    }
    const { body } = answer;
    // Before the state changes: a value that JSON cannot hold must still be answered, as our own fault.
    const content = contentOf(body);
    this.#state = 'answering';
    this.#undelivered = answer.undelivered;
    const canGoOn = this.request.complete || (await discardBody(this.request));
    this.#write(answer, content, !canGoOn || this.#options.isClosing());
  }

  /** Answers what was thrown, unless the client is gone. */
  async fail(thrown: unknown): Promise<void> {
    if (thrown instanceof ClientGoneError || this.#state !== 'open') {
      if (!(thrown instanceof ClientGoneError) && this.#state !== 'gone')
        problemOf(thrown, this.#options.log);
      return;
    }
    return this.answerProblem(problemOf(thrown, this.#options.log));
  }

  answerProblem({ problem, headers }: ProblemAnswer): Promise<void> {
    const bytes = encodeProblem(problem);
    return this.answer({
      status: problem.status,
      headers,
      body: { kind: 'bytes', contentType: PROBLEM_CONTENT_TYPE, bytes },
    });
  }

  /** Called by the server when the answer was handed over. */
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

  #giveBack(undelivered: Answer['undelivered']): void {
    undelivered?.().catch((error: unknown) => {
      this.#options.log.error('http.undelivered-failed', { route: this.route, error });
    });
  }

  #write({ status, headers, body }: Answer, content: string | Uint8Array, isLast: boolean): void {
    if (this.#state === 'gone') return;
    const length = String(Buffer.byteLength(content));
    const all = headersOf(headers, contentTypeOf(body), length);
    if (isLast) all.push('connection', 'close');
    else if (this.response.shouldKeepAlive) all.push('keep-alive', this.#options.keepAlive);
    try {
      this.response.writeHead(status, all);
      this.response.end(content);
    } catch (error) {
      // A header that Node refuses to write. Nothing is on the wire, and nothing of it can be trusted.
      this.#options.log.error('http.answer-unwritable', { route: this.route, status, error });
      this.request.socket.destroy();
    }
  }
}

/**
 * The commands call a running engine through this HTTP client.
 *
 * C1 Every request has the key, because the audit log would record a try without it as a refusal. No message has a credential.
 * C2 A call returns a JSON object, throws a `Refusal` with the engine's code and detail, or throws because no engine answered.
 * C3 A request is repeated only if the engine has certainly not carried it out, as when it had no capacity or refused the key.
 * C4 No redirect is followed, because it would carry the command and the key to an address that the user did not name.
 * C5 If the engine does not know something that the command itself has sent, the error says to upgrade the engine. No other way is tried.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { EngineError } from '../../base/engine-error.ts';
import { parseRetryAfter } from '../../base/http/retry-after.ts';
import { isObject } from '../../base/plain-data.ts';
import { parseExactJson, parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import type { StreamEvent } from '../../worker/client/event-types.ts';
import { followEvents, type EventOrigin } from '../../worker/client/follow.ts';
import { Authorizer, type ClientCredentials } from '../../worker/http/auth.ts';
import { isUnknownToEngine } from '../../worker/http/older-engine.ts';
import { proxyHint } from '../../worker/http/proxy-hint.ts';
import type { CliCode } from '../codes.ts';
import { rowOf, stringField, type Row } from './row.ts';

export type Query = Readonly<Record<string, string | undefined>>;

export interface EngineClientOptions {
  /** The URL's path is a prefix of every route, because the engine may be behind a proxy. */
  readonly url: URL;
  /** The key is undefined if the engine is expected to need none. */
  readonly key: string | ClientCredentials | undefined;
  /** The admin key is sent if the engine has no principals and refuses `key`, which then belongs to another program. */
  readonly adminKey?: string | undefined;
  /** These headers are sent with every call. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly fetch: typeof fetch;
  /** The client calls this function to wait before it repeats a request. */
  readonly sleep?: (ms: number) => Promise<void>;
}

interface Request {
  readonly method: string;
  readonly path: string;
  readonly body?: Row | undefined;
  /** The user wrote the names of the body's fields. */
  readonly isBodyFromUser?: true;
  readonly timeoutMs?: number | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** A request with a signal has no timeout. */
  readonly signal?: AbortSignal;
}

/** The client throws this error when the engine responds with an error status. */
export class Refusal extends EngineError {
  readonly status: number;

  constructor(status: number, code: string, detail: string, attributes: Row = {}) {
    super(code, detail, { attributes });
    this.status = status;
  }

  /** This is true if every similar request would be refused too, because the key is wrong or the routes are disabled. */
  get affectsAllRequests(): boolean {
    return this.status === 401 || this.status === 403 || this.code === 'SUTRA.ADMIN.DISABLED';
  }
}

/** Returns the status of the response that caused the error, whether the engine or a proxy has answered. */
export function statusOf(error: EngineError): number | null {
  const status = error instanceof Refusal ? error.status : error.attributes['status'];
  return typeof status === 'number' ? status : null;
}

/** The timeout is longer than any route takes, unless the route waits on purpose. The value is a guess. */
const TIMEOUT_MS = 60_000;
/** A request is sent at most this many times while the engine is at capacity. Its queue usually drains within a second. */
const MAX_SENDS = 6;
const MAX_WAIT_MS = 10_000;
/** An answer wraps values, which may be 200 levels deep themselves. */
const ANSWER_LIMITS = { maxDepth: 400, numbers: 'all' } as const;
const UPGRADE_ADVICE = 'If the address is right, the engine is older than this command: upgrade the engine';

export class EngineClient {
  readonly #url: URL;
  readonly #adminKey: string | undefined;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #fetch: typeof fetch;
  readonly #sleep: (ms: number) => Promise<void>;
  #key: string | Authorizer | undefined;
  #prefix: string;
  #nowMs = Date.now();

  constructor({ url, key, adminKey, headers = {}, fetch, sleep = pause }: EngineClientOptions) {
    this.#url = url;
    this.#prefix = url.pathname.replace(/\/$/, '');
    this.#adminKey = adminKey;
    this.#key = typeof key === 'object' ? new Authorizer(key, fetch) : key;
    this.#headers = headers;
    this.#fetch = fetch;
    this.#sleep = sleep;
  }

  /** Returns the engine's time at its last response, so that ages do not depend on this machine's clock. */
  get nowMs(): number {
    return this.#nowMs;
  }

  get(path: string, query: Query = {}): Promise<Row> {
    const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined);
    return this.#request({
      method: 'GET',
      path: given.length === 0 ? path : `${path}?${new URLSearchParams(given).toString()}`,
    });
  }

  post(path: string, body?: Row, timeoutMs?: number): Promise<Row> {
    return this.#request({ method: 'POST', path, body, timeoutMs });
  }

  /** Posts a body from a user's file. An unknown field is then a mistake in that file, and no sign of an older engine. */
  postFromUser(path: string, body: Row): Promise<Row> {
    return this.#request({ method: 'POST', path, body, isBodyFromUser: true });
  }

  put(path: string, body: Row): Promise<Row> {
    return this.#request({ method: 'PUT', path, body });
  }

  patch(path: string, body: Row): Promise<Row> {
    return this.#request({ method: 'PATCH', path, body });
  }

  delete(path: string): Promise<Row> {
    return this.#request({ method: 'DELETE', path });
  }

  /** Yields the events at the path up to their end, and connects again if it must. Call it after another request has succeeded. */
  follow(path: string): AsyncIterable<StreamEvent> {
    const origin: EventOrigin = {
      open: async (headers, signal) =>
        this.#send({ method: 'GET', path, headers, signal }, await this.#credential()),
      refusalOf: async (response) => this.#refusal(response.status, await this.#read(response)),
      parse: (text) => {
        const parsed = parseExactJsonText(text, ANSWER_LIMITS);
        if (parsed.ok) return parsed.value;
        throw this.#noEngine(200, 'with an event that is not JSON');
      },
      retryForMs: MAX_WAIT_MS,
      mayRenew: false,
    };
    return followEvents(origin, {});
  }

  async #request(request: Request): Promise<Row> {
    for (let sends = 1; ; sends += 1) {
      const response = await this.#send(request, await this.#credential());
      if (await this.#isPrefixUnknown(response, request)) {
        this.#prefix = '';
        return this.#request(request);
      }
      const answer = await this.#read(response);
      if (response.ok) return answer;
      if (this.#switchToAdminKey(answer['code'])) return this.#request(request);
      if (response.status !== 429 || sends === MAX_SENDS)
        throw this.#refusal(response.status, answer, request.isBodyFromUser);
      await this.#sleep(
        Math.min(parseRetryAfter(response.headers.get('retry-after'), this.#nowMs) ?? 1000, MAX_WAIT_MS),
      );
    }
  }

  /** Detects a URL such as `…/engine-rest`, whose path is not a proxy's prefix: the engine got it, and has no such route. */
  async #isPrefixUnknown(response: Response, request: Request): Promise<boolean> {
    if (response.status !== 404 || this.#prefix === '') return false;
    const text = await response
      .clone()
      .text()
      .catch(() => '');
    // This matches only the engine's own 404 messages. A proxy's 404 must not send the command elsewhere.
    const path = /(?:there is no (?:route \\")?|is not served below )(\/[^\s"]*)/i.exec(text)?.[1];
    // If the engine names the request's own path, which may begin like the prefix, then the prefix is right and the route is unknown (C5).
    return (
      path !== undefined &&
      path.replace(/\\$/, '') !== request.path &&
      `${path}/`.startsWith(`${this.#prefix}/`)
    );
  }

  /** Returns true if the refusal shows which credential the engine wants, so that the request is worth sending again. */
  #switchToAdminKey(code: unknown): boolean {
    if (code !== 'SUTRA.ADMIN.KEY_INVALID' || (this.#adminKey ?? this.#key) === this.#key) return false;
    this.#key = this.#adminKey;
    return true;
  }

  /** @throws EngineError SUTRA.CLI.TOKEN_UNAVAILABLE */
  async #credential(): Promise<string | undefined> {
    if (typeof this.#key !== 'object') return this.#key;
    try {
      return (await this.#key.header()).slice('Bearer '.length);
    } catch (cause) {
      const code: CliCode = 'SUTRA.CLI.TOKEN_UNAVAILABLE';
      throw new EngineError(code, cause instanceof Error ? cause.message : 'no access token', { cause });
    }
  }

  async #send(
    { method, path, body, timeoutMs = TIMEOUT_MS, headers: own, signal }: Request,
    key: string | undefined,
  ): Promise<Response> {
    const headers: Record<string, string> = { ...this.#headers, ...own };
    if (body !== undefined) headers['content-type'] = 'application/json';
    if (key !== undefined) {
      // A proxy in front may need `Authorization` for itself.
      if ('authorization' in headers) headers['x-api-key'] ??= key;
      else headers['authorization'] = `Bearer ${key}`;
    }
    try {
      const response = await this.#fetch(`${this.#url.origin}${this.#prefix}${path}`, {
        method,
        signal: signal ?? AbortSignal.timeout(timeoutMs),
        headers,
        ...(body === undefined ? {} : { body: toPlainJson(body) }),
      });
      const date = Date.parse(response.headers.get('date') ?? '');
      this.#nowMs = Number.isNaN(date) ? Date.now() : date;
      return response;
    } catch (cause) {
      throw this.#unreachable(cause);
    }
  }

  async #read(response: Response): Promise<Row> {
    let bytes: ArrayBuffer;
    try {
      bytes = await response.arrayBuffer();
    } catch (cause) {
      throw this.#unreachable(cause);
    }
    const parsed = parseExactJson(new Uint8Array(bytes), ANSWER_LIMITS);
    if (parsed.ok && isObject(parsed.value)) return parsed.value;
    throw this.#noEngine(response.status, 'without a JSON object');
  }

  #refusal(status: number, answer: Row, isBodyFromUser = false): EngineError {
    const code = stringField(answer, 'code');
    if (code === null) return this.#noEngine(status, 'without a code');
    const hasNone = this.#key === undefined && Object.keys(this.#headers).length === 0;
    if (hasNone && code === 'SUTRA.AUTH.UNAUTHENTICATED')
      return new Refusal(
        status,
        code,
        'the engine requires a credential: set ENGINE_API_KEY, or use --token-url',
      );
    const detail = stringField(answer, 'detail') ?? `status ${String(status)}`;
    const isUsersMistake = isBodyFromUser && code === 'SUTRA.HTTP.FIELD_UNKNOWN';
    const isOlder = !isUsersMistake && isUnknownToEngine({ code, detail });
    const message = isOlder ? `${detail.replace(/\.$/, '')}. ${UPGRADE_ADVICE}` : detail;
    return new Refusal(status, code, message, rowOf(answer, 'attributes') ?? {});
  }

  #noEngine(status: number, what: string): EngineError {
    const code: CliCode = 'SUTRA.CLI.ANSWER_UNEXPECTED';
    const message = `${this.#url.origin} answered ${String(status)} ${what}${proxyHint(status)}`;
    return new EngineError(code, message, { attributes: { status } });
  }

  #unreachable(cause: unknown): EngineError {
    const code: CliCode = 'SUTRA.CLI.ENGINE_UNREACHABLE';
    return new EngineError(code, `no engine answers at ${this.#url.origin}: ${reasonOf(cause)}`, { cause });
  }
}

/** Returns the error for an answer that lacks what the command needs. */
export function olderEngine(problem: string): EngineError {
  const code: CliCode = 'SUTRA.CLI.ANSWER_UNEXPECTED';
  return new EngineError(code, `${problem}. ${UPGRADE_ADVICE}`);
}

function reasonOf(cause: unknown): string {
  if (!(cause instanceof Error)) return 'no connection';
  if (cause.name === 'TimeoutError') return 'no answer in time';
  return 'code' in cause ? String(cause.code) : 'no connection';
}

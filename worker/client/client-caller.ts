/** The calls of a `Client`. Each is safe to repeat, and is repeated until the engine has answered it or its time is over. */
import { Backoff, retryAfterMs } from '../backoff.ts';
import { CallError } from '../errors.ts';
import { Authorizer } from '../http/auth.ts';
import { HttpCaller, type HttpAnswer, type HttpCall, type NoAnswer } from '../http/http-call.ts';
import { isUnknownToEngine, withUpgradeAdvice } from '../http/older-engine.ts';
import { proxyHint } from '../http/proxy-hint.ts';
import { readClientOptions, type ClientSettings } from '../options/client-options.ts';
import { isObject } from '../task.ts';
import { monotonicNow, sleep } from '../timing.ts';
import type { EventOrigin } from './follow.ts';
import { KeyOrder } from './key-order.ts';
import { newKey, SUBMISSION_HEADER } from './new-key.ts';
import { isBatchUnknown, PASSING_STATUSES, SendBatches } from './send-batches.ts';

export interface ClientCall {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  /** Parameters that are undefined are left out. */
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** This takes the place of `body` if that is JSON already. */
  readonly text?: string;
  readonly signal?: AbortSignal | undefined;
  /** The call sends a message to a channel, or adds a job with a run of its own. */
  readonly mayJoinBatch?: true;
  /** The call is an item of a list, and joins these batches even without `batchSends`. */
  readonly list?: SendBatches | undefined;
  /** The application has chosen the path, so an engine that does not know it need not be an older one. */
  readonly isPathGiven?: true;
  /** Another call may have the same key, so only the engine can tell a duplicate from this call's own repeat. */
  readonly mayShareKey?: boolean;
  /** The client has made up the key in the headers. */
  readonly hasGeneratedKey?: boolean;
  /** The call waits for a reply until this monotonic time, which limits its hold and takes the place of `retryFor`. */
  readonly waitsUntil?: number;
}

/** An instance's variables can be this large on an engine with a large heap. */
const MAX_ANSWER_BYTES = 256 * 1024 * 1024;
const MAX_WAIT_MS = 5_000;
/** A hold takes this share of `callTimeout`, as with the defaults of both. */
const HOLD_SHARE = 0.75;
/** The answer to the last hold may come this long after the wait's end. The time is a guess. */
const LAST_ANSWER_MS = 2_000;

export class ClientCaller {
  readonly keyOrder = new KeyOrder();
  readonly #settings: ClientSettings;
  readonly #http: HttpCaller;
  readonly #batches: SendBatches | null;

  /** @throws WorkerOptionsError */
  constructor(options: unknown) {
    const settings = readClientOptions(options);
    const { baseUrl, auth, fetch, send, headers, adviceFor } = settings;
    this.#settings = settings;
    this.#http = new HttpCaller({
      baseUrl,
      fetch,
      send,
      headers,
      adviceFor,
      authorizer: auth === null ? null : new Authorizer(auth, fetch),
    });
    this.#batches = settings.batchesSends ? new SendBatches(this.#http, baseUrl, 'client') : null;
  }

  newList(): SendBatches {
    return new SendBatches(this.#http, this.#settings.baseUrl, 'list');
  }

  get place(): ClientSettings['place'] {
    return this.#settings.place;
  }

  /** Returns the answer's JSON object. @throws CallError */
  async json<Answer>(call: ClientCall): Promise<Answer> {
    const answer = await this.call(call);
    const value = this.parse(answer.text);
    if (isObject(value)) return value as Answer;
    throw new CallError(`${answer.status} without what an engine's answer has`, null, answer.status);
  }

  /** Returns an answer with a status of 2xx. @throws CallError, or the signal's reason */
  async call(call: ClientCall): Promise<HttpAnswer> {
    const { method, path, query, body, text, signal, waitsUntil } = call;
    const { baseUrl, callTimeoutMs, retryForMs, isRetryForAsked, stringify, auth } = this.#settings;
    const url = `${baseUrl}${path}${query === undefined ? '' : searchOf(query)}`;
    const request = {
      method,
      url,
      headers: headersOf(call),
      body: text ?? (body === undefined ? null : stringify(body)),
      timeoutMs: callTimeoutMs,
      stallMs: this.#settings.callStallMs,
      maxAnswerBytes: MAX_ANSWER_BYTES,
      ...(signal === undefined ? {} : { signal }),
    };
    const batches = call.mayJoinBatch === true ? (call.list ?? this.#batches) : null;
    const backoff = new Backoff({ maxMs: MAX_WAIT_MS, now: monotonicNow, random: Math.random });
    let until = isRetryForAsked ? monotonicNow() + retryForMs : null;
    for (let isFirst = true; ; isFirst = false) {
      const answer = await (batches?.send(path, request) ?? this.#http.call(heldUntil(request, waitsUntil)));
      signal?.throwIfAborted();
      if (answer.kind === 'answer' && answer.status >= 200 && answer.status < 300) return answer;
      const mayRenew = isFirst && auth !== null && typeof auth !== 'string';
      const waitMs = backoff.next(
        answer.kind === 'answer'
          ? retryAfterMs(answer.headers.get('retry-after'), answer.headers.get('date'))
          : null,
      );
      const mayPass =
        answer.kind === 'none' ||
        PASSING_STATUSES.includes(answer.status) ||
        (answer.status === 401 && mayRenew);
      // The default counts from the first failure, because a timeout alone takes longer.
      until ??= monotonicNow() + retryForMs;
      // A wait uses all of its time, so its last try comes at its end.
      const leftMs = (waitsUntil ?? until - waitMs) - monotonicNow();
      if (!mayPass || leftMs <= 0) throw this.#errorOf(answer, call.isPathGiven);
      const pauseMs = waitsUntil === undefined ? waitMs : Math.min(waitMs, leftMs);
      await sleep(pauseMs, signal ?? new AbortController().signal);
    }
  }

  /** Returns what `followEvents` needs to read the stream at the path. */
  eventsAt(path: string): EventOrigin {
    const { baseUrl, retryForMs, isRetryForAsked, auth, parseJson } = this.#settings;
    return {
      open: (headers, signal) => this.#http.open(`${baseUrl}${path}`, headers, signal),
      refusalOf: async (response) =>
        this.#errorOf({ kind: 'answer', status: response.status, text: await response.text() }),
      parse: parseJson,
      retryForMs,
      isRetryForAsked,
      mayRenew: auth !== null && typeof auth !== 'string',
    };
  }

  /** @throws if the value cannot be sent */
  stringify(value: unknown): string {
    return this.#settings.stringify(value);
  }

  /** Returns undefined if the text is not JSON. */
  parse(text: string): unknown {
    try {
      return this.#settings.parseJson(text);
    } catch {
      return undefined;
    }
  }

  #errorOf(answer: Pick<HttpAnswer, 'kind' | 'status' | 'text'> | NoAnswer, isPathGiven = false): CallError {
    if (answer.kind === 'none')
      return new CallError(`the engine did not answer: ${answer.message}`, null, null);
    const parsed = this.parse(answer.text);
    const problem = isObject(parsed) ? parsed : {};
    const { code, detail } = problem;
    if (typeof code !== 'string')
      return new CallError(
        `${answer.status}, not from an engine${proxyHint(answer.status)}`,
        null,
        answer.status,
      );
    const attributes = isObject(problem['attributes']) ? problem['attributes'] : {};
    const message = typeof detail === 'string' ? `${code}: ${detail}` : code;
    // The application writes the fields inside an option such as `retry`, and may have misspelt one.
    const isFieldGiven = String(attributes['field']).includes('.');
    const isOlder = isBatchUnknown(problem) || (isUnknownToEngine(problem) && !isPathGiven && !isFieldGiven);
    return new CallError(isOlder ? withUpgradeAdvice(message) : message, code, answer.status, attributes);
  }
}

/** Asks the engine to answer before the wait ends, and before the request would time out. */
function heldUntil(request: HttpCall, waitsUntil: number | undefined): HttpCall {
  if (waitsUntil === undefined) return request;
  const holdMs = Math.min(Math.max(waitsUntil - monotonicNow(), 0), request.timeoutMs * HOLD_SHARE);
  const headers = { ...request.headers, 'sutra-max-hold': `PT${Math.ceil(holdMs) / 1_000}S` };
  return { ...request, headers, until: () => waitsUntil + LAST_ANSWER_MS };
}

function headersOf({
  headers = {},
  mayShareKey,
  hasGeneratedKey,
}: ClientCall): Readonly<Record<string, string>> {
  if (mayShareKey !== true) return headers;
  // The engine need not store an id that is also the key.
  const key = hasGeneratedKey === true ? headers['idempotency-key'] : undefined;
  return { ...headers, [SUBMISSION_HEADER]: key ?? newKey() };
}

function searchOf(query: NonNullable<ClientCall['query']>): string {
  const search = new URLSearchParams(
    Object.entries(query).flatMap(([name, value]): [string, string][] =>
      value === undefined ? [] : [[name, String(value)]],
    ),
  );
  return search.size === 0 ? '' : `?${search.toString()}`;
}

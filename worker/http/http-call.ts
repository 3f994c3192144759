/**
 * Makes one HTTP call, and returns either a complete answer or the reason why there is none. It never throws.
 *
 * The call ends within its timeout, even if the connection stays silent, the body never ends, the credentials never come, or a
 * `fetch` ignores its signal. An abandoned request is aborted with its body, so no socket is left open. An answer that is longer
 * than `maxAnswerBytes` counts as no answer.
 */
import { CallError, messageOf, isError } from '../errors.ts';
import { monotonicNow, startTimer } from '../timing.ts';
import type { Cancellation, SendRequest } from './node-http.ts';

export type HeaderSource =
  | Readonly<Record<string, string>>
  | (() => Record<string, string> | Promise<Record<string, string>>);

export interface HttpCallerOptions {
  readonly fetch: typeof fetch;
  /** If this is set, it is used instead of `fetch`. */
  readonly send?: SendRequest | null;
  /** Every call gets these headers. A function is called for each. */
  readonly headers: HeaderSource;
  readonly authorizer?: HeaderAuthorizer | null;
  /** Returns advice for the message of a call that got no answer. */
  readonly adviceFor?: (url: string) => string;
}

interface HeaderAuthorizer {
  header(): Promise<string>;
  refused(header: string): void;
}

export interface HttpCall {
  readonly url: string;
  /** Default: POST. */
  readonly method?: string;
  /** The names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The body is JSON, unless `headers` names another content type. */
  readonly body: string | null;
  readonly timeoutMs: number;
  readonly maxAnswerBytes: number;
  readonly signal?: AbortSignal;
  /** A stream makes the same call with a frame that has this head. Without it, the call needs HTTP. */
  readonly frame?:
    | { readonly type: 'fetch' }
    | { readonly type: 'call'; readonly call: string; readonly taskId: string }
    | undefined;
  /** This is called when the answer's headers have arrived. */
  readonly onHeaders?: () => void;
  /** This is set for a fetch that a stream may keep open after its first tasks. HTTP ignores it. */
  readonly standing?: Standing<HttpAnswer> | undefined;
}

export interface Standing<Answer> {
  /** Returns the number of tasks that the fetch may get in all, including those that it already has. */
  total(): number;
  /** Receives tasks while the fetch stays open. It returns false to end the fetch. */
  onTasks(answer: Answer): boolean;
}

export interface HttpAnswer {
  readonly kind: 'answer';
  readonly status: number;
  readonly headers: Pick<Headers, 'get' | 'has'>;
  readonly text: string;
  /** Puts into the parsed text the values that a stream has left out. */
  readonly fillIn?: ((parsed: unknown) => void) | undefined;
  /** The call was made at this time, in monotonic milliseconds. */
  readonly sentAt: number;
  /** The answer began at this time. */
  readonly headersAt: number;
}

export interface NoAnswer {
  readonly kind: 'none';
  /** The caller has aborted the call. */
  readonly isAborted: boolean;
  readonly message: string;
}

export class HttpCaller {
  readonly #options: HttpCallerOptions;
  readonly #send: SendRequest;

  constructor(options: HttpCallerOptions) {
    this.#options = options;
    this.#send = options.send ?? sendBy(options.fetch);
  }

  async call(request: HttpCall): Promise<HttpAnswer | NoAnswer> {
    const { timeoutMs, signal } = request;
    const cancellation: Cancellation = { isCancelled: false };
    let cancelTimer = (): void => {};
    let onAbort = (): void => {};
    const ended = new Promise<NoAnswer>((resolve) => {
      const end = (isAborted: boolean, message: string): void => {
        resolve({ kind: 'none', isAborted, message });
        cancellation.isCancelled = true;
        cancellation.cancel?.(new Error(message));
      };
      cancelTimer = startTimer(timeoutMs, () => end(false, `no complete answer within ${timeoutMs} ms`));
      onAbort = () => end(true, 'the call was given up');
    });
    signal?.addEventListener('abort', onAbort);
    if (signal?.aborted === true) onAbort();
    try {
      const answer = await Promise.race([ended, this.#exchange(request, cancellation)]);
      if (answer.kind === 'answer' || answer.isAborted) return answer;
      return { ...answer, message: this.#withAdvice(answer.message, request.url) };
    } finally {
      cancelTimer();
      signal?.removeEventListener('abort', onAbort);
    }
  }

  /** Makes a GET whose body the caller reads for as long as it likes. Unlike `call`, it rejects if nothing answers. */
  async open(url: string, given: Readonly<Record<string, string>>, signal: AbortSignal): Promise<Response> {
    const { fetch: send, headers: source, authorizer = null } = this.#options;
    try {
      const own = typeof source === 'function' ? await source() : source;
      const auth = authorizer === null ? null : { authorization: await authorizer.header() };
      const response = await send(url, {
        headers: { ...own, ...auth, ...given },
        redirect: 'manual',
        signal,
      });
      if (auth !== null && response.status === 401) authorizer?.refused(auth.authorization);
      return response;
    } catch (error) {
      throw new CallError(`the engine did not answer: ${this.#withAdvice(reasonOf(error), url)}`, null, null);
    }
  }

  #withAdvice(message: string, url: string): string {
    return message + (this.#options.adviceFor?.(url) ?? '');
  }

  async #exchange(request: HttpCall, cancellation: Cancellation): Promise<HttpAnswer | NoAnswer> {
    try {
      const { headers: source, authorizer = null } = this.#options;
      const own = typeof source === 'function' ? await source() : source;
      const auth = authorizer === null ? null : { authorization: await authorizer.header() };
      if (cancellation.isCancelled)
        return { kind: 'none', isAborted: true, message: 'the call was given up' };
      const sentAt = monotonicNow();
      const { url, method = 'POST', body } = request;
      const headers = {
        'content-type': 'application/json',
        accept: 'application/json',
        ...own,
        ...auth,
        ...request.headers,
      };
      const response = await this.#send(url, { method, headers, body }, cancellation);
      const headersAt = monotonicNow();
      if (auth !== null && response.status === 401) authorizer?.refused(auth.authorization);
      request.onHeaders?.();
      const text = await response.readText(request.maxAnswerBytes);
      return { kind: 'answer', status: response.status, headers: response.headers, text, sentAt, headersAt };
    } catch (error) {
      return { kind: 'none', isAborted: false, message: reasonOf(error) };
    }
  }
}

function sendBy(send: typeof fetch): SendRequest {
  return async (url, request, cancellation) => {
    const controller = new AbortController();
    const { signal } = controller;
    cancellation.cancel = (reason) => controller.abort(reason);
    // An engine redirects nothing; a login page would look like an answer.
    const response = await send(url, { redirect: 'manual', signal, ...request });
    const { status, headers } = response;
    return { status, headers, readText: (maxBytes) => readText(response, maxBytes, signal) };
  };
}

/** A failed `fetch` says why in its cause only. */
function reasonOf(error: unknown): string {
  try {
    const { cause } = isError(error) ? error : {};
    return isError(cause) ? `${messageOf(error)}: ${messageOf(cause)}` : messageOf(error);
  } catch {
    return messageOf(error);
  }
}

async function readText(response: Response, maxBytes: number, signal: AbortSignal): Promise<string> {
  if (response.body === null) return '';
  const reader = (response.body as ReadableStream<Uint8Array>).getReader();
  const giveUp = (): void => void reader.cancel().catch(() => undefined);
  // A body may belong to a `Response` that knows nothing of the signal.
  signal.addEventListener('abort', giveUp);
  if (signal.aborted) giveUp();
  try {
    const decoder = new TextDecoder();
    let text = '';
    let sizeBytes = 0;
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return text + decoder.decode();
      sizeBytes += value.byteLength;
      if (sizeBytes > maxBytes) {
        giveUp();
        throw new Error(`the answer is longer than ${maxBytes} bytes`);
      }
      text += decoder.decode(value, { stream: true });
    }
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}

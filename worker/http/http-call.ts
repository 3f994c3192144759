/**
 * Makes one HTTP call, and returns either a complete answer or the reason why there is none. It never throws.
 *
 * The call ends within its limits, even if the connection stays silent, the body never ends, the credentials never come, or a
 * `fetch` ignores its signal. An abandoned request is aborted with its body, so no socket is left open. An answer that is longer
 * than `maxAnswerBytes` counts as no answer.
 */
import { CallError, messageOf, isError } from '../errors.ts';
import type { StopSignal } from '../stop-signal.ts';
import { objectOf } from '../task.ts';
import { monotonicNow } from '../timing.ts';
import { CallTimer, LARGE_BODY_BYTES, type CallLimits } from './call-timer.ts';
import type { Cancellation, SendRequest } from './node-http.ts';
import { watchUpload } from './upload.ts';

export type HeaderSource =
  | Readonly<Record<string, string>>
  | (() => Record<string, string> | Promise<Record<string, string>>);

export interface HttpCallerOptions {
  /** The engine at this URL is asked whether a large request still arrives. */
  readonly baseUrl?: string;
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

export interface HttpCall extends CallLimits {
  readonly url: string;
  /** Default: POST. */
  readonly method?: string;
  /** The names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The body is JSON, unless `headers` names another content type. */
  readonly body: string | null;
  readonly maxAnswerBytes: number;
  readonly signal?: StopSignal;
  /** A stream makes the same call with a frame that has this head. Without it, the call needs HTTP. */
  readonly frame?:
    | { readonly type: 'fetch' }
    | { readonly type: 'call'; readonly call: string; readonly taskId: string }
    | undefined;
  /** This is called when the answer's headers have arrived. */
  readonly onHeaders?: () => void;
  /** This gets each piece of an answer over HTTP. */
  readonly onChunk?: (chunk: Uint8Array) => void;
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
  /** On a stream, the parts of a large answer come before its head. The first came at this time. */
  readonly firstPartAt?: number | undefined;
}

export interface NoAnswer {
  readonly kind: 'none';
  /** The caller has aborted the call. */
  readonly isAborted: boolean;
  readonly message: string;
}

const MAX_COUNT_ANSWER_BYTES = 65_536;

export class HttpCaller {
  readonly #options: HttpCallerOptions;
  readonly #send: SendRequest;

  constructor(options: HttpCallerOptions) {
    this.#options = options;
    this.#send = options.send ?? sendBy(options.fetch);
  }

  async call(request: HttpCall): Promise<HttpAnswer | NoAnswer> {
    const { body, signal } = request;
    const cancellation: Cancellation = { isCancelled: false };
    let settle = (_: NoAnswer): void => {};
    const ended = new Promise<NoAnswer>((resolve) => (settle = resolve));
    const end = (message: string, isAborted = false): void => {
      settle({ kind: 'none', isAborted, message });
      cancellation.isCancelled = true;
      cancellation.cancel?.(new Error(message));
    };
    const onAbort = (): void => end('the call was given up', true);
    const timer = new CallTimer(request, body?.length ?? 0, (ms) =>
      end(`no complete answer within ${ms} ms`),
    );
    const upload = this.#watchUpload(request, timer, end);
    signal?.addEventListener('abort', onAbort);
    if (signal?.aborted === true) onAbort();
    try {
      const answer = await Promise.race([ended, this.#exchange(request, cancellation, timer, upload?.id)]);
      if (answer.kind === 'answer' || answer.isAborted) return answer;
      return { ...answer, message: this.#withAdvice(answer.message, request.url) };
    } finally {
      timer.stop();
      upload?.stop();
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

  /** Returns null if the body is small, or if the timeout is the user's own. */
  #watchUpload(
    { body, stallMs }: HttpCall,
    timer: CallTimer,
    onStalled: (message: string) => void,
  ): { readonly id: string; stop(): void } | null {
    const { baseUrl } = this.#options;
    if (stallMs === undefined || baseUrl === undefined || (body?.length ?? 0) <= LARGE_BODY_BYTES)
      return null;
    const id = crypto.randomUUID();
    const stopping = new AbortController();
    const ask = async (): Promise<number | null> => {
      const answer = await this.call({
        method: 'GET',
        url: `${baseUrl}/sutra/uploads/${id}`,
        body: null,
        timeoutMs: stallMs,
        maxAnswerBytes: MAX_COUNT_ANSWER_BYTES,
        signal: stopping.signal,
      });
      const bytes = answer.kind === 'answer' ? objectOf(answer.text)['receivedBytes'] : null;
      return typeof bytes === 'number' ? bytes : null;
    };
    void watchUpload({ ask, stallMs, onMoved: () => timer.moved(), onStalled }, stopping.signal);
    return { id, stop: () => stopping.abort() };
  }

  async #exchange(
    request: HttpCall,
    cancellation: Cancellation,
    timer: CallTimer,
    uploadId: string | undefined,
  ): Promise<HttpAnswer | NoAnswer> {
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
        ...(uploadId !== undefined && { 'sutra-upload': uploadId }),
      };
      const progress = uploadId === undefined ? null : { onSent: (): void => timer.moved() };
      const response = await this.#send(url, { method, headers, body, ...progress }, cancellation);
      const headersAt = monotonicNow();
      if (auth !== null && response.status === 401) authorizer?.refused(auth.authorization);
      request.onHeaders?.();
      const text = await response.readText(request.maxAnswerBytes, (chunk) => {
        timer.received(chunk.byteLength);
        request.onChunk?.(chunk);
      });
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
    return {
      status,
      headers,
      readText: (maxBytes, onChunk) => readText(response, maxBytes, onChunk, signal),
    };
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

async function readText(
  response: Response,
  maxBytes: number,
  onChunk: (chunk: Uint8Array) => void,
  signal: AbortSignal,
): Promise<string> {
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
      onChunk(value);
      text += decoder.decode(value, { stream: true });
    }
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}

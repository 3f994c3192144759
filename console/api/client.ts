/** All requests of the console to the engine go through this module. */
import { BASE } from './base.ts';
import { renew, renewIfDue, setCredential, storedBearer } from './credential.ts';
import { noteEngineTime } from './engine-time.ts';
import { parseJson } from './json.ts';

/** This error is thrown when the engine refuses a request. Its status is 0 if the engine did not answer. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string | null;
  readonly attributes: Readonly<Record<string, unknown>>;

  constructor(
    status: number,
    problem: { detail?: string; code?: string; attributes?: Record<string, unknown> },
  ) {
    super(problem.detail ?? `The engine responded with status ${status}.`);
    this.status = status;
    this.code = problem.code ?? null;
    this.attributes = problem.attributes ?? {};
  }
}

export type Query = Readonly<Record<string, string | number | boolean | null | undefined>>;

/** Builds a path, and percent-encodes each value that is put into it. */
export function path(literals: TemplateStringsArray, ...values: readonly (string | number)[]): string {
  return String.raw({ raw: literals }, ...values.map(encodeURIComponent));
}

/** Empty parameters are left out. */
export function withQuery(base: string, query: Query): string {
  const given = Object.entries(query).filter(([, value]) => (value ?? '') !== '');
  const text = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return text === '' ? base : `${base}?${text}`;
}

/** This emits `changed` after a command, `unauthenticated` when the session has ended, and `resumed` when it goes on. */
export const apiEvents = new EventTarget();

/** While the session has ended, requests fail without being sent, because the audit log would record each refusal. */
let endedBy: ApiError | null = null;

export function sessionEnd(): ApiError | null {
  return endedBy;
}

export function resumeSession(): void {
  endedBy = null;
  apiEvents.dispatchEvent(new Event('resumed'));
}

/** A 401 from these paths refuses the session's credential. Channels may have their own. */
const NEEDS_OUR_CREDENTIAL = /^\/(?:admin|sutra)\//;
const TIMEOUT_MS = 60_000;

export interface RequestOptions {
  /** The body is sent as JSON, unless it is a `Blob`. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Sends a request with the session's credential, unless it has its own. After a 401 it renews the token and tries once more. */
export async function request<Result>(
  method: string,
  url: string,
  options: RequestOptions = {},
): Promise<Result> {
  if (new Headers(options.headers).has('authorization')) return send(method, url, options);
  const attempt = (): Promise<Result | ApiError> =>
    send<Result>(method, url, options).catch((error: unknown) => {
      const isOurs =
        error instanceof ApiError &&
        error.status === 401 &&
        (NEEDS_OUR_CREDENTIAL.test(url) || error.code === 'SUTRA.AUTH.UNAUTHENTICATED');
      if (!isOurs) throw error;
      return error;
    });
  await prepareSession();
  const bearer = storedBearer();
  let answer = await attempt();
  if (!(answer instanceof ApiError)) return answer;
  const failure = storedBearer() === bearer ? await renew() : null;
  if (storedBearer() !== bearer) answer = await attempt();
  if (!(answer instanceof ApiError)) return answer;
  throw endSession(answer, failure);
}

async function prepareSession(): Promise<void> {
  if (endedBy !== null) throw endedBy;
  await renewIfDue();
}

function endSession(refusal: ApiError, renewalFailure: Error | null): ApiError {
  if (renewalFailure === null) {
    setCredential(null);
    endedBy ??= refusal;
  } else {
    const reason = renewalFailure.message.replace(/\.$/, '');
    endedBy ??= new ApiError(401, {
      detail: `${refusal.message}, and the session could not be renewed: ${reason}.`,
    });
  }
  const end = endedBy;
  apiEvents.dispatchEvent(new Event('unauthenticated'));
  return end;
}

async function send<Result>(method: string, url: string, options: RequestOptions): Promise<Result> {
  const { body } = options;
  const headers = withCredential(options.headers);
  if (body !== undefined && !headers.has('content-type')) headers.set('content-type', 'application/json');
  const content = body === undefined ? null : body instanceof Blob ? body : JSON.stringify(body);
  let response: Response;
  let text: string;
  try {
    const sentAt = performance.now();
    response = await fetch(BASE + url, {
      method,
      headers,
      body: content,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    noteEngineTime(response, performance.now() - sentAt);
    text = await response.text();
  } catch {
    const doubt = method === 'GET' ? '' : ' The action may or may not have happened.';
    throw new ApiError(0, { detail: `The engine did not answer.${doubt}` });
  }
  const isJson = response.headers.get('content-type')?.includes('json') === true && text !== '';
  const answer = isJson ? parseJson(text) : {};
  if (response.ok) return answer as Result;
  throw new ApiError(response.status, answer ?? {});
}

/** Opens a stream of events. `EventSource` cannot do that, because it sends no credential. */
export async function openStream(url: string, signal: AbortSignal): Promise<Response> {
  await prepareSession();
  return fetch(BASE + url, { headers: withCredential(), signal });
}

function withCredential(given: RequestOptions['headers'] = {}): Headers {
  const credential = storedBearer();
  const headers = new Headers(given);
  if (credential !== null && !headers.has('authorization'))
    headers.set('authorization', `Bearer ${credential}`);
  return headers;
}

export function get<Result>(url: string): Promise<Result> {
  return request('GET', url);
}

export function post<Result>(url: string, body: unknown = {}): Promise<Result> {
  return request('POST', url, { body });
}

/** Makes every view on the page read its data again. */
export function refresh(): void {
  apiEvents.dispatchEvent(new Event('changed'));
}

/** Returns a random hexadecimal string. It avoids `crypto.randomUUID`, which exists only on HTTPS and on localhost. */
export function randomText(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(32));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

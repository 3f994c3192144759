/** All requests of the console to the engine go through this module. */
import { BASE } from './base.ts';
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

/** The credential is stored under this key for this tab only. It is never in a cookie, so no other site can use it. */
const CREDENTIAL = 'sutra.credential';

export function setCredential(credential: string | null): void {
  if (credential === null) sessionStorage.removeItem(CREDENTIAL);
  else sessionStorage.setItem(CREDENTIAL, credential);
}

export function hasCredential(): boolean {
  return sessionStorage.getItem(CREDENTIAL) !== null;
}

/** This emits `changed` after a command has changed something, and `unauthenticated` when the engine refuses the credential. */
export const apiEvents = new EventTarget();

/** A 401 from these paths refuses the session's credential. Channels may have their own, and `/sutra/me` tests a new one. */
const NEEDS_OUR_CREDENTIAL = /^\/(?:admin|sutra)\/(?!me$)/;
const TIMEOUT_MS = 60_000;

export interface RequestOptions {
  /** The body is sent as JSON, unless it is a `Blob`. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export async function request<Result>(
  method: string,
  url: string,
  options: RequestOptions = {},
): Promise<Result> {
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
  if (response.status === 401 && NEEDS_OUR_CREDENTIAL.test(url))
    apiEvents.dispatchEvent(new Event('unauthenticated'));
  throw new ApiError(response.status, answer ?? {});
}

/** Opens a stream of events. `EventSource` cannot do that, because it sends no credential. */
export function openStream(url: string, signal: AbortSignal): Promise<Response> {
  return fetch(BASE + url, { headers: withCredential(), signal });
}

function withCredential(given: RequestOptions['headers'] = {}): Headers {
  const credential = sessionStorage.getItem(CREDENTIAL);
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

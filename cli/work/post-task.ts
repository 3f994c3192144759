/**
 * Posts a task to the user's endpoint, and reads the response up to a limit.
 *
 * Each task has its own connection, because the endpoint might close a kept one just as it is reused, and fail the task.
 * No redirect is followed, because the task would go to an address that the user did not name.
 */
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { CappedBytes } from './output.ts';
import { traceHeaders, type TaskInput } from './task-input.ts';

export interface PostOptions {
  readonly url: URL;
  readonly maxOutputBytes: number;
  /** Aborting this signal ends the wait for the response. */
  readonly signal: AbortSignal;
}

export interface EndpointAnswer {
  readonly status: number;
  /** The names are in lower case. A repeated header has its first value. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body is null if it was longer than the limit. */
  readonly body: Uint8Array | null;
}

/** Widely used servers accept 8 to 16 KiB of headers in all. */
export const MAX_HEADERS_BYTES = 8_192;

const agents = { 'http:': new HttpAgent(), 'https:': new HttpsAgent() };

/**
 * Returns null, and sends nothing, if the task's headers are too large.
 * @throws Error if the connection fails or the signal is aborted
 */
export async function postTask(task: TaskInput, options: PostOptions): Promise<EndpointAnswer | null> {
  const headers = taskHeaders(task);
  if (headers === null) return null;
  const { url, signal } = options;
  const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = send(url, {
      method: 'POST',
      headers,
      agent: url.protocol === 'https:' ? agents['https:'] : agents['http:'],
      signal,
    });
    request.once('response', resolve).on('error', reject);
    request.end(task.body);
  });
  return {
    status: response.statusCode ?? 0,
    headers: firstHeaders(response),
    body: await bodyOf(response, options.maxOutputBytes),
  };
}

async function bodyOf(response: IncomingMessage, maxBytes: number): Promise<Uint8Array | null> {
  const body = new CappedBytes(maxBytes);
  for await (const chunk of response as AsyncIterable<Buffer>) {
    // Leaving the loop closes the connection.
    if (!body.add(chunk)) return null;
  }
  return body.bytes;
}

function firstHeaders({ headersDistinct }: IncomingMessage): Readonly<Record<string, string>> {
  const first: Record<string, string> = {};
  for (const [name, values] of Object.entries(headersDistinct)) {
    const [value] = values ?? [];
    if (value !== undefined) first[name] = value;
  }
  return first;
}

/** The header `sutra-headers` has all of the task's headers in ASCII, like `SUTRA_HEADERS` for a command. */
function taskHeaders(task: TaskInput): Record<string, string> | null {
  const all = JSON.stringify(task.headers).replaceAll(/[^\x20-\x7e]/g, escaped);
  if (all.length > MAX_HEADERS_BYTES) return null;
  return {
    ...ownHeaders(task.headers),
    ...Object.fromEntries(traceHeaders(task)),
    'content-type': task.contentType,
    'content-length': String(task.body.length),
    'idempotency-key': task.idempotencyKey,
    'sutra-headers': all,
    'sutra-task-id': task.id,
    'sutra-channel': task.channel,
    'sutra-instance-id': task.instanceId,
    'sutra-idempotency-key': task.idempotencyKey,
    'sutra-attempts': String(task.attempts),
    'sutra-retries': String(task.retries),
    ...(task.deadline === null ? {} : { 'sutra-deadline': task.deadline }),
  };
}

function escaped(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Each task header that HTTP can carry unchanged is also sent as `sutra-header-<name>`. */
function ownHeaders(headers: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) =>
      /^[\w!#$%&'*+.^`|~-]+$/.test(name) && /^(?! )[\x20-\x7e]*(?<! )$/.test(value)
        ? [[`sutra-header-${name.toLowerCase()}`, value]]
        : [],
    ),
  );
}

/** Reads a remote service's response within bounds, and words its failures for an operator. */
import { isError } from '../../base/as-error.ts';
import { isUnsent } from '../../base/http/node-fetch.ts';
import { parseRetryAfter } from '../../base/http/retry-after.ts';
import { redactSecrets } from '../../base/redact-secrets.ts';
import type { DeliveryFailure, OnReceived } from '../../engine/ports/transport.ts';

export type Failure = DeliveryFailure;

/** A failure quotes at most this many characters of a response. */
export const MAX_QUOTED_LENGTH = 1_000;
/** Far more bytes are read than are quoted, because a secret that is cut in half could not be recognised and hidden. */
const MAX_QUOTED_BYTES = 65_536;
/** The status has decided already, so a slow body is not waited for. */
const QUOTE_WAIT_MS = 1_000;
/** A shorter secret is not hidden, because it would match too many words. The length is a guess. */
const MIN_HIDDEN_LENGTH = 4;

export function retry(error: string): Failure {
  return { kind: 'retry', error, retryAfterMs: null };
}

export function untried(error: string): Failure {
  return { ...retry(error), isUntried: true };
}

export function refused(error: string): Failure {
  return { kind: 'refused', error };
}

/** Describes a failure by its status and the start of its body. @param secrets are hidden, because a service may echo them */
export async function failureOf(
  who: string,
  response: Response,
  isPassing: boolean,
  secrets: readonly string[],
): Promise<Failure> {
  const text = quoted(await beginningOf(response), secrets);
  const error = `${who} answered ${response.status}${text === '' ? '' : `: ${text}`}`;
  return isPassing ? retryAsAsked(error, response) : refused(error);
}

/** Asks for another attempt, no sooner than the response's `Retry-After`. */
export function retryAsAsked(error: string, response: Response): Failure {
  return {
    kind: 'retry',
    error,
    retryAfterMs: parseRetryAfter(
      response.headers.get('retry-after'),
      Date.parse(response.headers.get('date') ?? '') || Date.now(),
    ),
  };
}

/** Removes a remote service's quoted response from a message. Operators may see the quote, but a sender gets only the status. */
export function withoutQuote(message: string): string {
  return message.replace(/(the (?:peer|token endpoint) answered \d{3}): .*/s, '$1');
}

async function beginningOf({ body, headers }: Response): Promise<string> {
  const reader = (body as ReadableStream<Uint8Array> | null)?.getReader();
  if (reader === undefined) return '';
  // An unread body would hold its connection. A failure to cancel changes nothing about the delivery.
  const cancel = (): void => void reader.cancel().catch(() => {});
  const timer = setTimeout(cancel, QUOTE_WAIT_MS);
  const chunks: Uint8Array[] = [];
  for (let size = 0; size < MAX_QUOTED_BYTES;) {
    const chunk = (await reader.read().catch(() => null))?.value;
    if (chunk === undefined) break;
    chunks.push(chunk);
    size += chunk.length;
  }
  clearTimeout(timer);
  cancel();
  const isLatin = /charset="?(?:iso-8859-1|windows-1252)\b/i.test(headers.get('content-type') ?? '');
  return Buffer.concat(chunks).toString(isLatin ? 'latin1' : 'utf8', 0, MAX_QUOTED_BYTES);
}

function quoted(body: string, secrets: readonly string[]): string {
  if (body.includes('\0')) return '';
  const spellings = secrets
    .filter((secret) => secret.length >= MIN_HIDDEN_LENGTH)
    .flatMap((secret) => [secret, encodeURIComponent(secret), JSON.stringify(secret).slice(1, -1)])
    .flatMap((spelling) => [spelling, spelling.replaceAll('/', '\\/')])
    .sort((left, right) => right.length - left.length);
  const hidden = spellings.reduce((text, spelling) => text.replaceAll(spelling, '***'), body);
  // Control characters would be commands to an operator's terminal.
  const text = redactSecrets(hidden)
    .replaceAll(/(?!\n)\p{Cc}/gu, ' ')
    .trim();
  return text.length > MAX_QUOTED_LENGTH ? `${text.slice(0, MAX_QUOTED_LENGTH).toWellFormed()} […]` : text;
}

/** Reads a response's body. Returns null if the body is longer than `maxBytes`. */
export async function readBounded(
  response: Response,
  maxBytes: number,
  onReceived?: OnReceived,
): Promise<Uint8Array | null> {
  if (response.body === null) return new Uint8Array(0);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
    size += chunk.byteLength;
    // Leaving the loop cancels the stream.
    if (size > maxBytes) return null;
    chunks.push(chunk);
    await onReceived?.(chunk.byteLength);
  }
  return Buffer.concat(chunks, size);
}

/** Describes a network error as the end of a sentence. It gives the system's code (`ECONNREFUSED`), but no address. */
export function networkReason(error: unknown, signal: AbortSignal): string {
  if (signal.aborted) return 'did not answer in time';
  const code = isError(error) && 'code' in error ? error.code : null;
  return typeof code === 'string' ? `could not be reached: ${code}` : 'could not be reached';
}

/** These errors say by their code that no service has read the request. In TLS 1.3, a server refuses a certificate only after the handshake. */
const NOT_RECEIVED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN)$|CERT|SIGNATURE|UNKNOWN_CA/;

/** Describes a request that got no complete response. */
export function unanswered(error: unknown, signal: AbortSignal): Failure {
  const failure = {
    kind: 'retry',
    error: `the peer ${networkReason(error, signal)}`,
    retryAfterMs: null,
  } as const;
  const isNotReceived = isError(error) && 'code' in error && NOT_RECEIVED.test(String(error.code));
  return isNotReceived || isUnsent(error) ? failure : { mayHaveArrived: true, ...failure };
}

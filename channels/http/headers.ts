/** Decides which headers pass between HTTP and a message, in each direction. */
import type { IncomingHttpHeaders } from 'node:http';
import { CHANNEL_AUTHORIZATION } from './credentials.ts';
import { ACCEPTED_AS_HEADER, MAX_HOLD_HEADER } from './wait-headers.ts';

/** These headers describe the connection and not the message. Source: RFC 9110 §7.6.1. */
const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** These headers say how one request was framed, where it was sent, and how it waits. */
const FRAMING: ReadonlySet<string> = new Set([
  'host',
  'content-length',
  'expect',
  'content-encoding',
  MAX_HOLD_HEADER,
  ACCEPTED_AS_HEADER,
]);

/** These headers authenticate the sender, so they must not become data that a process stores and sends on. */
const CREDENTIALS: ReadonlySet<string> = new Set([
  'authorization',
  CHANNEL_AUTHORIZATION,
  'cookie',
  'set-cookie',
]);

/** Only the engine sets headers with this prefix. They are ignored when they come from outside. */
const RESERVED_PREFIX = 'sutra-park-';

const TOKEN = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]{1,256}$/;
/** A header value may hold visible ASCII, Latin-1, space and tab, but never CR, LF or NUL. */
const VALUE = /^[\t\u0020-\u007e\u0080-\u00ff]*$/;

/** Reports a header whose name or value HTTP cannot carry. */
export class HeaderUnsendableError extends Error {
  override readonly name = 'HeaderUnsendableError';
}

function isDropped(name: string): boolean {
  return (
    HOP_BY_HOP.has(name) || FRAMING.has(name) || CREDENTIALS.has(name) || name.startsWith(RESERVED_PREFIX)
  );
}

/** Returns the headers of an inbound message, with names in lower case and one string for each name. */
export function inboundHeaders(
  headers: IncomingHttpHeaders,
  credentialHeader: string | null,
): Readonly<Record<string, string>> {
  const named = namedByConnection(headers.connection);
  const kept: Record<string, string> = {};
  for (const name of Object.keys(headers)) {
    const value = headers[name];
    // Node keeps no header called `__proto__`, and neither would this assignment.
    if (typeof value === 'string' && !isDropped(name) && !named.includes(name) && name !== credentialHeader)
      kept[name] = value;
  }
  return kept;
}

function namedByConnection(connection: string | undefined): readonly string[] {
  return connection?.split(',').map((name) => name.trim().toLowerCase()) ?? [];
}

/** Returns the headers of a remote service's response that its instance may see. */
export function answerHeaders(headers: Headers): Readonly<Record<string, string>> {
  return Object.fromEntries([...headers].filter(([name]) => !isDropped(name)));
}

/** A process cannot send these headers, because the channel sets them itself. */
const SET_BY_CHANNEL: ReadonlySet<string> = new Set(['content-type', 'idempotency-key', 'user-agent']);

/**
 * Returns the headers that a process gave a delivery, without those that the channel sets.
 * @throws HeaderUnsendableError naming the header whose name or value HTTP cannot carry.
 */
export function outboundHeaders(
  headers: Readonly<Record<string, string>>,
  credentialHeader: string | null,
): readonly (readonly [string, string])[] {
  const kept: (readonly [string, string])[] = [];
  for (const [given, value] of Object.entries(headers)) {
    if (!TOKEN.test(given)) {
      throw new HeaderUnsendableError(`${JSON.stringify(given.slice(0, 60))} is not a header name`);
    }
    const name = given.toLowerCase();
    if (HOP_BY_HOP.has(name) || FRAMING.has(name) || name.startsWith(RESERVED_PREFIX)) continue;
    if (SET_BY_CHANNEL.has(name) || name === credentialHeader) continue;
    if (!VALUE.test(value)) {
      throw new HeaderUnsendableError(`the value of header ${name} has characters that HTTP cannot carry`);
    }
    kept.push([name, value]);
  }
  return kept;
}

/** A process's reply cannot override these response headers. */
const SET_BY_SERVER: ReadonlySet<string> = new Set([
  'content-type',
  'date',
  'x-content-type-options',
  'sutra-duplicate',
  'sutra-warning',
  'sutra-instance-id',
]);

/** These headers set a browser's security policy for the response or the whole origin, so only the operator may set them. */
const BROWSER_POLICY =
  /^(?:(?:content-security-policy|access-control-|cross-origin-).*|x-frame-options|strict-transport-security|clear-site-data|alt-svc|nel|report-to|refresh)$/;

/** Returns the reply's content type, or that of plain bytes if it is empty or a header cannot carry it. */
export function replyContentType(contentType: string): string {
  return contentType !== '' && VALUE.test(contentType) ? contentType : 'application/octet-stream';
}

/** Returns the headers of a process's reply to a held request, without those that cannot be sent. */
export function replyHeaders(headers: Readonly<Record<string, string>>): Record<string, string> {
  const kept: [string, string][] = [];
  for (const [given, value] of Object.entries(headers)) {
    const name = given.toLowerCase();
    if (!TOKEN.test(name) || !VALUE.test(value)) continue;
    if (HOP_BY_HOP.has(name) || FRAMING.has(name) || SET_BY_SERVER.has(name)) continue;
    if (name.startsWith(RESERVED_PREFIX) || BROWSER_POLICY.test(name)) continue;
    kept.push([name, value]);
  }
  return Object.fromEntries(kept);
}

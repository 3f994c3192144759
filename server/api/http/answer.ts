/** A route's response, before it is written to the socket. */
import type { IncomingMessage } from 'node:http';
import type { Writable } from 'node:stream';

export type AnswerBody =
  | { readonly kind: 'json'; readonly value: unknown }
  | { readonly kind: 'bytes'; readonly contentType: string; readonly bytes: Uint8Array }
  /** The response has no body, and no headers that describe one. */
  | { readonly kind: 'none' };

export interface Answer {
  readonly status: number;
  readonly body: AnswerBody;
  readonly headers?: Readonly<Record<string, string>>;
  /** Accepts a WebSocket handshake: it gets the request's connection, and writes the response itself. */
  readonly upgrade?: (request: IncomingMessage) => void;
  /** Writes a body of unknown length, after the headers. The response ends when it settles. */
  readonly stream?: (body: Writable) => Promise<void>;
  /** Called once if the response could not be written in full. */
  readonly undelivered?: (() => Promise<void>) | undefined;
}

export function jsonAnswer(
  status: number,
  value: unknown,
  headers: Readonly<Record<string, string>> = {},
): Answer {
  return { status, body: { kind: 'json', value }, headers };
}

export function bytesAnswer(
  status: number,
  contentType: string,
  bytes: Uint8Array,
  headers?: Answer['headers'],
): Answer {
  const body = { kind: 'bytes', contentType, bytes } as const;
  return headers === undefined ? { status, body } : { status, body, headers };
}

export const noContent: Answer = { status: 204, body: { kind: 'none' } };

/** Headers that forbid caching, for a response that contains a secret. */
export const NO_STORE = { 'cache-control': 'no-store', pragma: 'no-cache' } as const;

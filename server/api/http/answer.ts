/** A route's response, before it is written to the socket. */
import type { IncomingMessage } from 'node:http';

export type AnswerBody =
  | { readonly kind: 'json'; readonly value: unknown }
  | { readonly kind: 'bytes'; readonly contentType: string; readonly bytes: Uint8Array }
  /** Neither a body nor a word about one. */
  | { readonly kind: 'none' };

export interface Answer {
  readonly status: number;
  readonly body: AnswerBody;
  readonly headers?: Readonly<Record<string, string>>;
  /** Accepts a WebSocket handshake: it gets the request's connection, and writes the response itself. */
  readonly upgrade?: (request: IncomingMessage) => void;
  /** Called once if the answer could not be handed over whole. */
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

/** The headers of an answer with a secret. */
export const NO_STORE = { 'cache-control': 'no-store', pragma: 'no-cache' } as const;

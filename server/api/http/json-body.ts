/** JSON bodies: the content type, and a parse that keeps numbers exact. */
import type { IncomingHttpHeaders } from 'node:http';
import { EngineError } from '../../../base/engine-error.ts';
import {
  parseExactJson,
  parseExactJsonAround,
  type ExactJsonResult,
} from '../../../definitions/data/values/exact-json.ts';
import type { JsonPath } from '../../../definitions/data/values/json-problems.ts';
import { MessageReader } from '../../../engine/codec/thread/message-reader.ts';
import type { Exchange } from './exchange.ts';
import { hasBody } from './read-body.ts';

/** The main thread parses ordinary JSON of this size in some tens of milliseconds. */
export const LARGE_REQUEST_BYTES = 2 * 1024 * 1024;

/**
 * All servers of a process share this reader. It has its own thread, so that a worker's report never waits for the validation
 * of a document. If no thread can start, the engine's reader of messages logs that.
 */
const largeRequests = new MessageReader({ onNoThread: () => {} });

/** Works like `parseExactJson`, but parses a large body in a thread. */
export function parseRequestJson(bytes: Uint8Array): ExactJsonResult | Promise<ExactJsonResult> {
  return bytes.length < LARGE_REQUEST_BYTES ? parseExactJson(bytes) : largeRequests.parseJson(bytes);
}

/** The media type in lower case, without parameters; null when the header is missing or not one. */
export function mediaTypeOf(contentType: string | undefined): string | null {
  const match = /^\s*([!#$%&'*+\-.^_`|~0-9A-Za-z]+\/[!#$%&'*+\-.^_`|~0-9A-Za-z]+)\s*(?:;|$)/.exec(
    contentType ?? '',
  );
  return match?.[1]?.toLowerCase() ?? null;
}

function isJson(mediaType: string): boolean {
  return mediaType === 'application/json' || /^[^/]+\/[^/]+\+json$/.test(mediaType);
}

function contentTypeRefusal(contentType: string | undefined, wanted: string): EngineError {
  const given = contentType === undefined ? 'no content type' : JSON.stringify(contentType.slice(0, 100));
  return new EngineError('SUTRA.HTTP.CONTENT_TYPE_UNSUPPORTED', `got ${given}; send ${wanted}`);
}

/** @throws EngineError SUTRA.HTTP.CONTENT_TYPE_UNSUPPORTED unless it is JSON in UTF-8. */
function checkJsonType(headers: IncomingHttpHeaders): void {
  const contentType = headers['content-type'];
  if (contentType === 'application/json') return;
  const mediaType = mediaTypeOf(contentType);
  const charset = /;\s*charset\s*=\s*"?([^";\s]+)"?/i.exec(contentType ?? '')?.[1]?.toLowerCase();
  const isUtf8 = charset === undefined || charset === 'utf-8' || charset === 'utf8';
  if (mediaType === null || !isJson(mediaType) || !isUtf8) {
    throw contentTypeRefusal(contentType, 'application/json in UTF-8');
  }
}

/**
 * Reads and parses a JSON body. Returns undefined if an optional body is empty.
 * @param isJudgedApart selects the values that become `InexactJson` if they cannot be read exactly, instead of failing the body
 * @throws EngineError SUTRA.HTTP.*, SUTRA.CODEC.*
 */
export async function readJsonBody(
  exchange: Exchange,
  maxBytes: number,
  need: 'required' | 'optional',
  isFailureReport: boolean,
  isJudgedApart?: (path: JsonPath) => boolean,
): Promise<unknown> {
  const { headers } = exchange.request;
  const isAbsent = headers['content-type'] === undefined && !hasBody(exchange.request);
  if (!isAbsent) checkJsonType(headers);
  const bytes = isAbsent ? null : await exchange.readBody(maxBytes);
  if (bytes === null || bytes.byteLength === 0) {
    if (need === 'required') throw bodyRequired();
    return undefined;
  }
  const json = isFailureReport ? mendText(bytes) : bytes;
  const parsed = await parseRequestJson(json);
  return requireJson(
    isJudgedApart === undefined ? parsed : parseExactJsonAround(json, parsed, isJudgedApart),
  );
}

/** @throws EngineError SUTRA.CODEC.* */
export function requireJson(parsed: ExactJsonResult): unknown {
  if (!parsed.ok) throw new EngineError(parsed.code, `the body cannot be taken as JSON: ${parsed.message}`);
  return parsed.value;
}

const ESCAPE = /\\(?:ud[89ab]..\\ud[c-f]..|(u0000|ud[89a-f]..)|.)/gi;

/**
 * Replaces each NUL, lone surrogate and invalid UTF-8 byte in JSON with U+FFFD. Only published values and failure reports use
 * this. A failure may quote any bad data, and refusing it would let its task return endlessly without using a retry.
 */
export function mendText(json: Uint8Array): Uint8Array {
  const text = Buffer.from(json).toString();
  return Buffer.from(
    text.replace(ESCAPE, (escape, unstorable) => (unstorable === undefined ? escape : '\ufffd')),
  );
}

function bodyRequired(): EngineError {
  return new EngineError('SUTRA.HTTP.BODY_REQUIRED', 'this route needs a JSON object as its body');
}

/**
 * Reads a request's body within its size limit.
 *
 * B1 At most `maxBytes` are held in memory. A larger body is refused as soon as its size is known, and so is one for
 *    which other bodies leave no room.
 * B2 After a response, the connection is either usable or closed. The rest of an unread body is discarded up to a limit,
 *    and beyond that the connection is closed after the response.
 * B3 If the client disconnects, the read rejects with `ClientGoneError`. Nothing waits for that client.
 * B4 A body may arrive slowly, but one that stalls or only drips is refused.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { clearTimeout, setTimeout } from 'node:timers';
import { EngineError } from '../../../base/engine-error.ts';
import { ArrivingBody } from './body-gate.ts';
import { countUpload } from './uploads.ts';

/** The client closed the connection: there is nobody to answer. */
export class ClientGoneError extends Error {
  override readonly name = 'ClientGoneError';
}

/**
 * How much of an unwanted body is read and thrown away so that the client, which may read only after it
 * has sent everything, gets its answer. Guesses: several times the usual cap, and a person's patience.
 */
const DRAIN_LIMIT_BYTES = 64 * 1024 * 1024;
const DRAIN_LIMIT_MS = 2_000;

/** After this many chunks, they are joined into one buffer. A body may arrive byte by byte, and each chunk is a heap object. */
const JOINED_CHUNKS = 1_024;

/** A body must grow by this much within each `stallMs`. */
export const BODY_STEP_BYTES = 65_536;

/** The announced length, or null. Node's parser has already refused what is not a number. */
function announcedBytes(request: IncomingMessage): number | null {
  const header = request.headers['content-length'];
  return header === undefined ? null : Number(header);
}

export function hasBody(request: IncomingMessage): boolean {
  return request.headers['transfer-encoding'] !== undefined || (announcedBytes(request) ?? 0) > 0;
}

export function bodyTooLarge(maxBytes: number): EngineError {
  return new EngineError('SUTRA.HTTP.BODY_TOO_LARGE', `the body exceeds the cap of ${maxBytes} bytes`, {
    attributes: { limitBytes: maxBytes },
  });
}

/** @throws EngineError SUTRA.HTTP.BODY_TOO_LARGE, CONTENT_ENCODING_UNSUPPORTED, REQUEST_TIMEOUT, SUTRA.INTAKE.CAPACITY; ClientGoneError. */
export async function readBody(
  request: IncomingMessage,
  response: ServerResponse,
  maxBytes: number,
  stallMs: number,
  mayBePacked = false,
): Promise<Buffer> {
  const encoding = request.headers['content-encoding'];
  if (!mayBePacked && encoding !== undefined && encoding.trim().toLowerCase() !== 'identity') {
    throw new EngineError(
      'SUTRA.HTTP.CONTENT_ENCODING_UNSUPPORTED',
      `content-encoding ${JSON.stringify(encoding.slice(0, 40))} is not supported; send the body as it is`,
    );
  }
  const announced = announcedBytes(request);
  if (announced !== null && announced > maxBytes) throw bodyTooLarge(maxBytes);
  if (!hasBody(request)) return Buffer.alloc(0);
  if (isContinueExpected(request)) response.writeContinue();
  // Node emits a request before it parses the body. A body that arrived with the headers is available after this await.
  if (!request.complete) await Promise.resolve();
  if (request.readableLength !== announced || request.destroyed) return collect(request, maxBytes, stallMs);
  const body = request.read() as Buffer;
  request.resume();
  return body;
}

function isContinueExpected(request: IncomingMessage): boolean {
  return request.headers.expect?.toLowerCase() === '100-continue';
}

function collect(request: IncomingMessage, maxBytes: number, stallMs: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const arriving = new ArrivingBody();
    let joinedCount = 0;
    let size = 0;
    const endCount = countUpload(request, () => size);
    const stall = setTimeout(() => {
      refuse(new EngineError('SUTRA.HTTP.REQUEST_TIMEOUT', `the body has stalled after ${size} bytes`));
    }, stallMs);
    const refuse = (error: EngineError): void => {
      request.pause();
      stop();
      reject(error);
    };
    const stop = (): void => {
      clearTimeout(stall);
      endCount();
      request.off('data', onData).off('end', onEnd).off('close', onGone).off('error', onGone);
      arriving.end();
    };
    const onData = (chunk: Buffer): void => {
      if ((size % BODY_STEP_BYTES) + chunk.length >= BODY_STEP_BYTES) stall.refresh();
      size += chunk.length;
      const refused = size > maxBytes ? bodyTooLarge(maxBytes) : arriving.grow(size);
      if (refused === null) {
        chunks.push(chunk);
        if (chunks.length - joinedCount === JOINED_CHUNKS)
          joinedCount = chunks.push(Buffer.concat(chunks.splice(joinedCount)));
        return;
      }
      refuse(refused);
    };
    const onEnd = (): void => {
      stop();
      resolve(chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks, size));
    };
    const onGone = (): void => {
      stop();
      reject(new ClientGoneError('the client closed the connection while sending'));
    };
    request.on('data', onData).on('end', onEnd).on('close', onGone).on('error', onGone);
    if (request.destroyed && !request.readableEnded) onGone();
  });
}

/** Discards an unread body before the response is written. Returns false if the connection must then be closed (B2). */
export async function discardBody(request: IncomingMessage): Promise<boolean> {
  if (request.complete || !hasBody(request)) return true;
  // A client that waits for "100 Continue" has sent nothing, and may or may not send after a refusal.
  if (isContinueExpected(request)) return false;
  if ((announcedBytes(request) ?? 0) > DRAIN_LIMIT_BYTES) return false;
  return new Promise((resolve) => {
    let left = DRAIN_LIMIT_BYTES;
    const timer = setTimeout(() => {
      finish(false);
    }, DRAIN_LIMIT_MS);
    timer.unref();
    const finish = (isDrained: boolean): void => {
      clearTimeout(timer);
      request.off('data', onData).off('end', onEnd).off('close', onGone).off('error', onGone);
      if (!isDrained) request.pause();
      resolve(isDrained);
    };
    const onData = (chunk: Buffer): void => {
      left -= chunk.length;
      if (left < 0) finish(false);
    };
    const onEnd = (): void => {
      finish(true);
    };
    const onGone = (): void => {
      finish(false);
    };
    request.on('data', onData).on('end', onEnd).on('close', onGone).on('error', onGone);
    request.resume();
  });
}

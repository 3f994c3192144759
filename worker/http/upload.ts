/**
 * Finds out whether the large body of a request still moves. There are two signs, and either may be missing: the connection takes
 * further pieces, which a large buffer hides; and the engine counts what arrives, which a proxy or another replica hides.
 */
import { monotonicNow, sleep } from '../timing.ts';
import { LARGE_BODY_BYTES, MOVED_BYTES } from './call-timer.ts';

/** Our own `fetch` functions call `onSent` for each piece of the body that leaves. Others ignore it. */
export interface UploadInit extends RequestInit {
  readonly onSent?: (() => void) | undefined;
}

export interface BodyWriter {
  setHeader(name: string, value: number): unknown;
  write(piece: Uint8Array, done: (error?: Error | null) => void): unknown;
  end(body?: unknown): unknown;
}

export interface UploadWatch {
  /** Asks the engine how many bytes have arrived. It gives null if that is not known. */
  readonly ask: () => Promise<number | null>;
  readonly stallMs: number;
  readonly onMoved: () => void;
  readonly onStalled: (message: string) => void;
}

const ASK_INTERVAL_MS = 4_000;

/** Writes the body of a request of `node:http`, and ends the request. */
export function writeBody(request: BodyWriter, body: unknown, onSent?: () => void): void {
  const bytes = onSent !== undefined && typeof body === 'string' ? new TextEncoder().encode(body) : body;
  if (onSent === undefined || !(bytes instanceof Uint8Array)) {
    request.end(body ?? undefined);
    return;
  }
  const pieces = piecesOf(bytes, onSent);
  const writeNext = (error?: Error | null): void => {
    if (error) return;
    const { value } = pieces.next();
    if (value === undefined) request.end();
    else request.write(value, writeNext);
  };
  request.setHeader('content-length', bytes.length);
  writeNext();
}

/**
 * Makes Node's own `fetch` call `onSent`. A blob keeps the body's length, which a stream would lose. A program's replacement of
 * the global `fetch` may expect a string, and so gets one.
 */
export function withWatchedBody(send: typeof fetch, init: UploadInit): RequestInit {
  const { body, onSent } = init;
  if (onSent === undefined || typeof body !== 'string' || !String(send).includes('internal/deps/undici'))
    return init;
  const bytes = new TextEncoder().encode(body);
  const stream = (): ReadableStream<Uint8Array> => {
    const pieces = piecesOf(bytes, onSent);
    return new ReadableStream({
      pull: (controller): void => {
        const { value } = pieces.next();
        if (value === undefined) controller.close();
        else controller.enqueue(value.slice());
      },
    });
  };
  return { ...init, body: Object.assign(new Blob([bytes]), { stream }) };
}

function* piecesOf(bytes: Uint8Array, onSent: () => void): Generator<Uint8Array, undefined> {
  for (let at = 0; at < bytes.length; at += LARGE_BODY_BYTES) {
    yield bytes.subarray(at, at + LARGE_BODY_BYTES);
    onSent();
  }
}

/** Asks the engine until the signal aborts. Most uploads have ended before the first question. */
export async function watchUpload(watch: UploadWatch, signal: AbortSignal): Promise<void> {
  let knownBytes = -Infinity;
  let movedAt = 0;
  for (;;) {
    await sleep(ASK_INTERVAL_MS, signal);
    if (signal.aborted) return;
    const askedAt = monotonicNow();
    const bytes = await watch.ask();
    if (bytes === null) continue;
    if (bytes >= knownBytes + MOVED_BYTES) {
      knownBytes = bytes;
      movedAt = monotonicNow();
      watch.onMoved();
    } else if (askedAt - movedAt >= watch.stallMs)
      watch.onStalled(`the request has stalled after ${bytes} bytes`);
  }
}

/**
 * A `fetch` over `node:http`, for all requests of the engine and the command line. The runtime's own behaves like a browser:
 * it refuses some eighty ports, takes an unasked 100 or a 407 for a network error, and knows no proxy.
 *
 * It takes a URL and a body of a string or bytes, and never follows a redirect. It rejects with an error that has a `code`.
 */
import {
  Agent as HttpAgent,
  request as httpRequest,
  type ClientRequest,
  type IncomingMessage,
} from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import type { Socket } from 'node:net';
import { pipeline, type Readable, type Transform } from 'node:stream';
import { TLSSocket, type ConnectionOptions } from 'node:tls';
import { createBrotliDecompress, createUnzip } from 'node:zlib';
import { writeBody, type UploadInit } from '../../worker/http/upload.ts';
import { isError } from '../as-error.ts';
import { getOrAdd } from '../get-or-add.ts';
import { forwardOptions, proxyFor, tunnelAgent, type ReadVariable } from './proxy.ts';

/** An idle connection closes before the 5 s after which many servers close theirs, so that no request meets a closing one. */
const POOL = { keepAlive: true, timeout: 4_000 };
const BODYLESS: ReadonlySet<number> = new Set([204, 205, 304]);
const DECODERS: ReadonlyMap<string, () => Transform> = new Map<string, () => Transform>([
  ['gzip', createUnzip],
  ['x-gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
]);

const unsentErrors = new WeakSet<object>();

/** Tells whether a request of `nodeFetch` has failed with this error before its connection was open, so that no byte of it has left. */
export function isUnsent(error: unknown): boolean {
  return isError(error) && unsentErrors.has(error);
}

/** @param client a certificate and its key, for servers that ask for one, or a context that may also have authorities */
export function nodeFetch(
  readVariable: ReadVariable,
  client: Pick<ConnectionOptions, 'cert' | 'key' | 'secureContext'> = {},
): typeof fetch {
  const securePool = { ...POOL, ...client };
  const [plain, secure] = [new HttpAgent(POOL), new HttpsAgent(securePool)];
  const tunnels = new Map<string, HttpsAgent>();
  const open = (url: URL, method: string, headers: Record<string, string>): ClientRequest => {
    const proxy = proxyFor(url, readVariable);
    if (url.protocol === 'https:') {
      const agent =
        proxy === null
          ? secure
          : getOrAdd(tunnels, proxy.href, () => tunnelAgent(proxy, 'https', securePool) as HttpsAgent);
      return httpsRequest(url, { method, headers, agent });
    }
    if (proxy === null) return httpRequest(url, { method, headers, agent: plain });
    const [send, agent] = proxy.protocol === 'https:' ? [httpsRequest, secure] : [httpRequest, plain];
    return send({ ...forwardOptions(proxy, url, headers), method, agent });
  };
  const exchange = async (
    input: Parameters<typeof fetch>[0],
    { method = 'GET', headers, body, signal, onSent }: UploadInit,
    onOpen: () => void,
  ): Promise<Response> => {
    signal?.throwIfAborted();
    const url = new URL(input);
    if (url.username !== '' || url.password !== '') throw codedError('URL_HAS_CREDENTIALS');
    const all = {
      accept: '*/*',
      'accept-encoding': 'gzip, deflate',
      ...Object.fromEntries(new Headers(headers)),
    };
    const request = open(url, method, all);
    request.once('socket', (socket) => whenOpen(socket, onOpen));
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      const abort = (): void => {
        // A request that waits for its tunnel has no socket yet, and would not report its end.
        reject(signal?.reason as Error);
        request.destroy(signal?.reason as Error);
      };
      signal?.addEventListener('abort', abort);
      request.on('error', reject).once('response', resolve);
      request.once('close', () => {
        signal?.removeEventListener('abort', abort);
        reject(codedError('ECONNRESET'));
      });
      writeBody(request, body, onSent);
    });
    return responseOf(answer);
  };
  return (input, init = {}) => {
    let isOpen = false;
    return exchange(input, init, () => (isOpen = true)).catch((error: unknown) => {
      if (!isOpen && isError(error)) unsentErrors.add(error);
      throw error;
    });
  };
}

/** A TLS socket has sent no `Finished` message until the end of its handshake. */
function whenOpen(socket: Socket, onOpen: () => void): void {
  if (socket instanceof TLSSocket && socket.getFinished() === undefined) socket.once('secureConnect', onOpen);
  else if (socket.connecting) socket.once('connect', onOpen);
  else onOpen();
}

function responseOf(answer: IncomingMessage): Response {
  const status = answer.statusCode ?? 0;
  if (status < 200 || status > 599) {
    answer.destroy();
    throw codedError(`STATUS_${status}`);
  }
  const headers = Object.entries(answer.headersDistinct).flatMap(([name, values = []]) =>
    values.map((value): [string, string] => [name, value]),
  );
  if (!BODYLESS.has(status)) return new Response(bodyOf(answer), { status, headers });
  answer.resume();
  return new Response(null, { status, headers });
}

/** Decompresses the body as it is read, so that the reader's size limit applies to the decompressed bytes. */
function bodyOf(answer: IncomingMessage): ReadableStream<Uint8Array> {
  let chunks: AsyncIterator<Uint8Array, undefined> | null = null;
  const decoded = (): Readable => {
    const decoder = DECODERS.get(answer.headers['content-encoding']?.trim().toLowerCase() ?? '');
    const isEmpty = answer.headers['content-length'] === '0';
    return decoder === undefined || isEmpty ? answer : pipeline(answer, decoder(), () => {});
  };
  return new ReadableStream(
    {
      pull: async (controller) => {
        chunks ??= decoded()[Symbol.asyncIterator]();
        const next = await chunks.next();
        if (next.done === true) controller.close();
        else controller.enqueue(next.value);
      },
      cancel: () => {
        // A body that has fully arrived can be discarded without closing its connection.
        if (answer.complete && chunks === null) answer.resume();
        else answer.destroy();
      },
    },
    { highWaterMark: 0 },
  );
}

function codedError(code: string): Error {
  return Object.assign(new Error(code), { code });
}

/**
 * Node's `fetch` refuses the ports that browsers block, such as 6000 and 10080, and takes neither certificates nor a proxy.
 * Those requests go through `node:http`.
 */
import { messageOf, isError } from '../errors.ts';
import { hasNodeModules, nodeModule } from './node-modules.ts';
import { forwardOptions, proxyRefusal, tunnelAgent } from './proxy-agents.ts';
import type { ChooseProxy } from './proxy.ts';
import { withWatchedBody, writeBody, type BodyWriter, type UploadInit } from './upload.ts';

interface NodeResponse extends AsyncIterable<Uint8Array> {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
}

interface NodeRequest extends BodyWriter {
  on(name: 'error', listener: (error: Error) => void): NodeRequest;
  on(name: 'response', listener: (response: NodeResponse) => void): NodeRequest;
}

interface NodeStream {
  readonly Readable: { toWeb(body: NodeResponse): ReadableStream<Uint8Array> };
}

interface NodeHttp {
  request(urlOrOptions: object, options?: object): NodeRequest;
}

/** Certificates and keys are in PEM format. */
export interface TlsOptions {
  /** The client's certificate, followed by its chain. */
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  readonly passphrase?: string;
  /** The authorities that may have signed the engine's certificate. Default: the runtime's. */
  readonly ca?: string | Uint8Array;
}

/** An idle tunnel closes before the 5 s after which many servers close their connections. */
const TUNNEL_POOL = { keepAlive: true, timeout: 4_000 };

export function fetchAnyPort(send: typeof fetch): typeof fetch {
  return async (input, init = {}) => {
    try {
      return await send(input, withWatchedBody(send, init));
    } catch (error) {
      const isBlocked = isError(error) && isError(error.cause) && error.cause.message === 'bad port';
      if (!isBlocked || typeof input !== 'string' || !hasNodeModules()) throw error;
      return nodeFetch(new URL(input), init, {});
    }
  };
}

/** Only the engine is shown the certificate. A request that needs neither that nor a proxy goes to `send`. */
export function fetchWith(
  baseUrl: string,
  tls: TlsOptions | null,
  chooseProxy: ChooseProxy | null,
  send: typeof fetch,
): typeof fetch {
  if (tls === null && chooseProxy === null) return send;
  let agent: object | undefined;
  return async (input, init = {}) => {
    if (typeof input !== 'string') return send(input, init);
    const url = new URL(input);
    const ownTls = input.startsWith(`${baseUrl}/`) ? tls : null;
    const proxy = chooseProxy?.(url) ?? null;
    if (proxy === null) return ownTls === null ? send(input, init) : nodeFetch(url, init, ownTls);
    if (url.protocol === 'http:') return forward(proxy, url, init);
    agent ??= tunnelAgent(proxy, 'https', TUNNEL_POOL);
    return nodeFetch(url, init, { ...ownTls, agent });
  };
}

/** Returns the reason why these options cannot be used, or null. */
export function tlsProblem(tls: TlsOptions): string | null {
  if (!hasNodeModules()) return "needs a runtime that has Node's modules";
  if ((tls.cert === undefined) !== (tls.key === undefined)) return 'needs cert and key together';
  // Node passes over authorities that it cannot read.
  const ca = tls.ca instanceof Uint8Array ? new TextDecoder().decode(tls.ca) : tls.ca;
  if (ca !== undefined && !/-----BEGIN .*CERTIFICATE/.test(ca))
    return 'has a ca that is not PEM; give the content of the file, not its name';
  try {
    nodeModule<{ createSecureContext(options: TlsOptions): unknown }>('tls').createSecureContext(tls);
    return null;
  } catch (error) {
    return `must have a certificate and its key in PEM format: ${messageOf(error)}`;
  }
}

function nodeFetch(url: URL, init: UploadInit, options: object): Promise<Response> {
  const { method, headers, signal } = init;
  return exchange(moduleFor(url).request(url, { method, headers, signal, ...options }), init);
}

async function forward(proxy: URL, url: URL, init: UploadInit): Promise<Response> {
  const { method, headers = {}, signal } = init;
  const options = { ...forwardOptions(proxy, url, headers), method, signal };
  const response = await exchange(moduleFor(proxy).request(options), init);
  if (response.status !== 407) return response;
  await response.body?.cancel();
  throw proxyRefusal(response.status);
}

function moduleFor({ protocol }: URL): NodeHttp {
  return nodeModule(protocol.slice(0, -1));
}

async function exchange(request: NodeRequest, { body, onSent }: UploadInit): Promise<Response> {
  const response = await new Promise<NodeResponse>((resolve, reject) => {
    writeBody(request.on('response', resolve).on('error', reject), body, onSent);
  });
  const stream = nodeModule<NodeStream>('stream').Readable.toWeb(response);
  const isEmpty = response.statusCode === 204 || response.statusCode === 304;
  if (isEmpty) await stream.cancel();
  return new Response(isEmpty ? null : stream, { status: response.statusCode, headers: response.headers });
}

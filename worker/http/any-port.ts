/**
 * Node's `fetch` refuses the ports that browsers block, such as 6000 and 10080, and takes no certificates. Those requests go through
 * `node:http`, which is looked up at run time so that the SDK imports nothing.
 */
import { messageOf, isError } from '../errors.ts';

interface NodeResponse extends AsyncIterable<Uint8Array> {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
}

interface NodeRequest {
  on(name: 'error', listener: (error: Error) => void): NodeRequest;
  end(body: unknown): void;
}

interface NodeModules {
  getBuiltinModule?(id: 'node:stream'): {
    Readable: { toWeb(body: NodeResponse): ReadableStream<Uint8Array> };
  };
  getBuiltinModule?(id: 'node:tls'): { createSecureContext(options: TlsOptions): unknown };
  getBuiltinModule?(id: string): {
    request(url: URL, options: object, onResponse: (response: NodeResponse) => void): NodeRequest;
  };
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

const { process } = globalThis as { readonly process?: NodeModules };

export function fetchAnyPort(send: typeof fetch): typeof fetch {
  return async (input, init = {}) => {
    try {
      return await send(input, init);
    } catch (error) {
      const isBlocked = isError(error) && isError(error.cause) && error.cause.message === 'bad port';
      if (!isBlocked || typeof input !== 'string' || process?.getBuiltinModule === undefined) throw error;
      return nodeFetch(new URL(input), init, {});
    }
  };
}

/** Only the engine is shown the certificate. Other requests, as those for tokens, go to `send`. */
export function fetchWithTls(baseUrl: string, tls: TlsOptions, send: typeof fetch): typeof fetch {
  return (input, init = {}) =>
    typeof input === 'string' && input.startsWith(`${baseUrl}/`)
      ? nodeFetch(new URL(input), init, tls)
      : send(input, init);
}

/** Returns the reason why these options cannot be used, or null. */
export function tlsProblem(tls: TlsOptions): string | null {
  if (process?.getBuiltinModule === undefined) return "needs a runtime that has Node's modules";
  if ((tls.cert === undefined) !== (tls.key === undefined)) return 'needs cert and key together';
  // Node passes over authorities that it cannot read.
  const ca = tls.ca instanceof Uint8Array ? new TextDecoder().decode(tls.ca) : tls.ca;
  if (ca !== undefined && !/-----BEGIN .*CERTIFICATE/.test(ca))
    return 'has a ca that is not PEM; give the content of the file, not its name';
  try {
    process.getBuiltinModule('node:tls').createSecureContext(tls);
    return null;
  } catch (error) {
    return `must have a certificate and its key in PEM format: ${messageOf(error)}`;
  }
}

async function nodeFetch(
  url: URL,
  { method, headers, signal, body }: RequestInit,
  tls: TlsOptions,
): Promise<Response> {
  if (process?.getBuiltinModule === undefined) throw new Error("this runtime does not have Node's modules");
  const http = process.getBuiltinModule(`node:${url.protocol.slice(0, -1)}`);
  const response = await new Promise<NodeResponse>((resolve, reject) => {
    http
      .request(url, { method, headers, signal, ...tls }, resolve)
      .on('error', reject)
      .end(body);
  });
  const stream = process.getBuiltinModule('node:stream').Readable.toWeb(response);
  const isEmpty = response.statusCode === 204 || response.statusCode === 304;
  if (isEmpty) await stream.cancel();
  return new Response(isEmpty ? null : stream, { status: response.statusCode, headers: response.headers });
}

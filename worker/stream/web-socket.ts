/**
 * Opens a WebSocket with headers. On Node it prefers the package `ws`, which is looked up at run time: Node 20 has no WebSocket,
 * and that of later versions refuses the ports that browsers block, and cannot join writes.
 */
import type { TlsOptions } from '../http/any-port.ts';
import { tunnelAgent } from '../http/proxy-agents.ts';

/** The part of the standard `WebSocket` that a stream uses. */
export interface StreamSocket {
  send(text: string): void;
  close(): void;
  /** The package `ws` has this method, which closes without waiting for the other side. */
  terminate?(): void;
  /** Holds frames back until the microtasks that are already queued have run, so that they leave in one system call. */
  joinWrites?(): void;
  addEventListener(name: 'open' | 'close' | 'error' | 'message', listener: (event: unknown) => void): void;
}

export type OpenWebSocket = (url: string, headers: Readonly<Record<string, string>>) => StreamSocket;

interface Corkable {
  cork(): void;
  uncork(): void;
}

type SocketClass = new (
  url: string,
  options: object,
) => StreamSocket & {
  once?(name: 'upgrade', listener: (response: { readonly socket: Corkable }) => void): void;
};

interface Runtime {
  readonly WebSocket?: SocketClass;
  readonly navigator?: { readonly userAgent?: string };
  readonly process?: {
    getBuiltinModule?(id: 'node:module'): { createRequire(from: string): (name: string) => SocketClass };
  };
}

/** A frame may be as large as the answer to a fetch over HTTP. */
export const MAX_FRAME_BYTES = 256 * 1024 * 1024;

declare const require: (name: string) => SocketClass;

/**
 * A bundler sees this call and includes `ws`, so that the bundle needs no node_modules. The name `#ws` is defined only for
 * Node, which keeps the package out of bundles for other runtimes. An unbundled ES module has no `require`.
 */
function bundledWs(): SocketClass | undefined {
  try {
    return require('#ws');
  } catch {
    return undefined;
  }
}

/** @throws Error when the runtime has no WebSocket and `ws` is not installed */
export function openWebSocket(
  url: string,
  headers: Readonly<Record<string, string>>,
  tls: TlsOptions | null = null,
  proxy: URL | null = null,
): StreamSocket {
  const { WebSocket: Own, navigator, process } = globalThis as unknown as Runtime;
  // The standard class takes neither certificates nor a proxy.
  const Standard = tls === null && proxy === null ? Own : undefined;
  const isNode = navigator?.userAgent?.startsWith('Node.js') === true;
  if (Standard !== undefined && !isNode) return new Standard(url, { headers });
  let Ws: SocketClass | undefined;
  let cause: unknown;
  try {
    Ws = bundledWs() ?? process?.getBuiltinModule?.('node:module').createRequire(import.meta.url)('ws');
  } catch (error) {
    cause = error;
  }
  if (Ws === undefined && Standard !== undefined) return new Standard(url, { headers });
  if (Ws === undefined)
    throw new Error('this runtime has no WebSocket; install the package ws, or pass the option webSocket', {
      cause,
    });
  const agent =
    proxy === null ? undefined : tunnelAgent(proxy, url.startsWith('wss:') ? 'https' : 'http', {});
  const webSocket = new Ws(url, {
    headers,
    agent,
    maxPayload: MAX_FRAME_BYTES,
    perMessageDeflate: false,
    ...tls,
  });
  webSocket.once?.('upgrade', ({ socket }) => {
    webSocket.joinWrites = () => {
      socket.cork();
      void Promise.resolve().then(() => socket.uncork());
    };
  });
  return webSocket;
}

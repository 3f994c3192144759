/** Leads requests of `node:http` through a proxy. The proxy forwards a plain request, and opens a tunnel for TLS or a WebSocket. */
import { nodeModule } from './node-modules.ts';
import { hostOf, ipVersion, portOf, proxyCredentials } from './proxy.ts';

interface Socket {
  setTimeout(ms: number): void;
  destroy(): void;
}

interface ConnectRequest {
  once(name: 'error' | 'timeout', listener: (error: Error) => void): void;
  once(name: 'connect', listener: (response: { readonly statusCode: number }, socket: Socket) => void): void;
  destroy(reason: Error): void;
  end(): void;
}

interface Http {
  readonly Agent: new (options: object) => object;
  request(options: object): ConnectRequest;
}

interface Target {
  readonly host: string;
  readonly port: number | string;
}

type OnConnected = (error: Error | null, socket?: Socket) => void;

/** A proxy gets as long to open a tunnel as the runtime's `fetch` waits for a connection. */
const CONNECT_TIMEOUT_MS = 10_000;

/** Returns the options of a request that asks the proxy for an `http` URL. */
export function forwardOptions(proxy: URL, url: URL, headers: object): object {
  return requestTo(proxy, `${url.origin}${url.pathname}${url.search}`, { ...headers, host: url.host });
}

/** Returns an agent whose connections are tunnels (RFC 9110 §9.3.6). With `https`, the proxy sees no request. */
export function tunnelAgent(proxy: URL, scheme: 'http' | 'https', options: object): object {
  const createConnection = (target: Target, done: OnConnected): void =>
    openTunnel(proxy, target, (error, socket) => {
      if (error !== null || scheme === 'http') done(error, socket);
      else done(null, nodeModule<{ connect(options: object): Socket }>('tls').connect({ ...target, socket }));
    });
  return Object.assign(new (nodeModule<Http>(scheme).Agent)(options), { createConnection });
}

export function proxyRefusal(status: number): Error {
  const advice = status === 407 ? '; its URL needs the right user and password' : '';
  return proxyError(`PROXY_ANSWERED_${status}`, `the proxy answered ${status}${advice}`);
}

function openTunnel(proxy: URL, { host, port }: Target, done: OnConnected): void {
  const path = `${ipVersion(host) === 6 ? `[${host}]` : host}:${port}`;
  const request = nodeModule<Http>(proxy.protocol.slice(0, -1)).request({
    ...requestTo(proxy, path, { host: path }),
    method: 'CONNECT',
    agent: false,
    timeout: CONNECT_TIMEOUT_MS,
  });
  request.once('timeout', () => request.destroy(proxyError('PROXY_TIMEOUT', 'the proxy opened no tunnel')));
  request.once('error', done);
  request.once('connect', ({ statusCode }, socket) => {
    socket.setTimeout(0);
    if (statusCode >= 200 && statusCode < 300) return done(null, socket);
    socket.destroy();
    return done(proxyRefusal(statusCode));
  });
  request.end();
}

function requestTo(proxy: URL, path: string, headers: object): object {
  const host = hostOf(proxy);
  return {
    host,
    port: portOf(proxy),
    // Node would take the TLS server name from the `Host` header, which names the target.
    servername: ipVersion(host) === 0 ? host : '',
    path,
    headers: { ...headers, ...proxyCredentials(proxy) },
  };
}

function proxyError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

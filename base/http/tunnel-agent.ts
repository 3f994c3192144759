import { request as httpRequest } from 'node:http';
import { Agent, request as httpsRequest, type AgentOptions, type RequestOptions } from 'node:https';
import { isIPv6 } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect, type ConnectionOptions } from 'node:tls';
import { hostOf, portOf, proxyCredentials } from './proxy.ts';

/** A proxy gets as long to open a tunnel as the runtime's `fetch` waits for a connection. */
const CONNECT_TIMEOUT_MS = 10_000;

/** An HTTPS agent whose connections are tunnels through a proxy (RFC 9110 §9.3.6). The proxy sees no request. */
export class TunnelAgent extends Agent {
  readonly #proxy: URL;

  constructor(proxy: URL, options: AgentOptions) {
    super(options);
    this.#proxy = proxy;
  }

  override createConnection(
    options: RequestOptions,
    done: (error: Error | null, socket: Duplex) => void,
  ): undefined {
    const proxy = this.#proxy;
    const host = options.host ?? '';
    const path = `${isIPv6(host) ? `[${host}]` : host}:${options.port ?? 443}`;
    const fail = done as (error: Error) => void;
    const send = proxy.protocol === 'https:' ? httpsRequest : httpRequest;
    const headers = { host: path, ...proxyCredentials(proxy) };
    const request = send({
      host: hostOf(proxy),
      port: portOf(proxy),
      method: 'CONNECT',
      path,
      headers,
      agent: false,
    });
    const timer = setTimeout(() => request.destroy(proxyError('PROXY_TIMEOUT')), CONNECT_TIMEOUT_MS).unref();
    request.once('close', () => clearTimeout(timer)).once('error', fail);
    request.once('connect', ({ statusCode = 0 }, socket) => {
      clearTimeout(timer);
      if (statusCode >= 200 && statusCode < 300)
        return done(null, connect({ ...(options as ConnectionOptions), socket }));
      socket.destroy();
      return fail(proxyError(`PROXY_ANSWERED_${statusCode}`));
    });
    request.end();
  }
}

function proxyError(code: string): Error {
  return Object.assign(new Error('the proxy opened no tunnel'), { code });
}

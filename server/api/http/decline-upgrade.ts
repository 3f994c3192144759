/**
 * Serves a request that offers another protocol, such as Java's `Upgrade: h2c`, as an ordinary one (RFC 9110, 7.8).
 * The engine's own server never takes such a request for an upgrade (`upgrade.ts`). An application's server has already
 * done so when our listener hears of it, and has stopped reading HTTP from the connection.
 */
import http, { type IncomingMessage, type Server } from 'node:http';
import { Server as TlsServer } from 'node:tls';
import { hasBody } from './read-body.ts';
import { releaseSocket, responseToHandshake } from './upgrade.ts';

/** Earlier versions leave the body of an upgrade on the connection. */
const NODE_READS_BODY = Number.parseInt(process.versions.node, 10) >= 26;
const DEFAULT_MAX_HEADERS = 1_000;

export function declineUpgrade(server: Server, request: IncomingMessage, head: Buffer): void {
  const { socket } = request;
  // Another listener has answered.
  if (!socket.writable) return;
  const response = responseToHandshake(request, head);
  if (response === null) return;
  if (mayLackHeaders(server, request)) response.writeHead(431).end();
  else if (NODE_READS_BODY && hasBody(request)) {
    // The body cannot be put back, so this request is the last on its connection.
    socket.on('drain', () => response.emit('drain'));
    // A long poll must notice that its client has left.
    socket.on('end', () => socket.destroy());
    request.on('end', () => socket.resume());
    if (request.headers.expect?.toLowerCase() === '100-continue') response.writeContinue();
    server.emit('request', request, response);
  } else {
    releaseSocket(response);
    socket.unshift(headWithoutOffer(request));
    readRequests(server, socket);
  }
}

/**
 * Gives a connection back to the server. The documented way is an event, but that also reaches the application's listeners, which
 * would count the connection and add listeners to it again with each request. So Node's own listener is called where it is exported.
 */
function readRequests(server: Server, socket: IncomingMessage['socket']): void {
  const listener: unknown = Reflect.get(http, '_connectionListener');
  if (typeof listener === 'function') listener.call(server, socket);
  else server.emit(server instanceof TlsServer ? 'secureConnection' : 'connection', socket);
}

/** Node drops the headers beyond its limit. If `Content-Length` were among them, the body would be read as another request. */
function mayLackHeaders({ maxHeadersCount }: Server, { rawHeaders }: IncomingMessage): boolean {
  return maxHeadersCount !== 0 && rawHeaders.length / 2 >= (maxHeadersCount ?? DEFAULT_MAX_HEADERS);
}

function headWithoutOffer({ method = '', url = '', httpVersion, rawHeaders }: IncomingMessage): Buffer {
  const headers = rawHeaders.flatMap((name, index) =>
    index % 2 === 1 || name.toLowerCase() === 'upgrade' ? [] : `${name}:${rawHeaders[index + 1] ?? ''}\r\n`,
  );
  return Buffer.from(`${method} ${url} HTTP/${httpVersion}\r\n${headers.join('')}\r\n`, 'latin1');
}

/**
 * Lets a WebSocket handshake pass the same pipeline as any request, so that it is checked, authenticated and refused alike.
 * A route accepts it by an answer with `upgrade`.
 */
import { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

const WANTS_UPGRADE = Symbol('wants upgrade');

/**
 * Once a server listens for upgrades, Node gives it every request with an `Upgrade` header and stops reading its body. Java's
 * HTTP client sends `Upgrade: h2c` with ordinary requests. Node decides by this property, which hides all but handshakes.
 */
export class Request extends IncomingMessage {
  declare [WANTS_UPGRADE]: unknown;

  get upgrade(): boolean {
    if (this[WANTS_UPGRADE] !== true) return false;
    return this.method === 'CONNECT' || isHandshake(this);
  }

  set upgrade(value: boolean) {
    this[WANTS_UPGRADE] = value;
  }
}

export function isHandshake({ method, headers }: IncomingMessage): boolean {
  return method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket';
}

function destroySocket(this: Socket): void {
  this.destroy();
}

/** Creates the response object for a WebSocket handshake, which Node does not. Returns null if it had to close the connection. */
export function responseToHandshake(request: IncomingMessage, head: Buffer): ServerResponse | null {
  const { socket } = request;
  const response = new ServerResponse(request);
  socket.on('error', destroySocket);
  try {
    response.assignSocket(socket);
  } catch {
    // The handshake was pipelined after a request that has not been answered yet.
    socket.destroy();
    return null;
  }
  if (head.length > 0) socket.unshift(head);
  response.shouldKeepAlive = false;
  return response.on('finish', () => {
    if (response.statusCode !== 101) socket.destroySoon();
  });
}

/** Takes an unused response of `responseToHandshake` off its connection. */
export function releaseSocket(response: ServerResponse): void {
  response.detachSocket(response.req.socket.off('error', destroySocket));
}

/** Counts the response as sent, and leaves its connection to the new protocol. */
export function switchProtocols(response: ServerResponse): void {
  response.statusCode = 101;
  response.detachSocket(response.req.socket);
  response.emit('finish');
}

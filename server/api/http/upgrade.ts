/**
 * Lets a WebSocket handshake pass the same pipeline as any request, so that it is checked, authenticated and refused alike.
 * A route accepts it by an answer with `upgrade`.
 */
import { IncomingMessage, ServerResponse } from 'node:http';

const WANTS_UPGRADE = Symbol('wants upgrade');

/**
 * Once a server listens for upgrades, Node gives it every request with an `Upgrade` header and stops reading its body. Java's
 * HTTP client sends `Upgrade: h2c` with ordinary requests. Node decides by this property, which hides all but handshakes.
 */
export class Request extends IncomingMessage {
  declare [WANTS_UPGRADE]: unknown;

  get upgrade(): boolean {
    if (this[WANTS_UPGRADE] !== true) return false;
    return (
      this.method === 'CONNECT' ||
      (this.method === 'GET' && this.headers.upgrade?.toLowerCase() === 'websocket')
    );
  }

  set upgrade(value: boolean) {
    this[WANTS_UPGRADE] = value;
  }
}

/** Creates the response object for a WebSocket handshake, which Node does not. Returns null if it had to close the connection. */
export function responseToHandshake(request: IncomingMessage, head: Buffer): ServerResponse | null {
  const { socket } = request;
  const response = new ServerResponse(request);
  socket.on('error', () => socket.destroy());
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

/** Counts the response as sent, and leaves its connection to the new protocol. */
export function switchProtocols(response: ServerResponse): void {
  response.statusCode = 101;
  response.detachSocket(response.req.socket);
  response.emit('finish');
}

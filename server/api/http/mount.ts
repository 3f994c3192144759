/**
 * Serves the engine's routes in an HTTP server of the application. That server keeps its sockets, timeouts and TLS. The
 * types here are public, so this file imports nothing of the server.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { EngineError } from '../../../base/engine-error.ts';
import { declineUpgrade } from './decline-upgrade.ts';
import { hasBody } from './read-body.ts';
import { isHandshake, responseToHandshake } from './upgrade.ts';

export interface RequestHandler {
  /** Answers a request below the prefix. Any other goes to `next`, or gets 404 without one. */
  (request: IncomingMessage, response: ServerResponse, next?: () => void): void;
  /**
   * Handles the server's `upgrade` event, which brings workers' streams. It leaves other paths to other listeners.
   * A request that offers another protocol than WebSocket, such as `h2c`, is served as an ordinary one.
   */
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
}

/** Handles a request after the prefix was removed from its URL. If `refusal` is set, it responds with that error. */
export type TakeMounted = (
  request: IncomingMessage,
  response: ServerResponse,
  refusal: EngineError | null,
) => void;

const PREFIX = /^(?:\/(?!\.+(?:\/|$))[\w.~-]+)*$/;

/** One server may have several handlers, of which only one must serve a request. */
const ownListeners = new WeakSet<object>();
const declined = new WeakSet<IncomingMessage>();

/** @throws TypeError for a prefix that is no plain path */
export function mount(prefix: string, take: TakeMounted): RequestHandler {
  if (typeof prefix !== 'string' || !PREFIX.test(prefix))
    throw new TypeError(
      'the prefix must be a path such as "/workflow", with no slash at its end, or be left out',
    );
  const handle = (request: IncomingMessage, response: ServerResponse, next?: () => void): void => {
    if (!enter(request, prefix)) return next === undefined ? void response.writeHead(404).end() : next();
    // The application's server has already sent "100 Continue", and a second one would confuse the client.
    delete request.headers.expect;
    take(request, response, refusalOf(request));
  };
  const upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
    if (declined.has(request)) return;
    const { server } = request.socket as { server?: Server };
    const isOurs = urlBelow(request, prefix) !== null;
    if (server !== undefined && !isHandshake(request) && (isOurs || !hasOtherListeners(server))) {
      declined.add(request);
      process.nextTick(declineUpgrade, server, request, head);
      return;
    }
    if (!enter(request, prefix)) {
      // Node no longer closes unhandled upgrades once there is a listener, so close the socket if ours is the only one.
      if (server?.listenerCount('upgrade') === 1) socket.destroy();
      return;
    }
    const response = responseToHandshake(request, head);
    if (response === null) return;
    const message = `the server reads no body of a request with an Upgrade header; send it without, over HTTP/1.1`;
    take(
      request,
      response,
      hasBody(request) ? new EngineError('SUTRA.HTTP.REQUEST_MALFORMED', message) : null,
    );
  };
  ownListeners.add(upgrade);
  return Object.assign(handle, { upgrade });
}

/** A single listener has called ours, even if it is a function of the application. */
function hasOtherListeners(server: Server): boolean {
  const listeners = server.listeners('upgrade');
  return listeners.length > 1 && listeners.some((listener) => !ownListeners.has(listener));
}

/** Removes the prefix from the request's URL. Returns false if the URL is not below the prefix. */
function enter(request: IncomingMessage, prefix: string): boolean {
  const url = urlBelow(request, prefix);
  if (url !== null) request.url = url;
  return url !== null;
}

function urlBelow(
  request: IncomingMessage & { readonly originalUrl?: string },
  prefix: string,
): string | null {
  // Express has taken its own mount path off `url`.
  const url = request.originalUrl ?? request.url ?? '';
  const rest = url.slice(prefix.length);
  if (prefix !== '' && !(url.startsWith(prefix) && /^(?:[/?]|$)/.test(rest))) return null;
  return prefix === '' || rest.startsWith('/') ? rest : `/${rest}`;
}

function refusalOf(request: IncomingMessage): EngineError | null {
  if (hasBody(request) && (request.readableDidRead || request.readableEnded)) {
    return new EngineError(
      'SUTRA.HTTP.BODY_CONSUMED',
      "the application has already read this request's body; mount the engine's handler before any body parser",
    );
  }
  if (!isHandshake(request)) return null;
  return new EngineError(
    'SUTRA.STREAM.UPGRADE_REQUIRED',
    "the application's server does not pass upgrades to the engine; add server.on('upgrade', handler.upgrade)",
  );
}

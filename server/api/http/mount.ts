/**
 * Serves the engine's routes in an HTTP server of the application. That server keeps its sockets, timeouts and TLS. The
 * types here are public, so this file imports nothing of the server.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { EngineError } from '../../../base/engine-error.ts';
import { hasBody } from './read-body.ts';
import { responseToHandshake } from './upgrade.ts';

export interface RequestHandler {
  /** Answers a request below the prefix. Any other goes to `next`, or gets 404 without one. */
  (request: IncomingMessage, response: ServerResponse, next?: () => void): void;
  /** Handles the server's `upgrade` event, which brings workers' streams. It leaves other paths to other listeners. */
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
}

/** Handles a request after the prefix was removed from its URL. If `refusal` is set, it responds with that error. */
export type TakeMounted = (
  request: IncomingMessage,
  response: ServerResponse,
  refusal: EngineError | null,
) => void;

const PREFIX = /^(?:\/(?!\.+(?:\/|$))[\w.~-]+)*$/;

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
    if (!enter(request, prefix)) {
      const { server } = socket as { server?: NodeJS.EventEmitter };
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
  return Object.assign(handle, { upgrade });
}

/** Removes the prefix from the request's URL. Returns false if the URL is not below the prefix. */
function enter(request: IncomingMessage & { readonly originalUrl?: string }, prefix: string): boolean {
  // Express has taken its own mount path off `url`.
  const url = request.originalUrl ?? request.url ?? '';
  const rest = url.slice(prefix.length);
  if (prefix !== '' && !(url.startsWith(prefix) && /^(?:[/?]|$)/.test(rest))) return false;
  request.url = prefix === '' || rest.startsWith('/') ? rest : `/${rest}`;
  return true;
}

function refusalOf(request: IncomingMessage): EngineError | null {
  if (hasBody(request) && (request.readableDidRead || request.readableEnded)) {
    return new EngineError(
      'SUTRA.HTTP.BODY_CONSUMED',
      "the application has already read this request's body; mount the engine's handler before any body parser",
    );
  }
  if (request.headers.upgrade?.toLowerCase() !== 'websocket') return null;
  return new EngineError(
    'SUTRA.STREAM.UPGRADE_REQUIRED',
    "the application's server does not pass upgrades to the engine; add server.on('upgrade', handler.upgrade)",
  );
}

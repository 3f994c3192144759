/**
 * Callers while authentication is off. They have every grant except those that need the admin key.
 *
 * A1 Without a configured key, admin routes answer 503, unless the operator opened them on loopback.
 * A2 Open admin routes accept only requests from this machine that use a loopback name, were not forwarded by a proxy,
 *    and do not come from a page of another origin. This stops attacks through a local browser (DNS rebinding,
 *    cross-site posts). A desktop modeler may upload to Camunda's APIs, and use no other admin route.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { EngineError } from '../../../base/engine-error.ts';
import type { Settings } from '../../../config/settings.ts';
import type { Session } from '../http/access.ts';
import { needsAdminKey, type Grant } from '../http/grants.ts';
import { isUploadOfModeler } from '../http/origins.ts';
import { credentialsOf, digestOf, digestOfSecret } from './credentials.ts';

const LOOPBACK_ADDRESS = /^(?:127\.\d+\.\d+\.\d+|::1|::ffff:127\.\d+\.\d+\.\d+)$/;
const LOOPBACK_NAME = /^(?:localhost|127\.\d+\.\d+\.\d+|\[::1\])(?::\d+)?$/i;

type AdminCheck = (request: IncomingMessage) => void;

class AnonymousSession implements Session {
  readonly principal = null;
  readonly authority = null;
  readonly hasEnded = false;
  readonly #request: IncomingMessage;
  readonly #checkAdmin: AdminCheck;

  constructor(request: IncomingMessage, checkAdmin: AdminCheck) {
    this.#request = request;
    this.#checkAdmin = checkAdmin;
  }

  authorize(grant: Grant): void {
    if (needsAdminKey(grant)) this.#checkAdmin(this.#request);
  }

  scope(): null {
    return null;
  }

  signalWith(disconnected: AbortSignal): AbortSignal {
    return disconnected;
  }
}

export function anonymousSessions(settings: Settings['admin']): (request: IncomingMessage) => Session {
  const checkAdmin = adminCheck(settings);
  return (request) => new AnonymousSession(request, checkAdmin);
}

/** @returns a check that throws EngineError SUTRA.ADMIN.DISABLED, KEY_REQUIRED, KEY_INVALID, ORIGIN_REFUSED. */
function adminCheck(settings: Settings['admin']): AdminCheck {
  if (settings.apiKey !== null) {
    const expected = digestOfSecret(settings.apiKey);
    return ({ headers }) => {
      checkKey(headers, expected);
    };
  }
  if (settings.isOpen) return checkLocalCaller;
  return () => {
    throw new EngineError('SUTRA.ADMIN.DISABLED', 'the admin routes are off: sutra.admin.api-key is not set');
  };
}

function checkKey(headers: IncomingHttpHeaders, expected: string): void {
  const [given] = credentialsOf(headers);
  if (given === undefined) {
    throw new EngineError(
      'SUTRA.ADMIN.KEY_REQUIRED',
      'send the admin key as "Authorization: Bearer <key>" or as X-Api-Key',
    );
  }
  if (digestOf(given) !== expected) {
    throw new EngineError(
      'SUTRA.ADMIN.KEY_INVALID',
      'the admin key of this request is not the configured one',
    );
  }
}

function checkLocalCaller(request: IncomingMessage): void {
  const { headers, socket } = request;
  const isLocal =
    LOOPBACK_ADDRESS.test(socket.remoteAddress ?? '') &&
    (headers.host === undefined || LOOPBACK_NAME.test(headers.host)) &&
    !isForwarded(headers);
  const isOtherOrigin = headers.origin !== undefined && headers.origin !== `http://${headers.host ?? ''}`;
  const site = headers['sec-fetch-site'];
  const isCrossSite = typeof site === 'string' && site !== 'same-origin' && site !== 'none';
  if (isLocal && !isOtherOrigin && !isCrossSite) return;
  if (isLocal && isUploadOfModeler(request)) return;
  throw new EngineError(
    'SUTRA.ADMIN.ORIGIN_REFUSED',
    'the open admin routes answer only programs on this machine that call them directly, by a loopback name',
  );
}

const CLIENT_HEADERS = ['x-forwarded-for', 'x-real-ip', 'x-client-ip', 'true-client-ip', 'cf-connecting-ip'];
const PROXY_HEADERS = ['via', 'x-forwarded-proto', 'x-forwarded-host', 'forwarded'];

export function hasPassedProxy(headers: IncomingHttpHeaders): boolean {
  return [...CLIENT_HEADERS, ...PROXY_HEADERS].some((name) => headers[name] !== undefined);
}

/** A proxy may pass a request on only if it names the client, and every address that it names is on this machine. */
function isForwarded(headers: IncomingHttpHeaders): boolean {
  const clients = [
    ...CLIENT_HEADERS.flatMap((name) =>
      headers[name] === undefined ? [] : String(headers[name]).split(','),
    ),
    ...Array.from((headers.forwarded ?? '').matchAll(/\bfor="?([^";,]*)/gi), ([, client = '']) => client),
  ].map((client) => client.trim());
  if (clients.length === 0) return PROXY_HEADERS.some((name) => headers[name] !== undefined);
  return clients.some((client) => !LOOPBACK_ADDRESS.test(client) && !LOOPBACK_NAME.test(client));
}

/**
 * Authentication and authorisation. Every caller has every grant except those that need the admin key.
 *
 * A1 Without a configured key, admin routes answer 503, unless the operator opened them on loopback.
 * A2 Open admin routes accept only requests from this machine that use a loopback name and do not come from a page of
 *    another origin. This stops attacks through a local browser (DNS rebinding, cross-site posts).
 * A3 The key is compared in constant time, and never appears in a response or the log.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { EngineError } from '../../../base/engine-error.ts';
import type { Settings } from '../../../config/settings.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { needsAdminKey, type Grant } from './grants.ts';

export interface Caller {
  /** Null: authentication is off. */
  readonly principal: { readonly id: string; readonly name: string } | null;
  /** @throws EngineError with status 401 or 403, unless the caller has the grant somewhere */
  authorize(grant: Grant): void;
  /** Where the caller has the grant. Call `authorize` first for a grant that is not the route's own. */
  scope(grant: Grant): Scope;
}

export type Authenticate = (request: IncomingMessage) => Caller;

const LOOPBACK_ADDRESS = /^(?:127\.\d+\.\d+\.\d+|::1|::ffff:127\.\d+\.\d+\.\d+)$/;
const LOOPBACK_NAME = /^(?:localhost|127\.\d+\.\d+\.\d+|\[::1\])(?::\d+)?$/i;

export function authenticator(settings: Settings['admin']): Authenticate {
  const checkAdmin = adminCheck(settings);
  return (request) => ({
    principal: null,
    authorize: (grant) => {
      if (needsAdminKey(grant)) checkAdmin(request);
    },
    scope: () => null,
  });
}

/** @returns a check that throws EngineError SUTRA.ADMIN.DISABLED, KEY_REQUIRED, KEY_INVALID, ORIGIN_REFUSED. */
function adminCheck(settings: Settings['admin']): (request: IncomingMessage) => void {
  if (settings.apiKey !== null) {
    const expected = digest(Buffer.from(settings.apiKey, 'utf8'));
    return ({ headers }) => {
      checkKey(headers, expected);
    };
  }
  if (settings.isOpen) return checkLocalCaller;
  return () => {
    throw new EngineError('SUTRA.ADMIN.DISABLED', 'the admin routes are off: sutra.admin.api-key is not set');
  };
}

function checkKey(headers: IncomingHttpHeaders, expected: Buffer): void {
  const given = givenKey(headers);
  if (given === null) {
    throw new EngineError(
      'SUTRA.ADMIN.KEY_REQUIRED',
      'send the admin key as "Authorization: Bearer <key>" or as X-Api-Key',
    );
  }
  if (!timingSafeEqual(digest(Buffer.from(given, 'latin1')), expected)) {
    throw new EngineError(
      'SUTRA.ADMIN.KEY_INVALID',
      'the admin key of this request is not the configured one',
    );
  }
}

function givenKey(headers: IncomingHttpHeaders): string | null {
  const bearer = /^bearer +(\S.*)$/i.exec(headers.authorization ?? '')?.[1];
  if (bearer !== undefined) return bearer;
  const apiKey = headers['x-api-key'];
  return typeof apiKey === 'string' && apiKey !== '' ? apiKey : null;
}

/** Equal lengths for the comparison, whatever was sent. Node reads header values as Latin-1. */
function digest(key: Buffer): Buffer {
  return createHash('sha256').update(key).digest();
}

function checkLocalCaller({ headers, socket }: IncomingMessage): void {
  const isLocal =
    LOOPBACK_ADDRESS.test(socket.remoteAddress ?? '') &&
    (headers.host === undefined || LOOPBACK_NAME.test(headers.host));
  const isOtherOrigin = headers.origin !== undefined && headers.origin !== `http://${headers.host ?? ''}`;
  const site = headers['sec-fetch-site'];
  const isCrossSite = typeof site === 'string' && site !== 'same-origin' && site !== 'none';
  if (isLocal && !isOtherOrigin && !isCrossSite) return;
  throw new EngineError(
    'SUTRA.ADMIN.ORIGIN_REFUSED',
    'the open admin surface answers only programs on this machine that call it by a loopback name',
  );
}

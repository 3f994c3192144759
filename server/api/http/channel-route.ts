/** The route behind all paths that HTTP channels are bound to. A channel checks its own credentials and body size. */
import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import type { PathBinding } from '../../../channels/http/bindings.ts';
import { challengeOf, isHandshake, type BoundHandshake } from '../../../channels/http/handshake.ts';
import type { HttpIntake, HttpIntakeAnswer, HttpIntakeRequest } from '../../../channels/http/intake.ts';
import { requirePlace } from '../../../engine/deployments/scope-checks.ts';
import { isInScope, type Scope } from '../../../engine/ports/scope.ts';
import { makeProblem } from '../errors/problem.ts';
import { bytesAnswer, jsonAnswer, type Answer } from './answer.ts';
import { nothing } from './concerns.ts';
import type { Exchange } from './exchange.ts';
import { nativeProtocol } from './protocol.ts';
import type { Call, Route } from './route.ts';

/** This label is not the real path, because authors choose paths and a metric's labels must stay few. */
export const CHANNEL_ROUTE_PATH = 'http-channel';

/** A channel's own `auth` stands in for a principal, because the sender of a webhook has no key of ours. */
export function hasOwnAuth(binding: PathBinding): boolean {
  return binding.kind !== 'ambiguous' && binding.credentials.kind !== 'none';
}

/** @param grant may be `public` only if `hasOwnAuth` was true for the path in the same tick */
export function channelRoute(
  channels: HttpIntake,
  grant: 'messages:send' | 'public',
  isEngineKey: (value: string) => boolean,
): Route<{ path: string }> {
  return {
    method: 'POST',
    path: CHANNEL_ROUTE_PATH,
    concerns: { ids: ['answer.instanceId', 'answer.messageId', 'answerHeaders.sutra-instance-id'] },
    grant,
    protocol: nativeProtocol,
    params: z.object({ path: z.string() }),
    query: null,
    body: null,
    handle: async (call) => {
      const match = channels.match(call.params.path);
      if (match === null || !isVisible(match, call.scope))
        throw nativeProtocol.noRoute('POST', call.params.path, []);
      // Headers become part of the message, so one that may hold a key of the engine is removed. A channel removes its own.
      const { 'x-api-key': key } = call.headers;
      const isChannels = match.kind !== 'ambiguous' && match.credentials.headerName === 'x-api-key';
      const hasKey =
        call.caller.principal !== null || (typeof key === 'string' && !isChannels && isEngineKey(key));
      return answerOf(await channels.handle(match, hasKey ? withoutKey(call) : call));
    },
  };
}

/** A handshake has no body. One up to this size is read, so that its refusal can name the cause. */
const MAX_HANDSHAKE_BODY_BYTES = 65_536;

/** Returns the route of the channel's `handshake` if this request is one, or else null. It needs none of the channel's credentials. */
export function echoRouteFor(binding: PathBinding, { request, query }: Exchange): Route | null {
  const handshake = binding.kind === 'channel' ? binding.handshake : null;
  return handshake !== null && isHandshake(handshake, request.method, query) ? echoRoute(handshake) : null;
}

/** The sender chooses the answer's text. No browser runs it, because of its type and the headers of `security-headers.ts`. */
function echoRoute(handshake: BoundHandshake): Route {
  return {
    method: handshake.method,
    path: CHANNEL_ROUTE_PATH,
    concerns: nothing,
    grant: 'public',
    protocol: nativeProtocol,
    params: z.unknown(),
    query: null,
    body: null,
    handle: async (call) => {
      const body = await call.readBody(MAX_HANDSHAKE_BODY_BYTES);
      const challenge = challengeOf(handshake, call.rawQuery ?? '', body);
      return bytesAnswer(200, 'text/plain; charset=utf-8', Buffer.from(challenge));
    },
  };
}

/**
 * Answers the OPTIONS request with which a sender of CloudEvents asks for consent, or returns null for any other request. The
 * handshake grants no access, so it needs no credentials. Source: CloudEvents 1.0, "HTTP 1.1 Web Hooks", §4.
 */
export function handshakeAnswer(binding: PathBinding, { method, headers }: IncomingMessage): Answer | null {
  const origin = headers['webhook-request-origin'];
  if (method !== 'OPTIONS' || typeof origin !== 'string' || origin === '') return null;
  if (binding.kind !== 'channel' || binding.endpoint.ignoresEvents === true) return null;
  const consent = { allow: 'POST', 'webhook-allowed-origin': origin, 'webhook-allowed-rate': '*' };
  return bytesAnswer(200, 'text/plain', new Uint8Array(), consent);
}

/** It does not name the tenant, because the sender has shown no credential. */
export function removedPathError({ hasMoved }: { readonly hasMoved: boolean }): EngineError {
  const subject = 'the tenant of this path';
  return hasMoved
    ? new EngineError('SUTRA.TENANT.MOVED', `${subject} is served by the other side of a split`)
    : new EngineError('SUTRA.TENANT.REMOVED', `${subject} has been removed from this database`);
}

function withoutKey(call: Call & HttpIntakeRequest): HttpIntakeRequest {
  const { 'x-api-key': key, ...headers } = call.headers;
  return key === undefined
    ? call
    : {
        headers,
        rawQuery: call.rawQuery,
        signal: call.signal,
        isImpatient: call.isImpatient,
        readBody: (maxBytes, unpack) => call.readBody(maxBytes, unpack),
        releaseBody: () => call.releaseBody(),
      };
}

/** Whether the path is in the caller's tenant and module. @throws EngineError SUTRA.AUTH.FORBIDDEN if its channel is not granted */
export function isVisible(binding: PathBinding, scope: Scope): boolean {
  if (scope === null) return true;
  // An ambiguous path is hidden, because its error would name the modules that share it.
  if (binding.kind === 'ambiguous') return false;
  const { tenant, module, name: channel } = binding.endpoint;
  const ofAnyChannel = scope.map((entry) => ({ ...entry, channels: null }));
  if (!isInScope(ofAnyChannel, { tenant, module })) return false;
  requirePlace(scope, { tenant, module, channel });
  return true;
}

function answerOf(answer: HttpIntakeAnswer): Answer {
  switch (answer.kind) {
    case 'json':
      return jsonAnswer(answer.status, answer.value, answer.headers);
    case 'reply':
      return bytesAnswer(answer.status, answer.contentType, answer.body, answer.headers);
    case 'problem': {
      const { problem, headers } = makeProblem(answer.status, answer.code, answer.detail, answer.attributes);
      return { headers, ...nativeProtocol.refuse(problem, '') };
    }
  }
}

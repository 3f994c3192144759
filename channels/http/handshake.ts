/** Answers the request with which a sender of webhooks checks a channel's URL. It stores nothing and grants no access. */
import { EngineError } from '../../base/engine-error.ts';
import type { Handshake } from '../../base/http/channel-query.ts';
import type { PackageAccess, PackageSecret } from '../../config/package-access.ts';
import type { ChannelEndpoint } from '../../engine/ports/transport.ts';
import { equalsInConstantTime, unresolvedError } from './credentials.ts';
import { hasParameter, parameterInvalid, parameterOf } from './query.ts';

export interface BoundHandshake extends Handshake {
  /** The secret of `token`, or null if the handshake has none. */
  readonly secret: PackageSecret | null;
}

export function resolveHandshake(endpoint: ChannelEndpoint, access: PackageAccess): BoundHandshake | null {
  const { handshake } = endpoint;
  if (handshake === undefined) return null;
  if (handshake.token === undefined) return { ...handshake, secret: null };
  const { reference } = handshake.token;
  const found = access.secret(endpoint, reference, true);
  const isEmpty = found.ok && found.secret === '';
  return {
    ...handshake,
    secret: isEmpty ? { ok: false, isForbidden: false, message: `${reference} is empty` } : found,
  };
}

/** Messages are POSTs too, so only the parameter tells a handshake by POST from them. */
export function isHandshake(handshake: Handshake, method: string | undefined, query: string): boolean {
  return method === handshake.method && (method === 'GET' || hasParameter(query, handshake.echo));
}

/** Returns the text to answer with. @throws EngineError SUTRA.HTTP.QUERY_INVALID, SUTRA.HTTP_CHANNEL.* */
export function challengeOf(
  { echo, token, secret }: BoundHandshake,
  query: string,
  body: Uint8Array,
): string {
  // The sender of a message would take the 200 for an acknowledgement.
  if (body.length > 0) throw parameterInvalid(echo, 'is for the handshake, which has no body');
  const challenge = parameterOf(query, echo);
  if (challenge === null) throw parameterInvalid(echo, "is missing; the channel's handshake needs it");
  if (token === undefined) return challenge;
  if (secret?.ok !== true) throw unresolvedError();
  const given = parameterOf(query, token.parameter);
  if (given === null)
    throw new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED',
      `the handshake needs its token in the query parameter ${token.parameter}`,
    );
  if (equalsInConstantTime(given, secret.secret)) return challenge;
  throw new EngineError(
    'SUTRA.HTTP_CHANNEL.CREDENTIALS_INVALID',
    `the token in the query parameter ${token.parameter} is not that of the channel's handshake`,
  );
}

/** Checks the credentials of senders on inbound channels, and adds credentials to the requests of outbound channels. */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { EngineError } from '../../base/engine-error.ts';
import { isSigned, type OAuthClient } from '../../base/http/channel-auth.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import { authSecret, type PackageAccess } from '../../config/package-access.ts';
import type { ChannelEndpoint } from '../../engine/ports/transport.ts';
import { signatureHeaders, signingKey, type SigningKey } from './signatures.ts';

/** Carries a channel's credentials when their usual header is taken by the caller's own key. */
export const CHANNEL_AUTHORIZATION = 'sutra-channel-authorization';

/** Each kind of credential uses this header, unless the channel names another. */
const HEADERS = {
  bearer: 'authorization',
  basic: 'authorization',
  oauth2: 'authorization',
  'api-key': 'x-api-key',
  github: 'x-hub-signature-256',
  'standard-webhooks': 'webhook-signature',
  svix: 'svix-signature',
  stripe: 'stripe-signature',
  slack: 'x-slack-signature',
  // `hmac` always names its header, and `body-secret` uses none.
  hmac: '',
  'body-secret': '',
};

export interface BodySecret {
  readonly kind: 'body-secret';
  readonly headerName: null;
  /** The path of the field, with dots between its names. */
  readonly field: string;
  /** A sender may use any of these. */
  readonly secrets: readonly string[];
}

export type Credentials =
  | SigningKey
  | BodySecret
  | { readonly kind: 'none'; readonly headerName: null }
  | {
      readonly kind: 'oauth2';
      readonly headerName: string;
      readonly client: OAuthClient;
      readonly secret: string;
    }
  /** The channel's secret is not set or not allowed, so nothing is received or sent. `reason` is meant for the operator. */
  | {
      readonly kind: 'unresolved';
      readonly headerName: string;
      readonly isForbidden: boolean;
      readonly reason: string;
    }
  | {
      readonly kind: 'bearer' | 'basic' | 'api-key';
      /** The name is in lower case. */
      readonly headerName: string;
      /** Holds the header's whole value as it is sent: UTF-8, with one character for each byte. */
      readonly headerValue: string;
      /** A sender may also use any of these header values. */
      readonly others?: readonly string[];
    };

/** Returns the name of the header that carries the credentials, in lower case. */
export function credentialHeaderOf({ kind, name }: NonNullable<ChannelEndpoint['auth']>): string {
  return ((kind === 'basic' ? null : name) ?? HEADERS[kind]).toLowerCase();
}

export function resolveCredentials(endpoint: ChannelEndpoint, access: PackageAccess): Credentials {
  const { auth, unresolved } = endpoint;
  if (unresolved !== undefined)
    return { kind: 'unresolved', headerName: 'authorization', isForbidden: false, reason: unresolved };
  if (auth === null) return { kind: 'none', headerName: null };
  const headerName = credentialHeaderOf(auth);
  const found = authSecret(access, endpoint, auth, endpoint.direction === 'inbound');
  if (!found.ok)
    return { kind: 'unresolved', headerName, isForbidden: found.isForbidden, reason: found.message };
  const { secret, others = [] } = found;
  // A signing secret may have a line for each key.
  if (secret === '' || /\p{Cc}/u.test(isSigned(auth.kind) ? secret.replaceAll(/\r?\n/g, '') : secret)) {
    const reason = `${auth.reference} is empty or has a control character`;
    return { kind: 'unresolved', headerName, isForbidden: false, reason };
  }
  switch (auth.kind) {
    case 'bearer': {
      const valueOf = (token: string): string => wireText(`Bearer ${token}`);
      return { kind: 'bearer', headerName, headerValue: valueOf(secret), others: others.map(valueOf) };
    }
    case 'basic': {
      const encoded = Buffer.from(`${auth.name ?? ''}:${secret}`, 'utf8').toString('base64');
      return { kind: 'basic', headerName, headerValue: `Basic ${encoded}` };
    }
    case 'oauth2':
      if (auth.client === undefined) throw new InvariantError('oauth2 has no client');
      return { kind: 'oauth2', headerName, client: auth.client, secret };
    case 'api-key':
      return { kind: 'api-key', headerName, headerValue: wireText(secret) };
    case 'body-secret': {
      if (auth.field === undefined) throw new InvariantError('body-secret has no field');
      const secrets = secret.split(/\r?\n/).filter((each) => each !== '');
      if (secrets.length > 0) return { kind: 'body-secret', headerName: null, field: auth.field, secrets };
      return { kind: 'unresolved', headerName, isForbidden: false, reason: `${auth.reference} is blank` };
    }
    case 'hmac':
    case 'github':
    case 'standard-webhooks':
    case 'svix':
    case 'stripe':
    case 'slack':
      return (
        signingKey(auth.kind, headerName, secret, auth) ?? {
          kind: 'unresolved',
          headerName,
          isForbidden: false,
          reason: `${auth.reference} is blank, or is not whsec_ followed by base64 where that is expected`,
        }
      );
  }
}

/** Returns the headers that authenticate a request with this body and id. */
export function credentialHeaders(
  credentials: Credentials,
  body: Uint8Array,
  id: string,
): Readonly<Record<string, string>> {
  if ('keys' in credentials) return signatureHeaders(credentials, body, id);
  return 'headerValue' in credentials ? { [credentials.headerName]: credentials.headerValue } : {};
}

/** Lists every form in which the secret appears in a request. */
export function secretsIn(credentials: Credentials): readonly string[] {
  if (!('headerValue' in credentials)) return [];
  const { kind, headerValue } = credentials;
  const value = kind === 'api-key' ? headerValue : headerValue.replace(/^\S+ /, '');
  const plain = Buffer.from(value, kind === 'basic' ? 'base64' : 'latin1').toString();
  return [value, kind === 'basic' ? plain.slice(plain.indexOf(':') + 1) : plain];
}

/** Node and fetch read and write header values as Latin-1. */
function wireText(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}

/** @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED, CREDENTIALS_INVALID, AUTH_UNRESOLVED. */
export function checkCredentials(credentials: Credentials, headers: IncomingHttpHeaders): void {
  if (credentials.kind === 'none') return;
  if (credentials.kind === 'unresolved') throw unresolvedError();
  if ('keys' in credentials || credentials.kind === 'body-secret')
    throw new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED',
      'the channel takes only signed webhooks, on its own path',
    );
  if (credentials.kind === 'oauth2')
    throw new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED',
      'the channel only sends; it lets no sender in',
    );
  const attributes = { scheme: credentials.kind };
  const given = headers[CHANNEL_AUTHORIZATION] ?? headers[credentials.headerName];
  if (typeof given !== 'string' || given === '') {
    throw new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED',
      `the channel needs ${credentials.kind} credentials in the header ${credentials.headerName}`,
      { attributes },
    );
  }
  const isGiven = (expected: string): boolean =>
    equalsInConstantTime(normalised(given, credentials.kind), expected);
  if (!isGiven(credentials.headerValue) && credentials.others?.some(isGiven) !== true) {
    throw new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_INVALID',
      `the ${credentials.kind} credentials in the header ${credentials.headerName} are not those of the channel`,
      { attributes },
    );
  }
}

export function unresolvedError(): EngineError {
  return new EngineError(
    'SUTRA.HTTP_CHANNEL.AUTH_UNRESOLVED',
    'a secret or variable that the channel refers to is not set or not allowed',
  );
}

/** The scheme's name is case-insensitive, the credentials are not. RFC 9110 §11.1. */
function normalised(given: string, kind: 'bearer' | 'basic' | 'api-key'): string {
  if (kind === 'api-key') return given;
  const scheme = kind === 'bearer' ? 'Bearer' : 'Basic';
  const match = /^(\S+) +(\S.*)$/.exec(given);
  if (match?.[1]?.toLowerCase() !== scheme.toLowerCase()) return given;
  return `${scheme} ${match[2] ?? ''}`;
}

/** Compares hashes of the strings, so that the time does not depend on their lengths. */
export function equalsInConstantTime(given: string, expected: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(expected));
}

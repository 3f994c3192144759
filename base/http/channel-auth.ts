/** This says how a channel's senders authenticate, or how the engine authenticates to the channel's remote service. */
export interface ChannelAuth {
  readonly kind:
    | 'bearer'
    | 'basic'
    | 'api-key'
    | 'oauth2'
    | 'github'
    | 'standard-webhooks'
    | 'stripe'
    | 'slack'
    | 'svix'
    | 'hmac'
    | 'body-secret';
  /** The secret's reference, `env:NAME` or `secret:NAME`. The original package format allows a comma-separated list, or none. */
  readonly reference: string;
  /** A secret that is written out in a package of the original format. It is used if no reference is set. */
  readonly fallback?: string;
  /** This is the header's name for `api-key`, `github` and `hmac`, and the user for `basic`. */
  readonly name: string | null;
  /** The time of a signature may differ from the engine's by this much. */
  readonly toleranceMs?: number;
  /** Only `hmac` says how its header writes the signature. */
  readonly signature?: SignatureFormat;
  /** Only `body-secret` has the path of the secret's field, with dots between its names. */
  readonly field?: string;
  /** Only `oauth2` has a client. The channel's secret is then the client secret. */
  readonly client?: OAuthClient;
}

export interface SignatureFormat {
  /** This text comes before the signature. It may be empty. */
  readonly prefix: string;
  readonly encoding: 'hex' | 'base64';
}

const SIGNED_KINDS: ReadonlySet<string> = new Set<ChannelAuth['kind']>([
  'github',
  'standard-webhooks',
  'stripe',
  'slack',
  'svix',
  'hmac',
  'body-secret',
]);

/** Tells whether the kind is that of a signed webhook, whose proof needs the body. A secret in the body counts as a signature. */
export function isSigned(kind: string | undefined): boolean {
  return kind !== undefined && SIGNED_KINDS.has(kind);
}

/** The signed time may differ from the engine's clock by this much in either direction, unless the channel sets a tolerance. */
export const TIMESTAMP_TOLERANCE_SECONDS = 300;

export interface OAuthClient {
  readonly tokenUrl: string;
  readonly clientId: string;
  readonly scope: string | null;
  readonly audience: string | null;
  /** If this is false, the secret is sent in the header `Authorization`. */
  readonly isSecretInBody: boolean;
}

export function referencesOf({ reference }: Pick<ChannelAuth, 'reference'>): readonly string[] {
  return reference === '' ? [] : reference.split(',');
}

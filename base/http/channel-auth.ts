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
    | 'svix';
  /** The secret's reference, `env:NAME` or `secret:NAME`. The original package format allows a comma-separated list, or none. */
  readonly reference: string;
  /** A secret that is written out in a package of the original format. It is used if no reference is set. */
  readonly fallback?: string;
  /** This is the header's name for `api-key` and `github`, and the user for `basic`. */
  readonly name: string | null;
  /** The time of a signature may differ from the engine's by this much. */
  readonly toleranceMs?: number;
  /** Only `oauth2` has a client. The channel's secret is then the client secret. */
  readonly client?: OAuthClient;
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

/** How a channel's senders prove who they are, or how the engine does to the channel's remote service. */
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
  /** `env:NAME` or `secret:NAME`. The original package format may have several, between commas, or none. */
  readonly reference: string;
  /** The secret that a package of the original format has written out. It holds if no reference is set. */
  readonly fallback?: string;
  /** For `api-key` and `github`: the header's name. For `basic`: the user. */
  readonly name: string | null;
  /** How far the time of a signature may be from ours. */
  readonly toleranceMs?: number;
  /** For `oauth2`, whose secret is the client's. */
  readonly client?: OAuthClient;
}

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

/**
 * Keeps the connections and access tokens of outbound channels between requests. Secrets are read for each request, so a replaced
 * certificate takes effect without a restart.
 */
import { X509Certificate } from 'node:crypto';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';
import { getOrAdd } from '../../base/get-or-add.ts';
import type { OAuthClient } from '../../base/http/channel-auth.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type { ChannelEndpoint } from '../../engine/ports/transport.ts';
import { TokenCache } from './oauth.ts';
import { refused, untried, type Failure } from './responses.ts';

export interface ClientOptions {
  readonly access: PackageAccess;
  /** Sends a request without following redirects. It is `nodeFetch`, or returns a scenario's scripted responses. */
  readonly fetch: typeof fetch;
  /** Creates a `fetch` with other certificates. A scenario has none, so it reads no certificate and asks for no token. */
  readonly fetchWith?: ((secureContext: SecureContext) => typeof fetch) | undefined;
}

type Pems = NonNullable<ChannelEndpoint['tls']>;

/** All channels of a module that have the same `tls` and `auth` share these connections and tokens. */
interface SharedClient {
  /** The key says whether the usual certificate authorities are trusted too. */
  readonly fetches: Map<boolean, { readonly pems: string; readonly fetch: typeof fetch | Failure }>;
  tokens?: TokenCache;
}

export class Clients {
  readonly #options: ClientOptions;
  readonly #kept = new Map<string, SharedClient>();

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  /** Drops the clients that no live channel uses. Idle connections close by themselves. */
  keepOnly(endpoints: readonly ChannelEndpoint[]): void {
    const live = new Set(this.#kept.size === 0 ? [] : endpoints.map(keyOf));
    for (const key of this.#kept.keys()) if (!live.has(key)) this.#kept.delete(key);
  }

  /** Returns the endpoint's token cache, or null in a scenario. */
  tokensOf(endpoint: ChannelEndpoint, client: OAuthClient): TokenCache | null {
    if (this.#options.fetchWith === undefined) return null;
    return (this.#of(endpoint).tokens ??= new TokenCache(client));
  }

  /** @param trustsPublic also trusts the public certificate authorities, since a private API may have a public token endpoint */
  fetchOf(endpoint: ChannelEndpoint, trustsPublic = false): typeof globalThis.fetch | Failure {
    const { access, fetchWith } = this.#options;
    if (endpoint.tls === undefined || fetchWith === undefined) return this.#options.fetch;
    const pems: Record<string, string> = {};
    for (const [key, reference] of Object.entries(endpoint.tls)) {
      const found = access.secret(endpoint, reference);
      if (!found.ok) return (found.isForbidden ? refused : untried)(`${key} of tls: ${found.message}`);
      pems[key] = found.secret;
    }
    const { fetches } = this.#of(endpoint);
    const [known, text] = [fetches.get(trustsPublic), JSON.stringify(pems)];
    if (known?.pems === text) return known.fetch;
    const context = contextOf(pems, trustsPublic);
    const fetchOrFailure = typeof context === 'string' ? untried(context) : fetchWith(context);
    fetches.set(trustsPublic, { pems: text, fetch: fetchOrFailure });
    return fetchOrFailure;
  }

  #of(endpoint: ChannelEndpoint): SharedClient {
    return getOrAdd(this.#kept, keyOf(endpoint), () => ({ fetches: new Map() }));
  }
}

function keyOf({ tenant, module, tls, auth }: ChannelEndpoint): string {
  return JSON.stringify([tenant, module, tls, auth]);
}

/** Returns a TLS context or an error message. The error may be temporary, as a certificate and its key are replaced separately. */
function contextOf({ ca, ...client }: Pems, trustsPublic: boolean): SecureContext | string {
  let part = 'ca of tls is no certificate';
  try {
    // Node would silently ignore a `ca` that is no certificate, and then trust no server.
    if (ca !== undefined) new X509Certificate(ca).toString();
    part = 'cert and key of tls are no certificate and its unencrypted key';
    const trusted = ca === undefined ? {} : { ca: [ca, ...(trustsPublic ? rootCertificates : [])] };
    return createSecureContext({ ...client, ...trusted });
  } catch {
    return `${part} in PEM form`;
  }
}

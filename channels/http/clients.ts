/**
 * What outbound channels keep between requests: connections with their own certificates, and access tokens. Secrets are
 * read for each request, so a replaced certificate takes effect without a restart.
 */
import { X509Certificate } from 'node:crypto';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';
import { getOrAdd } from '../../base/get-or-add.ts';
import type { OAuthClient } from '../../base/http/channel-auth.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type { ChannelEndpoint } from '../../engine/ports/transport.ts';
import { TokenCache } from './oauth.ts';
import { refused, retry, type Failure } from './responses.ts';

export interface ClientOptions {
  readonly access: PackageAccess;
  /** `nodeFetch`, or a scenario's scripted answers. It follows no redirect. */
  readonly fetch: typeof fetch;
  /** The same with other certificates. Absent in a scenario, which then reads no certificate and asks for no token. */
  readonly fetchWith?: ((secureContext: SecureContext) => typeof fetch) | undefined;
}

type Pems = NonNullable<ChannelEndpoint['tls']>;

/** All channels of a module that have the same `tls` and `auth` share one of these. */
interface Kept {
  /** The key says whether the usual certificate authorities are trusted too. */
  readonly fetches: Map<boolean, { readonly pems: string; readonly fetch: typeof fetch | Failure }>;
  tokens?: TokenCache;
}

export class Clients {
  readonly #options: ClientOptions;
  readonly #kept = new Map<string, Kept>();

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  /** Forgets what no live channel uses. Idle connections close by themselves. */
  keepOnly(endpoints: readonly ChannelEndpoint[]): void {
    const live = new Set(this.#kept.size === 0 ? [] : endpoints.map(keyOf));
    for (const key of this.#kept.keys()) if (!live.has(key)) this.#kept.delete(key);
  }

  /** Null in a scenario. */
  tokensOf(endpoint: ChannelEndpoint, client: OAuthClient): TokenCache | null {
    if (this.#options.fetchWith === undefined) return null;
    return (this.#of(endpoint).tokens ??= new TokenCache(client));
  }

  /** @param trustsPublic besides the channel's own authority: a private API may have a public token endpoint */
  fetchOf(endpoint: ChannelEndpoint, trustsPublic = false): typeof globalThis.fetch | Failure {
    const { access, fetchWith } = this.#options;
    if (endpoint.tls === undefined || fetchWith === undefined) return this.#options.fetch;
    const pems: Record<string, string> = {};
    for (const [key, reference] of Object.entries(endpoint.tls)) {
      const found = access.secret(endpoint, reference);
      if (!found.ok) return (found.isForbidden ? refused : retry)(`${key} of tls: ${found.message}`);
      pems[key] = found.secret;
    }
    const { fetches } = this.#of(endpoint);
    const [known, text] = [fetches.get(trustsPublic), JSON.stringify(pems)];
    if (known?.pems === text) return known.fetch;
    const context = contextOf(pems, trustsPublic);
    const made = typeof context === 'string' ? retry(context) : fetchWith(context);
    fetches.set(trustsPublic, { pems: text, fetch: made });
    return made;
  }

  #of(endpoint: ChannelEndpoint): Kept {
    return getOrAdd(this.#kept, keyOf(endpoint), () => ({ fetches: new Map() }));
  }
}

function keyOf({ tenant, module, tls, auth }: ChannelEndpoint): string {
  return JSON.stringify([tenant, module, tls, auth]);
}

/** A string says what is wrong. It may pass: a certificate and its key are not replaced at the same moment. */
function contextOf({ ca, ...client }: Pems, trustsPublic: boolean): SecureContext | string {
  let part = 'ca of tls is no certificate';
  try {
    // Node would ignore such a text, and then trust nobody.
    if (ca !== undefined) new X509Certificate(ca).toString();
    part = 'cert and key of tls are no certificate and its unencrypted key';
    const trusted = ca === undefined ? {} : { ca: [ca, ...(trustsPublic ? rootCertificates : [])] };
    return createSecureContext({ ...client, ...trusted });
  } catch {
    return `${part} in PEM form`;
  }
}

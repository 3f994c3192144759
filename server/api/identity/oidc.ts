/**
 * Verifies the access tokens of OpenID Connect providers. A provider is first asked when a token or a login needs
 * it, so the engine starts, and keys work, while it is down.
 *
 * With an outage tolerance, the signing keys are also read in the background, so that even an idle replica has recent ones when
 * an outage begins.
 */
import type * as Jose from 'jose';
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { Poll } from '../../../base/wake-loop.ts';
import { within } from '../../../base/within.ts';
import { providerUrlProblem, type Issuer } from '../../../config/issuers.ts';
import type { OidcSettings } from '../../../config/settings.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { holderOf, lacksGroups, withScopeOfName, type TokenHolder } from './claims.ts';

/** Signing keys, and a token that they verified, are trusted this long before they are checked again. */
export const TRUST_MS = 300_000;
/** A token with an unknown key id, or a provider that is down, causes at most one request in this time. */
const COOLDOWN_MS = 1_000;
const TIMEOUT_MS = 5_000;
const BACKGROUND_READ_MS = 60_000;
/** If known keys may serve, a request waits only this long for newer ones, so that a provider that hangs costs no worker its lock. */
const STALE_WAIT_MS = 1_000;

export interface VerifiedToken {
  readonly holder: TokenHolder;
  /** Whether the provider left the user's groups out of the token, because there are too many. */
  readonly lacksGroups: boolean;
  /** The token's expiry by this process's clock, with the tolerance added. */
  readonly expiresAtMs: number;
}

/** A field that is not a safe URL counts as absent. Kubernetes, for one, may give a URN where no browser logs in. */
const endpoint = z
  .string()
  .refine((url) => providerUrlProblem(url) === null)
  .nullable()
  .catch(null);
const discoveryDocument = z.object({
  issuer: z.string(),
  jwks_uri: endpoint,
  authorization_endpoint: endpoint,
  token_endpoint: endpoint,
  end_session_endpoint: endpoint,
});
const keysDocument = z.object({ keys: z.array(z.looseObject({})) });
type RemoteKeys = ReturnType<typeof Jose.createRemoteJWKSet>;
type Discovery = z.output<typeof discoveryDocument>;

/** The settings that a browser needs for the authorization code flow with PKCE. */
export interface BrowserLogin {
  readonly issuer: string;
  readonly clientId: string;
  readonly scope: string;
  readonly audience: string;
  readonly authorizationEndpoint: string;
  readonly tokenEndpoint: string;
  readonly endSessionEndpoint: string | null;
}

/** Verifies tokens against all configured OIDC issuers. */
export class OidcProviders {
  readonly #settings: OidcSettings;
  readonly #first: OidcProvider;
  readonly #byIssuer: ReadonlyMap<unknown, OidcProvider>;
  readonly #poll = new Poll(BACKGROUND_READ_MS, () => {
    for (const provider of [this.#first, ...this.#byIssuer.values()]) void provider.readKeys();
  });

  constructor(settings: OidcSettings, send: typeof fetch, log: Log) {
    const { audience, moreAudiences, audienceClaim, moreIssuers, outageToleranceMs } = settings;
    const first = { ...settings, name: null, audiences: [audience, ...moreAudiences], audienceClaim };
    this.#settings = settings;
    this.#first = new OidcProvider(first, outageToleranceMs, send, log);
    this.#byIssuer = new Map(
      moreIssuers.map((each) => [each.issuer, new OidcProvider(each, outageToleranceMs, send, log)]),
    );
  }

  start(): void {
    if (this.#settings.outageToleranceMs > 0) this.#poll.wake();
  }

  stop(): Promise<void> {
    return this.#poll.stop();
  }

  /**
   * Returns the reason, as a string, if the token is not valid.
   * @throws EngineError SUTRA.AUTH.PROVIDER_UNAVAILABLE
   */
  async verify(token: string): Promise<VerifiedToken | string> {
    // Loaded late: most engines never need it, and every start would wait for it.
    const jose = await import('jose');
    const { clockToleranceMs, moreIssuers } = this.#settings;
    try {
      // The unverified claim only chooses the keys, and is checked with the signature.
      const provider = this.#byIssuer.get(jose.decodeJwt(token).iss) ?? this.#first;
      const { issuer } = provider;
      const options = {
        issuer: issuer.issuer,
        clockTolerance: clockToleranceMs / 1000,
        requiredClaims: ['exp'],
      };
      const { payload } = await jose.jwtVerify(token, await provider.keys(), options);
      const holder = holderOf(
        payload,
        issuer,
        moreIssuers.flatMap(({ name }) => name ?? []),
      );
      if (typeof holder === 'string') return holder;
      const expiresAtMs = (payload.exp ?? 0) * 1000 + clockToleranceMs;
      return { holder, lacksGroups: lacksGroups(payload, issuer), expiresAtMs };
    } catch (error) {
      if (error instanceof EngineError) throw error;
      if (error instanceof jose.errors.JWTExpired) return 'the token has expired';
      if (error instanceof jose.errors.JWTClaimValidationFailed)
        return `the token's claim "${error.claim}" is not accepted`;
      return 'the token is not signed by the configured provider';
    }
  }

  /** Returns null if no client is configured, or the provider has no login. @throws EngineError SUTRA.AUTH.PROVIDER_UNAVAILABLE */
  async browserLogin(): Promise<BrowserLogin | null> {
    const { issuer, clientId, nameClaim, audience } = this.#settings;
    if (clientId === null) return null;
    const scope = withScopeOfName(this.#settings.scope, nameClaim);
    const found = await this.#first.discover();
    const { authorization_endpoint: authorizationEndpoint, token_endpoint: tokenEndpoint } = found;
    if (authorizationEndpoint === null || tokenEndpoint === null) return null;
    const endSessionEndpoint = found.end_session_endpoint;
    return { issuer, clientId, scope, audience, authorizationEndpoint, tokenEndpoint, endSessionEndpoint };
  }
}

/** Fetches and caches one issuer's discovery document and keys, so that an unavailable issuer delays no other. */
class OidcProvider {
  readonly issuer: Issuer;
  readonly #outageToleranceMs: number;
  readonly #fetch: typeof fetch;
  readonly #log: Log;
  #discovery: Promise<Discovery> | null = null;
  #keys: RemoteKeys | null = null;
  /** The time is by the wall clock, by which jose ages the keys too. */
  #keysReadAt = -Infinity;
  #failure: { readonly error: EngineError; readonly until: number } | null = null;

  constructor(issuer: Issuer, outageToleranceMs: number, send: typeof fetch, log: Log) {
    this.issuer = issuer;
    this.#outageToleranceMs = outageToleranceMs;
    this.#fetch = send;
    this.#log = log;
  }

  /** jose keeps the keys for the whole tolerance, but a provider that answers is still asked after `TRUST_MS`. */
  async keys(): Promise<Jose.JWTVerifyGetKey> {
    const keys = await this.#remoteKeys();
    if (keys.fresh && Date.now() - this.#keysReadAt > TRUST_MS)
      await within(STALE_WAIT_MS, this.readKeys(), undefined);
    return keys;
  }

  /** Never rejects. A failure is logged, and leaves the known keys as they are. */
  readKeys(): Promise<void> {
    return this.#remoteKeys()
      .then((keys) => keys.reload())
      .catch(() => {});
  }

  async #remoteKeys(): Promise<RemoteKeys> {
    const jose = await import('jose');
    const url = this.issuer.jwksUrl ?? (await this.discover()).jwks_uri ?? '';
    return (this.#keys ??= jose.createRemoteJWKSet(new URL(url), {
      cacheMaxAge: TRUST_MS + this.#outageToleranceMs,
      cooldownDuration: COOLDOWN_MS,
      [jose.customFetch]: async () => {
        const found = await this.#get(url, keysDocument);
        this.#keysReadAt = Date.now();
        return Response.json(found);
      },
    }));
  }

  discover(): Promise<Discovery> {
    const { issuer, jwksUrl } = this.issuer;
    const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const usable = discoveryDocument
      .refine((found) => found.issuer === issuer, {
        path: ['issuer'],
        error: 'differs from the configured issuer',
      })
      .refine((found) => (jwksUrl ?? found.jwks_uri) !== null, {
        path: ['jwks_uri'],
        error: 'is not an https URL',
      });
    this.#discovery ??= this.#get(url, usable).catch((error: unknown) => {
      this.#discovery = null;
      throw error;
    });
    return this.#discovery;
  }

  async #get<Value>(url: string, schema: z.ZodType<Value>): Promise<Value> {
    if (this.#failure !== null && performance.now() < this.#failure.until) throw this.#failure.error;
    try {
      const headers = { accept: 'application/json, application/jwk-set+json' };
      const response = await this.#fetch(url, { headers, signal: AbortSignal.timeout(TIMEOUT_MS) });
      const text = await response.text();
      if (response.status !== 200) throw new Error(`it answered ${response.status}`);
      return schema.parse(JSON.parse(text));
    } catch (cause) {
      const reason = cause instanceof z.ZodError ? z.prettifyError(cause) : String(cause);
      this.#log.warn('oidc.provider-unavailable', { url, reason });
      const message = 'the identity provider cannot be used just now; the log has the reason';
      const error = new EngineError('SUTRA.AUTH.PROVIDER_UNAVAILABLE', message, { cause });
      this.#failure = { error, until: performance.now() + COOLDOWN_MS };
      throw error;
    }
  }
}

/**
 * Verifies the access tokens of one OpenID Connect provider. The provider is first asked when a token or a login needs
 * it, so the engine starts, and keys work, while it is down.
 */
import type { JWTPayload, JWTVerifyGetKey } from 'jose';
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { providerUrlProblem } from '../../../config/rows/auth.ts';
import type { OidcSettings } from '../../../config/settings.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';

/** How long signing keys, and a token that they verified, are trusted without another look. */
export const TRUST_MS = 300_000;
/** A token with an unknown key id, or a provider that is down, causes at most one request in this time. */
const COOLDOWN_MS = 1_000;
const TIMEOUT_MS = 5_000;

export interface VerifiedToken {
  readonly subject: string;
  readonly name: string;
  readonly groups: readonly string[];
  /** By this process's clock, with the tolerance added. */
  readonly expiresAtMs: number;
}

const providerUrl = z.string().refine((url) => providerUrlProblem(url) === null, 'is not an https URL');
const discoveryDocument = z.object({
  issuer: z.string(),
  jwks_uri: providerUrl,
  authorization_endpoint: providerUrl.optional(),
  token_endpoint: providerUrl.optional(),
  end_session_endpoint: providerUrl.optional(),
});
type Discovery = z.output<typeof discoveryDocument>;

/** What a browser needs for the authorization code flow with PKCE. */
export interface BrowserLogin {
  readonly issuer: string;
  readonly clientId: string;
  readonly scope: string;
  readonly audience: string;
  readonly authorizationEndpoint: string;
  readonly tokenEndpoint: string;
  readonly endSessionEndpoint: string | null;
}

export class OidcProvider {
  readonly #settings: OidcSettings;
  readonly #fetch: typeof fetch;
  readonly #log: Log;
  #discovery: Promise<Discovery> | null = null;
  #keys: JWTVerifyGetKey | null = null;
  #failure: { readonly error: EngineError; readonly until: number } | null = null;

  constructor(settings: OidcSettings, send: typeof fetch, log: Log) {
    this.#settings = settings;
    this.#fetch = send;
    this.#log = log;
  }

  /**
   * Returns the reason, as a string, if the token is not valid.
   * @throws EngineError SUTRA.AUTH.PROVIDER_UNAVAILABLE
   */
  async verify(token: string): Promise<VerifiedToken | string> {
    // Loaded late: most engines never need it, and every start would wait for it.
    const jose = await import('jose');
    const { issuer, audience, jwksUrl, clockToleranceMs } = this.#settings;
    const url = jwksUrl ?? (await this.#discover()).jwks_uri;
    this.#keys ??= jose.createRemoteJWKSet(new URL(url), {
      cacheMaxAge: TRUST_MS,
      cooldownDuration: COOLDOWN_MS,
      [jose.customFetch]: async () =>
        Response.json(await this.#get(url, z.object({ keys: z.array(z.looseObject({})) }))),
    });
    try {
      const options = { issuer, audience, clockTolerance: clockToleranceMs / 1000, requiredClaims: ['exp'] };
      return this.#read((await jose.jwtVerify(token, this.#keys, options)).payload);
    } catch (error) {
      if (error instanceof EngineError) throw error;
      if (error instanceof jose.errors.JWTExpired) return 'the token has expired';
      if (error instanceof jose.errors.JWTClaimValidationFailed)
        return `the token's claim "${error.claim}" is not accepted`;
      return 'the token is not signed by the configured provider';
    }
  }

  /** Null: no client is configured. @throws EngineError SUTRA.AUTH.PROVIDER_UNAVAILABLE */
  async browserLogin(): Promise<BrowserLogin | null> {
    const { issuer, clientId, scope, audience } = this.#settings;
    if (clientId === null) return null;
    const found = await this.#discover();
    const { authorization_endpoint: authorizationEndpoint, token_endpoint: tokenEndpoint } = found;
    if (authorizationEndpoint === undefined || tokenEndpoint === undefined) return null;
    const endSessionEndpoint = found.end_session_endpoint ?? null;
    return { issuer, clientId, scope, audience, authorizationEndpoint, tokenEndpoint, endSessionEndpoint };
  }

  #read(claims: JWTPayload): VerifiedToken | string {
    const { nameClaim, groupsClaim, clockToleranceMs } = this.#settings;
    const { sub: subject, exp = 0 } = claims;
    if (!isName(subject)) return 'the token has no usable claim "sub"';
    const name = claimAt(claims, nameClaim);
    return {
      subject,
      name: isName(name) ? name : subject,
      // Some providers send a single group as a string.
      groups: groupsClaim === null ? [] : [claimAt(claims, groupsClaim)].flat().filter(isName),
      expiresAtMs: exp * 1000 + clockToleranceMs,
    };
  }

  #discover(): Promise<Discovery> {
    const { issuer } = this.#settings;
    const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const ofIssuer = discoveryDocument.refine((found) => found.issuer === issuer, {
      path: ['issuer'],
      error: 'differs from sutra.auth.oidc.issuer',
    });
    this.#discovery ??= this.#get(url, ofIssuer).catch((error: unknown) => {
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

/** Names are stored, in the audit log for one, and PostgreSQL's text cannot hold every string. */
function isName(value: unknown): value is string {
  return typeof value === 'string' && /^[^\p{Cc}\p{Cs}]{1,255}$/u.test(value);
}

/** A claim of exactly this name, such as `https://example.com/groups`, or else the one at this dotted path. */
function claimAt(claims: JWTPayload, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name];
  return name.split('.').reduce<unknown>((inner, key) => Reflect.get(Object(inner) as object, key), claims);
}

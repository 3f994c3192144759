/**
 * Finds the principal behind a request's credential: the admin key, a principal's key, or an OIDC token.
 *
 * I1 A credential that was accepted before costs one hash and one look-up in memory.
 * I2 Only valid credentials get a session, and there are at most `MAX_SESSIONS`. Wrong ones are not remembered.
 * I3 A session ends when its credential expires or is revoked, when its principal changes, or when its worker's tenants are removed.
 * I4 A credential is refused only after a fresh read, so a key works on every replica as soon as it is created.
 * I5 Whoever may do user tasks has a linked principal's name, or the configured claim's. Under another, `excluded-users` would miss them.
 */
import type { IncomingMessage } from 'node:http';
import { v5, NIL } from 'uuid';
import { EngineError } from '../../../base/engine-error.ts';
import type { OidcSettings, Settings } from '../../../config/settings.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import type { Authority, Guard, NameFault, Principal, Session } from '../http/access.ts';
import { holds } from '../http/grants.ts';
import { anonymousSessions } from './anonymous.ts';
import type { TokenHolder } from './claims.ts';
import { credentialsOf, digestOf, digestOfSecret, KEY_PREFIX } from './credentials.ts';
import { PrincipalDirectory, type StoredPrincipal } from './directory.ts';
import { TRUST_MS, type OidcProviders } from './oidc.ts';
import { PrincipalSession } from './principal-session.ts';

/** Above this number, which is a guess, the oldest session ends. Its credential is checked again at its next use. */
export const MAX_SESSIONS = 20_000;

export const ADMIN_KEY_PRINCIPAL: Principal = {
  id: NIL,
  name: 'admin-key',
  groups: [],
  grants: [{ role: 'admin', tenant: null, module: null, channels: null }],
};

/** A verified credential, whose principal may since have been removed or disabled. */
interface Credential {
  readonly authority: Authority;
  /** Looks the principal up in the present directory. A string is the reason why there is none. */
  readonly principal: () => Principal | string;
  readonly hasExpired: () => boolean;
  /** The monotonic time after which the credential's signature is checked again. */
  readonly trustedUntil: number;
}

export interface AuthenticatorOptions {
  readonly settings: Pick<Settings, 'admin' | 'auth'>;
  readonly database: Database;
  readonly provider: OidcProviders | null;
  readonly log: Log;
}

export class Authenticator {
  readonly directory: PrincipalDirectory;
  readonly isRequired: boolean;
  readonly #oidc: OidcSettings | null;
  readonly #provider: OidcProviders | null;
  readonly #anonymous: (request: IncomingMessage) => Session;
  readonly #adminDigest: string | null;
  readonly #adminSession = new PrincipalSession(ADMIN_KEY_PRINCIPAL, { kind: 'adminKey' });
  /** The sessions by their credential's digest, oldest first. */
  readonly #sessions = new Map<string, { credential: Credential; readonly session: PrincipalSession }>();

  constructor({ settings: { admin, auth }, database, provider, log }: AuthenticatorOptions) {
    this.directory = new PrincipalDirectory(database, log, (hasChanged) => this.#review(hasChanged));
    this.isRequired = auth.mode === 'required';
    this.#oidc = auth.oidc;
    this.#provider = provider;
    this.#anonymous = anonymousSessions(admin);
    this.#adminDigest = admin.apiKey === null ? null : digestOfSecret(admin.apiKey);
  }

  authenticate(request: IncomingMessage, { grant, isAuthRequired }: Guard): Session | Promise<Session> {
    if (grant === 'public' || !(this.isRequired || isAuthRequired === true)) return this.#anonymous(request);
    const given = credentialsOf(request.headers);
    for (const text of given) {
      const digest = digestOf(text);
      if (digest === this.#adminDigest) return this.#adminSession;
      const known = this.#sessions.get(digest);
      if (known === undefined || known.credential.hasExpired()) continue;
      // A stale directory is good enough for reading metrics, which are needed most while the database is down.
      const isCurrent = this.directory.isFresh || grant === 'metrics:read';
      if (isCurrent && performance.now() < known.credential.trustedUntil) return known.session;
    }
    return this.#admit(given);
  }

  /** Returns the credential's present principal, or null. A token's expiry does not count, because it only ends a login. */
  async principalBy(authority: Authority): Promise<Principal | null> {
    if (authority.kind === 'adminKey') return this.#adminDigest === null ? null : ADMIN_KEY_PRINCIPAL;
    const lookUp = (): Principal | null => {
      const found =
        authority.kind === 'key' ? this.#key(authority.digest).principal() : this.#principalOf(authority);
      const hasExpired = authority.kind === 'key' && this.#key(authority.digest).hasExpired();
      return typeof found === 'string' || hasExpired ? null : found;
    };
    if (!this.directory.isFresh || lookUp() === null) await this.directory.refresh();
    return lookUp();
  }

  /** Returns the id that a subject's tokens have while no principal is linked to it. */
  idOfSubject(subject: string): string {
    return v5(`${this.#oidc?.issuer ?? ''} ${subject}`, v5.URL);
  }

  /** Ends the chosen sessions, which wakes their waiting requests and closes their streams. */
  endSessions(isChosen: (session: Session) => boolean): void {
    for (const [digest, { session }] of this.#sessions) if (isChosen(session)) this.#end(digest);
  }

  async #admit(given: readonly string[]): Promise<Session> {
    let reason: string | null = null;
    for (const text of given) {
      const digest = digestOf(text);
      const credential = text.startsWith(KEY_PREFIX) ? this.#key(digest) : await this.#token(text);
      const session = typeof credential === 'string' ? credential : await this.#open(digest, credential);
      if (typeof session !== 'string') return session;
      reason ??= session;
    }
    throw new EngineError(
      'SUTRA.AUTH.UNAUTHENTICATED',
      reason ??
        'send a key or a token as "Authorization: Bearer <key>", or a key as the password of Basic; createWorker and createClient take it from ENGINE_API_KEY',
    );
  }

  async #open(digest: string, credential: Credential): Promise<Session | string> {
    if (!this.directory.isFresh || typeof credential.principal() === 'string') await this.directory.refresh();
    const principal = credential.principal();
    if (typeof principal === 'string') return principal;
    if (credential.hasExpired()) return 'the credential has expired';
    const session =
      this.#sessions.get(digest)?.session ?? new PrincipalSession(principal, credential.authority);
    this.#sessions.set(digest, { credential, session });
    const [oldest] = this.#sessions.size > MAX_SESSIONS ? this.#sessions.keys() : [];
    if (oldest !== undefined) this.#end(oldest);
    return session;
  }

  #key(digest: string): Credential {
    const { directory } = this;
    return {
      authority: { kind: 'key', digest },
      principal: () => {
        const key = directory.key(digest);
        return key === undefined ? 'the key is unknown or was revoked' : enabled(key.principal);
      },
      hasExpired: () => (directory.key(digest)?.expiresAtMs ?? Infinity) <= directory.nowMs,
      trustedUntil: Infinity,
    };
  }

  async #token(text: string): Promise<Credential | string> {
    if (!/^[\w-]+\.[\w-]+\.[\w-]*$/.test(text)) return 'the credential is not a known key or a JWT';
    if (this.#provider === null) return 'tokens are not accepted: sutra.auth.oidc.issuer is not set';
    const token = await this.#provider.verify(text);
    if (typeof token === 'string') return token;
    return {
      authority: { kind: 'token', ...token.holder },
      principal: () => {
        const found = this.#principalOf(token.holder);
        return typeof found === 'string' && token.lacksGroups
          ? `${found}, and its provider has left out its groups`
          : found;
      },
      hasExpired: () => token.expiresAtMs <= Date.now(),
      trustedUntil: performance.now() + TRUST_MS,
    };
  }

  /** Builds a token's principal. Its grants come only from the linked principal and the mapped groups. */
  #principalOf({ issuerName = 'oidc', subject, name, nameFault, groups }: TokenHolder): Principal | string {
    const { groupGrants = [] } = this.#oidc ?? {};
    const grants = groupGrants.filter(({ group }) => groups.includes(group)).map(({ grant }) => grant);
    const stored = this.directory.linkedTo(subject);
    if (stored === undefined) {
      if (grants.length === 0)
        return `the token's subject ${JSON.stringify(subject)} is not linked to a principal`;
      const refusal = nameFault === undefined ? null : nameRefusal(nameFault, grants);
      if (refusal !== null) return refusal;
      // No stored principal's name has a colon, so this name cannot be mistaken for another user's in an assignment.
      return { id: this.idOfSubject(subject), name: `${issuerName}:${name}`, groups, grants };
    }
    const linked = enabled(stored);
    if (typeof linked === 'string') return linked;
    return {
      ...linked,
      groups: [...new Set([...linked.groups, ...groups])],
      grants: [...linked.grants, ...grants],
    };
  }

  #review(hasChanged: boolean): void {
    for (const [digest, { credential, session }] of this.#sessions) {
      const isSame =
        !hasChanged || JSON.stringify(credential.principal()) === JSON.stringify(session.principal);
      if (!isSame || credential.hasExpired()) this.#end(digest);
    }
  }

  #end(digest: string): void {
    this.#sessions.get(digest)?.session.end();
    this.#sessions.delete(digest);
  }
}

/** Returns null for the token of a program, such as a worker, which has no address and can cast no vote (I5). */
function nameRefusal({ kind, claim }: NameFault, grants: Principal['grants']): string | null {
  const named = `claim ${JSON.stringify(claim)}, which names its user (name-claim)`;
  const orLink = 'or link the subject to a principal';
  if (kind === 'unverified')
    return `the provider has not verified the token's ${named}: have it verified, ${orLink}`;
  if (!grants.some(({ role }) => holds(role, 'user-tasks:work'))) return null;
  return `the token has no usable ${named}: have the provider put it into access tokens, ${orLink}`;
}

function enabled({
  id,
  name,
  groups,
  grants,
  isDisabled,
  actsForUsers,
}: StoredPrincipal): Principal | string {
  if (isDisabled) return `the principal ${name} is disabled`;
  return { id, name, groups, grants, ...(actsForUsers && { actsForUsers }) };
}

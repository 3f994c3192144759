/**
 * The `Authorization` header of calls to the engine: a fixed key or token, or a token that is renewed.
 *
 * - A token is renewed after half of its life, in the background. Calls wait only when there is no usable token.
 * - One renewal runs at a time. After a failed one the old token is used until it expires.
 * - No error message contains a key, a token, a secret or the response of the token endpoint.
 */
import { messageOf } from '../errors.ts';
import { isObject, objectOf } from '../task.ts';
import { monotonicNow } from '../timing.ts';
import { HttpCaller } from './http-call.ts';

/** The worker gets its tokens with these, by the OAuth 2.0 client credentials grant. */
export interface ClientCredentials {
  readonly tokenUrl: string;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly scope?: string;
  readonly audience?: string;
}

export interface AccessToken {
  readonly token: string;
  /** Default: the `exp` of a JWT. Any other token is used until the engine refuses it. */
  readonly expiresAt?: Date;
}

export type TokenFunction = () => string | AccessToken | Promise<string | AccessToken>;

/** A key or token that stays the same, a function that returns the current one, or client credentials. */
export type Auth = string | TokenFunction | ClientCredentials;

interface HeldToken {
  readonly header: string;
  /** This time and `renewAt` are in monotonic milliseconds. */
  readonly expiresAt: number;
  readonly renewAt: number;
}

const RENEWAL_TIMEOUT_MS = 10_000;
/** The least time between two renewals while the old token is usable, so that a provider is not flooded. */
const RENEWAL_PAUSE_MS = 1_000;
const MAX_TOKEN_ANSWER_BYTES = 65_536;
const TOKEN = /^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/;

export class Authorizer {
  readonly #obtain: TokenFunction | null;
  #held: HeldToken | null = null;
  #renewing: Promise<HeldToken> | null = null;
  #renewedAt = -Infinity;
  #hasRenewalFailed = false;

  /** @param send makes the requests to the token endpoint @throws Error when a fixed key cannot be sent in a header */
  constructor(auth: Auth, send: typeof fetch) {
    if (typeof auth === 'string') this.#held = hold(auth);
    if (typeof auth === 'object') this.#obtain = () => requestToken(auth, send);
    else this.#obtain = typeof auth === 'string' ? null : auth;
  }

  get isFixed(): boolean {
    return this.#obtain === null;
  }

  /** Calls will begin to fail at this time, in monotonic milliseconds. It is infinite while renewals succeed. */
  get endsAt(): number {
    return this.isFixed || this.#hasRenewalFailed ? (this.#held?.expiresAt ?? Infinity) : Infinity;
  }

  /** @throws Error when there is no usable token and none can be obtained */
  async header(): Promise<string> {
    const [held, now] = [this.#held, monotonicNow()];
    if (held === null || (!this.isFixed && now >= held.expiresAt)) return (await this.#renew()).header;
    if (now >= held.renewAt && this.#mayRenew()) this.#renew().catch(() => undefined);
    return held.header;
  }

  /** Call it after a 401. The next call gets a new token. */
  refused(header: string): void {
    if (this.#held?.header === header && this.#mayRenew()) this.#held = null;
  }

  #mayRenew(): boolean {
    return !this.isFixed && monotonicNow() - this.#renewedAt >= RENEWAL_PAUSE_MS;
  }

  #renew(): Promise<HeldToken> {
    // A function that never returns must not prevent all later renewals.
    if (this.#renewing === null || monotonicNow() - this.#renewedAt > RENEWAL_TIMEOUT_MS) {
      this.#hasRenewalFailed ||= this.#renewing !== null;
      this.#renewedAt = monotonicNow();
      const renewing = this.#obtainToken().finally(() => {
        if (this.#renewing === renewing) this.#renewing = null;
      });
      this.#renewing = renewing;
    }
    return this.#renewing;
  }

  async #obtainToken(): Promise<HeldToken> {
    try {
      const held = hold(await this.#obtain?.());
      // The same token is no failure: a function that caches its token gives a new one only near the expiry.
      this.#hasRenewalFailed = false;
      this.#held = held;
      return held;
    } catch (error) {
      this.#hasRenewalFailed = true;
      throw new Error(`no access token: ${messageOf(error)}`, { cause: error });
    }
  }
}

export function isToken(value: unknown): value is string {
  return typeof value === 'string' && TOKEN.test(value.trim());
}

function hold(given: string | AccessToken | undefined): HeldToken {
  const { token, expiresAt } = isObject(given) ? given : { token: given, expiresAt: undefined };
  if (!isToken(token)) throw new Error('a key or token must be a string of printable ASCII characters');
  const lifeMs = (expiresAt instanceof Date ? expiresAt.getTime() : expiryOfJwt(token)) - Date.now();
  const now = monotonicNow();
  return { header: `Bearer ${token.trim()}`, expiresAt: now + lifeMs, renewAt: now + lifeMs / 2 };
}

/** Returns milliseconds since the epoch, or infinity if the token is no JWT or has no `exp`. */
function expiryOfJwt(token: string): number {
  try {
    const claims: unknown = JSON.parse(
      atob((token.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/')),
    );
    return isObject(claims) && typeof claims['exp'] === 'number' ? claims['exp'] * 1_000 : Infinity;
  } catch {
    return Infinity;
  }
}

/** Source: RFC 6749, 4.4 and 2.3.1. */
async function requestToken(client: ClientCredentials, send: typeof fetch): Promise<AccessToken> {
  const { tokenUrl, clientId, clientSecret, ...optional } = client;
  const basic = btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret)}`);
  const form = new URLSearchParams({ grant_type: 'client_credentials' });
  for (const name of ['scope', 'audience'] as const) if (optional[name]) form.set(name, optional[name]);
  const requestedAt = Date.now();
  const answer = await new HttpCaller({ fetch: send, headers: {} }).call({
    url: tokenUrl,
    headers: { authorization: `Basic ${basic}`, 'content-type': 'application/x-www-form-urlencoded' },
    body: form.toString(),
    timeoutMs: RENEWAL_TIMEOUT_MS,
    maxAnswerBytes: MAX_TOKEN_ANSWER_BYTES,
  });
  if (answer.kind === 'none') throw new Error(`the token endpoint did not answer: ${answer.message}`);
  const { access_token: token, expires_in: seconds, error } = objectOf(answer.text);
  if (answer.status !== 200 || typeof token !== 'string') {
    const code = typeof error === 'string' && /^[a-z_]{1,40}$/.test(error) ? ` ${error}` : '';
    throw new Error(`the token endpoint answered ${answer.status}${code}, without a token`);
  }
  return Number(seconds) > 0
    ? { token, expiresAt: new Date(requestedAt + Number(seconds) * 1_000) }
    : { token };
}

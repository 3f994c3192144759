/**
 * Access tokens by the OAuth 2 client credentials grant (RFC 6749 §4.4).
 *
 * - A replica keeps one token for each client, in memory only. Channels of a module that name the same client share it.
 * - One request for a token runs at a time, and every delivery that needs the token waits for it.
 * - A failure is not kept: the next attempt of a delivery asks again.
 */
import type { OAuthClient } from '../../base/http/channel-auth.ts';
import {
  failureOf,
  networkReason,
  readBounded,
  retry,
  retryAsAsked,
  refused,
  type Failure,
} from './responses.ts';
import { isTemporary } from './statuses.ts';

/** This timeout leaves most of a delivery's default time for the request that uses the token. */
const TOKEN_TIMEOUT_MS = 15_000;
const MAX_ANSWER_BYTES = 65_536;
/** A token is renewed this early, so that it does not expire on its way. */
const RENEW_BEFORE_MS = 30_000;
/** A token lives this long if its answer has no `expires_in`. */
const DEFAULT_LIFE_MS = 3_600_000;

/** Providers report an outage with any status, by a code such as those of RFC 6749 §4.1.2.1, or in words. */
const OUTAGE =
  /temporar|unavailable|server[_ ]?error|internal[_ ]?error|slow_down|rate[_ ]?limit|too[_ ]many[_ ]requests|throttl|maintenance|try again|timed out|timeout|overloaded/i;
/** These codes of RFC 6749 blame the request, whatever words describe them. */
const REFUSAL =
  /"error"\s*:\s*"(?:invalid_(?:client|grant|scope)|unauthorized_client|access_denied|unsupported_grant_type)"/;

interface Token {
  readonly kind: 'token';
  readonly value: string;
  /** This is a time of the monotonic clock. */
  readonly renewAt: number;
}

export class TokenCache {
  readonly #client: OAuthClient;
  #held: Token | null = null;
  #hasWorked = false;
  #asking: Promise<Token | Failure> | null = null;

  constructor(client: OAuthClient) {
    this.#client = client;
  }

  /** Returns null if there is no token that is still good. */
  held(): Token | null {
    return this.#held !== null && performance.now() < this.#held.renewAt ? this.#held : null;
  }

  /** Forgets a token that the API has refused, unless a newer token has replaced it. */
  discard(token: Token): void {
    if (this.#held === token) this.#held = null;
  }

  /** Gets a new token. It never rejects, and ends early when `signal` aborts; the request continues for other callers. */
  async obtain(secret: string, send: typeof fetch, signal: AbortSignal): Promise<Token | Failure> {
    const asking = (this.#asking ??= requestToken(this.#client, secret, send, this.#hasWorked).then(
      (result) => {
        this.#asking = null;
        if (result.kind === 'token') this.#held = result;
        this.#hasWorked ||= result.kind === 'token';
        return result;
      },
    ));
    return new Promise((resolve) => {
      const leave = (): void => resolve(retry('the token endpoint did not answer in time'));
      if (signal.aborted) leave();
      signal.addEventListener('abort', leave, { once: true });
      void asking.then(resolve).finally(() => signal.removeEventListener('abort', leave));
    });
  }
}

async function requestToken(
  client: OAuthClient,
  secret: string,
  send: typeof fetch,
  hasWorked: boolean,
): Promise<Token | Failure> {
  const { tokenUrl, clientId, scope, audience, isSecretInBody } = client;
  const form = new URLSearchParams({
    grant_type: 'client_credentials',
    ...(scope !== null && { scope }),
    ...(audience !== null && { audience }),
    ...(isSecretInBody && { client_id: clientId, client_secret: secret }),
  });
  // The client's id and secret are each encoded before they are joined (RFC 6749 §2.3.1).
  const basic = btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(secret)}`);
  const headers = {
    accept: 'application/json',
    'content-type': 'application/x-www-form-urlencoded',
    'user-agent': 'sutra-engine',
    ...(!isSecretInBody && { authorization: `Basic ${basic}` }),
  };
  const [signal, askedAt] = [AbortSignal.timeout(TOKEN_TIMEOUT_MS), performance.now()];
  try {
    const response = await send(tokenUrl, { method: 'POST', headers, body: form.toString(), signal });
    if (response.status >= 300) {
      const isPassing = isTemporary(response.status);
      const failure = await failureOf('the token endpoint', response, isPassing, [secret, basic]);
      // OAuth refuses with 400 or 401. Another status at an address that has worked comes from a gateway or a maintenance page.
      const isGateway = hasWorked && ![400, 401].includes(response.status) && !REFUSAL.test(failure.error);
      return isGateway || reportsOutage(response, failure.error)
        ? retryAsAsked(failure.error, response)
        : failure;
    }
    const text = new TextDecoder().decode((await readBounded(response, MAX_ANSWER_BYTES)) ?? undefined);
    return tokenOf(text, askedAt) ?? failureWithoutToken(response, text, hasWorked);
  } catch (error) {
    return retry(`the token endpoint ${networkReason(error, signal)}`);
  }
}

function reportsOutage({ headers }: Response, text: string): boolean {
  return headers.has('retry-after') || (OUTAGE.test(text) && !REFUSAL.test(text));
}

/** The answer is not quoted, because it may hold a token under another name. */
function failureWithoutToken(response: Response, text: string, hasWorked: boolean): Failure {
  const error = 'the answer of the token endpoint has no access_token of the type Bearer';
  // A body without a whole JSON object or a token is cut off, or comes from a proxy that stands in for the endpoint.
  const isStandIn = !/^\s*\{.*\}\s*$|access_token=/s.test(text) || (hasWorked && !REFUSAL.test(text));
  return isStandIn || reportsOutage(response, text) ? retryAsAsked(error, response) : refused(error);
}

function tokenOf(text: string, askedAt: number): Token | null {
  let answer: Readonly<Record<string, unknown>> | null;
  try {
    answer = JSON.parse(text) as typeof answer;
  } catch {
    return null;
  }
  const { access_token: value, token_type: type, expires_in: seconds } = answer ?? {};
  if (typeof value !== 'string' || !/^[!-~]+$/.test(value)) return null;
  if (typeof type === 'string' && !/^bearer/i.test(type)) return null;
  // Some providers write the number as a string.
  const lifeMs = Number(seconds) > 0 ? Number(seconds) * 1000 : DEFAULT_LIFE_MS;
  return { kind: 'token', value, renewAt: askedAt + Math.max(lifeMs / 2, lifeMs - RENEW_BEFORE_MS) };
}

/**
 * Access tokens by the OAuth 2 client credentials grant (RFC 6749 §4.4).
 *
 * A1 A replica keeps one token for each client, in memory only. Channels of a module that name the same client share it.
 * A2 One request for a token runs at a time, and every delivery that needs the token waits for it.
 * A3 A failure is not kept: the next attempt of a delivery asks again.
 */
import type { OAuthClient } from '../../base/http/channel-auth.ts';
import { failureOf, networkReason, readBounded, retry, plainRuleOf, type Failure } from './responses.ts';

/** Most of a delivery's default time is left for the request itself. */
const TOKEN_TIMEOUT_MS = 15_000;
const MAX_ANSWER_BYTES = 65_536;
/** So that a token does not expire on its way. */
const RENEW_BEFORE_MS = 30_000;
/** Of a token whose answer does not say. */
const DEFAULT_LIFE_MS = 3_600_000;

interface Token {
  readonly kind: 'token';
  readonly value: string;
  /** By the monotonic clock. */
  readonly renewAt: number;
}

export class TokenCache {
  readonly #client: OAuthClient;
  #held: Token | null = null;
  #asking: Promise<Token | Failure> | null = null;

  constructor(client: OAuthClient) {
    this.#client = client;
  }

  /** Null: there is none that is still good. */
  held(): Token | null {
    return this.#held !== null && performance.now() < this.#held.renewAt ? this.#held : null;
  }

  /** The API has refused it. A newer token stays. */
  discard(token: Token): void {
    if (this.#held === token) this.#held = null;
  }

  /** Never rejects, and ends early when `signal` aborts. The request goes on for the others who wait. */
  async obtain(secret: string, send: typeof fetch, signal: AbortSignal): Promise<Token | Failure> {
    const asking = (this.#asking ??= requestToken(this.#client, secret, send).then((result) => {
      this.#asking = null;
      if (result.kind === 'token') this.#held = result;
      return result;
    }));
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
): Promise<Token | Failure> {
  const { tokenUrl, clientId, scope, audience, isSecretInBody } = client;
  const form = new URLSearchParams({
    grant_type: 'client_credentials',
    ...(scope !== null && { scope }),
    ...(audience !== null && { audience }),
    ...(isSecretInBody && { client_id: clientId, client_secret: secret }),
  });
  // §2.3.1: both parts are encoded before they are joined.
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
      const isPassing = plainRuleOf(response.status) === 'retry';
      return await failureOf('the token endpoint', response, isPassing, [secret, basic]);
    }
    const token = tokenOf(await readBounded(response, MAX_ANSWER_BYTES), askedAt);
    // Not quoted: it may hold a token under another name.
    return (
      token ?? {
        kind: 'refused',
        error: 'the answer of the token endpoint has no access_token of the type Bearer',
      }
    );
  } catch (error) {
    return retry(`the token endpoint ${networkReason(error, signal)}`);
  }
}

function tokenOf(body: Uint8Array | null, askedAt: number): Token | null {
  let answer: Readonly<Record<string, unknown>> | null;
  try {
    answer = JSON.parse(new TextDecoder().decode(body ?? undefined)) as typeof answer;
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

/** Single sign-on by the authorization code flow with PKCE. Source: RFC 6749 §4.1, RFC 7636. */
import { BASE } from './base.ts';
import { ApiError, randomText, setCredential } from './client.ts';

export interface OidcClient {
  clientId: string;
  scope: string;
  audience: string;
  authorizationEndpoint: string;
  tokenEndpoint: string;
}

interface PendingLogin {
  state: string;
  verifier: string;
  returnTo: string;
}

const PENDING = 'sutra.login';
const REDIRECT_PATH = `${BASE}/console/`;

export async function startOidcLogin(client: OidcClient): Promise<void> {
  if (!isSecureContext) throw new Error('Single sign-on needs HTTPS. Open the console at an https address.');
  const pending: PendingLogin = {
    state: randomText(),
    verifier: randomText(),
    returnTo: location.pathname + location.search,
  };
  sessionStorage.setItem(PENDING, JSON.stringify(pending));
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(pending.verifier));
  const base64 = btoa(String.fromCharCode(...new Uint8Array(digest)));
  const url = new URL(client.authorizationEndpoint);
  const parameters = {
    response_type: 'code',
    client_id: client.clientId,
    redirect_uri: location.origin + REDIRECT_PATH,
    scope: client.scope,
    state: pending.state,
    code_challenge: base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', ''),
    code_challenge_method: 'S256',
    audience: client.audience,
  };
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  location.assign(url);
}

/** Does nothing unless the provider has just sent the browser back. @throws ApiError with status 401 */
export async function finishOidcLogin(client: OidcClient): Promise<void> {
  const given = new URLSearchParams(location.search);
  if (location.pathname !== REDIRECT_PATH || !given.has('state')) return;
  const pending = JSON.parse(sessionStorage.getItem(PENDING) ?? 'null') as PendingLogin | null;
  sessionStorage.removeItem(PENDING);
  history.replaceState(null, '', pending?.returnTo ?? REDIRECT_PATH);
  if (pending?.state !== given.get('state')) throw refusal('it was not started in this tab');
  const code = given.get('code');
  if (code === null) throw refusal(given.get('error_description') ?? given.get('error'));
  const body = new URLSearchParams({
    grant_type: 'authorization_code',
    code,
    client_id: client.clientId,
    redirect_uri: location.origin + REDIRECT_PATH,
    code_verifier: pending.verifier,
  });
  const answer = await fetch(client.tokenEndpoint, { method: 'POST', body })
    .then((response) => response.json() as Promise<{ access_token?: string; error?: string }>)
    .catch(() => {
      throw refusal(`the provider did not answer. It must allow requests from ${location.origin}`);
    });
  if (answer.access_token === undefined) throw refusal(answer.error);
  setCredential(answer.access_token);
}

function refusal(reason: string | null | undefined): ApiError {
  return new ApiError(401, { detail: `Single sign-on failed: ${reason ?? 'the provider gave no reason'}.` });
}

/**
 * Single sign-on by the authorization code flow with PKCE. Source: RFC 6749 §4.1, RFC 7636.
 *
 * The first sign-in leaves the page for the provider. A later one uses a pop-up window, so that the page keeps what was typed.
 */
import { BASE } from './base.ts';
import { ApiError, randomText } from './client.ts';
import { requestToken, setCredential, type Credential, type TokenClient } from './credential.ts';
import { asError } from './use-api.ts';

export interface OidcClient extends TokenClient {
  scope: string;
  audience: string;
  authorizationEndpoint: string;
}

interface PendingLogin {
  state: string;
  verifier: string;
  returnTo?: string;
}

const PENDING = 'sutra.login';
const REDIRECT_PATH = `${BASE}/console/`;
/** The state of a sign-in in a pop-up begins with this. */
const POP_UP = 'pop-up.';

export async function startOidcLogin(client: OidcClient): Promise<void> {
  const pending = {
    state: randomText(),
    verifier: randomText(),
    returnTo: location.pathname + location.search,
  };
  const url = await authorizationUrl(client, pending);
  sessionStorage.setItem(PENDING, JSON.stringify(pending));
  location.assign(url);
}

/** Does nothing unless the provider has just sent the browser back. @throws ApiError with status 401 */
export async function finishOidcLogin(client: OidcClient): Promise<void> {
  const state = returnedState();
  if (state === null) return;
  const { search } = location;
  const pending = JSON.parse(sessionStorage.getItem(PENDING) ?? 'null') as PendingLogin | null;
  sessionStorage.removeItem(PENDING);
  history.replaceState(null, '', pending?.returnTo ?? REDIRECT_PATH);
  if (pending?.state !== state) throw refusal('it was not started in this tab');
  setCredential(await redeemCode(client, pending, search));
}

/** Stays pending if the person closes the window. */
export async function signInByPopUp(client: OidcClient): Promise<Credential> {
  const pending = { state: POP_UP + randomText(), verifier: randomText() };
  const popUp = open(await authorizationUrl(client, pending), '_blank', 'popup,width=560,height=720');
  if (popUp === null) throw refusal('the browser blocked its window. Allow pop-ups for this page');
  popUp.opener = null;
  // A provider may cut the link between the two windows, but a channel of our origin still connects them.
  const channel = new BroadcastChannel(pending.state);
  const { data } = await new Promise<MessageEvent<string>>((resolve) =>
    channel.addEventListener('message', resolve),
  );
  channel.close();
  return redeemCode(client, pending, data);
}

/** If this window is such a pop-up, passes the provider's answer to the page that opened it, and returns true. */
export function finishPopUp(): boolean {
  const state = returnedState();
  if (state === null || !state.startsWith(POP_UP)) return false;
  new BroadcastChannel(state).postMessage(location.search);
  close();
  return true;
}

function returnedState(): string | null {
  return location.pathname === REDIRECT_PATH ? new URLSearchParams(location.search).get('state') : null;
}

async function authorizationUrl(client: OidcClient, pending: PendingLogin): Promise<URL> {
  if (!isSecureContext) throw new Error('Single sign-on needs HTTPS. Open the console at an https address.');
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
  return url;
}

/** @param search the query with which the provider sent the browser back */
async function redeemCode(
  client: OidcClient,
  { verifier }: PendingLogin,
  search: string,
): Promise<Credential> {
  const given = new URLSearchParams(search);
  const code = given.get('code');
  if (code === null)
    throw refusal(given.get('error_description') ?? given.get('error') ?? 'the provider gave no reason');
  const grant = {
    grant_type: 'authorization_code',
    code,
    redirect_uri: location.origin + REDIRECT_PATH,
    code_verifier: verifier,
  };
  return requestToken(client, grant).catch((thrown: unknown) => {
    throw refusal(asError(thrown).message);
  });
}

function refusal(reason: string): ApiError {
  return new ApiError(401, { detail: `Single sign-on failed: ${reason.replace(/\.$/, '')}.` });
}

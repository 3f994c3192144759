/** A real OpenID Connect provider on loopback. Every client gets JWT access tokens whose subject is its id. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import Provider from 'oidc-provider';

export const AUDIENCE = 'sutra-api';
export const CLIENT_SECRET = 'the secret: of+every/client';

export function signingKey(kid: string) {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return { ...privateKey.export({ format: 'jwk' }), kid, alg: 'ES256', use: 'sig' };
}

/** @param clients by id, the claims that each one's tokens have besides the usual ones */
export async function startProvider(clients: Record<string, object>) {
  const state = {
    keys: [signingKey('first')],
    isDown: false,
    lifeSeconds: 600,
    keyReads: 0,
    person: 'ada',
    givesRefreshTokens: true,
  };
  let provider, serve;
  const server = createServer((request, response) => {
    if (request.url === '/jwks') state.keyReads += 1;
    if (state.isDown) response.writeHead(502).end();
    else if (request.url.startsWith('/interaction/')) void signIn(provider, state.person, request, response);
    else serve(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  /** The first key signs. */
  const useKeys = (keys): void => {
    state.keys = keys;
    provider = new Provider(issuer, configurationOf(clients, state));
    serve = provider.callback();
  };
  useKeys(state.keys);
  return {
    issuer,
    state,
    useKeys,
    env: { SUTRA_AUTH_OIDC_ISSUER: issuer, SUTRA_AUTH_OIDC_AUDIENCE: AUDIENCE },
    async token(clientId: string, audience = AUDIENCE): Promise<string> {
      const response = await fetch(`${issuer}/token`, {
        method: 'POST',
        headers: { authorization: `Basic ${btoa(`${clientId}:${encodeURIComponent(CLIENT_SECRET)}`)}` },
        body: new URLSearchParams({ grant_type: 'client_credentials', resource: `urn:${audience}` }),
      });
      const answer = (await response.json()) as { access_token: string };
      assert.equal(response.status, 200, JSON.stringify(answer));
      return answer.access_token;
    },
    async stop(): Promise<void> {
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  };
}

/** The client with which a browser logs in. */
export const BROWSER_CLIENT = 'console';

/** A native client may be sent back to any port of a loopback address. */
const browserClient = {
  client_id: BROWSER_CLIENT,
  application_type: 'native',
  token_endpoint_auth_method: 'none',
  grant_types: ['authorization_code', 'refresh_token'],
  redirect_uris: ['http://127.0.0.1/console/'],
  id_token_signed_response_alg: 'ES256',
};

/** Stands for a person who enters the right password. */
async function signIn(provider, accountId, request, response): Promise<void> {
  const grant = new provider.Grant({ accountId, clientId: BROWSER_CLIENT });
  grant.addOIDCScope('openid profile');
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  await provider.interactionFinished(request, response, result);
}

function configurationOf(clients, state) {
  return {
    jwks: { keys: state.keys },
    clients: Object.keys(clients).map((id) =>
      id === BROWSER_CLIENT
        ? browserClient
        : {
            client_id: id,
            client_secret: CLIENT_SECRET,
            grant_types: ['client_credentials'],
            response_types: [],
            id_token_signed_response_alg: 'ES256',
          },
    ),
    clientBasedCORS: () => true,
    issueRefreshToken: () => state.givesRefreshTokens,
    // Only one person has an account at a time, so a test ends a session by changing `person`.
    findAccount: (_context, sub) =>
      sub === state.person ? { accountId: sub, claims: () => ({ sub }) } : undefined,
    ttl: { AccessToken: () => state.lifeSeconds, ClientCredentials: () => state.lifeSeconds },
    extraTokenClaims: (_context, token) => clients[token.clientId],
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: {
        useGrantedResource: () => true,
        defaultResource: () => `urn:${AUDIENCE}`,
        getResourceServerInfo: (_context, resource) => ({
          scope: '',
          audience: resource.slice('urn:'.length),
          accessTokenFormat: 'jwt',
          jwt: { sign: { alg: 'ES256', kid: state.keys[0].kid } },
        }),
      },
    },
  };
}

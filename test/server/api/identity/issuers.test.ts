/** Several issuers at once, with tokens in the shapes that the providers' documentation gives. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { loadSettings } from '../../../../config/load.ts';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, SignedIn, startSecured } from '../../../support/principals.ts';

/** By path: what each issuer's discovery document has besides its own name and keys. */
const DOCUMENTS = {
  '/realms/acme': { end_session_endpoint: 'http://not-safe.example/logout' },
  '/tenant-id/v2.0': {},
  '/eu-west-1_pool': {},
  '/auth0/': {},
  '/cluster': { authorization_endpoint: 'urn:kubernetes:programmatic_authorization', token_endpoint: null },
};
const [KEYCLOAK, ENTRA, COGNITO, AUTH0, CLUSTER] = Object.keys(DOCUMENTS);

async function startIssuers() {
  const pairs = new Map();
  for (const path of Object.keys(DOCUMENTS)) {
    const { publicKey, privateKey } = await generateKeyPair('RS256');
    pairs.set(path, { privateKey, jwk: await exportJWK(publicKey) });
  }
  const down = new Set();
  const server = createServer((request, response) => {
    const path = Object.keys(DOCUMENTS).find((each) => request.url.startsWith(each));
    if (down.has(path)) return void response.writeHead(502).end();
    const document = request.url.endsWith('/keys')
      ? { keys: [{ ...pairs.get(path).jwk, kid: 'k', use: 'sig' }] }
      : { issuer: base + path, jwks_uri: `${base}${path}/keys`, ...DOCUMENTS[path] };
    response.end(JSON.stringify(document));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const base = `http://127.0.0.1:${server.address().port}`;
  return {
    base,
    down,
    token: (path, claims, signer = path) =>
      new SignJWT({ iss: base + path, ...claims })
        .setProtectedHeader({ alg: 'RS256', kid: 'k', typ: 'JWT' })
        .setExpirationTime('10m')
        .sign(pairs.get(signer).privateKey),
    stop: () => once(server.close(), 'close'),
  };
}

for (const target of anyDatabase()) {
  describe(`several issuers on ${target.name}`, () => {
    let issuers, admin;
    before(async () => {
      issuers = await startIssuers();
      const { base } = issuers;
      admin = await startSecured({
        database: await target.open(),
        env: {
          SUTRA_AUTH_OIDC_ISSUER: base + KEYCLOAK,
          SUTRA_AUTH_OIDC_AUDIENCE: 'sutra-api',
          SUTRA_AUTH_OIDC_MORE_AUDIENCES: 'https://sutra.example.com',
          SUTRA_AUTH_OIDC_GROUPS_CLAIM: 'realm_access.roles',
          SUTRA_AUTH_OIDC_NAME_CLAIM: 'preferred_username',
          SUTRA_AUTH_OIDC_MORE_ISSUERS: [
            `entra issuer=${base}${ENTRA} audience=api-client-id groups-claim=groups name-claim=email`,
            `cognito issuer=${base}${COGNITO} audience=app-client audience-claim=client_id groups-claim=cognito:groups`,
            `auth0 issuer=${base}${AUTH0} audience=https://sutra.example.com groups-claim=permissions name-claim=https://example.com/email`,
            `cluster issuer=${base}${CLUSTER} audience=other audience=sutra groups-claim=kubernetes.io.namespace`,
          ].join(','),
          SUTRA_AUTH_OIDC_GROUP_GRANTS:
            'staff=user:south, robots=worker:south, entra:0f3a=viewer:north, cognito:support=viewer:east, auth0:read:orders=viewer:west, cluster:shop=worker:north',
        },
      });
    });
    after(async () => {
      await admin.stop();
      await issuers.stop();
    });

    const me = async (...token) => new SignedIn(admin, await issuers.token(...token)).get('/sutra/me');
    const shown = async (...token) => {
      const { status, body } = await me(...token);
      return status === 200
        ? [body.name, ...body.grants.map(({ role, tenant }) => `${role}:${tenant}`)]
        : body.detail;
    };
    const staff = {
      sub: 'u-1',
      preferred_username: 'una',
      aud: ['sutra-api', 'account'],
      azp: 'console',
      realm_access: { roles: ['staff'] },
    };
    const entra = { sub: 'pairwise', oid: 'o', tid: 't', ver: '2.0', aud: 'api-client-id', groups: ['0f3a'] };
    const cognito = {
      sub: 'c-1',
      token_use: 'access',
      client_id: 'app-client',
      'cognito:groups': ['support'],
    };
    const auth0 = {
      sub: 'auth0|1',
      aud: ['https://sutra.example.com', 'https://t/userinfo'],
      permissions: ['read:orders'],
    };
    const pod = {
      sub: 'system:serviceaccount:shop:worker',
      aud: ['sutra'],
      'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'worker' } },
    };

    it('one that is down holds up no other', async () => {
      issuers.down.add(ENTRA);
      assert.equal((await me(ENTRA, entra)).body.code, 'SUTRA.AUTH.PROVIDER_UNAVAILABLE');
      assert.equal((await me(KEYCLOAK, staff)).status, 200);
      issuers.down.clear();
      await eventually(async () => (await me(ENTRA, entra)).status === 200);
    });

    it('reads the tokens of Keycloak, Entra ID, Cognito, Auth0 and Kubernetes', async () => {
      assert.deepEqual(await shown(KEYCLOAK, { ...staff, preferred_username: 'ann' }), [
        'oidc:ann',
        'user:south',
      ]);
      assert.deepEqual(await shown(KEYCLOAK, { ...staff, aud: 'https://sutra.example.com' }), [
        'oidc:una',
        'user:south',
      ]);
      assert.deepEqual(await shown(ENTRA, { ...entra, email: 'a@x.test' }), [
        'entra:a@x.test',
        'viewer:north',
      ]);
      assert.deepEqual(await shown(COGNITO, cognito), ['cognito:c-1', 'viewer:east']);
      assert.deepEqual(await shown(AUTH0, auth0), ['auth0:auth0|1', 'viewer:west']);
      assert.deepEqual(await shown(CLUSTER, pod), [`cluster:${pod.sub}`, 'worker:north']);
    });

    it('says why it refuses one', async () => {
      const idToken = { ...cognito, token_use: 'id', client_id: undefined, aud: 'app-client' };
      assert.match(await shown(COGNITO, idToken), /claim "client_id" is not accepted/);
      assert.match(await shown(KEYCLOAK, { ...staff, aud: undefined }), /claim "aud" is not accepted/);
      assert.match(await shown(CLUSTER, { ...pod, aud: 'sutra-api' }), /claim "aud" is not accepted/);
      const overage = { ...entra, groups: undefined, _claim_names: { groups: 'src1' } };
      assert.match(await shown(ENTRA, overage), /has left out its groups/);
    });

    it('lets no issuer speak for another', async () => {
      await principalWith(admin, [{ role: 'admin', tenant: 'north' }], { name: 'boss', subject: 'boss' });
      await principalWith(admin, [{ role: 'producer', tenant: 'north' }], {
        name: 'pod',
        subject: 'cluster:p',
      });
      assert.deepEqual(await shown(CLUSTER, { sub: 'p', aud: 'sutra' }), ['pod', 'producer:north']);
      assert.match(await shown(CLUSTER, { sub: 'boss', aud: 'sutra' }), /"cluster:boss" is not linked/);
      assert.match(await shown(COGNITO, { ...cognito, 'cognito:groups': ['staff'] }), /is not linked/);
      assert.match(await shown(KEYCLOAK, { ...staff, sub: 'cluster:p' }), /name of another issuer/);
      assert.match(
        await shown(KEYCLOAK, { ...staff, realm_access: { roles: ['cluster:shop'] } }),
        /is not linked/,
      );
      assert.match(await shown(KEYCLOAK, staff, CLUSTER), /not signed/);
    });

    it('refuses a name that the provider has not verified', async () => {
      const address = { preferred_username: 'ann@x.test', email: 'Ann@x.test' };
      const own = { 'https://example.com/email': 'ann@x.test' };
      for (const [path, claims, name] of [
        [KEYCLOAK, { ...staff, ...address, email_verified: true }, 'oidc:ann@x.test'],
        [KEYCLOAK, { ...staff, ...address, email_verified: false }],
        [KEYCLOAK, { ...staff, ...address, preferred_username: 'ann', email_verified: false }, 'oidc:ann'],
        [KEYCLOAK, { ...staff, preferred_username: '+1', phone_number: '+1', phone_number_verified: false }],
        [ENTRA, { ...entra, email: 'ann@x.test', email_verified: 'false' }],
        [ENTRA, { ...entra, email: 'ann@x.test', xms_edov: false }],
        [AUTH0, { ...auth0, ...own, 'https://example.com/email_verified': false }],
      ]) {
        const { body } = await me(path, claims);
        assert.equal(body.name, name, JSON.stringify(claims));
        if (name === undefined) assert.match(body.detail, /has not verified the token's claim/);
      }
    });

    it('refuses a token without its name if it could do user tasks, unless its principal names it', async () => {
      const nameless = { ...staff, preferred_username: undefined };
      assert.match(await shown(KEYCLOAK, nameless), /has no usable claim "preferred_username"/);
      const robot = { ...nameless, sub: 'robot', realm_access: { roles: ['robots'] } };
      assert.deepEqual(await shown(KEYCLOAK, robot), ['oidc:robot', 'worker:south']);
      const both = { ...robot, realm_access: { roles: ['robots', 'staff'] } };
      assert.match(await shown(KEYCLOAK, both), /has no usable claim/);
      await principalWith(admin, [{ role: 'operator', tenant: 'south' }], { name: 'cron', subject: 'cron' });
      assert.equal((await me(KEYCLOAK, { ...nameless, sub: 'cron' })).body.name, 'cron');
    });

    it("lets a tenant's administrator change nothing of a linked principal that counts in another tenant", async () => {
      const north = await principalWith(admin, [{ role: 'admin', tenant: 'north' }]);
      const pat = await principalWith(admin, [{ role: 'user', tenant: 'north' }], { subject: 'pat' });
      const path = `/admin/principals/${pat.id}`;
      for (const change of [
        { groups: ['board'] },
        { name: 'chair' },
        { isDisabled: true },
        { subject: 'u-1' },
      ])
        assert.equal((await north.call('PATCH', path, change)).status, 403, JSON.stringify(change));
      assert.equal((await north.call('DELETE', path)).status, 403);
      const grants = [{ role: 'viewer', tenant: 'north' }];
      assert.equal((await north.call('PATCH', path, { name: pat.name, groups: [], grants })).status, 200);
      assert.deepEqual(await shown(KEYCLOAK, { ...staff, sub: 'pat' }), [
        pat.name,
        'viewer:north',
        'user:south',
      ]);
      assert.equal((await admin.call('PATCH', path, { groups: ['board'] })).status, 200);
    });
  });
}

it('refuses further issuers that are malformed or named twice', () => {
  const issuer = 'issuer=https://b.test';
  for (const [text, message] of [
    [`b ${issuer}`, /wrong entry at position 1/],
    [`oidc ${issuer} audience=a`, /wrong entry/],
    [`b ${issuer} audience=a colour=red`, /wrong entry/],
    ['b issuer=http://b.test audience=a', /wrong entry/],
    ['b issuer=https://a.test audience=a', /names https:\/\/a.test a second time/],
    [`b ${issuer} audience=a, b issuer=https://c.test audience=a`, /names b a second time/],
  ]) {
    const env = {
      SUTRA_AUTH_OIDC_ISSUER: 'https://a.test',
      SUTRA_AUTH_OIDC_AUDIENCE: 'a',
      SUTRA_AUTH_OIDC_MORE_ISSUERS: text,
    };
    assert.throws(() => loadSettings({ env }), message);
  }
});

/** Tokens of a real OpenID Connect provider. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { importJWK, SignJWT, UnsecuredJWT } from 'jose';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { AUDIENCE, signingKey, startProvider } from '../../../support/oidc-provider.ts';
import { anonymous, principalWith, SignedIn, startSecured } from '../../../support/principals.ts';

const clients = {
  billing: { realm: { groups: 'sales' } },
  ann: { realm: { groups: ['/support', 'sales', 7] }, email: 'ann@example.com' },
  boaster: { roles: ['admin'], groups: ['/support'], grants: [{ role: 'admin' }], email: 'admin-key' },
};

for (const target of anyDatabase()) {
  describe(`OIDC tokens on ${target.name}`, () => {
    let provider, admin, billing;
    const start = async (env = {}) =>
      startSecured({ database: await target.open(), env: { ...provider.env, ...env } });
    before(async () => {
      provider = await startProvider(clients);
      admin = await start({
        SUTRA_AUTH_OIDC_CLOCK_TOLERANCE: 'PT1M',
        SUTRA_AUTH_OIDC_GROUPS_CLAIM: 'realm.groups',
        SUTRA_AUTH_OIDC_GROUP_GRANTS: '/support=viewer:acme, /support=user:acme/orders, bosses=admin',
        SUTRA_AUTH_OIDC_NAME_CLAIM: 'email',
        SUTRA_AUTH_OIDC_CLIENT_ID: 'console',
      });
      billing = await principalWith(admin, [{ role: 'worker' }], { subject: 'billing', groups: ['robots'] });
    });
    after(async () => {
      await admin.stop();
      await provider.stop();
    });

    const me = (token, engine = admin) => new SignedIn(engine, token).get('/sutra/me');
    const nowSeconds = () => Math.floor(Date.now() / 1000);
    const claimsOf = (changes) => ({
      iss: provider.issuer,
      aud: AUDIENCE,
      sub: 'billing',
      exp: nowSeconds() + 60,
      ...changes,
    });
    /** For what the provider would never issue. */
    const signed = async (changes, key = provider.state.keys[0]) =>
      new SignJWT(claimsOf(changes))
        .setProtectedHeader({ alg: 'ES256', kid: key.kid })
        .sign(await importJWK(key));
    async function assertRefused(token, reason): Promise<void> {
      const { status, body } = await me(token);
      assert.deepEqual([status, body.code], [401, 'SUTRA.AUTH.UNAUTHENTICATED']);
      assert.match(body.detail, reason);
    }

    it('stand for the principal that is linked to their subject', async () => {
      const { body } = await me(await provider.token('billing'));
      assert.deepEqual(
        [body.id, body.grants, body.groups],
        [billing.id, [{ role: 'worker' }], ['robots', 'sales']],
      );
    });

    it('get the grants of mapped groups, and the same id with every token', async () => {
      const { body } = await me(await provider.token('ann'));
      assert.deepEqual([body.name, body.groups], ['oidc:ann@example.com', ['/support', 'sales']]);
      assert.deepEqual(body.grants, [
        { role: 'viewer', tenant: 'acme' },
        { role: 'user', tenant: 'acme', module: 'orders' },
      ]);
      assert.equal((await me(await provider.token('ann'))).body.id, body.id);
    });

    it('get nothing from any other claim', async () => {
      await assertRefused(await provider.token('boaster'), /subject "boaster" is not linked/);
    });

    it('stop working when their principal is disabled, whatever their groups grant', async () => {
      const token = await provider.token('ann');
      assert.equal((await me(token)).status, 200);
      const { id } = await principalWith(admin, [], { subject: 'ann', name: 'ann' });
      assert.equal((await me(token)).body.name, 'ann');
      await admin.call('PATCH', `/admin/principals/${id}`, { isDisabled: true });
      await assertRefused(token, /ann is disabled/);
    });

    it('are refused for another audience or issuer, without an expiry, or without the right signature', async () => {
      await assertRefused(await provider.token('billing', 'another-api'), /claim "aud"/);
      await assertRefused(await signed({ iss: `${provider.issuer}/` }), /claim "iss"/);
      await assertRefused(await signed({ exp: undefined }), /claim "exp"/);
      await assertRefused(await signed({ sub: 'bill\u0000ing' }), /claim "sub"/);
      await assertRefused(await signed({}, signingKey('first')), /not signed by/);
      await assertRefused(new UnsecuredJWT(claimsOf({})).encode(), /not signed by/);
      const shared = new SignJWT(claimsOf({})).setProtectedHeader({ alg: 'HS256', kid: 'first' });
      await assertRefused(await shared.sign(Buffer.from(provider.state.keys[0].x)), /not signed by/);
    });

    it('may be early or late by the clock tolerance, and no more', async () => {
      assert.equal((await me(await signed({ exp: nowSeconds() - 30 }))).status, 200);
      assert.equal((await me(await signed({ nbf: nowSeconds() + 30 }))).status, 200);
      await assertRefused(await signed({ exp: nowSeconds() - 61 }), /has expired/);
      await assertRefused(await signed({ nbf: nowSeconds() + 120 }), /claim "nbf"/);
    });

    it('end a waiting fetch when they expire', async () => {
      const worker = new SignedIn(admin, await signed({ exp: nowSeconds() - 58 }));
      const request = { workerId: 'w', channels: ['work'], asyncResponseTimeout: 'PT30S' };
      const startedAt = performance.now();
      const { body } = await worker.post('/sutra/external-tasks/fetch-and-lock', request);
      assert.equal(body.detail, 'the token has expired');
      assert.ok(performance.now() - startedAt < 15_000);
    });

    it("follow the provider's key rotation, and ask for its keys at most once a second", async () => {
      const [old] = provider.state.keys;
      provider.useKeys([signingKey('second')]);
      const token = await provider.token('billing');
      await eventually(async () => (await me(token)).status === 200);
      await assertRefused(await signed({ jti: 'new' }, old), /not signed by/);
      const [readsBefore, startedAt, stranger] = [provider.state.keyReads, performance.now(), signingKey('')];
      for (let index = 0; index < 30; index++)
        await assertRefused(await signed({}, { ...stranger, kid: `k${index}` }), /not signed by/);
      assert.ok(provider.state.keyReads - readsBefore <= 1 + (performance.now() - startedAt) / 1000);
    });

    it('are answered 503 while the provider is down, and keys go on working', async (t) => {
      const token = await provider.token('billing');
      provider.state.isDown = true;
      const late = await start();
      t.after(() => late.stop());
      await principalWith(late, [], { subject: 'billing' });
      const { status, body } = await me(token, late);
      provider.state.isDown = false;
      assert.deepEqual([status, body.code], [503, 'SUTRA.AUTH.PROVIDER_UNAVAILABLE']);
      assert.match(late.log.lines.join('\n'), /oidc.provider-unavailable.*answered 502/);
      await eventually(async () => (await me(token, late)).status === 200);
    });

    it('outlast an outage by the outage tolerance, which keeps no key that the provider has withdrawn', async (t) => {
      // The clock starts in the past, because the ids of this process would not come back from the future.
      const [realNow, exp] = [Date.now, nowSeconds() + 3_600];
      let [minute, count] = [0, 0];
      t.mock.method(Date, 'now', () => realNow() + (minute - 120) * 60_000);
      const readsBefore = provider.state.keyReads;
      const [tolerant, strict] = [await start({ SUTRA_AUTH_OIDC_OUTAGE_TOLERANCE: 'PT1H' }), await start()];
      t.after(() => Promise.all([tolerant.stop(), strict.stop()]));
      await eventually(
        () => provider.state.keyReads > readsBefore,
        'the keys are read before any token comes',
      );
      const statusAt = async (engine, key) =>
        (await me(await signed({ exp, jti: `${count++}` }, key), engine)).status;
      for (const engine of [tolerant, strict]) {
        await principalWith(engine, [], { subject: 'billing' });
        assert.equal(await statusAt(engine), 200);
      }

      provider.state.isDown = true;
      minute = 60;
      assert.deepEqual([await statusAt(tolerant), await statusAt(strict)], [200, 503]);
      assert.equal(await statusAt(tolerant, signingKey('unknown')), 503);
      assert.equal(await statusAt(tolerant, signingKey(provider.state.keys[0].kid)), 401);
      minute = 66;
      assert.equal(await statusAt(tolerant), 503);

      provider.state.isDown = false;
      await eventually(async () => (await statusAt(tolerant)) === 200);
      const [withdrawn] = provider.state.keys;
      provider.useKeys([signingKey('third')]);
      minute = 72;
      await eventually(async () => (await statusAt(tolerant, withdrawn)) === 401);
    });

    it('come from where the public login route says', async () => {
      const { issuer } = provider;
      assert.deepEqual((await anonymous(admin).get('/sutra/login')).body, {
        isAuthRequired: true,
        oidc: {
          issuer,
          clientId: 'console',
          scope: 'openid profile email',
          audience: AUDIENCE,
          authorizationEndpoint: `${issuer}/auth`,
          tokenEndpoint: `${issuer}/token`,
          endSessionEndpoint: `${issuer}/session/end`,
        },
      });
    });
  });
}

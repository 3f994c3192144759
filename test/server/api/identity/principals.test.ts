/** Principals and keys, as an administrator manages them over HTTP. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { ADMIN_KEY, anonymous, principalWith, SignedIn, startSecured } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';

const outcome = ({ status, body }) => [status, body.code];
const UNAUTHENTICATED = [401, 'SUTRA.AUTH.UNAUTHENTICATED'];
const FORBIDDEN = [403, 'SUTRA.AUTH.FORBIDDEN'];
const NOT_FOUND = [404, 'SUTRA.PRINCIPAL.NOT_FOUND'];

for (const target of testDatabases()) {
  describe(`principals on ${target.name}`, () => {
    let admin;
    before(async () => {
      admin = await startSecured({ database: await target.open() });
    });
    after(() => admin.stop());

    it('are created, read, changed and deleted, with answers as OpenAPI describes them', async () => {
      const checked = checkedCall(admin.url);
      const call = async (method, path, body?) =>
        (await checked(method, path, { headers: admin.headers, json: body })).json;
      const grants = [{ role: 'worker', tenant: 'acme', channels: ['charge'] }];
      const made = await call('POST', '/admin/principals', { name: 'Zoë', grants });
      assert.deepEqual([made.name, made.grants, made.subject, made.isDisabled], ['Zoë', grants, null, false]);
      const path = `/admin/principals/${made.id}`;
      assert.deepEqual(await call('GET', path), made);
      const changed = await call('PATCH', path, { groups: ['sales'], subject: 'zoe' });
      assert.deepEqual([changed.groups, changed.subject, changed.grants], [['sales'], 'zoe', grants]);
      assert.equal((await call('PATCH', path, { subject: null })).subject, null);
      const { key, ...issued } = await call('POST', `${path}/keys`);
      assert.deepEqual(await call('GET', `${path}/keys`), { keys: [issued] });
      assert.deepEqual((await checked('GET', '/sutra/me', { headers: { 'x-api-key': key } })).json, {
        id: made.id,
        name: 'Zoë',
        groups: ['sales'],
        grants,
        permissions: ['public', 'authenticated', 'tasks:work'],
      });
      assert.equal((await call('GET', '/admin/principals?name=Zo%C3%AB')).principals.length, 1);
      assert.equal((await call('DELETE', `${path}/keys/${issued.id}`)).status, 'REVOKED');
      assert.equal((await call('DELETE', `${path}/keys/${issued.id}`)).code, 'SUTRA.PRINCIPAL.KEY_NOT_FOUND');
      await call('DELETE', path);
      assert.equal((await call('GET', path)).code, 'SUTRA.PRINCIPAL.NOT_FOUND');
      assert.equal((await call('GET', '/admin/audit')).entries.length, 7);
      assert.deepEqual(await call('GET', '/sutra/login'), { isAuthRequired: true, oidc: null });
    });

    it('are listed page by page', async () => {
      for (const name of ['page-b', 'page-c', 'page-a']) await principalWith(admin, [], { name });
      const names = [];
      for (let cursor = ''; cursor !== null;) {
        const { body } = await admin.get(`/admin/principals?limit=2${cursor && `&cursor=${cursor}`}`);
        names.push(...body.principals.map(({ name }) => name));
        cursor = body.nextCursor;
      }
      assert.deepEqual(
        names.filter((name) => name.startsWith('page-')),
        ['page-a', 'page-b', 'page-c'],
      );
    });

    it('send a key as a bearer token, as X-Api-Key or as the password of Basic', async () => {
      const { key, name } = await principalWith(admin, []);
      const nameWith = async (headers) =>
        (await anonymous(admin).call('GET', '/sutra/me', undefined, headers)).body.name;
      assert.equal(await nameWith({ authorization: `bearer ${key}` }), name);
      assert.equal(await nameWith({ authorization: `Basic ${btoa(`anybody:${key}`)}` }), name);
      assert.equal(
        await nameWith({ authorization: `Basic ${btoa('proxy:password')}`, 'x-api-key': key }),
        name,
      );
      assert.equal(await nameWith({ authorization: `Basic ${btoa(`:${ADMIN_KEY}`)}` }), 'admin-key');
      for (const authorization of [
        key,
        `Basic ${btoa(key)}`,
        `Bearer ${key}x`,
        'Bearer a.b.c',
        'Basic %%%',
      ]) {
        const answer = await anonymous(admin).call('GET', '/sutra/me', undefined, { authorization });
        assert.deepEqual(outcome(answer), UNAUTHENTICATED);
        assert.equal(answer.headers.get('www-authenticate'), 'Bearer realm="sutra"');
        assert.ok(!JSON.stringify(answer.body).includes(key));
      }
    });

    it('have keys that are in neither the database nor the log', async () => {
      const { key } = await principalWith(admin, []);
      const text = `SELECT (SELECT json_agg(k) FROM principal_key k)::text || (SELECT json_agg(a) FROM audit_entry a)::text AS dump`;
      const [{ dump }] = await admin.engine.database.run({ name: '', text }, []);
      for (const form of [key.slice(6), Buffer.from(key).toString('hex')])
        assert.ok(!`${dump}${admin.log.lines}`.includes(form));
    });

    it('lose access at once when they are disabled, changed or deleted', async () => {
      const viewer = await principalWith(admin, [{ role: 'viewer' }]);
      const change = (method, body?) => admin.call(method, `/admin/principals/${viewer.id}`, body);
      const read = async () => outcome(await viewer.get('/sutra/instances'));
      assert.deepEqual(await read(), [200, undefined]);
      await change('PATCH', { isDisabled: true });
      assert.deepEqual(await read(), UNAUTHENTICATED);
      await change('PATCH', { isDisabled: false, grants: [{ role: 'worker' }] });
      assert.deepEqual(await read(), FORBIDDEN);
      await change('DELETE');
      assert.deepEqual(await read(), UNAUTHENTICATED);
    });

    it('cannot use a key after it has expired, and a fetch that waits with it ends', async () => {
      const { id } = await principalWith(admin, [{ role: 'worker' }]);
      const expiresAt = new Date(Date.now() + 2_000);
      const { body } = await admin.post(`/admin/principals/${id}/keys`, { expiresAt });
      const worker = new SignedIn(admin, body.key);
      const request = { workerId: 'w', channels: ['work'], asyncResponseTimeout: 'PT30S' };
      assert.deepEqual(
        outcome(await worker.post('/sutra/external-tasks/fetch-and-lock', request)),
        UNAUTHENTICATED,
      );
      assert.ok(Date.now() >= expiresAt.getTime() && Date.now() < expiresAt.getTime() + 10_000);
      await eventually(
        async () => (await worker.get('/sutra/me')).body.detail === 'the credential has expired',
      );
    });

    it('refuses bad input, and names the field', async () => {
      const { id } = await principalWith(admin, [], { name: 'taken', subject: 'linked' });
      const one = (grant) => ({ name: 'new', grants: [grant] });
      for (const [body, status, detail] of [
        [{ name: 'new' }, 400, /^grants is required/],
        [{ name: 'oidc:ann', grants: [] }, 400, /^name must have no colon/],
        [{ name: 'a\nb', grants: [] }, 400, /^name must not contain a control/],
        [one({ role: 'root' }), 400, /^grants\[0\].role must be one of admin, /],
        [one({ role: 'viewer', tenants: ['a'] }), 400, /"grants\[0\].tenants" is unknown/],
        [one({ role: 'viewer', tenant: '*' }), 400, /^grants\[0\] has "\*", which no tenant/],
        [one({ role: 'viewer', tenant: null }), 400, /^grants\[0\].tenant is null/],
        [one({ role: 'worker', channels: [] }), 400, /^grants\[0\].channels has 0 entries/],
        [one({ role: 'deployer', channels: ['a'] }), 400, /cannot be limited to channels/],
        [{ name: 'new', grants: Array(101).fill({ role: 'user' }) }, 400, /^grants has more than 100/],
        [{ name: 'taken', grants: [] }, 409, /has the name "taken"/],
        [{ name: 'admin-key', grants: [] }, 409, /has the name "admin-key"/],
        [{ name: 'new', grants: [], subject: 'linked' }, 409, /has the subject "linked"/],
      ]) {
        const answer = await admin.post('/admin/principals', body);
        assert.equal(answer.status, status, JSON.stringify(body));
        assert.match(answer.body.detail, detail);
      }
      const keys = `/admin/principals/${id}/keys`;
      assert.equal(
        (await admin.post(keys, { expiresAt: '2020-01-01T00:00:00Z' })).body.detail,
        'expiresAt is in the past',
      );
      assert.match(
        (await admin.post(keys, { expiresAt: 'tomorrow' })).body.detail,
        /^expiresAt is "tomorrow"; use an instant/,
      );
      const answers = await Promise.all(Array.from({ length: 21 }, () => admin.post(keys, {})));
      assert.deepEqual(
        answers.filter(({ status }) => status !== 201).map(outcome),
        Array(2).fill([409, 'SUTRA.PRINCIPAL.LIMIT_REACHED']),
      );
    });

    describe('an administrator of one tenant', () => {
      let local;
      before(async () => {
        local = await principalWith(admin, [
          { role: 'admin', tenant: 'acme' },
          { role: 'viewer', tenant: 'other' },
        ]);
      });

      it('gives only grants within that tenant', async () => {
        const own = await principalWith(local, [{ role: 'admin', tenant: 'acme', module: 'orders' }]);
        for (const change of [
          { grants: [{ role: 'viewer' }] },
          { grants: [{ role: 'viewer', tenant: 'other' }] },
          { grants: [{ role: 'worker', module: 'orders' }] },
          { grants: [{ role: 'worker', tenant: 'acme' }, { role: 'admin' }] },
          { grants: [] },
          { grants: [{ role: 'user', tenant: 'acme' }], subject: 'the-boss' },
        ]) {
          assert.deepEqual(
            outcome(await local.post('/admin/principals', { name: 'wide', ...change })),
            FORBIDDEN,
          );
          assert.deepEqual(
            outcome(await local.call('PATCH', `/admin/principals/${own.id}`, change)),
            FORBIDDEN,
          );
        }
        const wider = { grants: [{ role: 'admin', tenant: 'acme' }] };
        assert.deepEqual(outcome(await own.call('PATCH', `/admin/principals/${own.id}`, wider)), FORBIDDEN);
      });

      it('neither sees nor touches a principal that has a grant elsewhere', async () => {
        const acme = { role: 'worker', tenant: 'acme' };
        const hidden = [local];
        for (const grants of [[], [{ role: 'admin' }], [acme, { role: 'worker', tenant: 'other' }]])
          hidden.push(await principalWith(admin, grants));
        const listed = (await local.get('/admin/principals?limit=200')).body.principals.map(({ id }) => id);
        for (const { id, keyId } of hidden) {
          assert.ok(!listed.includes(id));
          for (const [method, below, body] of [
            ['GET', ''],
            ['PATCH', '', { grants: [acme] }],
            ['DELETE', ''],
            ['GET', '/keys'],
            ['POST', '/keys'],
            ['DELETE', `/keys/${keyId}`],
          ])
            assert.deepEqual(
              outcome(await local.call(method, `/admin/principals/${id}${below as string}`, body)),
              NOT_FOUND,
            );
        }
        const own = await principalWith(local, [acme]);
        assert.equal(
          (await local.call('DELETE', `/admin/principals/${own.id}/keys/${hidden[2].keyId}`)).status,
          404,
        );
      });
    });
  });
}

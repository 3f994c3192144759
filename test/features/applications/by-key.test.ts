/** A status page gets an instance by its business key. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createClient } from '../../../worker/index.ts';
import { anyDatabase } from '../../support/database.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';
import { CLIENTS } from './clients.ts';

const packageOf = (tenant: string, module: string) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: '1' }`,
  'channels.yaml': `channels: [{ name: orders, transport: http, bind: POST /${tenant}/${module}, ack-mode: on-persist }]`,
  'flows/order.yaml': `steps:
  - { start: orders, variable: order, alias: { id: =order.id, ref: =order.ref } }
  - wait: { signal: go }`,
  'flows/open.yaml': 'steps: [{ wait: { signal: go } }]',
  'flows/quick.yaml': 'steps: [{ end: done }]',
  'flows/secret.yaml': `variables: { card: { sensitive: true } }
steps: [{ set: { businessKey: =card } }, { wait: { signal: go } }]`,
});

for (const target of anyDatabase()) {
  describe(`an instance by its key, on ${target.name}`, () => {
    let admin;
    const keyOf = async (...grants) => (await principalWith(admin, grants)).key;
    const clientOf = (tenant: string, module = 'shop') =>
      createClient({ baseUrl: admin.url, auth: ADMIN_KEY, tenant, module });

    before(async () => {
      admin = await startSecured({ database: await target.open() });
      for (const [tenant, module] of [
        ['acme', 'shop'],
        ['acme', 'pay'],
        ['other', 'shop'],
      ])
        await admin.deploy(packageOf(tenant, module));
    });
    after(() => admin.stop());

    for (const [name, call] of Object.entries(CLIENTS)) {
      const get = (auth: string, key: string, options = {}) =>
        call({ baseUrl: admin.url, auth }, 'getInstanceByKey', [key], options);

      it(`is the one that has started last, running or ended, in ${name}`, async () => {
        const key = `../ü ${name}?&`;
        const auth = await keyOf({ role: 'viewer', tenant: 'acme' });
        assert.equal(await get(auth, key), null);
        const open = await clientOf('acme').start('open', {}, { businessKey: key });
        const quick = await clientOf('acme').start('quick', { amount: 5 }, { businessKey: key });
        const ended = await get(auth, key);
        assert.deepEqual(ended, await clientOf('acme').getInstance(quick.instanceId));
        assert.deepEqual([ended.status, ended.variables.amount], ['completed', 5]);
        assert.equal((await get(auth, key, { processId: 'open' })).id, open.instanceId);
        assert.equal(await get(auth, key, { module: 'pay' }), null);
        await assert.rejects(get(auth, ''), /takes a key/);
      });

      it(`is never another tenant's or module's, in ${name}`, async () => {
        const started = [];
        for (const client of [clientOf('acme'), clientOf('acme', 'pay'), clientOf('other')])
          started.push((await client.start('open', {}, { businessKey: name })).instanceId);
        const ofShop = await keyOf({ role: 'viewer', tenant: 'acme', module: 'shop' });
        assert.equal((await get(ofShop, name)).id, started[0]);
        assert.equal(await get(ofShop, name, { module: 'pay' }), null);
        assert.equal(await get(ofShop, name, { tenant: 'other' }), null);
        assert.equal((await get(ADMIN_KEY, name, { tenant: 'acme' })).id, started[1]);
        await assert.rejects(get(ADMIN_KEY, name), { code: 'SUTRA.TENANT.AMBIGUOUS' });
        await assert.rejects(get(await keyOf({ role: 'producer' }), name), { status: 403 });
      });
    }

    it('has its first alias as its key, before and after its end', async () => {
      const client = clientOf('acme');
      const { instanceId } = await client.send('/acme/shop', { id: 'A-1', ref: 'R-1' });
      const found = async () => [
        (await client.getInstanceByKey('A-1'))?.id,
        await client.getInstanceByKey('R-1'),
      ];
      assert.deepEqual(await found(), [instanceId, null]);
      await client.cancelInstance(instanceId);
      assert.deepEqual(await found(), [instanceId, null]);
    });

    it('is not found by a key that came from a secret, and does not cover an earlier one', async () => {
      const client = clientOf('acme');
      const { instanceId } = await client.start('secret', { card: '4111' });
      assert.equal((await admin.instance(instanceId)).businessKey, '[withheld]');
      for (const key of ['4111', '[withheld]']) assert.equal(await client.getInstanceByKey(key), null);
      const plain = await client.start('open', {}, { businessKey: '4222' });
      await client.start('secret', { card: '4222' });
      assert.equal((await client.getInstanceByKey('4222')).id, plain.instanceId);
    });
  });
}

/** Release 0.7.0 removes a tenant that has rows in tables which it does not know. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ok } from '../../features/erasure/people.ts';
import { remove, untilDone } from '../../features/tenant-removal/tenant-data.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const TENANTS = ['gone', 'kept'];
const TABLES = ['account', 'channel_count', 'forgotten_time', 'old_text'];

const packageOf = (tenant) => ({
  'package.yaml': `edition: 5\nlabels: { tenant: ${tenant}, module: shop, version: '1' }`,
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /${tenant}, ack-mode: on-persist, max-concurrent-instances: 9 }`,
  'flows/order.yaml': `variables: { order: { sensitive: true } }
steps: [{ start: orders, variable: order }, { wait: { timer: PT1H } }]`,
});

if (hasRelease('0.7.0'))
  for (const target of postgresqlOnly())
    it('leaves nothing in the newer tables of a tenant that 0.7.0 removes', async (t) => {
      const release = releases.find(({ version }) => version === '0.7.0');
      const replicas = await new MixedReplicas(release).create(target);
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      for (const tenant of TENANTS) await old.deploy(packageOf(tenant));
      const current = await replicas.startNew();
      for (const tenant of TENANTS) {
        await ok(current, 'POST', `/${tenant}`, {});
        const grants = [{ role: 'user', tenant }];
        const { id } = await ok(current, 'POST', '/admin/principals', { name: `ada-${tenant}`, grants });
        await ok(current, 'PATCH', `/admin/principals/${id}`, { name: `eve-${tenant}` });
        await replicas.sql(`INSERT INTO forgotten_time VALUES ('${tenant}', 'shop', 'schedule/', 1)`);
      }
      await current.stop();
      const tenantsIn = async (table) =>
        (await replicas.sql(`SELECT DISTINCT tenant FROM ${table} ORDER BY 1`)).map(({ tenant }) => tenant);
      const found = () => Promise.all(TABLES.map(async (table) => [table, await tenantsIn(table)]));
      const inEach = (tenants) => TABLES.map((table) => [table, tenants]);
      assert.deepEqual(await found(), inEach(TENANTS));

      await untilDone(old, (await remove(old, 'gone')).operationId);
      assert.deepEqual(await found(), inEach(['kept']));
    });

/** The snapshots of release 0.4.0 do not say which requests wait for a reply. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const FILES = {
  'package.yaml': 'labels: { tenant: acme, module: cart, version: 1.0.0 }',
  'channels.yaml': `channels:
  - { name: carts, transport: http, bind: POST /channels/carts, ack-mode: on-persist }
  - { name: checkouts, transport: http, bind: POST /channels/checkouts }
  - { name: price, transport: pull }`,
  'flows/cart.yaml': `steps:
  - { start: carts, variable: cart, alias: { cartId: =cart.id } }
  - { wait: { channel: checkouts, variable: checkout, alias: { cartId: =checkout.id } } }
  - { call: price, output: priced }
  - reply: { body: '={total: priced.total}' }`,
};

for (const target of hasRelease('0.4.0') ? postgresqlOnly() : [])
  it('a sender whose later message 0.4.0 has taken gets its reply by a repeat after the upgrade', async (t) => {
    const site = await new MixedReplicas(releases.find(({ version }) => version === '0.4.0')).create(target);
    t.after(() => site.stop());
    const checkOut = (engine) => engine.post('/channels/checkouts', { id: 7 }, { 'idempotency-key': 'once' });
    const old = await site.startOld({ SUTRA_HTTP_MAX_HOLD: 'PT0.1S' });
    await old.deploy(FILES);
    await old.post('/channels/carts', { id: 7 });
    assert.equal((await checkOut(old)).status, 202);
    await old.process.kill('SIGTERM');

    const today = await site.startNew();
    await today.complete(await today.fetchTask('price'), { total: 12 });
    const { status, body } = await checkOut(today);
    assert.deepEqual([status, body], [200, { total: 12 }]);
  });

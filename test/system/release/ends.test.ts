/** Release 0.6.0 does not record ends. An instance that it has advanced must have none, and never only some. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { work } from '../../console/shop.ts';
import { purchases, startPurchase } from '../../server/api/ends/purchases.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

for (const target of hasRelease('0.6.0') ? postgresqlOnly() : []) {
  it('gives an instance no ends if 0.6.0 has run one of its turns', async (t) => {
    const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.6.0')).create(
      target,
    );
    t.after(() => replicas.stop());
    const old = await replicas.startOld();
    await old.deploy(purchases('shop'));
    const earlierId = await startPurchase(old, 'shop', 'late');
    const today = await replicas.upgradeFrom(old);
    const endsOf = async (id) => {
      const changed = await today.post(`/sutra/instances/${id}/variables`, { variables: { note: 1 } });
      assert.equal(changed.status, 200);
      await work(today, 'shop-ship');
      return (await today.ended(id)).ends;
    };
    assert.equal(await endsOf(earlierId), null);
    assert.deepEqual(await endsOf(await startPurchase(today, 'shop', 'late')), ['end-closed', 'too-billed']);
  });
}

/** Release 0.6.0 does not record ends. An instance that it has advanced must have none, and never only some. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { work } from '../../console/shop.ts';
import { purchases, startPurchase } from '../../server/api/ends/purchases.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

for (const target of hasRelease('0.6.0') ? postgresqlOnly() : []) {
  it('gives an instance no ends if a replica of 0.6.0 has run one of its turns', async (t) => {
    const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.6.0')).create(
      target,
    );
    t.after(() => replicas.stop());
    const old = await replicas.startOld();
    await old.deploy(purchases('shop'));
    const today = await replicas.startNew();
    const endsAfter = async (starter, changer, finisher) => {
      const id = await startPurchase(starter, 'shop', 'late');
      const changed = await changer.post(`/sutra/instances/${id}/variables`, { variables: { note: 1 } });
      assert.equal(changed.status, 200);
      await work(finisher, 'shop-ship');
      return (await today.ended(id)).ends;
    };
    assert.deepEqual(await endsAfter(today, today, today), ['end-closed', 'too-billed']);
    assert.equal(await endsAfter(old, today, today), null);
    assert.equal(await endsAfter(today, old, today), null);
    assert.equal(await endsAfter(today, today, old), null);
    assert.ok((await replicas.format()) < 7);
  });
}

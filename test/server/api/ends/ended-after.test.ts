/** The lists by the time of ending. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { listInstances } from '../../../../engine/store/queries/instances.ts';
import { work } from '../../../console/shop.ts';
import { testDatabases } from '../../../support/database.ts';
import { startSecured } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';
import { purchases, startPurchase } from './purchases.ts';

const LONG_AGO = '2000-01-01T00:00:00Z';

for (const target of testDatabases()) {
  describe(`lists by the time of ending on ${target.name}`, () => {
    let admin, check, slow, quick, runId;
    const get = async (path) => (await check('GET', path, { headers: admin.headers })).json;
    const sql = (text, ...values) => admin.engine.database.run({ name: '', text }, values);
    const idsOf = async (list, query) => {
      const ids = [];
      for (let cursor = ''; cursor !== null;) {
        const page = await get(`/sutra/${list}?limit=2&${query}${cursor && `&cursor=${cursor}`}`);
        ids.push(...page[list].map(({ id }) => id));
        cursor = page.nextCursor;
      }
      return ids;
    };

    before(async () => {
      admin = await startSecured({ database: await target.open() });
      check = checkedCall(admin.url);
      await admin.deploy(purchases('shop'));
      slow = await startPurchase(admin, 'shop', 'checked');
      quick = [];
      for (const how of ['rejected', 'plain', 'plain', 'plain', 'rejected'])
        quick.unshift(await startPurchase(admin, 'shop', how));
      // One commit gives its instances one time, and two commits can be within a millisecond.
      await sql(
        `UPDATE instance SET ended_at = date_trunc('second', now()) - interval '1 minute'
        + CASE WHEN id >= $1 THEN interval '0.7 ms' ELSE interval '0.3 ms' END WHERE ended_at IS NOT NULL`,
        quick[2],
      );
      await work(admin, 'shop-check');
      await startPurchase(admin, 'shop', 'broken');
      for (const channel of ['done', 'open']) {
        const { id } = (await admin.post('/sutra/runs', { name: channel, tenant: 'acme', module: 'mail' }))
          .body;
        await admin.post(`/sutra/runs/${id}/steps`, { channel, input: {} });
        await admin.post(`/sutra/runs/${id}/finish`, {});
        runId ??= id;
      }
      await work(admin, 'done');
    });
    after(() => admin.stop());

    it('lists each ended instance once, the latest end first', async () => {
      assert.deepEqual(await idsOf('instances', `endedAfter=${LONG_AGO}`), [slow, ...quick]);
      assert.deepEqual(await idsOf('instances', `endedAfter=${LONG_AGO}&ends=rejected`), [
        quick[0],
        quick[4],
      ]);
      assert.deepEqual(await idsOf('instances', `endedAfter=${LONG_AGO}&key=plain`), quick.slice(1, 4));
      const between = new Date(Date.parse((await admin.instance(quick[0])).endedAt) + 5).toISOString();
      assert.deepEqual(await idsOf('instances', `endedAfter=${between}`), [slow]);
      assert.deepEqual(await idsOf('instances', `endedAfter=${between}&value=plain`), []);
    });

    it('misses nothing if its pages end early', async () => {
      const filter = { scope: null, endedAfter: new Date(LONG_AGO), status: 'completed' };
      const pages = [];
      for (let cursor = null; pages.length === 0 || cursor !== null;) {
        const page = await listInstances(admin.engine.database, filter, {
          limit: 9,
          cursor,
          maxScannedRows: 1,
        });
        pages.push(page.rows.map(({ id }) => id));
        cursor = page.nextCursor;
      }
      assert.deepEqual(pages, [[slow, ...quick.slice(0, 3)], quick.slice(3), []]);
    });

    it('lists the runs that have ended', async () => {
      assert.deepEqual(await idsOf('runs', `endedAfter=${LONG_AGO}`), [runId]);
      assert.deepEqual(await idsOf('runs', 'endedAfter=2100-01-01T00:00:00Z'), []);
    });
  });
}

/** A filter without an index ends its page early only on request. The command and the console ask for that, and go on. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { EngineClient } from '../../cli/client/engine-client.ts';
import { instanceList, readRows } from '../../cli/operate/pages.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { simpleOrder } from '../support/packages.ts';
import { ADMIN_KEY, startSecured } from '../support/principals.ts';
import { openTab } from './tab.ts';

/** Only the oldest of 12,000 copies of an instance waits at the element `rare`. */
const COPY = `
INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn, business_key, active_elements)
SELECT (lpad(to_hex(i), 12, '0') || '70008000000000000000')::uuid, deployment_id, tenant, module, process_id, status, snapshot, turn,
  'order-' || i, CASE WHEN i = 1 THEN 'rare' ELSE active_elements END
FROM instance, generate_series(1, 12000) AS i`;

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`a list with a rare filter on ${target.name}`, () => {
    let admin;
    before(async () => {
      const database = await target.open();
      admin = await startSecured({ database });
      await admin.deploy(simpleOrder());
      await admin.post('/channels/orders', {});
      await database.run({ name: '', text: COPY }, []);
    });
    after(() => admin.stop());

    it('has a whole page, unless the request allows one that ends early', async () => {
      const read = async (more = '') => (await admin.get(`/sutra/instances?elementId=rare${more}`)).body;
      const [whole, first] = [await read(), await read('&partial=true')];
      assert.deepEqual([whole.instances.length, whole.nextCursor, first.instances], [1, null, []]);
      assert.deepEqual(await read(`&partial=true&cursor=${first.nextCursor}`), whole);
    });

    it('is read to its end by the command', async () => {
      const urls: string[] = [];
      const client = new EngineClient({
        url: new URL(admin.url),
        key: ADMIN_KEY,
        fetch: (url: URL, init) => (urls.push(String(url)), fetch(url, init)),
      });
      const { rows, nextCursor } = await readRows(client, instanceList, { elementId: 'rare' }, 50);
      assert.deepEqual([rows.map((row) => row.businessKey), nextCursor], [['order-1'], null]);
      assert.equal(urls.filter((url) => url.includes('partial=true')).length, 2);
    });

    it('is followed by the console until it has a row', async (test) => {
      const browser = await launchBrowser();
      test.after(() => browser.close());
      const { page, see } = await openTab(
        browser,
        `${admin.url}/console/instances?elementId=rare`,
        ADMIN_KEY,
      );
      await see('order-1');
      await page.waitForRequest(/partial=true&cursor=/);
    });
  });
}

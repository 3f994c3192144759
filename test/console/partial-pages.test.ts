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

/** Each instance has a user task and is an item of one operation. The rare ones come late in their lists. */
const OPERATION = '00000000-0000-7000-8000-000000000001';
const WORK = [
  `INSERT INTO user_task (id, instance_id, token_id, tenant, module, deployment_id, process_id, element_id, candidate_users,
     candidate_groups, priority, due_at)
   SELECT id, id, 1, tenant, module, deployment_id, process_id, CASE WHEN business_key = 'order-11000' THEN 'rare' ELSE 'usual' END,
     '{}', '{}', 50, CASE WHEN business_key = 'order-1' THEN date_trunc('second', now()) END
   FROM instance`,
  `INSERT INTO operation (id, action, state, request, scope, matched, stops_failing)
   VALUES ('${OPERATION}', 'retry', 'paused', '{}', 'null', 12001, false)`,
  `INSERT INTO operation_item (operation_id, instance_id, outcome)
   SELECT '${OPERATION}', id, CASE WHEN business_key = 'order-1' THEN 'pending' ELSE 'succeeded' END FROM instance`,
];

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`a list with a rare filter on ${target.name}`, () => {
    let admin;
    before(async () => {
      const database = await target.open();
      admin = await startSecured({ database });
      await admin.deploy(simpleOrder());
      await admin.post('/channels/orders', {});
      for (const text of [COPY, ...WORK]) await database.run({ name: '', text }, []);
    });
    after(() => admin.stop());

    for (const [path, field] of [
      ['/sutra/instances?elementId=rare', 'instances'],
      ...['created', 'due', 'priority'].map((order) => [
        `/sutra/user-tasks?elementId=rare&order=${order}`,
        'userTasks',
      ]),
      [`/sutra/operations/${OPERATION}/items?outcome=pending`, 'items'],
    ])
      it(`${path} has a whole page, unless the request allows one that ends early`, async () => {
        const read = async (more = '') => (await admin.get(path + more)).body;
        const [whole, first] = [await read(), await read('&partial=true')];
        assert.deepEqual([whole[field].length, whole.nextCursor, first[field]], [1, null, []]);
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

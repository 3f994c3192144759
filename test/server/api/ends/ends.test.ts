/** How an instance has ended: the field `ends`, its filter and its counts, and the work that waits in a called flow. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { failTask } from '../../../console/claims.ts';
import { work } from '../../../console/shop.ts';
import { testDatabases } from '../../../support/database.ts';
import { call, flows, packageFiles } from '../../../support/packages.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';
import { purchases, startPurchase } from './purchases.ts';

/** One branch ends at once, and the other after a task. A sub-process escalates on the way. */
const BRANCHES = `<startEvent id="s"/><parallelGateway id="fork"/><endEvent id="Event_2" name="Customer&#10;told"/>
  <subProcess id="sub"><startEvent id="s2"/><parallelGateway id="fork2"/><endEvent id="plain"/>
    <endEvent id="raised"><escalationEventDefinition/></endEvent>${flows('s2 -> fork2', 'fork2 -> plain', 'fork2 -> raised')}</subProcess>
  ${call('pack', 'pack')}<endEvent id="Event_1"/>
  ${flows('s -> fork', 'fork -> Event_2', 'fork -> sub', 'sub -> pack', 'pack -> Event_1')}`;

const manyEnds = (ids) =>
  `<startEvent id="s"/><parallelGateway id="fork"/>${ids.map((id) => `<endEvent id="${id}"/>`).join('')}
  ${['fork', ...ids].map((id, at) => `<sequenceFlow id="f${at}" sourceRef="${at === 0 ? 's' : 'fork'}" targetRef="${id}"/>`).join('')}`;

for (const target of testDatabases()) {
  describe(`the ends of instances on ${target.name}`, () => {
    let admin, check, shopId;
    const ids = {};
    const get = async (path, caller = admin) => (await check('GET', path, { headers: caller.headers })).json;
    const keysIn = ({ instances }) => instances.map(({ businessKey }) => businessKey);
    const keysOf = async (query, caller = admin) => keysIn(await get(`/sutra/instances?${query}`, caller));
    const endsOf = async (id) => (await get(`/sutra/instances/${id}`)).ends;
    const pathOf = (processId) => `/sutra/deployments/${shopId}/processes/${processId}`;
    const countsOf = ({ ended }) =>
      Object.fromEntries(ended.ends.map(({ elementId, instances }) => [elementId, instances]));

    before(async () => {
      admin = await startSecured({ database: await target.open() });
      check = checkedCall(admin.url);
      shopId = await admin.deploy(purchases('shop'));
      for (const how of ['plain', 'rejected', 'stopped', 'broken', 'withdrawn', 'late', 'refused'])
        ids[how] = await startPurchase(admin, 'shop', how);
      await work(admin, 'shop-ship');
      await work(admin, 'shop-ship');
      for (const how of ['checked', 'wide']) ids[how] = await startPurchase(admin, 'shop', how);
    });
    after(() => admin.stop());

    it('gives the outcome first, then the errors on the way, and nothing before the end', async () => {
      const { instances } = await get('/sutra/instances?module=shop');
      assert.deepEqual(Object.fromEntries(instances.map(({ businessKey, ends }) => [businessKey, ends])), {
        plain: ['end'],
        rejected: ['end-rejected'],
        stopped: ['end-stopped'],
        withdrawn: ['end-withdrawn'],
        late: ['end-closed', 'too-billed'],
        refused: ['end-closed', 'approve/fail-refused'],
        broken: null,
        checked: null,
        wide: null,
      });
    });

    it('finds an end by its id, name or code, also in a called flow', async () => {
      for (const word of ['end-rejected', 'rejected', 'Rejected', 'purchase/rejected'])
        assert.deepEqual(await keysOf(`ends=${word}`), ['rejected'], word);
      for (const word of ['refused', 'approve/fail-refused', 'approve/REFUSED'])
        assert.deepEqual(await keysOf(`ends=${word}&processId=purchase`), ['refused'], word);
      assert.deepEqual(await keysOf('ends=closed'), ['refused', 'late']);
      assert.deepEqual(await keysOf('ends=closed&value=late'), ['late']);
      assert.deepEqual(await keysOf('ends=closed&status=terminated'), []);
      assert.deepEqual(await keysOf('ends=closed&key=late&createdAfter=2000-01-01T00:00:00Z'), ['late']);
      assert.deepEqual(await keysOf('ends=broken'), []);
    });

    it('finds a rare end behind many other instances, page by page', async () => {
      await admin.deploy(purchases('busy', { tenant: 'bulk' }));
      for (const how of ['rejected', 'rejected', ...Array.from({ length: 25 }, () => 'plain')])
        await startPurchase(admin, 'busy', how);
      const found = [];
      for (let cursor = ''; cursor !== null;) {
        const page = await get(
          `/sutra/instances?ends=rejected&createdAfter=2000-01-01T00:00:00Z&limit=1${cursor && `&cursor=${cursor}`}`,
        );
        found.push(...page.instances.map(({ module }) => module));
        cursor = page.nextCursor;
      }
      assert.deepEqual(found, ['busy', 'busy', 'shop']);
    });

    it('refuses a misspelt end, and names the known ones only to those who may see them', async () => {
      const { status, body } = await admin.get('/sutra/instances?ends=rejectd&module=shop');
      assert.equal(status, 400);
      assert.match(JSON.stringify(body), /SUTRA.HTTP.QUERY_INVALID/);
      assert.match(JSON.stringify(body), /rejectd.*no end.*rejected.*closed/);
      assert.equal((await admin.get('/sutra/instances?ends=skipped')).status, 400);
      await admin.deploy(purchases('theirs', { tenant: 'other' }));
      const viewerOf = (tenant) => principalWith(admin, [{ role: 'viewer', tenant }]);
      assert.deepEqual(await keysOf('ends=rejected', await viewerOf('other')), []);
      const refusal = await (await viewerOf('third')).get('/sutra/instances?ends=rejectd');
      assert.equal(refusal.status, 400);
      assert.doesNotMatch(JSON.stringify(refusal.body), /closed/);
    });

    it('refuses an operation on ended instances', async () => {
      const request = { action: 'cancel', filter: { ends: 'rejected' } };
      const { status, body } = await admin.post('/sutra/operations', request);
      assert.deepEqual([status, /filter.ends.*have ended/.test(JSON.stringify(body))], [400, true]);
    });

    it('counts each end, and those of a called flow on its own page', async () => {
      assert.deepEqual(countsOf(await get(`${pathOf('purchase')}/statistics`)), {
        'end-rejected': 1,
        'end-stopped': 1,
        'fail-broken': 0,
        'end-withdrawn': 1,
        'too-billed': 1,
        'end-closed': 2,
        end: 1,
      });
      assert.deepEqual(countsOf(await get(`${pathOf('approve')}/statistics`)), { 'fail-refused': 1, end: 0 });
    });

    it('counts and lists the callers that wait in a flow, also from a parallel loop or another module', async () => {
      await admin.deploy({
        'package.yaml': 'labels: { tenant: acme, module: portal, version: "1" }\n',
        'flows/ask.yaml': 'steps: [{ flow: approve, input: { how: ="checked" } }]',
      });
      await startPurchase(admin, 'portal', 'foreign', 'ask');
      await failTask(admin, await admin.fetchTask('shop-check'), 0);
      const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'acme', module: 'shop' }]);
      for (const [caller, keys] of [
        [admin, ['foreign', 'wide', 'checked']],
        [viewer, ['wide', 'checked']],
      ]) {
        assert.deepEqual((await get(`${pathOf('approve')}/statistics`, caller)).callers, {
          instances: keys.length,
          elements: [{ elementId: 'check', instances: keys.length, incidents: 1 }],
          isCut: false,
        });
        assert.deepEqual(keysIn(await get(`${pathOf('approve')}/callers?elementId=check`, caller)), keys);
      }
      const first = await get(`${pathOf('approve')}/callers?limit=2`);
      const second = await get(`${pathOf('approve')}/callers?limit=2&cursor=${first.nextCursor}`);
      assert.deepEqual([keysIn(second), second.nextCursor], [['checked'], null]);
      assert.deepEqual(keysIn(await get(`${pathOf('approve')}/callers?elementId=end`)), []);
    });

    it('gives a cancelled instance the ends that it had reached', async () => {
      for (const how of ['checked', 'broken']) await admin.post(`/sutra/instances/${ids[how]}/cancel`, {});
      assert.deepEqual([await endsOf(ids.checked), await endsOf(ids.broken)], [[], ['fail-broken']]);
    });

    it('collects the ends of branches over several turns, and finds a drawn end by its label', async () => {
      await admin.deploy(
        packageFiles({
          module: 'drawn',
          channels: '  - { name: pack, transport: pull }',
          processes: { parcel: BRANCHES },
        }),
      );
      const id = await startPurchase(admin, 'drawn', 'parcel', 'parcel');
      assert.deepEqual([await endsOf(id), await keysOf('ends=Event_2')], [null, []]);
      await work(admin, 'pack');
      assert.deepEqual(await endsOf(id), ['Event_1', 'Event_2', 'raised']);
      assert.deepEqual(await keysOf('ends=customer told'), ['parcel']);
    });

    it('gives no ends where there are too many to store, and says so in the counts', async () => {
      const long = Array.from({ length: 12 }, (_, at) => `e${at}${'x'.repeat(250)}`);
      const id = await admin.deploy(
        packageFiles({ module: 'many', channels: '  []', processes: { many: manyEnds(long) } }),
      );
      const { status, ends } = await admin.instance(await startPurchase(admin, 'many', 'many', 'many'));
      assert.deepEqual([status, ends], ['completed', null]);
      const { ended } = await get(`/sutra/deployments/${id}/processes/many/statistics`);
      assert.deepEqual(ended.unknown, { instances: 1, isCut: false });
    });

    it('renames an end that a migration maps, and keeps the id of one that it does not', async () => {
      await admin.deploy(purchases('moved'));
      const [mapped, kept] = [
        await startPurchase(admin, 'moved', 'late'),
        await startPurchase(admin, 'moved', 'late'),
      ];
      const deploymentId = await admin.deploy(purchases('moved', { version: '2', billed: 'late' }));
      for (const [id, elements] of [
        [mapped, { 'too-billed': 'too-late' }],
        [kept, {}],
      ]) {
        const { status, body } = await admin.post(`/admin/instances/${id}/migrate`, {
          deploymentId,
          elements,
        });
        assert.equal(status, 200, JSON.stringify(body));
      }
      await work(admin, 'moved-ship');
      await work(admin, 'moved-ship');
      assert.deepEqual(await endsOf(mapped), ['end-closed', 'too-late']);
      assert.deepEqual(await endsOf(kept), ['end-closed', 'too-billed']);
      assert.deepEqual(await keysOf('ends=late&module=moved'), ['late', 'late']);
    });
  });
}

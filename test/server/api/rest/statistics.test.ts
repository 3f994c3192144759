/** The routes that dashboards read, and the dry runs of commands. Every response is checked against its schema. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { exampleFiles, paidOrder, work } from '../../../console/shop.ts';
import { testDatabases } from '../../../support/database.ts';
import { call, flows, packageFiles } from '../../../support/packages.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';

const total = (counts) => counts.reduce((sum, count) => sum + count, 0);

for (const target of testDatabases()) {
  describe(`statistics on ${target.name}`, () => {
    let admin, shopId, failedId, check;
    const get = async (path, caller = admin) => (await check('GET', path, { headers: caller.headers })).json;
    const post = async (path, json) => (await check('POST', path, { headers: admin.headers, json })).json;
    const keysOf = async (query) =>
      (await get(`/sutra/instances?${query}`)).instances.map(({ businessKey }) => businessKey);
    const statisticsPath = () => `/sutra/deployments/${shopId}/processes/fulfilment/statistics`;

    before(async () => {
      admin = await startSecured({ database: await target.open() });
      check = checkedCall(admin.url);
      shopId = await admin.deploy(exampleFiles('demo/shop'));
      await paidOrder(admin, 'ended', 'standard');
      await work(admin, 'book-parcel');
      await admin.post('/channels/parcel-delivered', { orderId: 'ended' });
      failedId = await paidOrder(admin, 'failed', 'by owl');
      await paidOrder(admin, 'locked', 'express');
      await admin.fetchTask('book-courier', { lockDuration: 'PT10M' });
      await paidOrder(admin, 'ready', 'express');
    });
    after(() => admin.stop());

    it('finds an instance by its key, also after its end, and by the element that it is at', async () => {
      assert.deepEqual(await keysOf('key=ended'), ['ended']);
      assert.deepEqual(await keysOf('key=failed'), ['failed']);
      assert.deepEqual(await keysOf('key=fail'), []);
      assert.deepEqual(await keysOf('elementId=book-courier'), ['ready', 'locked']);
      assert.deepEqual(await keysOf('elementId=book'), []);
    });

    it('counts instances by process and by element, and tasks by state', async () => {
      const [process] = (await get('/sutra/processes')).processes;
      assert.deepEqual([process.id, process.running, process.failed], ['fulfilment', 2, 1]);
      assert.deepEqual((await get('/sutra/processes?module=other')).processes, []);
      const { ended, ...live } = await get(statisticsPath());
      assert.equal(total(ended.ends.map(({ instances }) => instances)), 1);
      assert.deepEqual(live, {
        elements: [
          { elementId: 'book-courier', instances: 2, incidents: 0 },
          { elementId: 'shipping', instances: 1, incidents: 1 },
        ],
        callers: null,
        uncounted: 0,
        isCut: false,
      });
      const { queues } = await get('/sutra/queues');
      assert.deepEqual(
        queues.map(({ channel, ready, locked, failed }) => [channel, ready, locked, failed]),
        [['book-courier', 1, 1, 0]],
      );
    });

    it('counts starts, ends and completions over time', async () => {
      const { started, ended, channels, intervalMs } = await get('/sutra/throughput?minutes=30');
      assert.deepEqual([intervalMs, started.length, total(started), total(ended)], [60_000, 30, 4, 1]);
      assert.deepEqual(
        channels.map(({ channel, completed }) => [channel, total(completed)]),
        [
          ['book-parcel', 1],
          ['charge-card', 4],
          ['reserve-stock', 4],
        ],
      );
    });

    it('counts only what is in the scope of the caller', async () => {
      const stranger = await principalWith(admin, [
        { role: 'viewer', tenant: 'other' },
        { role: 'admin', tenant: 'other' },
      ]);
      assert.deepEqual((await get('/sutra/processes', stranger)).processes, []);
      assert.deepEqual((await get('/sutra/queues', stranger)).queues, []);
      const { started, ended, channels } = await get('/sutra/throughput', stranger);
      assert.deepEqual([total(started), total(ended), channels], [0, 0, []]);
      for (const part of [
        'findings',
        'processes/fulfilment/diagram',
        'processes/fulfilment/statistics',
        'processes/fulfilment/callers',
      ]) {
        assert.equal((await get(`/sutra/deployments/${shopId}/${part}`, stranger)).status, 404, part);
      }
      assert.equal((await get('/admin/settings', stranger)).status, 403);
      const ofChannel = await principalWith(admin, [
        { role: 'viewer', tenant: 'acme', channels: ['charge-card'] },
      ]);
      assert.deepEqual(
        (await get('/sutra/throughput', ofChannel)).channels.map(({ channel }) => channel),
        ['charge-card'],
      );
    });

    it('counts the completed steps of runs too', async () => {
      const { id } = await post('/sutra/runs', { name: 'mail', tenant: 'acme', module: 'mailer' });
      await post(`/sutra/runs/${id}/steps`, { channel: 'send', input: {} });
      await work(admin, 'send');
      const { channels } = await get('/sutra/throughput');
      assert.equal(total(channels.find(({ module }) => module === 'mailer').completed), 1);
    });

    it('shows the settings with their sources, and no secret', async () => {
      const { settings } = await get('/admin/settings');
      assert.deepEqual(
        settings.find(({ key }) => key === 'sutra.admin.api-key'),
        { key: 'sutra.admin.api-key', value: 'env:TEST_ADMIN_KEY', source: 'environment' },
      );
    });

    it('previews a retry, a cancellation and new variables, and changes nothing', async () => {
      const before = await get(`/sutra/instances/${failedId}`);
      const retry = await post(`/admin/instances/${failedId}/retry`, { dryRun: true });
      assert.deepEqual([retry.status, retry.preview.failure.elementId], ['failed', 'shipping']);
      const cancel = await post(`/sutra/instances/${failedId}/cancel`, { dryRun: true });
      assert.deepEqual([cancel.status, cancel.preview.tokens], ['terminated', []]);
      const set = await post(`/sutra/instances/${failedId}/variables`, { variables: { a: 1 }, dryRun: true });
      assert.equal(set.isDryRun, true);
      assert.deepEqual(await get(`/sutra/instances/${failedId}`), before);
    });

    it('says how many instances of an earlier release it cannot place, and finds them by alias', async () => {
      const text = 'UPDATE instance SET active_elements = NULL, business_key = NULL WHERE id = $1::uuid';
      await admin.engine.database.run({ name: '', text }, [failedId]);
      assert.equal((await get(statisticsPath())).uncounted, 1);
      assert.deepEqual(await keysOf('key=failed'), [null]);
      await post(`/admin/instances/${failedId}/retry`, {});
      assert.equal((await get(statisticsPath())).uncounted, 0);
    });

    it("gives an author's diagram unchanged, and lays out a flow and a file without one", async () => {
      const drawn = await get(`/sutra/deployments/${shopId}/processes/fulfilment/diagram`);
      assert.deepEqual(
        [drawn.xml, drawn.isLaidOut],
        [exampleFiles('demo/shop')['bpmn/fulfilment.bpmn'], false],
      );
      for (const [example, processId] of [
        ['saga', 'order'],
        ['order-scoring-flow', 'order-scoring'],
      ]) {
        const id = await admin.deploy(exampleFiles(example));
        const { xml, isLaidOut, elements } = await get(
          `/sutra/deployments/${id}/processes/${processId}/diagram`,
        );
        assert.ok(isLaidOut && elements.length > 5);
        assert.deepEqual(
          elements.filter((element) => !xml.includes(`bpmnElement="${element.id}"`)),
          [],
        );
        assert.deepEqual((await get(`/sutra/deployments/${id}/findings`)).findings, []);
      }
      assert.equal(
        (await get(`/sutra/deployments/${shopId}/processes/none/diagram`)).code,
        'SUTRA.PROCESS.NOT_FOUND',
      );
    });

    it('places an instance at its call activity, and keeps a sensitive business key out of the search', async () => {
      const sensitive =
        '<extensionElements><q:variables><q:variable name="businessKey" sensitive="true"/></q:variables></extensionElements>';
      const calling = `<startEvent id="s"/><callActivity id="outer" calledElement="child"/>${flows('s -> outer')}`;
      const processes = {
        parent: calling,
        child: `<startEvent id="s"/>${call('inner', 'work')}${flows('s -> inner')}`,
      };
      const channels = '  - { name: work, transport: pull }';
      const id = await admin.deploy(packageFiles({ module: 'open', channels, processes }));
      await admin.deploy(
        packageFiles({
          module: 'secret',
          channels,
          processes: { ...processes, parent: sensitive + calling },
        }),
      );
      for (const module of ['open', 'secret'])
        await post(`/sutra/processes/parent/start?module=${module}`, { businessKey: 'K-1' });
      assert.deepEqual(
        (await get('/sutra/processes?module=open')).processes.map((each) => [each.id, each.running]).sort(),
        [
          ['child', 0],
          ['parent', 1],
        ],
      );
      const { instances } = await get('/sutra/instances?key=K-1');
      assert.deepEqual(
        instances.map(({ module, elementIds }) => [module, elementIds]),
        [['open', ['outer']]],
      );
      assert.match(
        (await get(`/sutra/deployments/${id}/processes/child/diagram`)).xml,
        /id="inner"[^>]* name="work"|name="work"[^>]* id="inner"/,
      );
    });

    it('shows the warnings that the deployment gave', async () => {
      const files = Object.entries({ ...exampleFiles('saga'), 'flows/notes.txt': 'unused' }).map(
        ([path, text]) => ({ path, text }),
      );
      const { deploymentId, warnings } = await post('/admin/deployments', { files });
      assert.equal(warnings.length, 1);
      assert.deepEqual((await get(`/sutra/deployments/${deploymentId}/findings`)).findings, warnings);
    });
  });
}

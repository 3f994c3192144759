/** Refused requests, reads of payloads, and the tenant of an entry. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { isRecorded } from '../../../../server/api/audit/is-recorded.ts';
import { REFUSALS_PER_MINUTE } from '../../../../server/api/audit/refusal-budget.ts';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { PrincipalSession } from '../../../../server/api/identity/principal-session.ts';
import { routeTable } from '../../../../server/api/route-table.ts';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { anonymous, principalWith, startSecured } from '../../../support/principals.ts';
import { testDeps, testSettings } from '../../fixture.ts';

const packageOf = (tenant) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: 1.0.0 }`,
  'channels.yaml': `channels:
  - { name: in, transport: http, bind: POST /${tenant}, ack-mode: on-persist }
  - { name: work, transport: pull }`,
  'flows/order.yaml': 'steps: [{ start: in }, { call: work }]',
  [`flows/of-${tenant}.yaml`]: 'steps: [{ call: work }]',
});

it('records no read by default, and with the setting every read below an instance, task, run or record', () => {
  const compat = { camunda7: true, camunda8: true, weave: true };
  const grants = [{ role: 'admin', tenant: null, module: null, channels: null }];
  const call = { caller: new PrincipalSession({ id: 'id', name: 'name', groups: [], grants }) };
  const reads = routeTable(testDeps({ settings: { ...testSettings, compat } })).filter(
    ({ method, grant }) => method === 'GET' || grant.endsWith('read'),
  );
  const ofData =
    /instance|task|execution|runs|schedules|letters|messages|records|deliveries|incidents$|streams/;
  for (const route of reads) {
    assert.equal(isRecorded(route, call, false), false, route.path);
    if (ofData.test(route.path) && !/count$|topic/.test(route.path))
      assert.equal(isRecorded(route, call, true), true, route.path);
  }
  assert.equal(isRecorded({ method: 'GET', path: '/sutra/new', grant: 'read' }, call, true), true);
});

for (const target of anyDatabase()) {
  describe(`the audit log with reads, on ${target.name}`, () => {
    let admin, auditor;
    const entriesOf = async (query, reader = admin) =>
      (await reader.get(`/admin/audit?limit=200&${query}`)).body.entries;
    const order = async (tenant) => (await admin.post(`/${tenant}`, { tenant: 'zeta' })).body.instanceId;
    before(async () => {
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', SUTRA_AUDIT_READS: 'true' };
      admin = await startSecured({ database: await target.open(), env });
      for (const tenant of ['acme', 'zeta']) await admin.deploy(packageOf(tenant));
      auditor = await principalWith(admin, [{ role: 'admin', tenant: 'acme' }]);
    });
    after(() => admin.stop());

    it("shows a tenant's auditor what an operator of all tenants did to its data, and nothing else", async () => {
      const ann = await principalWith(admin, [{ role: 'operator' }]);
      // A signal's body is users' data, whose fields name no owner.
      const foreign = await order('acme');
      for (const tenant of ['acme', 'zeta']) {
        const [first, second] = [await order(tenant), await order(tenant)];
        const [task] = (await admin.get(`/sutra/external-tasks?instanceId=${first}`)).body.tasks;
        const requests = [
          () => ann.post(`/${tenant}`, {}),
          () => ann.post(`/sutra/processes/of-${tenant}/start`, { variables: { tenant: 'acme' } }),
          () => ann.post(`/sutra/signals/go?tenant=${tenant}`, { tenant: 'acme', orderId: foreign }),
          () => ann.post('/sutra/runs', { name: 'r', tenant, module: 'shop' }),
          () => ann.post('/v2/process-instances', { processDefinitionId: `of-${tenant}`, tenantId: tenant }),
          () =>
            ann.call('PUT', '/engine-rest/external-task/retries', { externalTaskIds: [task.id], retries: 2 }),
          () => ann.call('DELETE', `/engine-rest/process-instance/${first}`),
          () => ann.post(`/v2/process-instances/${keyOf(second)}/cancellation`, {}),
          () => ann.post('/sutra/operations', { action: 'cancel', filter: { processId: `of-${tenant}` } }),
          () => ann.get(`/sutra/instances/${first}/history`),
        ];
        for (const request of requests) assert.ok((await request()).status < 300, String(request));
        const all = await entriesOf(`actor=${ann.id}`);
        assert.deepEqual(
          all.slice(0, requests.length).filter((entry) => entry.tenant !== tenant),
          [],
        );
        assert.equal((await entriesOf(`actor=${ann.id}`, auditor)).length, requests.length);
      }
      assert.equal((await entriesOf('action=POST /admin/deployments', auditor)).length, 1);
    });

    it('has a read with the names of its parameters but not their values, for each tenant that it showed', async () => {
      const viewer = await principalWith(admin, [{ role: 'viewer' }]);
      await viewer.get('/sutra/instances?key=bob@example.com&tenant=zeta');
      await viewer.get('/sutra/instances?processId=order');
      await viewer.get('/sutra/backlog');
      const shown = async (reader) =>
        (await entriesOf(`actor=${viewer.id}`, reader)).map((entry) => [
          entry.target,
          entry.tenant,
          entry.tenants,
        ]);
      assert.deepEqual(await shown(admin), [
        ['/sutra/instances?processId=order', null, ['acme', 'zeta']],
        ['/sutra/instances?key&tenant=zeta', 'zeta', null],
      ]);
      assert.deepEqual(await shown(auditor), [['/sutra/instances', null, ['acme']]]);
    });

    it('has each refusal of access once, without the credential or the query', async () => {
      const id = await order('acme');
      const worker = await principalWith(admin, [{ role: 'worker', tenant: 'acme', channels: ['work'] }]);
      await worker.post(`/sutra/instances/${id}/cancel`, {});
      await worker.post('/sutra/external-tasks/fetch-and-lock', { workerId: 'w', channels: ['other'] });
      await worker.post('/sutra/external-tasks/fetch-and-lock', { workerId: 'w' });
      await worker.fetchTask('work');
      await auditor.post('/admin/principals', { name: 'stronger', grants: [{ role: 'admin' }] });
      await auditor.get('/admin/audit/verify');
      await anonymous(admin).call('GET', `/sutra/instances/${id}?key=canary`, undefined, {
        authorization: 'Bearer canary',
      });
      await anonymous(admin).post(
        '/acme',
        {},
        { origin: 'https://page.example.com', 'sec-fetch-site': 'cross-site' },
      );
      const refused = (await entriesOf('')).filter(({ status }) => status >= 400).reverse();
      assert.deepEqual(
        refused.map(({ actor, action, status, tenant }) => [actor?.id, action, status, tenant]),
        [
          [worker.id, 'POST /sutra/instances/{id}/cancel', 403, 'acme'],
          [worker.id, 'POST /sutra/external-tasks/fetch-and-lock', 403, 'acme'],
          [auditor.id, 'POST /admin/principals', 403, 'acme'],
          [auditor.id, 'GET /admin/audit/verify', 403, 'acme'],
          [undefined, 'GET /sutra/instances/{id}', 401, 'acme'],
          [undefined, 'POST *', 403, null],
        ],
      );
      assert.deepEqual(refused[0].detail, { address: '127.0.0.1' });
      assert.doesNotMatch(JSON.stringify(refused), /canary/);
    });

    it("bounds a flood of refusals, counts the rest, and still records another caller's", async () => {
      const flooder = await principalWith(admin, [{ role: 'worker' }]);
      const other = await principalWith(admin, [{ role: 'worker' }]);
      await Promise.all(Array.from({ length: 150 }, () => flooder.get('/sutra/instances')));
      await other.get('/sutra/instances');
      assert.equal((await entriesOf(`actor=${other.id}`)).length, 1);
      const written = await eventually(async () => {
        const entries = await entriesOf(`actor=${flooder.id}`);
        const total = entries.reduce((sum, { detail }) => sum + (detail.leftOutCount ?? 1), 0);
        return total === 150 && entries.filter(({ action }) => action !== 'REFUSED');
      });
      assert.equal(written.length, REFUSALS_PER_MINUTE);
      assert.deepEqual((await admin.get('/admin/audit/verify')).body.faults, []);
    });
  });
}

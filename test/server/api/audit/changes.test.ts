/** The audit log, and the actor in an instance's history. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ROLES } from '../../../../config/roles.ts';
import { isRecorded } from '../../../../server/api/audit/is-recorded.ts';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { RequestBody } from '../../../../server/api/camunda/v8/request-body.ts';
import { PrincipalSession } from '../../../../server/api/identity/principal-session.ts';
import { routeTable } from '../../../../server/api/route-table.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { call, flows, packageFiles, simpleOrder, start } from '../../../support/packages.ts';
import { anonymous, principalWith, startSecured } from '../../../support/principals.ts';
import { testDeps, testSettings } from '../../fixture.ts';

const plain = packageFiles({
  module: 'plain',
  channels: `  - { name: idle, transport: pull }
  - { name: in, transport: http, bind: "POST /in", dead-letters: true }`,
  processes: {
    intake: start('in'),
    plain: `<startEvent id="start"/>${call('wait', 'idle')}<endEvent id="end"/>${flows('start -> wait', 'wait -> end')}`,
  },
});

describe('over the route table', () => {
  const compat = { camunda7: true, camunda8: true, weave: true };
  const routes = routeTable(testDeps({ settings: { ...testSettings, compat } }));
  const sessionOf = (roles) =>
    new PrincipalSession({
      ...{ id: 'id', name: 'name', groups: [] },
      grants: roles.map((role) => ({ role, tenant: role, module: null, channels: null })),
    });
  const holds = (route, role) => sessionOf([role]).scope(route.grant)?.length !== 0;
  const records = (route, roles) =>
    isRecorded(route, { caller: sessionOf(roles), body: new RequestBody({}, []) });

  it('U3: a request is recorded with any set of roles exactly if it is with one of them that allows it', () => {
    for (let bits = 1; bits < 2 ** ROLES.length; bits += 1) {
      const roles = ROLES.filter((_, index) => (bits >> index) & 1);
      for (const route of routes) {
        const allowing = roles.filter((role) => holds(route, role));
        if (allowing.length === 0) continue;
        const expected = allowing.some((role) => records(route, [role]));
        assert.equal(records(route, roles), expected, `${route.method} ${route.path} as ${roles.join()}`);
      }
    }
  });

  it("every change is recorded but a producer's, a worker's, a fetch and a heartbeat", () => {
    for (const route of routes.filter(({ method, grant }) => method !== 'GET' && !grant.endsWith('read'))) {
      const isPoll =
        /\/(fetch-and-lock|fetchAndLock|activation|claim|heartbeat)$/.test(route.path) &&
        route.grant === 'tasks:work';
      const program = { 'tasks:work': 'worker', 'messages:send': 'producer' }[route.grant];
      for (const role of ROLES.filter((each) => holds(route, each)))
        assert.equal(records(route, [role]), !isPoll && role !== program, `${route.path} as ${role}`);
    }
  });
});

for (const target of testDatabases()) {
  describe(`the audit log on ${target.name}`, () => {
    let admin;
    const sql = (text) => admin.engine.database.run({ name: '', text }, []);
    const entriesOf = async (query, reader = admin) =>
      (await reader.get(`/admin/audit?${query}`)).body.entries;
    before(async () => {
      const env = {
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
        SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT0.2S',
      };
      admin = await startSecured({ database: await target.open(), env });
      await admin.deploy(plain);
    });
    after(() => admin.stop());

    it('says who deployed what, and with which outcome', async () => {
      const deployer = await principalWith(admin, [{ role: 'deployer', tenant: 'test' }]);
      const deploymentId = await deployer.deploy(simpleOrder());
      await deployer.call('DELETE', `/admin/deployments/dep-${'0'.repeat(24)}`);
      const [refused, { id: _id, at, ...done }] = await entriesOf(`actor=${deployer.name}`);
      assert.deepEqual([refused.status, refused.code], [404, 'SUTRA.DEPLOYMENT.NOT_FOUND']);
      assert.ok(Math.abs(Date.parse(at) - Date.now()) < 60_000);
      assert.deepEqual(done, {
        actor: { id: deployer.id, name: deployer.name },
        tenant: 'test',
        module: 'main',
        tenants: null,
        action: 'POST /admin/deployments',
        target: '/admin/deployments',
        status: 201,
        code: null,
        detail: { deploymentId },
      });
    });

    it("has an operator's changes through every API, as has the history, and none of their payloads", async () => {
      const ann = await principalWith(admin, [{ role: 'operator' }], { name: 'ann' });
      const starts = {
        native: async () =>
          (await ann.post('/sutra/processes/plain/start', { variables: { card: 'canary' } })).body.instanceId,
        camunda7: async () => (await ann.post('/engine-rest/process-definition/key/plain/start', {})).body.id,
        camunda8: async () => {
          await ann.post('/v2/process-instances', { processDefinitionId: 'plain', tenantId: 'test' });
          return (await ann.get('/sutra/instances?limit=1')).body.instances[0].id;
        },
      };
      const cancels = {
        native: (id) => ann.post(`/sutra/instances/${id}/cancel`, {}),
        camunda7: (id) => ann.call('DELETE', `/engine-rest/process-instance/${id}`),
        camunda8: (id) => ann.post(`/v2/process-instances/${keyOf(id)}/cancellation`, {}),
      };
      for (const api of Object.keys(starts)) {
        const id = await starts[api]();
        await ann.post(`/sutra/instances/${id}/variables`, { variables: { card: 'canary' } });
        await ann.call('PUT', `/engine-rest/process-instance/${id}/variables/card`, { value: 'canary' });
        await cancels[api](id);
        const { entries } = (await ann.get(`/sutra/instances/${id}/history`)).body;
        assert.deepEqual(
          entries
            .filter(({ event }) => event === 'commandReceived')
            .map(({ detail }) => [detail.command, detail.actor, detail.actorId]),
          ['start', 'setVariables', 'setVariables', 'cancel'].map((command) => [command, 'ann', ann.id]),
          api,
        );
        if (api === 'native') assert.equal((await entriesOf(`target=${id}`)).length, 4);
      }
      const all = await entriesOf(`actor=${ann.id}`);
      assert.equal(all.length, 12);
      assert.doesNotMatch(JSON.stringify(all), /canary/);
      const first = (await admin.get('/admin/audit?actor=ann&limit=5')).body;
      assert.deepEqual([...first.entries, ...(await entriesOf(`actor=ann&cursor=${first.nextCursor}`))], all);
      assert.deepEqual(await entriesOf(`actor=ann&after=${all[0].at}`), []);
    });

    it('leaves out the work of producers and workers, but has a task that an administrator completes', async () => {
      const program = await principalWith(admin, [{ role: 'producer' }, { role: 'worker' }]);
      const person = await principalWith(admin, [{ role: 'admin' }]);
      for (const caller of [program, person]) {
        await program.post('/channels/orders', {});
        assert.equal((await caller.complete(await caller.fetchTask('work'), {})).status, 200);
      }
      assert.deepEqual(await entriesOf(`actor=${program.id}`), []);
      assert.deepEqual(
        (await entriesOf(`actor=${person.id}`)).map(({ action }) => action),
        ['POST /sutra/external-tasks/{id}/complete'],
      );
    });

    it("has an operator's message and a repair, though the caller also has the roles of programs", async () => {
      const both = await principalWith(admin, [
        { role: 'operator' },
        { role: 'producer' },
        { role: 'worker' },
      ]);
      await both.post('/channels/orders', {});
      const { id } = await both.fetchTask('work');
      const update = async (changeset) =>
        assert.equal((await both.call('PATCH', `/v2/jobs/${keyOf(id)}`, { changeset })).status, 204);
      await update({ timeout: 30_000 });
      await update({ retries: 2 });
      assert.deepEqual(
        (await entriesOf(`actor=${both.id}`)).map(({ action }) => action),
        ['PATCH /v2/jobs/{jobKey}', 'POST http-channel'],
      );
    });

    it('shows the administrator of a tenant only what concerns that tenant', async () => {
      const local = await principalWith(admin, [{ role: 'admin', tenant: 'acme' }]);
      await principalWith(local, [{ role: 'user', tenant: 'acme' }], { name: 'bob' });
      const entries = await entriesOf('', local);
      assert.deepEqual(
        entries.map(({ actor }) => actor.id),
        [local.id, local.id, '00000000-0000-0000-0000-000000000000', '00000000-0000-0000-0000-000000000000'],
      );
      assert.deepEqual(entries[1].detail.grants, [{ role: 'user', tenant: 'acme' }]);
    });

    it('prevents a change whose entry cannot be written', async (t) => {
      const { instanceId } = (await admin.post('/sutra/processes/plain/start', {})).body;
      await sql('ALTER TABLE audit_entry ADD CONSTRAINT broken CHECK (false) NOT VALID');
      t.after(() => sql('ALTER TABLE audit_entry DROP CONSTRAINT broken'));
      assert.ok((await admin.post(`/sutra/instances/${instanceId}/cancel`, {})).status >= 400);
      assert.equal((await admin.instance(instanceId)).status, 'running');
    });

    it("does not store a producer's key with the message that it was sent with", async () => {
      const { key } = await principalWith(admin, [{ role: 'producer' }]);
      const refused = await anonymous(admin).post('/in', '{', {
        'x-api-key': key,
        'x-other': 'kept',
      });
      const { headers } = (
        await admin.get(`/admin/dead-letters/${refused.body.attributes.deadLetterId as string}`)
      ).body;
      assert.deepEqual([headers['x-other'], headers['x-api-key']], ['kept', undefined]);
    });

    it('loses the entries that are past their retention', async () => {
      await sql("UPDATE audit_entry SET at = now() - interval '401 days' WHERE actor_name = 'ann'");
      await sql("UPDATE audit_entry SET at = now() - interval '399 days' WHERE actor_name = 'admin-key'");
      await eventually(async () => (await entriesOf('actor=ann')).length === 0);
      assert.ok((await entriesOf('actor=admin-key')).length > 0);
    });
  });
}

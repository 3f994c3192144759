/** Messages, starts, signals, data stores and deployments stay within the caller's scope. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { principalWith } from '../../../support/principals.ts';
import { assertRefused, everyRole, order, pathOf, shop, startTenants } from './two-tenants.ts';

const acme = { tenant: 'acme', module: 'shop' };
const zeta = { tenant: 'zeta', module: 'shop' };
const FORBIDDEN = 'SUTRA.AUTH.FORBIDDEN';
const NO_TENANT = 'SUTRA.TENANT.NOT_FOUND';

for (const target of anyDatabase()) {
  describe(`sending within a scope on ${target.name}`, { timeout: 60_000 }, () => {
    let database, admin, ofTenant, ofModule;
    before(async () => {
      database = await target.open();
      admin = await startTenants(database);
      ofTenant = await principalWith(admin, everyRole({ tenant: 'acme' }));
      ofModule = await principalWith(admin, everyRole(acme));
    });
    after(async () => {
      assert.deepEqual((await admin.get('/sutra/instances?tenant=zeta')).body.instances, []);
      await admin.stop();
      await database.close();
    });

    const placeOf = async (id) => {
      const { tenant, module } = await admin.instance(id);
      return { tenant, module };
    };

    test("another tenant's channel path is unknown, and an own channel without a grant is forbidden", async () => {
      assert.deepEqual(await placeOf(await order(ofModule, acme)), acme);
      assertRefused(await ofModule.post(pathOf(zeta), {}), 404, 'SUTRA.HTTP.ROUTE_UNKNOWN');
      const mailer = await principalWith(admin, [{ role: 'producer', tenant: 'acme', channels: ['mail'] }]);
      assertRefused(await mailer.post(pathOf(acme), {}), 403, FORBIDDEN);
      assertRefused(await mailer.post('/engine-rest/message', { messageName: 'orders' }), 403, FORBIDDEN);
      assertRefused(
        await mailer.post('/v2/messages/correlation', { name: 'orders', tenantId: 'acme' }),
        403,
        FORBIDDEN,
      );
    });

    test('a start needs no tenant if the scope has one such process, and finds none outside it', async () => {
      const path = '/sutra/processes/plain/start';
      assert.deepEqual(await placeOf((await ofModule.post(path, {})).body.instanceId), acme);
      assert.deepEqual((await ofTenant.post(path, {})).body.attributes.modules, ['acme/bank', 'acme/shop']);
      assertRefused(await ofModule.post(`${path}?tenant=zeta`, {}), 404, 'SUTRA.PROCESS.NOT_FOUND');
      const byKey = '/engine-rest/process-definition/key/plain';
      assert.deepEqual(await placeOf((await ofModule.post(`${byKey}/start`, {})).body.id), acme);
      const { id } = (await admin.get(`${byKey}/tenant-id/zeta`)).body;
      for (const foreign of [`${byKey}/tenant-id/zeta`, `/engine-rest/process-definition/${id}`]) {
        assert.equal((await ofTenant.post(`${foreign}/start`, {})).status, 404);
        assert.equal((await ofTenant.get(`${foreign}/xml`)).status, 404);
      }
      const start = (caller, request) => caller.post('/v2/process-instances', request);
      assert.equal((await start(ofTenant, { processDefinitionId: 'plain', tenantId: 'zeta' })).status, 404);
      const { processDefinitionKey } = (
        await start(ofModule, { processDefinitionId: 'plain', tenantId: 'acme' })
      ).body;
      const other = await principalWith(admin, everyRole({ tenant: 'zeta' }));
      assert.equal((await start(other, { processDefinitionKey })).status, 404);
    });

    test('a Camunda 7 message for all reaches the modules in scope, and shows variables only to a reader', async () => {
      const message = { messageName: 'orders', all: true, resultEnabled: true };
      const { body } = await ofTenant.post('/engine-rest/message', message);
      assert.deepEqual(
        body.map(({ processInstance }) => processInstance.tenantId),
        ['acme', 'acme'],
      );
      assertRefused(
        await ofTenant.post('/engine-rest/message', { ...message, tenantId: 'zeta' }),
        404,
        NO_TENANT,
      );
      const producer = await principalWith(admin, [{ role: 'producer', tenant: 'acme' }]);
      assertRefused(
        await producer.post('/engine-rest/message', { ...message, variablesInResultEnabled: true }),
        403,
        FORBIDDEN,
      );
    });

    const shared = {
      'a signal': (tenant) => ['POST', `/sutra/signals/alarm?tenant=${tenant}`, {}],
      'a record': (tenant) => ['PUT', `/admin/data-stores/s/records/k?tenant=${tenant}`, { value: 1 }],
      'reading a record': (tenant) => ['GET', `/admin/data-stores/s/records/k?tenant=${tenant}`],
      'a list of records': (tenant) => ['GET', `/admin/data-stores/s/records?tenant=${tenant}`],
      'removing a record': (tenant) => ['DELETE', `/admin/data-stores/s/records/k?tenant=${tenant}`],
      'a publication': (tenantId) => ['POST', '/v2/messages/publication', { name: 'orders', tenantId }],
      'a correlation': (tenantId) => ['POST', '/v2/messages/correlation', { name: 'orders', tenantId }],
      'an upload': (tenant) => {
        const part = (name, text) => `--b\r\ncontent-disposition: form-data; name=${name}\r\n\r\n${text}\r\n`;
        const model = shop(acme)['bpmn/plain.bpmn'].replace('"plain"', '"uploaded"');
        const form = `${part('"tenantId"', tenant)}${part('"resources"; filename="a.bpmn"', model)}--b--\r\n`;
        return ['POST', '/v2/deployments', form, { 'content-type': 'multipart/form-data; boundary=b' }];
      },
    };
    for (const [name, request] of Object.entries(shared)) {
      test(`${name} needs a grant for the whole tenant`, async () => {
        assertRefused(await ofTenant.call(...request('zeta')), 404, NO_TENANT);
        assertRefused(await ofModule.call(...request('acme')), 403, FORBIDDEN);
        const { status, body } = await ofTenant.call(...request('acme'));
        assert.ok(status < 300, JSON.stringify(body));
      });
    }

    test('signals and conditions go to the only tenant in scope', async () => {
      assert.equal((await ofTenant.post('/sutra/signals/alarm', {})).status, 202);
      assert.equal((await ofTenant.post('/sutra/conditions', { variables: {} })).status, 200);
      assertRefused(await ofTenant.post('/sutra/conditions?tenant=zeta', { variables: {} }), 404, NO_TENANT);
    });

    test('a deployer deploys only its own modules, and is not told whose path it wants', async () => {
      const deploy = (files) =>
        ofModule.post('/admin/deployments', {
          files: Object.entries(files).map(([path, text]) => ({ path, text })),
        });
      assertRefused(await deploy(shop(zeta, '2')), 403, FORBIDDEN);
      assertRefused(await deploy(shop({ ...acme, module: 'bank' }, '2')), 403, FORBIDDEN);
      const { body } = await deploy(shop(acme, '2', pathOf(zeta)));
      assert.equal(body.code, 'SUTRA.DEPLOYMENT.BIND_CONFLICT');
      assert.doesNotMatch(JSON.stringify(body).replaceAll(pathOf(zeta), ''), /zeta/);
      assert.equal((await deploy(shop(acme, '2'))).status, 201);
    });

    test("a migration to another tenant's deployment is refused like one to an unknown deployment", async () => {
      const path = `/admin/instances/${await order(ofTenant, acme)}/migrate`;
      const refusal = async (deploymentId) =>
        JSON.stringify((await ofTenant.post(path, { deploymentId })).body).replaceAll(deploymentId, 'ID');
      const [{ id }] = (await admin.get('/sutra/deployments?tenant=zeta')).body.deployments;
      assert.equal(await refusal(id), await refusal(`dep-${'1'.repeat(24)}`));
    });
  });
}

/** A request that the caller's grants keep from its effect is refused, and never answered as if it had been done. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { flows, packageFiles, start } from '../../../support/packages.ts';
import { principalWith } from '../../../support/principals.ts';
import { assertRefused, startTenants } from './two-tenants.ts';

const FORBIDDEN = 'SUTRA.AUTH.FORBIDDEN';
const toReview = `<userTask id="review"/>${flows('start -> review')}`;
const watch = packageFiles({
  module: 'watch',
  channels: '  - { name: alerts, transport: http, ack-mode: on-persist }',
  definitions: '<signal id="go" name="go"/>',
  processes: {
    bySignal: `<startEvent id="start"><signalEventDefinition signalRef="go"/></startEvent>${toReview}`,
    byCondition: `<startEvent id="start"><conditionalEventDefinition><condition>level = 1</condition></conditionalEventDefinition></startEvent>${toReview}`,
    byMessage: `${start('alerts')}${toReview}`,
  },
});

for (const target of anyDatabase()) {
  describe(`a request beyond the caller's grants on ${target.name}`, { timeout: 60_000 }, () => {
    let database, admin;
    before(async () => {
      database = await target.open();
      admin = await startTenants(database);
      await admin.deploy(watch);
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });
    const operator = (scope, ...more) =>
      principalWith(admin, [{ role: 'operator', tenant: 'test', ...scope }, ...more]);
    const instanceCount = async () => (await admin.get('/sutra/instances?tenant=test')).body.instances.length;

    const message = { messageName: 'alerts', all: true, resultEnabled: true };
    const conditions = { variables: { level: 1 } };
    const requests = [
      ['/sutra/signals/go', {}],
      ['/sutra/signals/go?tenant=test', {}],
      ['/sutra/conditions', conditions],
      ['/sutra/conditions?tenant=test', conditions],
      ['/engine-rest/message', message],
      ['/engine-rest/message', { ...message, tenantId: 'test' }],
      ['/v2/messages/publication', { name: 'alerts', tenantId: 'test' }],
      ['/sutra/operations', { action: 'cancel', filter: { module: 'watch' } }],
    ];
    const narrow = {
      'another channel': [{ channels: ['other'] }],
      'another module': [{ module: 'other' }],
      'that channel in another tenant only': [
        { channels: ['other'] },
        { role: 'producer', tenant: 'empty', channels: ['alerts'] },
      ],
    };
    for (const [name, grants] of Object.entries(narrow)) {
      test(`a grant for ${name} gets 403`, async () => {
        const caller = await operator(...grants);
        for (const [path, body] of requests) assertRefused(await caller.post(path, body), 403, FORBIDDEN);
      });
    }

    test('a grant for the module still reaches its conditions and messages', async () => {
      const caller = await operator({ module: 'watch' });
      assert.equal((await caller.post('/sutra/conditions', conditions)).body.started.length, 1);
      assert.equal((await caller.post('/engine-rest/message', message)).body.length, 1);
    });

    test('a request that no grant would bring any further is accepted', async () => {
      const caller = await operator({ tenant: 'empty' });
      assert.equal((await caller.post('/sutra/signals/go', {})).status, 202);
      assert.deepEqual((await caller.post('/sutra/conditions', conditions)).body.started, []);
      assert.deepEqual((await caller.post('/engine-rest/message', message)).body, []);
    });

    test('a message is delivered also if the caller may not read the variables that it asks for', async () => {
      const caller = await principalWith(admin, [
        { role: 'producer', tenant: 'test' },
        { role: 'viewer', tenant: 'acme' },
      ]);
      const count = await instanceCount();
      const { status, body } = await caller.post('/engine-rest/message', {
        ...message,
        resultEnabled: true,
        variablesInResultEnabled: true,
      });
      assert.deepEqual([status, body[0].variables], [200, {}]);
      assert.ok((await instanceCount()) > count);
    });

    test('failIfNotExists=false does not pass over an instance that the caller sees and may not cancel', async () => {
      const { instanceId } = (await admin.post('/sutra/processes/plain/start?tenant=acme&module=shop', {}))
        .body;
      const path = `/engine-rest/process-instance/${instanceId}?failIfNotExists=false`;
      const viewer = await operator({}, { role: 'viewer', tenant: 'acme' });
      assertRefused(await viewer.call('DELETE', path), 403, FORBIDDEN);
      // To a stranger it does not exist.
      assert.equal((await (await operator({})).call('DELETE', path)).status, 204);
      assert.equal((await admin.instance(instanceId)).status, 'running');
    });
  });
}

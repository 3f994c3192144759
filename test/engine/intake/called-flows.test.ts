/** A flow with `inputs` on a real engine, where its schema, its deployment and its sensitive values are not the caller's. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const IBAN = 'DE02120300000000202051';
const labels = (module, version) => `labels: { tenant: test, module: ${module}, version: '${version}' }`;
const bank = (version) => ({
  'package.yaml': labels('bank', version),
  'channels.yaml': 'channels: [{ name: charge, transport: pull }, { name: refund, transport: pull }]',
  'schemas/order/default.json': '{ "type": "object", "properties": { "amount": { "minimum": 1 } } }',
  'flows/payment.yaml': `inputs: { order: 'urn:order', iban: string }
variables: { iban: { sensitive: true }, paid: { shows: [id] } }
result: { paymentId: =paid.id, account: =lower case(iban) }
steps:
  - call: charge
    output: paid
    compensate: [{ call: refund, input: { id: =paid.id, version: ${version} } }]`,
});
const shop = {
  'package.yaml': labels('shop', 1),
  'channels.yaml': 'channels: [{ name: ship, transport: pull }]',
  'flows/order.yaml': `steps:
  - { flow: payment, input: { order: =order, iban: '="${IBAN}"' } }
  - call: ship
  - compensate: all`,
};
const warehouse = {
  'package.yaml': labels('warehouse', 1),
  'channels.yaml': 'channels: [{ name: pick, transport: pull }, { name: pack, transport: pull }]',
  'schemas/order/default.json': '{ "type": "object", "required": ["id"] }',
  'flows/pick-all.yaml': `steps:
  - for-each: line
    in: =given.order.lines
    steps: [{ flow: pick-line, input: { order: =given.order, line: =line } }]`,
  'flows/pick-line.yaml': `inputs: { order: 'urn:order', line: context }
steps:
  - { call: pick, input: { n: =line.n } }
  - { call: pack, input: { id: =order.id, count: =count(order.lines) } }`,
};

for (const target of testDatabases()) {
  describe(`a flow with inputs on ${target.name}`, () => {
    let api;
    before(async () => {
      api = await TestEngine.start({ database: await target.open() });
      await api.deploy(bank(1));
      await api.deploy(shop);
    });
    after(() => api.stop());

    const start = (id, variables) => api.post(`/sutra/processes/${id}/start`, { variables });

    it('refuses a start that breaks its schema, and stops such a caller', async () => {
      const { status, body } = await start('payment', { order: { amount: 0 }, iban: IBAN });
      assert.equal(status, 422);
      assert.match(JSON.stringify(body), /does not satisfy urn:order at \/amount/);
      const { instanceId } = (await start('order', { order: { amount: 0 } })).body;
      assert.equal((await api.instance(instanceId)).failure.code, 'SUTRA.CORE.SIGNATURE_MISMATCH');
    });

    it('shows its result, but not a field that is computed from a sensitive input', async () => {
      const { instanceId } = (await start('payment', { order: { amount: 5 }, iban: IBAN })).body;
      await api.complete(await api.fetchTask('charge'), { id: 'P-1' });
      const instance = await api.instance(instanceId);
      assert.equal(instance.variables.result.paymentId, 'P-1');
      assert.doesNotMatch(JSON.stringify(instance), new RegExp(IBAN, 'i'));
    });

    it('gets one large order for each of its 1,500 lines', async () => {
      await api.deploy(warehouse);
      const lines = Array.from({ length: 1_500 }, (_, n) => ({ n, text: 'x'.repeat(72) }));
      const { instanceId } = (await start('pick-all', { given: { order: { id: 'O-1', lines } } })).body;
      await api.complete(await api.fetchTask('pick'), {});
      assert.deepEqual((await api.fetchTask('pack')).body, { id: 'O-1', count: 1_500 });
      const path = `/sutra/instances/${instanceId}?partsAfter=1000000`;
      await eventually(async () => (await api.get(path)).body.parts.open === 1_500, 'all runs');
      const { status, scopes } = await api.instance(instanceId);
      assert.equal(status, 'running');
      assert.equal(scopes.find(({ kind }) => kind === 'called').variables.order.id, 'O-1');
    });

    it('is undone by the version that has run, which keeps its sensitive input hidden meanwhile', async () => {
      const { instanceId } = (await start('order', { order: { amount: 5 } })).body;
      await api.complete(await api.fetchTask('charge'), { id: 'P-2' });
      await api.deploy(bank(2));
      await api.complete(await api.fetchTask('ship'), {});
      const refund = await api.fetchTask('refund');
      assert.deepEqual(refund.body, { id: 'P-2', version: 1 });
      assert.doesNotMatch(JSON.stringify(await api.instance(instanceId)), new RegExp(IBAN));
      await api.complete(refund, {});
      assert.equal((await api.instance(instanceId)).status, 'completed');
    });
  });
}

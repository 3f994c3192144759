/** Message names that are expressions, in Camunda 7 and 8. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { chain, element, node, vendorFile, zeebeFile } from '../../../definitions/vendors/vendor-file.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { startCamunda8 } from './v8/fixture.ts';

const subscription =
  '<bpmn:extensionElements><zeebe:subscription correlationKey="=key"/></bpmn:extensionElements>';
const waits =
  node('receiveTask', 'messageRef="m"') +
  chain('n', 'fixed') +
  element('receiveTask', 'fixed', 'messageRef="known"');
const messages = (name, inside) =>
  `<bpmn:message id="m" name="${name}">${inside}</bpmn:message><bpmn:message id="known" name="known">${inside}</bpmn:message>`;
const files = {
  seven: vendorFile(waits, messages('${kind}', '')).replace(/\s*xmlns:zeebe="[^"]*"/, ''),
  eight: zeebeFile(waits, messages('=kind', subscription).replace(/known">(.*)=key/, 'known">$1=other')),
};

for (const target of testDatabases()) {
  describe(`a computed message name on ${target.name}`, () => {
    let engine;
    before(async () => {
      engine = await startCamunda8(await target.open(), { SUTRA_COMPAT_CAMUNDA7: 'true' });
      for (const [id, text] of Object.entries(files)) {
        await engine.deploy({
          'package.yaml': `labels: { tenant: default, module: ${id}, version: '1' }\n`,
          'bpmn/model.bpmn': text.replace('id="p"', `id="${id}"`),
        });
      }
    });
    after(() => engine.stop());

    const start = async (id, variables) =>
      (await engine.post(`/sutra/processes/${id}/start`, { variables })).body.instanceId;
    const statusOf = async (id) => (await engine.get(`/sutra/instances/${id}`)).body.status;

    test('takes the message of that name alone in Camunda 7', async () => {
      const id = await start('seven', { kind: 'paid 7', businessKey: 'b' });
      const send = async (messageName) =>
        (await engine.post('/engine-rest/message', { messageName, businessKey: 'b' })).status;
      assert.deepEqual(
        [await send('paid 8'), await send('known'), await send('paid 7'), await send('known')],
        [400, 400, 204, 204],
      );
      assert.equal(await statusOf(id), 'completed');
    });

    test('takes a publication of Camunda 8, also an early one, and one that the model also has by name', async () => {
      const correlate = async (name, correlationKey) =>
        (await engine.post('/v2/messages/correlation', { name, correlationKey })).status;
      await start('eight', { kind: 'known', key: 'k1', other: 'o1' });
      const sent = [
        await correlate('else', 'k1'),
        await correlate('known', 'k1'),
        await correlate('known', 'o1'),
      ];
      assert.deepEqual(sent, [404, 200, 200]);
      await engine.post('/v2/messages/publication', {
        name: 'early',
        correlationKey: 'k2',
        timeToLive: 60_000,
      });
      await start('eight', { kind: 'early', key: 'k2', other: 'o2' });
      await eventually(async () => (await correlate('known', 'o2')) === 200);
    });

    test('is an incident if it gives no string', async () => {
      assert.equal(await statusOf(await start('eight', { key: 'k3' })), 'failed');
    });
  });
}

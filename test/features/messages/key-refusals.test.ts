import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PACKAGE } from '../../definitions/notations/flows/flow-package.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

test('a message reaches its waiting instance once the advice of each refusal is followed', async (t) => {
  const engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  t.after(() => engine.stop());
  const channel = (name) =>
    `{ name: ${name}, transport: http, bind: POST /channels/${name}, ack-mode: on-persist }`;
  const deploy = (key) =>
    engine.deploy({
      'package.yaml': PACKAGE,
      'channels.yaml': `channels: [${channel('orders')}, ${channel('payments')}]`,
      'flows/p.yaml': `steps: [{ start: orders, variable: order }, { wait: payments, variable: paid, alias: { id: ${key} } }]`,
    });
  const pay = async (body) => JSON.stringify((await engine.post('/channels/payments', body)).body);

  await deploy('order.id');
  const { instanceId } = (await engine.post('/channels/orders', { id: 'A' })).body;
  assert.match(await pay({ id: 'A' }), /a message expression, such as paid\.id, and deploy/);
  await deploy('{ expression: order.id, message: paid.id }');
  assert.match(await pay({}), /Send the key in the field id\./);
  await pay({ id: 'A' });
  assert.equal((await engine.ended(instanceId)).status, 'completed');
});

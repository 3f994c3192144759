/** An application's open transaction locks instances and outbox rows while their HTTP requests are in flight. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { it } from 'node:test';
import { connect } from '../../features/send/shop.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const files = (port) => ({
  'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
  'channels.yaml': `channels: [{ name: bank, transport: http, bind: "http://127.0.0.1:${port}/" }]`,
  'flows/pay.yaml': 'steps: [{ send: bank, id: announce }, { call: bank, id: transfer }]',
});

for (const target of postgresqlOnly()) {
  it('N6: results that wait for locks delay no other request, and are stored without a second request', async (test) => {
    const keys = [];
    let held = [];
    const answer = (response) => response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
    const bank = createServer((request, response) => {
      keys.push(request.resume().headers['idempotency-key']);
      if (held === null) answer(response);
      else held.push(response);
    });
    await once(bank.listen(0, '127.0.0.1'), 'listening');
    const store = await target.create();
    const engine = await TestEngine.start({ database: await store.open() });
    const application = await connect(store.url);
    test.after(async () => {
      await application.end();
      await engine.stop();
      bank.close().closeAllConnections();
      await store.drop();
    });
    const count = async (from) =>
      Number((await application.query(`SELECT count(*) FROM ${from}`)).rows[0].count);
    const start = async () => (await engine.post('/sutra/processes/pay/start', {})).body.instanceId;

    await engine.deploy(files(bank.address().port));
    await Promise.all(Array.from({ length: 100 }, start));
    await eventually(() => held.length >= 8);
    await application.query(
      'BEGIN; SELECT FROM instance FOR UPDATE; SELECT FROM outbox WHERE attempts > 0 FOR UPDATE',
    );
    held.forEach(answer);
    held = null;

    const free = await start();
    await eventually(async () => (await count(`outbox WHERE instance_id = '${free}'`)) === 0);
    assert.equal(await count("instance WHERE status = 'completed'"), 1);

    await application.query('COMMIT');
    await eventually(async () => (await count('outbox')) === 0);
    assert.equal(await count("instance WHERE status = 'completed'"), 101);
    assert.deepEqual([keys.length, new Set(keys).size], [202, 202]);
  });
}

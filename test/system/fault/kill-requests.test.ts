import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { makeDue } from '../../engine/relay/fixtures.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { startKillStage } from './kill-stage.ts';

const CALLS = 50;
const LIMITS = { narrow: 3, wide: 40, usual: undefined };

function files(port) {
  const channels = Object.entries(LIMITS).map(([name, limit]) => ({
    name,
    transport: 'http',
    bind: `http://127.0.0.1:${port}/${name}`,
    timeout: 'PT5M',
    'max-concurrent-requests': limit,
  }));
  const flow = (name) =>
    `steps: [{ for-each: n, in: "=for n in 1..${CALLS} return n", steps: [{ call: ${name}, input: { n: =n } }] }]`;
  return {
    'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
    'channels.yaml': JSON.stringify({ channels }),
    ...Object.fromEntries(channels.map(({ name }) => [`flows/to-${name}.yaml`, flow(name)])),
  };
}

for (const target of postgresqlOnly()) {
  test('hanging channels each fill their own limit, and a kill loses none of their calls', async (t) => {
    const held = { narrow: 0, wide: 0, usual: 0 };
    const answeredKeys = new Set();
    let hangs = true;
    const service = createServer((request, response) => {
      request.resume();
      if (hangs) {
        held[request.url.slice(1)] += 1;
        return;
      }
      answeredKeys.add(request.headers['idempotency-key']);
      response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
    });
    await once(service.listen(0, '127.0.0.1'), 'listening');
    t.after(() => service.close().closeAllConnections());
    const { engine, api, database } = await startKillStage(t, target);
    await api.deploy(files(service.address().port));
    for (const [name, limit = 16] of Object.entries(LIMITS)) {
      await api.post(`/sutra/processes/to-${name}/start`, {});
      await eventually(() => held[name] >= limit);
    }
    await engine.kill();
    assert.deepEqual(held, { narrow: 3, wide: 40, usual: 16 });

    hangs = false;
    await makeDue(database);
    await engine.start();
    await eventually(async () => (await database.knex('instance').where('status', 'completed')).length === 3);
    assert.equal(answeredKeys.size, 3 * CALLS);
  });
}

/** `sutra.external-task.outage-grace` and the requests that are in flight. An outage is a backdated heartbeat. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { backdateHeartbeat } from './heartbeat.ts';

const files = (url) => ({
  'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
  'channels.yaml': `channels:
  - { name: pay, transport: http, bind: '${url}/pay', service: bank }
  - { name: tell, transport: http, bind: '${url}/tell' }
  - { name: down, transport: http, bind: '${url}/down' }
services: { bank: { max-concurrent: 1 } }`,
  'flows/pay.yaml': 'steps: [{ call: pay }]',
  'flows/tell.yaml': 'steps: [{ send: tell }]',
  'flows/down.yaml': 'steps: [{ call: down, retry: { attempts: 2, delay: PT5M } }]',
});

/** Ends the time of each request in flight, as a long outage would. */
const END_CLAIMS = `
UPDATE outbox
SET visible_at = now() - interval '1 second',
  policy = policy || jsonb_strip_nulls(jsonb_build_object(
    'claimedUntil', CASE WHEN policy ? 'claimedUntil' THEN extract(epoch FROM now() - interval '1 second') END,
    'graceEnd', CASE WHEN policy ? 'graceEnd' THEN now() - interval '1 second' END))
WHERE attempts > 0 AND channel <> 'down'`;

for (const target of postgresqlOnly()) {
  it('a request in flight is not sent again after an outage, keeps its place at the gate, and gets three graces', async (t) => {
    const requests = [];
    const bank = createServer((request, response) => {
      if (request.resume().url === '/down') response.writeHead(503).end();
      else requests.push({ key: request.headers['idempotency-key'], response });
    });
    await once(bank.listen(0, '127.0.0.1'), 'listening');
    const store = await target.create();
    const env = { SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT10M' };
    const engine = await TestEngine.start({ database: await store.open(), env });
    t.after(async () => {
      bank.close().closeAllConnections();
      await engine.stop();
      await store.drop();
    });
    const start = async (flow) => (await engine.post(`/sutra/processes/${flow}/start`, {})).body.instanceId;
    const deliveries = async () => (await engine.get('/sutra/deliveries')).body.deliveries;
    const stateOf = async (id) => (await engine.get(`/sutra/instances/${id}`)).body.status;
    await engine.deploy(files(`http://127.0.0.1:${bank.address().port}`));
    const first = await start('pay');
    await eventually(() => requests.length === 1);
    await Promise.all(['pay', 'tell', 'down'].map(start));
    const failed = await eventually(async () => (await deliveries()).find(({ lastError }) => lastError));
    await eventually(() => requests.length === 2);
    const attempts = async () => (await deliveries()).map((each) => each.attempts).sort((a, b) => a - b);

    for (let count = 1; count <= 3; count += 1) {
      await backdateHeartbeat(store.url, END_CLAIMS);
      const isHidden = ({ visibleAt }) => Date.parse(visibleAt) > Date.now() + 360_000;
      await eventually(async () => (await deliveries()).filter(isHidden).length === 2);
      const { services } = (await engine.get('/sutra/services')).body;
      assert.equal(services.find(({ name }) => name === 'bank').status, 'at-capacity');
    }
    assert.deepEqual(await attempts(), [0, 1, 1, 1]);
    assert.equal((await deliveries()).find(({ id }) => id === failed.id).visibleAt, failed.visibleAt);
    requests[0].response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
    await eventually(async () => (await stateOf(first)) === 'completed' && requests.length === 3);

    await backdateHeartbeat(store.url, END_CLAIMS);
    await start('down');
    await eventually(() => requests.length === 4);
    assert.equal(requests[3].key, requests[1].key);
  });
}

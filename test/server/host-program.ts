/** An application that has changed the libraries that it shares with the engine, and gets SIGTERM while its handler runs. */
import { once } from 'node:events';
import { Decimal } from 'decimal.js';
import { Settings } from 'luxon';
import pg from 'pg';

for (let oid = 1; oid < 5_000; oid += 1) pg.types.setTypeParser(oid, () => 'of the host');
Decimal.set({ precision: 2, rounding: Decimal.ROUND_DOWN, toExpPos: 1 });
Settings.throwOnInvalid = true;
Settings.defaultZone = 'Asia/Tokyo';

const { stopOnSignals, Worker } = await import('../../worker/index.ts');
const { allDatabases } = await import('../support/database.ts');
const { TestEngine } = await import('../support/engine.ts');

const engine = await TestEngine.start({ database: await allDatabases()[0].open() });
await engine.deploy({
  'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
  'channels.yaml': 'channels: [{ name: pay, transport: pull }]',
  'flows/order.yaml':
    'steps: [{ wait: { timer: PT0.01S } }, { call: pay, input: { share: =string(200 / 3) } }]',
});

async function pay(task) {
  const signalled = once(process, 'SIGTERM');
  process.kill(process.pid, 'SIGTERM');
  await signalled;
  console.log(task.body.share, (await engine.get('/sutra/health/ready')).status);
}

const worker = new Worker({ baseUrl: engine.url, channels: { pay } });
worker.on('completed', () => console.log('stored', pg.types.getTypeParser(23)('1'), Decimal.precision));
stopOnSignals(engine.engine, { exit: true });
stopOnSignals(worker);
await engine.post('/sutra/processes/order/start', {});
await worker.start();

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOOP, pay, saga, Saga } from '../../features/contracts/saga.ts';
import { connect, count } from '../../features/send/shop.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';

const loopOf = (length, more) => ({ ...LOOP, in: `=for n in 1..${length} return n`, ...more });

for (const target of postgresqlOnly()) {
  async function startAt(t, format) {
    const store = await target.create();
    await sql(store.url, `UPDATE database_format SET number = ${format}`);
    const engine = await TestEngine.start({ database: await store.open() });
    t.after(() => engine.stop().then(() => store.drop()));
    return { engine, url: store.url };
  }

  test('at format 5 a wide saga keeps the layout of 0.5.0, and the log names at-once once', async (t) => {
    const { engine, url } = await startAt(t, 5);
    await Saga.begin(engine, [saga(loopOf(500, { 'at-once': 100 }))]);
    const run = await Saga.begin(engine, [saga(loopOf(500))]);
    await run.start();
    const warnings = engine.log.lines.filter((line) => line.includes('loop.too-wide'));
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /at-once: 100, or run sutra db migrate --raise-format/);
    assert.deepEqual(
      [await count(url, 'instance_part'), await count(url, 'database_format WHERE number = 5')],
      [0, 1],
    );
  });

  test('at format 6 a flow gets one large order for each line, and the log names the newer format', async (t) => {
    const { engine, url } = await startAt(t, 6);
    await engine.deploy({
      'package.yaml': "labels: { tenant: main, module: picking, version: '1' }\nedition: 5",
      'channels.yaml': 'channels: [{ name: pick, transport: pull }]',
      'flows/order.yaml':
        'steps: [{ for-each: line, in: =order.lines, steps: [{ flow: line, input: { order: =order } }] }]',
      'flows/line.yaml': 'inputs: { order: context }\nsteps: [{ call: pick, input: { id: =order.id } }]',
    });
    const lines = Array.from({ length: 500 }, (_, n) => ({ n, text: 'x'.repeat(150) }));
    await engine.post('/sutra/processes/order/start', { variables: { order: { id: 'O-1', lines } } });
    assert.match(
      engine.log.lines.find((line) => line.includes('loop.too-wide')),
      /--raise-format/,
    );
    assert.equal(await count(url, 'database_format WHERE number = 6'), 1);
  });

  test('a run that interrupts its own call locks no task of the other runs', async (t) => {
    const { engine, url } = await startAt(t, 6);
    const run = await Saga.begin(engine, [loopOf(40, { steps: [saga(pay({ input: { item: '=item' } }))] })]);
    const other = await run.take('other');
    const [part] = other.idempotencyKey.split('.');
    const payments = await engine.fetchTasks(run.channel('pay'), { maxTasks: 40, lockDuration: 'PT5M' });
    const session = await connect(url);
    try {
      await session.query(
        `BEGIN; SELECT FROM external_task WHERE idempotency_key NOT LIKE '${part}.%' FOR UPDATE`,
      );
      assert.equal((await run.call(other, 'bpmn-error', { errorCode: 'DECLINED' })).status, 200);
    } finally {
      await session.end();
    }
    await run.complete(
      payments.find(({ idempotencyKey }) => idempotencyKey.startsWith(`${part}.`)),
      { id: 'late' },
    );
    assert.equal((await eventually(async () => (await run.poll('undo'))[0])).body.id, 'late');
  });
}

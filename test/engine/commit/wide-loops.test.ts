import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOOP, pay, saga, Saga } from '../../features/contracts/saga.ts';
import { connect, count } from '../../features/send/shop.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const loopOf = (length, more) => ({ ...LOOP, in: `=for n in 1..${length} return n`, ...more });
const warningsOf = (engine) => engine.log.lines.filter((line) => line.includes('loop.too-wide'));

for (const target of postgresqlOnly()) {
  async function start(t) {
    const store = await target.create();
    const engine = await TestEngine.start({ database: await store.open() });
    t.after(() => engine.stop().then(() => store.drop()));
    return { engine, url: store.url };
  }

  test('a wide saga is stored in parts, and gets no warning', async (t) => {
    const { engine, url } = await start(t);
    await Saga.begin(engine, [saga(loopOf(500))]);
    assert.deepEqual([await count(url, 'instance_part'), warningsOf(engine)], [500, []]);
  });

  test('the log names at-once once for a wide loop whose runs cannot be parts', async (t) => {
    const { engine, url } = await start(t);
    const steps = [...LOOP.steps, { wait: { signal: 'paid' } }];
    await Saga.begin(engine, [saga(loopOf(500, { steps, 'at-once': 100 }))]);
    assert.deepEqual(warningsOf(engine), []);
    const run = await Saga.begin(engine, [saga(loopOf(500, { steps }))]);
    await run.start();
    assert.deepEqual([await count(url, 'instance_part'), warningsOf(engine).length], [0, 1]);
    assert.match(warningsOf(engine)[0], /limit them, in a flow with at-once: 100/);
  });

  test('a run that interrupts its own call locks no task of the other runs', async (t) => {
    const { engine, url } = await start(t);
    const run = await Saga.begin(engine, [loopOf(40, { steps: [saga(pay({ input: { item: '=item' } }))] })]);
    const other = await run.take('other');
    // Only the stored form of a key names its part.
    const rows = await engine.engine.database.knex('external_task').select('id', 'idempotency_key');
    const partOf = ({ id }) => rows.find((row) => row.id === id).idempotency_key.split('.')[0];
    const part = partOf(other);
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
      payments.find((task) => partOf(task) === part),
      { id: 'late' },
    );
    assert.equal((await eventually(async () => (await run.poll('undo'))[0])).body.id, 'late');
  });
}

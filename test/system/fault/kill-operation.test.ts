/** An operation outlives killed replicas, and acts on each instance once. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { begin, countsOf, operate, reached, shop } from '../../server/api/operations/stock.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const COUNT = 600;

for (const target of postgresqlOnly()) {
  it('retries each instance exactly once although all fail again, replicas race and two are killed', async (test) => {
    const created = await target.create();
    const database = await created.open();
    const replicas = [];
    test.after(async () => {
      await Promise.all(replicas.map((replica) => replica.kill()));
      await database.close();
      await created.drop();
    });
    for (let count = 0; count < 3; count += 1)
      replicas.push(new EngineProcess(await freePort(), created.env));
    const [first, second, last] = replicas.map((replica) => new TestEngine(replica, null));
    await replicas[0].start();
    await first.deploy(shop('order'));
    await begin(first, 'order', COUNT);
    await Promise.all(replicas.slice(1).map((replica) => replica.start()));
    const id = await operate(first, { action: 'retry', filter: {}, concurrency: 2, stopWhenFailing: false });
    // Ends each reservation at once and wakes a replica, so that several take the same items.
    const race = async (engines) => {
      await database.knex.raw(`UPDATE operation SET due_at = now()`);
      await Promise.all(
        engines.map((engine) => operate(engine, { action: 'cancel', filter: { processId: 'none' } })),
      );
      return (await reached(last, id, () => true)).failed;
    };
    for (const index of [0, 1]) {
      await eventually(async () => (await race([first, second, last].slice(index))) > 100 * (index + 1));
      await replicas[index].kill();
    }
    let operation = await reached(last, id, () => true);
    assert.equal(operation.state, 'running');
    // An operation paces itself by the time of its commits, so on a busy disk only a standstill is a failure.
    while (operation.state === 'running') {
      const before = operation.failed;
      operation = await reached(last, id, ({ state, failed }) => state !== 'running' || failed > before);
    }
    assert.deepEqual(countsOf(operation), ['done', COUNT, 0, COUNT]);
    const turns = await database.knex('instance').select('turn').count().groupBy('turn');
    assert.deepEqual(
      turns.map(({ turn, count }) => [turn, Number(count)]),
      [[2, COUNT]],
    );
  });
}

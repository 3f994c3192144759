import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOOP, saga, Saga } from '../../features/contracts/saga.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { startKillStage } from './kill-stage.ts';

for (const target of postgresqlOnly()) {
  test(`a saga takes late reports before and after a kill on ${target.name}`, async (t) => {
    const database = await target.create();
    const engine = new EngineProcess(await freePort(), database.env);
    t.after(() => engine.kill().then(() => database.drop()));
    await engine.start();
    const run = await Saga.begin(new TestEngine(engine, null), [saga(LOOP)]);
    const [a, b, c] = await run.takeThree();
    await run.interrupt();
    await run.complete(a, { id: 'a' });
    await engine.kill();
    await engine.start();
    await run.fail(b, 'failed');
    await run.complete(c, { id: 'c' });
    assert.deepEqual(await run.undoAll(), ['c', 'a']);
  });

  test(`a wide saga undoes each payment once, across kills in its results and its undoing, on ${target.name}`, async (t) => {
    const { engine, api, database } = await startKillStage(t, target);
    const wide = { ...LOOP, in: '=for n in 1..60 return n', steps: [...LOOP.steps, { call: '$beside' }] };
    const run = await Saga.begin(api, [saga(wide)]);
    const take = (name, maxTasks) => api.fetchTasks(run.channel(name), { maxTasks, lockDuration: 'PT5M' });
    const [late, ...tasks] = await take('pay', 40);
    const pay = (task) => run.complete(task, { id: task.body.item });
    const paying = tasks.map(pay);
    await Promise.any(paying);
    await Promise.allSettled([engine.kill(), ...paying]);
    await engine.start();
    await Promise.all(tasks.map(pay));
    await Promise.all((await take('beside', 20)).map((task) => run.complete(task)));
    assert.equal((await database.knex('instance_part')).length, 40);
    await run.interrupt();
    await pay(late);
    const [first] = await take('undo', 1);
    await Promise.allSettled([run.complete(first), engine.kill()]);
    await engine.start();
    await run.complete(first);
    const ids = [first.body.id, ...(await run.undoAll())];
    assert.deepEqual(ids.sort(), [late, ...tasks].map(({ body }) => body.item).sort());
  });
}

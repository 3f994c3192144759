import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOOP, saga, Saga } from '../contracts/saga.ts';
import { postgresqlOnly } from '../support/database.ts';
import { EngineProcess, freePort } from '../support/engine-process.ts';
import { TestEngine } from '../support/engine.ts';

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
}

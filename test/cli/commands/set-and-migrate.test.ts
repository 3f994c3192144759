import assert from 'node:assert/strict';
import { test } from 'node:test';
import { begin, shop } from '../../server/api/operations/stock.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

for (const target of anyDatabase())
  test(`commands list deployments, set a variable and migrate to the latest version on ${target.name}`, async (t) => {
    const engine = await TestEngine.start({ database: await target.open() });
    t.after(() => engine.stop());
    const run = (...words) => sutra([...words, '--url', engine.url]);
    await engine.deploy(shop('order'));
    const ids = await begin(engine, 'order', 2);
    const latest = await engine.deploy(shop('order', { version: '2.0.0' }));
    await engine.deploy(shop('other'));
    assert.match(
      (await run('deployment', 'list', '--state', 'active')).stdout,
      new RegExp(`${latest} +test/order +2.0.0 +active`),
    );

    assert.match((await run('instance', 'set', ids[0], 'way=pick')).stderr, /A string needs double quotes/);
    await run('instance', 'set', ids[0], 'way="pick"', 'count=2');
    assert.deepEqual((await engine.instance(ids[0])).variables, { way: 'pick', count: 2 });

    const migrate = (...words) => run('instance', 'migrate', ...words, '--to', 'latest');
    assert.match((await migrate('--all')).stderr, /these match: test\/other, test\/order/);
    for (const [id, words] of [
      [ids[0], [ids[0]]],
      [ids[1], ['--process', 'order']],
    ]) {
      await migrate(...words);
      assert.equal((await engine.instance(id)).deploymentId, latest);
    }
  });

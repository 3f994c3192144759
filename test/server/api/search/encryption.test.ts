import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../../support/database.ts';
import { keysEnv, rekey } from '../../../support/encryption.ts';
import { TestEngine } from '../../../support/engine.ts';
import { change, find, orders, start } from './orders.ts';

const query = { variable: 'order.orderId', value: '4711' };

for (const target of postgresqlOnly()) {
  it('finds indexed values while encryption is turned on, rotated and turned off', async (test) => {
    const created = await target.create();
    const running = new Set();
    const stopAll = () => Promise.all([...running].map((each) => running.delete(each) && each.stop()));
    test.after(() => stopAll().then(() => created.drop()));
    const replica = async (...keys) => {
      const engine = await TestEngine.start({ database: await created.open(), env: keysEnv(...keys) });
      running.add(engine);
      return engine;
    };
    const stored = async ({ engine }) =>
      (await engine.database.knex('instance_term').select('id', 'data')).flatMap(Object.values);
    const ids = [];
    const addAndFind = async (engine) => {
      ids.unshift(await start(engine, { order: { orderId: 4711 } }));
      assert.deepEqual(await find(engine, query), { ids, scanned: 0 });
    };

    const keyless = await replica();
    await keyless.deploy(orders({ searchable: [query.variable] }));
    await addAndFind(keyless);
    const plain = await stored(keyless);
    await addAndFind(await replica('k1'));
    const refused = await keyless.get(`/sutra/instances?${new URLSearchParams(query)}`);
    assert.deepEqual([refused.status, refused.body.code], [503, 'SUTRA.PERSISTENCE_UNAVAILABLE']);

    await stopAll();
    const rotating = await replica('k2', 'k1');
    await addAndFind(rotating);
    await change(rotating, `/sutra/instances/${ids.splice(1, 1)[0]}/variables`, {
      variables: { order: null },
    });
    await rekey(created.env, 'k2', 'k1');
    await stopAll();
    const rotated = await replica('k2');
    await addAndFind(rotated);
    const keyed = await stored(rotated);
    assert.deepEqual([keyed.length, keyed.filter((text) => plain.includes(text))], [6, []]);
    assert.deepEqual((await find(rotated, { value: '4711' })).ids, ids);

    await stopAll();
    await rekey(created.env, 'none', 'k2');
    await addAndFind(await replica());
  });
}

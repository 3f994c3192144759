/** Long loops where they meet the database: pages of a snapshot on two replicas with encryption, and many runs. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { CANARY, columnsWithCanary } from '../store/encryption/canary.ts';

const files = (version = '1') => ({
  'package.yaml': `labels: { tenant: test, module: loops, version: "${version}" }\n`,
  'channels.yaml': `channels: [${['book', 'undo', 'wide'].map((name) => `{ name: ${name}, transport: pull }`).join()}]`,
  'flows/saga.yaml': `variables: { card: { sensitive: true } }
steps:
  - for-each: line
    in: =lines
    one-by-one: true
    collect: { bookings: booking }
    steps:
      - call: book
        input: { n: =line.n }
        output: booking
        compensate: [{ call: undo, input: { n: =line.n }, output: undone }]
  - compensate: all`,
  'flows/wide.yaml':
    'steps: [{ for-each: line, in: =lines, steps: [{ call: wide, input: { n: =line }, output: x }] }]',
});
const numbers = (length: number) => Array.from({ length }, (_, n) => n);
const LENGTH = 60;
/** A loop's past is stored in chunks. These variables are too small to be stored apart, so they make the snapshot need pages. */
const NOTES = Object.fromEntries(numbers(10).map((n) => [`note${n}`, `${CANARY} ${n} ${'x'.repeat(1_000)}`]));

for (const target of postgresqlOnly()) {
  describe('long loops on two replicas, with encryption', () => {
    let store, engines, engine, knex;
    const startEngine = async () => TestEngine.start({ database: await store.open(), env: keysEnv('a') });
    before(async () => {
      store = await target.create();
      engines = [await startEngine(), await startEngine()];
      [engine] = engines;
      ({ knex } = engine.engine.database);
      await engine.deploy(files());
    });
    after(async () => {
      await Promise.all(engines.map((each) => each.stop()));
      await store.drop();
    });

    async function start(process, variables) {
      const { body } = await engine.post(`/sutra/processes/${process}/start`, { variables });
      assert.ok(body.instanceId, JSON.stringify(body));
      return body.instanceId;
    }
    const startSaga = () =>
      start('saga', {
        ...NOTES,
        card: 'secret-card',
        owner: 'Ada, "the first"',
        lines: numbers(LENGTH).map((n) => ({ n, note: `${CANARY} ${'x'.repeat(100)}` })),
      });
    /** Does the tasks on the replicas in turn, and gives their numbers. */
    async function work(channel, count) {
      const seen = [];
      for (const index of numbers(count)) {
        const replica = engines[index % 2];
        const task = await replica.fetchTask(channel);
        assert.equal((await replica.complete(task, { id: task.body.n })).status, 200);
        seen.push(task.body.n);
      }
      return seen;
    }
    const rowCount = async (table, id) =>
      Number((await knex(table).where('instance_id', id).count())[0].count);

    it('runs, migrates and undoes a paged instance, which can be read and searched all the while', async () => {
      const id = await startSaga();
      assert.deepEqual(await work('book', 40), numbers(40));
      assert.ok((await rowCount('instance_value', id)) > 5, 'it has pages');
      assert.deepEqual(await columnsWithCanary(engine.engine.database), []);
      const value = encodeURIComponent('Ada, "the first"');
      const { instances } = (await engine.get(`/sutra/instances?variable=owner&value=${value}`)).body;
      assert.deepEqual(
        instances.map((each) => each.id),
        [id],
      );
      assert.doesNotMatch(JSON.stringify(await engine.instance(id)), /secret-card/);

      const deploymentId = await engine.deploy(files('2'));
      assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId })).status, 200);
      const reading = eventually(async () => (await engines[1].instance(id)).status === 'completed');
      assert.deepEqual(await work('book', LENGTH - 40), numbers(LENGTH).slice(40));
      assert.deepEqual(await work('undo', LENGTH - 1), numbers(LENGTH).slice(1).reverse());
      const variables = Object.fromEntries(Object.keys(NOTES).map((name) => [name, '']));
      assert.equal((await engine.post(`/sutra/instances/${id}/variables`, { variables })).status, 200);
      assert.deepEqual(await work('undo', 1), [0]);
      await reading;
      const { bookings } = (await engine.instance(id)).variables;
      assert.deepEqual(
        bookings,
        numbers(LENGTH).map((n) => ({ id: n })),
      );
      assert.equal(await rowCount('instance_value', id), 1, 'only the variable with the lines is left');
    });

    it('reads a paged instance that is too long for one statement, while it runs', async () => {
      const id = await startSaga();
      await work('book', 30);
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { padding: 'x'.repeat(300_000) } });
      let isWorking = true;
      const working = work('book', 25).finally(() => (isWorking = false));
      do assert.equal((await engines[1].instance(id)).variables.padding.length, 300_000);
      while (isWorking);
      await working;
      assert.equal((await engine.post(`/admin/instances/${id}/erase`, {})).status, 200);
      assert.equal(await rowCount('instance_value', id), 0);
    });

    it('begins 10,000 calls over several turns', async () => {
      const id = await start('wide', { lines: numbers(10_000) });
      await eventually(async () => (await rowCount('external_task', id)) === 10_000);
      const { status, turn } = await knex('instance').where({ id }).first('status', 'turn');
      assert.ok(status === 'running' && turn > 2, `${status} after ${turn} turns`);
    });
  });
}

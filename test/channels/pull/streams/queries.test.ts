import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { codeOf, Stage } from '../../../features/contracts/stage.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { gate, replicas } from './scene.ts';

const env = { SUTRA_MATCHING_DISPATCH_WAIT: 'PT2S', SUTRA_MATCHING_QUERY_TIMEOUT: 'PT1.5S' };

for (const target of testDatabases()) {
  describe(`a query on ${target.name}`, () => {
    const scene = replicas(target, env);
    const ask = (engine, id, name, input?) => engine.post(`/sutra/instances/${id}/queries/${name}`, input);
    const rowCount = async (where = {}) =>
      (await scene.a.engine.database.knex('worker_query').where(where)).length;

    it('is answered from any replica, with the input and the variables', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const instanceId = await stage.start({ amount: 5 });
      await scene.worker(scene.a, { channels: {}, queries: { echo: (query) => query, nothing: () => {} } });
      const variables = await stage.variables(instanceId);
      const input = { text: 'x'.repeat(20_000) };
      for (const engine of [scene.a, scene.b]) {
        assert.deepEqual((await ask(engine, instanceId, 'echo', input)).body, {
          result: { instanceId, input, variables },
        });
        assert.deepEqual((await ask(engine, instanceId, 'nothing')).body, { result: null });
      }
      assert.equal(await rowCount(), 0);
    });

    it('says why it has no result', async () => {
      const id = await (await Stage.deploy(scene.a, { a: null })).start();
      assert.equal(codeOf(await ask(scene.b, id, 'fails')), '503 QUERY.UNAVAILABLE');
      const stream = await scene.stream(scene.a, { queries: ['breaks'] });
      const queries = {
        fails: () => assert.fail('no stock'),
        huge: () => 'x'.repeat(2 ** 20),
        hangs: () => new Promise((resolve) => setTimeout(resolve, 2_500)),
      };
      await scene.worker(scene.a, { channels: {}, queries });
      const asked = Promise.all(
        ['fails', 'huge', 'hangs', 'other', 'breaks'].map((name) => ask(scene.b, id, name)),
      );
      await stream.next('query');
      stream.socket.terminate();
      const answers = await asked;
      assert.deepEqual(answers.map(codeOf), [
        '502 QUERY.FAILED',
        '502 QUERY.FAILED',
        '504 QUERY.TIMEOUT',
        '404 QUERY.UNKNOWN',
        '503 QUERY.UNAVAILABLE',
      ]);
      assert.match(answers[0].body.detail, /no stock/);
      assert.equal(codeOf(await ask(scene.a, crypto.randomUUID(), 'fails')), '404 INSTANCE.NOT_FOUND');
    });

    it('is answered on a reserved slot while tasks fill the others', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const { handler, run, runs } = gate();
      const channels = { [stage.channel('a')]: handler };
      const worker = await scene.worker(scene.a, {
        channels,
        queries: { busy: () => runs.length },
        concurrency: 3,
      });
      const [id] = [await stage.start(), await stage.start(), await stage.start()];
      await run(1);
      assert.deepEqual((await ask(scene.b, id, 'busy')).body, { result: 2 });
      assert.deepEqual(
        worker.readiness().slots.map(({ kind, count }) => `${count} ${kind}`),
        ['2 shared', '1 reserved'],
      );
    });

    it('gets a slot that becomes free before a task does', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const { handler, run, runs } = gate();
      const channels = { [stage.channel('a')]: handler };
      await scene.worker(scene.a, { channels, queries: { started: () => runs.length }, concurrency: 1 });
      const [id] = [await stage.start(), await stage.start()];
      const { open } = await run();
      const asked = ask(scene.a, id, 'started');
      await eventually(() => rowCount({ is_taken: false }));
      open({});
      assert.deepEqual((await asked).body, { result: 1 });
      await run(1);
    });
  });
}

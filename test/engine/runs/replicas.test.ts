import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { collectingLog } from '../../support/engine.ts';
import { fail, TestRun } from './run-calls.ts';

for (const target of postgresqlOnly()) {
  describe('runs on two replicas', () => {
    let created, engines: TestEngine[];
    const log = collectingLog();
    before(async () => {
      created = await target.create();
      engines = await Promise.all(
        [1, 2].map(async () => TestEngine.start({ database: await created.open(), log })),
      );
    });
    after(async () => {
      for (const engine of engines) await engine.stop();
      await created.drop();
    });

    it('loses no dependent step and repeats none, while steps are added, ended and cancelled on both', async () => {
      const worked: string[] = [];
      const stop = new AbortController();
      const workers = [...engines, ...engines].map(async (engine) => {
        while (!stop.signal.aborted) {
          for (const task of await engine.fetchTasks('chain', {
            maxTasks: 3,
            asyncResponseTimeout: 'PT0.2S',
          })) {
            worked.push(task.id);
            if (task.body.fails === true) await fail(engine, task);
            else assert.equal((await engine.complete(task, {})).status, 200);
          }
        }
      });
      const ids = await Promise.all([0, 1, 2].map(async () => (await TestRun.create(engines[0])).id));
      const chains = Array.from({ length: 9 }, async (_, chain) => {
        const sides = engines.map((engine) => new TestRun(engine, ids[chain % 3]));
        const steps: string[] = [];
        for (let link = 0, previous; link < 12; link += 1) {
          const fields = { input: { chain, link, fails: link % 4 === 3 }, maxAttempts: 1, after: previous };
          const answers = await Promise.all(sides.map((side) => side.enqueue('chain', fields)));
          assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200, 201]));
          steps.push(answers[0].body.id);
          previous = { stepId: steps.at(-1), status: fields.input.fails ? 'FAILED' : 'SUCCEEDED' };
          if (link % 6 === 0)
            await sides[0].post(`steps/${await sides[1].add('idle', { input: fields.input })}/cancel`);
        }
        await sides[0].until(steps.at(-1), 'EXHAUSTED');
        return steps;
      });
      const all = await Promise.all(chains).finally(() => stop.abort());
      await Promise.all(workers);
      for (const steps of all)
        assert.deepEqual(
          worked.filter((id) => steps.includes(id)),
          steps,
        );
      assert.deepEqual(
        log.lines.filter((line) => !/^(?:info|warn incident\.raised) /.test(line)),
        [],
      );
    });
  });
}

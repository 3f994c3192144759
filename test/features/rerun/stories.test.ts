/** Generated stories of reruns on two replicas, one of which is killed. Each copy sends one message, which counts it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import { deleteInstances } from '../../../engine/store/instances/instances.ts';
import { operate, reached } from '../../server/api/operations/stock.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { isFullRun } from '../../support/full-run.ts';
import { shopOn, untilNow } from './shop.ts';

const STEPS = ['{ send: $-work, id: tell }'];
const act = fc.record({
  kind: fc.constantFrom('one', 'one', 'one', 'all', 'deploy', 'expire'),
  replica: fc.nat(1),
  index: fc.nat(1),
  from: fc.constantFrom(undefined, 'tell'),
});
/** The acts of a round happen at once. */
const story = fc.array(fc.array(act, { minLength: 2, maxLength: 5 }), { minLength: 2, maxLength: 3 });

for (const target of postgresqlOnly())
  it('R1: every original gets one copy, whatever is repeated, deployed, expired or killed', async (test) => {
    const created = await target.create();
    const database = await created.open();
    const engine = await TestEngine.start({ database });
    const victim = new EngineProcess(await freePort(), created.env);
    test.after(() =>
      victim
        .kill()
        .then(() => engine.stop())
        .then(() => created.drop()),
    );
    await victim.start();
    const engines = [engine, new TestEngine(victim, null)];
    const all = (on, tenant, more) =>
      operate(on, { action: 'rerun', filter: { tenant }, ...untilNow(), ...more });
    const sentCount = async (tenant) =>
      (await database.knex('external_task').where({ tenant }).select('id')).length;
    const stories = fc.sample(story, {
      seed: Number(process.env.SUTRA_TEST_SEED ?? 1),
      numRuns: isFullRun ? 20 : 2,
    });
    for (const [number, rounds] of stories.entries()) {
      const tenant = `story${number}`;
      const { deploy, start, list } = shopOn(engine, tenant);
      const redeploy = () => deploy(STEPS);
      await redeploy();
      const ids = [await start(), await start()];
      const acts = {
        deploy: redeploy,
        all: async ({ replica, from }) => reached(engine, await all(engines[replica], tenant, { from })),
        async one({ replica, index, from }) {
          const answer = await shopOn(engines[replica], tenant).rerun(ids[index], { from, ...untilNow() });
          const { rerunAs, rerunFrom } = await engine.instance(ids[index]);
          assert.equal(
            answer.code ?? answer.rerunAs,
            rerunFrom === from ? rerunAs : 'SUTRA.RERUN.ALREADY_COPIED',
          );
        },
        async expire() {
          await database.knex('inbox').where({ tenant }).delete();
          await deleteInstances(
            database,
            (await list()).flatMap(({ rerunAs }) => rerunAs ?? []),
            false,
          );
        },
      };
      for (const round of rounds) await Promise.all(round.map((each) => acts[each.kind](each)));
      await acts.all({ replica: 0 });
      assert.equal(await sentCount(tenant), 4, JSON.stringify(rounds));
    }
    const { deploy, start } = shopOn(engine, 'killed');
    await deploy(STEPS);
    await Promise.all(Array.from({ length: 30 }, () => start()));
    const id = await all(engines[1], 'killed', { concurrency: 1 });
    await reached(engine, id, ({ succeeded }) => succeeded > 0);
    await victim.kill();
    await reached(engine, await all(engine, 'killed'));
    assert.deepEqual([(await reached(engine, id)).succeeded, await sentCount('killed')], [30, 60]);
  });

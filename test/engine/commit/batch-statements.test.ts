/** What a batch costs in statements, whatever its size: B3 of `batch.ts`. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { situationFiles } from '../../channels/pull/many-tasks-situations.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { RequestCosts } from '../../support/request-costs.ts';

/** A batch of these turns sends so many statements, BEGIN and COMMIT included. Their names differ for a batch of one. */
const START_COUNT = 4;
/** Completions also store the ends of their attempts. */
const COMPLETION_COUNT = 5;

const COUNT = 100;

for (const target of testDatabases()) {
  describe(`statements of batches on ${target.name}`, { timeout: 60_000 }, () => {
    let engine: TestEngine, costs: RequestCosts;
    before(async () => {
      const database = await target.open();
      costs = new RequestCosts(database);
      engine = await TestEngine.start({ database });
      await engine.deploy(situationFiles);
    });
    after(() => {
      costs.stop();
      return engine.stop();
    });

    async function counters(): Promise<{
      batches: number;
      turns: number;
    }> {
      const { body } = await engine.get('/metrics');
      const read = (name: string): number =>
        Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(body as unknown as string)?.[1] ?? 0);
      return {
        batches: read('sutra_batch_turns_count'),
        turns: read('sutra_batch_turns_sum'),
      };
    }

    /** Fails unless the turns went in shared batches of few statements. */
    async function cheap(statementCount: number, work: () => Promise<unknown>): Promise<void> {
      // Connections are accepted one after the other, so only over open ones do requests come at once.
      await Promise.all(Array.from({ length: COUNT }, () => engine.get('/sutra/health/live')));
      const before = await counters();
      const { statements, commitCount } = await costs.of(work);
      const after = await counters();
      const batches = after.batches - before.batches;
      assert.equal(after.turns - before.turns, COUNT);
      assert.ok(batches <= COUNT / 2, `${String(batches)} batches`);
      assert.equal(commitCount, batches);
      assert.equal(statements.length, statementCount * batches, statements.join());
    }

    it(`are ${String(START_COUNT)} for starts that park tasks, one for a claim, ${String(COMPLETION_COUNT)} for completions`, async () => {
      await engine.complete(await orderAndFetch(), {});
      await cheap(START_COUNT, () =>
        Promise.all(Array.from({ length: COUNT }, () => engine.post('/channels/orders', {}))),
      );
      const { result: tasks, statements } = await costs.of(() =>
        engine.fetchTasks('work', { maxTasks: COUNT, lockDuration: 'PT1H' }),
      );
      assert.deepEqual([tasks.length, statements], [COUNT, ['fetch_and_lock']]);
      await cheap(COMPLETION_COUNT, () => Promise.all(tasks.map((task) => engine.complete(task, {}))));
    });

    async function orderAndFetch(): ReturnType<TestEngine['fetchTask']> {
      await engine.post('/channels/orders', {});
      return engine.fetchTask('work', { lockDuration: 'PT1H' });
    }
  });
}

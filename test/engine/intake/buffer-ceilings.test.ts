/** The ceilings on buffered messages. They are exact within a commit, but not between commits that overlap. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bufferPackage } from '../../support/buffer-package.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const BLOCKED_INSERTS = {
  name: '',
  text: `SELECT FROM pg_stat_activity
WHERE datname = current_database() AND wait_event_type = 'Lock' AND query LIKE '%INSERT INTO buffered_message%'`,
};

/** Sends one payment for each key, all at once. */
async function refusals(engine: TestEngine, refs: readonly string[]): Promise<unknown[]> {
  const answers = await Promise.all(refs.map((ref) => engine.post('/channels/payments', { ref })));
  return answers
    .filter(({ status }) => status !== 202)
    .map(({ status, body }) => [status, body.code, body.attributes['ceiling'], body.attributes['limit']]);
}

for (const target of testDatabases()) {
  describe(`the buffer's ceilings on ${target.name}`, () => {
    it('refuses a message over a ceiling, and still delivers to an instance that waits', async (t) => {
      const engine = await TestEngine.start({
        // With one connection, no two commits overlap.
        database: await target.open({ poolMax: 1 }),
        env: { SUTRA_BUFFER_MAX_PER_KEY: '20', SUTRA_BUFFER_MAX_COUNT: '30' },
      });
      t.after(() => engine.stop());
      await engine.deploy(bufferPackage());
      const sameKey = Array.from({ length: 21 }, () => 'm');
      const otherKeys = Array.from({ length: 11 }, (_, index) => `m${String(index)}`);
      assert.deepEqual(await refusals(engine, sameKey), [
        [429, 'SUTRA.INBOUND.BUFFER_FULL', 'sutra.buffer.max-per-key', 20],
      ]);
      assert.deepEqual(await refusals(engine, otherKeys), [
        [429, 'SUTRA.INBOUND.BUFFER_FULL', 'sutra.buffer.max-count', 30],
      ]);
      const started = await engine.post('/channels/collect', { ref: 'n', wanted: 1 });
      const paid = await engine.post('/channels/payments', { ref: 'n' });
      assert.deepEqual([paid.status, paid.body.instanceId], [202, started.body.instanceId]);
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`the buffer's ceilings between two replicas on ${target.name}`, () => {
    it('keeps the messages of overlapping commits that both take the last place, and refuses the next', async (t) => {
      const store = await target.createInProcess();
      const database = await store.open();
      const env = { SUTRA_BUFFER_MAX_COUNT: '1' };
      const one = await TestEngine.start({ database: await store.open(), env });
      await one.deploy(bufferPackage());
      const other = await TestEngine.start({ database: await store.open(), env });
      t.after(async () => {
        await Promise.all([one.stop(), other.stop(), database.close()]);
        await store.drop();
      });

      let overlapping: Promise<unknown[][]> | undefined;
      await database.knex.transaction(async (transaction) => {
        await transaction.raw('LOCK TABLE buffered_message IN SHARE MODE');
        overlapping = Promise.all([refusals(one, ['a']), refusals(other, ['b'])]);
        await eventually(async () => (await database.run(BLOCKED_INSERTS, [])).length === 2);
      });
      assert.deepEqual(await overlapping, [[], []]);
      assert.deepEqual(await refusals(one, ['c']), [
        [429, 'SUTRA.INBOUND.BUFFER_FULL', 'sutra.buffer.max-count', 1],
      ]);
      for (const ref of ['a', 'b']) {
        const { body } = await one.post('/channels/collect', { ref, wanted: 1 });
        assert.deepEqual((await one.ended(body.instanceId)).variables['got'], { ref });
      }
    });
  });
}

/** Who waits for whom at a channel's limit, with transactions that stay open. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { lockAndCountPlaces } from '../../../../engine/store/instances/channel-places.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';

const NAME = 'startedOn:channel';
const run = (runner, text) => runner.run({ name: '', text }, []);
const take = (runner, channel, count) =>
  run(
    runner,
    `INSERT INTO alias SELECT 't', 'm', '${NAME}', '${channel}', gen_random_uuid(), false FROM generate_series(1, ${count})`,
  );
const ask = (runner, value, maxCount, startCount = 1) =>
  lockAndCountPlaces(runner, {
    key: { tenant: 't', module: 'm', name: NAME, value },
    maxCounts: Array.from({ length: startCount }, () => maxCount),
  });

for (const target of postgresqlOnly()) {
  describe('the places of a channel', { timeout: 60_000 }, () => {
    let database;
    before(async () => (database = await target.open({ poolMax: 8 })));
    after(() => database.close());

    const count = (...request) => database.transaction((transaction) => ask(transaction, ...request));
    const someoneWaits = () =>
      eventually(
        async () =>
          (
            await run(
              database,
              `SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory'`,
            )
          ).length > 0,
      );
    /** Does the work in a transaction, and returns the function that commits it. */
    function hold(work): Promise<() => Promise<unknown>> {
      return new Promise((resolve, reject) => {
        const ended = database.transaction(async (transaction) => {
          await work(transaction);
          await new Promise<void>((commit) => resolve(() => (commit(), ended)));
        });
        ended.catch(reject);
      });
    }
    const holdStarts = (channel, maxCount, startCount) =>
      hold(async (transaction) => {
        await ask(transaction, channel, maxCount, startCount);
        await take(transaction, channel, startCount);
      });

    it('lets commits share the reserve, and makes the one wait that would exceed it', async () => {
      assert.equal(await count('far', 1_024), 0);
      const commits = [];
      for (const _ of [1, 2, 3, 4]) commits.push(await holdStarts('far', 1_024, 256));
      const fifth = count('far', 1_024);
      await someoneWaits();
      await Promise.all(commits.map((commit) => commit()));
      assert.equal(await fifth, 1_024);
    });

    it('gives no count if the reserve was touched while it waited to share the lock', async () => {
      await count('touched', 1_024);
      const commit = await holdStarts('touched', 100, 1);
      const sharing = count('touched', 1_024);
      await someoneWaits();
      await commit();
      assert.deepEqual([await sharing, await count('touched', 1_024)], [null, 1]);
    });

    it('lets neither an end nor a refusal wait for a start', async () => {
      await take(database, 'near', 3);
      await count('near', 5);
      const commit = await holdStarts('near', 5, 1);
      await run(
        database,
        `DELETE FROM alias WHERE instance_id = (SELECT instance_id FROM alias WHERE value = 'near' LIMIT 1)`,
      );
      assert.equal(await count('near', 2), 2);
      await commit();
      assert.equal(await count('near', 5), 3);
    });

    it('follows a statement that changes many channels, and keeps nothing for other aliases', async () => {
      for (const channel of ['a', 'b']) await count(channel, 9);
      await run(
        database,
        `INSERT INTO alias SELECT 't', 'm', name, value, gen_random_uuid(), false
         FROM (VALUES ('id', 'c'), ('${NAME}', 'a'), ('id', 'a'), ('${NAME}', 'b'), ('${NAME}', 'a')) AS v (name, value)`,
      );
      assert.deepEqual([await count('a', 9), await count('b', 9)], [2, 1]);
      await run(database, `DELETE FROM alias WHERE value IN ('a', 'b', 'c')`);
      assert.deepEqual([await count('a', 9), await count('b', 9)], [0, 0]);
      assert.deepEqual(await run(database, `SELECT 1 FROM channel_count WHERE channel = 'c'`), []);
    });

    it('follows several statements of one transaction, also after one was rolled back', async () => {
      await count('several', 99);
      await database.transaction(async (transaction) => {
        await take(transaction, 'several', 3);
        await run(transaction, 'SAVEPOINT before');
        await take(transaction, 'several', 7);
        await run(transaction, 'ROLLBACK TO before');
        await run(transaction, `DELETE FROM alias WHERE value = 'several'`);
        for (const size of [2, 1, 4]) await take(transaction, 'several', size);
      });
      assert.equal(await count('several', 99), 7);
    });

    it('reads no alias after the first count', async () => {
      await take(database, 'large', 4_000);
      await count('large', 50_000);
      const commit = await hold((transaction) => run(transaction, 'LOCK alias'));
      assert.equal(await count('large', 50_000), 4_000);
      await commit();
    });
  });
}

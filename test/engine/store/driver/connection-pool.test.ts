/** Our statements and knex's own queries share one pool, in the order of their asking. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { testDatabases } from '../../../support/database.ts';

const ONE = { name: 'test_one', text: 'SELECT 1 AS one' };

for (const target of testDatabases()) {
  describe(`a pool of one connection on ${target.name}`, { timeout: 60_000 }, () => {
    let database: Database;
    before(async () => {
      database = await target.open({ poolMax: 1 });
    });
    after(() => database.close());

    const byKnex = async (): Promise<unknown> => (await database.knex.raw<{ rows: unknown }>(ONE.text)).rows;

    it('lends it to knex after a statement', async () => {
      await database.run(ONE, []);
      assert.deepEqual(await byKnex(), [{ one: 1 }]);
    });

    it('lends it to those that wait before the one that had it and asks again', async () => {
      const served: string[] = [];
      const { waiting } = await database.transaction(async (transaction) => {
        const both = Promise.all([byKnex(), database.run(ONE, [])]).then(() => served.push('waited'));
        await transaction.run(ONE, []);
        return { waiting: both };
      });
      await database.run(ONE, []);
      served.push('asked again');
      await waiting;
      assert.deepEqual(served, ['waited', 'asked again']);
    });

    it('closes while it is lent, once it is back', async () => {
      const { closed } = await database.transaction(async (transaction) => {
        const closing = { closed: database.close() };
        await transaction.run(ONE, []);
        return closing;
      });
      await closed;
      await assert.rejects(database.run(ONE, []), { code: 'SUTRA.PERSISTENCE_UNAVAILABLE' });
    });
  });
}

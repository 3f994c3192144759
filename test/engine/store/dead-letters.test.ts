/** Dead letters as rows: what they keep, and what their retention leaves. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import {
  insertDeadLetters,
  lockDeadLetters,
  type DeadLetterWrite,
} from '../../../engine/store/dead-letters.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { testDatabases } from '../../support/database.ts';

const letter = (messageKey: string | null, message = 'm'): DeadLetterWrite => ({
  ...{ id: randomUUID(), kind: 'message', tenant: 't', module: 'm', channel: 'c', messageKey },
  ...{ signalName: null, start: null, headers: { a: 'b' }, contentType: null, body: Buffer.from('x') },
  ...{ code: 'C', message },
});

for (const target of testDatabases()) {
  describe(`dead letters as rows on ${target.name}`, () => {
    let database: Database;
    before(async () => {
      database = await target.open();
    });
    after(() => database.close());

    const run = async <Row>(text: string): Promise<readonly Row[]> =>
      database.run<Row>({ name: '', text }, []);
    const clear = (): Promise<unknown> => database.knex.raw('TRUNCATE dead_letter, incident');
    const open = async (): Promise<readonly (readonly [string, string])[]> =>
      (
        await run<{ id: string; message: string }>(
          'SELECT subject_id AS id, message FROM incident WHERE resolved_at IS NULL ORDER BY created_at, id',
        )
      ).map(({ id, message }) => [id, message]);

    it('have their limit for each tenant', async () => {
      await clear();
      const [own, over, other] = [letter(null), letter(null), { ...letter(null), tenant: 'u' }];
      const kept = await insertDeadLetters(database, [own, over, other], 1);
      assert.deepEqual(new Set(kept.map(({ id }) => id)), new Set([own.id, other.id]));
    });

    it('are kept up to the limit, those of a call in its order, and brought up to date beyond it', async () => {
      await clear();
      const [one, two, three] = [letter('1'), letter(null), letter('3')];
      const kept = await insertDeadLetters(database, [one, two, three], 2);
      assert.deepEqual(
        kept,
        [one, two].map(({ id }) => ({ id, attempts: 1 })),
      );
      const again = { ...letter('1', 'again'), body: Buffer.from('y') };
      assert.deepEqual(await insertDeadLetters(database, [letter('4'), again], 2), [
        { id: one.id, attempts: 2 },
      ]);
      assert.deepEqual(
        new Set(await open()),
        new Set([
          [one.id, 'again'],
          [two.id, 'm'],
        ]),
      );
    });

    it('are locked only as they were read', async () => {
      await clear();
      const row = letter('1');
      await insertDeadLetters(database, [row], 9);
      const locked = (attempts: number) =>
        database.transaction((runner) => lockDeadLetters(runner, [{ id: row.id, attempts }]));
      assert.deepEqual([await locked(1), await locked(2)], [[row.id], []]);
      await insertDeadLetters(database, [letter('1')], 9);
      assert.deepEqual([await locked(1), await locked(2)], [[], [row.id]]);
    });
  });
}

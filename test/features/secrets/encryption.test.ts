/** With encryption, the marks work as without it, and the database holds nothing that they hide in plain text. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keysEnv } from '../../support/encryption.ts';
import { CARD, charge, QUOTE, Shop, SPELLINGS, TOLD } from './shop.ts';

const shop = new Shop(() => keysEnv('first'));

test('no reader and no table tells a secret, not even one that has become the name of a variable', async () => {
  const { name, id } = await shop.begin((call) => [
    { signal: 'charging', body: '={who: card.holder}' },
    charge(call, { merge: true }),
    { set: { copy: '=name' } },
    { call, id: 'all' },
  ]);
  await shop.answer(name, { ...SPELLINGS, [CARD.holder]: true });
  const { task, shown } = await shop.complain(name, QUOTE);
  assert.equal(task.body.copy, SPELLINGS.name);
  assert.doesNotMatch(shown, TOLD);
  assert.deepEqual(await shop.variablesOf(id), { order: { id: 'A-1', amount: 50 } });

  const { knex } = shop.admin.engine.database;
  const tables = await knex('pg_tables').whereRaw('schemaname = current_schema()').pluck('tablename');
  assert.ok(tables.includes('instance'));
  for (const table of tables) {
    const values = (await knex(table)).flatMap((row) => Object.values(row));
    const texts = values.map((value) =>
      value instanceof Uint8Array ? Buffer.from(value).toString() : JSON.stringify(value),
    );
    assert.doesNotMatch(texts.join(' '), TOLD, table);
  }
});

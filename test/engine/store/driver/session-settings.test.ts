import assert from 'node:assert/strict';
import { it } from 'node:test';
import { LIST_SERVED_DEPLOYMENTS } from '../../../../engine/store/runs/channels.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { findStatements } from '../store-statements.ts';

for (const target of postgresqlOnly()) {
  it('polls for deployments without parallel workers', async (t) => {
    const database = await target.open();
    t.after(() => database.close());
    const plan = await database.run({ name: '', text: `EXPLAIN ${LIST_SERVED_DEPLOYMENTS.text}` }, []);
    assert.match(JSON.stringify(plan), /Append/);
    assert.doesNotMatch(JSON.stringify(plan), /Gather/);
  });

  it('gives no statement parallel workers, however cheap they seem', async (t) => {
    const database = await target.open({ poolMax: 1 });
    t.after(() => database.close());
    const sql = (text: string) => database.run<{ count: number }>({ name: '', text }, []);
    for (const kind of ['table', 'index']) await sql(`SET min_parallel_${kind}_scan_size = 0`);
    for (const kind of ['setup', 'tuple']) await sql(`SET parallel_${kind}_cost = 0`);
    const parallel = [];
    for (const { name, text } of (await findStatements()).map(({ statement }) => statement)) {
      await sql(`PREPARE planned AS ${text}`);
      const [{ count }] = await sql(
        `SELECT cardinality(parameter_types) AS count FROM pg_prepared_statements WHERE name = 'planned'`,
      );
      const plan = await sql(
        `EXPLAIN EXECUTE planned ${count === 0 ? '' : `(${Array(count).fill('NULL')})`}`,
      );
      await sql('DEALLOCATE planned');
      if (JSON.stringify(plan).includes('Gather')) parallel.push(name);
    }
    assert.deepEqual(parallel, []);
  });
}

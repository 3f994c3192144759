import assert from 'node:assert/strict';
import { it } from 'node:test';
import { LIST_SERVED_DEPLOYMENTS } from '../../../../engine/store/runs/channels.ts';
import { postgresqlOnly } from '../../../support/database.ts';

for (const target of postgresqlOnly()) {
  it('polls for deployments without parallel workers', async (t) => {
    const database = await target.open();
    t.after(() => database.close());
    const plan = await database.run({ name: '', text: `EXPLAIN ${LIST_SERVED_DEPLOYMENTS.text}` }, []);
    assert.match(JSON.stringify(plan), /Append/);
    assert.doesNotMatch(JSON.stringify(plan), /Gather/);
  });
}

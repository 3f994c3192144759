import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { anyDatabase } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';

for (const target of anyDatabase()) {
  it(`the log warns of ids in the names of channels long before the limit, on ${target.name}`, async (t) => {
    const log = collectingLog();
    const engine = await TestEngine.start({ database: await target.open(), log });
    t.after(() => engine.stop());
    const client = new Client({ baseUrl: engine.url });
    for (let id = 1; id <= 101; id += 1) await client.enqueue(`mail-${id}`, {});
    const warnings = log.lines.filter((line) => line.startsWith('warn job.many-channels'));
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /created 100 channels .* may have 1000.*"mail-100"/);
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { collectingLog } from '../../../support/engine.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../../support/principals.ts';

for (const target of anyDatabase()) {
  test(`the log warns once of each admin key that does a program's work, on ${target.name}`, async (t) => {
    const log = collectingLog();
    const admin = await startSecured({ database: await target.open(), log });
    t.after(() => admin.stop());
    const warnings = () => log.lines.filter((line) => line.startsWith('warn auth.admin-key-in-daily-use'));
    const work = async (caller) => {
      await caller.post('/sutra/jobs', { channel: 'mail', input: {} });
      assert.equal((await caller.complete(await caller.fetchTask('mail'), {})).status, 200);
    };
    const second = await principalWith(admin, [{ role: 'admin' }], { name: 'second' });
    await work(await principalWith(admin, [{ role: 'producer' }, { role: 'worker' }]));
    assert.deepEqual(warnings(), []);
    for (const caller of [admin, second, admin, second]) await work(caller);
    assert.deepEqual(
      warnings().map((line) => /"principal":"(.*?)".*role producer/.exec(line)[1]),
      ['admin-key', 'second'],
    );
    assert.ok(!warnings().join().includes(ADMIN_KEY));
  });
}

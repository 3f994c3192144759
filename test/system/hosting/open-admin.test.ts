import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';

for (const target of postgresqlOnly()) {
  it('sutra serve warns of a proxy in front of its admin routes only if they are open', async (t) => {
    const store = await target.create();
    t.after(() => store.drop());
    for (const isOpen of [true, false]) {
      const engine = new EngineProcess(await freePort(), { ...store.env, SUTRA_ADMIN_OPEN: String(isOpen) });
      await engine.start();
      await eventually(() => engine.log.includes('"ready"')).finally(() => engine.kill());
      assert.equal(/"warn".*Behind a proxy.*"admin.open"/.test(engine.log), isOpen, engine.log);
    }
  });
}

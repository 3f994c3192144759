/** `sutra db status` says what keeping ended instances costs. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

for (const target of postgresqlOnly()) {
  it('sutra db status shows the size, the growth for each day, and the retention', async (test) => {
    const created = await target.create();
    const engine = await TestEngine.start({ database: await created.open() });
    test.after(() => engine.stop().then(() => created.drop()));
    await engine.deploy({
      'package.yaml': 'labels: { tenant: default, module: shop, version: "1" }',
      'flows/order.yaml': 'steps: [{ set: { a: 1 } }]',
    });
    await engine.post('/sutra/processes/order/start', {});
    const { knex } = engine.engine.database;
    const status = async (env = {}) =>
      (await sutra(['db', 'status'], { SUTRA_DATASOURCE_URL: created.url, ...env })).stdout;
    await knex.raw('ANALYZE instance');
    const fresh = await status();
    assert.match(fresh, /^stored +[\d.]+ MiB with about \d instances$/m);
    assert.match(fresh, /^retention By this command's settings, ended instances are kept for ever, /m);

    await knex.raw(`UPDATE instance SET ended_at = now() - interval '2 days 1 hour'`);
    const aged = await status({ SUTRA_INSTANCE_RETENTION: 'P30D' });
    const [, all, daily] = /^stored +([\d.]+) MiB .*, or ([\d.]+) MiB for each of the 2 days /m.exec(aged);
    assert.ok(all > 0 && Math.abs(all / 2 - daily) <= 0.1, aged);
    assert.match(aged, /^retention By this command's settings, ended instances are kept for P30D, /m);
  });
}

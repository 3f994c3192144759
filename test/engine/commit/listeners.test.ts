import assert from 'node:assert/strict';
import { it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { DeploymentRegistry } from '../../../engine/deployments/registry.ts';
import { Intake } from '../../../engine/intake/intake.ts';
import { silentMeter } from '../../../engine/telemetry/observe.ts';
import { testDatabases } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { simpleOrder } from '../../support/packages.ts';

for (const target of testDatabases()) {
  it(`B7: committed turns are answered and do not run again when a listener throws (${target.name})`, async (test) => {
    const database = await target.open();
    const engine = await TestEngine.start({ database });
    test.after(() => engine.stop());
    await engine.deploy(simpleOrder());
    const log = collectingLog();
    const deployments = new DeploymentRegistry({ database, log, pollIntervalMs: 1_000, changed: () => {} });
    await deployments.sync();
    const { settings } = loadSettings({ env: {}, cwd: import.meta.dirname });
    const committed = () => assert.fail('a bug');
    const intake = new Intake({ database, deployments, settings, committed, log, meter: silentMeter });
    const order = {
      tenant: 'test',
      module: 'main',
      channel: 'orders',
      headers: {},
      contentType: 'application/json',
      body: Buffer.from('{}'),
    };

    await Promise.all([intake.deliver(order), intake.deliver(order)]);

    assert.equal((await engine.get('/sutra/instances')).body.instances.length, 2);
    assert.deepEqual(
      log.lines.filter((line) => !line.startsWith('info')),
      ['error commit-listener-failed {"error":"a bug"}'],
    );
  });
}

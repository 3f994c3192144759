/** A worker's repeated report can reach a replica of another release than its first one did. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Stage } from '../../features/contracts/stage.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasReleases, triedReleases } from './release-build.ts';

const SECRET = { errorMessage: 'no, password=made-up-77', errorDetails: 'x'.repeat(100_001), code: 'BUSY' };

if (hasReleases)
  for (const target of postgresqlOnly())
    for (const release of triedReleases)
      describe(`repeated reports beside release ${release.version}`, { timeout: 300_000 }, () => {
        const replicas = new MixedReplicas(release);
        const hasContracts = release.version !== '0.1.0';
        let old, today;
        before(async () => {
          await replicas.create(target);
          old = await replicas.startOld({ SUTRA_ADMIN_OPEN: 'true' });
          today = await replicas.startNew({ SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.2S' });
        });
        after(() => replicas.stop());

        for (const terms of hasContracts ? [null, { effect: 'idempotent' }] : [null]) {
          it(`get the first answer from either, ${terms ? 'with' : 'without'} a contract`, async () => {
            const there = await Stage.deploy(old, { a: terms });
            const here = new Stage(today, there.module);
            for (const [first, second] of [
              [there, here],
              [here, there],
            ]) {
              const twice = async (report) => {
                const task = await first.take();
                const { status, body } = await report(first, task);
                assert.deepEqual([status, (await report(second, task)).body], [200, body]);
              };
              await there.start();
              await twice((stage, task) => stage.complete(task, { n: 1 }, { completionId: `${task.id}-1` }));
              await there.start();
              if (hasContracts) await twice((stage, task) => stage.fail(task, 'failed', SECRET));
              await first.complete(await first.take());
            }
          });
        }
      });

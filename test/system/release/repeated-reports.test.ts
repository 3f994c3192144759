/** A worker repeats a report after the upgrade, because the release's answer was lost. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Stage } from '../../features/contracts/stage.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasReleases, triedReleases } from './release-build.ts';

const SECRET = { errorMessage: 'no, password=made-up-77', errorDetails: 'x'.repeat(100_001), code: 'BUSY' };

const complete = (stage, task) => stage.complete(task, { n: 1 }, { completionId: `${task.id}-1` });
const fail = (stage, task) => stage.fail(task, 'failed', SECRET);

if (hasReleases)
  for (const target of postgresqlOnly())
    for (const release of triedReleases)
      it(
        `a repeated report gets the answer of release ${release.version}`,
        { timeout: 300_000 },
        async (t) => {
          const replicas = await new MixedReplicas(release).create(target);
          t.after(() => replicas.stop());
          const old = await replicas.startOld();
          const hasContracts = release.version !== '0.1.0';
          const reports = [];
          for (const terms of hasContracts ? [null, { effect: 'idempotent' }] : [null]) {
            const stage = await Stage.deploy(old, { a: terms });
            for (const report of hasContracts ? [complete, fail] : [complete]) {
              await stage.start();
              const task = await stage.take();
              const { status, body } = await report(stage, task);
              assert.equal(status, 200);
              reports.push({ module: stage.module, report, task, body });
            }
          }

          const today = await replicas.upgradeFrom(old);
          for (const { module, report, task, body } of reports)
            assert.deepEqual((await report(new Stage(today, module), task)).body, body);
        },
      );

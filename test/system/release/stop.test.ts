/** The upgrade from a release is a stop. These tests use that release's real replica, and need build-release.sh. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { migrations } from '../../../engine/store/migration-list.ts';
import { beginOrder, finishOrder, ORDER } from '../../engine/store/on-url.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const built = releases.filter(({ version, format }) => format < 9 && hasRelease(version));

for (const target of postgresqlOnly())
  for (const release of built)
    describe(`the upgrade from ${release.version}`, () => {
      let site, old, instanceId;
      beforeEach(async () => {
        site = await new MixedReplicas(release).create(target);
        old = await site.startOld();
        instanceId = await beginOrder(old);
      });
      afterEach(() => site.stop());

      const migrate = (...flags) => sutra(['db', 'migrate', ...flags], site.store.env);
      const count = async (table) => (await site.sql(`SELECT FROM ${table}`)).length;
      const named =
        release.format < 3 ? 'pid \\d+ in pg_stat_activity' : `${release.version} on .* \\(pid \\d+\\)`;

      it('is refused while the old replica runs, and shuts it out once it has stopped', async () => {
        const dryRun = await migrate('--dry-run');
        assert.equal(dryRun.code, 0, dryRun.stderr);
        assert.match(dryRun.stdout, /^change +The database gets format 9\./m);
        assert.match(dryRun.stdout, new RegExp(`^to do +Stop every replica.*${named}`, 'm'));
        assert.match(dryRun.stdout, /^pause +The migration takes about \d+ s\.\nNothing was changed\.$/m);

        const refusal = new RegExp(`Stop them first: .*${named}.*SUTRA.STORE.OLD_REPLICA_RUNNING`);
        const [refused] = await Promise.all([migrate(), assert.rejects(site.startProcess(), refusal)]);
        assert.equal(refused.code, 2);
        assert.match(refused.stderr, refusal);
        assert.equal(await count('schema_migration'), release.schema);
        assert.equal(await finishOrder(old), instanceId);
        const open = await old.post('/channels/orders', ORDER);

        await old.process.kill('SIGTERM');
        assert.match((await migrate('--dry-run')).stdout, /None is seen now/);
        const done = await migrate();
        assert.equal(done.code, 0, done.stderr);
        assert.match(done.stdout, /^format +9$/m);
        await assert.rejects(site.startOld(), /SUTRA\.STORE\.(FORMAT|MIGRATION)_UNKNOWN/);
        if (release.format >= 3) {
          const { env } = site.store;
          const status = promisify(execFile)(process.execPath, [release.program, 'db', 'status'], { env });
          await assert.rejects(status, { stderr: /SUTRA\.STORE\.(FORMAT|MIGRATION)_UNKNOWN/ });
        }
        assert.equal(await finishOrder(await site.startNew()), open.body.instanceId);
        assert.match((await migrate('--dry-run')).stdout, /^No migration is pending\.$/m);
      });

      it('lets an old replica that was frozen and cut off write nothing when it wakes', async () => {
        process.kill(old.process.pid, 'SIGSTOP');
        await site.sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
          WHERE datname = current_database() AND pid <> pg_backend_pid()`);
        if (release.format >= 3) await site.sql("UPDATE replica SET seen_at = now() - interval '1 minute'");
        const done = await migrate();
        assert.equal(done.code, 0, done.stderr);

        process.kill(old.process.pid, 'SIGCONT');
        // The first requests may fail only because their connections are gone.
        for (let attempt = 0; attempt < 12; attempt++) {
          const answer = await old.post('/channels/orders', ORDER).catch(() => null);
          assert.ok(answer === null || answer.status === 503, JSON.stringify(answer));
        }
        assert.equal(await count('instance'), 1);
        if (release.format >= 3) await eventually(() => old.process.log.includes('lifecycle.stopped'));
        await old.process.kill();
        assert.equal(await finishOrder(await site.startNew()), instanceId);
      });

      if (release === built[0])
        it('loses nothing if it is killed at any point, and can be repeated', async () => {
          await old.process.kill('SIGTERM');
          const pendingCount = migrations.length - release.schema;
          const points = [
            ['migration.started', 1],
            ['migration.started', Math.ceil(pendingCount / 2)],
            ['migration.started', pendingCount],
            ['migration.index-started', 1],
            ['migration.index-done', 1],
          ];
          const ledgers = [];
          for (const [event, times] of points) {
            await killAt(site.store.env, event, times);
            ledgers.push(await count('schema_migration'));
          }
          assert.deepEqual(
            ledgers.filter((each) => each !== release.schema && each !== migrations.length),
            [],
          );
          assert.deepEqual([ledgers[0], ledgers.at(-1)], [release.schema, migrations.length]);

          const done = await migrate();
          assert.equal(done.code, 0, done.stderr);
          assert.equal(await count('pg_index WHERE NOT indisvalid'), 0);
          assert.equal(await count("backfill WHERE name ~ '^[0-9]'"), 0);
          assert.equal(await finishOrder(await site.startNew()), instanceId);
        });
    });

/** Runs `sutra db migrate`, and kills it when it has logged the event so many times. */
async function killAt(env, event, times) {
  const child = spawn(process.execPath, [...sutraCommand, 'db', 'migrate'], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let seenCount = 0;
  createInterface(child.stderr).on('line', (line) => {
    if (line.includes(event) && ++seenCount === times) child.kill('SIGKILL');
  });
  await once(child, 'close');
}

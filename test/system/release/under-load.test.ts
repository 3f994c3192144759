/** The whole way from each release, with orders under way at every step: a rolling upgrade, a dump, a restore and a drain. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { packageVersion } from '../../../base/package-version.ts';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { allEnded, audit } from '../../support/fault-audit.ts';
import { FaultLoad, faultPackage } from '../../support/fault-load.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../support/own-servers.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasReleases, triedReleases } from './release-build.ts';

if (hasReleases && hasServerPrograms && postgresqlOnly().length > 0)
  for (const release of triedReleases)
    it(`an upgrade from ${release.version} loses and doubles nothing`, { timeout: 300_000 }, (t) =>
      upgrade(t, release),
    );

async function db(env, ...words) {
  const options = { env: { ...process.env, ...env } };
  return (await promisify(execFile)(process.execPath, [...sutraCommand, 'db', ...words], options)).stdout;
}

async function upgrade(t, release) {
  const replicas = new MixedReplicas(release);
  t.after(() => replicas.stop());
  const server = await OwnPostgres.start();
  replicas.atEnd(() => server.stop());
  await sql(server.url(), 'CREATE DATABASE live', 'CREATE DATABASE restored');
  const env = { SUTRA_DATASOURCE_URL: server.url('live') };
  const old = [await replicas.startOld(env), await replicas.startOld(env)];
  for (const replica of old) await replica.deploy(faultPackage);
  const serving = old.map(({ url }) => url);
  const load = new FaultLoad(serving, 20);
  replicas.atEnd(async () => load.abandon());
  const goOn = () => {
    const wanted = load.accepted.length + 60;
    return eventually(() => load.accepted.length >= wanted);
  };
  load.begin(3, 6);
  await goOn();

  const upgraded = await replicas.startProcess(env);
  serving.push(upgraded.url);
  const status = await db(env, 'status');
  assert.match(status, new RegExp(`^format +${release.format}$`, 'm'));
  const listed = [...status.matchAll(/^replica +(\S+) on .*, reads formats up to (\d)$/gm)].map((row) =>
    row.slice(1),
  );
  const oldRow = [release.version, String(release.format)];
  assert.deepEqual(listed, [oldRow, oldRow, [packageVersion(), String(NEWEST_FORMAT)]]);
  assert.ok(status.includes(`(pid ${upgraded.process.pid})`), status);
  await assert.rejects(db(env, 'migrate', '--raise-format'), /OLD_REPLICA_RUNNING/);
  for (const replica of old) {
    await goOn();
    serving.shift();
    assert.equal(await replica.process.kill('SIGTERM'), 0, replica.process.errors);
    assert.doesNotMatch(replica.process.errors, /"level":"error"/);
  }
  await goOn();
  // way-back.test.ts starts a later release again.
  if (release.format < 5) await assert.rejects(old[0].process.start(), /MIGRATION_UNKNOWN/);
  assert.match(await db(env, 'migrate', '--raise-format'), new RegExp(`^format +${NEWEST_FORMAT}$`, 'm'));
  await goOn();

  await upgraded.process.kill();
  const [{ count }] = await sql(server.url('live'), 'SELECT count(*) FROM instance WHERE ended_at IS NULL');
  assert.ok(Number(count) > 0, 'the dump has orders that are under way');
  await server.run('pg_dump', '--format=custom', '--file=sutra.dump', server.url('live'));
  await server.run(
    'pg_restore',
    '--no-owner',
    '--single-transaction',
    `--dbname=${server.url('restored')}`,
    'sutra.dump',
  );
  serving[0] = (await replicas.startProcess({ SUTRA_DATASOURCE_URL: server.url('restored') })).url;
  await goOn();
  load.stopSending();
  const database = await openPgDatabase({ url: server.url('restored'), poolMax: 1 });
  replicas.atEnd(() => database.close());
  await allEnded(database, 60_000);
  await load.stopWorking();

  await audit(database, load);
  assert.equal(load.refusals.get(500), undefined, 'no request met an internal error');
}

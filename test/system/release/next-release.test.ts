/** A later release can run beside this one. It is played by a copy of this build with one more migration and format. */
import assert from 'node:assert/strict';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { migrations } from '../../../engine/store/migration-list.ts';
import { beginOrder, finishOrder, ORDER } from '../../engine/store/on-url.ts';
import { projectDir } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { simpleOrder } from '../../support/packages.ts';
import { MixedReplicas } from './mixed-replicas.ts';

const NEXT_FORMAT = NEWEST_FORMAT + 1;
const NEXT_MIGRATION = {
  version: migrations.length + 1,
  name: 'next',
  sql: 'ALTER TABLE instance ADD COLUMN later text; CREATE TABLE later (id integer)',
  guards: { format: NEXT_FORMAT, tables: migrations.findLast(({ guards }) => guards).guards.tables },
};
const EDITS = [
  [/^(var NEWEST_FORMAT = )\d+/m, `$1${NEXT_FORMAT}`],
  [/^(var migrations = \[[^]*?)\n\];/m, `$1, ${JSON.stringify(NEXT_MIGRATION)}];`],
];

/** Returns the path of the next release's command. */
function buildNextRelease(folder) {
  const bin = join(folder, 'dist/bin');
  mkdirSync(bin, { recursive: true });
  cpSync(join(projectDir, 'dist/bin'), bin, { recursive: true });
  for (const path of ['node_modules', 'package.json', 'dist/worker', 'dist/console'])
    symlinkSync(join(projectDir, path), join(folder, path));
  const chunks = readdirSync(bin).filter((name) => name.endsWith('.js'));
  for (const [pattern, replacement] of EDITS) {
    const path = chunks
      .map((name) => join(bin, name))
      .find((each) => pattern.test(readFileSync(each, 'utf8')));
    writeFileSync(path, readFileSync(path, 'utf8').replace(pattern, replacement));
  }
  return join(bin, 'sutra.js');
}

for (const target of postgresqlOnly())
  it('the next release shares the work with this one, until its first new package shuts this one out', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sutra-next-'));
    const site = await new MixedReplicas().create(target);
    site.atEnd(() => rmSync(folder, { recursive: true }));
    t.after(() => site.stop());
    const deploy = (engine, version) => {
      const files = Object.entries(simpleOrder(version)).map(([path, text]) => ({ path, text }));
      return engine.post('/admin/deployments', { files });
    };

    const today = await site.startProcess();
    const first = await beginOrder(today);
    const next = await site.startProcess({}, [buildNextRelease(folder)]);
    assert.equal((await site.sql('SELECT FROM schema_migration')).length, NEXT_MIGRATION.version);
    assert.equal(await finishOrder(next), first);

    // The way back is open, and each release finishes what the other has begun.
    await today.process.kill('SIGTERM');
    await today.process.start();
    const second = await next.post('/channels/orders', ORDER);
    assert.equal(await finishOrder(today), second.body.instanceId);

    const unchanged = await deploy(next, '1.0.0');
    const refused = await deploy(next, '2.0.0');
    assert.deepEqual(
      [unchanged.status, refused.status, refused.body.code, await site.format()],
      [200, 409, 'SUTRA.STORE.OLD_REPLICA_RUNNING', NEWEST_FORMAT],
    );
    assert.match(refused.body.detail, new RegExp(`Stop them first: .* \\(pid ${today.process.pid}\\)$`));

    // A frozen replica misses its heartbeats, so only the guards stand between it and the new package.
    process.kill(today.process.pid, 'SIGSTOP');
    const session = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE datname = current_database() AND state = 'idle in transaction'`;
    await site.sql(`${session}; DELETE FROM replica WHERE format = ${NEWEST_FORMAT}`);
    const deployed = await deploy(next, '2.0.0');
    assert.deepEqual([deployed.status, await site.format()], [201, NEXT_FORMAT]);
    process.kill(today.process.pid, 'SIGCONT');
    const late = await today.post('/channels/orders', ORDER).catch(() => null);
    assert.ok(late === null || late.status === 503, JSON.stringify(late));
    assert.equal((await site.sql('SELECT FROM instance')).length, 2);
    await eventually(() => /database\.format-unknown[^]*lifecycle\.stopped/.test(today.process.log));
    await today.process.kill();
    await assert.rejects(today.process.start(), /SUTRA\.STORE\.FORMAT_UNKNOWN/);
  });

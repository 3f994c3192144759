import assert from 'node:assert/strict';
import { appendFileSync, renameSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { CONFLICT_CODES } from '../../../base/operate/acceptable.ts';
import { MAX_TRIES } from '../../../engine/deployments/folder-watch.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { testDatabases, type InProcessDatabase } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { becomes, fastPolling, orderPackage, sendOrder, statesByVersion } from './states.ts';

async function writePackage(folder: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }
}

const moduleOf = (module: string, version = '1.0.0'): Record<string, string> =>
  orderPackage({ module, path: module, version });

for (const target of testDatabases()) {
  describe(`the watched folder on ${target.name}`, () => {
    let dir = '';
    let store: InProcessDatabase;
    let database: Database;
    let engine: TestEngine;
    let log = collectingLog();
    const boot = async (env = {}): Promise<void> => {
      log = collectingLog();
      database = await store.open();
      engine = await TestEngine.start({
        database,
        env: { ...fastPolling, SUTRA_DEPLOYMENTS_DIR: dir, ...env },
        log,
      });
    };
    before(async () => {
      dir = await mkdtemp(join(tmpdir(), 'sutra-packages-'));
      store = await target.createInProcess();
      await writePackage(join(dir, 'test--main--1.9.0'), orderPackage({ version: '1.9.0' }));
      for (const version of ['v1', 'v2'])
        await writePackage(
          join(dir, `new-${version}`),
          orderPackage({ module: 'new', path: version, version }),
        );
      await writePackage(join(dir, 'test--main--1.10.0'), orderPackage({ version: '1.10.0' }));
      await writeFile(join(dir, 'notes.txt'), 'no package');
      await boot();
    });
    after(async () => {
      await engine.stop();
      await store.drop();
      await rm(dir, { recursive: true, force: true });
    });

    /** The deployment is stored a moment before its paths are bound. */
    const orderOnceServed = (path: string): Promise<void> =>
      becomes(async () => (await engine.post(`/channels/${path}`, { orderId: 'keeps it' })).status, 202);
    const refusals = (name: string): number =>
      log.lines.filter((line) => line.includes('deployment-refused') && line.includes(name)).length;
    /** The watch has looked at everything since: a package that came later is deployed. */
    let canaries = 0;
    const looked = async (): Promise<void> => {
      canaries += 1;
      const module = `canary-${String(canaries)}`;
      await writePackage(join(dir, module), moduleOf(module));
      await becomes(() => statesByVersion(engine, module), { '1.0.0': 'active' });
    };

    it('is deployed before the engine serves, the newest version last', async () => {
      assert.deepEqual(await statesByVersion(engine), { '1.9.0': 'draining', '1.10.0': 'active' });
      await sendOrder(engine, 'at boot');
    });

    it('may have versions that conflict with each other, if the installation is new', async () => {
      assert.equal((await statesByVersion(engine, 'new')).v2, 'active');
    });

    it('takes a refused version with its code at a restart, unless another has overtaken it', async () => {
      for (const module of ['waited', 'overtaken']) {
        await engine.deploy(moduleOf(module, 'v1'));
        const moved = orderPackage({ module, path: `${module}-moved`, version: 'v2' });
        await writePackage(join(dir, module), moved);
        await becomes(async () => refusals(module), 1);
      }
      await engine.deploy(moduleOf('overtaken', 'v3'));
      await engine.stop();
      await boot({ SUTRA_DEPLOYMENTS_ACCEPT: CONFLICT_CODES.join(',') });
      const [waited, overtaken] = await Promise.all(
        ['waited', 'overtaken'].map((module) => statesByVersion(engine, module)),
      );
      assert.deepEqual([waited.v2, overtaken.v2, overtaken.v3], ['active', undefined, 'active']);
      assert.ok(log.lines.some((line) => /deployment-skipped.*"overtaken"/.test(line)));
      await engine.stop();
      for (const module of ['waited', 'overtaken']) await rm(join(dir, module), { recursive: true });
      await boot();
    });

    it('refuses a harmful change until it is deployed with its code, and a restart keeps that', async () => {
      const moved = orderPackage({ module: 'moved', path: 'elsewhere', version: '2.0.0' });
      await writePackage(join(dir, 'moved'), moduleOf('moved'));
      await becomes(() => statesByVersion(engine, 'moved'), { '1.0.0': 'active' });
      await writePackage(join(dir, 'moved'), moved);
      await becomes(
        async () => log.lines.some((line) => /deployment-refused.*NOT_ACCEPTED/.test(line)),
        true,
      );
      assert.deepEqual(await statesByVersion(engine, 'moved'), { '1.0.0': 'active' });
      await engine.deploy(moved);
      await engine.stop();
      await boot();
      assert.deepEqual([refusals('moved'), (await statesByVersion(engine, 'moved'))['2.0.0']], [0, 'active']);
      await rm(join(dir, 'moved'), { recursive: true });
    });

    it('brings a package that appears in it, and then each change of it', async () => {
      const folder = join(dir, 'appears');
      await writePackage(folder, moduleOf('appears'));
      await becomes(() => statesByVersion(engine, 'appears'), { '1.0.0': 'active' });
      await orderOnceServed('appears');
      await writePackage(folder, moduleOf('appears', '1.1.0'));
      await becomes(() => statesByVersion(engine, 'appears'), { '1.0.0': 'draining', '1.1.0': 'active' });
      await writePackage(folder, moduleOf('appears', '1.0.0'));
      await becomes(async () => (await statesByVersion(engine, 'appears'))['1.0.0'], 'active');
    });

    it('says once that its package is not the active one, as after the rollback of an image', async () => {
      const warnings = () => log.lines.filter((line) => line.startsWith('warn deployment-not-active'));
      const folder = join(dir, 'rolled');
      await writePackage(folder, moduleOf('rolled'));
      await becomes(() => statesByVersion(engine, 'rolled'), { '1.0.0': 'active' });
      await orderOnceServed('rolled');
      assert.deepEqual(warnings(), []);
      await engine.deploy(moduleOf('rolled', '2.0.0'));
      await engine.stop();
      await boot();
      await looked();
      assert.equal(warnings().length, 1);
      assert.match(warnings()[0], /"package":"rolled".*"activeVersion":"2\.0\.0".*sutra deploy/);
      await rm(folder, { recursive: true });
    });

    it('reports a package with faults once for each state of its files, and goes on with the others', async () => {
      const folder = join(dir, 'faulty');
      const good = moduleOf('faulty');
      await writePackage(folder, { ...good, 'channels.yaml': 'channels: 1\n' });
      await becomes(() => Promise.resolve(refusals('faulty')), 1);
      await looked();
      assert.equal(refusals('faulty'), 1);
      const [line = ''] = log.lines.filter((text) => text.includes('deployment-refused'));
      assert.match(line, /"code":"SUTRA\.DEPLOYMENT\.INVALID"/);
      assert.match(line, /"file":"channels\.yaml","line":1,"column":11/);
      await writePackage(folder, { ...good, 'channels.yaml': 'channels: 22\n' });
      await becomes(() => Promise.resolve(refusals('faulty')), 2);
      await writePackage(folder, good);
      await becomes(() => statesByVersion(engine, 'faulty'), { '1.0.0': 'active' });
    });

    it('goes on past a package that cannot be read', async () => {
      await mkdir(join(dir, 'dangling'));
      await symlink(join(dir, 'nowhere'), join(dir, 'dangling', 'channels.yaml'));
      await becomes(() => Promise.resolve(refusals('dangling')), 1);
      await looked();
      assert.equal(refusals('dangling'), 1);
    });

    /** The first `count` tries to store a deployment of `module` fail. @returns how many tries there have been */
    const failToStore = async (module: string, count: number): Promise<() => Promise<number>> => {
      const tries = `tries_${module}`;
      await database.knex.raw(`CREATE SEQUENCE ${tries}`);
      await database.knex.raw(`CREATE FUNCTION fail_${module}() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN IF nextval('${tries}') <= ${count} THEN RAISE 'unforeseen'; END IF; RETURN NEW; END $$`);
      await database.knex.raw(`CREATE TRIGGER fail_${module} BEFORE INSERT ON deployment FOR EACH ROW
        WHEN (NEW.module = '${module}') EXECUTE FUNCTION fail_${module}()`);
      return async () => Number(await database.knex(tries).pluck('last_value'));
    };

    it('tries a package again that failed through no fault of its own', async () => {
      await failToStore('unlucky', MAX_TRIES - 1);
      await writePackage(join(dir, '.unlucky'), moduleOf('unlucky'));
      await rename(join(dir, '.unlucky'), join(dir, 'unlucky'));
      await becomes(() => statesByVersion(engine, 'unlucky'), { '1.0.0': 'active' });
      assert.equal(refusals('unlucky'), 0);
    });

    it('gives such a package up at last, and goes on with those behind it', async () => {
      const tries = await failToStore('blocked', 1_000_000);
      await writePackage(join(dir, '.blocked'), moduleOf('blocked'));
      await rename(join(dir, '.blocked'), join(dir, 'blocked'));
      await looked();
      assert.equal(refusals('blocked'), 1);
      await looked();
      assert.equal(await tries(), MAX_TRIES);
      await rm(join(dir, 'blocked'), { recursive: true });
    });

    it('leaves a package alone that is still being copied', async () => {
      const folder = join(dir, 'copied');
      const files = moduleOf('copied');
      const channels = join(folder, 'channels.yaml');
      await writePackage(join(dir, '.copied'), { ...files, 'channels.yaml': 'channels: [' });
      renameSync(join(dir, '.copied'), folder);
      // Each look sees another file than the one before, and none of them is a whole package. It grows in every round of the
      // event loop, which the watch shares: a write that a slow disk holds up then holds the looks up too.
      for (const until = performance.now() + 400; performance.now() < until; await setImmediate()) {
        appendFileSync(channels, ' ');
      }
      writeFileSync(channels, files['channels.yaml'] ?? '');
      await becomes(() => statesByVersion(engine, 'copied'), { '1.0.0': 'active' });
      assert.equal(refusals('copied'), 0);
    });

    it('follows links, as mounted volumes have them', async () => {
      const volume = join(dir, '..volume');
      await writePackage(join(volume, 'first'), moduleOf('mounted'));
      await writePackage(join(volume, 'second'), moduleOf('mounted', '2.0.0'));
      await symlink(join(volume, 'first'), join(dir, 'mounted'));
      await becomes(() => statesByVersion(engine, 'mounted'), { '1.0.0': 'active' });
      await orderOnceServed('mounted');
      await symlink(join(volume, 'second'), join(dir, '.next'));
      await rename(join(dir, '.next'), join(dir, 'mounted'));
      await becomes(() => statesByVersion(engine, 'mounted'), { '1.0.0': 'draining', '2.0.0': 'active' });
    });

    it('makes no older version active: not when its files are touched, and not at a restart', async () => {
      await sendOrder(engine, 'keeps 1.10.0');
      const old = orderPackage({ version: '1.9.0' });
      await engine.deploy(old);
      const wanted = { '1.9.0': 'active', '1.10.0': 'draining' };
      assert.deepEqual(await statesByVersion(engine), wanted);

      const touched = join(dir, 'test--main--1.10.0', 'channels.yaml');
      await writeFile(touched, await readFile(touched));
      await utimes(touched, new Date(), new Date());
      await writeFile(join(dir, 'test--main--1.10.0', '.channels.yaml.swp'), 'an editor is open');
      await looked();
      assert.deepEqual(await statesByVersion(engine), wanted);

      await engine.stop();
      await boot();
      assert.deepEqual(await statesByVersion(engine), wanted);
      await looked();
      assert.deepEqual(await statesByVersion(engine), wanted);
    });

    it('makes no older version active that could not be read at a restart', async () => {
      const dangling = join(dir, 'test--main--1.10.0', 'not-mounted-yet');
      await engine.stop();
      await symlink(join(dir, 'nowhere'), dangling);
      await boot();
      assert.equal(refusals('test--main--1.10.0'), 1);
      await rm(dangling);
      await looked();
      await looked();
      assert.deepEqual(await statesByVersion(engine), { '1.9.0': 'active', '1.10.0': 'draining' });
    });

    it('keeps what was deployed from a folder that goes away', async () => {
      await rm(join(dir, 'appears'), { recursive: true });
      await looked();
      assert.equal((await statesByVersion(engine, 'appears'))['1.0.0'], 'active');
    });

    it('must be there at boot', async () => {
      const missing = join(dir, 'missing');
      const other = await target.open();
      await assert.rejects(TestEngine.start({ database: other, env: { SUTRA_DEPLOYMENTS_DIR: missing } }), {
        code: 'SUTRA.DEPLOYMENT.DIR_UNREADABLE',
        message: /missing.*ENOENT/,
      });
    });
  });
}

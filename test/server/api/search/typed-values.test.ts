import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fastPolling } from '../../../engine/deployments/states.ts';
import { accept } from '../../../support/accept.ts';
import { postgresqlOnly, testDatabases } from '../../../support/database.ts';
import { keysEnv, rekey } from '../../../support/encryption.ts';
import { TestEngine } from '../../../support/engine.ts';
import { backfilled, change, find, orders, pagesOf, start, storedValues } from './orders.ts';

const sql = (engine, text) => engine.engine.database.run({ name: '', text }, []);
const WAIT = '{ id: approve, user-task: Approve }';

async function repair(engine, deploymentId, texts) {
  const files = Object.entries(texts).map(([path, text]) => ({ path, text }));
  await change(engine, `/admin/deployments/${deploymentId}/repair`, { files });
  await backfilled(engine);
}

for (const target of testDatabases()) {
  const engineOf = async (test) => {
    const engine = await TestEngine.start({ database: await target.open(), env: fastPolling });
    test.after(() => engine.stop());
    return engine;
  };

  describe(`the typed values of searchable paths on ${target.name}`, () => {
    it('has a row for each item of a list, with its type', async (test) => {
      const engine = await engineOf(test);
      await engine.deploy(orders({ searchable: ['v'] }));
      const cases = [
        ['5', 'number:5'],
        ['5', 'number:5'],
        ['"5"', 'text:5'],
        ['1234567890123456789012345678901.234', 'number:1234567890123456789012345678901.234'],
        ['9e6144', `number:9${'0'.repeat(6_144)}`],
        ['-1e-6176', `number:-0.${'0'.repeat(6_175)}1`],
        ['false', 'boolean:false'],
        ['""', 'text:'],
        [`"${'x'.repeat(300_000)}"`, `text:${'x'.repeat(300_000)}`],
        ['"2026-03-01"', 'text:2026-03-01 time:2026-03-01 00:00:00'],
        ['"2026-03-01T00:30+01:00"', 'text:2026-03-01T00:30+01:00 time:2026-02-28 23:30:00'],
        [
          '"9999-12-31T23:59:59.999999999Z"',
          'text:9999-12-31T23:59:59.999999999Z time:9999-12-31 23:59:59.999999',
        ],
        ...['2026-02-30', '2026-03-01T10:00:00', '0000-01-01', '0001-01-01T00:00+01:00', ' 2026-03-01'].map(
          (text) => [`"${text}"`, `text:${text}`],
        ),
      ];
      const id = await start(engine, `{"v":[null,{"a":1},${cases.map(([json]) => json).join()}]}`);
      assert.deepEqual(
        await storedValues(engine, id),
        cases.map(([, row]) => `v ${row}`),
      );
      for (const query of [{ valueFrom: '9e6144' }, { valueTo: '-1e-6176' }, { valueFrom: '9999-12-31' }])
        assert.deepEqual(await find(engine, { variable: 'v', ...query }), { ids: [id], scanned: 0 });
    });

    it("gives FEEL's dates their instants", async (test) => {
      const engine = await engineOf(test);
      const values = [
        'date("1969-03-01")',
        'date and time("2026-07-01T10:00:00.05@Europe/Paris")',
        'date and time("2026-07-01T10:00:00")',
        'date("999999-01-01")',
        'duration("P1D")',
      ];
      await engine.deploy(orders({ searchable: ['v'], steps: `[{ set: { v: '=[${values.join()}]' } }]` }));
      const rows = await storedValues(engine, await start(engine, {}));
      assert.deepEqual(
        rows.map((row) => row.split(' time:')[1] ?? null),
        ['1969-03-01 00:00:00', '2026-07-01 08:00:00.05', '2026-07-01 10:00:00', null, null],
      );
    });

    it('replaces the characters that PostgreSQL cannot store', async (test) => {
      const engine = await engineOf(test);
      const steps = String.raw`[{ set: { v: '="a\u0000b"' } }]`;
      await engine.deploy(orders({ searchable: ['v'], steps }));
      assert.deepEqual(await storedValues(engine, await start(engine, {})), ['v text:a\uFFFDb']);
    });

    it("counts a called flow's copy once, and writes only when a value or its type changes", async (test) => {
      const engine = await engineOf(test);
      await engine.deploy({
        ...orders({ searchable: ['fees', 'v'], steps: '[{ flow: check, input: { fees: =fees } }]' }),
        'flows/check.yaml': `steps: [${WAIT}]`,
      });
      const id = await start(engine, { fees: [2, 2], v: '7' });
      const set = (variables) => change(engine, `/sutra/instances/${id}/variables`, { variables });
      const versions = () => sql(engine, 'SELECT xmin::text FROM searchable_value');
      const written = await versions();
      await set({ v: '7', other: 1 });
      assert.deepEqual(await versions(), written);
      await set({ v: 7 });
      assert.deepEqual(await storedValues(engine, id), ['fees number:2', 'fees number:2', 'v number:7']);
    });

    it('has no row for a value that a migration has brought as a secret, or makes one', async (test) => {
      const engine = await engineOf(test);
      const version = (number, variables, searchable) => ({
        ...orders({ version: number, searchable }),
        'flows/order.yaml': `variables: ${variables}\nsteps: [${WAIT}]`,
      });
      const open = await engine.deploy(version('1', '{}', ['fee', 'salary']));
      const id = await start(engine, { fee: 1, salary: 900 });
      assert.deepEqual(await storedValues(engine, id), ['fee number:1', 'salary number:900']);
      const closed = await engine.deploy(version('2', '{ salary: { sensitive: true } }', ['fee']));
      for (const deploymentId of [closed, open]) {
        await change(engine, `/admin/instances/${id}/migrate`, { deploymentId, accept });
        assert.deepEqual(await storedValues(engine, id), ['fee number:1']);
        const [right] = await pagesOf(engine, { variable: 'salary', valueFrom: '800' });
        const [wrong] = await pagesOf(engine, { variable: 'salary', valueFrom: '1000' });
        assert.deepEqual([right, right.instances], [wrong, []]);
      }
    });

    it('deletes a value once a called package declares its name sensitive', async (test) => {
      const engine = await engineOf(test);
      const steps = `[{ user-task: First }, { flow: check }]`;
      await engine.deploy({
        'package.yaml': orders({ module: 'checks' })['package.yaml'],
        'flows/check.yaml': `variables: { salary: { sensitive: true } }\nsteps: [${WAIT}]`,
      });
      await engine.deploy(orders({ searchable: ['fee', 'salary'], steps }));
      const id = await start(engine, { fee: 1, salary: 900 });
      assert.deepEqual(await storedValues(engine, id), ['fee number:1', 'salary number:900']);
      const [task] = (await engine.get('/sutra/user-tasks')).body.userTasks;
      await change(engine, `/sutra/user-tasks/${task.id}/complete`);
      assert.deepEqual(await storedValues(engine, id), ['fee number:1']);
    });

    it('follows the replaced files of a deployment, also for ended instances', async (test) => {
      const engine = await engineOf(test);
      const files = (variables, searchable) => ({
        ...orders({ searchable }),
        'flows/order.yaml': `variables: ${variables}\nsteps: [{ set: { done: true } }]`,
      });
      const deploymentId = await engine.deploy(files('{}', ['fee', 'tax', 'salary']));
      const id = await start(engine, { fee: 1, tax: 2, salary: 900 });
      await repair(engine, deploymentId, files('{}', ['fee', 'salary']));
      assert.deepEqual(await storedValues(engine, id), ['fee number:1', 'salary number:900']);
      await repair(engine, deploymentId, files('{ salary: { sensitive: true } }', []));
      assert.deepEqual(await storedValues(engine, id), []);
    });

    it('scans while the rows are being written, and misses nothing if that ends between two pages', async (test) => {
      const engine = await engineOf(test);
      await engine.deploy(orders({ searchable: ['fee'] }));
      const ids = [];
      for (const fee of [1, 2, 3]) ids.unshift(await start(engine, { fee }));
      await sql(
        engine,
        `INSERT INTO backfill (name, format, due_at) VALUES ('searchable-values', 1, now() + interval '1 day')`,
      );
      const first = (await engine.get('/sutra/instances?variable=fee&valueFrom=1&limit=1')).body;
      assert.deepEqual([first.instances[0].id, first.search.indexedPaths], [ids[0], []]);
      await sql(engine, 'DELETE FROM backfill');
      const rest = await find(engine, { variable: 'fee', valueFrom: '1', cursor: first.nextCursor });
      assert.deepEqual(rest.ids, ids.slice(1));
    });
  });
}

for (const target of postgresqlOnly()) {
  it('keeps only plain values under encryption, and finds all while it is turned on and off', async (test) => {
    const created = await target.create();
    let engine;
    test.after(() => engine.stop().then(() => created.drop()));
    const restart = async (...keys) => {
      await engine?.stop();
      engine = await TestEngine.start({ database: await created.open(), env: keysEnv(...keys) });
    };
    const ids = [];
    const add = async () =>
      ids.unshift(await start(engine, { fee: 1, tax: Array.from({ length: 1_200 }, () => 2) }));
    const paths = async () =>
      (await sql(engine, 'SELECT DISTINCT instance_id, path FROM searchable_value ORDER BY 1, 2')).map(
        ({ path }) => path,
      );
    const finds = async (scanned, scannedForPlain = 0) => {
      assert.deepEqual(await find(engine, { variable: 'fee', valueTo: '5' }), {
        ids,
        scanned: scannedForPlain,
      });
      assert.deepEqual(await find(engine, { variable: 'tax', valueTo: '5' }), { ids, scanned });
    };

    await restart();
    await engine.deploy(orders({ searchable: [{ path: 'fee', plain: true }, 'tax'] }));
    await add();
    await finds(0);
    await restart('k1');
    await add();
    assert.deepEqual(await paths(), ['fee', 'tax', 'fee']);
    await finds(2);
    await rekey(created.env, 'k1');
    assert.deepEqual(await paths(), ['fee', 'fee']);
    await finds(2);

    await restart('none', 'k1');
    await add();
    assert.deepEqual(await paths(), ['fee', 'fee', 'fee']);
    await rekey(created.env, 'none', 'k1');
    await finds(3, 3);
    await restart();
    await backfilled(engine);
    assert.deepEqual(await paths(), ['fee', 'tax', 'fee', 'tax', 'fee', 'tax']);
    await finds(0);
  });
}

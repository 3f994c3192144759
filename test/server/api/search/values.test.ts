import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runAtOnce } from '../../../../base/steps.ts';
import { newPackageSteps } from '../../../../definitions/package/report/proofs.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { OPEN_FORM } from '../../../support/packages.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { change, find, orders, pagesOf, start } from './orders.ts';

const ORDER_ID = 'order.orderId';
const byId = (value, more = {}) => ({ variable: ORDER_ID, value, ...more });

for (const target of testDatabases()) {
  const engineOf = async (test, env = {}) => {
    const engine = await startSecured({ database: await target.open(), env });
    test.after(() => engine.stop());
    return engine;
  };
  const sql = (engine, text) => engine.engine.database.run({ name: '', text }, []);

  for (const isIndexed of [false, true]) {
    const searchable = isIndexed ? [ORDER_ID, 'order.items.sku', 'copy', 'a.b.c'] : [];
    describe(`a search by value ${isIndexed ? 'with' : 'without'} an index on ${target.name}`, () => {
      it('finds running and ended instances by strings, numbers, lists and large values', async (test) => {
        const engine = await engineOf(test);
        await engine.deploy(orders({ searchable }));
        const number = await start(engine, {
          order: { orderId: 4711, items: [{ sku: 'a' }, { sku: 'b"\\ü' }] },
        });
        const large = await start(engine, { order: { orderId: '4711', note: 'x'.repeat(300_000) } });
        const medium = await start(engine, { order: { orderId: [7.5, true], note: 'x'.repeat(3_000) } });
        const long = await start(engine, '{"order":{"orderId":12345678901234567890123},"a.b":{"c":"dots"}}');
        const elsewhere = await start(engine, { order: { orderId: 47110, total: 4711 } });
        const keyed = await start(engine, { businessKey: 'K-1' });
        await change(engine, `/sutra/instances/${number}/cancel`);
        assert.deepEqual(await find(engine, byId('4711')), {
          ids: [large, number],
          scanned: isIndexed ? 0 : 6,
        });
        for (const [query, ids] of [
          [byId('4711', { limit: 1 }), [large, number]],
          [byId('4711', { status: 'running' }), [large]],
          [byId('4711.0'), [number]],
          [byId('04711'), []],
          [byId('471'), []],
          [byId('7.50'), [medium]],
          [byId('true'), [medium]],
          [byId('12345678901234567890123'), [long]],
          [byId('12345678901234567890124'), []],
          [{ variable: 'order.items.sku', value: 'b"\\ü' }, [number]],
          [{ variable: 'a.b.c', value: 'dots' }, [long]],
          [{ variable: 'order', value: '4711' }, []],
          [{ variable: 'constructor.name', value: 'Object' }, []],
          [{ value: 'K-1' }, [keyed]],
          [{ value: '4711', limit: 1 }, isIndexed ? [large, number, elsewhere] : [elsewhere, large, number]],
        ])
          assert.deepEqual((await find(engine, query)).ids, ids, JSON.stringify(query));
        for (const order of ['created', 'due', 'priority'])
          assert.deepEqual((await find(engine, { value: '4711', order, limit: 1 }, 'user-tasks')).ids, [
            large,
            elsewhere,
          ]);
        assert.deepEqual(await find(engine, byId('4711'), 'user-tasks'), {
          ids: [large],
          scanned: isIndexed ? 0 : 5,
        });
      });

      it('follows a value that changes, also in the turn that ends the instance', async (test) => {
        const engine = await engineOf(test);
        const steps = '[{ user-task: Approve, form: open }]';
        await engine.deploy({ ...orders({ searchable, steps }), ...OPEN_FORM });
        const id = await start(engine, { order: { orderId: 1 } });
        const found = () =>
          Promise.all(['1', '2', '3'].map(async (value) => (await find(engine, byId(value))).ids));
        await change(engine, `/sutra/instances/${id}/variables`, { variables: { order: { orderId: 2 } } });
        assert.deepEqual(await found(), [[], [id], []]);
        const written = await sql(engine, 'SELECT xmin::text, id FROM instance_term');
        await change(engine, `/sutra/instances/${id}/variables`, {
          variables: { order: { orderId: 2, more: 1 } },
        });
        assert.deepEqual(await sql(engine, 'SELECT xmin::text, id FROM instance_term'), written);
        assert.equal(written.length, isIndexed ? 1 : 0);
        const [task] = (await engine.get('/sutra/user-tasks')).body.userTasks;
        await change(engine, `/sutra/user-tasks/${task.id}/complete`, {
          variables: { order: { orderId: 3 } },
        });
        assert.deepEqual(await found(), [[], [], [id]]);
      });

      it('answers alike for a right and a wrong guess at a hidden value, or at what is computed from it', async (test) => {
        const engine = await engineOf(test);
        const steps = '[{ set: { kept: =card, businessKey: =card } }, { user-task: Approve }]';
        await engine.deploy(orders({ searchable, steps }));
        await start(engine, { card: 'secret-1', order: { card: 'secret-1' } });
        for (const list of ['instances', 'user-tasks']) {
          for (const [query, isHidden] of [
            [{ variable: 'card' }, true],
            [{ variable: 'order.card' }, true],
            [{ variable: 'kept' }, true],
            [{ variable: 'other' }, false],
            [{}, true],
          ]) {
            const [right] = await pagesOf(engine, { ...query, value: 'secret-1' }, list);
            const [wrong] = await pagesOf(engine, { ...query, value: 'secret-2' }, list);
            assert.deepEqual({ ...right, search: { ...right.search, value: 'secret-2' } }, wrong);
            assert.deepEqual([right.instances ?? right.userTasks, right.search.isHidden], [[], isHidden]);
          }
        }
      });

      it('keeps to the tenant of a viewer, and to what the tasks of a user show', async (test) => {
        const engine = await engineOf(test);
        const files = {
          ...orders({ searchable, steps: '[{ flow: check, input: { copy: =copy } }]' }),
          'flows/check.yaml': 'steps: [{ user-task: Look, candidate-groups: [clerks] }]',
        };
        await engine.deploy(files);
        await engine.deploy(orders({ searchable, tenant: 'other' }));
        const variables = { order: { orderId: 4711 }, copy: 'shown' };
        const own = await start(engine, variables, '?tenant=acme');
        const foreign = await start(engine, variables, '?tenant=other');
        const viewer = await principalWith(engine, [{ role: 'viewer', tenant: 'acme' }]);
        const clerk = await principalWith(engine, [{ role: 'user', tenant: 'acme' }], { groups: ['clerks'] });
        const stranger = await principalWith(engine, [{ role: 'user', tenant: 'acme' }]);
        assert.deepEqual((await find(engine, byId('4711'))).ids, [foreign, own]);
        assert.deepEqual(await find(viewer, byId('4711')), { ids: [own], scanned: isIndexed ? 0 : 1 });
        assert.deepEqual(await find(viewer, byId('4711', { tenant: 'other' })), { ids: [], scanned: 0 });
        assert.deepEqual((await find(viewer, byId('4711'), 'user-tasks')).ids, [own]);
        assert.deepEqual((await find(clerk, byId('4711'), 'user-tasks')).ids, []);
        assert.deepEqual((await find(clerk, { variable: 'copy', value: 'shown' }, 'user-tasks')).ids, [own]);
        assert.deepEqual(await find(stranger, { value: 'shown' }, 'user-tasks'), { ids: [], scanned: 0 });
      });
    });
  }

  describe(`the index of searchable paths on ${target.name}`, () => {
    it('scans the deployments that do not declare the path, and follows a migration both ways', async (test) => {
      const engine = await engineOf(test);
      const plain = await engine.deploy(orders());
      const old = await start(engine, { order: { orderId: 4711 } });
      const declared = await engine.deploy(orders({ version: '2', searchable: [ORDER_ID] }));
      const fresh = await start(engine, { order: { orderId: 4711 } });
      assert.deepEqual(await find(engine, byId('4711')), { ids: [fresh, old], scanned: 1 });
      assert.deepEqual(await find(engine, byId('4711', { deploymentId: declared })), {
        ids: [fresh],
        scanned: 0,
      });
      await change(engine, `/admin/instances/${fresh}/migrate`, { deploymentId: plain });
      assert.deepEqual(await sql(engine, 'SELECT id FROM instance_term'), []);
      await change(engine, `/admin/instances/${old}/migrate`, { deploymentId: declared });
      assert.deepEqual(await find(engine, byId('4711')), { ids: [old, fresh], scanned: 1 });
      await change(engine, `/sutra/instances/${fresh}/cancel`);
      await sql(engine, `UPDATE deployment SET state = 'retired', retired_at = now() WHERE id = '${plain}'`);
      assert.deepEqual(await find(engine, byId('4711')), { ids: [old, fresh], scanned: 1 });
    });

    it('needs no scan once a retired deployment can have no instance left', async (test) => {
      const engine = await engineOf(test);
      const plain = await engine.deploy(orders());
      const old = await start(engine, { order: { orderId: 4711 } });
      await engine.deploy(orders({ version: '2', searchable: [ORDER_ID] }));
      const fresh = await start(engine, { order: { orderId: 4711 } });
      const isScanned = async () => (await find(engine, byId('4711'), 'user-tasks')).scanned > 0;
      await change(engine, `/sutra/instances/${old}/cancel`);
      await sql(engine, `UPDATE instance SET ended_at = now() - interval '2 days' WHERE id = '${old}'`);
      await sql(
        engine,
        `UPDATE deployment SET state = 'retired', retired_at = now() - interval '1 day' WHERE id = '${plain}'`,
      );
      assert.deepEqual([(await find(engine, byId('4711'))).ids, await isScanned()], [[fresh, old], true]);
      await sql(engine, `DELETE FROM instance WHERE id = '${old}'`);
      assert.deepEqual([(await find(engine, byId('4711'))).ids, await isScanned()], [[fresh], false]);
    });

    it('selects the instances of an operation, indexed or not', async (test) => {
      const engine = await engineOf(test);
      const ids = [];
      for (const options of [{}, { version: '2', searchable: [ORDER_ID] }]) {
        await engine.deploy(orders(options));
        for (const orderId of [4711, 1]) ids.push(await start(engine, { order: { orderId } }));
      }
      const { id } = (await engine.post('/sutra/operations', { action: 'cancel', filter: byId(4711) })).body;
      await eventually(
        async () => (await engine.get(`/sutra/operations/${id}`)).body.state === 'done',
        () => 'it runs',
      );
      const statuses = await Promise.all(ids.map(async (each) => (await engine.instance(each)).status));
      assert.deepEqual(statuses, ['terminated', 'running', 'terminated', 'running']);
    });

    for (const retention of ['PT0S', 'PT0.1S']) {
      it(`goes with its instance after a retention of ${retention}`, async (test) => {
        const env = {
          SUTRA_INSTANCE_RETENTION: retention,
          SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT0.1S',
        };
        const engine = await engineOf(test, env);
        await engine.deploy(orders({ searchable: [ORDER_ID] }));
        const [gone, kept] = [
          await start(engine, { order: { orderId: 1 } }),
          await start(engine, { order: { orderId: 1 } }),
        ];
        await change(engine, `/sutra/instances/${gone}/cancel`);
        await eventually(
          async () => (await engine.get(`/sutra/instances/${gone}`)).status === 404,
          () => 'the instance is kept',
        );
        assert.deepEqual(await sql(engine, 'SELECT instance_id AS id FROM instance_term'), [{ id: kept }]);
        assert.deepEqual(await sql(engine, 'SELECT instance_id AS id FROM searchable_value'), [{ id: kept }]);
      });
    }

    it('pages through more instances than a batch or a window holds, and misses and repeats none', async (test) => {
      const engine = await engineOf(test);
      await engine.deploy(orders({ module: 'old' }));
      const first = await start(engine, { order: { orderId: 4711 } });
      const copies = (count, from, module) => `
        INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn)
        SELECT (lpad(to_hex(${from} + n), 12, '0') || repeat('7', 20))::uuid, deployment_id, tenant, '${module}', process_id,
          status, CASE WHEN n % 2 = 0 THEN snapshot ELSE replace(snapshot, ':4711', ':1') END, turn
        FROM instance, generate_series(1, ${count}) AS n WHERE id = '${first}'`;
      await sql(engine, copies(600, 0, 'old'));
      await sql(engine, copies(10_100, 1_000, 'filtered'));
      const pages = await pagesOf(engine, byId('4711', { module: 'old', limit: 130 }));
      const ids = pages.flatMap(({ instances }) => instances.map(({ id }) => id));
      assert.deepEqual([ids.length, ids], [301, [...new Set(ids)].toSorted().toReversed()]);
      assert.equal(
        pages.reduce((sum, { search }) => sum + search.scannedCount, 0),
        601,
      );
      assert.ok(pages.slice(0, -1).every(({ search }) => Date.parse(search.reachedAt) > 0));

      await engine.deploy(orders({ module: 'new', searchable: [ORDER_ID] }));
      const starts = Array.from({ length: 260 }, () =>
        start(engine, { order: { orderId: 9 } }, '?module=new'),
      );
      const started = (await Promise.all(starts)).toSorted().toReversed();
      assert.deepEqual(await find(engine, byId('9', { module: 'new', limit: 200 })), {
        ids: started,
        scanned: 0,
      });
    });

    it('refuses a path, a value or a cursor that is none', async (test) => {
      const engine = await engineOf(test);
      const forged = Buffer.from('["search","scanned","abc"]').toString('base64url');
      for (const list of ['instances', 'user-tasks']) {
        for (const [query, code, detail] of [
          ['variable=order', 'SUTRA.HTTP.QUERY_INVALID', /needs a value/],
          ['variable=order..id&value=1', 'SUTRA.HTTP.QUERY_INVALID', /order\.orderId/],
          ['variable=items[0].sku&value=1', 'SUTRA.HTTP.QUERY_INVALID', /needs no index/],
          ['value=', 'SUTRA.HTTP.QUERY_INVALID', /empty/],
          ['value=1&cursor=abc', 'SUTRA.OPERATE.CURSOR_INVALID', /cursor/],
          [`value=1&cursor=${forged}`, 'SUTRA.OPERATE.CURSOR_INVALID', /cursor/],
        ]) {
          const { status, body } = await engine.get(`/sutra/${list}?${query}`);
          assert.deepEqual([status, body.code], [400, code], query);
          assert.match(body.detail, detail);
        }
      }
    });
  });
}

describe('searchable in package.yaml', () => {
  const codesOf = (line) => {
    const texts = { ...orders(), 'package.yaml': `${orders()['package.yaml']}${line}\n` };
    const files = Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
    return runAtOnce(newPackageSteps(files, {})).findings.map(
      ({ code, place }) => `${code} ${place.file}:${place.line}`,
    );
  };

  it('is refused where it is no list of paths or is sensitive', () => {
    assert.deepEqual(
      codesOf('searchable: [order.orderId, order.orderId, cards, { path: fee, plain: true }]'),
      [],
    );
    const many = JSON.stringify(Array.from({ length: 21 }, (_, index) => `v${index}`));
    for (const value of [
      'order.orderId',
      '',
      '[7]',
      '[""]',
      '[a..b]',
      '["a[0]"]',
      '[{ path: 7 }]',
      '[{ path: a, plain: 1 }]',
      '[a, { path: a, plain: true }]',
      many,
    ])
      assert.deepEqual(
        codesOf(`searchable: ${value}`),
        ['SUTRA.PACKAGE.VALUE_INVALID package.yaml:2'],
        value,
      );
    assert.ok(codesOf('searchable: [{ a: b }]').length > 0);
    for (const entry of ['order.card.number', '{ path: order.card.number, plain: true }'])
      assert.deepEqual(codesOf(`searchable: [${entry}]`), [
        'SUTRA.PACKAGE.SEARCHABLE_SENSITIVE package.yaml:2',
      ]);
  });
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LAST_ID } from '../../../../engine/store/queries/list.ts';
import { listIdsInRange } from '../../../../engine/store/searchable/value-ranges.ts';
import { Meter } from '../../../engine/store/aged/meter.ts';
import { postgresqlOnly, testDatabases } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { Random } from '../../../system/fuzz/random.ts';
import { change, find, orders, start } from './orders.ts';

const HOUR_MS = 3_600_000;
const FIRST_DAY_MS = Date.UTC(2026, 2, 1);

/** A value is made from its place on an axis, so that the oracle compares places and parses nothing. */
function randomNumber(random) {
  const place = random.between(-6, 6);
  // A double cannot tell the outer ones apart.
  const text =
    Math.abs(place) > 3
      ? `${place < 0 ? '-' : ''}90071992547409920000.${Math.abs(place)}`
      : String(place / 2);
  return { kind: 'number', place, last: place, text, json: text };
}

function randomTime(random) {
  const isDate = random.chance(0.3);
  const place = isDate ? random.below(4) * 24 : random.below(16) * 6;
  const [offset, hours] = isDate
    ? ['', 0]
    : random.pick([
        ['Z', 0],
        ['+09:00', 9],
        ['-05:00', -5],
      ]);
  const text =
    new Date(FIRST_DAY_MS + (place + hours) * HOUR_MS).toISOString().slice(0, isDate ? 10 : 19) + offset;
  return { kind: 'time', place, last: isDate ? place + 23 : place, text, json: `"${text}"` };
}

const randomOther = (random) => ({
  kind: 'other',
  json: random.pick(['null', 'true', '"1"', '{}', '"2026-03-02T00:00:00"']),
});

function randomVariables(random) {
  const valuesOf = () =>
    Array.from({ length: random.below(3) }, () =>
      random.pick([randomNumber, randomTime, randomOther])(random),
    );
  const values = { plain: valuesOf(), indexed: valuesOf(), other: valuesOf() };
  const fields = Object.entries(values).map(([name, list]) => {
    const items = list.map(({ json }) => json).join();
    return `"${name}":${list.length === 1 ? items : `[${items}]`}`;
  });
  return { values, json: `{"order":{${fields.join()}}}` };
}

function randomRange(random) {
  const boundOf = random.pick([randomNumber, randomTime]);
  const [from, to] = [boundOf(random), boundOf(random)].toSorted((a, b) => a.place - b.place);
  const { kind } = from;
  return random.pick([
    { kind, from, to },
    { kind, from },
    { kind, to },
  ]);
}

for (const target of testDatabases()) {
  const engineOf = async (test, env = {}) => {
    const engine = await startSecured({ database: await target.open(), env });
    test.after(() => engine.stop());
    return engine;
  };

  describe(`a search by range on ${target.name}`, () => {
    for (const keys of [[], ['k1']]) {
      it(`equals filtering all instances by hand, ${keys.length > 0 ? 'with' : 'without'} encryption`, async (test) => {
        const engine = await engineOf(test, keysEnv(...keys));
        const random = new Random('ranges', keys.length);
        const searchable = [{ path: 'order.plain', plain: true }, 'order.indexed'];
        const deploymentIds = [await engine.deploy(orders())];
        const instances = new Map();
        for (let index = 0; index < 50; index += 1) {
          if (index === 10) deploymentIds.push(await engine.deploy(orders({ version: '2', searchable })));
          let variables = randomVariables(random);
          const id = await start(engine, variables.json);
          if (random.chance(0.3)) {
            variables = randomVariables(random);
            await change(engine, `/sutra/instances/${id}/variables`, `{"variables":${variables.json}}`);
          }
          if (index >= 10 && random.chance(0.1))
            await change(engine, `/admin/instances/${id}/migrate`, { deploymentId: deploymentIds[0] });
          const isOpen = index === 0 || random.chance(0.6);
          if (!isOpen) await change(engine, `/sutra/instances/${id}/cancel`);
          instances.set(id, { ...variables, isOpen });
        }
        let foundCount = 0;
        for (let index = 0; index < 60; index += 1) {
          const [name, list] = [
            random.pick(['plain', 'indexed', 'other']),
            random.pick(['instances', 'user-tasks']),
          ];
          const { kind, from, to } = randomRange(random);
          const isInRange = (value) =>
            value.kind === kind &&
            value.place >= (from?.place ?? -Infinity) &&
            value.place <= (to?.last ?? Infinity);
          const expected = [...instances].filter(
            ([, { values, isOpen }]) => (isOpen || list === 'instances') && values[name].some(isInRange),
          );
          const bounds = { ...(from && { valueFrom: from.text }), ...(to && { valueTo: to.text }) };
          const query = { variable: `order.${name}`, limit: random.pick([2, 50]), ...bounds };
          const { ids } = await find(engine, query, list);
          assert.deepEqual(
            ids.toSorted(),
            expected.map(([id]) => id).toSorted(),
            `${list} ${JSON.stringify(query)}`,
          );
          foundCount += ids.length;
        }
        assert.ok(foundCount > 150, `only ${foundCount} were found`);
      });
    }

    it("pages through a wide range, newest first, and keeps to the viewer's tenant", async (test) => {
      const engine = await engineOf(test);
      for (const tenant of ['acme', 'other']) await engine.deploy(orders({ searchable: ['fee'], tenant }));
      const foreign = await start(engine, { fee: 1 }, '?tenant=other');
      const ids = await Promise.all(
        Array.from({ length: 300 }, (_, index) => start(engine, { fee: [index, 1] }, '?tenant=acme')),
      );
      const query = { variable: 'fee', valueFrom: '1', limit: 200 };
      const newestFirst = ids.toSorted().toReversed();
      const viewer = await principalWith(engine, [{ role: 'viewer', tenant: 'acme' }]);
      assert.deepEqual(await find(viewer, query), { ids: newestFirst, scanned: 0 });
      assert.deepEqual((await find(engine, query)).ids, [...newestFirst, foreign]);
    });

    it('selects the instances of an operation, and keeps its bounds out of the audit log', async (test) => {
      const engine = await engineOf(test);
      await engine.deploy(orders({ searchable: ['fee'] }));
      const ids = [await start(engine, { fee: 4711.25 }), await start(engine, { fee: 4712 })];
      const filter = { variable: 'fee', valueFrom: 4711.125, valueTo: 4711.5 };
      const { id } = (await engine.post('/sutra/operations', { action: 'cancel', filter })).body;
      await eventually(async () => (await engine.get(`/sutra/operations/${id}`)).body.state === 'done');
      const statuses = await Promise.all(ids.map(async (each) => (await engine.instance(each)).status));
      assert.deepEqual(statuses, ['terminated', 'running']);
      assert.doesNotMatch(JSON.stringify((await engine.get('/admin/audit')).body), /4711\./);
    });

    it('refuses bounds that make no range', async (test) => {
      const engine = await engineOf(test);
      for (const list of ['instances', 'user-tasks']) {
        for (const [query, detail] of [
          ['valueFrom=1', /needs the variable/],
          ['variable=a&value=1&valueTo=2', /either value/],
          ['variable=a&valueFrom=1&valueTo=2026-03-01', /valueFrom is a number, but valueTo is a time/],
          ['variable=a&valueFrom=10&valueTo=9', /comes after/],
          ['variable=a&valueFrom=2026-03-02&valueTo=2026-03-01', /comes after/],
          ['variable=a&valueFrom=2026-03-01T10:00:00', /valueFrom must be .* with an offset/],
          ['variable=a&valueTo=2026-02-30', /valueTo must be/],
          ['variable=a&valueTo=1e9999', /valueTo must be/],
          ['variable=a&valueTo=many', /valueTo must be/],
        ]) {
          const { status, body } = await engine.get(`/sutra/${list}?${query}`);
          assert.deepEqual([status, body.code], [400, 'SUTRA.HTTP.QUERY_INVALID'], query);
          assert.match(body.detail, detail);
        }
      }
    });
  });
}

for (const target of postgresqlOnly()) {
  it('reads as many buffers for a range beside ten times as many values outside it', async (test) => {
    const engine = await TestEngine.start({ database: await target.open() });
    test.after(() => engine.stop());
    const meter = new Meter(engine.engine.database);
    await meter.watch(['searchable_value']);
    const ranges = [
      { kind: 'number', from: '100', to: '400' },
      { kind: 'number', from: null, to: '20' },
      { kind: 'time', from: '1970-01-01T00:01:00.000000Z', to: '1970-01-01T00:02:00.000000Z' },
    ];
    const costsWith = async (first, last) => {
      await meter.sql(`
        INSERT INTO searchable_value (instance_id, ordinal, path, tenant, number_value, text_value, time_value)
        SELECT lpad(to_hex(n), 32, '0')::uuid, k, 'v', 'acme', CASE k WHEN 0 THEN n END, CASE k WHEN 1 THEN '' END,
          CASE k WHEN 1 THEN to_timestamp(n) END
        FROM generate_series(${first}, ${last}) AS n, generate_series(0, 1) AS k ORDER BY n`);
      await meter.sql('ANALYZE searchable_value');
      const costs = [];
      for (const range of ranges) {
        const lookup = { ...range, tenants: ['acme'], path: 'v' };
        costs.push(
          (await meter.measure((database) => listIdsInRange(database, lookup, LAST_ID, 250)))
            .searchable_value,
        );
      }
      return costs;
    };
    const [small, large] = [await costsWith(1, 10_000), await costsWith(10_001, 100_000)];
    test.diagnostic(JSON.stringify({ small, large }));
    assert.ok(
      large.every((buffers, index) => buffers <= small[index] + 20),
      JSON.stringify({ small, large }),
    );
  });
}

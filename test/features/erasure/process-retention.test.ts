import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { ok, rows, start, sweeper } from './people.ts';

const flows = Object.fromEntries(
  ['short', 'usual', 'long'].map((id) => [`flows/${id}.yaml`, 'steps: [{ set: { a: 1 } }]']),
);
const withKeys = (keys: string, models: object = flows) => ({
  'package.yaml': `labels: { tenant: acme, module: shop, version: "1" }\n${keys}`,
  ...models,
});
const RETENTION = 'retention: { short: PT1H, long: P30D }';

const WEEK = { SUTRA_INSTANCE_RETENTION: 'P7D' };

const camunda = (timeToLive: string) => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
  xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="d" targetNamespace="http://bpmn.io/schema/bpmn">
  <process id="loan" isExecutable="true" camunda:historyTimeToLive="${timeToLive}">
    <startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="e"/><endEvent id="e"/>
  </process></definitions>`;

for (const target of testDatabases()) {
  describe(`retention for each process on ${target.name}`, () => {
    let created, engine;
    const restart = async (env = {}) => {
      await engine?.stop();
      created ??= await target.createInProcess();
      engine = await TestEngine.start({
        database: await created.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', ...env },
      });
    };
    afterEach(async () => {
      await engine.stop();
      await created.drop();
      created = engine = undefined;
    });
    const age = (interval: string) =>
      engine.engine.database.knex.raw(`UPDATE instance SET ended_at = now() - interval '${interval}'`);
    const kept = async () =>
      [...new Set((await rows(engine, 'instance')).map((row) => row.process_id))].sort();
    const timeToLive = async () =>
      (await ok(engine, 'GET', '/engine-rest/process-definition?key=loan&latestVersion=true'))[0]
        .historyTimeToLive;

    it('keeps an instance and its history for as long as its process says, up to the ceiling of today', async () => {
      // The engine sweeps too, at a random time, so it needs the same settings.
      const history = { ...WEEK, SUTRA_HISTORY_RETENTION: 'P90D' };
      await restart(history);
      await engine.deploy(withKeys(RETENTION));
      const ids = await Promise.all(['short', 'usual', 'long'].map((process) => start(engine, process, {})));
      const histories = () =>
        Promise.all(ids.map(async (id) => (await engine.get(`/sutra/instances/${id}/history`)).status));
      const sweep = (env = {}) => sweeper(engine, { ...history, ...env }).sweep();
      await sweep();
      assert.deepEqual(await kept(), ['long', 'short', 'usual']);
      await age('2 hours');
      await sweep();
      assert.deepEqual(
        [await kept(), await histories()],
        [
          ['long', 'usual'],
          [404, 200, 200],
        ],
      );
      await age('29 days');
      await sweep();
      assert.deepEqual([await kept(), await histories()], [['long'], [404, 200, 200]]);

      const lowered = { SUTRA_INSTANCE_MAX_RETENTION: 'P20D' };
      await restart({ ...history, ...lowered });
      assert.match(
        engine.log.lines.join('\n'),
        /retention of long is P30D, over sutra.instance.max-retention; P20D applies/,
      );
      await sweep(lowered);
      assert.deepEqual([await kept(), await histories()], [[], [404, 200, 404]]);
    });

    it('finds due instances among thousands that stay, and does not read those again', async () => {
      await restart();
      const deploymentId = await engine.deploy(withKeys(RETENTION));
      const { database } = engine.engine;
      await database.knex
        .raw(`INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn, ended_at)
        SELECT gen_random_uuid(), '${deploymentId}', 'acme', 'shop', CASE WHEN i % 10 = 0 THEN 'usual' ELSE 'long' END, 'completed',
          '{}', 1, now() - interval '10 days' - i / 300 * interval '1 second'
        FROM generate_series(1, 4500) AS i`);
      let listedCount = 0;
      const counting = Object.create(database);
      for (const name of ['transaction']) counting[name] = database[name].bind(database);
      Object.defineProperty(counting, 'cipher', { value: database.cipher });
      counting.run = async (statement, values) => {
        const found = await database.run(statement, values);
        if (statement.name === 'list_ended_instances') listedCount += found.length;
        return found;
      };
      const retention = sweeper({ engine: { database: counting } }, WEEK);
      assert.equal((await retention.sweep()).instances, 450);
      assert.deepEqual([await kept(), listedCount > 4500], [['long'], true]);
      listedCount = 0;
      assert.deepEqual([(await retention.sweep()).instances, listedCount], [0, 0]);
    });

    it('holds where other instances are deleted as they end', async () => {
      await restart({ SUTRA_INSTANCE_RETENTION: 'PT0S' });
      await engine.deploy(withKeys(RETENTION));
      const [, id] = [await start(engine, 'usual', {}), await start(engine, 'long', {})];
      assert.deepEqual(
        [await kept(), (await rows(engine, 'history')).map((row) => row.instance_id)],
        [['long'], [id]],
      );
    });

    it('refuses a wrong duration, an unknown process, and a value over the ceiling', async () => {
      await restart({ SUTRA_INSTANCE_MAX_RETENTION: 'P365D' });
      const model = (value) => withKeys('history-time-to-live: true', { 'bpmn/loan.bpmn': camunda(value) });
      for (const [given, expected] of [
        [withKeys('retention: { long: 30d }'), /VALUE_INVALID.*retention of .{2}long/],
        [withKeys('retention: P30D'), /VALUE_INVALID/],
        [withKeys('retention: { lung: P1D }'), /has no process with this id/],
        [
          withKeys('retention: { long: P366D }'),
          /RETENTION_OVER_CEILING.*P366D exceeds sutra.instance.max-retention P365D/,
        ],
        [model('400'), /historyTimeToLive of .*P400D exceeds/],
        [model('-1'), /VALUE_INVALID.*historyTimeToLive of/],
      ]) {
        const files = Object.entries(given).map(([path, text]) => ({ path, text }));
        assert.match(JSON.stringify((await engine.post('/admin/deployments', { files })).body), expected);
      }
    });

    it('takes historyTimeToLive only from a package that asks for it', async () => {
      await restart();
      for (const [keys, value, expected] of [
        ['', '9999', null],
        ['history-time-to-live: true', '180', 180],
        ['history-time-to-live: true', 'P5D', 5],
        ['history-time-to-live: true\nretention: { loan: P2D }', '9999', 2],
      ]) {
        await engine.deploy(withKeys(keys, { 'bpmn/loan.bpmn': camunda(value) }));
        assert.equal(await timeToLive(), expected, keys);
      }
    });

    it('takes it from an upload', async () => {
      const upload = async (value) => {
        const body = new FormData();
        body.set('data', new Blob([camunda(value)]), 'loan.bpmn');
        const response = await fetch(`${engine.url}/engine-rest/deployment/create`, { method: 'POST', body });
        assert.equal(response.status, 200, await response.text());
        return timeToLive();
      };
      await restart();
      assert.deepEqual([await upload('9999'), await upload('2'), await upload('2')], [9999, 2, 2]);
      await start(engine, 'loan', {}, 'default');
      await age('3 days');
      assert.equal((await sweeper(engine).sweep()).instances, 1);
    });
  });
}

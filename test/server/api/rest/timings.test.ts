import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';

const packageOf = (id, steps, version = '1') => ({
  'package.yaml': `labels: { tenant: acme, module: ${id}, version: "${version}" }`,
  'channels.yaml': `channels: [{ name: ${id}-work, transport: pull }]`,
  [`flows/${id}.yaml`]: `steps: ${steps}`,
});

for (const target of testDatabases()) {
  for (const isEncrypted of [false, true]) {
    describe(`timings ${isEncrypted ? 'with' : 'without'} encryption on ${target.name}`, () => {
      let created;
      let engine, call;
      before(async () => {
        created = await target.createInProcess();
        engine = await startSecured({
          database: await created.open(),
          env: isEncrypted ? keysEnv('k1') : {},
        });
        call = checkedCall(engine.url);
      });
      after(() => engine.stop().then(() => created.drop()));
      const sql = (text) => engine.engine.database.run({ name: '', text }, []);
      const ok = async (path, body = {}) => {
        const answer = await engine.post(path, body);
        assert.ok(answer.status < 300, JSON.stringify(answer.body));
        return answer.body;
      };
      const start = async (id, variables = {}) =>
        (await ok(`/sutra/processes/${id}/start`, { variables })).instanceId;
      const timingsOf = async (query) => {
        const { status, json, text } = await call('GET', `/sutra/timings?processId=${query}`, {
          headers: engine.headers,
        });
        assert.equal(status, 200, text);
        return { ...json, of: Object.fromEntries(json.elements.map((each) => [each.elementId, each])) };
      };
      const spread = (timing) => timing && [timing.count, timing.p50Ms, timing.p95Ms];
      /** Puts the turns of the process's instances a minute apart, the last ones half an hour ago. */
      const aMinuteApart = (id) =>
        sql(`UPDATE history SET at = date_trunc('second', now()) - interval '30 minutes' - (i.turn - history.turn) * interval '1 minute'
          FROM instance AS i WHERE i.id = instance_id AND i.process_id = '${id}'`);

      it('measures a called process in the histories of its callers, once for each call', async () => {
        await engine.deploy(packageOf('inner', '[{ call: inner-work, id: pack }]'));
        await engine.deploy(
          packageOf(
            'outer',
            `[{ call: outer-work, id: pack }, { for-each: n, in: '=[1, 2]', steps: [{ flow: inner }] }]`,
          ),
        );
        await start('outer');
        for (const channel of ['outer-work', 'inner-work', 'inner-work'])
          await engine.complete(await engine.fetchTask(channel), {});
        const { duration, of } = await timingsOf('inner');
        assert.deepEqual([duration.count, of.pack.duration.count, of.pack.working.count], [2, 2, 2]);
      });

      it('gives the percentiles of the history, with waiting for a worker apart from working', async () => {
        await engine.deploy(packageOf('pay', '[{ call: pay-work, id: charge }]'));
        const ids = [];
        while (ids.length < 21) ids.push(await start('pay'));
        await sql(`UPDATE external_task SET created_at = created_at - n * interval '1 second'
          FROM (SELECT id, row_number() OVER () AS n FROM external_task) AS k WHERE k.id = external_task.id`);
        const tasks = await engine.fetchTasks('pay-work', { maxTasks: 20 });
        for (const task of tasks) await engine.complete(task, {});
        const expected = { duration: [], waiting: [], working: [] };
        for (const { instanceId } of tasks) {
          const { entries } = (await engine.get(`/sutra/instances/${instanceId}/history`)).body;
          const at = (event) =>
            Date.parse(entries.find((each) => each.event === event && each.elementId === 'charge').at);
          expected.duration.push(at('completed') - at('entered'));
          expected.waiting.push(at('taskLocked') - at('taskParked'));
          expected.working.push(at('taskCompleted') - at('taskLocked'));
        }
        const timings = await timingsOf('pay');
        for (const [measure, values] of Object.entries(expected)) {
          const sorted = values.toSorted((one, other) => one - other);
          assert.deepEqual(spread(timings.of.charge[measure]), [20, sorted[9], sorted[18]], measure);
        }
        assert.ok(timings.of.charge.waiting.p95Ms >= 19_000);
        assert.deepEqual(
          [timings.instanceCount, timings.isSampled, timings.duration.count, timings.elements[0].elementId],
          [21, false, 20, 'charge'],
        );
        assert.deepEqual([spread(timings.of.start.duration), timings.of.start.waiting], [[21, 0, 0], null]);
      });

      if (isEncrypted) return;

      it('measures loops and a gateway that waits behind a join, by the period in which they ended', async () => {
        const steps = `[
          { id: lines, for-each: line, in: "=[1, 2]", one-by-one: true, steps: [{ call: mix-work, id: pick }] },
          { id: both, parallel: [[{ call: mix-work, id: pack }], [{ set: { a: 1 } }]] },
          { id: either, wait: [{ signal: go }, { timer: P1D }] }]`;
        await engine.deploy(packageOf('mix', steps));
        const id = await start('mix');
        for (let count = 0; count < 3; count += 1)
          await engine.complete(await engine.fetchTask('mix-work'), {});
        await ok('/sutra/signals/go?tenant=acme');
        await engine.ended(id);
        await aMinuteApart('mix');
        const { of, duration } = await timingsOf('mix&minutes=60');
        assert.deepEqual(
          [duration, ...['lines', 'pick', 'pack', 'either'].map((each) => of[each].duration)].map(spread),
          [
            [1, 240_000, 240_000],
            [1, 120_000, 120_000],
            [2, 60_000, 60_000],
            [1, 60_000, 60_000],
            [1, 60_000, 60_000],
          ],
        );
        const [{ at }] = await sql(`SELECT at FROM history WHERE instance_id = '${id}' AND turn = 3`);
        await sql(`UPDATE instance SET created_at = created_at - interval '1 hour' WHERE id = '${id}'`);
        const early = await timingsOf(`mix&minutes=30&to=${at.toISOString()}`);
        assert.deepEqual(
          early.of.pick.duration.trend.map(({ interval, count }) => [interval, count]),
          [
            [28, 1],
            [29, 1],
          ],
        );
        assert.deepEqual([early.intervalMs, early.duration, early.of.pack], [60_000, null, undefined]);
        assert.deepEqual((await timingsOf('mix&minutes=10')).elements, []);
      });

      it('keeps one visit through a retry and a migration, and takes no failed attempt for waiting', async () => {
        const steps = (id) =>
          `[{ id: pause, wait: { timer: { after: =duration(delay) } } }, { call: fix-work, id: ${id} }]`;
        await engine.deploy(packageOf('fix', steps('old')));
        const id = await start('fix');
        await ok(`/sutra/instances/${id}/variables`, { variables: { delay: 'PT0.001S' } });
        await ok(`/admin/instances/${id}/retry`);
        const { id: taskId, lockToken } = await engine.fetchTask('fix-work');
        await ok(`/sutra/external-tasks/${taskId}/failure`, {
          workerId: 'worker-1',
          lockToken,
          errorMessage: 'no',
          retryTimeout: 'PT0S',
        });
        const deploymentId = await engine.deploy(packageOf('fix', steps('new'), '2'));
        await ok(`/admin/instances/${id}/migrate`, { deploymentId, elements: { old: 'new' } });
        await engine.complete(await engine.fetchTask('fix-work'), {});
        await aMinuteApart('fix');
        const { of, duration } = await timingsOf(`fix&deploymentId=${deploymentId}`);
        assert.deepEqual(
          [spread(of.new.duration), of.new.waiting, of.new.working.count],
          [[1, 120_000, 120_000], null, 1],
        );
        assert.deepEqual(spread(of.pause.duration), [1, duration.p50Ms - 120_000, duration.p50Ms - 120_000]);
      });

      it('says that it samples many instances or long histories, and estimates the counts', async () => {
        await engine.deploy(packageOf('many', '[{ id: mark, set: { a: 1 } }]'));
        const id = await start('many');
        await sql(`WITH copies AS (
            INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn, ended_at)
            SELECT gen_random_uuid(), deployment_id, tenant, module, process_id, status, '', 1, ended_at
            FROM instance, generate_series(1, 2999) WHERE id = '${id}' RETURNING id)
          INSERT INTO history SELECT copies.id, turn, at, entries FROM copies, history WHERE instance_id = '${id}'`);
        const facts = async () => {
          const { isSampled, instanceCount, sampledCount, of } = await timingsOf('many');
          assert.deepEqual(
            [isSampled, instanceCount, of.mark.duration.count, of.mark.duration.measuredCount],
            [true, 3_000, 3_000, sampledCount],
          );
          return sampledCount;
        };
        assert.equal(await facts(), 2_000);
        await sql(
          `UPDATE history SET entries = rpad(entries, 10000) WHERE instance_id IN (SELECT id FROM instance WHERE process_id = 'many')`,
        );
        assert.equal(await facts(), 1_201);
      });

      it('knows no process outside the scope, and refuses a period that is none', async () => {
        const deploymentId = await engine.deploy(packageOf('own', '[{ set: { a: 1 } }]'));
        assert.deepEqual((await timingsOf('own')).elements, []);
        await start('own');
        const stranger = await principalWith(engine, [{ role: 'viewer', tenant: 'other' }]);
        for (const [caller, query, code] of [
          [stranger, 'processId=own', 'SUTRA.PROCESS.NOT_FOUND'],
          [stranger, `processId=own&deploymentId=${deploymentId}`, 'SUTRA.PROCESS.NOT_FOUND'],
          [engine, 'processId=unknown', 'SUTRA.PROCESS.NOT_FOUND'],
          [engine, 'processId=own&deploymentId=unknown', 'SUTRA.PROCESS.NOT_FOUND'],
          [engine, 'minutes=1', 'SUTRA.HTTP.QUERY_INVALID'],
          [engine, 'processId=own&minutes=0', 'SUTRA.HTTP.QUERY_INVALID'],
          [engine, 'processId=own&to=yesterday', 'SUTRA.HTTP.QUERY_INVALID'],
        ])
          assert.equal((await caller.get(`/sutra/timings?${query}`)).body.code, code, query);
      });
    });
  }
}

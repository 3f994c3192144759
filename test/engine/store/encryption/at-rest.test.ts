import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { rekey } from '../../../../engine/store/encryption/rekey.ts';
import { silentLog } from '../../../../engine/telemetry/observe.ts';
import { testDatabases, type InProcessDatabase } from '../../../support/database.ts';
import { keyList, keysEnv } from '../../../support/encryption.ts';
import { collectingLog, TestEngine } from '../../../support/engine.ts';
import { Canary, columnsWithCanary, TRACES } from './canary.ts';

for (const target of testDatabases()) {
  describe(`encryption at rest on ${target.name}`, () => {
    let created: InProcessDatabase | undefined;
    let engine: TestEngine | undefined;
    let log = collectingLog();
    const stop = async () => {
      await engine?.stop();
      engine = undefined;
    };
    const restart = async (...ids: string[]) => {
      await stop();
      created ??= await target.createInProcess();
      log = collectingLog();
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', ...keysEnv(...ids) };
      return (engine = await TestEngine.start({ database: await created.open(), env, log }));
    };
    const rekeyWith = async (ids: string[], onProgress = () => {}) => {
      await stop();
      const database = await created.open();
      const options = { keys: keyList(...ids), isDecrypting: ids[0] === 'none', onProgress, log: silentLog };
      return rekey(database, options).finally(() => database.close());
    };
    afterEach(async () => {
      await stop();
      await created?.drop();
      created = undefined;
    });

    it('leaves a payload in no table, log or metric, and uses it as it was', async () => {
      const canary = new Canary();
      await canary.store(await restart('k1'));
      await canary.views(engine);
      assert.deepEqual(await columnsWithCanary(engine.engine.database), []);
      await canary.finish(engine);
      assert.deepEqual(await columnsWithCanary(engine.engine.database), []);
      const told = `${JSON.stringify((await engine.get('/metrics')).body)} ${log.lines.join('\n')}`;
      assert.match(told, /sutra_batches_total[^]*encryption\.keys/);
      assert.deepEqual(
        [...TRACES, keyList('k1').slice(3)].filter((trace) => told.includes(trace)),
        [],
      );
    });

    it('is turned on for existing data, rotated and turned off, and the API shows the same throughout', async () => {
      const canary = new Canary();
      await canary.store(await restart());
      const views = await canary.views(engine);
      const columns = await columnsWithCanary(engine.engine.database);
      assert.deepEqual(
        columns,
        `buffered_message.body buffered_message.headers data_record.value dead_letter.body dead_letter.headers
        external_task.body external_task.headers external_task.last_error external_task.last_error_details
        external_task.progress history.entries inbox.reply incident.message instance.failure_message instance.reply
        instance.snapshot instance_part.data instance_value.data instance_value.id outbox.body outbox.headers
        signal_delivery.payload task_attempt.body_hash task_attempt.error`.split(/\s+/),
      );
      assert.deepEqual(await canary.views(await restart('k1')), views);

      const { rowCount } = await rekeyWith(['k1']);
      assert.deepEqual(await canary.views(await restart('k1')), views);
      assert.deepEqual(await columnsWithCanary(engine.engine.database), []);

      let doneCount = 0;
      const stopHalfway = (progress) => {
        ({ doneCount } = progress);
        assert.equal(progress.totalCount, rowCount);
        if (progress.table === 'external_task') throw new Error('stopped');
      };
      await assert.rejects(rekeyWith(['k2', 'k1'], stopHalfway), /stopped/);
      assert.equal((await (await restart('k2')).get('/sutra/health/ready')).status, 503);
      assert.deepEqual(await canary.views(await restart('k2', 'k1')), views);
      assert.deepEqual(await rekeyWith(['k2', 'k1']), {
        key: 'k2',
        rowCount: rowCount - doneCount,
        removableKeys: ['k1'],
      });
      assert.deepEqual(await canary.views(await restart('k2')), views);

      await rekeyWith(['none', 'k2']);
      assert.deepEqual(await canary.views(await restart()), views);
      assert.deepEqual(await columnsWithCanary(engine.engine.database), columns);
      await canary.finish(await restart('k2'));
    });

    it('hands out the other tasks when one is damaged', async () => {
      await new Canary().store(await restart('k1'));
      const { tasks } = (await engine.get('/sutra/external-tasks?locked=false&state=open')).body;
      const swap =
        'UPDATE external_task SET body = (SELECT body FROM external_task WHERE id = $2) WHERE id = $1';
      await engine.engine.database.run({ name: '', text: swap }, [tasks[0].id, tasks[1].id]);
      assert.equal((await engine.fetchTasks('work', { maxTasks: 100 })).length, tasks.length - 1);
      assert.equal(
        (await engine.get(`/sutra/external-tasks/${tasks[0].id}`)).body.code,
        'SUTRA.ENCRYPTION.DATA_DAMAGED',
      );
      assert.ok(log.lines.includes(`error encryption.data-damaged {"owner":"${tasks[0].id}"}`));
    });
  });
}

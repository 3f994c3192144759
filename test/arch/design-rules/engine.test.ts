/** The design rules that show in a running engine: in its answers, its rows and its statements. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, flows, packageFiles, simpleOrder, start } from '../../support/packages.ts';
import { RequestCosts } from '../../support/request-costs.ts';

const ENV = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_EXTERNAL_TASK_MAX_LOCK_DURATION: 'PT10M' };
const LONG_LOCK = { lockDuration: 'PT10M' };

const withFeatures = packageFiles({
  channels: `  - { name: rich, transport: http, bind: "POST /channels/rich", ack-mode: on-persist }
  - { name: fair, transport: pull, task: { fairness-key: payload.payload.account, effect: once, timeout: PT5M } }`,
  processes: {
    rich: `${start('rich')}${call('a', 'fair')}<endEvent id="end"/>${flows('start -> a', 'a -> end')}`,
  },
  files: {
    'package.yaml': 'labels: { tenant: test, module: rich, version: 1.0.0 }\nsearchable: [payload.account]\n',
  },
});

for (const target of postgresqlOnly()) {
  describe(`the engine on ${target.name}`, () => {
    let store, engine, session, costs;
    const connect = async () => {
      const client = new pg.Client(store.env.SUTRA_DATASOURCE_URL);
      await client.connect();
      return client;
    };
    before(async () => {
      store = await target.create();
      const database = await store.open();
      costs = new RequestCosts(database);
      engine = await TestEngine.start({ database, env: ENV });
      await engine.deploy(simpleOrder());
      session = await connect();
    });
    after(async () => {
      costs.stop();
      await Promise.all([engine.stop(), session.end()]);
      await store.drop();
    });
    const order = async (replica = engine, headers = {}) =>
      (await replica.post('/channels/orders', {}, headers)).body.instanceId;

    it('design rule 2: A step is one commit', async () => {
      /** Groups the tables of an instance's rows by the transaction that wrote them. */
      const tablesByCommit = async (id) => {
        const selects = ['instance', 'inbox', 'history', 'external_task', 'task_attempt'].map(
          (table) =>
            `SELECT '${table}' AS name, xmin::text::bigint AS xid FROM ${table} WHERE ${table === 'instance' ? 'id' : 'instance_id'} = $1`,
        );
        const text = `SELECT string_agg(name, ' ' ORDER BY name) AS names FROM (${selects.join(' UNION ')}) r GROUP BY xid ORDER BY xid`;
        return (await session.query(text, [id])).rows.map(({ names }) => names);
      };
      const id = await order(engine, { 'idempotency-key': 'one-commit' });
      assert.deepEqual(await tablesByCommit(id), ['external_task history inbox instance']);
      await engine.complete(await engine.fetchTask('work', LONG_LOCK), {}, { completionId: 'first' });
      assert.deepEqual(await tablesByCommit(id), ['history inbox', 'history inbox instance task_attempt']);
    });

    it('design rule 3: Replicas coordinate only through the database, and none leads', async () => {
      const other = await TestEngine.start({ database: await store.open(), env: ENV });
      const [held, free] = [await order(other), await order(other)];
      // This session stands for a replica that hangs in a transaction, and then dies.
      const hanging = await connect();
      let task;
      try {
        await hanging.query('BEGIN');
        await hanging.query('SELECT FROM external_task WHERE instance_id = $1 FOR UPDATE', [held]);
        task = await other.fetchTask('work', LONG_LOCK);
      } finally {
        await Promise.all([hanging.end(), other.stop()]);
      }
      const released = await eventually(async () => (await engine.fetchTasks('work', LONG_LOCK))[0]);
      assert.deepEqual([task.instanceId, released.instanceId], [free, held]);
      for (const each of [task, released]) assert.equal((await engine.complete(each, {})).status, 200);
    });

    it('design rule 4: Commits are grouped', async () => {
      await Promise.all(Array.from({ length: 50 }, () => order()));
      const locked = await engine.fetchTasks('work', { maxTasks: 50, ...LONG_LOCK });
      const tasks = locked.map(({ id, lockToken }) => ({ id, lockToken, result: {} }));
      const { result, transactions } = await costs.of(() =>
        engine.post('/sutra/external-tasks/complete', { workerId: 'worker-1', tasks }),
      );
      assert.deepEqual(
        result.body.tasks.map(({ outcome }) => outcome),
        Array(50).fill('ACCEPTED'),
      );
      assert.ok(transactions.length >= 1 && transactions.length <= 5, `${transactions.length} commits`);
      for (const statements of transactions) assert.ok(statements.length <= 6, statements.join());
    });

    it('design rule 6: A request over a ceiling is never lowered to fit', async () => {
      await order();
      const assertRefused = async (path, request) => {
        const sent = { workerId: 'worker-1', lockDuration: 'PT11M', ...request };
        const { status, body } = await engine.post(`/sutra/external-tasks/${path}`, sent);
        assert.deepEqual(
          [status, body.code, body.attributes.limit, body.attributes.value],
          [400, 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID', 'PT10M', 'PT11M'],
        );
      };
      await assertRefused('fetch-and-lock', { channels: ['work'] });
      const task = await engine.fetchTask('work', LONG_LOCK);
      assert.deepEqual(
        [task.attempts, Date.parse(task.lockExpiresAt) - Date.parse(task.lockedAt)],
        [1, 600_000],
      );
      await assertRefused(`${task.id}/extend-lock`, { lockToken: task.lockToken });
      assert.equal(
        (await engine.get(`/sutra/external-tasks/${task.id}`)).body.lockExpiresAt,
        task.lockExpiresAt,
      );
      await engine.complete(task, {});
    });

    it('design rule 7: There is one task record, and one way for an attempt to end', async () => {
      const instanceId = await order();
      const camunda = (path, body) =>
        engine.post(`/engine-rest/external-task/${path}`, { workerId: 'worker-1', ...body });
      const first = await engine.fetchTask('work', LONG_LOCK);
      const topics = [{ topicName: 'work', lockDuration: 60_000 }];
      assert.deepEqual((await camunda('fetchAndLock', { maxTasks: 1, topics })).body, []);
      await camunda(`${first.id}/failure`, { errorMessage: 'down', retries: 2, retryTimeout: 0 });
      const second = await engine.fetchTask('work', LONG_LOCK);
      assert.deepEqual([second.id, second.attempts, second.retries], [first.id, 2, 2]);
      assert.equal((await engine.complete(first, {})).body.code, 'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT');
      assert.equal((await camunda(`${first.id}/complete`, {})).status, 204);
      assert.equal((await engine.instance(instanceId)).status, 'completed');
    });

    it('design rule 8: An unused feature costs nothing', async () => {
      const costOfOrder = async (workerId, path, channel) => {
        const { statements, announcementCount } = await costs.of(async () => {
          await engine.post(path, { account: 'A' });
          await engine.complete(
            await engine.fetchTask(channel, { workerId, ...LONG_LOCK }),
            {},
            { workerId },
          );
        });
        return { statements, announcementCount };
      };
      const plain = await costOfOrder('worker-before', '/channels/orders', 'work');
      await engine.deploy(withFeatures);
      const rich = await costOfOrder('worker-rich', '/channels/rich', 'fair');
      assert.ok(rich.statements.length > plain.statements.length, rich.statements.join());
      assert.equal(plain.announcementCount, 1);
      assert.deepEqual(await costOfOrder('worker-after', '/channels/orders', 'work'), plain);
    });
  });
}

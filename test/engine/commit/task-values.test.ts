/** Tasks whose bodies refer to their instance's large values. Every reader must get the body that a copy would have been. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { encodeValue } from '../../../definitions/data/values/value-codec.ts';
import { isContext } from '../../../definitions/data/values/value.ts';
import { encodeBody } from '../../../engine/codec/codec.ts';
import { StoredValues } from '../../../engine/commit/write/stored-values.ts';
import { encodeTaskBody } from '../../../engine/commit/write/task-body.ts';
import { Retention } from '../../../engine/scheduler/retention.ts';
import { noCipher } from '../../../engine/store/encryption/no-cipher.ts';
import { rekey } from '../../../engine/store/encryption/rekey.ts';
import { valueIdOf } from '../../../engine/store/instances/values.ts';
import { storedBody, valueBytes, wholeBody, withWholeBodies } from '../../../engine/store/tasks/bodies.ts';
import { readReplayableTask } from '../../../engine/store/tasks/replay.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { anyValue } from '../../support/any-value.ts';
import { testDatabases } from '../../support/database.ts';
import { keyList, keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { assertEnoughRuns } from '../../support/enough-runs.ts';
import { settingsWith } from '../../support/settings.ts';
import { CANARY, columnsWithCanary } from '../store/encryption/canary.ts';

const files = (version = '1') => ({
  'package.yaml': `labels: { tenant: test, module: values, version: "${version}" }\n`,
  'channels.yaml': 'channels: [{ name: work, transport: pull }, { name: notes, transport: pull }]\n',
  'flows/twice.yaml': `steps:
  - { call: work, input: { n: 1, order: =order, nested: '={ again: order }' }, output: answer }
  - { call: work, id: again, output: second }`,
  'flows/note.yaml': 'steps: [{ send: notes, body: =order }, { call: work, input: { n: 1 } }]',
  'flows/part.yaml':
    'steps: [{ send: notes, body: =order.lines }, { call: work, input: { lines: =order.lines } }]',
  'flows/passing.yaml': 'steps: [{ send: notes, body: =order }, { set: { order: 1 } }]',
  'flows/dated.yaml': `steps: [{ set: { order.due: '=date("2026-03-01")' } }, { call: work, input: { order: =order } }]`,
  'flows/hidden.yaml':
    'variables: { card: { sensitive: true } }\nsteps: [{ set: { card: =order } }, { call: work, input: { card: =card } }]',
  'flows/grow.yaml': `steps:
  - { call: "registered:grow", id: one, input: { order: =order }, output: first }
  - { call: "registered:grow", id: two, input: { order: =first }, output: second }
  - { call: work, input: { order: =order, first: =first, second: =second } }`,
  'flows/echo.yaml': 'steps: [{ call: "registered:echo", input: { order: =order }, output: answer }]',
});

let orderCount = 0;
const newOrder = () => ({
  id: (orderCount += 1),
  lines: Array.from({ length: 200 }, (_, index) => ({ index, note: `"ü\u{1f600}"\n${CANARY}`, price: 0.1 })),
});
/** Changes its input, and returns the same object each time after changing that too. */
const grown = newOrder();
function grow({ order }) {
  grown.lines.push(order.lines.pop());
  return grown;
}
const firstBody = (order) => ({ n: 1, order, nested: { again: order } });

it('a body is joined to the bytes that its value encodes to, whichever stored values and parts it has', async () => {
  const keys = fc.constantFrom('a', 'ü"', '7', '__proto__', '$temporal');
  const contextOf = (entry) =>
    fc.array(fc.tuple(keys, entry), { minLength: 1, maxLength: 3 }).map(Object.fromEntries);
  const long = fc.constantFrom('x', 'ü"', '\u{1f600}').map((text) => text.repeat(2_100));
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof({ maxDepth: 4 }, long, anyValue, contextOf(tie('value')), contextOf(tie('value'))),
  }));
  const nodesOf = (node) => [node, ...(isContext(node) ? Object.values(node).flatMap(nodesOf) : [])];
  const cases = fc.array(value, { minLength: 1, maxLength: 2 }).chain((values) => {
    const node = fc.oneof(fc.constantFrom(...values.flatMap(nodesOf)), anyValue);
    return fc.tuple(fc.constant(values), fc.oneof(node, contextOf(fc.oneof(node, contextOf(node)))));
  });
  let partCount = 0;
  await fc.assert(
    fc.asyncProperty(cases, async ([values, body]) => {
      const stored = new StoredValues(new Map(values.map((each) => [each, valueIdOf(encodeValue(each))])));
      const content = encodeTaskBody({ contentType: null, body, expectsAnswer: true }, stored);
      if (content === null) return;
      const expected = encodeBody(null, body).body;
      assert.deepEqual(wholeBody(content.body), expected);
      assert.equal(content.body.length, expected.length);
      for (const { id, offset, length, partOf } of content.bodyValues ?? []) {
        assert.equal(id, valueIdOf(expected.subarray(offset, offset + length)));
        if (partOf !== undefined) partCount += 1;
      }
      const row = { instanceId: 'i', body: storedBody(content), valueBytes: content.bodyValues ? 1 : null };
      const [task] = await withWholeBodies({ cipher: noCipher }, [row]);
      assert.deepEqual(task.body, expected);
    }),
    { numRuns: 600 },
  );
  assertEnoughRuns(partCount >= 20, `${partCount} parts`);
});

for (const target of testDatabases()) {
  describe(`tasks with large values on ${target.name}`, () => {
    let created, engine;
    const sql = (text, values = []) => engine.engine.database.run({ name: '', text }, values);
    const count = async (rows) => (await sql(`SELECT count(*) AS n FROM ${rows}`))[0].n;
    const restart = async (env = {}, between = async () => {}) => {
      await engine?.stop();
      await between();
      valueBytes.clear();
      engine = await TestEngine.start({
        database: await created.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', ...env },
        registered: { echo: (body) => body, grow },
      });
    };
    const start = async (process, order) => {
      const answer = await engine.post(`/sutra/processes/${process}/start`, { variables: { order } });
      assert.ok(answer.status < 300, JSON.stringify(answer.body));
      return answer.body.instanceId;
    };
    const setOrder = async (id, order) =>
      assert.equal(
        (await engine.post(`/sutra/instances/${id}/variables`, { variables: { order } })).status,
        200,
      );
    const taskOf = async (id) =>
      (await sql('SELECT id FROM external_task WHERE instance_id = $1', [id]))[0].id;
    /** As a replica that has never seen the value. */
    const cold = (read) => {
      valueBytes.clear();
      return read();
    };
    const take = async (channel, body) => {
      const task = await cold(() => engine.fetchTask(channel));
      assert.equal(JSON.stringify(task.body), JSON.stringify(body));
      return task;
    };
    const finish = async (channel, body) =>
      assert.equal((await engine.complete(await take(channel, body), {})).status, 200);
    const cancel = async (id) =>
      assert.equal((await engine.post(`/sutra/instances/${id}/cancel`, {})).status, 200);
    const sweep = () => {
      const none = { retentionMs: 0 };
      const settings = settingsWith({ inbox: none, instance: none, history: none });
      return new Retention({ database: engine.engine.database, settings, log: silentLog }).sweep();
    };
    before(async () => {
      created = await target.createInProcess();
      await restart();
      await engine.deploy(files());
    });
    after(async () => {
      await engine.stop();
      await created.drop();
    });

    it('stores the value once, and gives each task its whole body by a hand-off and by a claim', async () => {
      const order = newOrder();
      const waiting = engine.fetchTask('work');
      await engine.get('/sutra/instances');
      const id = await start('twice', order);
      const first = await waiting;
      assert.equal(JSON.stringify(first.body), JSON.stringify(firstBody(order)));
      assert.equal(await count('external_task WHERE octet_length(body) < 400'), 1);
      // Without a result, the task's own body comes back.
      await cold(() => engine.complete(first, undefined));
      await finish('work', { order, answer: firstBody(order) });
      assert.equal((await engine.ended(id)).status, 'completed');
      assert.equal(await count('task_value'), 0);
    });

    it('shows the same body to both Camunda APIs, to operators, to a replay and to a registered function', async () => {
      const order = newOrder();
      const id = await start('twice', order);
      const taskId = await taskOf(id);
      const body = firstBody(order);
      assert.deepEqual((await cold(() => engine.get(`/sutra/external-tasks/${taskId}`))).body.body, body);
      const replayable = await cold(() => readReplayableTask(engine.engine.database, taskId));
      assert.equal(String(replayable.body), JSON.stringify(body));

      const topics = [{ topicName: 'work', lockDuration: 60_000 }];
      const fetch = { workerId: 'c7', maxTasks: 1, topics, asyncResponseTimeout: 10_000 };
      const [seven] = (await cold(() => engine.post('/engine-rest/external-task/fetchAndLock', fetch))).body;
      assert.deepEqual(JSON.parse(seven.variables.order.value), order);
      await engine.post(`/engine-rest/external-task/${taskId}/unlock`, {});

      const activation = { type: 'work', timeout: 60_000, maxJobsToActivate: 1 };
      const [eight] = (await cold(() => engine.post('/v2/jobs/activation', activation))).body.jobs;
      assert.deepEqual(eight.variables, body);
      await cancel(id);

      assert.deepEqual((await engine.ended(await start('echo', order))).variables.answer, { order });
    });

    it('is not misled by a registered function that changes a large input and an earlier result', async () => {
      const order = newOrder();
      const first = { ...grown, lines: [...grown.lines, order.lines.at(-1)] };
      await start('grow', order);
      await finish('work', {
        order,
        first,
        second: { ...first, lines: [...first.lines, first.lines.at(-1)] },
      });
    });

    it('hides a sensitive value from operators, and not from the worker', async () => {
      const order = newOrder();
      const id = await start('hidden', order);
      const view = await cold(async () => engine.get(`/sutra/external-tasks/${await taskOf(id)}`));
      assert.equal(view.status, 200);
      assert.ok(!JSON.stringify(view.body).includes(CANARY));
      assert.doesNotMatch(JSON.stringify(view.body), /bodyValues|valueBytes/);
      await finish('work', { card: order });
    });

    it('lets a call refer to a part of a value, and gives a send a copy of it', async () => {
      const order = { ...newOrder(), behind: 'ü' };
      const id = await start('part', order);
      const referring = await sql('SELECT channel FROM external_task WHERE octet_length(body) < 400');
      assert.deepEqual(referring, [{ channel: 'work' }]);
      await setOrder(id, 1);
      await finish('work', { lines: order.lines });
      assert.equal((await sweep()).taskValues, 1);
      await finish('notes', order.lines);
    });

    it('copies a value that has a date in it, or that its instance drops in the same turn', async () => {
      const order = newOrder();
      await start('dated', order);
      await finish('work', { order: { ...order, due: '2026-03-01' } });
      await start('passing', order);
      await finish('notes', order);
    });

    it('keeps the body when the variable is overwritten, set back, or migrated, until the task has gone', async () => {
      const [order, other, third] = [newOrder(), newOrder(), newOrder()];
      const id = await start('twice', order);
      for (const next of [other, order, third]) await setOrder(id, next);
      const deploymentId = await engine.deploy(files('2'));
      assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId })).status, 200);
      assert.equal((await sweep()).taskValues, 0);
      assert.equal(await count('task_value'), 1);
      await finish('work', firstBody(order));
      assert.equal((await sweep()).taskValues, 1);
      await finish('work', { order: third, answer: {} });
    });

    for (const retention of ['P7D', 'PT0S']) {
      it(`keeps the body of a task that outlives its instance, at a retention of ${retention}`, async () => {
        await restart({ SUTRA_INSTANCE_RETENTION: retention });
        const order = newOrder();
        const id = await start('note', order);
        await finish('work', { n: 1 });
        await sweep();
        assert.equal((await engine.get(`/sutra/instances/${id}`)).status, 404);
        assert.deepEqual([await count('instance_value'), await count('task_value')], [0, 1]);
        await finish('notes', order);
        await sweep();
        assert.equal(await count('task_value'), 0);
      });
    }

    it('keeps bodies, and shows no trace of them, while encryption is turned on and its key rotated', async () => {
      const rekeyWith =
        (...ids) =>
        async () => {
          const database = await created.open();
          const options = { keys: keyList(...ids), isDecrypting: false, onProgress() {}, log: silentLog };
          await rekey(database, options).finally(() => database.close());
        };
      const orders = [];
      const begin = async () => {
        orders.push(newOrder());
        return start('twice', orders.at(-1));
      };
      await restart();
      const ids = [await begin()];
      await restart(keysEnv('k1'));
      ids.push(await begin(), await begin());
      await setOrder(ids[0], 1);
      await restart(keysEnv('k1'), rekeyWith('k1'));
      await restart(keysEnv('k2', 'k1'));
      await setOrder(ids[1], 1);
      await restart(keysEnv('k2'), rekeyWith('k2', 'k1'));
      await setOrder(ids[2], 1);
      assert.equal(await count('task_value'), 3);
      assert.deepEqual(await columnsWithCanary(engine.engine.database), []);
      const hashes = orders.map((order) => valueIdOf(JSON.stringify(order)));
      const rows = JSON.stringify(await sql(`SELECT id, encode(body, 'escape') FROM external_task`));
      assert.equal(await count(`task_value WHERE id IN ('${hashes.join("', '")}')`), 0);
      assert.ok(hashes.every((hash) => !rows.includes(hash)));

      // A damaged value holds up no other task.
      await sql(`UPDATE task_value SET data = left(data, -4) || 'AAAA' WHERE instance_id = $1`, [ids[0]]);
      const tasks = await cold(() => engine.fetchTasks('work', { maxTasks: 3 }));
      assert.deepEqual(
        tasks.map(({ body }) => body),
        orders.slice(1).map(firstBody),
      );
    });
  });
}

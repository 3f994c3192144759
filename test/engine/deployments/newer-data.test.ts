/** What becomes of a snapshot or a value that a newer release stored. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const sql = ({ engine }, text) => engine.database.run({ name: '', text }, []);
const PACKAGE = {
  'package.yaml': "labels: { tenant: default, module: today, version: '1' }",
  'channels.yaml': 'channels: [{ name: today, transport: pull }]',
  'flows/today.yaml': 'steps: [{ call: today }]',
};
const SNAPSHOTS = [
  'snapshot',
  `replace(snapshot, '"formatVersion":1', '"formatVersion":2')`,
  `replace(snapshot, '"marked"', '{"$temporal":"era","text":"x"}')`,
];

for (const target of testDatabases())
  test(`what a newer release stored is refused and left as it is, while the rest goes on, on ${target.name}`, async (t) => {
    const stored = await target.createInProcess();
    let engine = await TestEngine.start({ database: await stored.open() });
    t.after(() => engine.stop().then(() => stored.drop()));
    await engine.deploy(PACKAGE);
    const tasks = [];
    for (const text of SNAPSHOTS) {
      await engine.post('/sutra/processes/today/start', { variables: { x: 'marked' } });
      tasks.push(await engine.fetchTask('today'));
      await sql(engine, `UPDATE instance SET snapshot = ${text} WHERE id = '${tasks.at(-1).instanceId}'`);
    }
    await engine.stop();
    engine = await TestEngine.start({ database: await stored.open() });
    const rows = () =>
      sql(engine, `SELECT snapshot FROM instance WHERE id <> '${tasks[0].instanceId}' ORDER BY id`);

    const kept = await rows();
    const answers = await Promise.all(tasks.map((task) => engine.complete(task, {})));
    assert.deepEqual(
      answers.map(({ status, body }) => [status, body.code]),
      [
        [200, undefined],
        [503, 'SUTRA.CODEC.FORMAT_UNKNOWN'],
        [503, 'SUTRA.CODEC.FORMAT_UNKNOWN'],
      ],
    );
    for (const { instanceId } of tasks.slice(1))
      assert.equal(
        (await engine.get(`/sutra/instances/${instanceId}`)).body.code,
        'SUTRA.CODEC.FORMAT_UNKNOWN',
      );
    assert.deepEqual(await rows(), kept);
    assert.equal((await sql(engine, 'SELECT 1 FROM external_task')).length, 2);
    assert.equal((await engine.get('/sutra/instances')).status, 200);
    assert.equal((await engine.post('/sutra/processes/today/start', {})).status, 201);
  });

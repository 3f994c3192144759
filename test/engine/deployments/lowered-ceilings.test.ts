/** An operator lowers the ceilings under a deployed channel, and restarts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';

const files = {
  'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }\n",
  'channels.yaml': `channels:
  - { name: slow, transport: pull, task: { lock-duration: PT50M, retries: 500, retry-timeout: PT10H } }
  - { name: quick, transport: pull, task: { lock-duration: PT40S, retries: 2 } }
  - { name: early, transport: http, bind: POST /channels/early, buffer: PT5H }`,
  'flows/slow.yaml': 'steps:\n  - call: slow\n',
  'bpmn/early.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="t">
<message id="m" name="early"/><process id="early" isExecutable="true"><receiveTask id="wait" messageRef="m"/></process></definitions>`,
  'flows/quick.yaml': 'steps:\n  - call: quick\n',
};

const lowered = {
  SUTRA_BUFFER_MAX_DURATION: 'PT1M',
  SUTRA_EXTERNAL_TASK_MAX_LOCK_DURATION: 'PT1M',
  SUTRA_EXTERNAL_TASK_MAX_RETRIES: '5',
  SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: 'PT0S',
  SUTRA_EXTERNAL_TASK_MAX_RETRY_TIMEOUT: 'PT0S',
};

const lockSeconds = (task) => (Date.parse(task.lockExpiresAt) - Date.now()) / 1_000;

for (const target of testDatabases()) {
  test(`the ceilings bind old and new tasks, and the start names the channel, on ${target.name}`, async (context) => {
    const store = await target.createInProcess();
    let engine = await TestEngine.start({ database: await store.open() });
    context.after(() => engine.stop().then(() => store.drop()));
    await engine.deploy(files);
    for (const id of ['slow', 'quick']) await engine.post(`/sutra/processes/${id}/start`, {});
    await engine.stop();

    const log = collectingLog();
    engine = await TestEngine.start({ database: await store.open(), env: lowered, log });
    const messages = log.lines.filter((line) => line.includes('channel-over-ceiling'));
    assert.deepEqual(
      messages.map((line) => /"message":"(.*)"/.exec(line)[1]),
      [
        'lock-duration of channel slow is PT50M, over sutra.external-task.max-lock-duration; PT1M applies instead',
        'retry-timeout of channel slow is PT10H, over sutra.external-task.max-retry-timeout; PT0S applies instead',
        'retries of channel slow is 500, over sutra.external-task.max-retries; 5 applies instead',
        'buffer of channel early is PT5H, over sutra.buffer.max-duration; PT1M applies instead',
      ],
    );
    await engine.post('/channels/early', { businessKey: 'a' });
    const [{ createdAt, expiresAt }] = (await engine.get('/admin/buffered-messages')).body.messages;
    assert.equal(Date.parse(expiresAt) - Date.parse(createdAt), 60_000);
    await engine.post('/sutra/processes/slow/start', {});
    for (const age of ['parked before the restart', 'parked after it']) {
      const task = await engine.fetchTask('slow');
      assert.ok(lockSeconds(task) <= 61 && task.retries === 5, `${age}: ${JSON.stringify(task)}`);
      const failure = { workerId: 'worker-1', lockToken: task.lockToken, errorMessage: 'no' };
      await engine.post(`/sutra/external-tasks/${task.id}/failure`, failure);
    }
    assert.equal((await engine.fetchTasks('slow')).length, 2, 'neither waits ten hours');
    const quick = await engine.fetchTask('quick');
    assert.ok(lockSeconds(quick) <= 41 && quick.retries === 2, JSON.stringify(quick));
  });
}

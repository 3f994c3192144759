/** A sensitive value stays hidden when the variable by which it was recognised has gone, or is in a run that no view reads. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../support/database.ts';
import { keysEnv } from '../support/encryption.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';

const flow = (steps, flags?) =>
  JSON.stringify({ variables: flags && { account: { sensitive: true, ...flags } }, steps });
const lookUp = (number = '1') => ({
  set: { account: `="ACCOUNT-" + string(${number} + 0) + "-X"` },
  id: 'look-up',
});
const pay = (channel) => ({ call: channel, input: { to: '=account' }, output: 'receipt' });
const forEach = (steps, more = {}) =>
  flow([{ 'for-each': 'seller', in: '=sellers', steps: [lookUp('seller'), ...steps], ...more }], {
    'per-run': true,
  });

const FLOWS = {
  loop: forEach([pay('pay')], { collect: { receipts: 'receipt' } }),
  payment: flow([lookUp(), pay('pay')], {}),
  caller: flow([{ flow: 'payment', output: { receipt: '=receipt' } }]),
  catcher: flow([
    {
      try: [{ flow: 'payment' }],
      'on-error': { 'message-variable': 'why', steps: [{ call: 'plain', input: { why: '=why' } }] },
    },
  ]),
  wide: forEach([{ parallel: [[pay('wide')], [{ 'user-task': 'Check', title: '="Check " + account' }]] }]),
  overwritten: flow([lookUp(), pay('plain')], {}),
  sends: forEach(['plain', 'hook'].map((send) => ({ send, body: '={text: "Pay " + account + " now"}' }))),
  lender: flow(
    [lookUp(), { flow: 'borrower', input: { to: '=account' } }, { set: { account: '=null' } }],
    {},
  ),
};

const packageOf = (module, channels, flows) => ({
  'package.yaml': `edition: 5\nlabels: { tenant: main, module: ${module}, version: '1' }`,
  'channels.yaml': JSON.stringify({ channels }),
  ...Object.fromEntries(Object.entries(flows).map(([id, text]) => [`flows/${id}.yaml`, text])),
});
const pull = (name, task?) => ({ name, transport: 'pull', task });

describe('a former sensitive value', () => {
  let engine, database;
  const peer = createServer((request, response) => request.pipe(response.writeHead(400)));
  before(async () => {
    await once(peer.listen(0, '127.0.0.1'), 'listening');
    database = await anyDatabase()[0].open();
    const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', ...keysEnv('first') };
    engine = await TestEngine.start({ database, env });
    const hook = { name: 'hook', transport: 'http', bind: `http://127.0.0.1:${peer.address().port}/` };
    await engine.deploy(packageOf('called', [pull('lent')], { borrower: flow([{ call: 'lent' }]) }));
    await engine.deploy(packageOf('apart', [pull('apart')], { apart: flow([{ call: 'apart' }]) }));
    await engine.deploy(
      packageOf('payout', [pull('pay', { effect: 'idempotent' }), pull('plain'), pull('wide'), hook], FLOWS),
    );
  });
  after(async () => {
    await engine.stop();
    peer.close();
  });

  async function post(path, body) {
    const answer = await engine.post(path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }
  const start = async (id, sellers = [1]) =>
    (await post(`/sutra/processes/${id}/start`, { variables: { sellers } })).instanceId;
  const report = ({ id, lockToken }, kind, body) =>
    post(`/sutra/external-tasks/${id}/${kind}`, { workerId: 'worker-1', lockToken, ...body });

  async function quoteEverywhere(task, account, failure = { retryable: false }) {
    await report(task, 'progress', { progress: `at ${account}` });
    await report(task, 'publish', { values: [`paying ${account}`, { note: `to ${account}` }] });
    await report(task, 'failure', {
      errorMessage: `${account} is closed`,
      errorDetails: `in ${account}`,
      ...failure,
    });
  }

  /** Checks all views of the instance and of the task, and returns their text. */
  async function readViews(id, task?) {
    const paths = [
      ...['', '/history', '/attempts'].map((rest) => `/sutra/instances/${id}${rest}`),
      ...['incidents', 'external-tasks', 'deliveries', 'user-tasks'].map(
        (list) => `/sutra/${list}?instanceId=${id}&limit=200`,
      ),
      ...['incident', 'external-task', 'history/variable-instance'].map(
        (list) => `/engine-rest/${list}?processInstanceId=${id}`,
      ),
      `/sutra/events/${id}?wait=false`,
      ...(task
        ? [`/sutra/external-tasks/${task.id}`, `/engine-rest/external-task/${task.id}/errorDetails`]
        : []),
    ];
    let all = '';
    for (const path of [...paths, '/v2/incidents/search']) {
      const { status, body } = await (path.startsWith('/v2') ? engine.post(path, {}) : engine.get(path));
      const text = JSON.stringify(body);
      assert.deepEqual([status, text.match(/.{0,40}ACCOUNT-\d+-X/gi)], [200, null], path);
      all += text;
    }
    return all;
  }

  for (const [id, channel, what] of [
    ['loop', 'pay', 'its run'],
    ['caller', 'pay', 'its called flow'],
    ['lender', 'lent', 'the flow of another package that got it'],
  ]) {
    test(`is hidden after ${what} has ended`, async () => {
      const instanceId = await start(id);
      const task = await engine.fetchTask(channel);
      await quoteEverywhere(task, task.body.to);
      await post(`/admin/external-tasks/${task.id}/retries`, { retries: 1 });
      await report(await engine.fetchTask(channel), 'complete', { result: { text: `paid ${task.body.to}` } });
      const shown = await readViews(instanceId);
      for (const text of ['"status":"completed"', 'paying [withheld]', '[withheld] is closed'])
        assert.ok(shown.includes(text), text);
    });
  }

  test('reaches the flow and its workers in a caught error, and no reader', async () => {
    const id = await start('catcher');
    await report(await engine.fetchTask('pay'), 'bpmn-error', {
      errorCode: 'NO',
      errorMessage: 'not ACCOUNT-1-X',
    });
    const task = await engine.fetchTask('plain');
    assert.deepEqual(task.body, { why: 'not ACCOUNT-1-X' });
    await quoteEverywhere(task, task.body.why);
    await readViews(id, task);
  });

  test('is hidden in the error of an open task, which a Camunda 7 worker gets back whole', async () => {
    const id = await start('overwritten');
    const task = await engine.fetchTask('plain');
    await post(`/sutra/instances/${id}/variables`, {
      variables: { account: null },
      reason: 'not ACCOUNT-1-X',
    });
    await quoteEverywhere(task, task.body.to, { retryTimeout: 'PT0S' });
    await readViews(id, task);
    const topics = [{ topicName: 'plain', lockDuration: 60_000 }];
    const [again] = await post('/engine-rest/external-task/fetchAndLock', {
      workerId: 'w',
      maxTasks: 1,
      topics,
    });
    assert.deepEqual([again.errorMessage, again.errorDetails], ['ACCOUNT-1-X is closed', 'in ACCOUNT-1-X']);
    await engine.call('PUT', `/engine-rest/external-task/${task.id}/retries`, { retries: 0 });
    assert.match(await readViews(id, task), /"message":"\[withheld\] is closed"/);
  });

  test('is hidden in the errors of sends that outlive their run', async () => {
    const id = await start('sends');
    const task = await engine.fetchTask('plain');
    await quoteEverywhere(task, 'ACCOUNT-1-X');
    await eventually(
      async () => (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents.length === 2,
      () => 'the delivery was not refused',
    );
    await readViews(id, task);
  });

  test('is hidden in the texts of the 102nd open run', async () => {
    const id = await start(
      'wide',
      Array.from({ length: 102 }, (_, index) => index + 1),
    );
    const fetch = () => engine.fetchTasks('wide', { maxTasks: 51 });
    const task = [...(await fetch()), ...(await fetch())].find(({ body }) => body.to === 'ACCOUNT-102-X');
    await quoteEverywhere(task, task.body.to);
    assert.match(await readViews(id, task), /"message":"\[withheld\] is closed"/);
  });

  test('costs the tasks of another package no statement', async (t) => {
    await start('apart');
    const task = await engine.fetchTask('apart');
    const run = t.mock.method(database, 'run');
    await quoteEverywhere(task, 'nothing');
    const own = run.mock.calls.filter(({ arguments: [, values = []] }) => values.flat().includes(task.id));
    assert.deepEqual(
      own.map(({ arguments: [{ name }] }) => name),
      ['note_progress', 'publish_values', 'end_attempts'],
    );
  });
});

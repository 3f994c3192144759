/** A sensitive value stays hidden when the variable by which it was recognised has gone, or is in a run that no view reads. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { anyDatabase, postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const flow = (steps, flags?, more?) =>
  JSON.stringify({ variables: flags && { account: { sensitive: true, ...flags } }, steps, ...more });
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
  shared: flow(
    [lookUp(), { 'for-each': 'seller', in: '=sellers', steps: [pay('pay'), { 'user-task': 'File' }] }],
    {},
  ),
  rethrower: flow([
    {
      id: 'outer',
      try: [{ try: [{ flow: 'payment' }], 'on-error': { steps: [{ call: 'plain' }, 'rethrow'] } }],
      'on-error': { 'message-variable': 'why', steps: [{ 'user-task': 'Look' }] },
    },
  ]),
  approval: flow(
    [
      lookUp(),
      { 'user-task': 'Approve', output: 'verdict', 'excluded-users': '=[account, "ann"]' },
      { set: { account: '=null' } },
    ],
    {},
  ),
  lender: flow(
    [lookUp(), { flow: 'borrower', input: { to: '=account' } }, { set: { account: '=null' } }],
    {},
  ),
};

const transfer = {
  call: 'transfer',
  input: { to: '=account' },
  output: 'slip',
  compensate: [{ call: 'recall', input: { slip: '=slip' } }],
};
const TRANSFER_FLOWS = {
  transfer: flow([lookUp(), transfer], {}, { inputs: {}, result: { used: '=account' } }),
  relay: flow([{ call: 'transfer', input: { to: '=iban' } }], undefined, { inputs: { iban: 'string' } }),
  saga: flow([
    { flow: 'transfer', output: 'first' },
    { flow: 'relay', input: { iban: '=first.used' } },
    { set: { first: '=null' } },
    { call: 'transfer', id: 'last', input: 'none', compensate: [{ call: 'recall', input: 'none' }] },
    { compensate: 'all' },
  ]),
  echo: forEach([pay('transfer'), { send: 'recall', body: '={copy: receipt}' }]),
  barred: flow(
    [
      lookUp(),
      { set: { day: '=today()' } },
      { 'user-task': 'Sign', assignee: '=account', 'excluded-users': '=account' },
    ],
    {},
  ),
  misfit: flow([{ flow: 'relay', input: { iban: '=account' } }], {}),
  lenient: flow(
    [
      {
        choose: [
          { when: '=account > 1', steps: [{ set: { big: '=true' } }] },
          { else: [{ set: { small: '=true' } }] },
        ],
      },
    ],
    {},
  ),
};

const packageOf = (module, channels, flows) => ({
  'package.yaml': `labels: { tenant: main, module: ${module}, version: '1' }`,
  'channels.yaml': JSON.stringify({ channels }),
  ...Object.fromEntries(Object.entries(flows).map(([id, text]) => [`flows/${id}.yaml`, text])),
});
const pull = (name, task?) => ({ name, transport: 'pull', task });

describe('a former sensitive value', () => {
  let engine, database, stored;
  const peer = createServer((request, response) => request.pipe(response.writeHead(400)));
  before(async () => {
    await once(peer.listen(0, '127.0.0.1'), 'listening');
    stored = await anyDatabase()[0].createInProcess();
    database = await stored.open();
    const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', ...keysEnv('first') };
    engine = await TestEngine.start({ database, env });
    const hook = { name: 'hook', transport: 'http', bind: `http://127.0.0.1:${peer.address().port}/` };
    await engine.deploy(packageOf('called', [pull('lent')], { borrower: flow([{ call: 'lent' }]) }));
    await engine.deploy(packageOf('transfers', [pull('transfer'), pull('recall')], TRANSFER_FLOWS));
    await engine.deploy(packageOf('apart', [pull('apart')], { apart: flow([{ call: 'apart' }]) }));
    await engine.deploy(
      packageOf('payout', [pull('pay', { effect: 'idempotent' }), pull('plain'), pull('wide'), hook], FLOWS),
    );
  });
  after(async () => {
    await engine.stop();
    await stored.drop();
    peer.close();
  });

  async function post(path, body, replica = engine) {
    const answer = await replica.post(path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }
  const start = async (id, sellers = [1]) =>
    (await post(`/sutra/processes/${id}/start`, { variables: { sellers } })).instanceId;
  const report = ({ id, lockToken, replica }, kind, body) =>
    post(`/sutra/external-tasks/${id}/${kind}`, { workerId: 'worker-1', lockToken, ...body }, replica);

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
    assert.match(await readViews(id, task), /"message":"\[withheld\] \[withheld\] closed"/);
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

  test('is hidden where the body of an open send has a worker’s echo of it', async () => {
    const id = await start('echo');
    await report(await engine.fetchTask('transfer'), 'complete', { result: { text: 'paid ACCOUNT-1-X' } });
    const task = await engine.fetchTask('recall');
    assert.match(JSON.stringify(task.body), /paid ACCOUNT-1-X/);
    await quoteEverywhere(task, 'ACCOUNT-1-X');
    await readViews(id, task);
  });

  test('is hidden in an error that a later turn throws again', async () => {
    const id = await start('rethrower');
    const error = { errorCode: 'NO', errorMessage: 'not ACCOUNT-1-X' };
    await report(await engine.fetchTask('pay'), 'bpmn-error', error);
    await report(await engine.fetchTask('plain'), 'complete', { result: {} });
    assert.match(await readViews(id), /"hiddenVariables":\["why"\]/);
  });

  test('is hidden in the excluded users and the output of a user task', async () => {
    const id = await start('approval');
    const [task] = (await engine.get(`/sutra/user-tasks?instanceId=${id}`)).body.userTasks;
    const path = `/sutra/user-tasks/${task.id}`;
    assert.deepEqual((await engine.get(path)).body.excludedUsers, ['[withheld]', 'ann']);
    await post(`${path}/complete`, { user: 'bob', variables: { note: 'saw ACCOUNT-1-X' } });
    assert.match(await readViews(id), /"verdict":\{"note":\{"withheld"/);
  });

  test('is hidden when a flow returns it, gets it under another name, or is undone later', async () => {
    const id = await start('saga');
    for (const result of [{ text: 'paid ACCOUNT-1-X' }, {}, {}]) {
      const task = await engine.fetchTask('transfer');
      await readViews(id);
      assert.doesNotMatch(
        JSON.stringify((await engine.get(`/sutra/external-tasks/${task.id}`)).body),
        /ACCOUNT-1/,
      );
      await report(task, 'complete', { result });
    }
    await report(await engine.fetchTask('recall'), 'complete', { result: {} });
    const task = await engine.fetchTask('recall');
    assert.deepEqual(task.body, { slip: { text: 'paid ACCOUNT-1-X' } });
    await quoteEverywhere(task, 'ACCOUNT-1-X');
    await readViews(id, task);
  });

  test('is in no message about an input or a null condition', async () => {
    const tolerant = packageOf('tolerant', [], { tolerant: TRANSFER_FLOWS.lenient });
    tolerant['package.yaml'] += '\nstrict-conditions: false';
    await engine.deploy(tolerant);
    for (const [name, status] of Object.entries({
      misfit: 'failed',
      lenient: 'failed',
      tolerant: 'completed',
    })) {
      const variables = { account: ['ACCOUNT-1-X'] };
      const { instanceId } = await post(`/sutra/processes/${name}/start`, { variables });
      assert.equal((await engine.instance(instanceId)).status, status);
      await readViews(instanceId);
    }
    assert.doesNotMatch(engine.log.lines.join(), /ACCOUNT-1-X/i);
  });

  test('is in no message of an operation’s check or of a refused edit', async () => {
    const id = await start('barred');
    const retry = { action: 'retry', filter: { processId: 'barred' }, dryRun: true, check: 1 };
    const { check } = await post('/sutra/operations', retry);
    assert.match(check.warnings[0].message, /the assignee "\[withheld\]"/);
    const edit = { variables: { day: 'ACCOUNT-1-X' } };
    const { body } = await engine.post(`/sutra/instances/${id}/variables`, edit);
    assert.match(body.detail, /day is a date/);
    assert.doesNotMatch(JSON.stringify(body), /ACCOUNT-1/);
    await readViews(id);
  });

  // An embedded database has only one replica.
  if (postgresqlOnly().length > 0) {
    test('is hidden by a replica that has not heard of its deployment', async (t) => {
      const deaf = await stored.open();
      const listen = deaf.listen.bind(deaf);
      deaf.listen = (channel) => listen(channel, () => {});
      const env = { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H', ...keysEnv('first') };
      const replica = await TestEngine.start({ database: deaf, env });
      t.after(() => replica.stop());
      await engine.deploy(packageOf('news', [pull('news')], { news: forEach([pay('news')]) }));
      const id = await start('news');
      const task = await engine.fetchTask('news');
      await quoteEverywhere({ replica, ...task }, task.body.to);
      await post(`/admin/external-tasks/${task.id}/retries`, { retries: 1 });
      await report(await engine.fetchTask('news'), 'complete', { result: {} });
      const shown = await readViews(id);
      for (const text of ['paying [withheld]', '[withheld] is closed']) assert.ok(shown.includes(text), text);
    });
  }

  test('is hidden in the runs that were not loaded when it was overwritten', async () => {
    const id = await start('shared', [1, 2]);
    for (const task of [await engine.fetchTask('pay'), await engine.fetchTask('pay')])
      await report(task, 'complete', { result: { text: 'paid ACCOUNT-1-X' } });
    await post(`/sutra/instances/${id}/variables`, { variables: { account: null } });
    assert.match(await readViews(id), /"receipt":\{"text":\{"withheld"/);
  });

  test('costs the tasks of another package no statement', async (t) => {
    await start('apart');
    const task = await engine.fetchTask('apart');
    const run = t.mock.method(database, 'run');
    await quoteEverywhere(task, 'nothing');
    const own = run.mock.calls.filter(({ arguments: [, values = []] }) => values.flat().includes(task.id));
    assert.deepEqual(
      own.map(({ arguments: [{ name }] }) => name),
      ['note_progress', 'publish_values', 'read_tasks', 'end_attempts'],
    );
  });
});

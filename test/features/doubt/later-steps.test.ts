/** What an instance may still send after one of its calls has ended in doubt. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { accept } from '../../support/accept.ts';
import { sutra } from '../../support/command.ts';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from '../perimeter/packages.ts';
import { startShop } from './bank.ts';

const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const call = (id, more = '', item = 'null', channel = 'pay') =>
  `{ call: ${channel}, id: ${id}, input: { script: =script, item: '=${item}' }, retry: 1, ${more} }`;
const tried = (step, handler = '{ set: { isUnpaid: true } }', code = TERMINAL) =>
  `{ try: [${step}], on-error: { code: ${code}, steps: [${handler}] } }`;
const flow = (...steps) => `steps: [${steps.join(', ')}, { end: done }]`;
const each = (list, step, more = '') =>
  `{ for-each: item, in: '=${list}', one-by-one: true, ${more} steps: [${step}] }`;
const together = (list, step, more) => each(list, step, more).replace('one-by-one: true,', '');
const NOTED = '{ set: { isNoted: true } }';
const AGAIN = call('again', '', '2');
const REFUNDED = `compensate: [${call('refund', '', '"refund"')}]`;
const inTime = (step, handler, after = 'P1D') =>
  `{ try: [${step}], on-timeout: { after: ${after}, steps: [${handler}] } }`;
const SLOW = call('first', '', 'item').replace('retry: 1', 'retry: { attempts: 2, delay: PT1H }');
const FIRST = SLOW.replace('=item', '=1');
const ERRAND = '{ call: errand }';
const reminded = (step, handler) => inTime(step, handler).replace('after:', 'continue: true, after:');
const beside = (steps) => flow(`{ parallel: [[${FIRST}], [${steps}]] }`);

const flows = {
  reminds: flow(reminded(FIRST, AGAIN)),
  slow: `steps: [${FIRST}]`,
  watches: flow(reminded('{ flow: slow }', AGAIN)),
  hedges: beside(`{ wait: { timer: P1D } }, ${call('again', '', '1')}`),
  meets: beside(`{ wait: { timer: P1D } }, ${AGAIN}`),
  detours: flow(reminded(FIRST, `${ERRAND}, ${AGAIN}`)),
  inside: flow(reminded(`{ parallel: [[${FIRST}], [${ERRAND}, ${AGAIN}]] }`, NOTED)),
  follows: beside(`${ERRAND}, ${AGAIN}`),
  loops: flow(reminded(together('[1, 2]', SLOW), together('[3, 4]', AGAIN, 'id: others,'))),
  wide: flow(reminded(together('for n in 1..8 return n', SLOW), AGAIN)),
  repeats: flow(tried(call('first'), AGAIN)),
  later: flow(tried(call('first')), AGAIN, call('third', '', '3')),
  round: flow(`{ repeat: { at-most: 2 }, steps: [${tried(call('first'))}] }`),
  sends: flow(tried(call('first'), `{ send: pay, body: '={script: script}' }`)),
  caught: flow(
    `{ id: outer, try: [${tried(call('first'), AGAIN)}], on-error: { steps: [{ end: caught }] } }`,
  ),
  child: `steps: [${call('first')}]`,
  parent: flow(tried('{ flow: child }', AGAIN)),
  asks: flow(tried(call('first'), call('ask', '', '1', 'other'))),
  reads: flow(
    tried(call('first', '', '"POST"', 'either'), call('ask', '', '"GET"', 'either')),
    call('again', '', '"POST"', 'either'),
  ),
  queued: flow(together('[1, 2, 3]', tried(call('first', '', 'item'), NOTED), 'at-once: 2,')),
  single: flow(together('[1, 2, 3]', tried(call('first', '', 'item'), NOTED), 'at-once: 1,')),
  items: flow(each('[1, 2, 3]', tried(call('first', '', 'item'), NOTED))),
  tries: flow(each('[1, 2, 3]', tried(call('first'), NOTED))),
  cards: flow(each('[1, 2, 3]', tried(call('first', '', 'item'), NOTED), 'until: =script = null,')),
  breaks: flow(each('[1, 2, 3]', `${tried(call('first', '', 'item'), 'next')}, break`)),
  ends: flow(each('[1, 2, 3]', tried(`${call('first', '', 'item')}, { end: paid }`, NOTED))),
  polls: flow(
    each('[1, 2]', `${tried(call('first', '', 'item'), NOTED)}, { repeat: { at-most: 2 }, steps: [break] }`),
  ),
  skips: flow(
    '{ set: { paid: null } }',
    each(
      '[1, 2]',
      `{ choose: [{ when: =paid = null, steps: [${tried(call('first', 'output: paid', 'item'), NOTED)}] }] }`,
    ),
  ),
  derives: flow(
    '{ set: { paid: null } }',
    each(
      '[1, 2]',
      `{ set: { isDue: =paid = null } }, { choose: [{ when: =isDue, steps: [${tried(call('first', 'output: paid', 'item'), NOTED)}] }] }`,
    ),
  ),
  throws: flow(
    `{ id: outer, try: [${each('[1, 2]', tried(call('first', 'throws: [{ code: PAID, when: =item > 0 }]', 'item'), NOTED))}], on-error: { code: PAID, steps: [{ end: paid }] } }`,
  ),
  declines: flow(
    each(
      '[1, 2]',
      `{ try: [${call('first', 'throws: [{ code: DECLINED, when: =item > 1 }]', 'item')}], on-error: [{ code: ${TERMINAL}, steps: [${NOTED}] }, { code: DECLINED, steps: [next] }] }`,
    ),
  ),
  counts: flow(
    '{ set: { total: 0 } }',
    each(
      '[1, 2]',
      tried(
        `{ choose: [{ when: =item > 0, steps: [${call('first', '', 'item')}, { set: { total: =total + 1 } }] }] }`,
        NOTED,
      ),
    ),
  ),
  alias: flow(tried(call('first'), call('again', '', 'null', 'other'))),
  twice: flow(
    `{ repeat: { at-most: 2 }, steps: [${together('[1, 2]', tried(call('first', '', 'item'), NOTED))}] }`,
  ),
  many: flow(together('for n in 1..120 return n', tried(call('first', '', 'item'), NOTED), 'at-once: 2,')),
  branches: flow(tried(call('first')), `{ parallel: [[${AGAIN}], [${call('third', '', '3')}]] }`),
  undone: flow(call('paid', REFUNDED), tried(call('first', '', '1'), '{ compensate: all }')),
  deadline: flow(inTime(call('first'), AGAIN)),
  once: flow(inTime(call('first', '', '1', 'once'), call('again', '', '2', 'once'))),
  saga: flow(tried(call('first', REFUNDED), `{ compensate: all }, ${AGAIN}`)),
  beside: flow(
    `{ parallel: [[${tried(call('first'), AGAIN)}], [{ call: other, input: { script: '=["hold"]' }, timeout: P1D }]] }`,
  ),
  card: `inputs: { script: any, item: number }\n${flow(tried(`${call('first', '', 'item')}, { fail: PAID }`, NOTED))}`,
  wallet: flow(
    tried(each('[1, 2]', '{ flow: card, input: { script: =script, item: =item } }'), NOTED, 'PAID'),
  ),
  line: `inputs: { script: any, item: number }\n${flow(tried(call('first', '', 'item'), '{ end: noted }'))}`,
  lines: flow(each('[1, 2]', '{ flow: line, input: { script: =script, item: =item } }')),
  race: flow(
    `{ parallel: { any: [[${call('first').replace('retry: 1', 'retry: { attempts: 2, delay: PT1H }')}], [{ call: work }]] } }`,
    AGAIN,
  ),
  outwaited: flow(
    `{ parallel: { any: [[${call('first')}], [{ wait: { timer: P1D } }, { call: work }]] } }`,
    AGAIN,
  ),
  escalated: flow(
    tried(reminded(call('first'), '{ call: work }, { fail: SLOW }'), AGAIN, 'SLOW').replace(
      '{ ',
      '{ id: outer, ',
    ),
  ),
  hurried: flow(inTime(call('first', REFUNDED), '{ compensate: all }'), AGAIN),
  plain: flow(call('first'), AGAIN),
};
const channels = {
  pay: '',
  other: '',
  once: 'effect: once',
  either: `request: { method: =item, query: { script: =string(script) } }`,
};
const WORKERS = '  - { name: work, transport: pull }\n  - { name: errand, transport: pull }';

let shop;
before(async () => {
  shop = await startShop();
  await shop.deploy(channels, flows, WORKERS);
});
after(() => shop.stop());

const run = (...args) => sutra([...args, '--url', shop.engine.url]);
const stateOf = async (id) => {
  const { state, sent } = await shop.settled(id);
  return `${state} ${sent}`;
};
const fireTimer = async (id) => {
  const { id: waitId } = (await shop.engine.instance(id)).waits.find(({ kind }) => kind === 'timer');
  await shop.engine.post(`/sutra/instances/${id}/timers/${waitId}/fire`, {});
};
const failedOnce = (id) =>
  eventually(async () => {
    const { deliveries } = (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body;
    return deliveries.find(({ lastError }) => lastError);
  });
const held = async (name) => {
  const id = await shop.start(name, ['hold', 200]);
  await eventually(() => shop.keysOf(id)[0]);
  return id;
};

test('a step that could repeat a call in doubt sends nothing, and other work goes on', async () => {
  const rows = [
    ['repeats', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['later', 'OUTCOME_UNKNOWN 1', 'done 3'],
    ['round', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['sends', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['caught', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['parent', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['tries', 'OUTCOME_UNKNOWN 1', 'done 3'],
    ['cards', 'OUTCOME_UNKNOWN 1', 'done 3'],
    ['breaks', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['ends', 'OUTCOME_UNKNOWN 1', 'paid 2'],
    ['skips', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['derives', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['throws', 'OUTCOME_UNKNOWN 1', 'paid 2'],
    ['declines', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['counts', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['alias', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['twice', 'OUTCOME_UNKNOWN 2', 'done 4'],
    ['reads', 'OUTCOME_UNKNOWN 2', 'done 3'],
    ['asks', 'done 2', 'done 2'],
    ['wallet', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['lines', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['items', 'OUTCOME_UNKNOWN 1', 'done 3'],
    ['polls', 'OUTCOME_UNKNOWN 1', 'done 2'],
    ['queued', 'done 3', 'done 3'],
    ['single', 'OUTCOME_UNKNOWN 1', 'done 3'],
  ];
  const found = rows.map(async ([name]) => [
    name,
    ...(await Promise.all([500, 503].map(async (first) => stateOf(await shop.start(name, [first, 200]))))),
  ]);
  assert.deepEqual(await Promise.all(found), rows);
});

test('the failure and the history name the key, and one retry lets this and later requests go', async () => {
  for (const name of ['later', 'branches']) {
    const { id, incident } = await shop.order(name, ['cut', 200]);
    const [key] = shop.keysOf(id);
    assert.ok(incident.message.includes(`first with the key ${key}`), incident.message);
    const { entries } = (await shop.engine.get(`/sutra/instances/${id}/history`)).body;
    assert.equal(entries.find(({ event }) => event === 'leftInDoubt').detail.idempotencyKey, key);
    const { stderr } = await run('instance', 'show', id);
    assert.match(
      stderr,
      /retry \S+ +# if the request had no effect.*\n.*move \S+ --from again --to <element>/,
    );
    await run('instance', 'retry', id);
    assert.equal(await stateOf(id), 'done 3');
  }
});

test('a migration that renames the channel keeps the doubt', async () => {
  const deploy = (version, channel) => {
    const steps = [tried(call('first', '', '1', channel)), '{ wait: { timer: P1D } }'];
    const files = flowPackage(
      [`name: ${channel}, transport: http, bind: '${shop.url}'`],
      { renamed: flow(...steps, call('again', '', '2', channel)) },
      'renamed',
      version,
    );
    return shop.engine.deploy(files);
  };
  await deploy('1', 'old');
  const { id } = await shop.order('renamed', [500, 200]);
  const deploymentId = await deploy('2', 'new');
  const { body } = await shop.engine.post(`/admin/instances/${id}/migrate`, { deploymentId, accept });
  assert.equal(body.status, 'running', JSON.stringify(body));
  await fireTimer(id);
  assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
});

test('a path that an event has started does not repeat a call that still waits', async () => {
  const rows = [
    ['reminds', 'hold', 'held'],
    ['reminds', 500, 'held'],
    ['reminds', 202, 'held'],
    ['reminds', 503, 'sent'],
    ['watches', 'hold', 'held'],
    ['hedges', 'hold', 'held'],
    ['meets', 500, 'held'],
    ['meets', 'hold', 'sent'],
    ['meets', 202, 'sent'],
    ['detours', 500, 'held'],
    ['detours', 'hold', 'held'],
    ['detours', 202, 'held'],
    ['detours', 503, 'sent'],
    ['inside', 'hold', 'held'],
    ['follows', 500, 'sent'],
    ['loops', 500, 'held'],
    ['wide', 500, 'held'],
  ];
  const found = [];
  for (const [name, first] of rows) {
    const id = await shop.start(name, first === 500 ? [first] : [first, 200]);
    if (first === 'hold') await eventually(() => shop.keysOf(id)[0]);
    else await (first === 202 ? shop.settled(id) : failedOnce(id));
    if (name !== 'follows') await fireTimer(id);
    if (/^(?:follows|detours|inside)/.test(name))
      await shop.engine.complete(await shop.engine.fetchTask('errand'), {});
    const { failure } = await shop.engine.instance(id);
    found.push([name, first, failure?.code === 'SUTRA.CALL.OUTCOME_UNKNOWN' ? 'held' : (failure ?? 'sent')]);
  }
  assert.deepEqual(found, rows);
});

test('only a retry of the one instance lets a request go beside a call in doubt', async () => {
  const id = await shop.start('reminds', [500, 200]);
  await failedOnce(id);
  await fireTimer(id);
  await run('instance', 'retry', '--process', 'reminds');
  assert.equal((await shop.engine.instance(id)).failure.elementId, 'again');
  await run('instance', 'retry', id);
  await eventually(() => shop.keysOf(id)[1]);
  assert.equal((await shop.engine.instance(id)).status, 'running');
});

test('a retry or a move of many instances ends no doubt, and a move of one does', async () => {
  const { id } = await shop.order('later', [500, 200]);
  await run('instance', 'retry', '--process', 'later');
  await run('instance', 'move', '--process', 'later', '--from', 'again', '--to', 'again');
  assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
  await run('instance', 'move', id, '--from', 'again', '--to', 'third');
  assert.equal(await stateOf(id), 'done 2');
});

test('a deadline or a move that ends a request in flight leaves it in doubt', async () => {
  const [deadline, once, moved] = await Promise.all(['deadline', 'once', 'plain'].map(held));
  await Promise.all([deadline, once].map(fireTimer));
  await run('instance', 'move', moved, '--from', 'first', '--to', 'first');
  assert.deepEqual(await Promise.all([deadline, once, moved].map(stateOf)), [
    'OUTCOME_UNKNOWN 1',
    'OUTCOME_UNKNOWN 1',
    'OUTCOME_UNKNOWN 1',
  ]);
});

test('a request that loses a race is in doubt only if an attempt of it has failed', async () => {
  for (const [first, expected] of [
    ['hold', 'done 2'],
    [202, 'done 2'],
    [500, 'OUTCOME_UNKNOWN 1'],
  ]) {
    const id = await shop.start('race', [first, 200]);
    await eventually(async () => {
      const [delivery] = (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries;
      return (
        (first === 'hold' ? shop.keysOf(id)[0] : delivery === undefined || delivery.lastError) || undefined
      );
    });
    await shop.engine.complete(await shop.engine.fetchTask('work'), {});
    assert.equal(await stateOf(id), expected);
  }
});

test('so is one that has outlasted a timer, although a result on the path of that timer ends it', async () => {
  for (const name of ['outwaited', 'escalated'])
    for (const first of ['hold', 202]) {
      const id = await shop.start(name, [first, 200]);
      await eventually(async () => {
        const { waits } = await shop.engine.instance(id);
        return first === 'hold' ? shop.keysOf(id)[0] : waits.find(({ acceptedWith }) => acceptedWith);
      });
      await fireTimer(id);
      await shop.engine.complete(await shop.engine.fetchTask('work'), {});
      assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1', `${name} ${first}`);
    }
});

test('so is one whose attempt 0.7.0 has made, and not one that is in flight after a 503', async () => {
  const forget = {
    name: 'test_forget_doubt',
    text: 'UPDATE outbox SET claimed_at = NULL, judged_attempt = 0, doubt_since = NULL WHERE instance_id = $1::uuid',
  };
  const found = [];
  for (const script of [
    [500, 200],
    [503, 'hold', 200],
  ]) {
    const id = await shop.start('race', script);
    await failedOnce(id);
    await (script[0] === 500 ? shop.database.run(forget, [id]) : shop.passTime(id, 'PT1M'));
    await eventually(() => shop.keysOf(id)[script.length - 2]);
    await shop.engine.complete(await shop.engine.fetchTask('work'), {});
    found.push(await stateOf(id));
  }
  assert.deepEqual(found, ['OUTCOME_UNKNOWN 1', 'done 3']);
});

test('a deadline leaves a request in doubt that its service has accepted', async () => {
  const { id, state } = await shop.order('deadline', [202, 200]);
  assert.equal(state, 'waits');
  await fireTimer(id);
  assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
});

test('an undo step goes, and a saga that has settled the call may make it again', async () => {
  assert.equal(await stateOf(await shop.start('undone', [200, 500, 200])), 'done 3');
  for (const [decision, expected] of [
    [{ action: 'undo', result: {} }, 'done 3'],
    [{ action: 'let-go' }, 'done 2'],
  ]) {
    const { id } = await shop.order('saga', [500, 200]);
    const [{ number }] = (await shop.engine.instance(id)).interruptedCalls;
    const answer = await shop.engine.post(
      `/admin/instances/${id}/interrupted-calls/${number}/resolve`,
      decision,
    );
    assert.equal(answer.status, 200, JSON.stringify(answer.body));
    assert.equal(await stateOf(id), expected);
  }
});

test('doubt that arises while another branch has failed outlasts the repair of that branch', async () => {
  const id = await shop.start('beside', ['hold', 'hold']);
  await eventually(() => shop.keysOf(id)[1]);
  await fireTimer(id);
  await shop.passTime(id, 'PT1M');
  await eventually(async () => {
    const { entries } = (await shop.engine.get(`/sutra/instances/${id}/history`)).body;
    return entries.find(({ event }) => event === 'outcomeKept');
  });
  const { body } = await shop.engine.post(`/admin/instances/${id}/retry`, {});
  assert.equal(body.status, 'failed');
  assert.equal((await shop.engine.instance(id)).failure.elementId, 'again');
});

test('a loop stops for a person after 101 calls in doubt', async () => {
  const { id, state, incident } = await shop.order('many', [500]);
  assert.equal(state, 'OUTCOME_UNKNOWN');
  // Two items run at once, so the other may have been sent too.
  assert.ok([101, 102].includes(shop.keysOf(id).length));
  assert.match(incident.message, /those that the history names/);
});

test("a caller holds what could repeat the call of another package's flow", async () => {
  const caller = flow(tried('{ flow: child }'), '{ id: again, flow: child }');
  await shop.engine.deploy(flowPackage(['name: idle, transport: pull'], { caller }, 'caller'));
  for (const [script, expected] of [
    [[500, 200], 'OUTCOME_UNKNOWN 1'],
    [[503, 200], 'done 2'],
    [[200], 'done 2'],
  ])
    assert.equal(await stateOf(await shop.start('caller', script)), expected, String(script));
});

test('a saga does not take a late 500 for a failure', async () => {
  for (const [status, expected] of [
    [500, 'OUTCOME_UNKNOWN 1'],
    [503, 'done 2'],
  ]) {
    const id = await held('hurried');
    await fireTimer(id);
    shop.release(shop.keysOf(id)[0], status);
    assert.equal(await stateOf(id), expected, String(status));
  }
});

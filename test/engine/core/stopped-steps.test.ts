/** A step that fails after its answer keeps that answer: a retry judges it again, and an interruption owes its undo steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeSnapshot } from '../../../engine/core/state/snapshot-codec.ts';
import { call, Run, saga, undoable } from '../../definitions/notations/flows/called/package.ts';
import { callsOf, instanceOf, PACKAGE } from '../../definitions/notations/flows/flow-package.ts';
import * as bpmn from '../../support/model-builder.ts';
import { cancelled, each, throws, timerMs } from '../../support/model-parts.ts';
import { processModel } from '../../support/process-model.ts';
import { withTinySizes } from '../../support/tiny-storage.ts';
import { inbound, Instance } from './instance.ts';
import { migration, NEXT_ID } from './migration.ts';

const started = (steps, flows = {}, options = {}) =>
  new Run({ main: { steps }, ...flows }, {}, options).start();
const risky = (step, when = '=a.risk > 80') => ({ ...step, throws: [{ code: 'RISKY', when }] });
const charge = risky(undoable('a'));
const refund = (of) => ({ compensate: [{ call: 'work', id: 'una', input: { of } }] });
const child = { flow: 'child', id: 'child' };
/** The expression fails, because its list is too long. */
const FAILING = '=for i in 1..100000000 return i';

function failed(run) {
  assert.equal(run.status, 'failed');
  return run;
}

const SHAPES = {
  'a call': [[charge]],
  'a registered function': [[{ ...charge, call: 'registered:charge' }]],
  'the last call of a try': [[{ try: [risky(call('a'))], ...refund('=a.id') }]],
  'the last branch of a try': [
    [{ try: [{ parallel: [[risky(call('a'))], [{ set: { x: 1 } }]] }], ...refund('=a.id') }],
  ],
  'a call in a loop': [[{ 'for-each': 'item', in: '=[1]', steps: [charge] }]],
  'the condition of a loop': [
    [{ 'for-each': 'i', in: '=[1, 2]', until: '=a.isLast', 'at-once': 1, steps: [undoable('a')] }],
  ],
  'a call in a flow with inputs': [[child], { inputs: {}, steps: [charge, call('b')] }],
  'a call in a flow without inputs': [[child], { steps: [charge, call('b')] }],
  'the last call of a flow': [
    [{ ...child, output: 'paid', ...refund('=paid.id') }],
    { inputs: {}, result: { id: '=a.id' }, steps: [risky(call('a'))] },
  ],
  'the result of a flow': [
    [{ ...child, output: 'paid', ...refund('=paid.id') }],
    { inputs: {}, result: { more: FAILING, id: '=a.id' }, steps: [call('a')] },
  ],
  'an output of a flow': [
    [{ ...child, output: { more: FAILING, paid: '=a.id' }, ...refund('=paid') }],
    { steps: [call('a')] },
  ],
};

for (const [name, [steps, flow]] of Object.entries(SHAPES))
  test(`a deadline undoes the work once if ${name} has failed after the answer`, () => {
    const run = started([saga(undoable('first'), ...steps, call('ship'))], flow && { child: flow });
    failed(failed(run.finishCalls('first', 'a')).retry());
    assert.deepEqual(run.fire('late').undone().sort(), ['una A', 'unfirst FIRST']);
    assert.equal(run.sends.filter(({ elementId }) => elementId === 'a').length, 1);
  });

test('an answer that makes the instance too large is undone, before the earlier steps', () => {
  const run = started([saga(undoable('b'), undoable('a'), call('ship'))], {}, { maxInstanceBytes: 20_000 });
  run.finishCalls('b').answer('a', { id: 'A', scan: 'x'.repeat(30_000) });
  assert.equal(run.failureCode, 'SUTRA.CORE.INSTANCE_TOO_LARGE');
  assert.deepEqual(run.fire('late').undone(), ['una A', 'unb B']);
});

test('a run that is stored apart is undone with its own answer', () => {
  withTinySizes(() => {
    const loop = { 'for-each': 'item', in: '=[1, 2, 3]', steps: [charge] };
    const run = started([saga(loop)], {}, { requestOf: undefined });
    failed(run.answer('a', { id: 1, risk: 0 }).answer('a', { id: 2 }));
    assert.equal(run.snapshot.parts.length, 2);
    assert.deepEqual(run.fire('late').undone(), ['una 2', 'una 1']);
  });
});

test('the step is undone at once if the timeout does not compensate, and a cancellation names its key', () => {
  const steps = [{ try: [charge], 'on-timeout': { id: 'late', after: 'P1D', steps: [call('invoice')] } }];
  assert.deepEqual(started(steps).finishCalls('a').fire('late').undone(), ['una A']);
  const run = started(steps).finishCalls('a').fire('late').cancel();
  const abandoned = run.ofKind('history').find(({ event }) => event === 'callAbandoned');
  assert.equal(abandoned.detail.idempotencyKey, run.sends[0].idempotencyKey);
  assert.deepEqual(
    run.ofKind('callIncident').map(({ call }) => call.elementId),
    ['una'],
  );
});

test('a step that an operator has moved past is undone only by compensate', () => {
  const moved = () => {
    const run = started([saga(charge, call('ship'))]).finishCalls('a');
    const from = run.process.nodes.get('a').parentId;
    return run.mustAdvance({ kind: 'move', moves: [{ from, to: 'ship', tokenId: null }], variables: {} });
  };
  assert.deepEqual(moved().undone(), []);
  assert.deepEqual(moved().fail('ship', 'NO').undone(), ['una A']);
});

const moveBack = (run, from, to) =>
  failed(run).mustAdvance({ kind: 'move', moves: [{ from, to, tokenId: null }], variables: {} });
const warningsOf = (run) => run.ofKind('warning').map(({ detail }) => detail.message);
const payment = [call('quote'), risky(call('a'))];
const REPEATED = {
  'a block': { steps: [call('quote'), charge], from: 'a-try' },
  'a try with undo steps': { steps: [{ try: payment, ...refund('=a.id') }], from: 'a' },
  'a flow with undo steps': { steps: [{ ...child, output: 'paid', ...refund('=paid.id') }], from: 'a' },
};

for (const [name, { steps, from }] of Object.entries(REPEATED))
  test(`both charges are undone after a move back to the first step of ${name}`, () => {
    const flows = { child: { inputs: {}, result: { id: '=a.id' }, steps: payment } };
    const run = moveBack(
      started([saga(...steps, call('ship'))], flows).finishCalls('quote', 'a'),
      from,
      'quote',
    );
    assert.deepEqual(warningsOf(run), []);
    run.finishCalls('quote').answer('a', { id: 'B', risk: 0 });
    assert.deepEqual(run.fail('ship', 'NO').undone(), ['una B', 'una A']);
  });

test('a move that repeats a part of a try warns that its undo steps run once, and a move ahead does not', () => {
  const stopped = (...more) =>
    started([
      saga({ try: [call('hold'), ...payment, ...more], ...refund('=hold.id') }, call('ship')),
    ]).finishCalls('hold', 'quote', 'a');
  for (const ids of [['quote', 'a'], ['a']]) {
    const run = moveBack(stopped(), 'a', ids[0]);
    assert.match(warningsOf(run).join(), /repeats work inside .* at most once: una\./);
    run.finishCalls(...ids.slice(0, -1)).answer('a', { risk: 0 });
    assert.deepEqual(run.fail('ship', 'NO').undone(), ['una HOLD']);
  }
  assert.equal(warningsOf(moveBack(stopped(call('b')), 'a', 'hold')).length, 1);
  assert.deepEqual(warningsOf(moveBack(stopped(call('b')), 'a', 'b')), []);
});

test('nothing is undone for an answer that is an error, or for work that was not done', () => {
  const declined = { code: 'DECLINED', when: '=a.id = "A"' };
  for (const step of [
    { ...charge, throws: [declined] },
    { ...charge, throws: [...charge.throws, declined] },
    { try: [risky(call('a')), call('b')], ...refund('=a.id') },
    { try: [call('a'), { set: { x: FAILING } }], ...refund('=a.id') },
  ]) {
    const run = started([{ ...saga(step), 'on-error': undefined }]);
    assert.deepEqual(failed(run.finishCalls('a')).fire('late').undone(), []);
  }
});

test('a repaired step is undone once', () => {
  const run = started([saga(charge, call('ship'))]).finishCalls('a');
  run.set({ a: { id: 'A', risk: 1 } }).retry();
  assert.deepEqual(run.fail('ship', 'NO').undone(), ['una A']);
});

function answer(run, id, message) {
  const { channel, idempotencyKey: key } = run.wait('call', id);
  return run.mustAdvance({ kind: 'message', channel, key, aliases: [], message, isKept: true });
}

test('a result that waited for a repair is undone if the retried step throws first', () => {
  const run = started([saga({ parallel: [[charge], [undoable('b')]] })]).finishCalls('a');
  answer(run, 'b', inbound({ id: 'B' }));
  assert.deepEqual(
    run
      .set({ a: { risk: 99 } })
      .retry()
      .undone(),
    ['unb B'],
  );
});

test('a step whose transient answer is gone is not judged by null, and its undo step is owed', () => {
  const rules = [{ code: 'DECLINED', when: '=a.status != "paid"' }, ...charge.throws];
  const stopped = (status) => {
    const steps = [
      { ...saga({ ...undoable('a', '="order"'), throws: rules }, call('ship')), 'on-error': undefined },
    ];
    const run = new Run({ main: { variables: { a: { transient: true } }, steps } }).start();
    return failed(run.answer('a', { status, pin: 'PIN-1' }));
  };
  const retried = (status) => failed(failed(stopped(status).retry()).retry());
  assert.equal(retried('paid').failureCode, 'SUTRA.CORE.ANSWER_NOT_KEPT');
  assert.doesNotMatch(encodeSnapshot(retried('paid').snapshot), /PIN-1|paid/);
  for (const way of [stopped, retried]) {
    assert.deepEqual(way('paid').fire('late').undone(), ['una order']);
    assert.deepEqual(way('declined').fire('late').undone(), []);
  }
  const again = moveBack(stopped('paid'), 'a', 'a').answer('a', { status: 'paid', risk: 0 });
  assert.deepEqual(again.fire('late').undone().length, 2);
});

test('a refused move to the next step names the way past a step with undo steps, which are then owed', () => {
  const run = failed(started([saga(charge, call('ship'))]).answer('a', { id: 'A' }));
  assert.throws(() => moveBack(run, 'a', 'ship'), /To go on after a, move the token to a-try-end/);
  assert.deepEqual(moveBack(run, 'a', 'a-try-end').fail('ship', 'NO').undone(), ['una A']);
});

const unnamed = (when) => ({
  variables: { limit: {}, pin: { transient: true } },
  steps: [saga(risky({ call: 'work', id: 'a', input: 'none' }, when), call('ship'))],
});

test('a retry sees the headers and an answer that no variable has taken, and then they are gone', () => {
  const run = new Run({ main: unnamed('=risk + number(header.extra, null, null) > limit') }).start();
  failed(answer(run, 'a', inbound({ risk: 50, pin: 'PIN-1' }, { headers: { extra: '40' } })));
  assert.doesNotMatch(encodeSnapshot(run.snapshot), /PIN-1/);
  failed(run.retry()).set({ limit: 80 }).retry();
  assert.deepEqual(run.history('errorThrown'), ['a']);
  assert.doesNotMatch(encodeSnapshot(run.snapshot), /risk|extra/);
});

test('an operator corrects a kept answer, and a migrated step reads its other fields', () => {
  const stopped = () => {
    const run = new Run(
      { main: unnamed('=risk > 80') },
      {
        [NEXT_ID]: { main: unnamed('=score > 80') },
      },
    );
    return failed(
      answer(run.start(), 'a', inbound({ risk: 'low', score: 5 }, { headers: { cookie: 'C-1' } })),
    );
  };
  assert.doesNotMatch(encodeSnapshot(stopped().snapshot), /C-1/);
  assert.deepEqual(stopped().set({ risk: 5 }).retry().active, ['ship']);
  assert.deepEqual(stopped().mustAdvance(migration()).retry().active, ['ship']);
});

// --- BPMN's own rules ---

const assign = ['total = total + amount', 'order.paid = true'];
const variables = { total: 0, order: 'no context' };
const undo = bpmn.call('undo', 'work', { params: { total: 'total' } });
const TASKS = {
  call: [bpmn.call('a', 'work', { assign }), (run) => run.answer('a', { amount: 5 })],
  'user task': [bpmn.userTask('a', { assign }), (run) => run.complete('a', { amount: 5 })],
  'call with local data': [
    bpmn.withData(bpmn.call('a', 'work'), { locals: ['amount'], outputs: assign }),
    (run) => run.answer('a', { amount: 5 }),
  ],
};

for (const [name, [task, finish]] of Object.entries(TASKS))
  test(`a ${name} whose output fails maps its answer once, for a retry or for its handler`, () => {
    const late = bpmn.eventSubProcess('es', bpmn.startOn('late', timerMs(5)), [
      bpmn.throwing('all', throws.compensation()),
    ]);
    const model = processModel(
      'p',
      [bpmn.start('s'), ...bpmn.undoable(task, undo), late],
      ['s -> a', 'late -> all'],
    );
    const stopped = () => failed(finish(new Instance(model).start({ variables })).retry());
    assert.equal(stopped().set({ order: {} }).retry().variables.total, 5);
    const run = stopped().fire('late').answer('undo');
    assert.deepEqual([run.status, run.sends.at(-1).body], ['completed', { total: 5 }]);
  });

for (const [name, output] of [
  ['an output variable', 'a'],
  ['the variables of their answers', undefined],
])
  test(`parallel runs that share ${name} each map their own answer after a repair`, () => {
    const id = output === undefined ? 'id' : 'a.id';
    const mappings = ['order.paid = true', `ids = append(ids, ${id})`];
    const task = bpmn.looped(bpmn.call('pay', 'work', { output, assign: mappings }), each('n in [1, 2, 3]'));
    const model = processModel('p', [bpmn.start('s'), task], ['s -> pay']);
    const run = new Instance(model);
    run.start({ variables: { a: null, id: null, ids: [], order: 'no context' } });
    for (const [at, { channel, idempotencyKey: key }] of run.allWaits.entries())
      run.mustAdvance({
        kind: 'message',
        channel,
        key,
        aliases: [],
        message: inbound({ id: at }),
        isKept: true,
      });
    assert.deepEqual(failed(run).set({ order: {} }).retry().variables.ids, [0, 1, 2]);
    assert.equal(run.status, 'completed');
  });

test('each result that waited for a repair is routed by its own validation', () => {
  const flow = (from, to, inside = '') =>
    `<sequenceFlow id="to-${to}" sourceRef="${from}" targetRef="${to}">${inside}</sequenceFlow>`;
  const task = (id, inside = '') =>
    `<serviceTask id="${id}" implementation="channel:${id}">${inside}</serviceTask>`;
  const routed = `<extensionElements><q:source channel="answers"><q:onValidation mode="route"/></q:source></extensionElements>`;
  const isValid = '<conditionExpression>validation.outcome = "OK"</conditionExpression>';
  const branch = (id) => `${flow('fork', id)}${task(id, routed)}${flow(id, `${id}-check`)}
    <exclusiveGateway id="${id}-check" default="to-${id}-bad"/>${flow(`${id}-check`, `${id}-good`, isValid)}
    ${flow(`${id}-check`, `${id}-bad`)}${task(`${id}-good`)}${task(`${id}-bad`)}`;
  const pulled = ['a', 'a-good', 'a-bad', 'b', 'b-good', 'b-bad', 'c'];
  const run = instanceOf({
    'package.yaml': PACKAGE.replace('5', '6'),
    channels: [
      '{ name: answers, transport: http }',
      ...pulled.map((id) => `{ name: ${id}, transport: pull }`),
    ],
    'bpmn/p.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:t">
      <process id="p" isExecutable="true"><startEvent id="s"/>${flow('s', 'fork')}<parallelGateway id="fork"/>
      ${branch('a')}${branch('b')}${flow('fork', 'c')}${task('c')}</process></definitions>`,
  });
  run.start().fail('c', 'NO');
  const issue = { code: 'X', severity: 'ERROR', path: '', message: 'is wrong', value: null };
  answer(run, 'a', inbound({}, { check: { issues: [issue] } }));
  answer(run, 'b', inbound({}));
  assert.deepEqual(callsOf(run.retry()).slice(-2), ['a-bad', 'b-good']);
});

test('a transaction that is cancelled undoes a task that has failed after its work', () => {
  const inside = [
    bpmn.start('in'),
    bpmn.parallel('fork'),
    ...bpmn.undoable(bpmn.call('a', 'work', { assign }), undo),
    bpmn.userTask('ask'),
    bpmn.endWith('cancel', throws.cancel),
  ];
  const nodes = [bpmn.start('s'), bpmn.transaction('tx', inside), bpmn.boundary('off', 'tx', cancelled)];
  const run = new Instance(processModel('p', nodes, ['s -> tx', 'in -> fork -> a', 'fork -> ask -> cancel']));
  failed(run.start({ variables }).answer('a', { amount: 5 }));
  run.mustAdvance({ kind: 'move', moves: [{ from: 'ask', to: 'cancel', tokenId: null }], variables: {} });
  assert.deepEqual(run.waits, ['call:undo']);
});

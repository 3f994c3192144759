/** What edition 5 refuses in a flow, and what lint says of the same flow under edition 4. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runAtOnce } from '../../../../base/steps.ts';
import { checkFlows } from '../../../../definitions/package/compile/check-flows.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { call, each, file, flowFile, log, oneByOne, set, undone, when } from './program-steps.ts';

const start = { start: 'orders', variable: 'order' };
const schema = { components: [{ type: 'checkbox', key: 'approved' }] };
const forms = new Map([['approve', { id: 'approve', schema, jsonSchema: null }]]);

function findingsOf(steps, edition, variables) {
  const { flow, processes, findings } = compileFlow(flowFile([start, ...steps], variables), {
    edition,
    isInPackage: true,
  });
  const parts = {
    channels: new Map(),
    schemas: new Map(),
    forms,
    processes: new Map(processes.map((each) => [each.id, each])),
  };
  return [...findings, ...runAtOnce(checkFlows(flow ? [flow] : [], parts))];
}

/** @param refusal the end of the code under edition 5, or null @param advice matches the advice under edition 4, or is null */
function checks(name, steps, refusal, advice, variables?) {
  test(name, () => {
    const codes = findingsOf(steps, 5, variables).map(({ severity, code }) => `${severity} ${code}`);
    assert.deepEqual([...new Set(codes)], refusal === null ? [] : [`error SUTRA.FLOWS.${refusal}`]);
    const messages = findingsOf(steps, 4, variables).map(({ message }) => message);
    if (advice === null) assert.deepEqual(messages, []);
    else assert.match(messages.join('\n'), advice);
  });
}

const lines = (steps, more) => each('line', 'order.lines', steps, more);
const inTurn = (steps, more) => oneByOne('line', 'order.lines', steps, more);
const ask = (id) => ({ 'user-task': id, form: 'approve' });
const [SCOPE, RACE] = ['VARIABLE_OUT_OF_SCOPE', 'VARIABLE_RACE'];

describe('a wait that reads a variable of a loop', () => {
  const write = set({ net: 'line' });
  const condition = { wait: { condition: '=net > 1' } };
  for (const [name, wait] of Object.entries({
    condition,
    alias: { wait: 'payments', alias: { key: '=net' } },
  })) {
    test(`in its ${name} gets advice after the loop, but not inside it or for an outer variable`, () => {
      assert.deepEqual(
        findingsOf([lines([write]), wait], 5).map(({ code, severity, isAdvice }) => [
          code,
          severity,
          isAdvice,
        ]),
        [[`SUTRA.FLOWS.${SCOPE}`, 'warning', true]],
      );
      assert.deepEqual(findingsOf([lines([write, wait])], 5), []);
      assert.deepEqual(findingsOf([set({ net: '0' }), inTurn([write]), wait], 5), []);
    });
  }

  test('gets no advice if another branch writes a variable of that name', () => {
    assert.deepEqual(findingsOf([lines([write]), { parallel: [[condition], [call({}, 'net')]] }], 5), []);
  });
});

describe('variables of a run', () => {
  checks(
    'set as all runs begin',
    [lines([set({ net: 'line' }), call({ net: 'net' }, 'r')])],
    null,
    /another run/,
  );
  checks('read after another wait', [lines([call({}, 'a'), call({}, 'b'), log('a')])], null, /another run/);
  checks(
    'read in the turn of their answer',
    [lines([call({}, 'a'), set({ b: 'a' }), when('b', [log('a')])])],
    null,
    null,
  );
  const readLater = (value) => [lines([set({ a: value }), call({}, 'r'), log('a')])];
  checks('the same in every run', readLater('order.rate * 2'), null, null);
  checks('the time in every run', readLater('now()'), null, /another run/);
  checks(
    'written by all runs or by none',
    [inTurn([when('order.gift', [set({ a: 'line' })]), log('a')])],
    null,
    null,
  );
  const sendAll = { call: 'pay', output: 'paid' };
  checks(
    'set for a call that sends all variables',
    [lines([set({ net: 'line' }), sendAll])],
    null,
    /"net" that another run/,
  );
  checks('sent in the turn of their answer', [lines([call({}, 'a'), sendAll])], null, null);
  checks('never read', [lines([call({}, 'a')])], null, null);
  checks(
    'collected',
    [lines([call({}, 'a'), call({}, 'b'), log('a')], { collect: { all: 'a' } }), log('all')],
    null,
    null,
  );
  checks('written and read one by one', [inTurn([call({}, 'a'), call({}, 'b'), log('a')])], null, null);
  checks(
    'left over from an earlier run',
    [inTurn([when('line.gift', [set({ a: '1' })]), log('a')])],
    null,
    /earlier run/,
  );
  checks(
    'read under the condition of their write',
    [inTurn([when('line.gift', [set({ a: '1' })]), when('line.gift', [log('a')])])],
    null,
    null,
  );
  checks('read after the loop', [lines([call({}, 'a')]), log('a')], SCOPE, /came last/);
  checks('read after a one-by-one loop', [inTurn([call({}, 'a')]), when('a', [log('1')])], SCOPE, null);
  checks(
    'read in a handler',
    [{ try: [inTurn([call({}, 'a')])], 'on-error': { steps: [log('a')] } }],
    SCOPE,
    null,
  );
  checks('read in a later loop', [inTurn([call({}, 'a')]), inTurn([log('a')])], SCOPE, null);
  checks(
    'read by earlier undo steps',
    [undone(call({}, 'r'), [log('a')]), inTurn([call({}, 'a')])],
    SCOPE,
    null,
  );
  checks('the item, read after the loop', [lines([log('1')]), log('line')], SCOPE, null);
  checks(
    'fields of a user task, read after the loop',
    [inTurn([{ 'user-task': 'ask' }]), log('approved')],
    SCOPE,
    null,
  );
  checks(
    'fields of a user task, read after a wait',
    [lines([{ 'user-task': 'ask' }, call({}, 'r'), log('approved')])],
    null,
    /another run/,
  );
  checks('written again after the loop', [lines([call({}, 'a')]), call({}, 'a'), log('a')], null, null);
  checks(
    'used again by a later loop',
    [lines([call({}, 'a')]), lines([call({}, 'a'), log('a')])],
    null,
    null,
  );

  test('a name in a filter may be a property, so it gets a warning', () => {
    const found = findingsOf([lines([set({ amount: '1' })]), log('order.lines[amount > 1]')], 5);
    assert.deepEqual(
      found.map(({ severity }) => severity),
      ['warning'],
    );
  });
});

describe('races', () => {
  const zero = set({ n: '0' });
  const add = () => set({ n: 'n + 1' });
  checks(
    'runs that write an outer variable',
    [zero, lines([call({}, 'r'), set({ n: 'line' })]), log('n')],
    RACE,
    /came last/,
  );
  checks('runs that set a flag', [zero, lines([set({ n: '1' })]), log('n')], RACE, null);
  checks('runs that count', [zero, lines([call({}, 'r'), add()], { until: '=n > 2' }), log('n')], null, null);
  checks('runs that count, and read the count', [zero, lines([add(), log('n')])], RACE, /another run/);
  checks('runs one at a time', [zero, lines([set({ n: 'line' })], { 'at-once': 1 }), log('n')], null, null);
  checks(
    'runs of an inner loop',
    [inTurn([zero, each('part', 'line', [set({ n: 'part' })]), log('n')])],
    RACE,
    /came last/,
  );
  checks(
    'branches that write',
    [{ parallel: [[call({}, 'a')], [call({}, 'a')]] }, log('a')],
    RACE,
    /came last/,
  );
  checks('a branch that reads', [{ parallel: [[call({}, 'a')], [log('a')]] }], RACE, /another branch/);
  checks('branches that count', [zero, { parallel: [[add()], [add()]] }, log('n')], null, null);
  checks(
    'branches with their own properties',
    [{ parallel: [[set({ 'a.x': '1' })], [set({ 'a.y': 'a.z' })]] }, log('a')],
    null,
    null,
  );
  checks(
    'branches with the same form',
    [{ parallel: [[ask('one')], [ask('two')]] }, log('approved')],
    RACE,
    /came last/,
  );
  checks(
    'runs that fill in the form of an earlier task',
    [ask('one'), lines([ask('two')]), log('approved')],
    RACE,
    /came last/,
  );
  checks('runs that each have the fields of their form', [lines([ask('two'), log('approved')])], null, null);
  checks(
    'branches that wait without a variable',
    [{ parallel: [[{ wait: 'a' }], [{ wait: 'b' }]] }],
    null,
    null,
  );
  checks(
    'a branch that sends all variables',
    [{ parallel: [[call({}, 'a')], [{ send: 'log' }]] }],
    null,
    null,
  );
  checks(
    'a branch that waits for a condition',
    [{ parallel: [[call({}, 'a')], [{ wait: { condition: '=a.ok' } }]] }],
    null,
    null,
  );
  checks(
    'the branches of any',
    [{ parallel: { any: [[call({}, 'a')], [call({}, 'a')]] } }, log('a')],
    null,
    null,
  );
  checks('a shared variable', [{ parallel: [[call({}, 'a')], [log('a')]] }], null, null, {
    a: { shared: true },
  });
  const beside = (steps) => ({
    try: [call({}, 'a'), call({}, 'b'), log('a')],
    'on-timeout': { after: 'PT1H', continue: true, steps },
  });
  checks('a handler that writes beside its try', [beside([call({}, 'a')])], RACE, /beside the handler/);
  checks('a handler that only reads', [beside([log('a')])], null, null);
});

describe('ends', () => {
  const stop = () => when('order.bad', ['end']);
  checks('outside a block', [stop(), log('1')], null, null);
  checks('in a try that is the last step', [{ try: [stop(), log('1')] }], null, null);
  checks('in a handler', [{ try: [log('1')], 'on-error': { steps: ['end'] } }, log('2')], null, null);
  checks(
    'of each last branch',
    [
      {
        parallel: [
          [log('1'), { end: 'a' }],
          [log('2'), { end: 'b' }],
        ],
      },
    ],
    null,
    null,
  );
  checks(
    'of one last branch',
    [{ parallel: [[log('1'), { end: 'a' }], [call({}, 'r')]] }],
    null,
    /does not end the flow/,
  );
  const reminded = {
    try: [call({}, 'r')],
    'on-timeout': { after: 'PT1H', continue: true, steps: [call({}, 's')] },
  };
  checks('after a handler that may still run', [reminded, 'end'], null, /does not end the flow/);
  checks('before such a handler', [stop(), reminded], null, null);
  checks('in a try', [{ try: [stop()] }, log('1')], null, /does not end the flow/);
  checks('in a loop', [inTurn([stop(), log('1')])], null, /does not end the flow/);
  checks('in a branch', [{ parallel: [[stop(), log('1')], [call({}, 'r')]] }], null, /does not end the flow/);
  checks(
    'a branch that fails',
    [{ parallel: [[call({}, 'a'), { fail: 'NO' }], [call({}, 'b')]] }, log('1')],
    null,
    /does not wait/,
  );
  const poll = { repeat: { until: '=r.ok', 'at-most': 3 }, steps: [call({}, 'r')] };
  checks('a repeat that gives up', [poll, log('1')], null, /after 3 runs/);
  checks('a repeat whose result is checked', [poll, when('r.ok', [log('1')])], null, null);
  checks(
    'a repeat whose result is checked too late',
    [poll, call({}, 's'), when('r.ok', [log('1')])],
    null,
    /after 3 runs/,
  );
  checks('in undo steps that nothing runs', [undone(call({}, 'r'), [stop()]), log('1')], null, null);
  for (const [name, steps] of [
    ['next outside a loop', ['next']],
    ['break in runs at once', [lines(['break'])]],
    ['break in undo steps', [inTurn([undone(call({}, 'r'), ['break'])])]],
  ])
    checks(name, steps, 'LOOP_MISSING', /loop/);
});

describe('results and undo steps', () => {
  const all = { compensate: 'all' };
  checks(
    'an input that overwrites a variable',
    [call({ order: 'order.id' }), log('order')],
    null,
    /over the variable "order"/,
  );
  checks('an input that equals it', [call({ order: 'order' }), log('order')], null, null);
  checks('an input that nothing reads later', [call({ order: 'order.id' })], null, null);
  checks(
    'all variables, sent beside a write',
    [set({ n: '0' }), { parallel: [[{ call: 'mail' }], [call({}, 'n')]] }, log('n')],
    null,
    /over the variable "n"/,
  );
  checks(
    'a value that changes after the step',
    [call({}, 'a'), undone(call({}, 'r'), [log('a')]), call({}, 'a'), all],
    null,
    /latest "a"/,
  );
  checks(
    'a value that changes in each run',
    [inTurn([call({}, 'a'), undone(call({}, 'r'), [log('a')])]), all],
    null,
    /latest "a"/,
  );
  const reserve = () => [call({}, 'a'), undone(call({}, 'r'), [log('a')])];
  const guarded = (steps, handler = [all]) => ({ try: steps, 'on-error': { steps: handler } });
  checks(
    'a value that changes after the undoing',
    [guarded([...reserve(), call({}, 'b')], [all, call({}, 'a')]), log('1')],
    null,
    null,
  );
  checks(
    'a value that only the last step of the try changes',
    [guarded([...reserve(), call({}, 'a')])],
    null,
    null,
  );
  checks(
    'a value that changes before a later error',
    [guarded([...reserve(), call({}, 'a'), call({}, 'b')])],
    null,
    /latest "a"/,
  );
  const refund = { call: 'refund', output: 'refunded' };
  checks(
    'a value that undo steps send with all variables',
    [inTurn([set({ net: 'line' }), undone(call({}, 'r'), [refund])]), all],
    null,
    /latest "net"/,
  );
  checks(
    'the result of the step, sent with all variables',
    [inTurn([undone(call({}, 'r'), [refund])]), all],
    null,
    null,
  );
  checks('a value that changes after the only compensate', [all, ...reserve(), call({}, 'a')], null, null);
  checks(
    'the item and the result of the step',
    [inTurn([undone(call({}, 'r'), [log('[line, r, order]')])]), all],
    null,
    null,
  );
  checks(
    'a value that is set only later',
    [undone(call({}, 'r'), [log('why')]), set({ why: '1' }), all],
    null,
    null,
  );
});

describe('races on names that the flow does not show', () => {
  const result = { type: 'object', properties: { price: { type: 'number' } } };
  const channels = [
    { name: 'orders', transport: 'http' },
    { name: 'quote', transport: 'pull', codec: 'urn:price' },
    ...['log', 'work', 'other'].map((name) => ({ name, transport: 'pull' })),
  ];
  const merged = (step, id) => ({ ...step, id, merge: true });
  const both = (one, other = one) => ({ parallel: [[merged(one, 'one')], [merged(other, 'two')]] });
  const [quote, work, inner] = [{ call: 'quote' }, { call: 'work' }, { flow: 'inner', input: { any: 0 } }];
  const look = { 'user-task': 'look' };
  for (const [name, steps, expected, variables] of [
    ['the schema of a result', [both(quote), log('price')], 'error'],
    [
      'such a result beside a set',
      [{ parallel: [[merged(quote, 'one')], [set({ price: '1' })]] }, log('price')],
      'error',
    ],
    ['such results in runs', [set({ price: '1' }), lines([merged(quote, 'one')]), log('price')], 'error'],
    ['results that stay in their runs', [lines([merged(quote, 'one'), log('price')])], null],
    ['results that nothing reads', [both(quote)], null],
    ['the variables of a called flow', [both(inner), log('fee')], 'error'],
    [
      'a called flow that writes all variables back',
      [set({ n: '0' }), { parallel: [[merged({ flow: 'inner' }, 'one')], [call({}, 'n')]] }],
      'warning',
    ],
    ['one channel without a schema', [both(work), log('price')], 'warning'],
    ['two channels without a schema', [both(work, { call: 'other' }), log('[price, tax]')], null],
    ['a task without a form, beside a read', [{ parallel: [[look], [log('approved')]] }], 'warning'],
    [
      'such tasks in runs, for a declared variable',
      [lines([look, log('approved')])],
      'warning',
      { approved: {} },
    ],
    [
      'such tasks for a shared variable',
      [lines([look, log('approved')])],
      null,
      { approved: { shared: true } },
    ],
    ['such a task before its read', [{ parallel: [[look, log('approved')], [call({}, 'r')]] }], null],
  ] as const) {
    test(name, () => {
      const found = lintFiles([
        file(`{ edition: 5, labels: { tenant: t, module: m, version: '1' } }`, 'package.yaml'),
        file(JSON.stringify({ channels }), 'channels.yaml'),
        file(JSON.stringify(result), 'schemas/price/default.json'),
        flowFile([start, ...steps], variables),
        flowFile([set({ fee: '1' })], undefined, 'inner'),
      ]).filter(({ code, severity }) => code.endsWith(RACE) || severity === 'error');
      assert.deepEqual(
        [...new Set(found.map(({ severity, code }) => `${severity} ${code}`))],
        expected === null ? [] : [`${expected} SUTRA.FLOWS.${RACE}`],
      );
    });
  }
});

test('lint names a variable that a called flow overwrites, below edition 5', () => {
  const adviceOf = (edition, inner) => {
    const files = [
      file(`{ edition: ${edition}, labels: { tenant: main, module: shop, version: '1' } }`, 'package.yaml'),
      flowFile([set({ amount: '1' }), { flow: 'inner' }, set({ paid: 'amount' })]),
      flowFile([set(inner)], undefined, 'inner'),
    ];
    return lintFiles(files).map(({ message }) => /overwrites the variable "amount"/.test(message));
  };
  assert.deepEqual(adviceOf(4, { amount: '2' }), [true]);
  assert.deepEqual(adviceOf(4, { other: '2' }), []);
  assert.deepEqual(adviceOf(5, { amount: '2' }), []);
});

test('next, at-once, collect and merge work under an earlier edition', () => {
  for (const steps of [
    [inTurn(['next'])],
    [lines([log('1')], { 'at-once': 2 })],
    [lines([log('1')], { collect: { a: 'line', b: 'line' } })],
    [{ ...call(), merge: true }],
  ]) {
    const { processes } = compileFlow(flowFile([start, ...steps]), { edition: 4 });
    assert.equal(processes.length, 1);
  }
});

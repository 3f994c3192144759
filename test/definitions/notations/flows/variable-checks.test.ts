/** Which uses of variables and loops a flow may have. */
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

function findingsOf(steps, variables) {
  const { flow, processes, findings } = compileFlow(flowFile([start, ...steps], variables), {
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

/** @param refusal the end of the code, or null if the flow is accepted */
function checks(name, steps, refusal, variables?) {
  test(name, () => {
    const codes = findingsOf(steps, variables).map(({ severity, code }) => `${severity} ${code}`);
    assert.deepEqual([...new Set(codes)], refusal === null ? [] : [`error SUTRA.FLOWS.${refusal}`]);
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
        findingsOf([lines([write]), wait]).map(({ code, severity, isAdvice }) => [code, severity, isAdvice]),
        [[`SUTRA.FLOWS.${SCOPE}`, 'warning', true]],
      );
      assert.deepEqual(findingsOf([lines([write, wait])]), []);
      assert.deepEqual(findingsOf([set({ net: '0' }), inTurn([write]), wait]), []);
    });
  }

  test('gets no advice if another branch writes a variable of that name', () => {
    assert.deepEqual(findingsOf([lines([write]), { parallel: [[condition], [call({}, 'net')]] }]), []);
  });
});

describe('variables of a run', () => {
  checks('set as all runs begin', [lines([set({ net: 'line' }), call({ net: 'net' }, 'r')])], null);
  checks('read after another wait', [lines([call({}, 'a'), call({}, 'b'), log('a')])], null);
  checks(
    'read in the turn of their answer',
    [lines([call({}, 'a'), set({ b: 'a' }), when('b', [log('a')])])],
    null,
  );
  checks(
    'written by all runs or by none',
    [inTurn([when('order.gift', [set({ a: 'line' })]), log('a')])],
    null,
  );
  const sendAll = { call: 'pay', output: 'paid' };
  checks('set for a call that sends all variables', [lines([set({ net: 'line' }), sendAll])], null);
  checks('sent in the turn of their answer', [lines([call({}, 'a'), sendAll])], null);
  checks('never read', [lines([call({}, 'a')])], null);
  checks(
    'collected',
    [lines([call({}, 'a'), call({}, 'b'), log('a')], { collect: { all: 'a' } }), log('all')],
    null,
  );
  checks('written and read one by one', [inTurn([call({}, 'a'), call({}, 'b'), log('a')])], null);
  checks('left over from an earlier run', [inTurn([when('line.gift', [set({ a: '1' })]), log('a')])], null);
  checks(
    'read under the condition of their write',
    [inTurn([when('line.gift', [set({ a: '1' })]), when('line.gift', [log('a')])])],
    null,
  );
  checks('read after the loop', [lines([call({}, 'a')]), log('a')], SCOPE);
  checks('read after a one-by-one loop', [inTurn([call({}, 'a')]), when('a', [log('1')])], SCOPE);
  checks('read in a handler', [{ try: [inTurn([call({}, 'a')])], 'on-error': { steps: [log('a')] } }], SCOPE);
  checks('read in a later loop', [inTurn([call({}, 'a')]), inTurn([log('a')])], SCOPE);
  checks('read by earlier undo steps', [undone(call({}, 'r'), [log('a')]), inTurn([call({}, 'a')])], SCOPE);
  checks('the item, read after the loop', [lines([log('1')]), log('line')], SCOPE);
  checks(
    'fields of a user task, read after the loop',
    [inTurn([{ 'user-task': 'ask', 'form-key': '=string(1)' }]), log('approved')],
    SCOPE,
  );
  checks(
    'fields of a user task, read after a wait',
    [lines([{ 'user-task': 'ask' }, call({}, 'r'), log('approved')])],
    null,
  );
  checks('written again after the loop', [lines([call({}, 'a')]), call({}, 'a'), log('a')], null);
  checks('used again by a later loop', [lines([call({}, 'a')]), lines([call({}, 'a'), log('a')])], null);

  test('a name in a filter may be a property, so it gets a warning', () => {
    const found = findingsOf([lines([set({ amount: '1' })]), log('order.lines[amount > 1]')]);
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
  );
  checks('runs that set a flag', [zero, lines([set({ n: '1' })]), log('n')], RACE);
  checks('runs that count', [zero, lines([call({}, 'r'), add()], { until: '=n > 2' }), log('n')], null);
  checks('runs that count, and read the count', [zero, lines([add(), log('n')])], RACE);
  checks('runs one at a time', [zero, lines([set({ n: 'line' })], { 'at-once': 1 }), log('n')], null);
  checks(
    'runs of an inner loop',
    [inTurn([zero, each('part', 'line', [set({ n: 'part' })]), log('n')])],
    RACE,
  );
  checks('branches that write', [{ parallel: [[call({}, 'a')], [call({}, 'a')]] }, log('a')], RACE);
  checks('a branch that reads', [{ parallel: [[call({}, 'a')], [log('a')]] }], RACE);
  checks('branches that count', [zero, { parallel: [[add()], [add()]] }, log('n')], null);
  checks(
    'branches with their own properties',
    [{ parallel: [[set({ 'a.x': '1' })], [set({ 'a.y': 'a.z' })]] }, log('a')],
    null,
  );
  checks('branches with the same form', [{ parallel: [[ask('one')], [ask('two')]] }, log('approved')], RACE);
  checks(
    'runs that fill in the form of an earlier task',
    [ask('one'), lines([ask('two')]), log('approved')],
    RACE,
  );
  checks('runs that each have the fields of their form', [lines([ask('two'), log('approved')])], null);
  checks('branches that wait without a variable', [{ parallel: [[{ wait: 'a' }], [{ wait: 'b' }]] }], null);
  checks('a branch that sends all variables', [{ parallel: [[call({}, 'a')], [{ send: 'log' }]] }], null);
  checks(
    'a branch that waits for a condition',
    [{ parallel: [[call({}, 'a')], [{ wait: { condition: '=a.ok' } }]] }],
    null,
  );
  checks('the branches of any', [{ parallel: { any: [[call({}, 'a')], [call({}, 'a')]] } }, log('a')], null);
  checks('a shared variable', [{ parallel: [[call({}, 'a')], [log('a')]] }], null, {
    a: { shared: true },
  });
  const beside = (steps) => ({
    try: [call({}, 'a'), call({}, 'b'), log('a')],
    'on-timeout': { after: 'PT1H', continue: true, steps },
  });
  checks('a handler that writes beside its try', [beside([call({}, 'a')])], RACE);
  checks('a handler that only reads', [beside([log('a')])], null);
});

describe('exits of loops', () => {
  for (const [name, steps] of [
    ['next outside a loop', ['next']],
    ['break in runs at once', [lines(['break'])]],
    ['break in undo steps', [inTurn([undone(call({}, 'r'), ['break'])])]],
  ])
    checks(name, steps, 'LOOP_MISSING');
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
  const look = { 'user-task': 'look', 'form-key': '=lower case("ANY")' };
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
    [
      'a task that takes nothing, beside a read',
      [set({ n: '0' }), { parallel: [[{ 'user-task': 'look' }], [log('n')]] }],
      null,
    ],
    ['a task with a computed form, beside a read', [{ parallel: [[look], [log('approved')]] }], 'warning'],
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
        file(`{ labels: { tenant: t, module: m, version: '1' } }`, 'package.yaml'),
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

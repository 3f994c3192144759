/** Each remedy that lint suggests for a flow is applied: the finding goes, and the flow then does what its author meant. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inbound } from '../../core/instance.ts';
import { callsOf, instanceOf, lint, PACKAGE } from '../flows/flow-package.ts';

const flow = (steps, more = {}) => ({ 'flows/p.yaml': `steps: [${steps}]`, ...more });
const EDITION_4 = { 'package.yaml': PACKAGE.replace('5', '4') };
const IN = { channels: ['{ name: in, transport: http }'] };
const caught = (steps, code) =>
  flow(`{ try: [${steps}], on-error: { code: '${code}', steps: [{ call: handle }] } }`);

/** @param edit replaces a text in all files. @param isRight runs an instance of the mended package. */
function remedy(advice, files, [from, to], isRight) {
  test(`after "${advice}" with ${to || `no ${from}`}, the finding is gone and the flow is right`, () => {
    const messages = lint(files).map(({ message }) => message);
    assert.ok(
      messages.some((message) => message.includes(advice)),
      messages.join('\n'),
    );
    const mend = (text) => (Array.isArray(text) ? text.map(mend) : text.replace(from, to));
    const mended = Object.fromEntries(Object.entries(files).map(([path, text]) => [path, mend(text)]));
    assert.deepEqual(lint(mended), []);
    isRight(instanceOf(mended));
  });
}

const start = (instance, variables = {}) => instance.start({ variables });
const receive = (instance, payload = { id: 'A' }) =>
  instance.start({ at: 'start', message: inbound(payload) });
const calls = (run, expected) => (instance) => assert.deepEqual(callsOf(run(instance)), expected.split(' '));
const sends = (run, body) => (instance) => assert.deepEqual(run(instance).sends.at(-1).body, body);

// --- keys that mislead

remedy(
  'write input: none',
  flow('{ call: a, input: {} }'),
  ['{}', 'none'],
  sends((p) => start(p, { account: 1 }), {}),
);
for (const [edit, body] of [
  [['merge: false', 'output: r'], { r: { x: 1 } }],
  [['edition: 4', 'edition: 5'], {}],
]) {
  remedy(
    'name an output instead, or give the package edition: 5',
    flow('{ call: a, merge: false }, { call: b }', EDITION_4),
    edit,
    sends((p) => start(p).answer('call-a', { x: 1 }), body),
  );
}
remedy(
  'remove the end',
  flow('{ parallel: [[{ call: a }, { end: done, terminate: false }], [{ call: b }, { call: c }]] }'),
  [', { end: done, terminate: false }', ''],
  calls((p) => start(p).answer('call-a').answer('call-b'), 'a b c'),
);
remedy(
  'add continue: true',
  flow('{ try: [{ call: a }], on-timeout: { id: t, every: R2/PT1H, steps: [{ call: b }] } }'),
  ['every', 'continue: true, every'],
  calls((p) => start(p).fire('t').fire('t'), 'a b b'),
);
remedy(
  'inside a repeat',
  flow('{ wait: { timer: R2/PT1H } }, { call: a }'),
  [/\{ wait.*a \}/, '{ repeat: { at-most: 2 }, steps: [{ wait: { timer: PT1H } }, { call: a }] }'],
  calls((p) => start(p).fire('wait-pt1h').answer('call-a').fire('wait-pt1h'), 'a a'),
);
remedy(
  'leave out code',
  caught('{ call: a }', '*'),
  ["code: '*',", ''],
  calls((p) => start(p).fail('call-a', 'X'), 'a handle'),
);
remedy(
  'one entry of throws for each code',
  caught('{ call: a, output: r, throws: [{ code: =r.code, when: =r.code = "X" }] }', 'X'),
  ['=r.code,', 'X,'],
  calls((p) => start(p).answer('call-a', { code: 'X' }), 'a handle'),
);
remedy(
  'write attempts: 2',
  flow('{ call: a, retry: { attempts: 1, delay: PT5S } }'),
  ['attempts: 1', 'attempts: 2'],
  (p) => assert.equal(start(p).sends[0].retry.maxAttempts, 2),
);
remedy(
  'write type-pattern',
  flow(
    "{ start: in, alias: { id: =payload.id } }, { wait: in, type: 'paid.*', alias: { id: =payload.id } }, { call: a }",
    IN,
  ),
  ['type:', 'type-pattern:'],
  calls((p) => receive(p).deliver('wait-in', { id: 'A' }, 'paid.card'), 'a'),
);
remedy(
  'keep only one of the two',
  flow('{ call: a, output: x, response: { channel: in, variable: y } }, { call: b }', IN),
  ['output: x,', ''],
  sends((p) => start(p).answer('call-a', 1), { y: 1 }),
);
for (const [advice, setting, edit, value] of [
  ['write =order.id', 'assignee: order.id', ['order.id', '=order.id'], '"assignee":"A"'],
  ['write FEEL', "title: 'Order {{order.id}}'", ['Order {{order.id}}', '="Order " + order.id'], '"Order A"'],
]) {
  remedy(advice, flow(`{ start: in, variable: order }, { user-task: Check, ${setting} }`, IN), edit, (p) =>
    assert.ok(JSON.stringify(receive(p).allWaits).includes(value)),
  );
}

// --- handlers

const TIMEOUT = 'SUTRA.CALL.TIMEOUT';
const timesOut = calls((p) => start(p).fire('call-a'), 'a handle');
remedy(
  'its own timeout; give the call one',
  caught('{ call: a }', TIMEOUT),
  ['call: a', 'call: a, timeout: PT1H'],
  timesOut,
);
remedy(
  `the nearest is "${TIMEOUT}"`,
  caught('{ call: a, timeout: PT1H }', 'SUTRA.CALL.TIMOUT'),
  ['TIMOUT', 'TIMEOUT'],
  timesOut,
);
remedy(
  'give the call a retry with attempts',
  caught('{ call: a }', 'SUTRA.EXTERNAL_TASK.TERMINAL'),
  ['call: a', 'call: a, retry: { attempts: 3 }'],
  calls((p) => p.mustAdvance({ kind: 'timer', waitId: start(p).sends[0].terminalWait.waitId }), 'a handle'),
);
remedy(
  'give the repeat both',
  caught('{ repeat: { at-most: 1 }, steps: [{ call: a, output: r }] }', 'SUTRA.REPEAT.AT_MOST'),
  ['at-most', 'until: =r, at-most'],
  calls((p) => start(p).answer('call-a', false), 'a handle'),
);
remedy(
  'give both the same code',
  caught('{ fail: DECLINED }', 'DECLIND'),
  ['DECLIND', 'DECLINED'],
  calls(start, 'handle'),
);
remedy(
  'move it to another try',
  flow('{ try: [{ set: { x: 1 } }], on-error: { steps: [{ call: handle }] } }, { call: a }'),
  [/\{ try: \[(.*?)\](.*), (\{ call: a \})/, '$1, { try: [$3]$2'],
  calls((p) => start(p).fail('call-a', 'X'), 'a handle'),
);

// --- retries, compensation and messages

const BOOK = '{ call: book, compensate: [{ call: unbook }] }';
remedy(
  'write attempts in place of max-attempts',
  flow('{ call: a, retry: { max-attempts: 3 } }'),
  ['max-attempts', 'attempts'],
  (p) => assert.equal(start(p).sends[0].retry.maxAttempts, 3),
);
remedy(
  'make timeout longer',
  caught('{ call: a, timeout: PT1S, retry: { attempts: 3, delay: PT1M } }', TIMEOUT),
  ['PT1S', 'PT1H'],
  timesOut,
);
remedy(
  'add the step compensate: all',
  caught(`${BOOK}, { fail: X }`, 'X'),
  ['call: handle', 'compensate: all'],
  calls((p) => start(p).answer('call-book'), 'book unbook'),
);
remedy(
  'move it after the work',
  flow(`{ compensate: all }, ${BOOK}`),
  [`{ compensate: all }, ${BOOK}`, `${BOOK}, { compensate: all }`],
  calls((p) => start(p).answer('call-book'), 'book unbook'),
);
const isFound = calls((p) => receive(p).deliver('wait-later', { id: 'A' }), 'a');
const LATER = { channels: [...IN.channels, '{ name: later, transport: http }'] };
const waiting = (ofStart, ofWait) =>
  flow(`{ start: in, variable: o${ofStart} }, { wait: later${ofWait} }, { call: a }`, LATER);
const KEY = ', alias: { id: { expression: =o.id, message: =payload.id } }';
remedy('give it an alias', waiting('', ''), ['wait: later', `wait: later${KEY}`], isFound);
remedy(
  'give the start an alias of that name',
  waiting('', ', alias: { id: =payload.id }'),
  ['variable: o', 'variable: o, alias: { id: =o.id }'],
  isFound,
);
remedy('what tells instances apart', waiting('', KEY.replace('o.id', '1')), ['=1', '=o.id'], isFound);
remedy(
  'which is not a duration',
  flow('{ id: t, wait: { timer: { after: ="5m" } } }, { call: a }'),
  ['5m', 'PT5M'],
  calls((p) => start(p).fire('t'), 'a'),
);
const STORED = '{ name: in, transport: http, ack-mode: on-persist }';
const replies = (p) => assert.equal(receive(p).ofKind('reply')[0].body, 1);
remedy(
  'with ack-mode: on-complete',
  flow('{ start: in }, { reply: =1 }', { channels: [STORED] }),
  ['on-persist', 'on-complete'],
  replies,
);
remedy(
  'always goes on after a reply; remove it',
  flow('{ start: in }, { reply: =1, continue: true }', IN),
  [', continue: true', ''],
  replies,
);

test('a reply is idle only if no request before it waits', () => {
  const channels = [STORED, LATER.channels[1]];
  const wait = `{ wait: later${KEY} }`;
  const more = { 'flows/q.yaml': `steps: [${wait}]` };
  for (const step of [wait, '{ flow: q }', '{ call: a, response: later }']) {
    const steps = `{ start: in, variable: o }, { reply: =1, id: early }, ${step}, { reply: =2, id: late }`;
    assert.deepEqual(
      lint(flow(steps, { channels, ...more })).map(({ place }) => place.elementId),
      ['early'],
    );
  }
});

test('before edition 5, the reply of a timer is not idle, because it answers the branch that loses', () => {
  const branches = `[{ wait: later${KEY} }, { call: a }], [{ wait: { timer: PT1S } }, { reply: =1 }]`;
  const files = flow(`{ start: in, variable: o }, { parallel: { any: [${branches}] } }`, {
    channels: [STORED, LATER.channels[1]],
  });
  const isIdle = (more) =>
    lint({ ...files, ...more }).some(({ message }) => message.includes('reply has no effect'));
  assert.deepEqual([isIdle(EDITION_4), isIdle({})], [false, true]);
});

// --- variables

const declaring = (variables, steps) => ({
  'flows/p.yaml': `{ variables: { ${variables} }, steps: [${steps}] }`,
});
const USE = '{ call: use, input: { x: =x } }';
const loop = (more) => `{ for-each: i, in: '=[1, 2]', ${more}steps: [{ set: { x: =i } }] }`;
remedy(
  'do not make it transient',
  declaring('x: { transient: true }', `{ set: { x: 1 } }, { call: a }, ${USE}`),
  ['transient: true', ''],
  sends((p) => start(p).answer('call-a'), { x: 1 }),
);
remedy(
  'give the loop collect',
  flow(`${loop('')}, ${USE}`),
  [/(for-each: i,)(.*)=x/, '$1 collect: { xs: x },$2=xs'],
  sends(start, { x: [1, 2] }),
);
remedy(
  'set or declare x before the loop',
  flow(`${loop('one-by-one: true, ')}, ${USE}`),
  ['{ for-each', '{ set: { x: 0 } }, { for-each'],
  sends(start, { x: 2 }),
);
remedy(
  'declare it with per-run: true',
  declaring('x: {}', `${loop('collect: { xs: x }, ')}, ${USE.replace('=x', '=xs')}`),
  ['{}', '{ per-run: true }'],
  sends(start, { x: [1, 2] }),
);
const race = declaring(
  'x: {}',
  '{ parallel: [[{ call: a, output: x }], [{ call: b, output: x }]] }, { call: use }',
);
const bothAnswer = (p) => start(p).answer('call-a', 1).answer('call-b', 2);
remedy('give each its own name', race, ['b, output: x', 'b, output: y'], sends(bothAnswer, { x: 1, y: 2 }));
remedy('declare x: { shared: true }', race, ['{}', '{ shared: true }'], sends(bothAnswer, { x: 2 }));
remedy(
  'as id: call-a-2',
  flow('{ call: a }, { call: a }'),
  ['a }]', 'a, id: call-a-2 }]'],
  calls((p) => start(p).answer('call-a'), 'a a'),
);
remedy('in quotes', flow(`{ set: { x: ["a"] } }, ${USE}`), ['["a"]', `'["a"]'`], sends(start, { x: ['a'] }));

// --- called flows

const APPROVE = 'steps: [{ choose: [{ when: =amount > 1000, steps: [{ call: review }] }] }]';
const calling = (input, called = APPROVE) =>
  flow(`{ start: in, variable: c }, { flow: q${input} }`, { 'flows/q.yaml': called, ...IN });
const isReviewed = calls((p) => receive(p, { amount: 90000 }), 'review');
remedy(
  'add it to the input',
  calling(', input: { a: 1, b: 2 }'),
  ['b: 2', 'b: 2, amount: =c.amount'],
  isReviewed,
);
remedy(
  'rename the unread input "total"',
  calling(', input: { total: =c.amount }', `variables: { amount: {} }\n${APPROVE}`),
  ['total', 'amount'],
  isReviewed,
);
remedy(
  'set it before this step',
  calling(''),
  ['{ flow', '{ set: { amount: =c.amount } }, { flow'],
  isReviewed,
);

test('a caller need not pass what a flow sets itself, tests for null, or may get from a step', () => {
  for (const called of [
    APPROVE.replace('[', '[{ set: { b: =a, amount: =b } }, '),
    APPROVE.replace('=amount', '=amount != null and amount'),
    APPROVE.replace('[', '[{ call: a, merge: true }, '),
    APPROVE.replace('=amount > 1000', "'=count(a[price > 1]) > 0'"),
    `steps: [{ for-each: amount, in: '=[a]', until: =numberOfCompletedInstances > loopCounter, ${APPROVE} }]`,
  ])
    assert.deepEqual(lint(calling(', input: { a: =c }', called)), []);
});

const declares = [/# signature/, 'inputs: {}'];
const calledOf = (steps, name = 'q') => ({ [`flows/${name}.yaml`]: `# signature\nsteps: [${steps}]` });
remedy(
  'write inputs: {} in the flow "q"',
  flow('{ flow: q, input: {} }', calledOf('{ call: a }')),
  declares,
  sends((p) => start(p, { account: 1 }), {}),
);

const UNDO = 'steps: [{ compensate: all }]';
const SETTLE = `${BOOK}, { call: sign }`;
const booked = (p) => start(p).answer('call-book');
const OWN_UNDO = '{ flow: q, compensate: [{ call: unsettle }] }';
for (const [ending, steps, run] of [
  ['has finished', '{ flow: q }, { compensate: all }', (p) => booked(p).answer('call-sign')],
  [
    'fails',
    `{ try: [${OWN_UNDO}, { call: pay }], on-error: { ${UNDO} } }`,
    (p) => booked(p).fail('call-sign', 'X'),
  ],
  [
    'is interrupted',
    `{ try: [{ flow: q }], on-timeout: { id: t, after: P1D, ${UNDO} } }`,
    (p) => booked(p).fire('t'),
  ],
]) {
  const advice = `${ending}, nothing runs its undo steps ("call-unbook"); declare inputs in the flow "q"`;
  const direct = flow(steps, calledOf(SETTLE));
  test(`the undo step of a flow without inputs does not run if that ${ending}`, () =>
    calls(run, 'book sign')(instanceOf(direct)));
  remedy(advice, direct, declares, calls(run, 'book sign unbook'));
  remedy(
    `${advice}, "r"`,
    flow(steps, { ...calledOf('{ flow: r }'), ...calledOf(SETTLE, 'r') }),
    declares,
    calls(run, 'book sign unbook'),
  );
}

remedy(
  'fails, nothing runs its undo steps',
  flow(
    `{ try: [{ flow: q }], on-error: { ${UNDO} } }`,
    calledOf(`{ try: [${SETTLE}], on-error: { ${UNDO} } }, { call: file }`),
  ),
  declares,
  calls((p) => booked(p).answer('call-sign').fail('call-file', 'X'), 'book sign file unbook'),
);

test('no undo step is left behind if the flow undoes its own failure, and its caller the rest', () => {
  const called = calledOf(`{ try: [${SETTLE}], on-error: { steps: [{ compensate: all }, { fail: X }] } }`);
  for (const steps of [
    '{ flow: q }, { call: pay }',
    `{ try: [{ parallel: [[{ call: a }], [{ call: b }]] }, ${OWN_UNDO}, { call: pay }], on-error: { ${UNDO} } }`,
    `{ try: [${BOOK}, { call: pay }], on-error: { ${UNDO} } }, { flow: q }`,
    '{ try: [{ flow: q }], on-timeout: { after: P1D, continue: true, steps: [{ call: remind }] } }',
  ])
    assert.deepEqual(lint(flow(steps, called)), []);
});

/** Applies the remedies for flows that call each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callsOf, instanceOf, lint } from '../../../notations/flows/flow-package.ts';
import { calls, flow, IN, receive, remedy, sends, start } from './remedy.ts';

const BOOK = '{ call: book, compensate: [{ call: unbook }] }';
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
  const advice = `${ending}, nothing runs its undo steps ("call: unbook"); declare inputs in the flow "q"`;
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

const ALL = '{ compensate: all }';
const OTHER = '{ id: other, compensate: all }';
for (const [steps, isLeft] of [
  [`${BOOK}, ${ALL}`, false],
  [`${BOOK}, ${ALL}, { call: sign }`, false],
  [`${BOOK}, { compensate: call-book }, { end: done }`, false],
  [`{ try: [${SETTLE}], on-error: { steps: [{ set: { late: true } }] } }, ${ALL}`, false],
  [`{ try: [${SETTLE}, ${OTHER}], on-error: { ${UNDO} } }`, false],
  [`{ for-each: i, in: '=[1]', steps: [${BOOK}] }, ${ALL}`, false],
  [`${BOOK}, { choose: [{ when: =x, steps: [${ALL}] }, { else: [${OTHER}] }] }`, false],
  [`${BOOK}, { choose: [{ when: =x, steps: [${ALL}] }] }`, true],
  [`${BOOK}, { choose: [{ when: =x, steps: [{ end: early }] }] }, ${ALL}`, true],
  [
    `${BOOK}, { for-each: i, in: '=[1]', steps: [{ choose: [{ when: =x, steps: [{ end: early }] }] }] }, ${ALL}`,
    true,
  ],
  [`{ try: [${SETTLE}, ${ALL}], on-error: { steps: [{ set: { late: true } }] } }`, true],
]) {
  test(`lint and the engine agree that the undo step is ${isLeft ? 'left behind' : 'run'} in ${steps}`, () => {
    const files = flow(`{ flow: q }, ${ALL}`, calledOf(steps));
    const isLeftIn = (x) => {
      const p = start(instanceOf(files), { x }).answer('call-book');
      if (p.active.includes('call-sign')) p[x ? 'fail' : 'answer']('call-sign', 'X');
      return !callsOf(p).includes('unbook');
    };
    const isNamed = lint(files).some(({ code }) => code === 'SUTRA.LINT.UNDO_LEFT_BEHIND');
    assert.deepEqual([isNamed, [true, false].some(isLeftIn)], [isLeft, isLeft]);
  });
}

const withInputs = (steps) => ({ 'flows/q.yaml': `{ inputs: {}, steps: [${steps}] }` });

const COUNTED =
  '{ set: { n: 1 } }, { call: book, compensate: [{ set: { n: =n - 1 } }, { call: unbook, input: { n: =n } }] }, { call: sign }, { call: file, input: { n: =n } }';
const undoneBeside = flow(
  `{ try: [{ flow: q }], on-timeout: { id: t, after: P1D, continue: true, ${UNDO} } }`,
  withInputs(COUNTED),
);
remedy(
  'has ended or was interrupted',
  undoneBeside,
  ['continue: true,', ''],
  sends((p) => booked(p).fire('t'), { n: 0 }),
);
remedy(
  'keep these steps in the caller',
  undoneBeside,
  [COUNTED, '{ call: other }', '{ flow: q }', COUNTED],
  sends((p) => booked(p).fire('t').answer('call-unbook').answer('call-sign'), { n: 0 }),
);
remedy(
  'and run compensate: all after the interruption',
  flow(
    '{ try: [{ flow: q }], on-timeout: { id: t, after: P1D, steps: [{ call: tell }] } }',
    calledOf(SETTLE),
  ),
  [...declares, 'call: tell', 'compensate: all'],
  calls((p) => booked(p).fire('t'), 'book sign unbook'),
);

const REMINDED =
  '{ try: [{ call: a }], on-timeout: { id: t, after: P1D, continue: true, steps: [{ call: b, output: r }] } }';
remedy(
  'put its try into another try with an id',
  flow('{ flow: q, output: got }, { call: next }', {
    'flows/q.yaml': `{ inputs: {}, result: { r: =r }, steps: [${REMINDED}] }`,
  }),
  [REMINDED, `{ id: whole, try: [${REMINDED}] }`],
  sends((p) => start(p).fire('t').answer('call-a').answer('call-b', 1), { got: { r: 1 } }),
);

/** Values that are lost, fixed or not set along the paths of a process. Each slip stands beside right models that resemble it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { lintModel } from '../../../../definitions/checks/lint/index.ts';
import { checkPaths } from '../../../../definitions/checks/paths/check-paths.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { call } from '../../../support/packages.ts';
import { modelOf } from '../../notations/flows/flow-package.ts';
import { A, B, boundary, bpmn, CHOICE, END, link, path, START, when } from '../lint/remedies/bpmn-parts.ts';
import { ask, FORM, formOf } from './approvals.ts';

const CHANNELS = { channels: ['{ name: in, transport: http }'] };
const flow = (steps, more = {}) => ({
  'flows/p.yaml': `inputs: { o: Any }\nsteps: [${steps}]`,
  ...FORM,
  ...CHANNELS,
  ...more,
});
const choose = (condition, steps, rest = '') =>
  `{ choose: [{ when: '=${condition}', steps: [${steps}] }${rest}] }`;
const use = (value) => `{ call: use, input: { v: '=${value}' } }`;
const set = (name, value) => `{ set: { ${name}: '=${value}' } }`;
const GET = '{ call: get, input: none, output: r }';
const PAY = '{ call: pay, input: none }';
const MAIL = '{ call: mail, input: none }';
const WAIT = '{ wait: in, variable: m }';
const STOP = choose('not(approved)', 'end');
const [FIRST, SECOND] = [ask('first'), ask('second')];

const output = (id, name) => call(id, id, `<q:output variable="${name}"/>`);
const reader = (id, value) => call(id, id, `<q:param name="v" expression="${value}"/>`);
const person = (id) =>
  `<userTask id="${id}"><extensionElements><q:userTask candidateGroups="leads" form="verdict"/></extensionElements></userTask>`;
const script = (id, name, value) =>
  `<scriptTask id="${id}"><extensionElements><q:output variable="${name}"/></extensionElements><script>=${value}</script></scriptTask>`;
const RECEIVE =
  '<receiveTask id="w"><extensionElements><q:source channel="in" name="m"/></extensionElements></receiveTask>';
const again = (condition, to) => [
  CHOICE.replace('/', ' default="g-end"/'),
  END,
  link('g', to, when(condition)),
  link('g', 'end'),
];

function check(code, { reported, quiet }) {
  const codesOf = (files) =>
    checkPaths(modelOf(files), { operator: null }).map((each) => each.code.split('.').at(-1));
  describe(code, () => {
    for (const [name, files] of Object.entries(reported))
      test(`${code} ${name}`, () => assert.deepEqual(codesOf(files), [code]));
    for (const [name, files] of Object.entries(quiet))
      test(`no ${code} ${name}`, () => assert.deepEqual(codesOf(files), []));
  });
}

const approvers = (more) => `{ for-each: who, in: =o, one-by-one: true, steps: [${FIRST}]${more} }`;
const inParallel = (kind) =>
  bpmn(
    [
      START,
      `<${kind}Gateway id="f"${kind === 'exclusive' ? ' default="f-v"' : ''}/><${kind}Gateway id="j"/>`,
      person('u') + person('v') + reader('c', 'approved'),
      link('start', 'f') +
        link('f', 'u', kind === 'exclusive' ? when('x') : '') +
        path('u', 'j', 'c') +
        path('f', 'v', 'j'),
    ],
    FORM,
  );
check('RESULT_OVERWRITTEN', {
  reported: {
    'by a second approval of large amounts': flow(`${FIRST}, ${choose('o > 9', SECOND)}, ${STOP}, ${PAY}`),
    'by a reused output of a form': flow(`${ask('a', 'r')}, ${ask('b', 'r')}, ${use('r.approved')}`),
    'by a reused output without a form': flow(
      `${ask('a', 'r')}, ${choose('o', ask('b', 'r'))}, ${use('r.fine')}`.replaceAll(', form: verdict', ''),
    ),
    'by a reused output of a call': flow(`${GET}, { call: other, input: none, output: r }, ${use('r')}`),
    'by a set': flow(`${FIRST}, ${set('approved', 'true')}, ${STOP}, ${PAY}`),
    'by the next approver': flow(`${set('approved', 'true')}, ${approvers('')}, ${STOP}, ${PAY}`),
    'by a parallel approval': inParallel('parallel'),
  },
  quiet: {
    'if the second asks only after a Yes': flow(
      `${FIRST}, ${choose('approved and o > 9', SECOND)}, ${STOP}, ${PAY}`,
    ),
    'if the form hands the decision on': flow(
      `${FIRST}, ${choose('escalates', SECOND)}, ${STOP}, ${PAY}`,
      formOf({ approved: { type: 'boolean' }, escalates: { type: 'boolean' } }),
    ),
    'if a timeout sets it': flow(
      `{ try: [${FIRST}], on-timeout: { after: P1D, steps: [${set('approved', 'false')}] } }, ${STOP}, ${PAY}`,
    ),
    'if a field is corrected': flow(
      `${FIRST}, ${SECOND}, ${use('sum')}`,
      formOf({ sum: { type: 'number' } }),
    ),
    'if the values are collected': flow(`${approvers(', collect: { all: approved }')}, ${use('all')}`),
    'if a result is sometimes fetched again': flow(
      `${GET}, ${choose('o', '{ call: other, output: r }')}, ${use('r')}`,
    ),
    'if an undo step reads it': flow(
      `{ call: get, output: r, compensate: [${use('r')}] }, { call: b, input: none, output: r }, { call: c, input: { r: =r } }`,
    ),
    'between alternatives': inParallel('exclusive'),
  },
});

const called = (result) => ({
  'flows/q.yaml': `inputs: {}\nresult: { ${result} }\nsteps: [${ask('first', 'v')}]`,
});
/** Each flow calls the next one twice, so there are 2^20 ways to the task. */
const NESTED = Object.fromEntries(
  Array.from({ length: 21 }, (_, n) => [
    `flows/q${n}.yaml`,
    `inputs: {}\nresult: { approved: =v.approved }\nsteps: [${
      n === 20
        ? ask('a', 'v')
        : `{ id: a, flow: q${n + 1}, output: w }, { id: b, flow: q${n + 1}, output: v }`
    }]`,
  ]),
);
const VERDICT = formOf({ verdict: { type: 'string', enum: ['approve', 'reject'] } });
check('DECISION_IGNORED', {
  reported: {
    'before a payment': flow(`${FIRST}, ${PAY}`),
    'before a task that gets all variables': bpmn([START, person('u'), A, path('start', 'u', 'a')], FORM),
    'if only another field is read': flow(
      `${ask('a', 'r')}, ${use('r.note')}`,
      formOf({ approved: { type: 'boolean' }, note: { type: 'string' } }),
    ),
    'under any name': flow(`${FIRST}, ${PAY}`, formOf({ klopt: { type: 'boolean' } })),
    'in an optional box beside a remark': flow(
      `${FIRST}, ${PAY}`,
      formOf({ fine: { type: 'boolean' }, comment: { type: 'string' } }, []),
    ),
    'in a choice that can refuse': flow(`${FIRST}, ${PAY}`, formOf({ action: { enum: ['pay', 'refuse'] } })),
    'in a choice of yes or no': flow(`${FIRST}, ${PAY}`, formOf({ answer: { enum: ['yes', 'no'] } })),
    'if a German No has lost its end': flow(
      `${FIRST}, ${choose('not(genehmigt)', MAIL)}, ${PAY}`,
      formOf({ genehmigt: { type: 'boolean' } }),
    ),
    'if a Yes is rejected': flow(`${FIRST}, ${choose('approved', '{ end: rejected }')}, ${PAY}`),
    'if only the arrow of the No has a condition': bpmn(
      [START, person('u'), A, B, path('start', 'u', 'a'), link('u', 'b', when('not(approved)'))],
      FORM,
    ),
    'if it is tested after the payment': flow(`${FIRST}, ${MAIL}, ${PAY}, ${choose('approved', GET)}`),
    'if it is tested after a step that is named as a payment': flow(
      `${FIRST}, { call: bank, name: Send the payout }, ${STOP}`,
    ),
    'if it is tested after a payment in German': flow(
      `${FIRST}, { call: a, name: Betrag auszahlen }, ${STOP}`,
    ),
    'if a No leaves the loop': flow(
      `{ repeat: { at-most: 3 }, steps: [${FIRST}, ${choose('not(approved)', 'break')}] }, ${PAY}`,
    ),
    'if a list of approvers can end without a Yes': flow(
      `{ for-each: _who, in: =o, one-by-one: true, steps: [${FIRST}, ${choose('approved', 'break')}] }, ${PAY}`,
    ),
    'in the caller': flow(`{ flow: q, output: r }, ${PAY}`, called('fine: =v.approved')),
    'if the No has lost its end': flow(`${FIRST}, ${choose('verdict = "reject"', MAIL)}, ${PAY}`, VERDICT),
  },
  quiet: {
    'if nothing follows': flow(FIRST),
    'in one of several required fields': flow(
      `${FIRST}, ${PAY}`,
      formOf({ street: { type: 'string' }, isBusiness: { type: 'boolean' } }),
    ),
    'in a box that must be ticked': flow(
      `${FIRST}, ${PAY}`,
      formOf({ termsAccepted: { type: 'boolean', const: true } }),
    ),
    'in a field that asks for an approval': flow(
      `${FIRST}, ${choose('needsApproval', '{ user-task: Sign }')}, ${PAY}`,
      formOf({ needsApproval: { type: 'boolean' } }),
    ),
    'if a later test may reject a Yes': flow(
      `${FIRST}, ${choose('not(approved)', 'end')}, ${choose('o', '{ end: rejected }')}, ${PAY}`,
    ),
    'in a field that is only stored': flow(
      `${FIRST}, ${PAY}`,
      formOf({ unit: { type: 'string', enum: ['a', 'b'] } }),
    ),
    'if the caller tests it': flow(`{ flow: q, output: r }, ${choose('r.v.approved', PAY)}`, called('v: =v')),
    'if the No fails': flow(`{ try: [${FIRST}, ${choose('not(approved)', '{ fail: NO }')}] }, ${PAY}`),
    'if other work comes before the test': flow(`${FIRST}, ${MAIL}, ${STOP}, ${PAY}`),
    'if a German name only sounds like a payment': flow(
      `${FIRST}, { call: a, name: Aktuelle Kennzahlen }, { call: b, name: Bericht erstatten }, ${STOP}, ${PAY}`,
    ),
    'if a fee comes before the test': flow(`${FIRST}, { call: charge-fee }, ${STOP}, ${PAY}`),
    'if the payment gets the decision': flow(`${FIRST}, { call: pay, input: { v: =approved } }, ${STOP}`),
    'if the payment is for those who were not asked': flow(
      `${set('approved', 'false')}, ${choose('o', FIRST)}, ${choose('not(o)', PAY)}, ${STOP}, ${MAIL}`,
    ),
    'if only a Yes pays': flow(`${FIRST}, ${choose('approved', PAY)}, ${MAIL}`),
    'if a No is put right': flow(`${FIRST}, ${choose('not(approved)', GET)}, ${PAY}`),
    'if a loop asks again': flow(`{ repeat: { until: =approved }, steps: [${FIRST}] }, ${PAY}`),
    'if only a Yes leaves the loop': flow(
      `{ repeat: { while: =true }, steps: [${FIRST}, ${choose('approved', 'break')}, ${MAIL}] }, ${PAY}`,
    ),
  },
});

test('a decision is followed through flows that each call the next one twice', () => {
  const findings = checkPaths(modelOf(flow(`{ flow: q0, output: r }, ${PAY}`, NESTED)), { operator: null });
  assert.ok(findings.some(({ message }) => /"r\.approved" .* is never read/.test(message)));
});

const reminded = (wait, steps = '{ call: remind, input: none }') =>
  `{ try: [${wait}], on-timeout: { after: P1D, steps: [${steps}] } }`;
const TASK = '{ user-task: Sign }';
check('REMINDER_INTERRUPTS', {
  reported: {
    'on a user task': flow(reminded(TASK)),
    'in German': flow(reminded(TASK, '{ call: erinnerung }')),
    'on a wait, before the main path': flow(`${reminded(WAIT)}, ${PAY}`),
  },
  quiet: {
    'at a deadline': flow(`${reminded(TASK, MAIL)}, ${PAY}`),
    'if the loop asks again': flow(`{ repeat: { at-most: 3 }, steps: [${reminded(`${TASK}, break`)}] }`),
    'if it waits again': flow(reminded(WAIT, '{ call: remind }, { id: again, wait: in }')),
    'as the last word to a sender': flow(`${reminded(WAIT, '{ call: remind }, end')}, ${PAY}`),
  },
});

const until = (condition, steps) => `{ repeat: { until: '=${condition}' }, steps: [${steps}] }`;
const retried = (count) =>
  bpmn([
    START + script('n', 'tries', '0') + output('a', 'r') + script('k', count, 'tries + 1'),
    boundary('t', 'a', '<errorEventDefinition/>') + path('start', 'n', 'a', 'end') + path('t', 'k', 'g'),
    ...again('3 > tries', 'a'),
  ]);
check('LOOP_CONDITION_FIXED', {
  reported: {
    'if a poll has another output': flow(`${GET}, ${until('r.isDone', '{ call: poll, output: s }')}`),
    'if another property is set': flow(`${GET}, ${until('r.isDone', '{ set: { r.count: 1 } }')}`),
    'in a cycle': bpmn([
      START,
      output('a', 'r'),
      B,
      path('start', 'a', 'b', 'g'),
      ...again('not(r.isDone)', 'b'),
    ]),
    'in a retry that does not count': retried('other'),
    'before a break': flow(`${GET}, ${until('false', `${PAY}, ${choose('r.isDone', 'break')}`)}`),
    'in a counter beside a result': flow(`${set('n', '0')}, ${until('r.isDone or n > 3', GET)}`),
    'in a result beside a counter': flow(`${GET}, ${until('r.isDone or loopCounter > 3', PAY)}`),
  },
  quiet: {
    'if it is constant': flow(until('false', WAIT)),
    'if it reads the time': flow(until('now() > o', WAIT)),
    'if it reads the counter': flow(until('loopCounter > o', PAY)),
    'if a result is merged': flow(
      `${set('isDone', 'false')}, ${until('isDone', '{ call: a, merge: true }')}`,
    ),
    'if a branch beside it writes': {
      ...CHANNELS,
      'flows/p.yaml': `variables: { m: { shared: true } }\nsteps: [{ parallel: [[${WAIT}], [${until('m != null', PAY)}]] }]`,
    },
    'in a retry that counts': retried('tries'),
    'before a break that can come': flow(until('false', `${GET}, ${choose('r.isDone', 'break')}`)),
    'in an input beside a result': flow(until('r.isDone or o', GET)),
    'in a fetched setting beside a result': flow(
      `{ call: settings, output: s }, ${until('r.isDone or s.isQuick', GET)}`,
    ),
    'at a fixed choice inside a cycle': bpmn([
      START + output('a', 'r') + reader('b', '1') + '<exclusiveGateway id="x" default="x-g"/>',
      path('start', 'a', 'x', 'g') + link('x', 'b', when('isLarge')) + link('b', 'g'),
      ...again('not(r.isDone)', 'a'),
    ]),
  },
});

const each = (steps, list = 'o') => `{ for-each: line, in: '=${list}', steps: [${steps}] }`;
check('ITEM_UNUSED', {
  reported: { 'if the list is sent in its place': flow(each(use('o'))) },
  quiet: {
    'if an inner step reads it': flow(each(`{ try: [${use('line.id')}] }`)),
    'if a condition reads it': flow(each(choose('line > 1', PAY))),
    'if all variables are sent': flow(each('{ call: a }')),
    'if the counter is read': flow(each(use('o[loopCounter]'))),
    'over a range': flow(each(PAY, 'for i in 1..o return i')),
  },
});

const tried = (steps, handler, more = '') => `{ try: [${steps}], on-error: { ${more}steps: [${handler}] } }`;
const waitFirst = (steps) => `{ wait: [{ channel: in, variable: m }, { timer: P1D, steps: [${steps}] }] }`;
const race = (one, other) => `{ parallel: { any: [[${one}], [${other}]] } }`;
const DAY = '{ wait: { timer: P1D } }';
check('WRITE_SKIPPED', {
  reported: {
    'after a race with a timer': flow(`${race(GET, DAY)}, ${use('r.id')}`),
    'after a race with another output': flow(
      `${race('{ call: b, output: s }', `${MAIL}, ${GET}`)}, ${use('r')}`,
    ),
    'in the handler of the call': flow(tried(GET, use('r.id'))),
    'after a handler': flow(`${tried(GET, MAIL)}, ${choose('o', PAY)}, ${use('r.id')}`),
    'after a handler in a loop': flow(
      each(`${tried('{ call: get, input: { v: =line }, output: r }', MAIL)}, ${use('r')}`),
    ),
    'after a handler in the same round': flow(until('false', `${tried(GET, MAIL)}, ${use('r')}`)),
    'after a handler in one branch': flow(`{ parallel: [[${tried(GET, MAIL)}, ${use('r')}], [${PAY}]] }`),
    'after a reminder that interrupts': flow(
      `{ try: [${FIRST}], on-timeout: { after: P1D, steps: [${MAIL}] } }, ${STOP}, ${PAY}`,
    ),
    'after the timer of a wait': flow(`${waitFirst(MAIL)}, ${use('m.id')}`),
    'in a set, after a guarded read': flow(
      `${choose('o', GET)}, ${choose('o = true', use('r'))}, ${set('id', 'r.id')}`,
    ),
    'past a choice': flow(`${choose('o', GET)}, ${use('r.id')}`),
    'in a result': {
      'flows/p.yaml': `inputs: { o: Any }\nresult: { id: =r.id }\nsteps: [${choose('o', 'end')}, ${GET}]`,
    },
    'after a boundary event': bpmn([
      START + output('a', 'r') + B + reader('c', 'r.id') + boundary('t', 'a', '<errorEventDefinition/>'),
      path('start', 'a', 'c') + path('t', 'b', 'c'),
    ]),
  },
  quiet: {
    'if an earlier step of the try has written it': flow(tried(`${GET}, ${PAY}`, use('r.id'))),
    'if the flow fails after the write': flow(
      tried(`${GET}, ${choose('o', '{ fail: NO }')}`, use('r.id'), 'code: NO, '),
    ),
    'if each branch of a race writes it': flow(`${race(GET, '{ call: b, output: r }')}, ${use('r')}`),
    'if it is written before the race': flow(`${set('r', '0')}, ${race(GET, DAY)}, ${use('r')}`),
    'if it is written before the wait that races': flow(`${race(`${GET}, ${WAIT}`, DAY)}, ${use('r')}`),
    'if the other branch of a race fails': flow(`${race(GET, `${DAY}, { fail: LATE }`)}, ${use('r')}`),
    'if the other branch of a race only reminds': flow(
      `${race(GET, until('false', `${DAY}, ${MAIL}`))}, ${use('r')}`,
    ),
    'if the winner of a race is tested': flow(`${race(GET, DAY)}, ${choose('r != null', use('r.id'))}`),
    'if the handler ends': flow(`${tried(GET, 'end')}, ${use('r.id')}`),
    'if the timer ends': flow(`${waitFirst('end')}, ${use('m.id')}`),
    'if a flag guards it': flow(
      `${set('isOk', 'true')}, ${tried(GET, set('isOk', 'false'))}, ${choose('isOk', use('r.id'))}`,
    ),
    'under the same condition': flow(`${choose('o', GET)}, ${choose('o = true', use('r.id'))}`),
    'under the same condition in the expression': flow(
      `${choose('o', GET)}, ${use('if o then r.id else 0')}`,
    ),
    'if each case writes it': flow(
      `${choose('o = 1', GET, ', { when: =o = 2, steps: [{ call: b, output: r }] }')}, ${use('r')}`,
    ),
    'after a reminder': flow(
      `{ try: [${GET}], on-timeout: { after: P1D, continue: true, steps: [${MAIL}] } }, ${use('r')}`,
    ),
    'if another branch writes it': flow(`{ parallel: [[${GET}], [${tried(PAY, MAIL)}]] }, ${use('r')}`),
    'if a loop repeats until it has the value': flow(`${until('r != null', tried(GET, DAY))}, ${use('r')}`),
    'if a loop repeats until a flag is set': flow(
      `${set('isOk', 'false')}, ${until('isOk', tried(`${GET}, ${set('isOk', 'true')}`, DAY))}, ${use('r')}`,
    ),
    'if the handler begins the next round': flow(
      `${until('false', `${tried(GET, 'next')}, break`)}, ${use('r')}`,
    ),
    'if a loop writes it': flow(`${choose('o', 'end')}, ${until('r.isDone', GET)}, ${use('r')}`),
    'if the first round writes it': flow(until('r.isDone', `${choose('loopCounter = 1', GET)}, ${use('r')}`)),
    'if a caller may give it': { 'flows/p.yaml': `steps: [${choose('isStale', GET)}, ${use('r')}]` },
  },
});

const add = (value) => `{ id: add, set: { all: '=${value}' } }`;
const chat = (loop, steps = `${WAIT}, ${add('append(all, m)')}`) =>
  flow(`${set('all', '[]')}, { repeat: { ${loop} }, steps: [${steps}] }`);
check('LIST_GROWS', {
  reported: {
    'until a last message': chat('until: =m.isLast'),
    'with a high at-most': chat('until: =m.isLast, at-most: 1001'),
    'until a high count': chat('until: =count(all) >= 10000, at-most: 10000'),
    'below a high count': chat('while: =1001 > count(all)'),
    'by flatten': chat('while: =true', `${WAIT}, ${add('flatten([all, m])')}`),
    'without duplicates': chat('while: =true', `${WAIT}, ${add('distinct values(append(all, m))')}`),
    'in an inner block': chat('while: =true', `{ try: [${add('concatenate(all, [o])')}] }, ${WAIT}`),
    'in a cycle': bpmn(
      [
        START,
        RECEIVE,
        script('k', 'all', 'append(all, m)'),
        path('start', 'w', 'k', 'g'),
        ...again('m.hasMore', 'w'),
      ],
      CHANNELS,
    ),
  },
  quiet: {
    'with at-most': chat('until: =m.isLast, at-most: 9'),
    'until a count': chat('until: =count(all) >= 1000, at-most: 10000'),
    'with a high count and a low at-most': chat('until: =count(all) >= 10000, at-most: 1000'),
    'until a count or a high amount': chat('until: =count(all) >= 9 or m.amount > 5000'),
    'with a counter': chat('until: =n > 9', `${WAIT}, ${add('append(all, m)')}, ${set('n', 'n + 1')}`),
    'if it is cut': chat('while: =true', `${WAIT}, ${add('sublist(append(all, m), -1)')}`),
    'if it is emptied': chat(
      'while: =true',
      `${WAIT}, ${add('append(all, m)')}, { id: empty, set: { all: [] } }`,
    ),
    'without messages': chat('until: =r.isLast', `${GET}, ${add('concatenate(all, r.items)')}`),
  },
});

const readers = (length) =>
  Array.from({ length }, (_, index) => `{ id: s${index}, call: a, input: { v: =r } }`).join(', ');

if (isFullRun) {
  test('a result that a thousand steps read is followed to all of them', () => {
    assert.deepEqual(checkPaths(modelOf(flow(`${GET}, ${readers(1_200)}`)), { operator: null }), []);
  });

  test('lint says when a process has too many paths to follow', () => {
    const steps = `${choose('o', GET)}, ${choose('o = true', readers(1_200))}`;
    const { message, isAdvice } = lintModel(modelOf(flow(steps)), { operator: null }).at(-1);
    assert.match(message, /may miss a value that is lost or not set/);
    assert.equal(isAdvice, true);
  });
}

const NEXT = '{ id: more, wait: [{ id: got, channel: in, variable: m }, { timer: P1D, steps: [LATE] }] }';
const collecting = (step, late = '', bound = 'at-most: 9') =>
  flow(
    `${WAIT}, { set: { sum: 0, isLate: false } }, { repeat: { ${bound} }, steps: [${step}, ${NEXT.replace('LATE', late)}] }`,
  );
const ADD = set('sum', 'sum + m.amount');

check('MESSAGE_ADDED_AGAIN', {
  reported: {
    'after a timer without steps': collecting(ADD),
    'after a reminder': collecting(ADD, `${MAIL}, next`),
    'after the timeout of a try': flow(
      `${WAIT}, ${set('sum', '0')}, { repeat: { until: =sum > 9 }, steps: [${ADD},
        { try: [{ id: got, wait: in, variable: m }], on-timeout: { after: P1D, steps: [${MAIL}] } }] }`,
    ),
  },
  quiet: {
    'if the timer ends the loop': collecting(ADD, 'break'),
    'if the timer replaces the message': collecting(ADD, set('m', '{amount: 0}')),
    'if the last message is only sent again': collecting(use('m.amount')),
    'if the message is cleared once it is added': collecting(`${ADD}, ${set('m', '{amount: 0}')}`),
    'if only the highest bid is kept': collecting(set('sum', 'max(sum, m.amount)')),
    'if the expression decides whether to add': collecting(
      set('sum', 'if o.isNew then sum + m.amount else sum'),
    ),
    'if the timer makes the loop end': collecting(ADD, set('isLate', 'true'), 'until: =isLate = true'),
    'if a condition decides whether to add': collecting(choose('m.amount > 0', ADD)),
  },
});

const paying = (first, second, by = 'o.by') =>
  flow(choose(`${by} = "giftCard"`, first, `, { when: '=${by} = "invoice"', steps: [${second}] }`));
const [CARD, INVOICE] = [
  '{ call: pay, id: take-gift-card, input: none }',
  '{ call: pay, name: Send invoice, input: none }',
];

check('CASES_SWAPPED', {
  reported: { 'if each case has the step of the other': paying(INVOICE, CARD) },
  quiet: {
    'if each case has its own step': paying(CARD, INVOICE),
    'if only one case names the other value': paying(INVOICE, MAIL),
    'if the value says what has failed': paying(INVOICE, CARD, 'o.failedMethod'),
    'if the value says who has acted': paying(INVOICE, CARD, 'o.refusedBy'),
    'if the steps change to the other value': paying(
      INVOICE.replace('Send', 'Switch to'),
      CARD.replace('take', 'set'),
    ),
    'if a case names its own value too': paying(`${INVOICE}, ${CARD.replace('take', 'void')}`, CARD),
  },
});

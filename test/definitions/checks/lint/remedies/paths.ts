/** Applies the remedies for paths that meet, and for values that are lost, fixed or not set. */
import assert from 'node:assert/strict';
import { callsOf, PACKAGE } from '../../../notations/flows/flow-package.ts';
import { APPROVAL, ask, FORM } from '../../paths/approvals.ts';
import { A, add, B, boundary, bpmn, C, completes, END, HOUR, link, path, START, when } from './bpmn-parts.ts';
import { calls, flow, KEY, LATER, receive, remedy, sends, start } from './remedy.ts';

const NEWEST = { 'package.yaml': PACKAGE.replace('5', '6') };
const split = (kind, flows) => [
  START,
  `<${kind}Gateway id="g"${kind === 'inclusive' ? ' default="g-end"' : ''}/>`,
  A,
  B,
  C,
  path('start', 'g'),
  flows,
];
const MEETING = link('a', 'c') + link('b', 'c');
const joined = (kind) => [MEETING, `<${kind}Gateway id="j"/>${path('a', 'j', 'c')}${link('b', 'j')}`];

remedy(
  'join them with a parallel gateway first',
  bpmn(split('parallel', link('g', 'a') + link('g', 'b') + MEETING), NEWEST),
  joined('parallel'),
  completes('a b c'),
);
remedy(
  'join them with an inclusive gateway first',
  bpmn(
    split(
      'inclusive',
      link('g', 'a', when('x > 0')) +
        link('g', 'b', when('y')) +
        END +
        link('g', 'end') +
        link('c', 'end') +
        MEETING,
    ),
    NEWEST,
  ),
  joined('inclusive'),
  completes('a b c', (p) => start(p, { x: 1, y: true })),
);

const KILL = '<endEvent id="won"><terminateEventDefinition/></endEvent>';
const RACE = START + '<parallelGateway id="g"/>' + A + B + path('start', 'g', 'a') + link('g', 'b');
remedy(
  'let the winner of a race terminate a sub-process',
  bpmn([RACE, C, KILL, MEETING, link('c', 'won')], NEWEST),
  bpmn([
    `<startEvent id="s"/><subProcess id="race">${RACE}${KILL}${link('a', 'won')}${link('b', 'won')}</subProcess>`,
    C + END + path('s', 'race', 'c', 'end'),
  ]),
  (p) => assert.equal(start(p).answer('a').answer('c').status, 'completed'),
);

const LATE = `<boundaryEvent id="t" attachedToRef="a" cancelActivity="false">${HOUR}</boundaryEvent>`;
const reminded = bpmn(
  [START, A, B, C, END, LATE, path('start', 'a', 'c', 'end'), path('t', 'b', 'c')],
  NEWEST,
);
remedy(
  'an end event of its own',
  reminded,
  [link('b', 'c'), `<endEvent id="e"/>${link('b', 'e')}`],
  calls((p) => start(p).fire('t').answer('b').answer('a'), 'a b c'),
);
remedy('let the event interrupt', reminded, [' cancelActivity="false"', ''], (p) =>
  assert.equal(start(p).fire('t').answer('b').answer('c').status, 'completed'),
);

remedy(
  'so nobody can answer afterwards; add continue: true',
  flow(
    '{ try: [{ id: ask, user-task: Sign, assignee: ann }], on-timeout: { id: t, after: P1D, steps: [{ call: remind }] } }, { call: pay }',
    NEWEST,
  ),
  ['after:', 'continue: true, after:'],
  calls((p) => start(p).fire('t').answer('call-remind'), 'remind'),
);
remedy(
  'write cancelActivity="false"',
  bpmn(
    [START, APPROVAL, A, B, boundary('remind', 'ask', HOUR), path('start', 'ask', 'a'), path('remind', 'b')],
    NEWEST,
  ),
  ['attachedToRef', 'cancelActivity="false" attachedToRef'],
  calls((p) => start(p).fire('remind').answer('b').complete('ask'), 'b a'),
);

const ARROWS = link('ask', 'a') + link('ask', 'b');
const arrows = bpmn([START, APPROVAL, A, B, path('start', 'ask'), ARROWS], NEWEST);
remedy(
  'through an exclusive gateway with conditions',
  arrows,
  [
    ARROWS,
    `<exclusiveGateway id="g" default="g-b"/>${path('ask', 'g', 'b')}${link('g', 'a', when('approved'))}`,
  ],
  calls((p) => start(p).complete('ask', { approved: false }), 'b'),
);
remedy(
  'a parallel gateway if all should run',
  arrows,
  [ARROWS, link('g', 'b'), ...add('<parallelGateway id="g"/>', path('ask', 'g', 'a'))],
  calls((p) => start(p).complete('ask'), 'b a'),
);

// --- decisions

const PAY = '{ call: pay, input: none }';
const stopAt = (name) => `{ choose: [{ when: =not(${name}), steps: [{ end: no-${name.length} }] }] }`;
const paysNothing = (run) => (p) => {
  run(start(p).complete('first', { approved: false }));
  assert.deepEqual([callsOf(p).includes('pay'), p.status], [false, 'completed']);
};

const twice = flow(`${ask('first')}, ${ask('second')}, ${stopAt('approved')}, ${PAY}`, FORM);
remedy(
  'give each an output of its own',
  twice,
  [ask('first'), ask('first', 'a'), 'not(approved)', 'not(a.approved and approved)'],
  paysNothing((p) => p.complete('second', { approved: true })),
);
remedy(
  'test the first value before',
  twice,
  [ask('second'), `{ id: early, choose: [{ when: =not(approved), steps: [end] }] }, ${ask('second')}`],
  paysNothing(() => null),
);
remedy(
  'test it after each run',
  flow(`{ repeat: { at-most: 2 }, steps: [${ask('first')}] }, ${stopAt('approved')}, ${PAY}`, FORM),
  [`] }, ${stopAt('approved')}`, `, ${stopAt('approved')}] }`],
  paysNothing(() => null),
);
const unread = flow(`${ask('first')}, ${PAY}`, FORM);
remedy(
  'test it in a condition first',
  unread,
  [PAY, `${stopAt('approved')}, ${PAY}`],
  paysNothing(() => null),
);
remedy(
  'pass it on by name',
  unread,
  ['none', '{ approved: =approved }'],
  sends((p) => start(p).complete('first', { approved: false }), { approved: false }),
);
remedy(
  'move the test before that step',
  flow(`${ask('first')}, ${PAY}, ${stopAt('approved')}`, FORM),
  [`${PAY}, ${stopAt('approved')}`, `${stopAt('approved')}, ${PAY}`],
  paysNothing(() => null),
);
remedy(
  'end the path of the No',
  flow(`${ask('first')}, { choose: [{ when: =not(approved), steps: [{ call: mail }] }] }, ${PAY}`, FORM),
  ['{ call: mail }', '{ call: mail }, end'],
  paysNothing((p) => p.answer('call-mail')),
);

// --- loops

remedy(
  'as the output of the step that gets it',
  flow(
    '{ call: a, output: job }, { repeat: { until: =job.isDone }, steps: [{ call: b, input: { id: =job.id } }] }, { call: c }',
  ),
  ['call: b', 'call: b, output: job'],
  calls((p) => start(p).answer('call-a', { id: 1 }).answer('call-b', { isDone: true }), 'a b c'),
);
const sameRuns = flow(
  '{ for-each: line, in: =order.lines, one-by-one: true, steps: [{ call: a, input: { of: =order } }] }',
);
const order = { lines: [7] };
remedy(
  'use the item',
  sameRuns,
  ['of: =order', 'of: =line'],
  sends((p) => start(p, { order }), { of: 7 }),
);
remedy(
  'begin its name with _',
  sameRuns,
  ['for-each: line', 'for-each: _line'],
  calls((p) => start(p, { order }), 'a'),
);

const chat = flow(
  `{ start: in, variable: o, alias: { id: =o.id } }, { set: { all: [] } }, { repeat: { while: =true }, steps: [{ id: w, wait: later, variable: m${KEY} }, { id: add, set: { all: '=append(all, m)' } }, { call: a, input: { all: =all } }] }`,
  LATER,
);
const message = { id: 'A', text: 'long' };
remedy('end the loop at a count', chat, ['while: =true', 'until: =count(all) = 1'], (p) =>
  assert.equal(receive(p).deliver('w', message).answer('call-a').status, 'completed'),
);
remedy(
  'keep only their ids',
  chat,
  ['all, m)', 'all, m.id)'],
  sends((p) => receive(p).deliver('w', message), { all: ['A'] }),
);

// --- reads

const skipped = flow(
  '{ try: [{ call: a, output: r }], on-error: { steps: [{ call: b }] } }, { call: c, input: { id: =r.id } }',
  NEWEST,
);
const fails = (p) => start(p).fail('call-a', 'X').answer('call-b');
remedy('end that path before the read', skipped, ['{ call: b }', '{ call: b }, end'], calls(fails, 'a b'));
remedy(
  'set the variable on it',
  skipped,
  ['{ call: b }', "{ call: b }, { set: { r: '={id: 0}' } }"],
  sends(fails, { id: 0 }),
);
remedy(
  'test the variable with != null',
  skipped,
  ['=r.id', '=if r != null then r.id else 0'],
  sends(fails, { id: 0 }),
);

// --- cases and timers

const swapped = {
  ...NEWEST,
  'flows/p.yaml': `inputs: { by: string }
steps: [{ choose: [{ when: =by = "one", steps: [{ call: two }] }, { when: =by = "two", steps: [{ call: one }] }] }]`,
};
const byOne = (p) => start(p, { by: 'one' });
remedy('exchange the two conditions', swapped, [/"one"(.*)"two"/, '"two"$1"one"'], calls(byOne, 'one'));
remedy('after its own case', swapped, ['call: two', 'call: two, name: Replace one'], calls(byOne, 'two'));

const summing = flow(
  `{ start: in, variable: o, alias: { id: =o.id } }, { set: { sum: 0, m: 1 } }, { repeat: { at-most: 2 }, steps: [{ set: { sum: =sum + m } },
    { wait: [{ channel: later, variable: m${KEY} }, { timer: P1D, id: t, steps: [] }] }] }, { call: a, input: { sum: =sum } }`,
  { ...LATER, ...NEWEST },
);
remedy(
  'end the loop on that path',
  summing,
  ['steps: []', 'steps: [break]'],
  sends((p) => receive(p).fire('t'), { sum: 1 }),
);
remedy(
  'set the variable there',
  summing,
  ['steps: []', 'steps: [{ set: { m: 0 } }]'],
  sends((p) => receive(p).fire('t').fire('t'), { sum: 1 }),
);

const alerting = flow(
  `{ try: [{ call: a }], on-timeout: { id: t, every: 0 6 * * * UTC, steps: [{ send: b }] } }, { call: b }`,
  NEWEST,
);
remedy('to repeat it, add continue: true', alerting, ['every:', 'continue: true, every:'], (p) =>
  assert.equal(start(p).fire('t').answer('call-a').answer('call-b').status, 'completed'),
);
remedy('or else give this path an end', alerting, ['{ send: b }', '$&, { end: late }'], (p) =>
  assert.equal(start(p).fire('t').status, 'completed'),
);

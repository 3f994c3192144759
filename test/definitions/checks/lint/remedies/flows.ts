/** Applies the remedies for the steps and variables of flows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeBody } from '../../../../../engine/codec/codec.ts';
import { instanceOf, lint, PACKAGE } from '../../../notations/flows/flow-package.ts';
import { calls, flow, IN, KEY, LATER, receive, remedy, sends, start } from './remedy.ts';

const caught = (steps, code) =>
  flow(`{ try: [${steps}], on-error: { code: '${code}', steps: [{ call: handle }] } }`);

// --- keys that mislead

remedy(
  'write input: none',
  flow('{ call: a, input: {} }'),
  ['{}', 'none'],
  sends((p) => start(p, { account: 1 }), {}),
);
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
  'which follows its variables',
  {
    'flows/p.yaml': `variables: { grace: { shared: true } }
steps:
  - set: { grace: '=duration("PT1H")' }
  - parallel:
      - [{ id: t, wait: { timer: { after: =grace } } }, { call: b }]
      - [{ call: a }, { id: longer, set: { grace: '=duration("PT3H")' } }]`,
  },
  ['after: =grace', 'at: =now() + grace'],
  (p) => assert.equal(start(p).answer('call-a').wait('timer', 't').dueAtMs - p.nowMs, 3 * 3_600_000),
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
    "{ start: in, alias: { id: =payload.id } }, { wait: later, type: 'paid.*', alias: { id: =payload.id } }, { call: a }",
    LATER,
  ),
  ['type:', 'type-pattern:'],
  calls((p) => receive(p).deliver('wait-later', { id: 'A' }, 'paid.card'), 'a'),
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
  remedy(
    advice,
    flow(`{ start: in, variable: order }, { user-task: Check, candidate-groups: sales, ${setting} }`, IN),
    edit,
    (p) => assert.ok(JSON.stringify(receive(p).allWaits).includes(value)),
  );
}
remedy(
  'applies only to a message on a channel; remove it',
  flow('{ id: t, wait: { timer: PT1H, redactors: [x] } }, { call: a }'),
  [', redactors: [x]', ''],
  calls((p) => start(p).fire('t'), 'a'),
);
remedy(
  'write one handler for each code',
  caught('{ call: a }', 'X,Y'),
  [/\{ code: 'X,Y'.*?\] \}/, '[{ code: X, steps: [{ call: x }] }, { code: Y, steps: [{ call: y }] }]'],
  calls((p) => start(p).fail('call-a', 'Y'), 'a y'),
);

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
const WITHOUT_HANDLER = [/\{ try: \[(.*)\], on-error.*\} \}/, '$1'];
remedy(
  'the engine does not throw that code there; remove it',
  caught('{ call: a }', 'SUTRA.NO.SUCH_THING'),
  WITHOUT_HANDLER,
  calls(start, 'a'),
);
remedy(
  'has a retry with attempts; remove it',
  {
    ...caught('{ call: a }', 'SUTRA.EXTERNAL_TASK.TERMINAL'),
    channels: ["{ name: a, transport: http, bind: 'https://shop.example/a' }"],
  },
  WITHOUT_HANDLER,
  calls(start, 'a'),
);
for (const [step, response, mended] of [
  ['{ call: a }', ", response: { result: '={blocked: body.blocked}' }", 'transport: http, codec: json'],
  [
    '{ call: a, output: customer }, { call: b, input: { id: =customer.id } }',
    '',
    'codec: json, transport: http',
  ],
  ['{ call: a, merge: true }, { call: b, input: { id: =customerId } }', '', "transport: http, codec: 'json'"],
]) {
  const channel = `{ name: a, transport: http, bind: 'https://shop.example/a'${response} }`;
  remedy(
    'give the channel codec: json',
    flow(step, { channels: [channel] }),
    ['transport: http', mended],
    (_, { channels }) => {
      const read = (type, body) => decodeBody(channels.get('a'), type, Buffer.from(body));
      assert.deepEqual(read('text/plain', '{"blocked":true}'), { blocked: true });
      assert.throws(() => read('text/html', '<p>Back soon</p>'), { code: 'SUTRA.CODEC.JSON_INVALID' });
    },
  );
}
remedy(
  'map the status to accept',
  flow('{ call: a }', {
    channels: [
      "{ name: a, transport: http, bind: 'https://shop.example/a', response: { statuses: { 202: wait } } }",
    ],
  }),
  ['202: wait', '202: accept'],
  (_, { channels }) => assert.equal(channels.get('a').connector.statuses.get('202').kind, 'accept'),
);
remedy(
  'remove one of the two',
  caught(
    `{ id: inner, try: [{ call: a, timeout: PT1H }], on-error: { code: ${TIMEOUT}, steps: [{ call: b }] } }`,
    TIMEOUT,
  ),
  WITHOUT_HANDLER,
  calls((p) => start(p).fire('call-a'), 'a b'),
);
const STRAY = ', { code: OTHER, steps: [{ call: other }] }';
for (const [edit, expected] of [
  [[STRAY, ''], 'handle'],
  [['OTHER', 'DECLINED'], 'other'],
]) {
  remedy(
    'correct the code or remove it',
    flow(
      `{ try: [{ choose: [{ when: =late, steps: [{ fail: LATE }] }] }, { fail: DECLINED }], on-error: [{ code: LATE, steps: [{ call: handle }] }${STRAY}] }`,
    ),
    edit,
    calls((p) => start(p, { late: expected === 'handle' }), expected),
  );
}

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
const waiting = (ofStart, ofWait) =>
  flow(`{ start: in, variable: o${ofStart} }, { wait: later${ofWait} }, { call: a }`, LATER);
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

test('the reply of a timer is idle, because it does not answer the branch that loses', () => {
  const branches = `[{ wait: later${KEY} }, { call: a }], [{ wait: { timer: PT1S } }, { reply: =1 }]`;
  const files = flow(`{ start: in, variable: o }, { parallel: { any: [${branches}] } }`, {
    channels: [STORED, LATER.channels[1]],
  });
  assert.ok(lint(files).some(({ message }) => message.includes('reply has no effect')));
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
remedy(
  'name it as in item.x',
  flow(`${loop('')}, { call: use, input: { found: '=rows[x > 1]' } }`),
  ['[x >', '[item.x >'],
  sends((p) => start(p, { rows: [{ x: 1 }, { x: 2 }] }), { found: [{ x: 2 }] }),
);
remedy(
  'depends on their order',
  declaring(
    'x: {}',
    "{ parallel: [[{ call: a, output: x }], [{ call: b, input: { found: '=rows[x > 1]' } }]] }, { call: use }",
  ),
  ['{}', '{ shared: true }'],
  sends((p) => start(p, { rows: [{ x: 2 }] }), { found: [{ x: 2 }] }),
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
remedy('in quotes', flow(`{ set: { x: ["a"] } }, ${USE}`), ['["a"]', `'=["a"]'`], sends(start, { x: ['a'] }));

remedy(
  'read it before the wait',
  declaring('x: { transient: true }', `{ set: { x: 1 } }, { call: a }, ${USE}`),
  [`{ call: a }, ${USE}`, `${USE}, { call: a }`],
  sends(start, { x: 1 }),
);
for (const [step, key] of [
  ['call: unbook', 'input: { x: =x }'],
  ['send: unbook', "body: '={ x: x }'"],
]) {
  remedy(
    'name what it needs under the input of a call or the body of a send',
    flow(
      `{ start: in }, { set: { x: 1 } }, { call: book, compensate: [{ ${step} }] }, { call: a, merge: true }, { compensate: all }`,
      { channels: [...IN.channels, '{ name: unbook, transport: pull }'] },
    ),
    [step, `${step}, ${key}`],
    sends((p) => receive(p).answer('call-book').answer('call-a', { x: 2 }), { x: 1 }),
  );
}
remedy(
  'write `(if c.paid = null then <default> else c.paid)`',
  flow('{ start: in, variable: c }, { choose: [{ when: =c.paid < 5, steps: [{ call: remind }] }] }', {
    channels: ['{ name: in, transport: http, schema: claim }'],
    'schemas/claim/default.json': '{ "type": "object", "properties": { "paid": { "type": "number" } } }',
  }),
  ['c.paid', '(if c.paid = null then 0 else c.paid)'],
  calls(receive, 'remind'),
);

// --- secrets

const startWithCard = (instance) => start(instance, { card: '4242' });
const withCard = (steps) => ({
  'flows/p.yaml': `variables: { card: { sensitive: true } }\nsteps: [${steps}]`,
});

remedy(
  'declare paid: { shows: [owner] } under variables',
  withCard('{ call: a, input: { card: =card }, output: paid }, { user-task: Check, assignee: =paid.owner }'),
  ['variables: {', '$& paid: { shows: [owner] },'],
  calls(startWithCard, 'a'),
  { accepted: 'SUTRA.LINT.RETENTION_MISSING' },
);
remedy(
  'list what it needs under input',
  withCard('{ call: a, input: { card: =card } }, { call: b }'),
  ['call: b', '$&, input: none'],
  calls(startWithCard, 'a'),
  { accepted: 'SUTRA.LINT.RETENTION_MISSING' },
);

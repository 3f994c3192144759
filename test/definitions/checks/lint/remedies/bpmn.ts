/** Applies the remedies for graphs and attributes that only BPMN can express. */
import assert from 'node:assert/strict';
import { call, start as startOn } from '../../../../support/packages.ts';
import {
  A,
  add,
  B,
  boundary,
  bpmn,
  C,
  CHOICE,
  completes,
  END,
  extended,
  HOUR,
  link,
  path,
  START,
  when,
} from './bpmn-parts.ts';
import { calls, IN, LATER, receive, remedy, sends, start } from './remedy.ts';

// --- conditions

const branches = (from) => link(from, 'a', when('x > 1')) + link(from, 'b', when('1 > x'));
const undecided = bpmn([START, CHOICE, A, B, path('start', 'g'), branches('g')]);
remedy(
  'the default and take its condition away',
  undecided,
  ['id="g"', 'id="g" default="g-b"', when('1 > x'), ''],
  completes('b'),
);
remedy(
  'add a default flow, or',
  undecided,
  ['id="g"', 'id="g" default="g-c"', ...add(C, path('g', 'c'))],
  completes('c'),
);
remedy('none of its 2 conditions holds', undecided, ['1 > x', 'not(x > 1)'], completes('b'));
remedy(
  'put an exclusive gateway with a default flow after it',
  bpmn([START, A, B, branches('start')]),
  [
    branches('start'),
    `<exclusiveGateway id="g" default="g-c"/>${C}${path('start', 'g', 'c')}${branches('g')}`,
  ],
  completes('c'),
);
const guarded = bpmn([START, CHOICE, A, path('start', 'g'), link('g', 'a', when('x > 1'))]);
remedy('take the condition away', guarded, [when('x > 1'), ''], completes('a'));
remedy(
  'add a default flow',
  guarded,
  ['id="g"', 'id="g" default="g-b"', ...add(B, path('g', 'b'))],
  completes('b'),
);
remedy(
  'take the condition away or put an exclusive gateway with a default flow after it',
  bpmn([START, A, link('start', 'a', when('x > 1'))]),
  [
    'sourceRef="start"',
    'sourceRef="g"',
    ...add('<exclusiveGateway id="g" default="g-b"/>', B, path('start', 'g', 'b')),
  ],
  completes('b'),
);

// --- ends, loops and joins

const stopping = bpmn([START, A, END, path('start', 'a'), path('start', 'end')]);
remedy('or to an end event', stopping, add(path('a', 'end')), completes('a'));
remedy('connect it to what comes next', stopping, add(B, path('a', 'b', 'end')), completes('a b'));

const COUNT = `<scriptTask id="count" scriptFormat="feel">${extended('<q:output variable="x"/>')}<script>=x + 1</script></scriptTask>`;
const circle = bpmn([START, COUNT, CHOICE, path('start', 'count', 'g', 'count')]);
remedy(
  'lead a flow out of it',
  circle,
  ['id="g"', 'id="g" default="g-count"', ...add(A, link('g', 'a', when('x > 3')))],
  completes('a'),
);
remedy(
  'nothing waits',
  circle,
  [CHOICE, `<intermediateCatchEvent id="g">${HOUR}</intermediateCatchEvent>`],
  (p) => assert.equal(start(p, { x: 0 }).fire('g').variables.x, 2),
);

const JOIN = '<parallelGateway id="join"/>';
const MERGE = '<exclusiveGateway id="join"/>';
const meeting = (...more) =>
  bpmn([START, A, B, C, path('start', 'g', 'a', 'join', 'c'), path('b', 'join'), ...more]);
remedy(
  'join these with an exclusive gateway',
  meeting('<exclusiveGateway id="g" default="g-a"/>', link('g', 'b', when('x > 1')), JOIN),
  [JOIN, MERGE],
  completes('a c'),
);
remedy(
  'join them with a parallel gateway',
  meeting('<parallelGateway id="g"/>', link('g', 'b'), MERGE),
  [MERGE, JOIN],
  completes('a b c'),
);
const BACK = link('g', 'join', when('3 > x'));
const looping = bpmn([
  START,
  JOIN,
  A,
  COUNT,
  '<exclusiveGateway id="g" default="g-b"/>',
  B,
  path('start', 'join', 'a', 'count', 'g', 'b'),
  BACK,
]);
remedy('join loops and alternatives with an exclusive gateway', looping, [JOIN, MERGE], completes('a a b'));
remedy('or remove the flow', looping, [BACK, ''], completes('a b'), { accepted: 'SUTRA.LINT.END_MISSING' });
const stray = bpmn([START, A, B, path('start', 'a')]);
remedy('connect or remove it', stray, add(path('a', 'b')), completes('a b'));
remedy('connect or remove it', stray, [B, ''], completes('a'));

// --- boundary events and compensation

const isLate = calls((p) => start(p, { x: 1 }).fire('late'), 'a b');
remedy(
  'draw a sequence flow from it',
  bpmn([START, A, path('start', 'a'), boundary('late', 'a', HOUR)]),
  add(B, path('late', 'b')),
  isLate,
);
const LATE = boundary('late', 'count', HOUR) + B + path('late', 'b');
const misplaced = bpmn([START, COUNT, A, path('start', 'count', 'a'), LATE]);
remedy('attach it to another activity', misplaced, ['ToRef="count"', 'ToRef="a"'], isLate);
remedy('another activity or remove it', misplaced, [LATE, ''], completes('a'));

const ERROR = '<errorEventDefinition/>';
const COMPENSATE = '<compensateEventDefinition/>';
const SAGA = [
  START,
  A,
  B,
  path('start', 'a', 'b'),
  boundary('undo', 'a', COMPENSATE),
  C.replace('id=', 'isForCompensation="true" id='),
  '<association id="to-c" sourceRef="undo" targetRef="c"/>',
];
const ASK = `<intermediateThrowEvent id="ask">${COMPENSATE}</intermediateThrowEvent>${path('failed', 'ask')}`;
const isUndone = calls((p) => start(p).answer('a').fail('b', 'X'), 'a b c');
remedy('add a compensation throw event', bpmn(SAGA), add(boundary('failed', 'b', ERROR), ASK), isUndone);
const OUTSIDE = `</subProcess>${boundary('failed', 'part', ERROR)}${ASK}`;
remedy(
  'throw from an event sub-process inside it',
  bpmn([
    '<startEvent id="first"/>',
    END,
    path('first', 'part', 'end'),
    '<subProcess id="part">',
    ...SAGA,
    OUTSIDE,
  ]),
  [
    OUTSIDE,
    `<subProcess id="handler" triggeredByEvent="true"><startEvent id="failed">${ERROR}</startEvent>${ASK}</subProcess></subProcess>`,
  ],
  isUndone,
);

// --- variables

const declared = (attributes) => extended(`<q:variables><q:variable ${attributes}/></q:variables>`);
const USE = call('a', 'a', '<q:param name="n" expression="0"/><q:output variable="r"/>');
const SET = COUNT.replace('x + 1', '7') + path('start', 'count', 'a');
const unread = bpmn([startOn('in'), SET, USE], IN);
remedy('use it or take', unread, ['"0"', '"x"'], sends(receive, { n: 7 }));
remedy('take the element out', unread, [SET, path('start', 'a')], sends(receive, { n: 0 }));
const unused = bpmn([declared('name="x"'), startOn('in'), USE, path('start', 'a')], IN);
remedy('use it or remove', unused, ['"0"', '"x"', path('start', 'a'), SET], sends(receive, { n: 7 }));
remedy('remove the declaration', unused, [declared('name="x"'), ''], sends(receive, { n: 0 }));
remedy(
  '<q:variable name="doctor" sensitive="false" />',
  bpmn([
    declared('name="patient" sensitive="true"'),
    START,
    `<scriptTask id="s">${extended('<q:output variable="doctor"/>')}<script>=patient.doctor</script></scriptTask>`,
    `<userTask id="u">${extended('<q:userTask assignee="=doctor"/>')}</userTask>`,
    path('start', 's', 'u'),
  ]),
  ['</q:variables>', '<q:variable name="doctor" sensitive="false" />$&'],
  (p) => assert.deepEqual([...p.process.secrets.derived], []),
  { accepted: 'SUTRA.LINT.RETENTION_MISSING' },
);

// --- attributes without effect

const alias = (attributes) => `<q:alias name="id" expression="payload.id" ${attributes}/>`;
const waiting = ({ head = '', source = '', key = '', waitSource = '', waitKey = '' }, more = LATER) =>
  bpmn(
    [
      head,
      startOn('in', alias(key), source),
      `<receiveTask id="w">${extended(`<q:source channel="later" ${waitSource}/>${alias(waitKey)}`)}</receiveTask>`,
      A,
      path('start', 'w', 'a'),
    ],
    more,
  );
const isFound = calls((p) => {
  receive(p).send('later', { id: 'A' }, { aliases: [{ name: 'id', value: 'A' }] });
  return p;
}, 'a');
const atWait = (attribute) => ['/></extensionElements></receiveTask>', `${attribute}$&`];

for (const key of ['multi="true"', 'message="payload.id"']) {
  remedy('write it where the process waits', waiting({ key }), [key, '', ...atWait(key)], isFound);
}
const CORRELATE = 'onConflict="correlate"';
remedy(
  'only on a unique alias',
  waiting({ key: CORRELATE }),
  [CORRELATE, `unique="true" ${CORRELATE}`],
  isFound,
);
remedy(
  'write multi="true" if it is for all',
  { ...LATER, 'bpmn/p.bpmn': waiting({})['bpmn/p.bpmn'].replaceAll('payload.id', '&quot;A&quot;') },
  atWait('multi="true"'),
  isFound,
);
for (const [waitSource, key, value, read] of [
  ['dedupKey="payload.id"', 'dedup-key', 'payload.id', ({ dedupKey }) => dedupKey.text],
  ['ack="on-persist"', 'ack-mode', 'on-persist', ({ ackMode }) => ackMode],
]) {
  remedy(
    `write ${key} on the channel`,
    waiting({ waitSource }),
    [waitSource, '', 'name: later,', `$& ${key}: ${value},`],
    (p, { channels }) => {
      isFound(p);
      assert.equal(read(channels.get('later')), value);
    },
  );
}
remedy(
  'declare its variable sensitive',
  waiting({ head: declared('name="payload"'), source: 'dataClass="pii"' }),
  ['dataClass="pii"', '', 'name="payload"', '$& sensitive="true"'],
  (p) => assert.ok(p.process.secrets.names.includes('payload')),
  { accepted: ['SUTRA.LINT.ANSWER_HIDDEN', 'SUTRA.LINT.RETENTION_MISSING'] },
);
remedy(
  'give their channel a schema',
  waiting(
    { head: declared('name="payload" type="string"') },
    { ...LATER, 'schemas/order/default.json': '{ "type": "object" }' },
  ),
  ['type="string"', '', 'name: in,', '$& schema: order,'],
  (_, { channels }) => assert.equal(channels.get('in').schemaName, 'order'),
);
remedy(
  'merge has no effect on a call',
  bpmn([START, call('a', 'a', '<q:source channel="in" merge="true"/>'), path('start', 'a', 'b'), B], IN),
  ['merge="true"', ''],
  (p) => assert.equal(start(p).answer('a', { x: 1 }).variables.x, 1),
);
remedy(
  'waits for an answer; remove it',
  bpmn([startOn('in', '', 'ack="on-complete"'), A, path('start', 'a')], {
    channels: ['{ name: in, transport: local }'],
    'flows/q.yaml': 'steps: [{ send: in }]',
  }),
  ['ack="on-complete"', ''],
  completes('a', receive),
);

// --- warnings of the reader

const line = (task, ...more) => bpmn([START, task, path('start', 'a'), ...more]);
const drawing = line(A)['bpmn/p.bpmn'].replace('"true"', '"false"');
remedy('set it to true to run it', { 'bpmn/p.bpmn': drawing }, ['"false"', '"true"'], completes('a'));
remedy(
  'Export the model again',
  line(A.replace('</serviceTask>', '<outgoing>start-a</outgoing>$&')),
  [/outgoing/g, 'incoming'],
  completes('a'),
);
remedy(
  'choose another name',
  line(call('a', 'a', '<q:header name="sutra-park-x" value="1"/>')),
  ['sutra-park-', ''],
  (p) => assert.equal(start(p).sends[0].headers.x, '1'),
);
const DEFAULT = '<exclusiveGateway id="g" default="g-b"/>';
const doubled = bpmn([START, DEFAULT, A, B, path('start', 'g'), branches('g')]);
remedy('Remove the condition', doubled, [when('1 > x'), ''], completes('b'));
remedy(
  'make another flow the default',
  doubled,
  ['"g-b"', '"g-c"', ...add(C, path('g', 'c'))],
  completes('c'),
);
const unattached = bpmn([...SAGA.slice(0, 4), SAGA[5]]);
remedy(
  'Draw the association',
  unattached,
  add(SAGA[4], SAGA[6], boundary('failed', 'b', ERROR), ASK),
  isUndone,
);
remedy('or remove the activity', unattached, [SAGA[5], ''], completes('a b'));

const TARGET = '<targetRef>kept</targetRef>';
const ASSIGNMENT = '<assignment><from>=7</from><to>kept</to></assignment>';
const writing = (inside) =>
  A.replace('</serviceTask>', `<dataOutputAssociation>${inside}</dataOutputAssociation>$&`);
remedy(
  'or an assignment',
  line(writing(TARGET), '<dataObject id="kept" name="kept"/>', B, path('a', 'b')),
  [TARGET, `$&${ASSIGNMENT}`],
  sends((p) => start(p).answer('a'), { kept: 7 }),
);
const STORE = `<dataStoreReference id="kept" name="kept" dataStoreRef="ds">${extended('<q:store key="=1"/>')}</dataStoreReference>`;
const storing = {
  'bpmn/p.bpmn': line(writing(TARGET + ASSIGNMENT), STORE)['bpmn/p.bpmn'].replace(
    '<process',
    '<dataStore id="ds" name="stok"/>$&',
  ),
  'datastores.yaml': 'datastores: [{ name: stock, type: sql, sql: { url-ref: env:URL } }]',
};
for (const [edit, name] of [
  [['stok', 'stock'], 'stock'],
  [['stock', 'stok'], 'stok'],
]) {
  remedy('List the store, or check its name', storing, edit, (p) =>
    assert.match(JSON.stringify(p.process.nodes.get('a')), new RegExp(`"store":"${name}"`)),
  );
}

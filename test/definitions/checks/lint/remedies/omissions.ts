/** Applies the remedies for entries that an author has left out. */
import assert from 'node:assert/strict';
import { PACKAGE } from '../../../notations/flows/flow-package.ts';
import { APPROVER } from '../approver-table.ts';
import { zonedStore } from '../zoned-store.ts';
import { A, boundary, bpmn, completes, END, path, START } from './bpmn-parts.ts';
import { flow, IN, KEY, LATER, receive, remedy, sends, start } from './remedy.ts';

const ORDERED = '{ start: in, variable: o }';
const waitOf = (p) => p.snapshot.waits[0];

remedy(
  'give it an input "amount"',
  flow(`${ORDERED}, { decide: approver, output: level }, { call: a, input: { level: =level } }`, {
    ...IN,
    ...APPROVER,
  }),
  ['output: level', 'output: level, input: { amount: =o.amount }'],
  sends((p) => receive(p, { amount: 90_000 }), { level: 'manager' }),
);

for (const [advice, key] of [
  ['add a message that reads the key', ', alias: { id: o.id }'],
  ["the instance's key as its expression", ', alias: { id: payload.id }'],
]) {
  remedy(
    advice,
    flow(`${ORDERED}, { call: a, merge: true }, { wait: later${key} }`, LATER),
    [key, KEY],
    (p) => assert.deepEqual(waitOf(receive(p).answer('call-a')).aliases, [{ name: 'id', value: 'A' }]),
  );
}

const CART = '{ start: in, variable: o, alias: { id: o.id } }, { wait: in, alias: { id: payload.id } }';
const CORRELATING = '{ expression: o.id, unique: true, on-conflict: correlate }';
const waitsForA = (p) =>
  assert.deepEqual(
    waitOf(receive(p)).aliases.map(({ name }) => name),
    ['id'],
  );
remedy('with unique: true and on-conflict: correlate', flow(CART, IN), ['o.id', CORRELATING], waitsForA);
remedy(
  'give the wait an alias of that name',
  flow(
    CART.replace('o.id', CORRELATING).replace(
      'id: payload.id',
      'cart: { expression: o.id, message: payload.id }',
    ),
    IN,
  ),
  ['cart:', 'id:'],
  waitsForA,
);

remedy('give it an assignee', flow('{ user-task: Approve }'), ['Approve', 'Approve, assignee: ann'], (p) =>
  assert.equal(waitOf(start(p)).task.assignee, 'ann'),
);

for (const due of ['2030-05-01T17:00:00', '=date and time(date("2030-05-01"), time("17:00:00"))']) {
  remedy(
    due.startsWith('=') ? 'with its zone' : '17:00:00@Europe/Berlin',
    flow(`{ user-task: Approve, assignee: ann, due: '${due}' }`),
    ['17:00:00', '17:00:00@Europe/Berlin'],
    (p) => assert.equal(waitOf(start(p)).task.due, Date.parse('2030-05-01T15:00:00Z')),
  );
}

remedy(
  'write a name such as Europe/London',
  flow(`{ user-task: Approve, assignee: ann, due: '=@"2030-05-01T17:00:00@BST"' }`),
  ['BST', 'Europe/London'],
  (p) => assert.equal(waitOf(start(p)).task.due, Date.parse('2030-05-01T16:00:00Z')),
);

remedy(
  'put the value into the body',
  flow(`${ORDERED}, { call: a, input: { id: =o.id } }`, {
    channels: ["{ name: in, transport: http, bind: 'POST /orders/:id' }"],
  }),
  ['/:id', ''],
  sends(receive, { id: 'A' }),
);

remedy(
  'finds another record if it is made from that; send the key itself',
  { ...zonedStore(), 'package.yaml': PACKAGE.replace('5', '6') },
  ['expression="due"', 'expression="string(due)"'],
  sends((p) => start(p).answer('a', { due: p.sends[0].body.due }), { slot: 7 }),
);

const kindless = bpmn([START, '<task id="t"/>', A, END, path('start', 't', 'a', 'end')]);
remedy('or a manual task', kindless, ['<task', '<manualTask'], completes('a'));

const catcher = boundary('caught', 'a', '<errorEventDefinition errorRef="e"/>');
const catching = bpmn([START, A, END, catcher, path('start', 'a', 'end'), path('caught', 'end')])[
  'bpmn/p.bpmn'
];
remedy(
  'write the errorCode',
  { 'bpmn/p.bpmn': catching.replace('<process', '<error id="e" name="Sold out"/><process') },
  ['name="Sold out"', 'name="Sold out" errorCode="SOLD_OUT"'],
  (p) => assert.equal(p.process.nodes.get('caught').triggers[0].errorCode, 'SOLD_OUT'),
);

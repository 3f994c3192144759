/** Instances that wait inside loops, sub-processes and called processes, with data of every kind, and over two versions. */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { call, flows } from '../../support/packages.ts';
import { bpmn, packageOf, type Story } from './story.ts';

const ends = '<startEvent id="start"/><endEvent id="end"/>';
const always = (target: string) =>
  `<sequenceFlow id="to-${target}" sourceRef="split" targetRef="${target}"><conditionExpression>=true</conditionExpression></sequenceFlow>`;
const square = ({ n }: { n: number }) => n * n;
const squares = (name: string, options: string) => `
  - for-each: n
    in: =[1, 2, 3, 4]
    ${options}
    steps: [{ call: ${name}, input: { n: =n }, output: square }]
    collect: { squares: square }`;
const versioned = (name: string, version: number) => ({
  name,
  steps: ` [{ call: ${name} }, { set: { version: ${version} } }]`,
});

const DISCOUNT = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="rules" name="rules" namespace="urn:test">
  <inputData id="amount" name="amount"><variable name="amount" typeRef="number"/></inputData>
  <decision id="discount" name="Discount">
    <variable name="Discount" typeRef="number"/>
    <informationRequirement><requiredInput href="#amount"/></informationRequirement>
    <decisionTable hitPolicy="UNIQUE">
      <input><inputExpression typeRef="number"><text>amount</text></inputExpression></input>
      <output typeRef="number"/>
      <rule><inputEntry><text>&lt; 100</text></inputEntry><outputEntry><text>0</text></outputEntry></rule>
      <rule><inputEntry><text>&gt;= 100</text></inputEntry><outputEntry><text>0.15</text></outputEntry></rule>
    </decisionTable>
  </decision>
</definitions>`;

export const modelStories: readonly Story[] = [
  {
    name: 'parallel-runs',
    steps: squares('parallel-runs', ''),
    begin: async (client) => {
      const id = await client.start();
      await client.work(square);
      assert.equal((await client.instance(id)).parts.open, 3);
      return { id };
    },
    finish: (client) => Promise.all([1, 2, 3].map(() => client.work(square))),
    variables: { squares: [1, 4, 9, 16] },
  },
  {
    name: 'sequential-runs',
    steps: squares('sequential-runs', 'one-by-one: true'),
    begin: async (client) => ({ id: await client.start(), first: (await client.work(square)).body.n }),
    finish: async (client) => {
      for (const n of [2, 3, 4]) assert.equal((await client.work(square)).body.n, n);
    },
    variables: { squares: [1, 4, 9, 16] },
  },
  {
    name: 'loop',
    steps: ' [{ repeat: { at-most: 3 }, steps: [{ call: loop, input: { n: =loopCounter }, output: last }] }]',
    begin: async (client) => ({ id: await client.start(), first: (await client.work(square)).body.n }),
    finish: async (client) => {
      for (const n of [2, 3]) assert.equal((await client.work(square)).body.n, n);
    },
    variables: { last: 9 },
  },
  {
    name: 'called',
    steps: ' [{ flow: child, input: { n: 3 }, output: { own: =square } }]',
    files: { 'flows/child.yaml': 'steps: [{ call: called, input: { n: =n }, output: square }]' },
    finish: (client) => client.work(square),
    variables: { own: 9 },
  },
  {
    name: 'called-elsewhere',
    begin: async (client) => {
      const steps = ' [{ wait: { signal: priced }, variable: price }]';
      await client.deploy(packageOf({ name: 'library', steps }));
      await client.deploy(packageOf({ name: 'called-elsewhere', steps: ' [{ flow: library }]' }));
      return { id: await client.start() };
    },
    finish: (client) => client.post('/sutra/signals/priced?tenant=acme', { net: 8 }),
    variables: { price: { net: 8 } },
  },
  {
    name: 'compensation',
    steps: `
  - { id: hotel, try: [{ set: { room: 12 } }], compensate: [{ call: compensation, id: free-room }] }
  - { id: flight, try: [{ set: { seat: 3 } }], compensate: [{ call: compensation, id: free-seat }] }
  - compensate: all
  - set: { undone: true }`,
    finish: async (client) => {
      for (const id of ['free-seat', 'free-room']) assert.equal((await client.work()).elementId, id);
    },
    variables: { undone: true },
  },
  {
    name: 'transaction',
    files: bpmn(
      'transaction',
      `${ends}<transaction id="book">
        <startEvent id="in"/><task id="reserve"/><userTask id="confirm"/>
        <endEvent id="give-up"><cancelEventDefinition/></endEvent>
        <boundaryEvent id="undo" attachedToRef="reserve"><compensateEventDefinition/></boundaryEvent>
        <serviceTask id="release" isForCompensation="true" implementation="channel:transaction"/>
        <association id="undo-by" sourceRef="undo" targetRef="release"/>
        ${flows('in -> reserve', 'reserve -> confirm', 'confirm -> give-up')}
      </transaction>
      <boundaryEvent id="cancelled" attachedToRef="book"><cancelEventDefinition/></boundaryEvent>
      ${flows('start -> book', 'book -> end', 'cancelled -> end')}`,
    ),
    finish: async (client, { id }) => {
      await client.completeUserTask(id, 'confirm', { confirmed: false });
      assert.equal((await client.work()).elementId, 'release');
    },
    variables: { confirmed: false },
  },
  {
    name: 'event-sub-process',
    files: bpmn(
      'event-sub-process',
      `${ends}<receiveTask id="receive"><extensionElements>
        <q:source channel="inbox" name="closing"/><q:alias name="case" expression="caseId" message="closing.case"/>
      </extensionElements></receiveTask>
      <subProcess id="on-note" triggeredByEvent="true">
        <startEvent id="noted" isInterrupting="false">
          <extensionElements><q:output variable="note"/></extensionElements><signalEventDefinition signalRef="note"/>
        </startEvent>
        ${call('file', 'event-sub-process')}${flows('noted -> file')}
      </subProcess>
      ${flows('start -> receive', 'receive -> end')}`,
      '<signal id="note" name="note"/>',
    ),
    begin: async (client) => {
      const id = await client.start({ caseId: 'C-1' });
      await client.post('/sutra/signals/note?tenant=acme', 'first');
      await client.tokenAt(id, 'file');
      return { id };
    },
    finish: async (client) => {
      assert.equal((await client.work()).body.note, 'first');
      await client.post('/sutra/signals/note?tenant=acme', 'second');
      assert.equal((await client.work()).body.note, 'second');
      await client.send({ case: 'C-1' });
    },
    variables: { note: 'second', closing: { case: 'C-1' } },
  },
  {
    name: 'joins',
    files: bpmn(
      'joins',
      `${ends}<parallelGateway id="fork"/><inclusiveGateway id="split"/><userTask id="approve"/><task id="skip"/>
      <inclusiveGateway id="merge"/><parallelGateway id="join"/>
      ${['approve', 'skip'].map(always).join('')}
      ${flows('start -> fork', 'fork -> split', 'fork -> join')}
      ${flows('approve -> merge', 'skip -> merge', 'merge -> join', 'join -> end')}`,
    ),
    finish: (client, { id }) => client.completeUserTask(id, 'approve', { approved: true }),
    variables: { approved: true },
  },
  {
    name: 'ad-hoc',
    files: bpmn(
      'ad-hoc',
      `${ends}<adHocSubProcess id="case">${call('check', 'ad-hoc')}</adHocSubProcess>
      ${flows('start -> case', 'case -> end')}`,
    ),
    finish: async (client, { id }) => {
      const path = `/sutra/instances/${id}/ad-hoc/${await client.tokenAt(id, 'case')}`;
      await client.post(`${path}/activities/check`);
      await client.work();
      await client.post(`${path}/complete`);
    },
    variables: { done: true },
  },
  {
    name: 'values',
    hasSecrets: true,
    files: {
      'flows/values.yaml': `audit: true
variables: { card: { sensitive: true } }
steps:
  - set:
      card: ="4111-1111"
      exact: =1234567890123456789012345.000000001
      day: =date("2024-02-28")
      moment: =date and time("2024-03-31T01:30:00@Europe/Berlin")
      span: =duration("P1Y2M")
      large: =string join(for n in 1..3000 return string(n), ",")
  - { call: values, input: { card: =card } }
  - set:
      exactText: =string(exact + 1)
      nextDay: =string(day + duration("P1D"))
      laterHour: =(moment + duration("PT1H")).hour
      months: =span.months
      largeEnd: =substring(large, -9)`,
    },
    finish: async (client) => assert.deepEqual((await client.work()).body, { card: '4111-1111' }),
    variables: {
      card: undefined,
      exactText: '1234567890123456789012346.000000001',
      nextDay: '2024-02-29',
      laterHour: 3,
      months: 2,
      largeEnd: '2999,3000',
    },
  },
  {
    name: 'data-store',
    files: bpmn(
      'data-store',
      `${ends}<dataStoreReference id="item" name="item" dataStoreRef="stock">
        <extensionElements><q:store key="=&quot;S-1&quot;" forUpdate="true"/></extensionElements>
      </dataStoreReference>
      <serviceTask id="fill"><dataOutputAssociation><targetRef>item</targetRef>
        <assignment><from>={count: 5, since: date("2024-01-31")}</from><to>item</to></assignment>
      </dataOutputAssociation></serviceTask>
      <userTask id="pause"/>
      <scriptTask id="read">
        <ioSpecification><dataInput id="record"/><inputSet/><outputSet/></ioSpecification>
        <dataInputAssociation><sourceRef>item</sourceRef><targetRef>record</targetRef></dataInputAssociation>
        <script>={left: record.count, month: record.since.month}</script>
      </scriptTask>
      ${flows('start -> fill', 'fill -> pause', 'pause -> read', 'read -> end')}`,
      '<dataStore id="stock" name="stock"/>',
    ),
    finish: (client, { id }) => client.completeUserTask(id, 'pause'),
    variables: { left: 5, month: 1 },
  },
  {
    name: 'decision',
    steps: ' [{ call: decision }, { decide: Discount, output: discount }]',
    files: { 'rules/discount.dmn': DISCOUNT },
    finish: (client) => client.work(() => ({ amount: 250 })),
    variables: { discount: 0.15 },
  },
  {
    name: 'local',
    steps: `
  - { wait: inbox, variable: ticket, alias: { key: { expression: =key, message: =ticket.key } } }`,
    files: {
      'channels.yaml': 'channels: [{ name: local, transport: pull }, { name: inbox, transport: local }]',
      'flows/sender.yaml': `steps: [{ call: local }, { send: inbox, body: '={key: "L-1"}' }]`,
    },
    begin: async (client) => {
      await client.post('/sutra/processes/sender/start');
      return { id: await client.start({ key: 'L-1' }) };
    },
    finish: (client) => client.work(),
    variables: { ticket: { key: 'L-1' } },
  },
  {
    ...versioned('draining', 1),
    begin: async (client) => {
      const id = await client.start();
      await client.deploy(packageOf(versioned('draining', 2), '2.0.0'));
      return { id };
    },
    finish: async (client, { id }) => {
      const path = `/sutra/deployments/${(await client.instance(id)).deploymentId}`;
      assert.equal((await client.get(path)).state, 'draining');
      await client.work();
      await client.start();
      assert.equal((await client.work()).version, '2.0.0');
      await eventually(async () => (await client.get(path)).state === 'retired');
    },
    variables: { version: 1 },
  },
  {
    ...versioned('migration', 1),
    begin: async (client) => ({
      id: await client.start(),
      deploymentId: await client.deploy(packageOf(versioned('migration', 2), '2.0.0')),
    }),
    finish: async (client, { id, deploymentId }) => {
      await client.post(`/admin/instances/${id}/migrate`, { deploymentId });
      await client.work();
    },
    variables: { version: 2 },
  },
];

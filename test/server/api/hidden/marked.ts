/** A package with a sensitive variable, and things of every kind that carry the marker in it. */
import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { flows, packageFiles } from '../../../support/packages.ts';

export const MARKER = 'card-4111-1111';

const SENSITIVE = { card: { sensitive: true }, businessKey: { sensitive: true } };
const flow = (...steps) => JSON.stringify({ variables: SENSITIVE, audit: true, steps });
/** The model does not tell that this is the card, so a deployment accepts it where nothing could be hidden. */
const UNSEEN = 'get entries(wallet)[1].value';
const copies = { set: { step: '=1', copy: '=card', order: '={id: "A-1", note: "for " + card}' } };
const byCard = { alias: { byCard: { expression: '=payload.card', unique: false } } };

const FLOWS = {
  pay: flow(
    copies,
    { decide: 'risk', input: { number: '=card' }, output: 'risk' },
    {
      call: 'work',
      id: 'work',
      headers: { 'x-card': '=card' },
      alias: { mine: { expression: '=card', unique: false } },
    },
    // It fails, with a message that quotes the value.
    { send: { destination: `=${UNSEEN}` }, id: 'lost' },
  ),
  yearly: flow({ start: { timer: '0 0 1 1 *' } }, { wait: { timer: 'P1D' } }),
  lose: flow(copies, { send: { destination: `=${UNSEEN}` }, id: 'lost' }),
  tell: flow({ send: 'hook', body: '={number: card}' }, { wait: { timer: 'P1D' } }),
  charge: flow({ call: 'hook', input: { number: '=card' } }),
  ask: flow(copies, {
    'user-task': 'Check',
    title: '="Check " + card',
    description: '="Is it " + card',
    'candidate-users': 'ann',
    form: 'check',
  }),
  listen: flow(copies, { wait: 'paid', merge: true }, { wait: { timer: 'P1D' } }),
  late: flow({ wait: 'early', ...byCard }),
  take: flow({ start: 'orders', merge: true, 'dedup-key': '=payload.card' }, copies),
  doom: flow({ start: 'doomed', merge: true }, { send: { destination: `=${UNSEEN}` } }),
  queue: flow({ call: 'limited', input: { id: '=1', card: '=card' } }),
  short: flow(copies),
  keyed: flow(copies, { call: 'work', alias: { id: { expression: '=order.id', unique: false } } }),
  race: flow(
    { parallel: { any: [[{ call: 'undoable', compensate: [{ call: 'work' }] }], [{ wait: 'paid' }]] } },
    { wait: { timer: 'P1D' } },
    { compensate: 'all' },
  ),
};

const RULES = `<definitions xmlns="https://www.omg.org/spec/DMN/20230324/MODEL/" id="rules" name="Rules" namespace="urn:test">
  <inputData id="number" name="number"/>
  <decision id="risk" name="Risk"><informationRequirement><requiredInput href="#number"/></informationRequirement>
    <decisionTable><input><inputExpression><text>number</text></inputExpression></input><output/>
      <rule><inputEntry><text>-</text></inputEntry><outputEntry><text>"low for " + number</text></outputEntry></rule>
    </decisionTable></decision></definitions>`;

const declared = '<q:variables><q:variable name="card" sensitive="true"/></q:variables>';

/** In a model of Camunda 8, the names of signals and messages can be expressions. */
const NAMED = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0"
  xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" q:dialect="camunda8" id="names" targetNamespace="urn:test">
  <signal id="out" name="=${UNSEEN}"/><signal id="in" name="=upper case(${UNSEEN})"/><message id="note" name="=${UNSEEN}"><extensionElements><zeebe:subscription correlationKey="=businessKey"/></extensionElements></message>
  <process id="named" isExecutable="true"><extensionElements>${declared}</extensionElements>
    <startEvent id="start"/><intermediateThrowEvent id="lost"><signalEventDefinition signalRef="out"/></intermediateThrowEvent>
    <intermediateCatchEvent id="work"><signalEventDefinition signalRef="in"/></intermediateCatchEvent>
    <receiveTask id="read" messageRef="note"/>${flows('start -> lost', 'lost -> work', 'lost -> read')}</process></definitions>`;

export const shop = (peerUrl, version = '1.0.0') =>
  packageFiles({
    version,
    channels: `  - { name: work, transport: pull }
  - { name: undoable, transport: pull }
  - { name: limited, transport: pull, task: { concurrency-key: payload.id, max-concurrent-per-key: 1 } }
  - { name: hook, transport: http, bind: "${peerUrl}/hook" }
  - { name: paid, transport: http, bind: POST /paid, ack-mode: on-persist }
  - { name: doomed, transport: http, bind: POST /doomed, ack-mode: on-complete }
  - { name: early, transport: http, bind: POST /early, ack-mode: on-persist, buffer: PT1H, dedup-key: payload.card }
  - { name: orders, transport: http, bind: POST /orders, ack-mode: on-persist, dead-letters: true, schema: order }`,
    processes: {
      free: `<extensionElements>${declared}</extensionElements><startEvent id="start"/>
        <adHocSubProcess id="any"><userTask id="look"/></adHocSubProcess>${flows('start -> any')}`,
    },
    files: {
      ...Object.fromEntries(Object.entries(FLOWS).map(([id, text]) => [`flows/${id}.yaml`, text])),
      'bpmn/named.bpmn': NAMED,
      'rules/risk.dmn': RULES,
      'forms/check.form': JSON.stringify({
        id: 'check',
        type: 'default',
        components: ['copy', 'step'].map((key) => ({ type: 'textfield', key })),
      }),
      'schemas/order/default.json': JSON.stringify({
        type: 'object',
        properties: { card: { enum: ['none'] } },
      }),
    },
  });

/** Each function makes one thing as the administrator, and returns its id. */
export function makers(admin) {
  const post = async (path, body) => {
    const answer = await admin.post(path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  const first = (path, field) => eventually(async () => (await admin.get(path)).body[field][0], path);
  const start = async (processId) => {
    const body = { variables: { card: MARKER, wallet: { card: MARKER } }, businessKey: `key ${MARKER}` };
    return (await post(`/sutra/processes/${processId}/start`, body)).instanceId;
  };
  const taskOf = async (instanceId) =>
    (await first(`/sutra/external-tasks?instanceId=${instanceId}`, 'tasks')).id;
  let many;
  const make = {
    running: () => start('pay'),
    failed: () => start('lose'),
    ended: () => start('short'),
    keyed: async () =>
      (await post('/sutra/processes/keyed/start', { variables: { card: MARKER } })).instanceId,
    asking: () => start('ask'),
    listening: () => start('listen'),
    named: () => start('named'),
    notified: async () => {
      const id = await make.named();
      await post('/engine-rest/message', { messageName: MARKER, processInstanceId: id });
      return id;
    },
    adHoc: () => start('free'),
    task: async () => taskOf(await make.running()),
    limitedTask: async () => taskOf(await start('queue')),
    terminalTask: async () => {
      const path = `/engine-rest/external-task/${await make.task()}`;
      await post(`${path}/lock`, { workerId: 'w', lockDuration: 60_000 });
      const said = { errorMessage: `${MARKER} was declined`, errorDetails: `at ${MARKER}` };
      await post(`${path}/failure`, { workerId: 'w', retries: 0, ...said });
      return path.split('/').at(-1);
    },
    interrupted: async () => {
      const id = await start('race');
      const taskId = await taskOf(id);
      await post(`/engine-rest/external-task/${taskId}/lock`, { workerId: 'w', lockDuration: 60_000 });
      await post(`/sutra/external-tasks/${taskId}/failure`, {
        workerId: 'w',
        errorMessage: MARKER,
        outcome: 'unknown',
      });
      await post('/engine-rest/message', { messageName: 'paid', processInstanceId: id });
      return id;
    },
    stuck: async () =>
      (await admin.get(`/sutra/external-tasks/${await make.terminalTask()}`)).body.instanceId,
    userTask: async () =>
      (await first(`/sutra/user-tasks?instanceId=${await make.asking()}`, 'userTasks')).id,
    request: async () =>
      (await first(`/sutra/deliveries?state=poisoned&instanceId=${await start('charge')}`, 'deliveries')).id,
    delivery: async () =>
      (await first(`/sutra/deliveries?state=poisoned&instanceId=${await start('tell')}`, 'deliveries')).id,
    letter: async () => (await admin.post('/orders', { card: MARKER })).body.attributes.deadLetterId,
    buffered: async () => (await post('/early', { card: MARKER })).messageId,
    record: async () => {
      await admin.call('PUT', '/admin/data-stores/cards/records/1?tenant=test', { value: { card: MARKER } });
      return 'cards';
    },
    operation: async () => {
      const filter = { key: `key ${MARKER}`, processId: 'lose' };
      await make.failed();
      const { id } = await post('/sutra/operations', { action: 'retry', filter });
      await eventually(async () => (await admin.get(`/sutra/operations/${id}`)).body.state === 'done');
      return id;
    },
    // It pauses itself once 50 instances have failed again.
    pausedOperation: async () => {
      await (many ??= Promise.all(Array.from({ length: 60 }, make.failed)));
      const { id } = await post('/sutra/operations', { action: 'retry', filter: { processId: 'lose' } });
      await eventually(async () => (await admin.get(`/sutra/operations/${id}`)).body.state === 'paused');
      return id;
    },
  };
  return make;
}

/** Requests that are nested on one path, and an instance that only listens for messages while it is stuck at a join. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const alias = { ref: '=payload.ref' };
const reply = (id) => ({ reply: `="${id}"`, id });
const asked = (id) => [{ wait: id, id, alias }, reply(`for-${id}`)];
const LAST = reply('for-start');
const block = (id, ...steps) => ({ try: steps, id, 'on-error': { steps: [] } });
const FLOWS = {
  nested: [...asked('one'), ...asked('two'), LAST],
  blocks: [block('first', ...asked('one')), asked('two')[0], block('second', reply('for-two'), LAST)],
  called: [{ flow: 'inner', input: { payload: '=payload' } }, ...asked('two'), LAST],
  'called-later': [...asked('one'), { flow: 'rest', input: { payload: '=payload' } }],
  raced: [...asked('one'), { parallel: { any: [asked('two'), [{ wait: { timer: 'P1D' } }]] } }, LAST],
  'called-callback': [
    ...asked('one'),
    ...asked('two'),
    { flow: 'callback', input: { payload: '=payload' } },
    reply('for-three'),
  ],
  recursive: [...asked('one'), ...asked('two'), { flow: 'again', input: { payload: '=payload' } }, LAST],
  'called-wait': [...asked('one'), { flow: 'second', input: { payload: '=payload' } }, reply('for-two')],
  'called-beside': [
    {
      parallel: [
        [...asked('one'), ...asked('two')],
        [{ wait: 'three', alias }, { flow: 'last' }],
      ],
    },
  ],
  callbacks: [...asked('one'), ...asked('two')],
  'inner-end': [
    ...asked('one'),
    asked('two')[0],
    block('second', { choose: [{ when: '=payload = null', steps: [{ end: 'bad', reply: '=0' }] }] }),
    reply('for-two'),
  ],
};

const flow = (from, to) => `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}"/>`;
/** Only one of the join's two flows gets a token, unless `rescue` leads to the other. */
const joining = (id, { isInterrupting = false, rescue = '' }) => `
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">
  <signal id="note" name="note-${id}"/>
  <process id="${id}" isExecutable="true">
    <startEvent id="s"/><exclusiveGateway id="choice" default="choice-join"/><task id="never"/><parallelGateway id="join"/>
    ${flow('s', 'choice')}${flow('choice', 'join')}${flow('never', 'join')}${rescue}
    <sequenceFlow id="rare" sourceRef="choice" targetRef="never"><conditionExpression>=rare = true</conditionExpression></sequenceFlow>
    <subProcess id="notes" triggeredByEvent="true">
      <startEvent id="noted" isInterrupting="${isInterrupting}"><signalEventDefinition signalRef="note"/></startEvent>
    </subProcess>
  </process>
</definitions>`;

const taking = (tag, id, channel, attributes = '') =>
  `<${tag} id="${id}" ${attributes}><extensionElements><q:source channel="${channel}"/>
    <q:alias name="ref" expression="payload.ref"/></extensionElements><messageEventDefinition/></${tag}>`;
const replying = (id) =>
  `<task id="${id}"><extensionElements><q:reply body='"${id}"'/></extensionElements></task>`;
/** The reply after the block is not on the path of the event sub-process. */
const BESIDE = `
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="t">
  <process id="beside" isExecutable="true">
    ${taking('startEvent', 's', 'beside')}${replying('for-start')}${flow('s', 'block')}${flow('block', 'for-start')}
    <subProcess id="block">
      <startEvent id="in"/><userTask id="look"/>${flow('in', 'look')}
      <subProcess id="aside" triggeredByEvent="true">
        ${taking('startEvent', 'one', 'one', 'isInterrupting="false"')}
        ${taking('intermediateCatchEvent', 'two', 'two')}${replying('for-two')}
        ${taking('intermediateCatchEvent', 'three', 'three')}${replying('for-three')}
        ${flow('one', 'two')}${flow('two', 'for-two')}${flow('for-two', 'three')}${flow('three', 'for-three')}
      </subProcess>
    </subProcess>
  </process>
</definitions>`;

const FILES = {
  'package.yaml': JSON.stringify({ labels: { tenant: 't', module: 'm', version: '1' } }),
  'channels.yaml': JSON.stringify({
    channels: [...Object.keys(FLOWS), 'one', 'two', 'three', 'unawaited', 'beside'].map((name) => ({
      name,
      transport: 'http',
      'ack-mode': ['unawaited', 'beside'].includes(name) ? 'on-persist' : 'on-complete',
    })),
  }),
  'bpmn/beside.bpmn': BESIDE,
  'flows/inner.yaml': JSON.stringify({ steps: asked('one') }),
  'flows/rest.yaml': JSON.stringify({ steps: [...asked('two'), LAST] }),
  'flows/second.yaml': JSON.stringify({ steps: [asked('two')[0]] }),
  'flows/last.yaml': JSON.stringify({ steps: [LAST] }),
  'flows/callback.yaml': JSON.stringify({ steps: [asked('three')[0]] }),
  'flows/again.yaml': JSON.stringify({
    steps: [...asked('three'), { flow: 'again', input: { payload: '=payload' } }],
  }),
  ...Object.fromEntries(
    Object.entries({ ...FLOWS, unawaited: FLOWS.recursive }).map(([name, steps]) => [
      `flows/${name}.yaml`,
      JSON.stringify({ steps: [{ start: name, alias }, ...steps] }),
    ]),
  ),
};

const log = collectingLog();
const linesOf = (pattern) => log.lines.filter((line) => pattern.test(line));
let engine;
before(async () => {
  engine = await TestEngine.start({ database: await anyDatabase()[0].open(), log });
  await engine.deploy(FILES);
});
after(() => engine.stop());

async function repliesOf(name, channels = ['one', 'two']) {
  const post = (channel) => engine.post(`/channels/t/m/${channel}`, { ref: name });
  const started = post(name);
  await eventually(async () => (await engine.get(`/sutra/instances?key=${name}`)).body.instances[0]);
  const answers = [];
  for (const channel of channels) answers.push(await post(channel));
  return [await started, ...answers].map(({ body }) => body);
}

for (const name of ['nested', 'blocks', 'called', 'called-later', 'raced']) {
  it(`the first sender waits for the reply that is left over, in the flow ${name}`, async () => {
    assert.deepEqual(await repliesOf(name), ['for-start', 'for-one', 'for-two']);
  });
}

for (const name of ['callbacks', 'inner-end', 'called-callback']) {
  it(`the first sender gets a callback's reply, without a warning, if none is left over in the flow ${name}`, async () => {
    assert.deepEqual(await repliesOf(name), ['for-one', 'for-one', 'for-two']);
    assert.deepEqual(linesOf(new RegExp(`reply.shared.*"processId":"${name}"`)), []);
  });
}

it('the first sender gets an inner reply, with a warning, if a recursive call comes before the last reply', async () => {
  assert.deepEqual(await repliesOf('recursive'), ['for-one', 'for-one', 'for-two']);
  assert.equal(linesOf(/reply.shared.*"elementId":"for-one".*"processId":"recursive"/).length, 1);
});

it('a sender does not wait for a reply outside the event sub-process that has taken its message', async () => {
  const post = (channel) => engine.post(`/channels/t/m/${channel}`, { ref: 'beside' });
  await post('beside');
  const first = post('one');
  await eventually(async () => {
    const [instance] = (await engine.get('/sutra/instances?key=beside')).body.instances;
    return instance.elementIds.includes('two');
  });
  assert.deepEqual([(await post('two')).body, (await first).body], ['for-two', 'for-two']);
});

it("the first sender gets a callback's reply if the next message comes in a called flow", async () => {
  assert.deepEqual(await repliesOf('called-wait'), ['for-one', 'for-one', 'for-two']);
});

it('the first sender waits for a reply in a flow that another branch calls', async () => {
  const replies = await repliesOf('called-beside', ['one', 'two', 'three']);
  assert.deepEqual(replies, ['for-start', 'for-one', 'for-two', 'for-start']);
});

it('the log does not warn of a shared reply if the first sender does not wait', async () => {
  await repliesOf('unawaited');
  assert.deepEqual(linesOf(/reply.shared.*"processId":"unawaited"/), []);
});

it('the log names each instance that listens while it is stuck at a join, once, and no other', async () => {
  const rescue = `<parallelGateway id="fork"/><userTask id="late"/>${flow('s', 'fork')}${flow('fork', 'late')}${flow('late', 'never')}`;
  await engine.deploy({
    'package.yaml': "labels: { tenant: t, module: joins, version: '1' }",
    'bpmn/stuck.bpmn': joining('stuck', {}),
    'bpmn/guarded.bpmn': joining('guarded', { isInterrupting: true }),
    'bpmn/busy.bpmn': joining('busy', { rescue }),
  });
  const ids = [];
  for (const name of ['guarded', 'busy', 'stuck', 'stuck']) {
    const { body } = await engine.post(`/sutra/processes/${name}/start`, { variables: { rare: false } });
    const changed = await engine.post(`/sutra/instances/${body.instanceId}/variables`, {
      variables: { more: 1 },
    });
    assert.equal(changed.status, 200, JSON.stringify(changed.body));
    assert.equal((await engine.instance(body.instanceId)).status, 'running');
    ids.push(body.instanceId);
  }
  const counts = ids.map((id) => linesOf(new RegExp(`join.stuck.*${id}.*"elementId":"join"`)).length);
  assert.deepEqual(counts, [0, 0, 1, 1]);
});

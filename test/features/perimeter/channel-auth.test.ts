import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from './packages.ts';

const AUTH = "auth: { kind: bearer, reference: 'env:TOKEN' }";
const token = { authorization: 'Bearer token' };
const channel = (name, more, path = name) =>
  `name: ${name}, transport: http, bind: 'POST /${path}', ack-mode: on-persist, ${more}`;
const order = `steps:
  - { start: orders, variable: order }
  - { wait: paid, alias: { id: '="A"' }, intended: ALIAS_CONSTANT }`;

async function start(t) {
  const env = { TOKEN: 'token', SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
  const engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
  t.after(() => engine.stop());
  return engine;
}

const statuses = async (engine) =>
  (await engine.get('/sutra/instances')).body.instances.map(({ status }) => status);

describe("a channel's auth", () => {
  it('holds on the message routes of both Camunda APIs, for starts and for waits', async (t) => {
    const engine = await start(t);
    await engine.deploy(flowPackage([channel('orders', AUTH), channel('paid', AUTH)], { order }));
    const ways = (name) => [
      ['/engine-rest/message', { messageName: name }],
      ['/engine-rest/message', { messageName: name, all: true }],
      ['/v2/messages/correlation', { name, tenantId: 't' }],
      ['/v2/messages/publication', { name, tenantId: 't', timeToLive: 1000 }],
    ];
    const ended = [];
    for (const index of [0, 1, 2, 3]) {
      for (const name of ['orders', 'paid']) {
        const [path, body] = ways(name)[index];
        const before = await statuses(engine);
        for (const headers of [{}, { authorization: 'Bearer wrong' }])
          assert.equal((await engine.post(path, body, headers)).status, 401, path);
        assert.deepEqual(await statuses(engine), before);
        const right = index % 2 === 0 ? token : { 'sutra-channel-authorization': 'Bearer token' };
        assert.ok((await engine.post(path, body, right)).status < 300, path);
      }
      ended.push('completed');
      assert.deepEqual(await statuses(engine), ended);
    }
  });

  it('is checked for all modules before any gets the message', async (t) => {
    const engine = await start(t);
    const flows = { order: 'steps: [{ start: orders }]' };
    await engine.deploy(flowPackage([channel('orders', AUTH)], flows, 'guarded'));
    await engine.deploy(flowPackage([channel('orders', '', 'open')], flows, 'open'));
    assert.equal(
      (await engine.post('/engine-rest/message', { messageName: 'orders', all: true })).status,
      401,
    );
    assert.equal(
      (await engine.post('/v2/messages/publication', { name: 'orders', tenantId: 't' })).status,
      401,
    );
    assert.deepEqual(await statuses(engine), []);
  });

  it('holds on the path of a draining version that had none, and never becomes data', async (t) => {
    const engine = await start(t);
    const flows = {
      order: "steps: [{ start: orders, alias: { headers: '=string(header)' } }, { wait: paid }]",
    };
    await engine.deploy(flowPackage([channel('orders', '', 'old'), channel('paid', '')], flows));
    assert.equal((await engine.post('/old', {})).status, 202);
    await engine.deploy(flowPackage([channel('orders', AUTH), channel('paid', '')], flows, 'shop', '2'));
    assert.equal((await engine.post('/old', {})).status, 401);
    const headers = { 'sutra-channel-authorization': 'Bearer token', 'x-note': 'kept' };
    const { instanceId } = (await engine.post('/old', {}, headers)).body;
    const shown = JSON.stringify(await engine.instance(instanceId));
    assert.match(shown, /kept/);
    assert.doesNotMatch(shown, /Bearer/);
  });

  it('holds for a publication that was buffered before the channel was deployed', async (t) => {
    const engine = await start(t);
    const publish = (n, headers) =>
      engine.post(
        '/v2/messages/publication',
        { name: 'paid', tenantId: 't', correlationKey: 'A', timeToLive: 60_000, variables: { n } },
        headers,
      );
    assert.equal((await publish(1)).status, 200);
    const bpmn = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="urn:t">
      <message id="m" name="paid"><extensionElements><zeebe:subscription correlationKey="=key" /></extensionElements></message>
      <process id="order" isExecutable="true"><startEvent id="s" /><sequenceFlow id="a" sourceRef="s" targetRef="w" /><receiveTask id="w" messageRef="m" /></process></definitions>`;
    await engine.deploy({ ...flowPackage([channel('paid', AUTH)], {}), 'bpmn/order.bpmn': bpmn });
    assert.equal((await publish(2, token)).status, 200);
    const { instanceId } = (await engine.post('/sutra/processes/order/start', { variables: { key: 'A' } }))
      .body;
    assert.equal(await eventually(async () => (await engine.instance(instanceId)).variables.n), 2);
    const [{ id, code }] = (await engine.get('/admin/dead-letters')).body.deadLetters;
    const replay = () => engine.post(`/admin/dead-letters/${id}/replay`, {});
    assert.deepEqual([code, (await replay()).body.code], ['SUTRA.BUFFER.SENDER_UNCHECKED', code]);
    await engine.deploy({ ...flowPackage([channel('paid', '')], {}, 'shop', '2'), 'bpmn/order.bpmn': bpmn });
    await engine.post('/sutra/processes/order/start', { variables: { key: 'A' } });
    const { status, body } = await replay();
    assert.equal(status, 200, JSON.stringify(body));
    assert.equal((await engine.instance(body.instanceId)).variables.n, 1);
  });
});

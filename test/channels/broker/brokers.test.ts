/** RabbitMQ, NATS and MQTT: the rules of every transport, and their own. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { describeTransport } from './behaviour.ts';
import { farEnds } from './far-ends.ts';
import { named, rabbitMqEnds } from './rabbitmq-end.ts';
import { filesOf } from './stage.ts';

it('refuses a deployment whose client library is missing, with the command that installs it', async (test) => {
  const script = (code) => `data:text/javascript,${encodeURIComponent(code)}`;
  const hook = `export const resolve = (name, from, next) => next(name.replace(/^(mqtt|amqplib|@nats-io.*)$/, 'not-installed'), from);`;
  const hiding = script(`import { register } from 'node:module'; register("${script(hook)}");`).replaceAll(
    "'",
    '%27',
  );
  const database = await anyDatabase()[0].create();
  const engine = new EngineProcess(await freePort(), { ...database.env, NODE_OPTIONS: `--import=${hiding}` });
  test.after(() => engine.kill().then(() => database.drop()));
  await engine.start();
  const channels = {
    in: { transport: 'mqtt', direction: 'inbound', bind: engine.url.replace('http', 'mqtt'), topic: 'a' },
  };
  const files = Object.entries(filesOf('main', channels, [{ start: 'in' }, { set: { a: '=1' } }])).map(
    ([path, text]) => ({ path, text }),
  );
  const answer = await fetch(`${engine.url}/admin/deployments`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ files }),
  });
  const { code, detail } = await answer.json();
  assert.equal(code, 'SUTRA.DEPLOYMENT.CLIENT_MISSING');
  assert.match(detail, /npm install mqtt@5/);
});

for (const end of await rabbitMqEnds())
  describeTransport(end, (stage) => {
    it('binds a queue to an exchange, and retries a message that no queue takes', async () => {
      const keyed = (key) => ({ exchange: named('shop'), 'routing-key': key });
      const out = await stage.relay('routed', keyed('order.*'), { ...keyed('invoice'), queue: undefined });
      await stage.peer.publish(
        'order.new',
        { body: '{}', headers: { count: 3, odd: 'a\0b' } },
        named('shop'),
      );
      await stage.deliveryError('routed', /routes the key invoice to no queue/);
      await stage.peer.channel.bindQueue(named('routed-out'), named('shop'), 'invoice');
      const { got } = (await eventually(() => out[0])).body;
      assert.deepEqual([got['routing-key'], got.count, got.odd], ['order.new', '3', 'a\uFFFDb']);
    });

    it("waits for the operator's queue with create: false, and leaves its arguments alone", async () => {
      await stage.engine.deploy(stage.relayFiles('given', { create: false }));
      assert.match((await stage.until('given', 'down', 'inbound'))[0].detail, /no queue .*given-in/);
      await stage.peer.channel.assertQueue(named('given-in'), { durable: true, maxLength: 5 });
      await stage.until('given', 'up');
    });

    it('creates a deleted queue again', async () => {
      await stage.engine.deploy(stage.relayFiles('deleted'));
      await stage.until('deleted', 'up');
      await stage.peer.channel.deleteQueue(named('deleted-out'));
      await stage.send('deleted', { n: 1 });
      await eventually(async () => (await stage.instanceCount('deleted')) === 1);
      await eventually(
        async () => (await stage.rows("SELECT id FROM outbox WHERE module = 'deleted'")).length === 0,
      );
      assert.equal((await stage.peer.channel.checkQueue(named('deleted-out'))).messageCount, 1);
    });
  });

for (const end of farEnds.nats())
  describeTransport(end, (stage) => {
    it('takes a wildcard, and retries a message that no stream stores', async () => {
      await stage.engine.deploy(stage.relayFiles('wild', { subject: 'wild.>' }, { stream: undefined }));
      await stage.until('wild', 'up');
      await stage.peer.publish('wild.a.b', { body: '{}' });
      await stage.deliveryError('wild', /no stream stores subject wild-out/);
      const out = await stage.listen('wild-out');
      assert.equal((await eventually(() => out[0])).body.got.subject, 'wild.a.b');
    });

    it("never changes the operator's stream, and waits for the operator's consumer with create: false", async () => {
      await stage.peer.manager.streams.add({ name: 'GIVEN', subjects: ['given-in'] });
      await stage.engine.deploy(
        stage.relayFiles('given', { stream: 'GIVEN', consumer: 'ours', create: false }, { stream: 'GIVEN' }),
      );
      const details = (await stage.until('given', 'down')).map(({ detail }) => detail);
      assert.deepEqual(details, [
        'stream GIVEN has no consumer ours',
        'stream GIVEN does not store subject given-out',
      ]);
      await stage.peer.manager.consumers.add('GIVEN', { durable_name: 'ours', ack_policy: 'explicit' });
      await stage.until('given', 'up', 'inbound');
    });
  });

for (const end of farEnds.mqtt())
  describeTransport(end, (stage) => {
    it('takes a wildcard, and retries a message to which nobody subscribes', async () => {
      await stage.engine.deploy(stage.relayFiles('wild', { topic: 'wild/+/state' }));
      await stage.until('wild', 'up');
      await stage.peer.publish('wild/7/state', { body: '{}' });
      await stage.deliveryError('wild', /nobody subscribes to topic wild-out/);
      const out = await stage.listen('wild-out');
      assert.equal((await eventually(() => out[0])).body.got.topic, 'wild/7/state');
    });

    it('delivers to nobody with require-subscriber: false', async () => {
      await stage.engine.deploy(stage.relayFiles('unheard', {}, { 'require-subscriber': false }));
      await stage.until('unheard', 'up');
      await stage.send('unheard', {});
      await eventually(async () => (await stage.instanceCount('unheard')) === 1);
      await eventually(
        async () => (await stage.rows("SELECT id FROM outbox WHERE module = 'unheard'")).length === 0,
      );
    });
  });

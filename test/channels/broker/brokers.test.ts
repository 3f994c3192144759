/** RabbitMQ, NATS and MQTT: the rules of every transport, and their own. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { exampleFiles } from '../../console/shop.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { describeTransport } from './behaviour.ts';
import { farEnds } from './far-ends.ts';
import { filesOf } from './stage.ts';

it('names the command that installs a missing client library, and deploys without it only for Kafka', async (test) => {
  const script = (code) => `data:text/javascript,${encodeURIComponent(code)}`;
  const hook = `export const resolve = (name, from, next) => next(name.replace(/^(mqtt|amqplib|kafkajs|@nats-io.*)$/, 'not-installed'), from);`;
  const hiding = script(`import { register } from 'node:module'; register("${script(hook)}");`).replaceAll(
    "'",
    '%27',
  );
  const database = await anyDatabase()[0].create();
  const engine = new EngineProcess(await freePort(), { ...database.env, NODE_OPTIONS: `--import=${hiding}` });
  test.after(() => engine.kill().then(() => database.drop()));
  await engine.start();
  const deploy = async (transport) => {
    const channels = {
      in: { transport, direction: 'inbound', bind: engine.url.replace('http', transport), topic: 'a' },
    };
    const files = Object.entries(filesOf('main', channels, [{ start: 'in' }, { set: { a: '=1' } }])).map(
      ([path, text]) => ({ path, text }),
    );
    const answer = await fetch(`${engine.url}/admin/deployments`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ files }),
    });
    return answer.json();
  };
  const { code, detail } = await deploy('mqtt');
  assert.equal(code, 'SUTRA.DEPLOYMENT.CLIENT_MISSING');
  assert.match(detail, /npm install mqtt@5/);
  const { warnings } = await deploy('kafka');
  assert.deepEqual(
    warnings.map((each) => each.code),
    ['SUTRA.DEPLOYMENT.CHANNEL_DOWN'],
  );
  assert.match(warnings[0].message, /npm install kafkajs@2/);
  assert.deepEqual((await (await fetch(`${engine.url}/sutra/health/ready`)).json()).degraded, ['kafka']);
});

for (const end of farEnds.rabbitmq())
  describeTransport(end, (stage) => {
    it('binds a queue to an exchange, and retries a message that no queue takes', async () => {
      const keyed = (key) => ({ exchange: 'shop', 'routing-key': key });
      const out = await stage.relay('routed', keyed('order.*'), { ...keyed('invoice'), queue: undefined });
      await stage.peer.publish('order.new', { body: '{}', headers: { count: 3, odd: 'a\0b' } }, 'shop');
      await stage.deliveryError('routed', /routes the key invoice to no queue/);
      await stage.peer.channel.bindQueue('routed-out', 'shop', 'invoice');
      const { got } = (await eventually(() => out[0])).body;
      assert.deepEqual([got['routing-key'], got.count, got.odd], ['order.new', '3', 'a\uFFFDb']);
    });

    it("waits for the operator's queue with create: false, and leaves its arguments alone", async () => {
      await stage.engine.deploy(stage.relayFiles('given', { create: false }));
      assert.match((await stage.until('given', 'down', 'inbound'))[0].detail, /no queue .*given-in/);
      await stage.peer.channel.assertQueue('given-in', { durable: true, maxLength: 5 });
      await stage.until('given', 'up');
    });

    it('runs the example', async () => {
      const files = exampleFiles('broker-orders');
      const { bind, auth } = end.channel('any', 'inbound');
      const here = `${bind}\n    auth: ${JSON.stringify(auth)}`;
      await stage.engine.deploy({
        ...files,
        'channels.yaml': files['channels.yaml'].replaceAll(/amqp:.*/g, here),
      });
      await stage.until('broker-orders', 'up');
      const confirmations = await stage.listen('acme.confirmations');
      await stage.listen('acme.stock', ({ id, headers, body }) => {
        const answer = JSON.stringify({ id: `R-${JSON.parse(body).item}` });
        const echo = { 'correlation-id': headers['correlation-id'] };
        void stage.peer.publish(headers['reply-to'], { id, headers: echo, body: answer });
      });
      await stage.peer.publish('acme.orders', { id: 'A-1', body: '{"id":"A-1","item":"pen"}' });
      const { body } = await eventually(() => confirmations[0]);
      assert.deepEqual(body, { orderId: 'A-1', reservationId: 'R-pen' });
    });

    it('tries five times to give a message to a failed instance, and then keeps a dead letter', async () => {
      const channels = { in: end.channel('five-in', 'inbound'), paid: end.channel('five-paid', 'inbound') };
      const alias = { order: '=payload.id' };
      const branches = [
        { steps: [{ wait: 'paid', alias }] },
        { steps: [{ wait: { timer: 'PT0.01S' } }, { send: { destination: '=payload.id' } }] },
      ];
      await stage.engine.deploy(filesOf('five', channels, [{ start: 'in', alias }, { parallel: branches }]));
      await stage.until('five', 'up');
      await stage.send('five', { id: 'A' });
      await eventually(
        async () =>
          (await stage.rows("SELECT id FROM instance WHERE module = 'five' AND status = 'failed'"))[0],
      );
      const refusals = () => stage.metric('sutra_messages_total{outcome="refused"}');
      const known = await refusals();
      await stage.peer.publish('five-paid', { body: '{"id":"A"}' });
      const { code } = await eventually(async () => (await stage.deadLetters('five'))[0]);
      assert.deepEqual([code, await refusals()], ['SUTRA.INBOUND.INSTANCE_FAILED', known + 5]);
    });

    it("leaves a message that is too large to be kept to the queue's dead-letter exchange", async () => {
      await end.server.callErlang(`application set_env [rabbit, max_message_size, ${2 ** 26}]`);
      await stage.connect();
      const { channel } = stage.peer;
      await channel.assertQueue('giant-refused', { durable: true });
      const refused = { deadLetterExchange: '', deadLetterRoutingKey: 'giant-refused' };
      await channel.assertQueue('giant-in', { durable: true, ...refused });
      await stage.relay('giant');
      await stage.peer.publish('giant-in', { body: 'x'.repeat(32 * 2 ** 20 + 1) });
      await eventually(async () => (await channel.checkQueue('giant-refused')).messageCount === 1);
      assert.deepEqual(await stage.deadLetters('giant'), []);
      assert.match(stage.engine.log.lines.join('\n'), /broker\.message-rejected.*PAYLOAD_TOO_LARGE/);
    });

    it('says so when the broker blocks publishers, and delivers afterwards', async (test) => {
      const channels = {
        in: { transport: 'http', bind: 'POST /alarm', 'ack-mode': 'on-persist' },
        out: end.channel('alarm-out', 'outbound'),
      };
      await stage.engine.deploy(
        filesOf('alarm', channels, [{ start: 'in' }, { send: 'out', body: '=payload' }]),
      );
      await stage.until('alarm', 'up');
      const out = await stage.listen('alarm-out');
      const needFree = (bytes) => end.server.callErlang(`rabbit_disk_monitor set_disk_free_limit [${bytes}]`);
      test.after(() => needFree(1));
      await needFree('"100000GB"');
      let sent = 0;
      await eventually(async () => {
        await stage.engine.post('/alarm', (sent += 1));
        return (
          await stage.rows("SELECT id FROM outbox WHERE last_error LIKE '%blocks publishers: low on disk'")
        )[0];
      });
      await needFree(1);
      await eventually(() => new Set(out.map(({ body }) => body)).size === sent);
    });

    it('creates a deleted queue again', async () => {
      await stage.engine.deploy(stage.relayFiles('deleted'));
      await stage.until('deleted', 'up');
      await stage.peer.channel.deleteQueue('deleted-out');
      await stage.send('deleted', { n: 1 });
      await eventually(async () => (await stage.instanceCount('deleted')) === 1);
      await eventually(
        async () => (await stage.rows("SELECT id FROM outbox WHERE module = 'deleted'")).length === 0,
      );
      assert.equal((await stage.peer.channel.checkQueue('deleted-out')).messageCount, 1);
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

    if (anyDatabase()[0].name === 'postgresql')
      it('gives the session to one of two replicas, lets the other send requests, and hands it over', async (test) => {
        // So that a request is sent by the replica that has stored it.
        const env = { SUTRA_OUTBOX_TICK_INTERVAL: 'PT1H' };
        const { replicas, url } = await stage.replicas(test, env, env);
        const channels = { work: end.channel('pair-work', 'both') };
        await replicas[0].deploy(filesOf('pair', channels, [{ call: 'work' }]));
        const stateOf = async (replica) =>
          (await replica.get('/sutra/connections')).body.connections.find(
            ({ direction }) => direction === 'inbound',
          )?.state;
        const states = await eventually(async () => {
          const both = await Promise.all(replicas.map(stateOf));
          return both.includes('up') && both.includes('standby') && both;
        });
        const [active, standby] = states[0] === 'up' ? replicas : replicas.toReversed();
        assert.equal((await standby.get('/sutra/health/ready')).body.degraded, undefined);
        const requests = await stage.listen('pair-work');
        for (let n = 0; n < 20; n += 1) await standby.post('/sutra/processes/main/start', {});
        await eventually(() => requests.length === 20);
        const stopped = active.stop();
        for (const { headers } of requests) {
          const echo = { 'correlation-id': headers['correlation-id'] };
          await stage.peer.publish(headers['reply-to'], { headers: echo, body: '{}' });
        }
        await stopped;
        await stage.until('pair', 'up', 'inbound', standby);
        await eventually(
          async () => (await sql(url, "SELECT id FROM instance WHERE status = 'completed'")).length === 20,
        );
        // An answer that came twice would be one.
        assert.deepEqual(await sql(url, 'SELECT id FROM dead_letter'), []);
        assert.doesNotMatch(replicas.flatMap(({ log }) => log.lines).join(), /broker\.down/);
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

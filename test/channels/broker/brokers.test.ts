/** RabbitMQ, NATS and MQTT: the rules of every transport, and their own. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { deflateSync, gzipSync } from 'node:zlib';
import { exampleFiles } from '../../console/shop.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { sql } from '../../support/own-servers.ts';
import { describeTransport } from './behaviour.ts';
import { deliveryLimit } from './delivery-limit.ts';
import { farEnds } from './far-ends.ts';
import { describeKill } from './killed-engine.ts';
import { filesOf, STARTS, versionOf, type Stage } from './stage.ts';
import { ORDER_STEPS, sendOrder, untilCompleted } from './waiting-and-order.ts';

const QUICK = { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.1S' };

/** Deploys versions of a module on an engine that retires the earlier ones soon. */
async function versions(stage: Stage, test, module: string) {
  const [engine] = (await stage.replicas(test, QUICK)).replicas;
  const query = async (text) => (await engine.engine.database.knex.raw(text)).rows;
  let version = 0;
  const deploy = async (keys, steps = STARTS) => {
    const channels = { in: { ...stage.end.channel(`${module}-in`, 'inbound'), ...keys } };
    await engine.deploy(versionOf((version += 1), module, channels, steps));
  };
  /** Waits until only the places of the last version are left. */
  const settled = async () => {
    const active = "deployment_id = (SELECT id FROM deployment WHERE state = 'active')";
    await eventually(async () => {
      const sources = await query(`SELECT ${active} AS active FROM broker_source`);
      return sources.length === 1 && sources[0].active;
    });
    await stage.until(module, 'up', 'inbound', engine);
  };
  return { engine, query, deploy, settled };
}

/** The module sends each body to the place that the channel computes from it. */
async function computesTarget(stage: Stage, keys, good: string, bad: unknown[]) {
  const channels = {
    in: stage.end.channel('computed-in', 'inbound'),
    out: { ...stage.end.channel('unused', 'outbound'), ...keys },
  };
  const steps = [{ start: 'in' }, { wait: { timer: 'PT0.01S' } }, { send: 'out', body: '=payload' }];
  await stage.engine.deploy(filesOf('computed', channels, steps));
  await stage.until('computed', 'up');
  const out = await stage.listen('computed-eu');
  for (const region of [...bad, good]) await stage.send('computed', { region });
  const { body, headers } = await eventually(() => out[0]);
  assert.deepEqual([body, headers[':target']], [{ region: good }, undefined]);
  const incidents = await eventually(async () => {
    const { incidents: all } = (await stage.engine.get('/sutra/incidents?module=computed')).body;
    return all.length === bad.length && all;
  });
  for (const { code } of incidents) assert.equal(code, 'SUTRA.CORE.TARGET_INVALID');
}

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

const rabbitMq = farEnds.rabbitmq();
describeKill(
  ['http', 'file', 'nats', 'mqtt', ...(isFullRun ? ['kafka'] : [])].flatMap((name) => farEnds[name]()),
  rabbitMq,
);

for (const end of rabbitMq)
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

    it('applies content_encoding, keeps the order behind a large message, and names an encoding that it lacks', async () => {
      const channels = {
        in: end.channel('encoded-in', 'inbound'),
        out: end.channel('encoded-out', 'outbound'),
      };
      const alias = { id: '=payload.id' };
      const waits = [1, 2, 3].map((n) => ({ id: `wait${n}`, wait: 'in', type: `t${n}`, alias }));
      await stage.engine.deploy(
        filesOf('encoded', channels, [
          { start: 'in', type: 't0', alias },
          ...waits,
          { send: 'out', body: '=payload' },
        ]),
      );
      await stage.until('encoded', 'up');
      const out = await stage.listen('encoded-out');
      const json = '{"id":"Köln"}';
      const messages = [
        ['gzip', gzipSync(json.padEnd(2 ** 20))],
        ['binary', Buffer.from(json)],
        ['ISO-8859-1', Buffer.from(json, 'latin1')],
        ['deflate, UTF-8', deflateSync(json)],
        ['zstd', Buffer.from('28b52ffd', 'hex')],
      ];
      for (const [n, [contentEncoding, body]] of messages.entries())
        stage.peer.channel.sendToQueue('encoded-in', body, { contentEncoding, type: `t${n}` });
      assert.deepEqual((await eventually(() => out[0])).body, { id: 'Köln' });
      const letter = await eventually(
        async () => (await stage.rows('SELECT message FROM dead_letter WHERE module = ?', 'encoded'))[0],
      );
      assert.match(letter.message, /"zstd" is not supported/);
    });

    it('computes the routing key', async () => {
      const { channel } = stage.peer;
      await channel.assertExchange('regions', 'topic', { durable: true });
      await channel.assertQueue('computed-eu', { durable: true });
      await channel.bindQueue('computed-eu', 'regions', 'order.eu');
      const key = '=if region = null then null else "order." + region';
      const keys = { queue: undefined, exchange: 'regions', 'routing-key': key };
      await computesTarget(stage, keys, 'eu', [null, 'x'.repeat(300)]);
    });

    it("removes its own binding and queue when a version has others, and not the operator's", async (test) => {
      const { engine, query, deploy, settled } = await versions(stage, test, 'rebound');
      const { channel } = stage.peer;
      const isRouted = async (key) => {
        let isReturned = false;
        channel.once('return', () => (isReturned = true));
        channel.publish('rebound', key, Buffer.from('{}'), { mandatory: true });
        await channel.waitForConfirms();
        channel.removeAllListeners('return');
        return !isReturned;
      };
      const change = async (key, more = {}, steps = STARTS) => {
        await deploy({ exchange: 'rebound', 'routing-key': key, ...more }, steps);
        await settled();
      };
      await change('own', { queue: undefined });
      const [{ endpoint }] = await query('SELECT endpoint FROM broker_source');
      await change('shared');
      await channel.bindQueue('rebound-in', 'rebound', 'shared');
      await change('old', {}, ORDER_STEPS);
      const placed = { headers: { 'message-type': 'placed' }, body: '{"id":1}' };
      await stage.peer.publish('old', placed, 'rebound');
      await eventually(async () => (await query("SELECT id FROM instance WHERE status = 'running'"))[0]);
      await deploy({ exchange: 'rebound', 'routing-key': 'new' }, ORDER_STEPS);
      await stage.untilDetail(
        'rebound',
        /receives the routing key old of rebound until version 3.0.0/,
        engine,
      );
      for (const type of ['paid', 'shipped'])
        await stage.peer.publish('old', { ...placed, headers: { 'message-type': type } }, 'rebound');
      await settled();
      const routed = [];
      for (const key of ['own', 'shared', 'old', 'new']) routed.push(await isRouted(key));
      assert.deepEqual(routed, [false, true, false, true]);
      // Declaring it with other arguments would fail if it were still there.
      await channel.assertQueue(JSON.parse(endpoint).broker.source, { durable: true, maxLength: 1 });
    });

    deliveryLimit(stage, {
      declare: async (queue, test) => {
        const limited = { 'x-queue-type': 'quorum', 'x-delivery-limit': 1 };
        await stage.peer.channel.assertQueue(queue, { durable: true, arguments: limited });
        const timeout = (ms) => end.server.erlang(`application:set_env(rabbit, consumer_timeout, ${ms})`);
        test.after(() => timeout(1_800_000));
        await timeout(1);
        return {};
      },
      // A channel looks for its overdue messages once a minute, at this signal.
      expire: () =>
        end.server.erlang(
          '[begin Each ! tick, catch rabbit_channel:flush(Each) end || Each <- rabbit_channel:list_local()]',
        ),
      closing: /PRECONDITION.FAILED - delivery acknowledgement on channel \d+ timed out/,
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

    it('queues a message for a failed instance, but tries a blocked one five times and then keeps a dead letter', async () => {
      const channels = { in: end.channel('five-in', 'inbound'), paid: end.channel('five-paid', 'inbound') };
      const alias = { order: '=payload.id' };
      const branches = [
        { steps: [{ wait: 'paid', variable: 'payment', alias }] },
        { steps: [{ wait: { timer: 'PT0.01S' } }, { send: { destination: '=payload.id' } }] },
      ];
      await stage.engine.deploy(filesOf('five', channels, [{ start: 'in', alias }, { parallel: branches }]));
      await stage.until('five', 'up');
      await stage.send('five', { id: 'A' });
      const { id } = await eventually(
        async () =>
          (await stage.rows("SELECT id FROM instance WHERE module = 'five' AND status = 'failed'"))[0],
      );
      await stage.peer.publish('five-paid', { body: '{"id":"A"}' });
      await eventually(
        async () => (await stage.rows(`SELECT id FROM buffered_message WHERE instance_id = '${id}'`))[0],
      );
      assert.equal(
        (await stage.engine.post(`/admin/instances/${id}/block`, { reason: 'a test' })).status,
        200,
      );
      const refusals = () => stage.metric('sutra_messages_total{outcome="refused"}');
      const known = await refusals();
      await stage.peer.publish('five-paid', { body: '{"id":"A"}' });
      const { code } = await eventually(async () => (await stage.deadLetters('five'))[0]);
      assert.deepEqual([code, await refusals()], ['SUTRA.INBOUND.INSTANCE_FAILED', known + 5]);
    });

    it("leaves a message that is too large to be kept to the queue's dead-letter exchange", async () => {
      await end.server.erlang(`application:set_env(rabbit, max_message_size, ${2 ** 26})`);
      await stage.connect();
      const { channel } = stage.peer;
      await channel.assertQueue('giant-refused', { durable: true });
      const refused = { deadLetterExchange: '', deadLetterRoutingKey: 'giant-refused' };
      await channel.assertQueue('giant-in', { durable: true, ...refused });
      await stage.relay('giant');
      await stage.peer.publish('giant-in', { body: 'x'.repeat(32 * 2 ** 20 + 1) });
      await eventually(async () => (await channel.checkQueue('giant-refused')).messageCount === 1);
      const [{ id, code }] = await stage.deadLetters('giant');
      assert.equal(code, 'SUTRA.INBOUND.BODY_NOT_KEPT');
      const replay = (correction) => stage.engine.post(`/admin/dead-letters/${id}/replay`, correction);
      assert.deepEqual([(await replay({})).body.code, (await replay({ body: {} })).status], [code, 200]);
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
      const needFree = (bytes) => end.server.erlang(`rabbit_disk_monitor:set_disk_free_limit(${bytes})`);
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
    deliveryLimit(stage, {
      declare: async (subject) => {
        const { manager } = stage.peer;
        await manager.streams.add({ name: subject, subjects: [subject] });
        const limited = { ack_policy: 'explicit', ack_wait: 1e9, max_deliver: 3 };
        for (const name of ['ours', 'idle'])
          await manager.consumers.add(subject, { durable_name: name, ...limited });
        return { stream: subject, consumer: 'ours' };
      },
      // A consumer with the same limits that acknowledges nothing shows when the deliveries would be used up.
      expire: async (subject) => {
        const idle = await stage.peer.manager.jetstream().consumers.get(subject, 'idle');
        while ((await idle.next()).info.deliveryCount < 3);
      },
    });

    it('takes a wildcard, and retries a message that no stream stores', async () => {
      await stage.engine.deploy(stage.relayFiles('wild', { subject: 'wild.>' }, { stream: undefined }));
      await stage.until('wild', 'up');
      await stage.peer.publish('wild.a.b', { body: '{}' });
      await stage.deliveryError('wild', /no stream stores subject wild-out/);
      const out = await stage.listen('wild-out');
      assert.equal((await eventually(() => out[0])).body.got.subject, 'wild.a.b');
    });

    it('computes the subject', async () => {
      const keys = { stream: undefined, subject: '=region' };
      await computesTarget(stage, keys, 'computed-eu', ['a b', '>', '$JS.API.INFO', { a: 1 }]);
    });

    it('begins at the position in start-from', async () => {
      const { manager } = stage.peer;
      await manager.streams.add({ name: 'LOG', subjects: ['log-in'] });
      for (const n of [1, 2, 3]) await stage.send('log', { n });
      const { timestamp } = await manager.streams.getMessage('LOG', { seq: 3 });
      const positions = { logall: 'first', lognumber: 2, logtime: timestamp, lognew: 'new' };
      for (const [module, position] of Object.entries(positions)) {
        const keys = { stream: 'LOG', 'start-from': position };
        await stage.engine.deploy(
          filesOf(module, { in: { ...end.channel('log-in', 'inbound'), ...keys } }, STARTS),
        );
        await stage.until(module, 'up');
      }
      await stage.send('log', { n: 4 });
      const firsts = () =>
        stage.rows(`SELECT min(split_part(dedup_key, ':', 2)) AS first FROM inbox WHERE module LIKE 'log%'
          GROUP BY module HAVING max(split_part(dedup_key, ':', 2)) = '4' ORDER BY first`);
      await eventually(async () => (await firsts()).map(({ first }) => first).join() === '1,2,3,4');
    });

    it('widens its stream, moves its named consumer, and removes those that it no longer wants', async (test) => {
      const { engine, query, deploy, settled } = await versions(stage, test, 'moved');
      const filters = async () =>
        (await stage.peer.manager.consumers.list('MOVED').next()).map(({ config }) => config.filter_subject);
      const change = async (subject, consumer?) => {
        await deploy({ stream: 'MOVED', subject, consumer });
        await settled();
        assert.deepEqual(await filters(), [subject]);
      };
      await change('moved.*');
      await change('moved.>');
      await stage.peer.publish('moved.a.b', { body: '{}' });
      await untilCompleted(query, 'moved', 1);
      await change('other', 'named');
      await stage.untilDetail('moved', /stream MOVED still stores subject moved.>/, engine);
      await change('third', 'named');
    });

    it('takes the messages that a dead replica held before newer ones, and says how a consumer differs', async () => {
      const { manager } = stage.peer;
      await manager.streams.add({ name: 'HELD', subjects: ['held-in', 'held-other'] });
      const given = {
        durable_name: 'given',
        ack_policy: 'explicit',
        ack_wait: 2e9,
        filter_subject: 'held-in',
      };
      await manager.consumers.add('HELD', given);
      await sendOrder(stage, 'held', 1);
      await (await manager.jetstream().consumers.get('HELD', 'given')).next();
      const keys = { ...end.channel('held-in', 'inbound'), stream: 'HELD', consumer: 'given' };
      await stage.engine.deploy(filesOf('held', { in: keys }, ORDER_STEPS));
      await untilCompleted((text) => stage.rows(text), 'held', 1);
      await stage.engine.deploy(versionOf(2, 'held', { in: { ...keys, subject: 'held-other' } }, STARTS));
      await stage.untilDetail('held', /consumer given reads subject held-in, not held-other/);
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

    it('computes the topic', () =>
      computesTarget(stage, { topic: '=region' }, 'computed-eu', ['a/#', '$SYS/x', '']));

    it('ends the session of a topic that a version no longer has', async (test) => {
      const { deploy, settled } = await versions(stage, test, 'retopic');
      for (const topic of ['retopic-out', 'retopic-new']) {
        await deploy({ topic });
        await settled();
      }
      await stage.engine.deploy(stage.relayFiles('retopic'));
      await stage.until('retopic', 'up');
      await stage.send('retopic', {});
      await stage.deliveryError('retopic', /nobody subscribes to topic retopic-out/);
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

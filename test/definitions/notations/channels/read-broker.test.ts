/** The keys of channels on brokers and folders. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readChannels } from '../../../../definitions/notations/channels/read-channels.ts';

const read = (...channels) =>
  readChannels(
    {
      path: 'channels.yaml',
      content: Buffer.from(
        JSON.stringify({ channels: channels.map((keys, index) => ({ name: `c${index}`, ...keys })) }),
      ),
    },
    { tenant: 'acme', module: 'shop', version: '1.0.0' },
  );
const rabbitmq = { transport: 'rabbitmq', direction: 'inbound', bind: 'amqp://mq/vhost', queue: 'a' };
const nats = { transport: 'nats', direction: 'inbound', bind: 'nats://mq:4222', subject: 'a.*', stream: 'A' };
const mqtt = { transport: 'mqtt', direction: 'inbound', bind: 'mqtts://mq', topic: 'a/+/#' };
const kafka = { transport: 'kafka', direction: 'inbound', 'bootstrap.servers': 'a, b:9093', topic: 'a' };
const file = { transport: 'file', direction: 'inbound', bind: 'file:///spool/in' };

it('reads a channel of each transport, and gives replies a place of their own', () => {
  const both = [rabbitmq, { ...nats, subject: 'a' }, { ...mqtt, topic: 'a' }, file].map((keys) => ({
    ...keys,
    direction: 'both',
  }));
  const { findings, channels } = read(rabbitmq, nats, mqtt, file, ...both);
  assert.deepEqual(findings, []);
  assert.deepEqual(
    [...channels.values()].map(({ broker }) => broker.source),
    ['a', 'a.*', 'a/+/#', '.', 'a.replies', 'a.replies', 'a/replies', 'replies'],
  );
});

it("reads the settings of Kafka's own clients", () => {
  const keys = { 'group.id': 'shop.orders', 'auto.offset.reset': 'latest', create: false, tls: {} };
  const { findings, channels } = read({ ...kafka, ...keys });
  const { bind, broker } = channels.get('c0');
  assert.deepEqual(
    [findings, bind, broker.kafka.servers, broker.consumer, broker.kafka.offsetReset],
    [[], 'kafkas://a:9092', ['b:9093'], 'shop.orders', 'latest'],
  );
});

it('reads the spellings of the original format, which have no effect on HTTP', () => {
  const spelled = { singleton: true, consumer: 'exclusive', 'prefetch-count': 3 };
  const login = { host: 'mq', port: 5673, username: 'me', password: '${MQ_PASSWORD}' };
  const { findings, channels } = read(
    { transport: 'rabbitmq', queue: 'a', ...login, ...spelled, singleton: undefined },
    { transport: 'http', ...spelled },
    { ...nats, consumer: 'exclusive' },
  );
  assert.deepEqual(findings, []);
  const { bind, auth, broker } = channels.get('c0');
  assert.deepEqual(
    [bind, auth, broker.isSingleton, broker.prefetch],
    ['amqp://mq:5673', { kind: 'basic', name: 'me', reference: 'env:MQ_PASSWORD' }, true, 3],
  );
  const named = channels.get('c2').broker;
  assert.deepEqual([named.consumer, named.isSingleton], ['exclusive', false]);
});

it('names the one mistake of a channel', () => {
  const cases = [
    [{ ...rabbitmq, bind: undefined }, /KEY_MISSING .*amqp:\/\/host/],
    [
      { ...rabbitmq, bind: 'amqp://me:secret@mq' },
      /BIND_INVALID the bind holds credentials; use auth: with a reference\.$/,
    ],
    [{ ...rabbitmq, bind: 'amqp://mq?heartbeat=0' }, /BIND_INVALID/],
    [{ ...kafka, bind: 'kafka://a' }, /takes the place of bind/],
    [{ ...kafka, 'bootstrap.servers': 'a:9092,b:99999' }, /of host:port/],
    [{ ...kafka, topic: 'a/b' }, /topic must be letters, digits/],
    [{ ...kafka, 'auto.offset.reset': 'none' }, /earliest/],
    [{ ...kafka, 'sasl.mechanism': 'PLAIN' }, /needs auth/],
    [{ ...kafka, direction: 'outbound', 'group.id': 'a' }, /is for channels that take messages in/],
    [{ ...rabbitmq, 'group.id': 'a' }, /is for kafka channels/],
    [{ ...rabbitmq, bind: 'nats://mq' }, /BIND_INVALID/],
    [{ ...rabbitmq, queue: undefined }, /KEY_MISSING .*queue/],
    [{ ...rabbitmq, queue: 'é'.repeat(121) }, /longer than 240 bytes/],
    [{ ...rabbitmq, exchange: 'x' }, /KEY_MISSING .*routing-key/],
    [
      { ...rabbitmq, direction: 'outbound', exchange: 'x', 'routing-key': '' },
      /to a queue or to an exchange/,
    ],
    [{ ...rabbitmq, direction: 'both', 'reply-to': 'a' }, /must differ/],
    [{ ...rabbitmq, 'reply-to': 'b' }, /needs direction: both/],
    [{ ...rabbitmq, topic: 'b' }, /topic is for mqtt, kafka channels/],
    [{ ...rabbitmq, prefetch: 0 }, /VALUE_INVALID/],
    [{ ...rabbitmq, prefetch: 1, 'prefetch-count': 1 }, /another name for prefetch/],
    [{ ...rabbitmq, consumer: 'mine' }, /one of exclusive/],
    [{ ...rabbitmq, direction: 'outbound', singleton: true }, /for channels that take messages in/],
    [{ ...rabbitmq, host: 'mq' }, /takes the place of bind/],
    [{ ...rabbitmq, bind: undefined, host: 'mq/vhost' }, /host must be a name/],
    [{ ...rabbitmq, bind: undefined, host: 'mq', port: 0 }, /1 to 65535/],
    [{ ...rabbitmq, username: 'me' }, /KEY_MISSING .*password/],
    [{ ...nats, subject: '=region' }, /only a channel that sends/],
    [{ ...nats, direction: 'outbound', subject: '=region' }, /remove stream/],
    [{ ...mqtt, direction: 'both', topic: '=region' }, /KEY_MISSING .*reply-to/],
    [{ ...mqtt, direction: 'outbound', topic: '=region +' }, /FEEL/],
    ...['last', 0, '2026-02-30T00:00:00Z', '2026-01-31'].map((at) => [
      { ...nats, 'start-from': at },
      /start-from/,
    ]),
    [{ ...rabbitmq, 'dead-letters': false }, /cannot be false/],
    [{ ...rabbitmq, auth: { kind: 'bearer', reference: 'env:A' } }, /kind basic/],
    [{ ...rabbitmq, tls: { ca: 'env:CA' } }, /begins with amqps/],
    [{ ...nats, stream: undefined }, /KEY_MISSING .*stream/],
    [{ ...nats, direction: 'outbound' }, /without wildcards/],
    [{ ...nats, subject: '$JS.API.>' }, /leading \$/],
    [{ ...mqtt, topic: 'a/#/b' }, /VALUE_INVALID topic/],
    [{ ...mqtt, tls: { ca: '-----BEGIN' } }, /SECRET_LITERAL/],
    [{ ...mqtt, tls: { cert: 'env:A' } }, /KEY_MISSING .*key/],
    [
      { transport: 'file', bind: 'file:///a', direction: 'outbound', cloudevents: { type: 'a' } },
      /mode: structured/,
    ],
    [
      { ...mqtt, direction: 'inbound', topic: 'a', codec: 'csv', csv: { 'per-row': true } },
      /inbound file channel/,
    ],
    [{ ...mqtt, direction: 'inbound', topic: 'a', charset: 'base64' }, /no charset/],
    [{ ...file, bind: 'file://host/share' }, /BIND_INVALID/],
    [{ ...file, bind: 'file:///a%2f..%2fb' }, /BIND_INVALID/],
    [{ ...file, direction: 'both', 'reply-to': '../up' }, /subfolder/],
  ];
  for (const [keys, expected] of cases) {
    const found = read(keys).findings.map(({ code, message }) => `${code} ${message}`);
    assert.equal(found.length, 1, `${JSON.stringify(keys)}: ${found.join('; ')}`);
    assert.match(found[0], expected);
  }
});

it('lets channels share a broker, but not a queue', () => {
  assert.deepEqual(read(rabbitmq, { ...rabbitmq, queue: 'b' }).findings, []);
  assert.deepEqual(
    read(rabbitmq, rabbitmq).findings.map(({ code }) => code),
    ['SUTRA.CHANNELS.BIND_DUPLICATE'],
  );
});

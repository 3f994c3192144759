/** Kafka, against the mock cluster of `kcat`: the rules of every transport, and its own. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import library from 'kafkajs';
import snappy from 'snappyjs';
import { freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { hasKcat } from '../../support/own-kafka.ts';
import { describeTransport } from './behaviour.ts';
import { farEnds } from './far-ends.ts';
import { filesOf, type Stage } from './stage.ts';

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
const TAKE = [{ start: 'in' }, { set: { seen: '=true' } }];

if (hasKcat)
  for (const end of farEnds.kafka())
    describeTransport(end, (stage) => [records(stage), groups(stage), cluster(stage)]);

async function kcatSends(stage: Stage, lines: string[], ...args: string[]): Promise<void> {
  const child = stage.peer.kcat('-P', '-X', 'linger.ms=200', ...args);
  child.stdin.end(lines.join('\n'));
  assert.deepEqual(await once(child, 'exit'), [0, null]);
}

/** The sum of the offsets that the group has committed. */
async function committed(stage: Stage, groupId: string, topic: string): Promise<number> {
  const admin = stage.peer.kafka.admin();
  await admin.connect();
  await admin.fetchTopicOffsets(topic);
  const [{ partitions }] = await admin
    .fetchOffsets({ groupId, topics: [topic] })
    .finally(() => admin.disconnect());
  return partitions.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
}

function records(stage: Stage): void {
  it("takes a record's topic and key from the data, and gives the key the partition that Java's client would", async () => {
    const steps = [{ start: 'in' }, { send: 'out', headers: { 'record-key': '=payload.customer' } }];
    const channels = {
      in: stage.end.channel('hashed-in', 'inbound'),
      out: stage.end.channel('="hashed-" + payload.to', 'outbound'),
    };
    await stage.engine.deploy(filesOf('hashed', channels, steps));
    const [out, theirs] = [await stage.listen('hashed-out'), await stage.listen('hashed-theirs')];
    const keys = numbers(12).map((n) => `Köln ${n}`);
    for (const customer of keys) await stage.send('hashed', { customer, to: 'out' });
    const java = ['-X', 'partitioner=murmur2_random'];
    await kcatSends(
      stage,
      keys.map((key) => `${key}|{}`),
      '-t',
      'hashed-theirs',
      '-K|',
      ...java,
    );
    await eventually(() => out.length === 12 && theirs.length === 12);
    const placed = (list) => Object.fromEntries(list.map(({ key, partition }) => [key, partition]));
    assert.deepEqual(placed(out), placed(theirs));
    assert.equal(out[0].headers['record-key'], undefined);
  });

  it('reads keys, headers and every compression, and a tombstone as null', async () => {
    const out = await stage.relay('packed');
    const text = 'again and '.repeat(2_000);
    const codecs = ['gzip', 'snappy', 'lz4', 'zstd'];
    for (const codec of codecs) {
      const lines = numbers(5).map((n) => `${codec}|${JSON.stringify({ n, text })}`);
      await kcatSends(stage, lines, '-t', 'packed-in', '-p2', '-K|', '-z', codec, '-Ha=1', '-Ha=2', '-Hnull');
    }
    await kcatSends(stage, ['gone|'], '-t', 'packed-in', '-K|', '-Z');
    await eventually(() => out.length === 21);
    const [{ body: tombstone }] = out.splice(
      out.findIndex(({ body }) => body.got['record-key'] === 'gone'),
      1,
    );
    assert.equal(tombstone.payload, null);
    for (const { got, payload } of out.map(({ body }) => body)) {
      const offset = String(codecs.indexOf(got['record-key']) * 5 + payload.n);
      assert.deepEqual(
        [got.topic, got.partition, got.offset, got.a, got.null],
        ['packed-in', '2', offset, '2', undefined],
      );
      assert.ok(payload.text === text);
    }
    // Source: the stream format of snappy-java, which has a header and then blocks with their lengths.
    const blocks = ['one ', 'two'].map((part) => snappy.compress(Buffer.from(part)));
    const header = Buffer.from('82534e41505059000000000100000001', 'hex');
    const stream = Buffer.concat([
      header,
      ...blocks.flatMap((block) => [Buffer.of(0, 0, 0, block.length), block]),
    ]);
    assert.equal(
      String(await library.CompressionCodecs[library.CompressionTypes.Snappy]().decompress(stream)),
      'one two',
    );
  });
}

function groups(stage: Stage): void {
  it('commits no offset past a record that waits, goes on with other partitions, and reads a backlog', async () => {
    const channels = {
      in: { ...stage.end.channel('held-in', 'inbound'), 'group.id': 'held', 'ack-mode': 'on-complete' },
      slow: { transport: 'pull' },
    };
    await stage.engine.deploy(
      filesOf('held', channels, [{ start: 'in' }, { call: 'slow' }, { reply: '=1' }]),
    );
    await stage.until('held', 'up');
    // A record with a reply address is not settled before its instance has replied.
    const write = (partition: number, value: string, headers = {}) =>
      stage.peer.producer.send({
        topic: 'held-in',
        messages: [{ partition, key: value.slice(0, 9), value, headers }],
      });
    await write(0, '"first"', { 'reply-to': 'held-replies' });
    const task = await stage.engine.fetchTask('slow', { asyncResponseTimeout: 'PT30S' });
    await write(0, '"second"');
    await write(1, '"other"');
    await eventually(async () => (await stage.instanceCount('held')) === 3);
    await eventually(async () => (await committed(stage, 'held', 'held-in')) > 0);
    assert.equal(await committed(stage, 'held', 'held-in'), 1);
    await stage.engine.complete(task, {});
    await eventually(async () => (await committed(stage, 'held', 'held-in')) === 3);
    const large = numbers(60).map((n) => JSON.stringify(`${n}`.padEnd(50_000)));
    await kcatSends(
      stage,
      large,
      '-t',
      'held-in',
      '-p3',
      '-z',
      'gzip',
      '-X',
      'message.max.bytes=9000000',
      '-X',
      'batch.size=9000000',
    );
    await write(3, '"last"');
    await eventually(async () => (await committed(stage, 'held', 'held-in')) === 64);
    assert.equal(await stage.instanceCount('held'), 64);
  });

  it('starts at the end with latest, and from then on misses nothing', async () => {
    await stage.send('late', { n: 0 });
    const keys = { 'auto.offset.reset': 'latest', 'group.id': 'late' };
    const out = await stage.relay('late', keys);
    await stage.engine.stop();
    for (const n of [1, 2, 3, 4]) await stage.send('late', { n });
    await stage.startEngine();
    await eventually(async () => out.length >= 4 && (await committed(stage, 'late', 'late-in')) === 5);
    assert.deepEqual(out.map(({ body }) => body.payload.n).sort(), [1, 2, 3, 4]);
  });
}

function cluster(stage: Stage): void {
  const { end } = stage;
  const deployed = async (module: string, keys: object) => {
    const channels = { in: { ...end.channel(`${module}-in`, 'inbound'), ...keys } };
    const files = Object.entries(filesOf(module, channels, TAKE)).map(([path, text]) => ({ path, text }));
    return (await stage.engine.post('/admin/deployments', { files })).body;
  };

  it('goes on to the next bootstrap server, and deploys with a warning if none answers', async () => {
    const closed = `127.0.0.1:${await freePort()}`;
    const next = await deployed('next', {
      bind: undefined,
      'bootstrap.servers': `${closed}, 127.0.0.1:${end.server.port}`,
    });
    assert.deepEqual(next.warnings, []);
    const { warnings } = await deployed('none', { bind: undefined, 'bootstrap.servers': closed });
    assert.deepEqual(
      warnings.map(({ code }) => code),
      ['SUTRA.DEPLOYMENT.CHANNEL_DOWN'],
    );
    assert.match(warnings[0].message, /ECONNREFUSED/);
    await stage.until('none', 'down');
    await stage.until('next', 'up');
  });

  it('is down with a mechanism that the broker lacks', async () => {
    await deployed('scram', { 'sasl.mechanism': 'SCRAM-SHA-512' });
    assert.match(
      (await stage.until('scram', 'down'))[0].detail,
      /does not support the requested SASL mechanism/,
    );
  });

  it('does not connect to an announced broker that the operator has not allowed', async (test) => {
    end.server.announced = 'localhost';
    test.after(() => (end.server.announced = '127.0.0.1'));
    await deployed('announced', {});
    const [{ detail }] = await stage.until('announced', 'down');
    assert.match(detail, /localhost:\d+ is not listed in sutra.outbound.allow/);
  });
}

/** Apache Kafka: the rules of every transport, and its own. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { before, describe, it } from 'node:test';
import library from 'kafkajs';
import snappy from 'snappyjs';
import { anyDatabase } from '../../support/database.ts';
import { freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { hasKafka } from '../../support/own-kafka.ts';
import { describeTransport } from './behaviour.ts';
import { farEnds } from './far-ends.ts';
import { kills } from './kafka-kills.ts';
import { compaction, compression, damage, oversize, transactions } from './kafka-logs.ts';
import { committed, deployed, startAt } from './kafka-stage.ts';
import { filesOf, numbers, versionOf, type OverRestarts, type Stage } from './stage.ts';

if (hasKafka)
  for (const end of farEnds.kafka())
    describeTransport(
      end,
      (stage) => {
        const always = { records, order, groups, sharedGroups, cluster, topics, transactions, damage };
        const inFullRun = {
          compaction,
          compression,
          oversize,
          scram,
          ...(anyDatabase()[0].name === 'postgresql' && { kills }),
        };
        for (const [name, rules] of Object.entries({ ...always, ...(isFullRun && inFullRun) }))
          describe(name, { concurrency: true }, () => {
            // Every channel keeps polling the broker, so those of earlier tests would take most of the processor.
            before(() => stage.clear());
            rules(stage);
          });
      },
      (stage) => [latest(stage)],
    );

async function kcatSends(stage: Stage, lines: string[], ...args: string[]): Promise<void> {
  const child = stage.peer.kcat('-P', '-X', 'linger.ms=200', ...args);
  child.stdin.end(lines.join('\n'));
  assert.deepEqual(await once(child, 'exit'), [0, null]);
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
    await stage.peer.javaProducer().send(
      'hashed-theirs',
      keys.map((key) => ({ key, value: '{}' })),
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

function order(stage: Stage): void {
  const write = (topic: string, partition: number, values: object[]) =>
    stage.peer.write(
      topic,
      values.map(({ type, ...value }) => ({
        partition,
        value: JSON.stringify(value),
        headers: { 'message-type': type },
      })),
    );
  const placed = (ids: unknown[]) => ids.map((id) => ({ type: 'placed', id }));
  const alias = { order: '=payload.id' };
  // A `paid` for this instance is tried five times, which takes over a second.
  const branches = [
    { steps: [{ wait: 'in', type: 'paid', variable: 'payment', alias }] },
    { steps: [{ wait: { timer: 'PT0.01S' } }, { send: { destination: '=payload.id' } }] },
  ];

  for (const ordered of [undefined, false])
    it(
      (ordered ?? true)
        ? "keeps a partition's order behind a record that is tried again, shares commits, and goes on with other partitions"
        : 'lets records pass one that is tried again with ordered: false',
      async () => {
        const module = (ordered ?? true) ? 'lined' : 'unlined';
        const topic = `${module}-in`;
        const channels = { in: { ...stage.end.channel(topic, 'inbound'), ordered } };
        await stage.engine.deploy({
          ...filesOf(module, channels, [{ start: 'in', type: 'placed' }, { set: { seen: '=true' } }]),
          'flows/fails.yaml': JSON.stringify({
            steps: [{ start: 'in', type: 'fails', alias }, { parallel: branches }],
          }),
        });
        await stage.until(module, 'up');
        await write(topic, 0, [{ type: 'fails', id: 'F' }]);
        await eventually(
          async () =>
            (await stage.rows("SELECT 1 FROM instance WHERE module = ? AND status = 'failed'", module))[0],
        );
        await write(topic, 0, [
          ...placed([1, 2]),
          { type: 'paid', id: 'F' },
          ...placed(numbers(40).map((n) => n + 4)),
        ]);
        await write(topic, 1, placed(['other']));
        await eventually(
          async () => (await stage.instanceCount(module)) === 44 && (await stage.deadLetters(module))[0],
        );
        const rows = await stage.rows(
          `SELECT split_part(dedup_key, ':', 2)::integer AS partition, split_part(dedup_key, ':', 3)::integer AS offset,
           xmin::text::integer AS commit, xmin::text::integer > (SELECT xmin::text::integer FROM dead_letter WHERE module = ?) AS "isLater"
         FROM inbox WHERE module = ? ORDER BY 1, 2`,
          module,
          module,
        );
        const later = rows
          .filter(({ isLater }) => isLater)
          .map(({ partition, offset }) => `${partition}:${offset}`);
        assert.deepEqual(later, ordered === false ? [] : numbers(40).map((n) => `0:${n + 4}`));
        if (ordered === false) return;
        const commits = rows.filter(({ partition }) => partition === 0).map(({ commit }) => commit);
        assert.deepEqual(
          commits,
          commits.toSorted((one, other) => one - other),
        );
        assert.ok(new Set(commits).size < 20, `${new Set(commits).size} commits`);
      },
    );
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
      stage.peer.write('held-in', [{ partition, key: value.slice(0, 9), value, headers }]);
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
}

function sharedGroups(stage: Stage): void {
  const fill = (topic: string) =>
    stage.peer.write(
      topic,
      numbers(4).map((partition) => ({ partition, value: '{}' })),
    );
  const says = (module: string, note: RegExp) =>
    eventually(async () => (await stage.until(module, 'up')).some(({ detail }) => note.test(detail)));

  /** Joins a group with librdkafka, and returns the growing set of the partitions that it has read. */
  const joinWithKcat = (test, group: string, topic: string) => {
    const settings = ['auto.offset.reset=earliest', 'session.timeout.ms=6000', 'heartbeat.interval.ms=500'];
    const other = stage.peer.kcat(
      ...settings.flatMap((each) => ['-X', each]),
      '-u',
      '-f%p',
      '-G',
      group,
      topic,
    );
    test.after(() => other.kill('SIGKILL'));
    const read = new Set();
    other.stdout.on('data', (digits) =>
      String(digits)
        .split('')
        .forEach((digit) => read.add(digit)),
    );
    return read;
  };

  it('reads every partition that librdkafka assigns as the leader of the group', async (test) => {
    await fill('led-other');
    await fill('led-in');
    const read = joinWithKcat(test, 'led', 'led-other');
    await eventually(() => read.size === 4);
    await deployed(stage, 'led', { 'group.id': 'led' });
    await eventually(async () => (await stage.instanceCount('led')) === 4, undefined, 120_000);
  });

  it('reads every partition of both topics while a version with another topic drains', async () => {
    for (const version of [1, 2]) {
      const channels = { in: stage.end.channel(`moved-${version}`, 'inbound') };
      await stage.engine.deploy(
        versionOf(version, 'moved', channels, [{ start: 'in' }, { wait: { timer: 'P1D' } }]),
      );
      await fill(`moved-${version}`);
      await eventually(async () => (await stage.instanceCount('moved')) === 4 * version, undefined, 120_000);
    }
    await fill('moved-1');
    await eventually(async () => (await stage.instanceCount('moved')) === 12, undefined, 120_000);
  });

  it('says that a member has no partition when five share four', async () => {
    for (const n of numbers(5)) await deployed(stage, `crowd${n}`, { 'group.id': 'crowd', topic: 'crowd' });
    const isIdle = ({ detail }) => /group crowd has assigned no partition of topic crowd/.test(detail);
    await eventually(
      async () => (await stage.engine.get('/sutra/connections')).body.connections.some(isIdle),
      undefined,
      120_000,
    );
  });

  it('reads every partition of two topics in one group, beside a librdkafka consumer of a third', async (test) => {
    const modules = ['orders', 'refunds'];
    for (const module of modules) await deployed(stage, module, { 'group.id': 'shop' });
    for (const module of modules) await stage.until(module, 'up');
    await fill('returns');
    const read = joinWithKcat(test, 'shop', 'returns');
    await eventually(
      () => read.size === 4,
      () => `librdkafka has read the partitions ${[...read].join()}`,
      120_000,
    );
    for (const module of modules) await fill(`${module}-in`);
    for (const module of modules) await eventually(async () => (await stage.instanceCount(module)) === 4);
  });

  it('says that records have expired before it read them', async () => {
    await stage.peer.write(
      'expired-in',
      numbers(120).map(() => ({ partition: 0, value: '{}' })),
    );
    await startAt(stage, 'expired', 'expired-in', 0);
    await stage.peer.admin.deleteTopicRecords({
      topic: 'expired-in',
      partitions: [{ partition: 0, offset: '20' }],
    });
    await deployed(stage, 'expired', { 'group.id': 'expired', 'auto.offset.reset': 'latest' });
    await says('expired', /120 offsets were skipped, last 0 to 119 of partition 0/);
  });

  it('says that records have expired while it was reading', async () => {
    await stage.peer.create('overtaken-in', 1);
    await deployed(stage, 'overtaken', { 'group.id': 'overtaken' });
    await stage.until('overtaken', 'up');
    // The open transaction keeps the engine from reading its records before they are deleted.
    const producer = stage.peer.javaProducer({ 'transactional.id': 'overtaken' });
    await producer.begin();
    await producer.send(
      'overtaken-in',
      numbers(5).map(() => ({ value: '{}' })),
    );
    const deleted = [{ topic: 'overtaken-in', partitions: [{ partition: 0, offset: '3' }] }];
    await stage.peer.withBroker((broker) => broker.deleteRecords({ topics: deleted }));
    await producer.commit();
    await says('overtaken', /3 offsets were skipped, last 0 to 2 of partition 0/);
    await eventually(async () => (await stage.instanceCount('overtaken')) === 2);
  });
}

function cluster(stage: Stage): void {
  const { end } = stage;
  it('goes on to the next bootstrap server, and deploys with a warning if none answers', async () => {
    const closed = `127.0.0.1:${await freePort()}`;
    await stage.peer.create('next-in');
    const next = await deployed(stage, 'next', {
      bind: undefined,
      'bootstrap.servers': `${closed}, 127.0.0.1:${end.server.port}`,
    });
    assert.deepEqual(next.warnings, []);
    const { warnings } = await deployed(stage, 'none', { bind: undefined, 'bootstrap.servers': closed });
    assert.deepEqual(
      warnings.map(({ code }) => code),
      ['SUTRA.DEPLOYMENT.CHANNEL_DOWN'],
    );
    assert.match(warnings[0].message, /ECONNREFUSED/);
    await stage.until('none', 'down');
    await stage.until('next', 'up');
  });

  it('is down with a mechanism that the broker lacks', async () => {
    await deployed(stage, 'scram', { 'sasl.mechanism': 'SCRAM-SHA-512' });
    assert.match(
      (await stage.until('scram', 'down'))[0].detail,
      /does not support the requested SASL mechanism/,
    );
  });

  it('does not connect to an announced broker that the operator has not allowed', async () => {
    await deployed(stage, 'announced', { bind: `kafka://127.0.0.1:${end.server.kafka.ports.renamed}` });
    await stage.untilDetail('announced', /localhost:\d+ is not listed in sutra.outbound.allow/);
  });

  for (const kind of ['GROUP', 'TOPIC'])
    it(`says that an ACL forbids its ${kind.toLowerCase()}`, async () => {
      const name = `forbidden-${kind.toLowerCase()}`;
      const rule = {
        resourceType: library.AclResourceTypes[kind],
        resourceName: name,
        resourcePatternType: library.ResourcePatternTypes.LITERAL,
        principal: 'User:sutra',
        host: '*',
        operation: library.AclOperationTypes.ALL,
        permissionType: library.AclPermissionTypes.DENY,
      };
      await stage.peer.admin.createAcls({ acl: [rule] });
      await stage.peer.create(name);
      await deployed(stage, name, { topic: name, 'group.id': name });
      await stage.untilDetail(name, new RegExp(`${kind}_AUTHORIZATION_FAILED`));
    });
}

function topics(stage: Stage): void {
  // The engine waits only a few seconds for the topic, which a busy machine may exceed.
  if (isFullRun)
    it('deploys without a warning on a topic that the broker has yet to create', async () => {
      assert.deepEqual((await deployed(stage, 'fresh', {})).warnings, []);
    });

  it('goes on sending to other topics when one is deleted, and names the missing one', async () => {
    const channels = {
      in: stage.end.channel('regions-in', 'inbound'),
      out: stage.end.channel('="region-" + payload.to', 'outbound'),
    };
    await stage.engine.deploy(filesOf('regions', channels, [{ start: 'in' }, { send: 'out' }]));
    const [closed, opened] = [await stage.listen('region-closed'), await stage.listen('region-opened')];
    await stage.send('regions', { to: 'closed' });
    await eventually(() => closed[0]);
    await stage.peer.admin.deleteTopics({ topics: ['region-closed'] });
    await eventually(async () => !(await stage.peer.admin.listTopics()).includes('region-closed'));
    await stage.send('regions', { to: 'opened' });
    await eventually(() => opened[0]);
    await stage.send('regions', { to: 'closed' });
    await stage.deliveryError('regions', /topic region-closed: UNKNOWN_TOPIC_OR_PARTITION/);
  });

  it('reads the answers to the fetch versions of older brokers', async () => {
    await stage.peer.write('versions', [{ partition: 0, value: 'same' }]);
    const asked = [{ topic: 'versions', partitions: [{ partition: 0, fetchOffset: '0', maxBytes: 1_000 }] }];
    await stage.peer.withBroker(async (broker) => {
      const FETCH = 1;
      for (let version = 4; version <= 11; version += 1) {
        broker.versions[FETCH].maxVersion = version;
        const [{ highWatermark, messages }] = (await broker.fetch({ topics: asked })).responses[0].partitions;
        assert.deepEqual([version, highWatermark, String(messages[0].value)], [version, '1', 'same']);
      }
    });
  });
}

function scram(stage: Stage): void {
  for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512'])
    it(`signs in with ${mechanism} over TLS, and is down with a wrong password`, async () => {
      const module = mechanism.toLowerCase();
      const keys = {
        bind: undefined,
        'bootstrap.servers': `127.0.0.1:${stage.end.server.tlsPort}`,
        tls: { ca: 'env:CA', cert: 'env:CERT', key: 'env:KEY' },
        'sasl.mechanism': mechanism,
      };
      const out = await stage.relay(module, keys, keys);
      await stage.send(module, { n: 1 });
      assert.deepEqual((await eventually(() => out[0])).body.payload, { n: 1 });
      await deployed(stage, `wrong-${module}`, {
        ...keys,
        auth: { kind: 'basic', name: 'sutra', reference: 'env:WRONG' },
      });
      await stage.untilDetail(`wrong-${module}`, /invalid credentials/);
    });
}

function latest(stage: Stage): OverRestarts {
  return {
    title: 'starts at the end with latest, and from then on misses nothing',
    prepare: async () => {
      await stage.send('late', { n: 0 });
      return stage.relay('late', { 'auto.offset.reset': 'latest', 'group.id': 'late' });
    },
    whileStopped: () => Promise.all([1, 2, 3, 4].map((n) => stage.send('late', { n }))),
    check: async (out) => {
      await eventually(async () => out.length >= 4 && (await committed(stage, 'late', 'late-in')) === 5);
      assert.deepEqual(out.map(({ body }) => body.payload.n).sort(), [1, 2, 3, 4]);
    },
  };
}

/** What Kafka's own producer and its log cleaner leave in a partition, and what the engine takes from it. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import fc from 'fast-check';
import { eventually } from '../../support/eventually.ts';
import { committed, deployed, startAt, takenOffsets } from './kafka-stage.ts';
import { numbers, type Stage } from './stage.ts';

/** It has the bytes of an abort marker's key. Java's IntegerSerializer writes them for 0. */
const ZERO_KEY = '\0\0\0\0';

const keyed = (...keys: string[]) => keys.map((key) => ({ key, value: '{}' }));
const shop = (stage: Stage, name: string) => stage.peer.javaProducer({ 'transactional.id': name });

/** Reads the committed records with librdkafka. */
async function readByKcat(stage: Stage, topic: string) {
  const lines = await text(stage.peer.kcat('-C', '-t', topic, '-o', 'beginning', '-e', '-q', '-J').stdout);
  return lines
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}

/** Adds a last record, and returns the offsets of all committed ones once no transaction holds it back. */
async function finished(stage: Stage, topic: string): Promise<number[]> {
  await stage.peer.write(topic, keyed('last'));
  return eventually(async () => {
    const records = await readByKcat(stage, topic);
    return records.at(-1)?.key === 'last' && records.map(({ offset }) => offset);
  });
}

async function assertTakes(stage: Stage, module: string, topic: string, offsets: number[]): Promise<void> {
  await deployed(stage, module, { topic, 'group.id': module });
  await eventually(async () => (await committed(stage, module, topic)) > offsets.at(-1));
  assert.deepEqual(await takenOffsets(stage, module), offsets);
  assert.equal(await stage.instanceCount(module), offsets.length);
  assert.equal((await stage.until(module, 'up'))[0].detail, null);
}

export function transactions(stage: Stage): void {
  it('starts nothing for two aborted transactions of which the later ends first', async () => {
    await stage.peer.create('overlap', 1);
    const [first, second] = [shop(stage, 'first'), shop(stage, 'second')];
    for (const producer of [first, second]) {
      await producer.begin();
      await producer.send('overlap', keyed('void'));
    }
    await second.abort();
    await first.abort();
    const offsets = await finished(stage, 'overlap');
    assert.equal(offsets.length, 1);
    await assertTakes(stage, 'overlap', 'overlap', offsets);
  });

  it('takes the same records as librdkafka from generated transactions, wherever it starts', async () => {
    await stage.peer.create('mixed', 1);
    const producers = numbers(3).map((n) => shop(stage, `mixed-${n}`));
    const step = fc.tuple(
      fc.constantFrom(...producers),
      fc.constantFrom('a', 'b', ZERO_KEY),
      fc.constantFrom(null, null, null, 'abort', 'abort', 'commit'),
    );
    const open = new Set();
    for (const [producer, key, end] of fc.sample(step, { numRuns: 50, seed: 4 })) {
      if (!open.has(producer)) await producer.begin();
      open.add(producer);
      await producer.send('mixed', keyed(key, 'next'));
      if (end === null) continue;
      await producer[end]();
      open.delete(producer);
    }
    for (const producer of open) await producer.abort();
    const offsets = await finished(stage, 'mixed');
    assert.ok(offsets.length > 10 && offsets.length < 70, `${offsets.length} of 101 are committed`);
    for (const start of [0, 31, 62, 93]) {
      await startAt(stage, `mixed${start}`, 'mixed', start);
      await assertTakes(
        stage,
        `mixed${start}`,
        'mixed',
        offsets.filter((offset) => offset >= start),
      );
    }
  });

  it('waits for the end of a transaction, and commits past its marker so that no lag is left', async () => {
    await stage.peer.create('marked-in', 1);
    await stage.peer.write('marked-in', keyed('before'));
    const producer = shop(stage, 'marked');
    await producer.begin();
    await producer.send('marked-in', keyed('real'));
    await assertTakes(stage, 'marked', 'marked-in', [0]);
    await producer.commit();
    await eventually(async () => (await committed(stage, 'marked', 'marked-in')) === 3);
    await producer.begin();
    await producer.send('marked-in', keyed('void'));
    await producer.abort();
    await eventually(async () => (await committed(stage, 'marked', 'marked-in')) === 5);
    assert.deepEqual(await takenOffsets(stage, 'marked'), [0, 1]);
  });
}

export function damage(stage: Stage): void {
  it("takes no record that has changed on the broker's disk, and names its place", async () => {
    await stage.peer.create('damaged-in', 1);
    await stage.peer.write('damaged-in', [{ value: '{"amount":100}' }]);
    const file = join(stage.end.server.kafka.data, 'damaged-in-0', `${'0'.repeat(20)}.log`);
    writeFileSync(file, readFileSync(file, 'latin1').replace(':100}', ':900}'), {
      encoding: 'latin1',
      flag: 'r+',
    });
    await deployed(stage, 'damaged', {});
    await stage.untilDetail('damaged', /offset 0 of partition 0 do not match their checksum/);
    assert.equal(await stage.instanceCount('damaged'), 0);
  });
}

export function compaction(stage: Stage): void {
  const COMPACTED = { 'cleanup.policy': 'compact', 'segment.ms': 1, 'min.cleanable.dirty.ratio': 0 };

  it('reads a compacted topic past its gaps and its empty batches', async () => {
    await stage.peer.create('compacted', 1, { ...COMPACTED, 'segment.bytes': 2 ** 20 });
    const large = (key) => [{ key, value: '{}'.padEnd(600_000) }];
    const [one, other, third] = numbers(3).map((n) =>
      stage.peer.javaProducer({ 'client.id': `compacted-${n}` }),
    );
    // The cleaner keeps a producer's last batch even if it is empty, and a fetch ends with its segment.
    await one.send('compacted', large('kept'));
    await one.send('compacted', keyed('a', 'b', 'c'));
    await other.send('compacted', keyed('c'));
    await third.send('compacted', large('c'));
    await third.send('compacted', [{ key: 'a', value: null }]);
    await third.send('compacted', large('newest'));
    await eventually(async () => (await readByKcat(stage, 'compacted')).length === 5);
    await assertTakes(stage, 'compacted', 'compacted', [0, 2, 5, 6, 7]);
    const ids = await stage.rows("SELECT dedup_key FROM inbox WHERE module = 'compacted' ORDER BY 1");
    assert.deepEqual(
      ids.map(({ dedup_key: id }) => id),
      (await readByKcat(stage, 'compacted')).map(({ offset, ts }) => `compacted:0:${offset}:${ts}`),
    );
  });

  it('gives up a record without a key for a compacted topic', async () => {
    await stage.peer.create('keyless-out', 1, COMPACTED);
    await stage.relay('keyless');
    await stage.send('keyless', {});
    await eventually(
      async () => (await stage.engine.get('/sutra/incidents?module=keyless')).body.incidents[0],
    );
    await stage.deliveryError('keyless', /INVALID_RECORD.*record-key/);
  });
}

export function compression(stage: Stage): void {
  const noise = createHash('shake256', { outputLength: 150_000 }).digest('base64');
  const payloads = ['größer', noise, 'again and '.repeat(30_000), noise.slice(0, 999).repeat(99)];
  const inOneBatch = (type) =>
    stage.peer.javaProducer({
      'compression.type': type,
      'batch.size': 4_000_000,
      'max.request.size': 4_000_000,
    });

  for (const type of ['gzip', 'snappy', 'lz4', 'zstd'])
    it(`reads ${type} from Java's producer, and writes to a topic that stores it`, async () => {
      await stage.peer.create(`${type}-in`, 1);
      await stage.peer.create(`${type}-out`, 1, { 'compression.type': type });
      const out = await stage.relay(type);
      await inOneBatch(type).send(
        `${type}-in`,
        payloads.map((each) => ({ value: JSON.stringify({ text: each }) })),
      );
      await eventually(() => out.length === payloads.length);
      for (const { body } of out) assert.ok(body.payload.text === payloads[body.got.offset], body.got.offset);
    });

  it('reads a batch of 200,000 records, and the one after it', async () => {
    await stage.peer.create('many', 1);
    await inOneBatch('zstd').send(
      'many',
      numbers(200_000).map(() => ({ value: '1' })),
    );
    await stage.peer.write('many', keyed('last'));
    await startAt(stage, 'many', 'many', 199_999);
    await assertTakes(stage, 'many', 'many', [199_999, 200_000]);
  });
}

export function oversize(stage: Stage): void {
  it('stops at a batch that is too large, and takes the records before it', async (t) => {
    await stage.peer.create('oversize-in', 1);
    await stage.peer.write('oversize-in', keyed(...numbers(20).map(String)));
    const folder = mkdtempSync(join(tmpdir(), 'sutra-kafka-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'zeros');
    writeFileSync(file, '');
    truncateSync(file, 257 * 2 ** 20);
    const producer = stage.peer.kcat(
      '-P',
      '-t',
      'oversize-in',
      '-zgzip',
      '-Xmessage.max.bytes=300000000',
      file,
    );
    assert.deepEqual(await once(producer, 'exit'), [0, null]);
    await stage.peer.write('oversize-in', keyed('after'));
    await deployed(stage, 'oversize', { prefetch: 1, 'group.id': 'oversize' });
    await stage.untilDetail(
      'oversize',
      /SUTRA\.CODEC\.BATCH_TOO_LARGE the batch at offset 20 of partition 0/,
    );
    assert.deepEqual(await takenOffsets(stage, 'oversize'), numbers(20));
    assert.equal(await committed(stage, 'oversize', 'oversize-in'), 20);
  });
}

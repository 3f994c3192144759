/** Answers to a fetch that Kafka 4 gives rarely or no longer. KafkaJS encodes them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import Encoder from 'kafkajs/src/protocol/encoder.js';
import messageSet from 'kafkajs/src/protocol/messageSet/index.js';
import record from 'kafkajs/src/protocol/recordBatch/record/v0/index.js';
import batches from 'kafkajs/src/protocol/recordBatch/v0/index.js';
import { decodeFetch, isRecord } from '../../../channels/broker/kafka-fetch.ts';

async function batch(firstOffset: number, values: string[], lastOffsetDelta = values.length - 1) {
  const records = values.map((value, offsetDelta) => record({ offsetDelta, value }));
  return (await batches.RecordBatch({ firstOffset, lastOffsetDelta, records })).buffer;
}

/** Decodes an answer of version 4 with one partition. */
async function read(...log: Buffer[]) {
  const topic = new Encoder().writeInt32(0).writeInt32(1).writeString('orders').writeInt32(1);
  const partition = topic.writeInt32(0).writeInt16(0).writeInt64(99).writeInt64(99).writeInt32(-1);
  const { responses } = await decodeFetch(partition.writeBytes(Buffer.concat(log)).buffer, 4);
  const [{ messages }] = responses[0].partitions;
  return {
    values: messages.filter(isRecord).map(({ value }) => String(value)),
    end: messages.at(-1)?.offset,
  };
}

it('leaves a batch that is cut at any byte to the next fetch', async () => {
  const [whole, cut] = [await batch(0, ['a']), await batch(1, ['b'])];
  for (let size = 0; size < cut.length; size += 1)
    assert.deepEqual(await read(whole, cut.subarray(0, size)), { values: ['a'], end: '0' });
});

it('gets past a batch that compaction has emptied or shortened', async () => {
  assert.deepEqual(await read(await batch(3, [], 4)), { values: [], end: '7' });
  assert.deepEqual(await read(await batch(3, ['a'], 4)), { values: ['a'], end: '7' });
});

it('reads the format of Kafka before 0.11 beside the current one', async () => {
  const old = messageSet({ messageVersion: 1, compression: 0, entries: [{ value: 'old' }] }).buffer;
  old.writeBigInt64BE(0n);
  assert.deepEqual(await read(old, await batch(1, ['new'])), { values: ['old', 'new'], end: '1' });
});

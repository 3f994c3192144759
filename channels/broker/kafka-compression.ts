/** Adds the compression formats that KafkaJS lacks, and limits the size of a decompressed batch. */
import { createUnzip } from 'node:zlib';
import type * as Library from 'kafkajs';
import { asError } from '../../base/as-error.ts';
import { codeOf } from './adapter.ts';

/** A broker limits only the compressed size. This is the highest value of `sutra.codec.max-payload-bytes`. */
export const MAX_KAFKA_BATCH_BYTES = 256 * 2 ** 20;
/** Deflate needs at least two bits for 258 bytes. */
const MAX_GZIP_RATIO = 1_032;
/** Java's client writes Snappy in blocks, after this mark and two version numbers. */
const SNAPPY_BLOCKS = Buffer.from('82534e4150505900', 'hex');

/** The reader of the batch adds the batch's place, which a codec does not know. */
export class BatchTooLarge extends Error {
  constructor(limit = `${MAX_KAFKA_BATCH_BYTES} decompressed bytes`) {
    super(`is over the limit of ${limit}`);
  }
}

export function addCodecs(library: Pick<typeof Library, 'CompressionCodecs' | 'CompressionTypes'>): void {
  const { CompressionCodecs: codecs, CompressionTypes: types } = library;
  // KafkaJS has one global table of compression codecs, which an embedding program may have filled already.
  for (const [type, name, decompress] of [
    [types.Snappy, 'snappyjs', unsnappy],
    [types.LZ4, 'lz4js', unlz4],
    [types.ZSTD, 'fzstd', unzstd],
  ] as const) {
    try {
      codecs[type]();
    } catch {
      codecs[type] = () => ({ decompress: (data: Buffer) => decoded(decompress(data), name) });
    }
  }
}

/** Measures gzip data before KafkaJS reads it. Its own codec has no limit, and an embedding program's clients use that too. */
export async function checkGzipSize(data: Buffer): Promise<void> {
  if (data.length * MAX_GZIP_RATIO <= MAX_KAFKA_BATCH_BYTES) return;
  const chunks: AsyncIterable<Buffer> = createUnzip({ chunkSize: 2 ** 20 }).end(data);
  let totalBytes = 0;
  for await (const chunk of chunks) {
    totalBytes += chunk.length;
    checkSize(totalBytes);
  }
}

function checkSize(bytes: number): void {
  if (bytes > MAX_KAFKA_BATCH_BYTES) throw new BatchTooLarge();
}

async function decoded(decoding: Promise<Uint8Array>, library: string): Promise<Buffer> {
  try {
    const { buffer, byteOffset, byteLength } = await decoding;
    return Buffer.from(buffer, byteOffset, byteLength);
  } catch (error) {
    if (codeOf(error) !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw new Error(
      `its records are compressed; run \`npm install ${library}\` beside the engine, and restart it`,
      { cause: error },
    );
  }
}

async function unsnappy(data: Buffer): Promise<Uint8Array> {
  const { uncompress } = (await import('snappyjs')).default;
  const blocks = [];
  let leftBytes = MAX_KAFKA_BATCH_BYTES;
  try {
    for (const compressed of snappyBlocks(data)) {
      const block = uncompress(compressed, leftBytes);
      leftBytes -= block.length;
      blocks.push(block);
    }
  } catch (error) {
    throw asError(error).message.includes('is too big') ? new BatchTooLarge() : error;
  }
  return Buffer.concat(blocks);
}

function snappyBlocks(data: Buffer): Buffer[] {
  if (!data.subarray(0, SNAPPY_BLOCKS.length).equals(SNAPPY_BLOCKS)) return [data];
  const blocks = [];
  for (let at = SNAPPY_BLOCKS.length + 8; at < data.length; at += 4 + data.readUInt32BE(at))
    blocks.push(data.subarray(at + 4, at + 4 + data.readUInt32BE(at)));
  return blocks;
}

async function unlz4(data: Buffer): Promise<Uint8Array> {
  const { default: lz4 } = await import('lz4js');
  // The library allocates this many bytes, in whole blocks. Its types wrongly say that the function returns nothing.
  const allocatedBytes: (frame: Buffer) => unknown = lz4.decompressBound;
  checkSize(Number(allocatedBytes(data)));
  return lz4.decompress(data);
}

async function unzstd(data: Buffer): Promise<Uint8Array> {
  const { Decompress } = await import('fzstd');
  const blocks: Uint8Array[] = [];
  let totalBytes = 0;
  const stream = new Decompress((block) => {
    totalBytes += block.length;
    checkSize(totalBytes);
    blocks.push(block);
  });
  stream.push(data, true);
  return Buffer.concat(blocks);
}

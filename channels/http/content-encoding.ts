/** Unpacks the body of a request. Source: RFC 9110 §8.4.1. */
import { promisify } from 'node:util';
import { brotliDecompress, gunzip, inflate } from 'node:zlib';
import { asError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { MemoryGate } from '../../base/memory-gate.ts';

export type Unpack = (packed: Buffer) => Promise<Buffer>;

const DECODERS: ReadonlyMap<string, (bytes: Buffer, options: object) => Promise<Buffer>> = new Map([
  ['gzip', promisify(gunzip)],
  ['x-gzip', promisify(gunzip)],
  ['deflate', promisify(inflate)],
  ['br', promisify(brotliDecompress)],
]);

/** Bodies are unpacked one at a time, because even a tiny body may expand to the size limit. */
const turns = new MemoryGate(0);

/** @throws EngineError SUTRA.HTTP.CONTENT_ENCODING_UNSUPPORTED, SUTRA.HTTP.BODY_TOO_LARGE, SUTRA.CODEC.PAYLOAD_INVALID, SUTRA.INTAKE.CAPACITY */
export async function unpack(packed: Buffer, header: string, maxBytes: number): Promise<Buffer> {
  const encoding = header.trim().toLowerCase();
  if (encoding === 'identity' || encoding === '' || packed.length === 0) return packed;
  const decode = DECODERS.get(encoding);
  if (decode === undefined)
    throw new EngineError(
      'SUTRA.HTTP.CONTENT_ENCODING_UNSUPPORTED',
      `content-encoding ${JSON.stringify(header.slice(0, 40))} is not supported; send gzip, deflate, br or the body as it is`,
    );
  const limit = heapLimits.requestBytes + maxBytes;
  if (turns.waitingBytes > limit)
    throw new EngineError('SUTRA.INTAKE.CAPACITY', `More than ${limit} bytes wait to be unpacked.`, {
      attributes: { ceiling: 'heap', limit },
    });
  const leave = await turns.enter(packed.length);
  try {
    return await decode(packed, { maxOutputLength: maxBytes });
  } catch (error) {
    if (asError(error).name === 'RangeError')
      throw new EngineError(
        'SUTRA.HTTP.BODY_TOO_LARGE',
        `the unpacked body exceeds the cap of ${maxBytes} bytes`,
        {
          attributes: { limitBytes: maxBytes },
        },
      );
    throw new EngineError(
      'SUTRA.CODEC.PAYLOAD_INVALID',
      `The body is not in ${encoding}, as its content-encoding says, or is cut short.`,
    );
  } finally {
    leave();
  }
}

/** Applies AMQP's `content_encoding`. Senders name a compression there, a charset, or both, as Spring's `gzip, UTF-8` does. */
import { isUtf8 } from 'node:buffer';
import { EngineError } from '../../base/engine-error.ts';
import { isCharset, toUtf8, withCharset } from '../../base/http/charset.ts';
import type { InboundDelivery } from '../../engine/ports/transport.ts';
import { unpack } from '../http/content-encoding.ts';

const BYTE_ORDER_MARK = Buffer.from('\ufeff');
/** The list includes compressions that the engine cannot unpack, so that their refusal names the cause. */
const COMPRESSION = /^(?:x-)?(?:gzip|deflate|br|zstd|lz4|snappy|zip|bzip2|compress)$/;

/** @throws EngineError SUTRA.CODEC.PAYLOAD_INVALID if the body cannot be unpacked, SUTRA.INTAKE.CAPACITY */
export async function withoutEncoding(
  delivery: InboundDelivery,
  encoding: string,
  maxBytes: number,
): Promise<InboundDelivery> {
  let { body, contentType } = delivery;
  const names = encoding.toLowerCase().match(/[\w.-]+/g) ?? [];
  const compression = names.find((name) => COMPRESSION.test(name));
  // Some clients say UTF-8 whatever they send, so the channel's own charset still applies then.
  const charset = names.find((name) => !/^utf-?8$|ascii$/.test(name) && isCharset(name));
  if (compression !== undefined && !isPlainText(body)) body = await unpacked(body, compression, maxBytes);
  if (charset !== undefined && !isPlainText(body)) {
    // Without a content type that could name the charset, the byte order mark tells the codec that the text is converted.
    const converted = contentType === null ? toUtf8(body, withCharset('text/plain', charset)) : null;
    if (converted?.ok === true) body = Buffer.concat([BYTE_ORDER_MARK, converted.bytes]);
    contentType &&= withCharset(contentType, charset);
  }
  return { ...delivery, contentType, body };
}

/** Clients fill the property with all kinds of defaults, so a body that is readable as it is stays as it is. */
function isPlainText(body: Uint8Array): boolean {
  return isUtf8(body) && !body.includes(0);
}

async function unpacked(body: Uint8Array, compression: string, maxBytes: number): Promise<Uint8Array> {
  try {
    return await unpack(Buffer.from(body.buffer, body.byteOffset, body.byteLength), compression, maxBytes);
  } catch (error) {
    if (!(error instanceof EngineError) || error.code === 'SUTRA.INTAKE.CAPACITY') throw error;
    throw new EngineError('SUTRA.CODEC.PAYLOAD_INVALID', `The message cannot be unpacked: ${error.message}`);
  }
}

/** Reads a row of the dead letters, the buffer or a queue as the message that it holds. */
import { EngineError } from '../../../base/engine-error.ts';
import { QUERY_HEADER } from '../../../base/http/channel-query.ts';
import { formatOf } from '../../../definitions/data/formats/media-format.ts';
import { stringifyWithValues } from '../../../definitions/data/values/value-codec.ts';
import { decodeBody, type DecodedChannel } from '../../codec/codec.ts';
import type { InboundDelivery } from '../../ports/transport.ts';
import type { SearchedRow } from '../../store/erasure/searched-rows.ts';

export function columnText({ values }: SearchedRow, column: string): string | null {
  const value = values[column] ?? null;
  return value instanceof Uint8Array ? Buffer.from(value).toString() : value;
}

/** Returns null for a row that has no body. */
export function deliveryOf(row: SearchedRow): InboundDelivery | null {
  const { tenant, module, values } = row;
  const { body } = values;
  if (tenant === null || !(body instanceof Uint8Array)) return null;
  const headers = JSON.parse(columnText(row, 'headers') ?? '{}') as InboundDelivery['headers'];
  const contentType = columnText(row, 'content_type') ?? headers['content-type'] ?? null;
  return {
    tenant,
    module: module ?? '',
    channel: columnText(row, 'channel') ?? '',
    headers,
    contentType,
    body,
  };
}

/** Returns the payload as JSON, whatever its format and charset. It is not validated, and a body that cannot be decoded stays as it is. */
export function payloadJson(
  { channel: name, contentType, body }: InboundDelivery,
  channel: DecodedChannel | undefined,
): string {
  const format = formatOf(contentType);
  const codec = channel?.codec ?? (format === 'xml' || format === 'csv' ? format : null);
  const payload = unlessRefused(() =>
    decodeBody({ ...channel, name, codec, schemaName: null }, contentType, body),
  );
  return payload === null ? Buffer.from(body).toString() : stringifyWithValues(payload);
}

/** Returns the query parameters that the message has kept, as a JSON object. */
export function queryJson({ headers }: InboundDelivery): string {
  return JSON.stringify(Object.fromEntries(new URLSearchParams(headers[QUERY_HEADER])));
}

/** Many dead letters cannot be read, and that must not stop an erasure. */
export function unlessRefused<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof EngineError) return null;
    throw error;
  }
}

/** Reads a CSV, XML or form body: its characters first, then its values by the channel's options and schema. */
import { EngineError } from '../../base/engine-error.ts';
import { namedCharset, withCharset } from '../../base/http/charset.ts';
import { bodyText } from '../../definitions/data/formats/body-text.ts';
import { FormatError } from '../../definitions/data/formats/format-error.ts';
import { formatOf, xmlEncodingOf } from '../../definitions/data/formats/media-format.ts';
import {
  csvOptionsFor,
  defaultCsvOptions,
  readCsv,
  readCsvRow,
} from '../../definitions/data/formats/read-csv.ts';
import { readForm, readMultipartForm } from '../../definitions/data/formats/read-form.ts';
import { Shape } from '../../definitions/data/formats/shape.ts';
import { readXmlValue } from '../../definitions/data/formats/xml-value.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { schemaFileOf, type ChannelDefinition } from '../../definitions/model/package-model.ts';

type FormatChannel = Pick<ChannelDefinition, 'name' | 'csv' | 'charset'>;

/** @throws EngineError SUTRA.CODEC.* */
export function decodeTextFormat(
  format: 'csv' | 'xml' | 'form',
  channel: FormatChannel & Pick<ChannelDefinition, 'schemas'>,
  messageType: string | null,
  contentType: string | null,
  body: Uint8Array,
): Value {
  const { charset, schemas } = channel;
  const file = (schemas && schemaFileOf(schemas, messageType)) ?? '';
  const shape = new Shape(schemas?.get(file));
  return asCodecErrors(channel, format === 'form' ? 'a form' : format.toUpperCase(), () => {
    if (format === 'csv') return csvValue(channel, shape, contentType, body);
    if (format === 'xml') return readXmlValue(xmlText(body, contentType, charset), shape);
    const type = contentType ?? 'application/x-www-form-urlencoded';
    if (formatOf(type) === 'multipart') return readMultipartForm(body, type, shape);
    return readForm(body, withCharset(type, charset), shape);
  });
}

/** Runs `read`, and rethrows a `FormatError` as EngineError SUTRA.CODEC.*. @param format names the format in the message */
export function asCodecErrors<Result>({ name }: FormatChannel, format: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    const attributes = { channel: name };
    if (error instanceof EngineError)
      throw new EngineError('SUTRA.CODEC.PAYLOAD_INVALID', error.message, { attributes });
    if (!(error instanceof FormatError)) throw error;
    throw new EngineError(
      error.isTooLarge ? 'SUTRA.CODEC.TOO_MANY_VALUES' : 'SUTRA.CODEC.PAYLOAD_INVALID',
      `The body on channel ${name} cannot be read as ${format}: ${error.message}.`,
      { attributes },
    );
  }
}

function csvValue(channel: FormatChannel, shape: Shape, contentType: string | null, body: Uint8Array): Value {
  const csv = csvOptionsFor(channel.csv ?? defaultCsvOptions, contentType);
  const text = bodyText(body, namedCharset(contentType) ?? channel.charset ?? csv.charset);
  return csv.isPerRow
    ? readCsvRow(text, csv, csv.columns ?? shape)
    : readCsv(text, csv, csv.columns ?? shape.items);
}

/** Decodes XML by the charset of its content type (RFC 7303 §3.2), its declaration or else its channel. @throws FormatError */
export function xmlText(body: Uint8Array, contentType: string | null, charset?: string): string {
  const declared = xmlEncodingOf(Buffer.from(body.subarray(0, 200)).toString('latin1'));
  // A declaration that could be read as ASCII is not in UTF-16.
  const own = /^utf-16/i.test(declared ?? '') ? 'utf-8' : declared;
  return bodyText(body, namedCharset(contentType) ?? own ?? charset ?? null);
}

/** Reads a CSV or XML body: its characters first, then its values by the channel's options and schema. */
import { EngineError } from '../../base/engine-error.ts';
import { decodeFileText } from '../../base/file-text.ts';
import { charsetOf, toUtf8 } from '../../base/http/charset.ts';
import { FormatError } from '../../definitions/formats/format-error.ts';
import { defaultCsvOptions, readCsv } from '../../definitions/formats/read-csv.ts';
import { Shape } from '../../definitions/formats/shape.ts';
import { readXmlValue } from '../../definitions/formats/xml-value.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import type { Value } from '../../definitions/values/value.ts';

/** @param schema the JSON Schema of the payload, if it has one @throws EngineError SUTRA.CODEC.* */
export function decodeTextFormat(
  format: 'csv' | 'xml',
  { name, csv = defaultCsvOptions }: Pick<ChannelDefinition, 'name' | 'csv'>,
  schema: unknown,
  contentType: string | null,
  body: Uint8Array,
): Value {
  try {
    const shape = new Shape(schema);
    if (format === 'csv')
      return readCsv(textOf(body, charsetOf(contentType) ?? csv.charset), csv, csv.columns ?? shape.items);
    const declared = /^\s*<\?xml\s[^>]*?encoding\s*=\s*["']([\w.-]+)/.exec(
      Buffer.from(body.subarray(0, 200)).toString('latin1'),
    )?.[1];
    // RFC 7303 §3.2: the content type wins over the declaration. One that could be read as ASCII is not in UTF-16.
    const isDeclared =
      !/;\s*charset/i.test(contentType ?? '') && declared !== undefined && !/^utf-16/i.test(declared);
    return readXmlValue(textOf(body, isDeclared ? declared : charsetOf(contentType)), shape);
  } catch (error) {
    if (!(error instanceof FormatError)) throw error;
    throw new EngineError(
      error.isTooLarge ? 'SUTRA.CODEC.TOO_MANY_VALUES' : 'SUTRA.CODEC.PAYLOAD_INVALID',
      `The body on channel ${name} cannot be read as ${format.toUpperCase()}: ${error.message}.`,
      { attributes: { channel: name } },
    );
  }
}

function textOf(body: Uint8Array, charset: string | null): string {
  if (body[0] === 0x50 && body[1] === 0x4b && body[2] === 3)
    throw new FormatError('it is a zip archive, such as an Excel workbook');
  const hasUtf16Mark = (body[0] === 0xff && body[1] === 0xfe) || (body[0] === 0xfe && body[1] === 0xff);
  const read = toUtf8(body, charset === null || hasUtf16Mark ? null : `text/plain; charset=${charset}`);
  if (!read.ok) throw new FormatError(`it ${read.reason}`);
  const text = decodeFileText(read.bytes);
  if (text?.includes('\u0000'))
    throw new FormatError('it has a NUL character; if it is UTF-16, save it as UTF-8');
  if (text !== null) return text;
  throw new FormatError(
    'it is not UTF-8 text; save it as UTF-8, or name its charset in the content type, as in "; charset=windows-1252"',
  );
}

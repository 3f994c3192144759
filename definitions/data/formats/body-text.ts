import { decodeFileText } from '../../../base/file-text.ts';
import { toUtf8 } from '../../../base/http/charset.ts';
import { FormatError } from './format-error.ts';

/** Decodes the bytes of a CSV or XML body to a string. A byte order mark wins over `charset`. @throws FormatError */
export function bodyText(body: Uint8Array, charset: string | null): string {
  if (body[0] === 0x50 && body[1] === 0x4b && body[2] === 3)
    throw new FormatError('it is a zip archive, such as an Excel workbook');
  const read = toUtf8(body, charset === null ? null : `text/plain; charset=${charset}`);
  if (!read.ok) throw new FormatError(`it ${read.reason}`);
  const text = decodeFileText(read.bytes);
  if (text?.includes('\u0000'))
    throw new FormatError('it has a NUL character; if it is UTF-16, save it as UTF-8');
  if (text !== null) return text;
  throw new FormatError(
    'it is not UTF-8 text; save it as UTF-8, or name its charset on the channel or in the content type, as in "; charset=windows-1252"',
  );
}

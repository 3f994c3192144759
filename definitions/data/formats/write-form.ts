/**
 * Writes a context as a form. Source: the URL Standard §5.2, RFC 7578, and the HTML Standard for the names of parts.
 * Null is left out, and a list repeats its name.
 */
import { encodeIn } from '../../../base/http/charset.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { sha256 } from '../../../base/sha256.ts';
import { toText } from '../values/number-text.ts';
import { isFeelNumber } from '../values/number.ts';
import { toPlainJson } from '../values/plain-json.ts';
import { isContext, ownProperty, Temporal, type Context, type Value } from '../values/value.ts';
import { FormatError } from './format-error.ts';

/** Each item of a list repeats its name, which can make a form much larger than the value. */
export const MAX_WRITTEN_FORM_BYTES = 64 * 2 ** 20;
const FILE_KEYS = ['filename', 'contentType', 'content', 'base64'];

export interface Encoded {
  readonly contentType: string;
  readonly body: Uint8Array;
}

/** Encodes a file's `content` as its content type requires. */
type EncodeContent = (contentType: string, content: Value) => Encoded;

/** A nested context gives names such as `items[0][price]`, as Stripe, Rails and PHP read them. @throws FormatError */
export function writeForm(value: Value, charset: string | null): string {
  const pairs: string[] = [];
  const count = sizeCounter();
  const add = (name: string, inner: Value): void => {
    if (Array.isArray(inner)) {
      const items = inner as readonly Value[];
      const isFlat = items.every((item) => !isContext(item) && !Array.isArray(item));
      for (const [index, item] of items.entries()) add(isFlat ? name : `${name}[${index}]`, item);
    } else if (isContext(inner)) {
      for (const [key, item] of Object.entries(inner)) add(`${name}[${key}]`, item);
    } else if (inner !== null) {
      const pair = `${percentEncoded(name, charset)}=${percentEncoded(fieldText(inner), charset)}`;
      count(pair.length);
      pairs.push(pair);
    }
  };
  for (const [name, inner] of fieldsOf(value)) add(name, inner);
  return pairs.join('&');
}

function percentEncoded(text: string, charset: string | null): string {
  if (charset === null) return encodeURIComponent(text.toWellFormed());
  const bytes = encodeIn(text, charset);
  if (bytes === null) throw new FormatError(`it has a character that ${charset} lacks`);
  return bytes
    .toString('latin1')
    .replaceAll(/[^\w.~-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);
}

/** A context with `filename` is written as a file, and any other context as a JSON part. @throws FormatError */
export function writeMultipart(value: Value, encode: EncodeContent): Encoded {
  const count = sizeCounter();
  const parts = fieldsOf(value).flatMap(([name, inner]) =>
    (Array.isArray(inner) ? (inner as readonly Value[]) : [inner])
      .filter((item) => item !== null)
      .map((item) => {
        const [headers, content] = partOf(name, item, encode);
        const head = Buffer.from(`Content-Disposition: form-data; name=${quoted(name)}${headers}\r\n\r\n`);
        count(head.length + content.length);
        return Buffer.concat([head, content]);
      }),
  );
  // The hash of all parts is a safe boundary, because no part can contain it.
  const boundary = sha256(Buffer.concat(parts)).toString('hex', 0, 20);
  const [before, after] = [Buffer.from(`--${boundary}\r\n`), Buffer.from('\r\n')];
  const body = Buffer.concat([
    ...parts.flatMap((part) => [before, part, after]),
    Buffer.from(`--${boundary}--\r\n`),
  ]);
  return { contentType: `multipart/form-data; boundary=${boundary}`, body };
}

/** Returns the rest of the part's headers after its name, and its content. */
function partOf(name: string, value: Value, encode: EncodeContent): readonly [string, Uint8Array] {
  if (isContext(value) && ownProperty(value, 'filename') !== undefined) return fileOf(name, value, encode);
  if (!isContext(value) && !Array.isArray(value)) return ['', Buffer.from(fieldText(value))];
  return ['\r\nContent-Type: application/json', Buffer.from(toPlainJson(value))];
}

function fileOf(name: string, file: Context, encode: EncodeContent): readonly [string, Uint8Array] {
  const invalid = (reason: string): FormatError => new FormatError(`the file ${quoteText(name)} ${reason}`);
  const [filename, given, content, base64] = FILE_KEYS.map((key) => ownProperty(file, key) ?? null);
  const type = given ?? (base64 === null ? 'text/plain' : 'application/octet-stream');
  if (Object.keys(file).some((key) => !FILE_KEYS.includes(key)))
    throw invalid(`has a key other than ${FILE_KEYS.join(', ')}`);
  if (typeof filename !== 'string') throw invalid('needs a string as its filename');
  if (typeof type !== 'string' || !/^(?!multipart)[\w.+-]+\/[\w.+-]+(?: *;[ -~]*)?$/i.test(type))
    throw invalid('needs a media type as its contentType');
  if ((content === null) === (base64 === null)) throw invalid('needs either content or base64');
  const headers = (contentType: string): string =>
    `; filename=${quoted(filename)}\r\nContent-Type: ${contentType}`;
  if (base64 === null) {
    const { contentType, body } = encode(type, content ?? null);
    return [headers(contentType), body];
  }
  if (typeof base64 !== 'string' || !/^[\w+/\r\n-]*={0,2}\s*$/.test(base64)) throw invalid('is not base64');
  return [headers(type), Buffer.from(base64, 'base64')];
}

function quoted(name: string): string {
  return `"${name.replaceAll(/["\\\p{Cc}]/gu, (each) => encodeURIComponent(each))}"`;
}

function fieldsOf(value: Value): readonly (readonly [string, Value])[] {
  if (value === null) return [];
  if (isContext(value)) return Object.entries(value);
  throw new FormatError('it must be a context, with an entry for each field');
}

function fieldText(value: Value): string {
  if (typeof value === 'string') return value;
  if (isFeelNumber(value)) return toText(value);
  return value instanceof Temporal ? value.text : toPlainJson(value);
}

function sizeCounter(): (bytes: number) => void {
  let total = 0;
  return (bytes) => {
    total += bytes;
    if (total > MAX_WRITTEN_FORM_BYTES)
      throw new FormatError(`it has more than ${MAX_WRITTEN_FORM_BYTES} bytes`, true);
  };
}

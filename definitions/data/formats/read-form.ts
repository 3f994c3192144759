/** Reads a form as a context. Unlike a browser, it refuses bytes that are not text. Source: URL Standard §5.1, RFC 7578. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { charsetOf, toUtf8 } from '../../../base/http/charset.ts';
import { readMultipart, decodeField } from '../../../base/http/multipart.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { setProperty, type Context, type Value } from '../values/value.ts';
import { FormatError } from './format-error.ts';
import type { Shape } from './shape.ts';
import { typedValue } from './typed-text.ts';

export const MAX_FORM_FIELDS = 10_000;
const utf8 = new TextDecoder('utf-8', { fatal: true });

type Field = readonly [name: string, value: string | Context];

/** @throws FormatError */
export function readForm(body: Uint8Array, contentType: string, shape: Shape): Context {
  // Line breaks in values are escaped, so a raw line break at the end was added by an editor.
  const text = Buffer.from(body)
    .toString('latin1')
    .replace(/\r?\n$|\r$/, '');
  const decode = (part: string, index: number): string => {
    const read = toUtf8(percentDecoded(part), contentType);
    if (!read.ok) throw new FormatError(`it ${read.reason}`);
    try {
      return utf8.decode(read.bytes);
    } catch {
      throw new FormatError(
        `field ${index + 1} is not ${charsetOf(contentType) ?? 'UTF-8'} text; name its charset in the content type`,
      );
    }
  };
  const pairs = text.split('&', MAX_FORM_FIELDS + 1);
  if (pairs.length > MAX_FORM_FIELDS)
    throw new FormatError(`it has more than ${MAX_FORM_FIELDS} fields`, true);
  if (text.includes('\n') || text.includes('\r'))
    throw new FormatError('it has several lines; a line break in a value is written %0A');
  const fields = pairs
    .filter((pair) => pair !== '')
    .map((pair, index): Field => {
      const at = pair.includes('=') ? pair.indexOf('=') : pair.length;
      return [decode(pair.slice(0, at), index), decode(pair.slice(at + 1), index)];
    });
  return contextOf(fields, shape);
}

/** A `%` that begins no escape stays. @param text has a character for each byte */
function percentDecoded(text: string): Uint8Array {
  const bytes = Buffer.from(text, 'latin1');
  let length = 0;
  for (let at = 0; at < text.length; at += 1) {
    const hex = text[at] === '%' ? text.slice(at + 1, at + 3) : '';
    const isEscape = hex !== '' && /^[\da-f]{2}$/i.test(hex);
    bytes[length] = isEscape ? parseInt(hex, 16) : text[at] === '+' ? 0x20 : text.charCodeAt(at);
    length += 1;
    if (isEscape) at += 2;
  }
  return bytes.subarray(0, length);
}

/** An uploaded file becomes a context of the form that `writeMultipart` takes. @throws FormatError; EngineError SUTRA.COMPAT.* */
export function readMultipartForm(body: Uint8Array, contentType: string, shape: Shape): Context {
  const fields = readMultipart(contentType, body)
    // A browser sends an empty part with an empty file name if no file was chosen.
    .filter(({ fileName, content }) => fileName !== '' || content.length > 0)
    .map((part): Field => {
      const { name, fileName: filename, contentType: type, content } = part;
      if (filename === null) return [name, decodeField(part)];
      return [
        name,
        { filename, contentType: type ?? 'text/plain', base64: Buffer.from(content).toString('base64') },
      ];
    });
  return contextOf(fields, shape);
}

function contextOf(fields: readonly Field[], shape: Shape): Context {
  const byName = new Map<string, Value[]>();
  for (const [name, given] of fields) {
    if (name.includes('\u0000') || (typeof given === 'string' && given.includes('\u0000')))
      throw new FormatError('it has a NUL character');
    const declared = shape.property(name);
    const own = declared.is('array') ? declared.items : declared;
    // An empty input is no number. It is left out, so that a schema's `required` finds it.
    if (given === '' && !own.is('string') && (own.is('number') || own.is('boolean'))) continue;
    // A checkbox sends `on`.
    const text = given === 'on' && own.is('boolean') && !own.is('string') ? 'true' : given;
    const value =
      typeof text === 'string' ? typedValue(text, own, 'xml', () => `the field ${quoteText(name)}`) : text;
    getOrAdd(byName, name, () => []).push(value);
  }
  const form: Record<string, Value> = {};
  for (const [name, values] of byName)
    setProperty(
      form,
      name,
      shape.property(name).is('array') || values.length > 1 ? values : (values[0] ?? null),
    );
  return form;
}

/** Decodes and encodes bodies by the `charset` parameter of their content type. */
import { isUtf8 } from 'node:buffer';
import type Iconv from 'iconv-lite';
import { onFirstUse } from '../load-package.ts';

const CHARSET = /(;\s*charset\s*=\s*)"?([^";\s]*)"?/i;
/** ASCII is a subset of UTF-8, and senders that declare ASCII often send UTF-8. */
const UTF8: ReadonlySet<string> = new Set(['utf-8', 'utf8', 'us-ascii', 'ascii', '']);
const LATIN1: ReadonlySet<string> = new Set(['iso-8859-1', 'latin1', 'windows-1252', 'cp1252']);

/** Node writes few charsets, and does not read those of DOS. */
const iconv = onFirstUse<typeof Iconv>('iconv-lite');

/** Whether iconv-lite knows the charset. Encodings that are not charsets, or that can hide markup, are excluded. */
function isInLibrary(charset: string): boolean {
  return !/^(?:binary|base64|hex)$|utf-?7/.test(charset) && iconv().encodingExists(charset);
}

/** Whether the engine can read and write text in the charset with this label. */
export function isCharset(label: string): boolean {
  return /^[\w.:-]+$/.test(label) && isInLibrary(label.toLowerCase());
}

/** Whether the charset can write the character. An unknown charset can write none. */
export function charsetHas(charset: string, character: string): boolean {
  // The library reads an unassigned byte as U+FFFD, so that character would seem to survive.
  if (character === '\ufffd' || !isInLibrary(charset)) return false;
  return iconv().decode(iconv().encode(character, charset), charset) === character;
}

/** Returns the charset in lower case, or null if the content type names none. */
export function namedCharset(contentType: string | null | undefined): string | null {
  if (contentType?.includes(';') !== true) return null;
  return CHARSET.exec(contentType)?.[2]?.toLowerCase() || null;
}

/** Adds the charset, unless the content type names one. */
export function withCharset(contentType: string, charset: string | null | undefined): string {
  return charset && namedCharset(contentType) === null ? `${contentType}; charset=${charset}` : contentType;
}

/** Returns the charset in lower case, or null for UTF-8, whether that is declared or not. */
export function charsetOf(contentType: string | null | undefined): string | null {
  const charset = namedCharset(contentType) ?? '';
  return UTF8.has(charset) ? null : charset;
}

export type Transcoded =
  | { readonly ok: true; readonly bytes: Uint8Array }
  /** `reason` completes a message that begins with "the body". */
  | { readonly ok: false; readonly isUnknown: boolean; readonly reason: string };

/** Converts the bytes to UTF-8. A byte order mark wins over the content type. Bytes that are declared as UTF-8 come back unchecked. */
export function toUtf8(bytes: Uint8Array, contentType: string | null | undefined): Transcoded {
  const declared = charsetOf(contentType);
  const hasUtf16Mark = (bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[0] === 0xfe && bytes[1] === 0xff);
  const charset = hasUtf16Mark && declared?.startsWith('utf-32') !== true ? 'utf-16' : declared;
  const hasUtf8Mark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
  if (charset === null || hasUtf8Mark || isMislabelledJson(bytes, contentType ?? '', charset))
    return { ok: true, bytes };
  const shown = JSON.stringify(charset.slice(0, 40));
  const notInCharset = {
    ok: false,
    isUnknown: false,
    reason: `is not in the charset ${shown} that it declares`,
  } as const;
  // Without a byte order mark, a first byte of zero shows the order: text begins with an ASCII character.
  const isBigEndian = charset === 'utf-16' && (bytes[0] === 0xfe || bytes[0] === 0);
  let decoder: InstanceType<typeof TextDecoder>;
  try {
    decoder = new TextDecoder(isBigEndian ? 'utf-16be' : charset, { fatal: true });
  } catch {
    if (isInLibrary(charset)) {
      const text = iconv().decode(Buffer.from(bytes), charset);
      return text.includes('\ufffd') ? notInCharset : { ok: true, bytes: Buffer.from(text) };
    }
    // Senders use labels such as `binary` or `utf8mb4`. Among other encodings, only the seven-bit ones are commonly valid UTF-8 too.
    if (isUtf8(bytes) && !/utf-?7|2022|^hz|646/.test(charset)) return { ok: true, bytes };
    return { ok: false, isUnknown: true, reason: `has the unknown charset ${shown}; send UTF-8` };
  }
  try {
    // The bytes are decoded as a stream. Otherwise Node 20 reads windows-1252 as Latin-1, and loses the euro sign.
    return { ok: true, bytes: Buffer.from(decoder.decode(bytes, { stream: true }) + decoder.decode()) };
  } catch {
    return notInCharset;
  }
}

/** JSON is UTF-8 (RFC 8259, section 8.1), and some clients add their platform's default charset to every content type. */
function isMislabelledJson(bytes: Uint8Array, contentType: string, charset: string): boolean {
  const isDefault = LATIN1.has(charset) || charset.startsWith('utf-16');
  return isDefault && /^[^;]*[/+]json\s*;/i.test(contentType) && isUtf8(bytes) && !bytes.includes(0);
}

/** Returns null if the charset is unknown, or lacks a character of the string. */
export function encodeIn(text: string, label: string): Buffer | null {
  const charset = label.toLowerCase();
  if (charset === 'utf-8' || charset === 'utf8') return Buffer.from(text);
  if (LATIN1.has(charset) && !/[\u0080-\u009f\u0100-\uffff]/.test(text)) return Buffer.from(text, 'latin1');
  if (!isInLibrary(charset)) return null;
  // The library writes a question mark for a character that it lacks.
  const bytes = iconv().encode(text, charset);
  return iconv().decode(bytes, charset) === text.replace(/^\ufeff/, '') ? bytes : null;
}

/** Uses the content type's charset if that can hold the string. Otherwise it uses UTF-8, and changes the content type to say so. */
export function encodeText(text: string, contentType: string): { contentType: string; body: Uint8Array } {
  const body = encodeIn(text, namedCharset(contentType) ?? 'utf-8');
  if (body !== null) return { contentType, body };
  return { contentType: contentType.replace(CHARSET, '$1utf-8'), body: Buffer.from(text) };
}

/**
 * Reads the directory of a zip archive, and unpacks one entry at a time.
 *
 * Unpacking stops at the size that the directory declares, so an archive that lies about its sizes costs no more than
 * an honest one. Zip libraries for buffers inflate the whole stream first.
 *
 * Source: PKWARE APPNOTE.TXT, sections 4.3 to 4.5 and appendix D.
 */
import { isUtf8 } from 'node:buffer';
import { crc32, inflateRawSync } from 'node:zlib';
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';

export interface ZipEntry {
  readonly name: string;
  /** This is the unpacked size that the archive's directory declares. */
  readonly size: number;
  /** @throws EngineError SUTRA.PACKAGE.ARCHIVE_INVALID */
  unpack(): Uint8Array;
}

const END_RECORD = Buffer.from('PK\x05\x06', 'latin1');
const END_RECORD_BYTES = 22;
const ZIP64_LOCATOR = 0x07064b50;
const ZIP64_LOCATOR_BYTES = 20;
const ENTRY_RECORD = 0x02014b50;
const ENTRY_RECORD_BYTES = 46;
const LOCAL_HEADER_BYTES = 30;
/** This value in a 32-bit field says that the real value is in the zip64 extra field. */
const IN_ZIP64 = 0xffffffff;
const STORED = 0;
const DEFLATED = 8;

/** These signatures identify other kinds of archives that people upload. */
const OTHER_FORMATS: readonly (readonly [name: string, offset: number, signature: string])[] = [
  ['gzip', 0, '\x1f\x8b'],
  ['tar', 257, 'ustar'],
  ['7z', 0, '7z\xbc\xaf'],
  ['rar', 0, 'Rar!'],
];

/** Bytes from 0x80 in code page 437, the default for names. Windows Explorer writes names in it. */
const CP437 =
  'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00a0';

/** Yields the entries in the order of the archive's directory. @throws EngineError SUTRA.PACKAGE.ARCHIVE_INVALID */
export function* zipEntries(bytes: Uint8Array): Generator<ZipEntry> {
  const zip = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    yield* readDirectory(zip);
  } catch (cause) {
    // A RangeError means that an offset points outside the archive.
    throw cause instanceof RangeError ? damagedDirectory(cause) : cause;
  }
}

function* readDirectory(zip: Buffer): Generator<ZipEntry> {
  const { count, offset } = findDirectory(zip);
  let packedBytes = 0;
  for (let at = offset, index = 0; index < count; index += 1) {
    if (zip.readUInt32LE(at) !== ENTRY_RECORD) throw damagedDirectory();
    const record = at;
    const extraAt = record + ENTRY_RECORD_BYTES + zip.readUInt16LE(record + 28);
    const commentAt = extraAt + zip.readUInt16LE(record + 30);
    const name = decodeName(zip.subarray(record + ENTRY_RECORD_BYTES, extraAt));
    const [size = 0, packedSize = 0, headerAt = 0] = widened(
      [24, 20, 42].map((field) => zip.readUInt32LE(record + field)),
      zip.subarray(extraAt, commentAt),
    );
    // Entries that share their data would have the same bytes inflated thousands of times.
    packedBytes += packedSize;
    if (packedBytes > zip.length || headerAt + LOCAL_HEADER_BYTES > zip.length) throw damagedDirectory();
    const dataAt =
      headerAt + LOCAL_HEADER_BYTES + zip.readUInt16LE(headerAt + 26) + zip.readUInt16LE(headerAt + 28);
    const data = zip.subarray(dataAt, dataAt + packedSize);
    yield { name, size, unpack: () => unpack(name, size, zip.subarray(record), data) };
    at = commentAt + zip.readUInt16LE(record + 32);
  }
}

function findDirectory(zip: Buffer): { readonly count: number; readonly offset: number } {
  const end = zip.length < END_RECORD_BYTES ? -1 : zip.lastIndexOf(END_RECORD, zip.length - END_RECORD_BYTES);
  if (end < 0) {
    const other = OTHER_FORMATS.find(
      ([, at, start]) => zip.toString('latin1', at, at + start.length) === start,
    );
    const reason = other === undefined ? ', or its end is cut off' : `: it is a ${other[0]} file`;
    throw invalidArchive(`The package is not a .zip archive${reason}.`);
  }
  const locator = end - ZIP64_LOCATOR_BYTES;
  if (locator < 0 || zip.readUInt32LE(locator) !== ZIP64_LOCATOR) {
    return { count: zip.readUInt16LE(end + 10), offset: zip.readUInt32LE(end + 16) };
  }
  const end64 = readUInt64(zip, locator + 8);
  return { count: readUInt64(zip, end64 + 32), offset: readUInt64(zip, end64 + 48) };
}

/** Replaces each field that says `IN_ZIP64` by the next value of the zip64 extra field. */
function widened(fields: readonly number[], extra: Buffer): readonly number[] {
  if (!fields.includes(IN_ZIP64)) return fields;
  let at = 0;
  while (extra.readUInt16LE(at) !== 1) at += 4 + extra.readUInt16LE(at + 2);
  at -= 4;
  return fields.map((field) => (field === IN_ZIP64 ? readUInt64(extra, (at += 8)) : field));
}

function readUInt64(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

/** The flag for UTF-8 is not consulted: macOS and Info-ZIP write UTF-8 without setting it. */
function decodeName(name: Buffer): string {
  if (isUtf8(name)) return name.toString('utf8');
  return name.toString('latin1').replace(/[\x80-\xff]/g, (char) => CP437.charAt(char.charCodeAt(0) - 0x80));
}

function unpack(name: string, size: number, record: Buffer, data: Buffer): Uint8Array {
  const refusal = (reason: string, cause?: unknown): EngineError =>
    invalidArchive(`The archive's entry ${quoteText(name)} ${reason}.`, cause);
  if ((record.readUInt16LE(8) & 1) === 1) throw refusal('is encrypted; zip the package without a password');
  const method = record.readUInt16LE(10);
  if (method !== STORED && method !== DEFLATED) {
    throw refusal(`is compressed with method ${method}; zip the package with deflate`);
  }
  let content: Uint8Array;
  try {
    const isPlain = method === STORED || data.length === 0;
    content = isPlain ? data : inflateRawSync(data, { maxOutputLength: Math.max(size, 1) });
  } catch (cause) {
    throw refusal(`is damaged, or larger than the ${size} bytes that it declares`, cause);
  }
  if (content.length !== size || crc32(content) !== record.readUInt32LE(16)) throw refusal('is damaged');
  // The bytes are copied, because a view would keep the whole archive or a zlib buffer alive as long as the deployment.
  return new Uint8Array(content);
}

function damagedDirectory(cause?: unknown): EngineError {
  return invalidArchive("The archive's directory is damaged.", cause);
}

export function invalidArchive(message: string, cause?: unknown): EngineError {
  return new EngineError('SUTRA.PACKAGE.ARCHIVE_INVALID', message, { cause });
}

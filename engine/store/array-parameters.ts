/**
 * Arrays of parameters in PostgreSQL's binary form: a batch sends its rows as columns, and as text each element would be
 * quoted here and parsed there, bodies in hexadecimal. The form is that of `array_recv` in PostgreSQL: the number of
 * dimensions, whether there are nulls, the element's type, length and lower bound, then each element with its length.
 *
 * P1 An array that this module does not encode goes as text, which means the same; what is wrong with it, such as an id
 *    that is none, is the server's to say.
 */
import type { Statement } from './database.ts';

interface ElementType {
  readonly oid: number;
  /** The most bytes that the element can take, or -1: it is not one that is encoded here. */
  readonly roomFor: (value: unknown) => number;
  /** Writes an element that has its room. Gives the offset behind it, or -1: it is none of the type after all. */
  readonly write: (into: Buffer, offset: number, value: never) => number;
}

const JSONB_VERSION = 1;
const HEADER_BYTES = 20;
/** Without a dimension, an array has neither a length nor a lower bound. */
const EMPTY_HEADER_BYTES = 12;
/** Characters up to which a loop here is cheaper than a call into the runtime. A guess. */
const SHORT_TEXT = 32;

/** By the name in a statement's cast. */
const elementTypes: Readonly<Record<string, ElementType>> = {
  text: {
    oid: 25,
    roomFor: (value) => (typeof value === 'string' ? roomForText(value) : -1),
    write: writeText,
  },
  uuid: {
    oid: 2950,
    roomFor: (value) => (typeof value === 'string' && value.length === 36 ? 16 : -1),
    write: writeUuid,
  },
  integer: {
    oid: 23,
    roomFor: (value) => (typeof value === 'number' && (value | 0) === value ? 4 : -1),
    write: writeInteger,
  },
  'double precision': {
    oid: 701,
    roomFor: (value) => (typeof value === 'number' ? 8 : -1),
    write: (into, offset, value: number) => into.writeDoubleBE(value, offset),
  },
  boolean: {
    oid: 16,
    roomFor: (value) => (typeof value === 'boolean' ? 1 : -1),
    write: (into, offset, value: boolean) => into.writeUInt8(value ? 1 : 0, offset),
  },
  jsonb: {
    oid: 3802,
    roomFor: (value) => (typeof value === 'string' ? 1 + roomForText(value) : -1),
    write: (into, offset, value: string) => writeText(into, into.writeUInt8(JSONB_VERSION, offset), value),
  },
  bytea: {
    oid: 17,
    roomFor: (value) => (value instanceof Uint8Array ? value.byteLength : -1),
    write: (into, offset, value: Uint8Array) => {
      into.set(value, offset);
      return offset + value.byteLength;
    },
  },
};

const ARRAY_CAST = /\$(\d+)::([a-z ]+)\[\]/g;

/** By statement: the types of its array parameters, by position. Statements are constants. */
const known = new WeakMap<Statement, ReadonlyMap<number, ElementType>>();

/** The types of the statement's array parameters that are encoded here, by position from 0. */
export function arrayTypesOf(statement: Statement): ReadonlyMap<number, ElementType> {
  const found = known.get(statement);
  if (found !== undefined) return found;
  const types = new Map<number, ElementType>();
  for (const [, number, name = ''] of statement.text.matchAll(ARRAY_CAST)) {
    if (Object.hasOwn(elementTypes, name)) types.set(Number(number) - 1, elementTypes[name] as ElementType);
  }
  known.set(statement, types);
  return types;
}

/** Null: an element is none of the type. */
export function encodeArray({ oid, roomFor, write }: ElementType, values: readonly unknown[]): Buffer | null {
  let room = HEADER_BYTES;
  for (const value of values) {
    const elementRoom = value === null ? 0 : roomFor(value);
    if (elementRoom < 0) return null;
    room += 4 + elementRoom;
  }
  const bytes = Buffer.allocUnsafe(room);
  writeInteger(bytes, 0, values.length === 0 ? 0 : 1);
  writeInteger(bytes, 4, values.includes(null) ? 1 : 0);
  writeInteger(bytes, 8, oid);
  writeInteger(bytes, 12, values.length);
  // SQL arrays begin at 1.
  writeInteger(bytes, 16, 1);
  let offset = values.length === 0 ? EMPTY_HEADER_BYTES : HEADER_BYTES;
  for (const value of values) {
    const start = offset + 4;
    const end = value === null ? start : write(bytes, start, value as never);
    if (end < 0) return null;
    writeInteger(bytes, offset, value === null ? -1 : end - start);
    offset = end;
  }
  return offset === room ? bytes : bytes.subarray(0, offset);
}

function writeInteger(into: Buffer, offset: number, value: number): number {
  into[offset] = value >> 24;
  into[offset + 1] = value >> 16;
  into[offset + 2] = value >> 8;
  into[offset + 3] = value;
  return offset + 4;
}

/** A unit of UTF-16 is at most three bytes of UTF-8. */
function roomForText(text: string): number {
  return text.length <= SHORT_TEXT ? 3 * text.length : Buffer.byteLength(text);
}

function writeText(into: Buffer, offset: number, text: string): number {
  const { length } = text;
  if (length > SHORT_TEXT) return offset + into.write(text, offset);
  for (let index = 0; index < length; index += 1) {
    const code = text.charCodeAt(index);
    if (code > 0x7f) return offset + into.write(text, offset);
    into[offset + index] = code;
  }
  return offset + length;
}

function writeUuid(into: Buffer, offset: number, text: string): number {
  let at = offset;
  for (let index = 0; index < 36; index += 2) {
    if (index === 8 || index === 13 || index === 18 || index === 23) {
      if (text[index] !== '-') return -1;
      index += 1;
    }
    const byte = (digitOf(text, index) << 4) | digitOf(text, index + 1);
    if (byte < 0) return -1;
    into[at] = byte;
    at += 1;
  }
  return at;
}

/** By character code. A table, because whether a random digit is a letter is a branch that no processor foresees. */
const DIGITS = Int8Array.from({ length: 128 }, (_, code) =>
  '0123456789abcdef'.indexOf(String.fromCharCode(code).toLowerCase()),
);

/** -1: no hexadecimal digit. */
function digitOf(text: string, index: number): number {
  return DIGITS[text.charCodeAt(index)] ?? -1;
}

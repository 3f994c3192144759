/**
 * Encodes a statement's parameters as a Bind message. Source: PostgreSQL manual, "Message Formats", Bind.
 *
 * Arrays are sent in binary, because a batch sends its rows as column arrays. As text, each element would be quoted and parsed
 * again, and bodies would be hexadecimal. The format is that of PostgreSQL's `array_recv`: the number of dimensions, whether
 * there are nulls, the element type, the length and lower bound, then each element with its length.
 *
 * - An array that this module cannot encode is sent as text. The server then reports any error, such as an invalid UUID.
 * - A refused value leaves no bytes in the next message.
 */
import { boundValue } from './database-values.ts';
import type { Statement } from './database.ts';
import { MessageWriter } from './message-writer.ts';

const BIND = 0x42;
const BINARY = 1;
const JSONB_VERSION = 1;
const NULL_LENGTH = -1;

/** These are the OIDs of the element types that are encoded here, by the name in a statement's cast. */
const OID = {
  text: 25,
  uuid: 2950,
  integer: 23,
  'double precision': 701,
  boolean: 16,
  jsonb: 3802,
  bytea: 17,
};
const ARRAY_CAST = /\$(\d+)::([a-z ]+)\[\]/g;

/** Caches each statement's array element types by parameter position, from 0. That is safe because statements are constants. */
const elementTypes = new WeakMap<Statement, ReadonlyMap<number, number>>();

/** All statements share this writer, because each message is written synchronously. */
const out = new MessageWriter();

/**
 * Binds the unnamed portal, and asks for results as text.
 * @param preparedAs the statement's name on the server
 * @throws TypeError for a value that V2 of `database-values.ts` refuses.
 */
export function bindMessage(statement: Statement, preparedAs: string, values: readonly unknown[]): Buffer {
  out.rewind(0);
  out.byte(BIND);
  out.int32(0);
  out.byte(0);
  out.text(preparedAs);
  out.byte(0);
  out.int16(values.length);
  const formats = out.position;
  for (let left = values.length; left > 0; left -= 1) out.int16(0);
  out.int16(values.length);
  for (let position = 0; position < values.length; position += 1) {
    const value = values[position];
    out.int32(NULL_LENGTH);
    if (value === null) continue;
    const start = out.position;
    if (writeParameter(value, statement, position) === 'binary')
      out.setByte(formats + 2 * position + 1, BINARY);
    setLength(start);
  }
  out.int16(0);
  out.setInt32(1, out.position - 1);
  return out.take();
}

/** Writes the length of everything from `start` on into the four bytes before it. */
function setLength(start: number): void {
  out.setInt32(start - 4, out.position - start);
}

function writeParameter(value: unknown, statement: Statement, position: number): 'binary' | 'text' {
  if (Array.isArray(value)) {
    const start = out.position;
    const oid = elementTypesOf(statement).get(position);
    if (oid !== undefined && writeArray(oid, value)) return 'binary';
    out.rewind(start);
  }
  const bound = boundValue(value, statement.name, position);
  if (typeof bound === 'string') {
    out.text(bound);
    return 'text';
  }
  out.bytes(bound);
  return 'binary';
}

function elementTypesOf(statement: Statement): ReadonlyMap<number, number> {
  const known = elementTypes.get(statement);
  if (known !== undefined) return known;
  const types = new Map<number, number>();
  for (const [, number, name = ''] of statement.text.matchAll(ARRAY_CAST)) {
    if (Object.hasOwn(OID, name)) types.set(Number(number) - 1, OID[name as keyof typeof OID]);
  }
  elementTypes.set(statement, types);
  return types;
}

/** Returns false if an element does not have the array's type. */
function writeArray(oid: number, values: readonly unknown[]): boolean {
  out.int32(values.length === 0 ? 0 : 1);
  out.int32(values.includes(null) ? 1 : 0);
  out.int32(oid);
  if (values.length === 0) return true;
  out.int32(values.length);
  // SQL arrays begin at 1.
  out.int32(1);
  for (const value of values) {
    out.int32(NULL_LENGTH);
    if (value === null) continue;
    const start = out.position;
    if (!writeElement(oid, value)) return false;
    setLength(start);
  }
  return true;
}

function writeElement(oid: number, value: unknown): boolean {
  if (typeof value === 'string') return writeTextAs(oid, value);
  if (oid === OID.integer && typeof value === 'number' && (value | 0) === value) out.int32(value);
  else if (oid === OID['double precision'] && typeof value === 'number') out.double(value);
  else if (oid === OID.boolean && typeof value === 'boolean') out.byte(Number(value));
  else if (oid === OID.bytea && value instanceof Uint8Array) out.bytes(value);
  else return false;
  return true;
}

function writeTextAs(oid: number, text: string): boolean {
  if (oid === OID.uuid) return out.uuid(text);
  if (oid === OID.jsonb) out.byte(JSONB_VERSION);
  else if (oid !== OID.text) return false;
  out.text(text);
  return true;
}

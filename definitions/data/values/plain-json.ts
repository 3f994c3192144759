/**
 * Converts values for use outside the engine: to JSON text, or to doubles for code that knows no other numbers.
 *
 * - A number is written as a JSON number with all its digits (number-literal.ts). A `Temporal` is written as its ISO text.
 * - Data without a `Decimal` is written by `JSON.stringify`.
 * - Depth is bounded, so that no value exhausts the stack.
 */
import { Decimal } from 'decimal.js';
import { makeRoom } from '../../../base/heap-limits.ts';
import { changedEntries, changedList } from './changed-copy.ts';
import { LargeValueMemo } from './large-value-memo.ts';
import { knownMemorySize, memorySize } from './memory-size.ts';
import { numberLiteral } from './number-literal.ts';
import { tooDeep } from './value-codec.ts';
import { isContext, MAX_VALUE_DEPTH, Temporal, type Value } from './value.ts';

/** The limit leaves room for the objects that surround a value in a response. */
export const MAX_JSON_DEPTH = 2 * MAX_VALUE_DEPTH;

type Entries = Readonly<Record<string, unknown>>;

/**
 * Works like `JSON.stringify` for plain data whose leaves are values, and keeps all digits.
 * @throws EngineError SUTRA.CODEC.TOO_DEEP
 */
export function toPlainJson(data: unknown): string {
  return holdsDecimal(data, 0) ? written(data) : JSON.stringify(data);
}

const largeJson = new LargeValueMemo<Buffer>();

/** Returns `toPlainJson` in UTF-8. A large value is encoded only once. */
export function toRememberedJson(value: Value): Buffer {
  if (typeof value !== 'object' || value === null) return Buffer.from(toPlainJson(value));
  const bytes = largeJson.get(value) ?? Buffer.from(toPlainJson(value));
  largeJson.offer(value, bytes);
  return bytes;
}

/** Returns `toPlainJson` in UTF-8. A large entry of a context is encoded only once, however many messages carry it. */
export function toPlainJsonBytes(value: Value): Buffer {
  if (!isContext(value) || !Object.values(value).some((entry) => knownMemorySize(entry) > 0))
    return Buffer.from(toPlainJson(value));
  const parts: Buffer[] = [];
  let pending = '{';
  let separator = '';
  for (const [key, entry] of Object.entries(value)) {
    pending += `${separator}${JSON.stringify(key)}:`;
    separator = ',';
    if (typeof entry !== 'object' || entry === null || knownMemorySize(entry) === 0) {
      pending += toPlainJson(entry);
      continue;
    }
    parts.push(Buffer.from(pending), toRememberedJson(entry));
    pending = '';
  }
  parts.push(Buffer.from(`${pending}}`));
  return Buffer.concat(parts);
}

/** Data with a larger `memorySize` than this is written in pieces. */
const PIECE_BYTES = 16 * 1024 * 1024;
/** The heap may hold an answer's JSON this many times: in parts, as one string, and joined with the HTTP headers. */
const TEXT_COPIES = 3;

/** Works like `toPlainJson`, but returns bytes for large data, whose text might not fit into the heap beside it. */
export function toPlainJsonContent(data: unknown): string | Uint8Array {
  const hasDecimal = holdsDecimal(data, 0);
  const size = memorySize(data);
  makeRoom(TEXT_COPIES * Math.min(size, PIECE_BYTES));
  if (size <= PIECE_BYTES) return hasDecimal ? written(data) : JSON.stringify(data);
  const buffers: Buffer[] = [];
  let pending = '';
  writePieces(data, (text) => {
    pending += text;
    if (pending.length < 65_536) return;
    buffers.push(Buffer.from(pending));
    pending = '';
  });
  return Buffer.concat([...buffers, Buffer.from(pending)]);
}

function writePieces(node: unknown, write: (text: string) => void): void {
  if (typeof node !== 'object' || node === null || memorySize(node) <= PIECE_BYTES) {
    write(toPlainJson(node ?? null));
    return;
  }
  const isList = Array.isArray(node);
  const entries = node as Readonly<Record<string | number, unknown>>;
  let separator = isList ? '[' : '{';
  for (const key of isList ? node.keys() : Object.keys(node)) {
    if (!isList && entries[key] === undefined) continue;
    write(isList ? separator : `${separator}${JSON.stringify(key)}:`);
    writePieces(entries[key], write);
    separator = ',';
  }
  write(isList ? ']' : '}');
}

/** Visits the whole tree even after a hit, so that `written` may trust its depth. */
function holdsDecimal(node: unknown, depth: number): boolean {
  if (typeof node !== 'object' || node === null) return false;
  if (node instanceof Decimal) return true;
  if (depth > MAX_JSON_DEPTH) throw tooDeep();
  let isHeld = false;
  if (Array.isArray(node)) {
    for (const item of node as readonly unknown[]) if (holdsDecimal(item, depth + 1)) isHeld = true;
    return isHeld;
  }
  const entries = node as Entries;
  for (const key in entries) if (holdsDecimal(entries[key], depth + 1)) isHeld = true;
  return isHeld;
}

function written(node: unknown): string {
  if (node instanceof Decimal) return numberLiteral(node);
  if (typeof node !== 'object' || node === null || hasOwnForm(node)) return JSON.stringify(node);
  if (Array.isArray(node)) {
    const items = node.map((item: unknown) => (item === undefined ? 'null' : written(item)));
    return `[${items.join(',')}]`;
  }
  const properties = Object.entries(node).flatMap(([key, item]: [string, unknown]) =>
    item === undefined ? [] : [`${JSON.stringify(key)}:${written(item)}`],
  );
  return `{${properties.join(',')}}`;
}

/** Returns whether the object serialises itself, as a `Temporal` or a `Date` does. */
function hasOwnForm(node: object): boolean {
  return 'toJSON' in node && typeof node.toJSON === 'function';
}

/**
 * Replaces each `Decimal` by the nearest finite double, which never reverses the order of two numbers. The result is not
 * canonical, so do not compute with it.
 * @throws EngineError SUTRA.CODEC.TOO_DEEP
 */
export function withDoubles(value: Value): unknown {
  return doubled(value, 0);
}

function doubled(node: unknown, depth: number): unknown {
  if (typeof node !== 'object' || node === null || node instanceof Temporal) return node;
  if (node instanceof Decimal) return nearestDouble(node);
  if (depth > MAX_JSON_DEPTH) throw tooDeep();
  if (Array.isArray(node)) return changedList(node as readonly unknown[], depth, doubled);
  return changedEntries(node as Entries, depth, doubled);
}

function nearestDouble(decimal: Decimal): number {
  const sign = decimal.isNegative() ? -1 : 1;
  return sign * Math.min(Math.max(Math.abs(decimal.toNumber()), Number.MIN_VALUE), Number.MAX_VALUE);
}

/**
 * Encodes values for storage, as JSON that keeps their types. JSON for the outside is written by plain-json.ts.
 *
 * - `parseWithValues(encodeValue(v))` deep-equals `v`, including the kind of each `Temporal`.
 * - Every key is plain data: `__proto__` stays an own key, and a context may have the key `$temporal`.
 * - Depth is bounded, so that no value exhausts the stack.
 * - Decoded numbers are canonical, even if another version stored a double that is not.
 *
 * A `Temporal` is `{"$temporal":"date","text":"2026-03-01"}`, and a `Decimal` is `{"$temporal":"number","text":"…"}`. A context
 * with the key `$temporal` is wrapped as `{"$temporal":"context","entries":{…}}`. Everything else is plain JSON, which needs no
 * copy.
 */
import { Decimal } from 'decimal.js';
import { EngineError } from '../../../base/engine-error.ts';
import { HUGE_VALUE_BYTES, makeRoom } from '../../../base/heap-limits.ts';
import { changedEntries, changedList } from './changed-copy.ts';
import { JSON_SIZES, jsonSize, takeSourceText } from './exact-json.ts';
import { numberLiteral, readNumberLiteral } from './number-literal.ts';
import { canonical } from './number.ts';
import { MAX_VALUE_DEPTH, Temporal, type TemporalKind, type Value } from './value.ts';

const TAG = '$temporal';
const WRAPPED_CONTEXT = 'context';
const NUMBER = 'number';

const temporalKinds: ReadonlySet<string> = new Set([
  'date',
  'time',
  'date-time',
  'days-time-duration',
  'years-months-duration',
] satisfies TemporalKind[]);

/** Writes a value as JSON text that keeps its types. @throws EngineError SUTRA.CODEC.TOO_DEEP */
export function encodeValue(value: Value): string {
  const source = takeSourceText(value);
  return source === undefined || mayHaveTags(source) ? stringifyWithValues(value) : source;
}

/**
 * Writes plain data whose leaves are values, such as a snapshot, as JSON text in one pass. Like `JSON.stringify`, it leaves out
 * undefined properties.
 */
export function stringifyWithValues(object: unknown): string {
  return JSON.stringify(needsTags(object, 0) ? tag(object) : object);
}

/**
 * Matches a stored double that may not be canonical, because it has over 15 digits or an extreme exponent. Versions without
 * `Decimal` stored such doubles. A false match inside a string only costs a walk over the value.
 */
const LONG_NUMBER = /(?:^|[:,[]) ?-?(?:[\d.]{16}|[\d.]+e[+-]3)/;

/** The inverse of `stringifyWithValues`. @throws SyntaxError when `text` is not JSON. */
export function parseWithValues(text: string): unknown {
  // A short text cannot make a huge value, so it is not measured.
  if (text.length * JSON_SIZES.collection > HUGE_VALUE_BYTES) makeRoom(jsonSize(text) + text.length);
  const parsed: unknown = JSON.parse(text);
  return mayHaveTags(text) || LONG_NUMBER.test(text) ? untag(parsed, 0) : parsed;
}

/** Returns false if `stringifyWithValues` wrote plain JSON. It may return true for a string that merely looks like a tag. */
export function mayHaveTags(text: string): boolean {
  // JSON is full of quotes, so a search that begins with one is slow.
  return text.includes(TAG) && text.includes(`"${TAG}"`);
}

export function tooDeep(): EngineError {
  const message = `A value is nested deeper than ${MAX_VALUE_DEPTH} levels.`;
  return new EngineError('SUTRA.CODEC.TOO_DEEP', message, { attributes: { limit: MAX_VALUE_DEPTH } });
}

/** @param what names the stored item, as in `an instance in snapshot format 2` */
export function formatUnknown(what: string): EngineError {
  const message = `A newer release stored ${what}, which this replica cannot read. Nothing was changed; upgrade this replica.`;
  return new EngineError('SUTRA.CODEC.FORMAT_UNKNOWN', message, { attributes: { retryable: true } });
}

/** Whether the error refuses an instance or a value that a newer release stored. */
export function isOfNewerRelease(error: unknown): error is EngineError {
  return error instanceof EngineError && error.code === 'SUTRA.CODEC.FORMAT_UNKNOWN';
}

type Entries = Readonly<Record<string, unknown>>;

/** Visits the whole tree even after a hit, so that `tag` may trust its depth. */
function needsTags(node: unknown, depth: number): boolean {
  if (typeof node !== 'object' || node === null) return false;
  if (depth > MAX_VALUE_DEPTH) throw tooDeep();
  let isNeeded = false;
  if (Array.isArray(node)) {
    for (const item of node as readonly unknown[]) if (needsTags(item, depth + 1)) isNeeded = true;
    return isNeeded;
  }
  if (node instanceof Temporal || node instanceof Decimal) return true;
  const entries = node as Entries;
  // Unlike `Object.keys` this makes no list, and finds each value without a search.
  for (const key in entries) {
    if (key === TAG || needsTags(entries[key], depth + 1)) isNeeded = true;
  }
  return isNeeded;
}

/** Tags the values that JSON lacks. It copies only the lists and contexts that contain such a value. */
function tag(node: unknown): unknown {
  if (typeof node !== 'object' || node === null) return node;
  if (node instanceof Temporal) return { [TAG]: node.kind, text: node.text };
  if (node instanceof Decimal) return { [TAG]: NUMBER, text: numberLiteral(node) };
  if (Array.isArray(node)) return changedList(node as readonly unknown[], 0, tag);
  const entries = changedEntries(node as Entries, 0, tag);
  return Object.hasOwn(node, TAG) ? { [TAG]: WRAPPED_CONTEXT, entries } : entries;
}

/** Restores tagged values and makes numbers canonical. It copies only the lists and contexts that change. */
function untag(node: unknown, depth: number): unknown {
  if (typeof node === 'number') return Number.isSafeInteger(node) ? node : canonical(node);
  if (typeof node !== 'object' || node === null) return node;
  // A wrapped context takes two levels of JSON for each level of the value.
  if (depth > MAX_VALUE_DEPTH * 2 + 2) throw tooDeep();
  if (Array.isArray(node)) return changedList(node as readonly unknown[], depth, untag);
  const object = node as Entries;
  if (!Object.hasOwn(object, TAG)) return changedEntries(object, depth, untag);
  const { [TAG]: kind, text, entries } = object;
  if (
    kind === WRAPPED_CONTEXT &&
    typeof entries === 'object' &&
    entries !== null &&
    !Array.isArray(entries)
  ) {
    return changedEntries(entries as Entries, depth + 1, untag);
  }
  return typeof kind === 'string' && typeof text === 'string' ? leafOf(kind, text) : unknownTag();
}

function leafOf(kind: string, text: string): unknown {
  if (kind === NUMBER) return readNumberLiteral(text) ?? unknownTag();
  return temporalKinds.has(kind) ? new Temporal(kind as TemporalKind, text) : unknownTag();
}

function unknownTag(): never {
  throw formatUnknown('a value of a type of its own');
}

/**
 * Parses JSON from outside the engine without losing anything.
 *
 * - In accepted JSON every number is exact, every key occurs once, and every string can be stored (no NUL, no half of a surrogate
 *   pair). Other JSON is refused with the path of its error, and never repaired. `-0` is read as 0.
 * - A usual body costs one native parse and one scan. A body with long numbers is rewritten for that parse (json-decimals.ts).
 *   Only a body that looks invalid is read again, by `json-problems.ts`.
 * - `__proto__` is an own key like any other. Depth is bounded before anything recursive runs.
 * - JSON whose values would not fit into the heap is refused before they are created.
 */
import { decodeFileText } from '../../../base/file-text.ts';
import { heapLimits, makeRoom } from '../../../base/heap-limits.ts';
import { replaceStandIns, withStandIns } from './json-decimals.ts';
import {
  findInexactMembers,
  findJsonProblem,
  type JsonProblem,
  type JsonLimits,
  type JsonPath,
} from './json-problems.ts';
import { measure } from './memory-size.ts';
import { mayBeDecimal, readDoubleLiteral } from './number-literal.ts';

export const defaultJsonLimits: JsonLimits = { maxDepth: 200, numbers: 'all' };

export type ExactJsonResult =
  | { readonly ok: true; readonly value: unknown }
  | ({ readonly ok: false } & JsonProblem);

/** The decoder refuses invalid UTF-8, and skips a leading byte order mark. */
const decoder = new TextDecoder('utf-8', { fatal: true });

const NOT_UTF8: ExactJsonResult & JsonProblem = {
  ok: false,
  code: 'SUTRA.CODEC.TEXT_INVALID',
  message: 'it is not UTF-8',
  line: 1,
  column: 1,
};

/** The sizes are bytes in V8's layout. A decimal passes through a stand-in, and an object with keys such as "30" has a list too. */
export const JSON_SIZES = { collection: 64, numbered: 256, decimal: 320, key: 128 } as const;

function tooMany(message: string): ExactJsonResult {
  return { ok: false, code: 'SUTRA.CODEC.TOO_MANY_VALUES', message, line: 1, column: 1 };
}

/** Returns null if the values of the text fit into the heap. */
function sizeRefusal(text: string, traits: Traits, { isOnlyCopy }: JsonLimits): ExactJsonResult | null {
  const { jsonKeyCount } = heapLimits;
  const jsonBytes = isOnlyCopy === true ? heapLimits.jsonBytes : heapLimits.copiedJsonBytes;
  const room = jsonBytes - sizeOf(traits);
  const maxKeys = Math.min(jsonKeyCount, Math.floor(room / JSON_SIZES.key));
  if (room >= 0 && (traits.colonCount <= maxKeys || !hasMoreKeys(text, maxKeys))) return null;
  return tooMany(
    maxKeys < jsonKeyCount
      ? `its objects, lists, long numbers and different keys would take more than ${jsonBytes} bytes of memory, the limit for this heap`
      : `it has more than ${jsonKeyCount} different keys, the limit for this heap; send the keys as values, as in [{"key": "a", "value": 1}]`,
  );
}

function sizeOf({ collectionCount, numberedKeyCount, spans }: Traits): number {
  const { collection, numbered, decimal } = JSON_SIZES;
  return (
    collectionCount * collection +
    Math.min(collectionCount, numberedKeyCount) * numbered +
    (spans.length / 2) * decimal
  );
}

/** Estimates the memory that the objects, lists and long numbers of a JSON text would take, without creating them. */
export function jsonSize(text: string): number {
  return sizeOf(scan(text, defaultJsonLimits));
}

/** Reads one JSON value (RFC 8259) from UTF-8 bytes. The message never shows the payload. */
export function parseExactJson(bytes: Uint8Array, limits: JsonLimits = defaultJsonLimits): ExactJsonResult {
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch {
    return NOT_UTF8;
  }
  return parseExactJsonText(text, limits);
}

/** Stands in for a value that is JSON, but cannot be kept exactly. */
export class InexactJson {
  /** This is the value's JSON as the sender wrote it. */
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Parses a body again that was refused as a `whole`. An inexact value that `isMember` names then becomes an `InexactJson`. */
export function parseExactJsonAround(
  bytes: Uint8Array,
  whole: ExactJsonResult,
  isMember: (path: JsonPath) => boolean,
): ExactJsonResult {
  if (whole.ok || whole.message === NOT_UTF8.message || whole.code === 'SUTRA.CODEC.TOO_MANY_VALUES')
    return whole;
  const text = decoder.decode(bytes);
  const members = findInexactMembers(text, defaultJsonLimits, isMember);
  if (members === null) return whole;
  const before = members.map(({ start }, index) => text.slice(members[index - 1]?.end ?? 0, start));
  const rest = parseExactJsonText([...before, text.slice(members.at(-1)?.end)].join('null'));
  if (!rest.ok) return whole;
  for (const { path, start, end } of members) {
    const parent = path
      .slice(0, -1)
      .reduce<unknown>((node, key) => Reflect.get(Object(node), key), rest.value);
    Reflect.set(Object(parent), path.at(-1) ?? '', new InexactJson(text.slice(start, end)));
  }
  return rest;
}

/** Works like `parseExactJson` for a file, which an editor may also have saved as UTF-16. */
export function parseExactJsonFile(
  content: Uint8Array,
  limits: JsonLimits = defaultJsonLimits,
): ExactJsonResult {
  const text = decodeFileText(content);
  return text === null ? NOT_UTF8 : parseExactJsonText(text, limits);
}

/** Works like `parseExactJson` for text that is already decoded. */
export function parseExactJsonText(text: string, limits: JsonLimits = defaultJsonLimits): ExactJsonResult {
  const traits = scan(text, limits);
  const { spans } = traits;
  if (traits.isTooDeep) return refused(text, limits);
  const tooLarge = sizeRefusal(text, traits, limits);
  if (tooLarge !== null) return tooLarge;
  makeRoom(sizeOf(traits) + text.length);
  let parsed: unknown;
  try {
    parsed = JSON.parse(spans.length === 0 ? text : withStandIns(text, spans));
  } catch {
    return refused(text, limits);
  }
  // Measuring counts the keys too, and saves the later walks. A value with stand-ins is not finished yet.
  const isMeasured = limits.isImmutable === true && spans.length === 0 && text.length >= SOURCE_LENGTH.min;
  if (traits.isSuspect || (isMeasured ? measure(parsed).keyCount : countKeys(parsed)) !== traits.colonCount) {
    const problem = findJsonProblem(text, limits);
    if (problem !== null) return { ok: false, ...problem };
  }
  if (limits.isImmutable === true) keepSourceText(parsed, text, traits);
  if (spans.length === 0) return { ok: true, value: parsed };
  const replaced = replaceStandIns(parsed);
  return replaced === null ? refused(text, limits) : { ok: true, value: replaced.value };
}

/** Shorter JSON is not stored by itself. The upper bound keeps the texts small beside the heap's limits, and is a guess. */
const SOURCE_LENGTH = { min: 2_048, max: 262_144 } as const;
const sourceTexts = new WeakMap<object, string>();

/** Keeps the text only if `JSON.stringify` would write the same. It moves numbered keys forward, and avoids two escapes. */
function keepSourceText(value: unknown, text: string, { isCompact, numberedKeyCount }: Traits): void {
  if (text.length < SOURCE_LENGTH.min || text.length > SOURCE_LENGTH.max) return;
  const isSame = isCompact && numberedKeyCount === 0 && !text.includes('\\u') && !text.includes('\\/');
  if (isSame && typeof value === 'object' && value !== null) sourceTexts.set(value, text);
}

/** Returns `JSON.stringify(value)` without a walk if the value was parsed from that very text, which is then forgotten. */
export function takeSourceText(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const text = sourceTexts.get(value);
  sourceTexts.delete(value);
  return text;
}

function refused(text: string, limits: JsonLimits): ExactJsonResult {
  const problem = findJsonProblem(text, limits);
  if (problem === null) throw new Error('two readers of JSON disagree about what is well-formed');
  return { ok: false, ...problem };
}

interface Traits {
  /** Is true if the text has a number that cannot be kept, or an escape that may spell NUL or half of a surrogate pair. */
  isSuspect: boolean;
  isTooDeep: boolean;
  /** The text has no white space between its tokens, and spells each number as JavaScript does. */
  isCompact: boolean;
  /** Counts the objects and lists. */
  collectionCount: number;
  /** Holds the start and end offsets, in pairs, of the number literals that `JSON.parse` may misread. */
  readonly spans: number[];
  /** Counts the colons outside strings, which is the number of keys in the text. */
  colonCount: number;
  /** Counts the keys that begin with a digit, or with an escape that may spell a digit. */
  numberedKeyCount: number;
}

const SPACE = 0x20;
const QUOTE = 0x22;
const MINUS = 0x2d;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const ZERO = 0x30;
const LOWER_E = 0x65;
const LOWER_U = 0x75;

/** Any decimal of up to 15 significant digits is a JS number; with an exponent the range matters. */
const SAFE_LITERAL_LENGTH = 15;

/** Scans the characters once. The result is meaningless for invalid JSON, which the parser refuses afterwards. */
function scan(text: string, { maxDepth, numbers }: JsonLimits): Traits {
  const traits: Traits = {
    isSuspect: false,
    isTooDeep: false,
    isCompact: true,
    collectionCount: 0,
    spans: [],
    colonCount: 0,
    numberedKeyCount: 0,
  };
  const hasEscapes = text.includes('\\');
  let depth = 0;
  let stringStart = 0;
  for (let at = 0; at < text.length; at += 1) {
    const char = text.charCodeAt(at);
    if (char === QUOTE) {
      stringStart = at + 1;
      at = hasEscapes ? skipString(text, at, traits) : text.indexOf('"', at + 1);
      if (at === -1) break;
    } else if (char === COLON) {
      traits.colonCount += 1;
      const first = text.charCodeAt(stringStart);
      if (isDigit(first) || first === BACKSLASH) traits.numberedKeyCount += 1;
    } else if (char === 0x7b || char === 0x5b) {
      depth += 1;
      traits.collectionCount += 1;
      if (depth > maxDepth) traits.isTooDeep = true;
    } else if (char === 0x7d || char === 0x5d) {
      depth -= 1;
    } else if (char === MINUS || isDigit(char)) {
      const end = endOfNumber(text, at);
      if (!isUsualNumber(text, at, end)) inspectNumber(text, at, end, numbers, traits);
      else if (hasSpareZeros(text, at, end)) traits.isCompact = false;
      at = end - 1;
    } else if (char <= SPACE) {
      traits.isCompact = false;
    }
  }
  return traits;
}

/** Returns the offset of the string's closing quote. */
function skipString(text: string, start: number, traits: Pick<Traits, 'isSuspect'>): number {
  let at = start + 1;
  for (; at < text.length; at += 1) {
    const char = text.charCodeAt(at);
    if (char === QUOTE) return at;
    if (char !== BACKSLASH) continue;
    at += 1;
    if (text.charCodeAt(at) !== LOWER_U || !isRefusedEscape(text, at + 1)) continue;
    SURROGATE_PAIR.lastIndex = at;
    if (SURROGATE_PAIR.test(text)) at = SURROGATE_PAIR.lastIndex - 1;
    else traits.isSuspect = true;
  }
  return at;
}

/** Matches an escaped pair from its first `u`. Python writes every emoji so, and such a body must not need the slow reader. */
const SURROGATE_PAIR = /u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}/y;

function hasMoreKeys(text: string, maxCount: number): boolean {
  const keys = new Set<string>();
  const unread = { isSuspect: false };
  let [start, end] = [0, 0];
  for (let at = 0; at < text.length && keys.size <= maxCount; at += 1) {
    const char = text.charCodeAt(at);
    if (char === COLON) keys.add(text.slice(start, end));
    if (char !== QUOTE) continue;
    start = at;
    at = skipString(text, at, unread);
    end = at;
  }
  return keys.size > maxCount;
}

/** Returns whether the escape is `\u0000` or may be a surrogate. */
function isRefusedEscape(text: string, at: number): boolean {
  const first = text.charCodeAt(at) | 0x20;
  return first === 0x64 || text.startsWith('0000', at);
}

function isDigit(char: number): boolean {
  return char >= ZERO && char <= 0x39;
}

function endOfNumber(text: string, start: number): number {
  let at = start + 1;
  for (; at < text.length; at += 1) {
    const char = text.charCodeAt(at);
    // In valid JSON, a digit, `.`, `e`, `E`, `+` or `-` cannot follow a number, so it belongs to the number.
    if (!isDigit(char) && char !== 0x2e && (char | 0x20) !== LOWER_E && char !== 0x2b && char !== MINUS)
      break;
  }
  return at;
}

/** Returns whether the literal is short, has no exponent, and does not begin with `-0`. */
function isUsualNumber(text: string, start: number, end: number): boolean {
  if (end - start > SAFE_LITERAL_LENGTH) return false;
  if (text.charCodeAt(start) === MINUS && text.charCodeAt(start + 1) === ZERO) return false;
  for (let at = start; at < end; at += 1) if ((text.charCodeAt(at) | 0x20) === LOWER_E) return false;
  return true;
}

/** JavaScript writes 1.50 as 1.5, and 0.0000001 with an exponent. */
function hasSpareZeros(text: string, start: number, end: number): boolean {
  if (text.charCodeAt(end - 1) === ZERO) return text.slice(start, end).includes('.');
  return text.startsWith('0.000000', start);
}

function inspectNumber(
  text: string,
  start: number,
  end: number,
  numbers: JsonLimits['numbers'],
  traits: Traits,
): void {
  const literal = text.slice(start, end);
  traits.isCompact = false;
  if (numbers === 'doubles' && readDoubleLiteral(literal) === null) traits.isSuspect = true;
  else if (numbers === 'all' ? mayBeDecimal(literal) : Object.is(Number(literal), -0))
    traits.spans.push(start, end);
}

/** Counts the keys of a parsed value. Fewer keys than colons in the text means that a key occurred twice. */
function countKeys(value: unknown): number {
  const pending: unknown[] = [value];
  let count = 0;
  while (pending.length > 0) {
    const node = pending.pop();
    if (typeof node !== 'object' || node === null) continue;
    if (Array.isArray(node)) {
      for (const item of node as readonly unknown[]) if (typeof item === 'object') pending.push(item);
      continue;
    }
    const object = node as Readonly<Record<string, unknown>>;
    for (const key of Object.keys(object)) {
      count += 1;
      const item = object[key];
      if (typeof item === 'object') pending.push(item);
    }
  }
  return count;
}

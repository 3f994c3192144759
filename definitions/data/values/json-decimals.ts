/**
 * Preserves the numbers that `JSON.parse` would round. Their literals are replaced by marked strings, called stand-ins, before
 * the parse, and the stand-ins are replaced by exact numbers afterwards.
 *
 * - A stand-in is a NUL followed by the literal, so the caller must refuse strings with a NUL first. A stand-in that ends up as a
 *   key shows that the original text was not JSON.
 * - Temporary values are released early, because a body may hold a million such literals.
 * - The search is not recursive, so the value's depth does not matter.
 */
import { readNumberLiteral } from './number-literal.ts';
import type { FeelNumber } from './number.ts';

const NUL = 0;
/** This many pieces of text are joined at once. */
const CHUNK_LENGTH = 4_096;

/** Replaces number literals by stand-ins. @param spans the start and end offsets of the literals, in pairs and in order */
export function withStandIns(text: string, spans: readonly number[]): string {
  const chunks: string[] = [];
  let pieces: string[] = [];
  let at = 0;
  for (let index = 0; index < spans.length; index += 2) {
    const start = spans[index] ?? 0;
    const end = spans[index + 1] ?? 0;
    pieces.push(text.slice(at, start), '"\\u0000', text.slice(start, end), '"');
    at = end;
    if (pieces.length < CHUNK_LENGTH) continue;
    chunks.push(pieces.join(''));
    pieces = [];
  }
  return `${chunks.join('')}${pieces.join('')}${text.slice(at)}`;
}

/**
 * Replaces the stand-ins in a parsed value by their numbers, in place. Returns null if a number does not fit, or if a stand-in is
 * a key.
 */
export function replaceStandIns(parsed: unknown): { readonly value: unknown } | null {
  const whole = { value: parsed };
  const pending: object[] = [whole];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    const isDone = Array.isArray(node) ? replaceInList(node, pending) : replaceInObject(node, pending);
    if (!isDone) return null;
  }
  return whole;
}

function replaceInList(list: unknown[], pending: object[]): boolean {
  for (let index = 0; index < list.length; index += 1) {
    const item = list[index];
    if (typeof item === 'object' && item !== null) pending.push(item);
    if (!isStandIn(item)) continue;
    const number = numberOf(item);
    if (number === null) return false;
    list[index] = number;
  }
  return true;
}

function replaceInObject(object: object, pending: object[]): boolean {
  const entries = object as Record<string, unknown>;
  for (const key of Object.keys(entries)) {
    if (key.charCodeAt(0) === NUL) return false;
    const item = entries[key];
    if (typeof item === 'object' && item !== null) pending.push(item);
    if (!isStandIn(item)) continue;
    const number = numberOf(item);
    if (number === null) return false;
    // The key is already an own property, so the assignment runs no setter, even for `__proto__`.
    entries[key] = number;
  }
  return true;
}

function isStandIn(item: unknown): item is string {
  return typeof item === 'string' && item.charCodeAt(0) === NUL;
}

function numberOf(standIn: string): FeelNumber | null {
  return readNumberLiteral(standIn.slice(1));
}

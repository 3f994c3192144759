/** Reads and writes JSON without losing digits. The engine's numbers have up to 34 digits, and JavaScript's have about 15. */
import { withheldCauseIn } from '../../base/operate/hidden-words.ts';

interface RawJson {
  rawJSON?: (text: string) => unknown;
}

const raw = JSON as RawJson;

/** A number that JavaScript would round is kept as its text, which `JSON.stringify` writes unchanged. */
export function parseJson(text: string): unknown {
  if (!/\d[\d.]{15}|\d[eE][+-]?\d{3}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, context?: { source?: string }) => {
    if (typeof value !== 'number' || (Number.isFinite(value) && String(value) === context?.source))
      return value;
    if (raw.rawJSON !== undefined && context?.source !== undefined) return raw.rawJSON(context.source);
    if (Number.isSafeInteger(value) || String(value).length < 16) return value;
    throw new SyntaxError('This browser would round a long number. Use a current version.');
  });
}

/** Returns the digits of a long number that `parseJson` has preserved, or null for any other value. */
export function exactTextOf(value: unknown): string | null {
  const isRaw = typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === null;
  return isRaw && 'rawJSON' in value ? String(value.rawJSON) : null;
}

/** Whether the engine has hidden a sensitive part of the value. Sending such a value back would overwrite that part. */
export function hasWithheldPart(value: unknown): boolean {
  return withheldCauseIn(value) !== null || JSON.stringify(value ?? null).includes('[withheld]');
}

export function formatJson(value: unknown): string {
  return JSON.stringify(value ?? null, null, 2);
}

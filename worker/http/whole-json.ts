/** `JSON.stringify` silently writes a `Map` or a promise as `{}`, and `NaN` as `null`. This file reports such losses. */
import { warnOnce } from '../warn-once.ts';

/**
 * @param warn is told of any other value that becomes `null`, and of an instance of a class that becomes `{}`
 * @throws TypeError which names the field whose content would be lost, and no value
 */
export function wholeJson(value: unknown, warn: (line: string) => void): string {
  const text = JSON.stringify(value) as string | undefined;
  // A replacer is slow, and most texts show that nothing was lost.
  if (text?.includes('{}') === true || text?.includes('null') === true) {
    JSON.stringify(value, function (this: Readonly<Record<string, unknown>>, key, written: unknown) {
      const place = key === '' ? 'it' : `its field ${JSON.stringify(key.slice(0, 60))}`;
      const lost = lostKind(written === null ? this[key] : written);
      if (lost !== null) throw new TypeError(`${place} is ${lost}, whose content JSON would lose`);
      const emptied = emptiedClass(written);
      if (emptied !== null)
        warnOnce(warn, `an instance of ${emptied} is sent as {}, because it has no fields that JSON writes`);
      if (this[key] !== null && becomesNull(written, Array.isArray(this))) {
        const subject = Array.isArray(this)
          ? 'an item of a list'
          : key === ''
            ? 'a value'
            : `the field ${JSON.stringify(key.slice(0, 60))}`;
        warnOnce(warn, `${subject} is ${kindOf(this[key])}, and is sent as null`);
      }
      return written;
    });
  }
  return text as string;
}

const HARMLESS: readonly string[] = [
  'Object',
  'Array',
  'Error',
  'DOMException',
  'String',
  'Number',
  'Boolean',
];

function lostKind(value: unknown): string | null {
  if (typeof value === 'number') return Number.isFinite(value) ? null : String(value);
  if (typeof value !== 'object' || value === null) return null;
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  if (HARMLESS.includes(tag) || Object.keys(value).length > 0) return null;
  const { size, length } = value as { size?: unknown; length?: unknown };
  if ((size ?? length) === 0) return null;
  return tag === 'Date' ? 'an invalid Date' : `of the type ${tag}`;
}

/** An object loses a field that JSON cannot write, but a list keeps its place. An invalid date's `toJSON` often gives null. */
function becomesNull(written: unknown, isInList: boolean): boolean {
  if (written instanceof Number) return !Number.isFinite(written.valueOf());
  return written === null || (isInList && ['undefined', 'function', 'symbol'].includes(typeof written));
}

function kindOf(value: unknown): string {
  if (value === undefined) return 'undefined';
  return typeof value === 'object' && value !== null
    ? `an instance of ${classOf(value)}`
    : `a ${typeof value}`;
}

function classOf(value: { readonly constructor?: { readonly name: string } }): string {
  return value.constructor?.name ?? 'Object';
}

function emptiedClass(value: unknown): string | null {
  if (typeof value !== 'object' || value === null || Object.keys(value).length > 0) return null;
  const name = classOf(value);
  return ['Object', 'Array', 'String', 'Number', 'Boolean'].includes(name) ? null : name;
}

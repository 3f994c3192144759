/** `JSON.stringify` writes a `Map` or a promise as `{}`, and `NaN` as `null`, and says nothing. This does not. */

/** Each kind is warned of once in a process. */
const warnedOf = new Set<string>();

/**
 * @param warn is told of an error or an instance of a class that becomes `{}`: these are seldom the data that was meant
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
      if (emptied !== null && !warnedOf.has(emptied)) {
        warnedOf.add(emptied);
        warn(`an instance of ${emptied} is sent as {}, because it has no fields that JSON writes`);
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

function emptiedClass(value: unknown): string | null {
  if (typeof value !== 'object' || value === null || Object.keys(value).length > 0) return null;
  const name = (value as { constructor?: { name: string } }).constructor?.name ?? 'Object';
  return ['Object', 'Array', 'String', 'Number', 'Boolean'].includes(name) ? null : name;
}

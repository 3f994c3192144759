/** Encodes a task's body, and finds the instance's large values in it, so that the task's row can leave them out. */
import { toPlainJson, toRememberedJson } from '../../../definitions/values/plain-json.ts';
import { isContext, type Value } from '../../../definitions/values/value.ts';
import type { BodyValue, SentContent } from '../../ports/transport.ts';
import { valueIdOf } from '../../store/instances/values.ts';
import { valueBytes } from '../../store/tasks/bodies.ts';

/** The ids of the large values that an instance has once the commit is through. */
export type StoredValues = ReadonlyMap<Value, string>;

/** Values are looked for in so many levels of contexts, as in `{ request: { order: order } }`. Each level costs a walk. */
const MAX_LEVELS = 3;

/** The same bytes as `encodeBody` gives. Null: the body is not JSON, or has none of the values. */
export function encodeTaskBody(
  contentType: string | null,
  value: Value,
  stored: StoredValues,
): Omit<SentContent, 'headers'> | null {
  if (contentType !== null && contentType !== 'application/json') return null;
  const holdsValue = (node: Value, levels: number): boolean =>
    stored.has(node) ||
    (levels > 0 && isContext(node) && Object.values(node).some((entry) => holdsValue(entry, levels - 1)));
  if (!holdsValue(value, MAX_LEVELS)) return null;
  const parts: Buffer[] = [];
  const bodyValues: BodyValue[] = [];
  let offset = 0;
  const add = (bytes: Buffer): void => {
    parts.push(bytes);
    offset += bytes.length;
  };
  const write = (node: Value, path: readonly string[]): void => {
    const id = stored.get(node);
    const bytes = id === undefined ? null : storedJson(node, id);
    if (id !== undefined && bytes !== null) {
      bodyValues.push({ id, path, offset, length: bytes.length });
      return add(bytes);
    }
    if (id !== undefined || !isContext(node) || !holdsValue(node, MAX_LEVELS - path.length))
      return add(toRememberedJson(node));
    let separator = '{';
    for (const [key, entry] of Object.entries(node)) {
      add(Buffer.from(`${separator}${toPlainJson(key)}:`));
      write(entry, [...path, key]);
      separator = ',';
    }
    return add(Buffer.from('}'));
  };
  write(value, []);
  const content = { contentType: 'application/json', body: Buffer.concat(parts) };
  return bodyValues.length === 0 ? content : { bodyValues, ...content };
}

/** Null: the stored text is not the value's JSON, because it has the types of dates or long numbers in it. */
function storedJson(value: Value, id: string): Buffer | null {
  const cached = valueBytes.get(id);
  if (cached !== undefined) return cached;
  const bytes = toRememberedJson(value);
  if (valueIdOf(bytes) !== id) return null;
  valueBytes.set(id, bytes);
  return bytes;
}

/** Encodes a task's body, and finds the instance's large values in it, so that the task's row can leave them out. */
import { toPlainJson, toRememberedJson } from '../../../definitions/data/values/plain-json.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { BodyValue, SentContent } from '../../ports/transport.ts';
import { bodyPieces } from '../../store/tasks/bodies.ts';
import type { StoredValues } from './stored-values.ts';

/** Values are looked for in this many levels of contexts, as in `{ request: { order: order } }`. Each level costs a walk. */
const MAX_LEVELS = 3;

/** Returns the same bytes as `encodeBody`, or null if the body is not JSON or has none of the stored values. */
export function encodeTaskBody(
  { contentType, body, expectsAnswer }: Pick<SendEffect, 'contentType' | 'body' | 'expectsAnswer'>,
  stored: StoredValues,
): Omit<SentContent, 'headers'> | null {
  if (contentType !== null && contentType !== 'application/json') return null;
  // A part keeps its whole value stored. The task of a send may outlive its instance, and must not keep more than it has.
  const isStored = (node: Value): boolean => stored.has(node) || (expectsAnswer && stored.hasPart(node));
  const holdsValue = (node: Value, levels: number): boolean =>
    isStored(node) ||
    (levels > 0 && isContext(node) && Object.values(node).some((entry) => holdsValue(entry, levels - 1)));
  if (!holdsValue(body, MAX_LEVELS)) return null;
  const around: Uint8Array[] = [];
  const values: Uint8Array[] = [];
  const parts: Uint8Array[] = [];
  const bodyValues: BodyValue[] = [];
  let offset = 0;
  const add = (bytes: Uint8Array): void => {
    parts.push(bytes);
    offset += bytes.length;
  };
  const write = (node: Value, path: readonly string[]): void => {
    const found = isStored(node) ? stored.jsonOf(node) : null;
    if (found !== null) {
      const { id, bytes, partOf } = found;
      bodyValues.push({ id, path, offset, length: bytes.length, partOf });
      around.push(Buffer.concat(parts.splice(0)));
      values.push(bytes);
      offset += bytes.length;
      return;
    }
    if (isStored(node) || !isContext(node) || !holdsValue(node, MAX_LEVELS - path.length))
      return add(toRememberedJson(node));
    let separator = '{';
    for (const [key, entry] of Object.entries(node)) {
      add(Buffer.from(`${separator}${toPlainJson(key)}:`));
      write(entry, [...path, key]);
      separator = ',';
    }
    return add(Buffer.from('}'));
  };
  write(body, []);
  const last = Buffer.concat(parts);
  if (values.length === 0) return { contentType: 'application/json', body: last };
  return { contentType: 'application/json', body: bodyPieces([...around, last], values), bodyValues };
}

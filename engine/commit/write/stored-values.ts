/**
 * The large values that an instance has after the commit. Its new tasks may refer to a whole value, or to a main part such as
 * `payload.order`. Values are recognised by their identity, so nothing is compared.
 */
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { toPlainJson, toRememberedJson } from '../../../definitions/data/values/plain-json.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import { storageSizes } from '../../core/state/storage-sizes.ts';
import type { BodyValue } from '../../ports/transport.ts';
import { valueIdOf } from '../../store/instances/values.ts';
import { valueBytes } from '../../store/tasks/bodies.ts';

/** A claim may have to read the whole value for a part, so a smaller part is copied. This also bounds the claim's memory. */
const LEAST_SHARE = 1 / 4;
const MAX_PART_LEVELS = 3;

export interface StoredJson extends Pick<BodyValue, 'id' | 'partOf'> {
  readonly bytes: Buffer;
}

interface Part {
  readonly value: Value;
  readonly keys: readonly string[];
  /** This locates the part in the JSON of the whole value. It is null until a task needs it. */
  place: { readonly id: string; readonly offset: number; readonly length: number } | null;
}

const knownParts = new LargeValueMemo<readonly Part[]>();

export class StoredValues {
  readonly #ids: ReadonlyMap<Value, string>;
  #parts: ReadonlyMap<Value, readonly [part: Part, whole: Value]> | null = null;

  constructor(ids: ReadonlyMap<Value, string>) {
    this.#ids = ids;
  }

  has(value: Value): boolean {
    return this.#ids.has(value);
  }

  hasPart(value: Value): boolean {
    this.#parts ??= new Map(
      [...this.#ids.keys()].flatMap((whole) =>
        partsOf(whole).map((part) => [part.value, [part, whole]] as const),
      ),
    );
    return this.#parts.has(value);
  }

  /** Returns null if the value must be copied: it is too small a part, or the stored text has typed dates or long numbers. */
  jsonOf(value: Value): StoredJson | null {
    const id = this.#ids.get(value);
    if (id !== undefined) return wholeJson(value, id);
    const [part, whole] = this.#parts?.get(value) ?? [];
    const json = whole === undefined ? null : this.jsonOf(whole);
    if (part === undefined || whole === undefined || json === null) return null;
    part.place ??= placeOf(part, whole, json.bytes);
    const { offset, length } = part.place;
    if (length < Math.max(storageSizes.largeValueLength, LEAST_SHARE * json.bytes.length)) return null;
    return {
      id: part.place.id,
      bytes: json.bytes.subarray(offset, offset + length),
      partOf: { id: json.id, offset },
    };
  }
}

function wholeJson(value: Value, id: string): StoredJson | null {
  const cached = valueBytes.get(id);
  if (cached !== undefined) return { id, bytes: cached };
  const bytes = toRememberedJson(value);
  if (valueIdOf(bytes) !== id) return null;
  valueBytes.set(id, bytes);
  return { id, bytes };
}

/** The entries of contexts that are large enough, by their size in memory. */
function partsOf(whole: Value): readonly Part[] {
  if (!isContext(whole)) return [];
  const leastSize = Math.max(storageSizes.largeValueLength, LEAST_SHARE * memorySize(whole));
  const within = (node: Value, path: readonly string[]): Part[] =>
    Object.entries(isContext(node) && path.length < MAX_PART_LEVELS ? node : {}).flatMap(([key, value]) => {
      if (memorySize(value) < leastSize) return [];
      const keys = [...path, key];
      return [{ value, keys, place: null }, ...within(value, keys)];
    });
  const parts = knownParts.get(whole) ?? within(whole, []);
  knownParts.offer(whole, parts);
  return parts;
}

/** Locates a part by measuring the JSON before and after it, so that the part itself need not be encoded. */
function placeOf({ keys }: Part, whole: Value, json: Buffer): NonNullable<Part['place']> {
  let [start, end, node] = [0, json.length, whole];
  for (const key of keys) {
    let isBefore = true;
    end -= '}'.length;
    for (const [name, entry] of Object.entries(isContext(node) ? node : {})) {
      // The length includes the member's colon, and the brace or comma before it.
      const length = Buffer.byteLength(toPlainJson(name) + (name === key ? '' : toPlainJson(entry))) + 2;
      if (isBefore) start += length;
      else end -= length;
      if (name === key) [isBefore, node] = [false, entry];
    }
  }
  return { id: valueIdOf(json.subarray(start, end)), offset: start, length: end - start };
}

/**
 * Feeds a value into a hash, in a form that two values share exactly if their JSON is equal apart from the order of keys.
 *
 * The form is binary, and passes through one small buffer. Writing JSON with sorted keys took a quarter of the engine's time
 * for an order of 50 kB. Digests are stored, so the form must not change once it is released.
 */
import type { Hash } from 'node:crypto';
import { numberLiteral } from '../../definitions/data/values/number-literal.ts';
import { isFeelNumber } from '../../definitions/data/values/number.ts';
import { Temporal, type Context, type Value } from '../../definitions/data/values/value.ts';

/** Each value begins with one of these bytes. A text, list or context ends with `end`, with which no character begins. */
const MARKS = {
  null: 0,
  false: 1,
  true: 2,
  double: 3,
  decimal: 4,
  text: 5,
  list: 6,
  context: 7,
  end: 0xff,
} as const;
/** A smaller UTF-16 code unit is one byte. Any other is this byte and two more, so half of a surrogate pair counts too. */
const WIDE = 0x80;

const bytes = new Uint8Array(16_384);
const view = new DataView(bytes.buffer);
/** Up to this offset, the buffer has room for a double. */
const LAST_START = bytes.length - Float64Array.BYTES_PER_ELEMENT;

/** The keys of a context in its own order, and those that are hashed in theirs. */
interface Shape {
  readonly names: readonly string[];
  readonly hashed: readonly string[];
}

/** @param isHashed returns false for a key whose entries are left out, at any depth. It is asked at least once for each key. */
export function hashValue(hash: Hash, value: Value, isHashed: (name: string) => boolean): void {
  const writer = new ValueWriter(hash, isHashed);
  writer.value(value);
  writer.flush();
}

class ValueWriter {
  readonly #hash: Hash;
  readonly #isHashed: (name: string) => boolean;
  /** The items of a list mostly have the same keys, which are then sorted once. A shape is found by its first key. */
  readonly #shapes = new Map<string | undefined, Shape>();
  #length = 0;

  constructor(hash: Hash, isHashed: (name: string) => boolean) {
    this.#hash = hash;
    this.#isHashed = isHashed;
  }

  value(value: Value): void {
    if (typeof value === 'string') this.#text(MARKS.text, value);
    else if (typeof value === 'number') this.#double(value);
    else if (typeof value === 'boolean') this.#mark(value ? MARKS.true : MARKS.false);
    else if (value === null) this.#mark(MARKS.null);
    else if (Array.isArray(value)) this.#list(value as readonly Value[]);
    else if (value instanceof Temporal) this.#text(MARKS.text, value.text);
    // A canonical `Decimal` never equals a double (number.ts).
    else if (isFeelNumber(value)) this.#text(MARKS.decimal, numberLiteral(value));
    else this.#context(value as Context);
  }

  flush(): void {
    this.#hash.update(bytes.subarray(0, this.#length));
    this.#length = 0;
  }

  #list(items: readonly Value[]): void {
    this.#mark(MARKS.list);
    for (const item of items) this.value(item);
    this.#mark(MARKS.end);
  }

  #context(context: Context): void {
    this.#mark(MARKS.context);
    for (const name of this.#hashedNames(Object.keys(context))) {
      this.#text(MARKS.text, name);
      this.value(context[name] ?? null);
    }
    this.#mark(MARKS.end);
  }

  #hashedNames(names: readonly string[]): readonly string[] {
    const known = this.#shapes.get(names[0]);
    if (known?.names.length === names.length && known.names.every((name, index) => name === names[index]))
      return known.hashed;
    const hashed = names.toSorted().filter(this.#isHashed);
    this.#shapes.set(names[0], { names, hashed });
    return hashed;
  }

  #mark(mark: number): void {
    bytes[this.#length++] = mark;
    if (this.#length > LAST_START) this.flush();
  }

  #double(double: number): void {
    this.#mark(MARKS.double);
    // The sum turns -0 into 0.
    view.setFloat64(this.#length, double + 0, true);
    this.#length += Float64Array.BYTES_PER_ELEMENT;
    if (this.#length > LAST_START) this.flush();
  }

  #text(mark: number, text: string): void {
    this.#mark(mark);
    let length = this.#length;
    for (let index = 0; index < text.length; index += 1) {
      const unit = text.charCodeAt(index);
      if (unit >= WIDE) {
        bytes[length++] = WIDE;
        bytes[length++] = unit >> 8;
      }
      bytes[length++] = unit & 0xff;
      if (length <= LAST_START) continue;
      this.#hash.update(bytes.subarray(0, length));
      length = 0;
    }
    this.#length = length;
    this.#mark(MARKS.end);
  }
}

/**
 * A worker may return a tiny secret under another key. Hiding that value wherever it stands would tell it, as in the seats 16,
 * [withheld] and 18. So the snapshot lists the key, and views hide whatever looks like the secret under it.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { byShape, sampleLike, ShortWords, THREE_LETTERS, type TinySecret } from './lookalikes.ts';
import { MIN_CHARACTERS } from './text-search.ts';

/** No text matches a listed value that begins so, because texts are searched in lower case. */
const COPY = 'COPY ';

export interface Copy {
  readonly key: string;
  /** Only the shape of this secret is listed. */
  readonly of: TinySecret;
  /** A `computed` value comes from a copy, and is hidden whatever its shape. A `rendered` one comes from a whole result. */
  readonly kind: 'arrived' | 'computed' | 'rendered';
}

type Entry = readonly [key: string, kind: Copy['kind'], sample: string, field: string | null];

export function asCopy({ key, kind, of: { text, name, field } }: Copy): NamedValue {
  const entry: Entry = [key, kind, sampleLike(text), field];
  return [COPY + JSON.stringify(entry), name];
}

export function isCopy([text]: NamedValue): boolean {
  return text.startsWith(COPY);
}

export function copiesIn(listed: readonly NamedValue[]): readonly Copy[] {
  return listed.filter(isCopy).map(([entry, name]) => {
    const [key, kind, text, field] = JSON.parse(entry.slice(COPY.length)) as Entry;
    return { key, kind, of: { text, name, field } };
  });
}

/** Returns null for a value that can neither be a tiny secret nor quote one, such as a date. */
export function textOfScalar(value: Value): string | null {
  return typeof value === 'string' || typeof value === 'boolean' || isFeelNumber(value)
    ? String(value)
    : null;
}

export function isBare(text: string): boolean {
  return text.length < MIN_CHARACTERS || /^(?:true|false)$/i.test(text);
}

export function isSmallNumber(text: string): boolean {
  return /^\p{Nd}{1,2}$/u.test(text);
}

const copiesOfLists = new WeakMap<readonly NamedValue[], Copies>();

export class Copies {
  readonly #byKey: ReadonlyMap<string, Copy>;
  readonly #words: ShortWords;

  static among(listed: readonly NamedValue[]): Copies | null {
    const copies = getOrAdd(copiesOfLists, listed, () => new Copies(copiesIn(listed)));
    return copies.#byKey.size === 0 ? null : copies;
  }

  private constructor(copies: readonly Copy[]) {
    const computed = copies.filter(({ kind }) => kind === 'computed');
    this.#byKey = new Map([...copies, ...computed].map((copy) => [copy.key, copy]));
    this.#words = new ShortWords(
      copies.map(({ of }) => of),
      byShape,
    );
  }

  /**
   * Returns the same object if nothing is hidden.
   * @param key is null for data such as a request's body, in which a copy may stand under any key
   */
  hiddenIn(value: Value, key: string | null, placeholder: (name: string) => Value): Value {
    const visit = (node: Value, own: string | null, outer: Copy | undefined): Value => {
      const copy = outer?.kind === 'computed' || own === null ? outer : (this.#byKey.get(own) ?? outer);
      if (Array.isArray(node)) {
        const items = node as readonly Value[];
        const changed = items.map((item) => visit(item, null, copy));
        return changed.some((item, index) => item !== items[index]) ? changed : items;
      }
      if (copy?.kind === 'computed' && node !== null && !isContext(node)) return placeholder(copy.of.name);
      const texts = isContext(node) ? Object.keys(node).filter(isSmallNumber) : [textOfScalar(node) ?? ''];
      const [found] = texts.flatMap((text) => this.#secretIn(text, copy?.of, key === null) ?? []);
      if (found !== undefined) return placeholder(found.name);
      if (!isContext(node)) return node;
      const entries = Object.entries(node).map(([name, inner]) => [name, visit(inner, name, copy)] as const);
      return entries.some(([name, inner]) => inner !== node[name]) ? Object.fromEntries(entries) : node;
    };
    return visit(value, key, undefined);
  }

  /** @param listed the secret of the listed key under which the text stands */
  #secretIn(text: string, listed: TinySecret | undefined, isInDoubt: boolean): TinySecret | undefined {
    if (listed === undefined) {
      // A flattened object has the key in its text.
      const hasKey = (): boolean =>
        [...this.#byKey.keys()].some((key) => text.includes(`${key}:`) || text.includes(`${key}":`));
      return isInDoubt || (text.includes(':') && hasKey()) ? this.#words.firstIn(text) : undefined;
    }
    // A field of three letters has no shape by which it could be found elsewhere.
    return THREE_LETTERS.test(listed.text) && THREE_LETTERS.test(text)
      ? listed
      : this.#words.firstJoinedIn(text);
  }
}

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
}

export function asCopy({ key, of: { text, name, field } }: Copy): NamedValue {
  return [COPY + JSON.stringify([key, sampleLike(text), field]), name];
}

export function isCopy([text]: NamedValue): boolean {
  return text.startsWith(COPY);
}

export function copiesIn(listed: readonly NamedValue[]): readonly Copy[] {
  return listed.filter(isCopy).map(([entry, name]) => {
    const [key, text, field] = JSON.parse(entry.slice(COPY.length)) as [string, string, string | null];
    return { key, of: { text, name, field } };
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

const copiesOfLists = new WeakMap<readonly NamedValue[], Copies>();

export class Copies {
  readonly #byKey: ReadonlyMap<string, TinySecret>;
  readonly #words: ShortWords;

  static among(listed: readonly NamedValue[]): Copies | null {
    const copies = getOrAdd(copiesOfLists, listed, () => new Copies(copiesIn(listed)));
    return copies.#byKey.size === 0 ? null : copies;
  }

  private constructor(copies: readonly Copy[]) {
    this.#byKey = new Map(copies.map(({ key, of }) => [key, of]));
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
    const visit = (node: Value, own: string | null, isInDoubt: boolean): Value => {
      const secret = own === null ? undefined : this.#byKey.get(own);
      const mayBeCopy = isInDoubt || secret !== undefined;
      if (Array.isArray(node)) {
        const items = node as readonly Value[];
        const changed = items.map((item) => visit(item, own, mayBeCopy));
        return changed.some((item, index) => item !== items[index]) ? changed : items;
      }
      if (isContext(node)) {
        const entries = Object.entries(node).map(
          ([name, inner]) => [name, visit(inner, name, mayBeCopy)] as const,
        );
        return entries.some(([name, inner]) => inner !== node[name]) ? Object.fromEntries(entries) : node;
      }
      const text = mayBeCopy ? textOfScalar(node) : null;
      if (text === null) return node;
      // A field of three letters has no shape by which it could be found elsewhere.
      const isField = THREE_LETTERS.test(secret?.text ?? '') && THREE_LETTERS.test(text);
      const found = isField ? secret : this.#words.firstIn(text);
      return found === undefined ? node : placeholder(found.name);
    };
    return visit(value, key, key === null);
  }
}

/**
 * The large values that the engine has sent on one stream, and leaves out of later tasks. The engine says which to forget.
 *
 * - Each task gets a copy of its own, so no handler sees what another has changed.
 */
import { isObject } from '../task.ts';

interface Kept {
  /** The text is null once `parsed` holds the value, of which tasks then get copies. */
  text: string | null;
  parsed: unknown;
  isUsed: boolean;
}

type Entries = Record<string, unknown>;

/** Puts the values into the tasks of a parsed answer. @throws when a task has no place for its value */
export type FillIn = (answer: unknown) => void;

export class KeptValues {
  readonly maxBytes: number;
  readonly #isLazy: boolean;
  readonly #kept = new Map<string, Kept>();
  /** Until some value is used twice, a task gets the parsed value itself, which saves the copy. */
  #hasSeenReuse = false;

  constructor(maxBytes: number, isLazy: boolean) {
    this.maxBytes = maxBytes;
    this.#isLazy = isLazy;
  }

  add(id: string, text: string): void {
    this.#kept.set(id, { text, parsed: undefined, isUsed: false });
  }

  /** Call this with the head of a frame of tasks, before the next frame is read. It returns null if a named value was not sent. */
  take({ values, forget }: Readonly<Entries>): FillIn | null {
    if (!Array.isArray(values) || !Array.isArray(forget)) return null;
    const places: (readonly [keys: readonly unknown[], kept: Kept])[] = [];
    for (const value of values as readonly unknown[]) {
      const { task, path, id } = isObject(value) ? value : ({} as Entries);
      const kept = this.#kept.get(String(id));
      if (kept === undefined || !Array.isArray(path)) return null;
      places.push([['tasks', task, 'body', ...(path as readonly unknown[])], kept]);
    }
    for (const id of forget) this.#kept.delete(String(id));
    return (answer) => {
      for (const [keys, kept] of places) {
        const [holder, key] = findPlace(answer, keys.map(String));
        if (this.#isLazy) defineLazily(holder, key, () => this.#read(kept));
        else holder[key] = this.#read(kept);
      }
    };
  }

  clear(): void {
    this.#kept.clear();
  }

  #read(kept: Kept): unknown {
    this.#hasSeenReuse ||= kept.isUsed;
    kept.isUsed = true;
    if (kept.text !== null) {
      const parsed: unknown = JSON.parse(kept.text);
      if (!this.#hasSeenReuse) return parsed;
      [kept.text, kept.parsed] = [null, parsed];
    }
    return copyOf(kept.parsed);
  }
}

/** This copy is several times as fast as `JSON.parse` or `structuredClone`, because it shares strings. */
function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  // The spread makes every key an own one, so that assigning to `__proto__` sets no prototype.
  const copy: Entries = { ...value };
  for (const key in copy) {
    const entry = copy[key];
    if (typeof entry === 'object' && entry !== null && Object.hasOwn(copy, key)) copy[key] = copyOf(entry);
  }
  return copy;
}

function findPlace(
  node: unknown,
  [key = '', ...rest]: readonly string[],
): readonly [holder: Entries, key: string] {
  if (typeof node !== 'object' || node === null || !Object.hasOwn(node, key))
    throw new TypeError('a task has no place for its value');
  return rest.length > 0 ? findPlace((node as Entries)[key], rest) : [node as Entries, key];
}

/** The property becomes an ordinary one at its first use. The getter also keeps the value, since a handler may freeze its body. */
function defineLazily(holder: Entries, key: string, read: () => unknown): void {
  let known: { readonly value: unknown } | null = null;
  const set = (value: unknown): unknown => {
    known = { value };
    Reflect.defineProperty(holder, key, { value, writable: true });
    return value;
  };
  Object.defineProperty(holder, key, { get: () => (known === null ? set(read()) : known.value), set });
}

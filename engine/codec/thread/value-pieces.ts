/**
 * Moves a large value between threads in small pieces. A structured clone would pause the receiver for as long as parsing
 * does, and would lose the class of a `Decimal`. The receiver holds only the value so far and one piece of its text.
 */
import { makeRoom } from '../../../base/heap-limits.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { MAX_VALUE_DEPTH, setProperty } from '../../../definitions/data/values/value.ts';

/** A piece has about this `memorySize`, which is parsed in a few milliseconds. */
const PIECE_BYTES = 512 * 1024;

type Key = string | number;
type Collection = Record<Key, unknown>;

/** Each piece adds to the list or context that is open at its `depth`. The whole value is a context at depth 0. */
export type Piece = { readonly depth: number } & (
  | { readonly kind: 'open'; readonly key: Key; readonly listLength: number | null; readonly bytes: number }
  | { readonly kind: 'text'; readonly key: Key; readonly text: string }
  | { readonly kind: 'items'; readonly from: number; readonly json: string }
  | { readonly kind: 'entries'; readonly keys: readonly string[]; readonly json: string }
);

/** @param value a list or context that a codec has made, so it holds no `Temporal` */
export function* piecesOf(value: object, depth = 0): Generator<Piece, void> {
  const keys = Array.isArray(value) ? null : Object.keys(value);
  const items: readonly unknown[] = Array.isArray(value) ? value : Object.values(value);
  for (let from = 0; from < items.length;) {
    let to = from;
    for (let size = 0; to < items.length; to += 1) {
      size += memorySize(items[to]) + (keys === null ? 0 : memorySize(keys[to]));
      if (size > PIECE_BYTES) break;
    }
    to = Math.max(to, from + 1);
    const [item, key] = [items[from], keys?.[from] ?? from];
    if (memorySize(item) <= PIECE_BYTES) {
      const json = toPlainJson(items.slice(from, to));
      yield keys === null
        ? { kind: 'items', depth, from, json }
        : { kind: 'entries', depth, keys: keys.slice(from, to), json };
    } else if (typeof item === 'string') yield { kind: 'text', depth, key, text: item };
    else {
      const listLength = Array.isArray(item) ? item.length : null;
      yield { kind: 'open', depth, key, listLength, bytes: memorySize(item) };
      yield* piecesOf(item as object, depth + 1);
    }
    from = to;
  }
}

export class ValueAssembly {
  readonly value: Collection = {};
  readonly #open = [this.value];

  add(piece: Piece): void {
    const target = this.#open[piece.depth];
    if (target === undefined) throw new InvariantError('a piece of a value came before its collection');
    if (piece.kind === 'text') put(target, piece.key, piece.text);
    else if (piece.kind === 'open') {
      if (piece.depth === 0) makeRoom(piece.bytes);
      // A list gets its whole length at once, because growing it would hold two copies of it.
      const opened: object = piece.listLength === null ? {} : new Array<unknown>(piece.listLength);
      put(target, piece.key, opened);
      this.#open[piece.depth + 1] = opened as Collection;
    } else {
      for (const [index, item] of (parseOwnJson(piece.json) as readonly unknown[]).entries())
        put(target, piece.kind === 'items' ? piece.from + index : (piece.keys[index] ?? ''), item);
    }
  }
}

function put(target: Collection, key: Key, item: unknown): void {
  if (typeof key === 'number') target[key] = item;
  else setProperty(target, key, item);
}

/** Parses JSON that `toPlainJson` has written in the other thread. */
export function parseOwnJson(json: string): unknown {
  const parsed = parseExactJsonText(json, { maxDepth: MAX_VALUE_DEPTH, numbers: 'all', isOnlyCopy: true });
  if (parsed.ok) return parsed.value;
  throw new InvariantError(`a value from another thread cannot be read: ${parsed.code}`);
}

/** Remembers one result for each object, for as long as it is asked for with the same sources. */
export class SourceMemo<Key extends object, Result> {
  readonly #known = new WeakMap<Key, { readonly sources: readonly unknown[]; readonly result: Result }>();

  of(key: Key, sources: readonly unknown[], compute: () => Result): Result {
    const known = this.#known.get(key);
    if (known?.sources.length === sources.length && known.sources.every((each, at) => each === sources[at]))
      return known.result;
    const result = compute();
    this.#known.set(key, { sources, result });
    return result;
  }
}

/** A map whose entries together stay within a size. The least recently used ones are evicted first. */
export class SizedCache<Entry extends { readonly length: number }> {
  readonly #maxLength: number;
  readonly #entries = new Map<string, Entry>();
  #length = 0;

  constructor(maxLength: number) {
    this.#maxLength = maxLength;
  }

  /** Lists the entries, starting with the least recently used. */
  entries(): Iterable<[string, Entry]> {
    return this.#entries.entries();
  }

  /** Unlike `get`, it does not count as a use. */
  has(key: string): boolean {
    return this.#entries.has(key);
  }

  get(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return entry;
  }

  /** Returns the keys that were evicted, or null if the entry is larger than the cache and is not kept. */
  set(key: string, entry: Entry): readonly string[] | null {
    if (entry.length > this.#maxLength) return null;
    this.delete(key);
    const evicted: string[] = [];
    this.#length += entry.length;
    if (this.#length > this.#maxLength) {
      // Many entries are evicted at once, because V8 steps over all deleted entries to find the first one of a map.
      for (const oldest of this.#entries.keys()) {
        if (this.#length <= 0.9 * this.#maxLength) break;
        this.delete(oldest);
        evicted.push(oldest);
      }
    }
    this.#entries.set(key, entry);
    return evicted;
  }

  delete(key: string): void {
    this.#length -= this.#entries.get(key)?.length ?? 0;
    this.#entries.delete(key);
  }

  clear(): void {
    this.#entries.clear();
    this.#length = 0;
  }
}

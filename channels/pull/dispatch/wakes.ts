/** Pending wake-ups for each queue: the number of new tasks for which no claim has run yet. */
export interface QueueWakes {
  readonly queue: string;
  readonly total: number;
  /** Those that this replica caused, and of which the others know only if they are told. */
  readonly here: number;
}

export class Wakes {
  readonly #byQueue = new Map<string, QueueWakes>();

  get size(): number {
    return this.#byQueue.size;
  }

  add(queue: string, count: number, origin: 'here' | 'elsewhere'): void {
    const { total, here } = this.#byQueue.get(queue) ?? { total: 0, here: 0 };
    this.#byQueue.set(queue, {
      queue,
      total: total + count,
      here: here + (origin === 'here' ? count : 0),
    });
  }

  all(): readonly QueueWakes[] {
    return [...this.#byQueue.values()];
  }

  /** `count` of them found a fetch; the rest stand. */
  spend(queue: string, count: number): void {
    const standing = this.#byQueue.get(queue);
    if (standing !== undefined) {
      const total = standing.total - count;
      this.#byQueue.set(queue, { queue, total, here: Math.min(standing.here, total) });
    }
  }

  drop(queue: string): void {
    this.#byQueue.delete(queue);
  }

  clear(): void {
    this.#byQueue.clear();
  }
}

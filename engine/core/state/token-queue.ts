/** Holds the ready tokens of a turn in the order in which they run. */
import type { LiveToken } from './live-state.ts';

/** The queue drops the tokens that have already run once there are this many, and they make up at least half of it. */
const COMPACT_QUEUE_FROM = 1_000;

export class TokenQueue {
  #tokens: LiveToken[] = [];
  #head = 0;

  /** The position of the next token that is pushed. It holds until the next `take`. */
  get end(): number {
    return this.#tokens.length;
  }

  push(token: LiveToken): void {
    this.#tokens.push(token);
  }

  /** Lets the tokens from this position on run before the others. */
  moveToFront(position: number): void {
    for (const token of this.#tokens.splice(position).reverse()) {
      if (this.#head === 0) this.#tokens.unshift(token);
      else this.#tokens[--this.#head] = token;
    }
  }

  /** Returns the next token that is still ready, and marks it as running. */
  take(): LiveToken | undefined {
    while (this.#head < this.#tokens.length) {
      const token = this.#tokens[this.#head++];
      // Tokens that have run are dropped from the queue, because a loop keeps adding new ones.
      if (this.#head >= COMPACT_QUEUE_FROM && this.#head * 2 >= this.#tokens.length) {
        this.#tokens = this.#tokens.slice(this.#head);
        this.#head = 0;
      }
      if (token?.state !== 'ready') continue;
      token.state = 'running';
      return token;
    }
    this.#tokens = [];
    this.#head = 0;
    return undefined;
  }
}

export function takeReady(queue: LiveToken[]): LiveToken | undefined {
  let token = queue.shift();
  while (token !== undefined && token.state !== 'ready') token = queue.shift();
  if (token !== undefined) token.state = 'running';
  return token;
}

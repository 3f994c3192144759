/** A client connection and its requests in progress. */
import { setMaxListeners } from 'node:events';

export class Connection<Open = unknown> {
  /** In the order in which they came; more than one only when the client pipelines. */
  readonly open: Open[] = [];
  #controller: AbortController | null = null;
  #isClosed = false;
  /** What had been read at the last look; null: a request was under way. */
  #idleAtBytes: number | null = null;
  #idleCount = 0;

  /** Made on first use, and once for all requests of the connection: a signal is dear to make. */
  get closed(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      // As many as there are requests under way, which the server bounds.
      setMaxListeners(0, this.#controller.signal);
      if (this.#isClosed) this.#controller.abort();
    }
    return this.#controller.signal;
  }

  /** False: it was not under way any more. */
  remove(open: Open): boolean {
    const index = this.open.indexOf(open);
    if (index !== -1) this.open.splice(index, 1);
    return index !== -1;
  }

  /** One look. Gives for how many intervals between looks in a row nothing was read and no request was under way. */
  countIdle(bytesRead: number): number {
    this.#idleCount = bytesRead === this.#idleAtBytes ? this.#idleCount + 1 : 0;
    this.#idleAtBytes = this.open.length === 0 ? bytesRead : null;
    return this.#idleCount;
  }

  /** Gives what was under way. */
  close(): readonly Open[] {
    this.#isClosed = true;
    this.#controller?.abort();
    return this.open.splice(0);
  }
}

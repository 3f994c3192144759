/** A client connection and its requests in progress. */
import { setMaxListeners } from 'node:events';

export class Connection<Open = unknown> {
  /** The open requests in the order of their arrival. There are several only if the client pipelines. */
  readonly open: Open[] = [];
  lastAnswerBytes = 0;
  #controller: AbortController | null = null;
  #isClosed = false;
  /** The number of bytes read at the last check, or null if a request was under way then. */
  #idleAtBytes: number | null = null;
  #idleCount = 0;

  /** Aborts when the connection closes. It is created on first use and shared by all requests, because an AbortSignal is costly. */
  get closed(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      // Each request under way adds a listener, and the server already bounds their number.
      setMaxListeners(0, this.#controller.signal);
      if (this.#isClosed) this.#controller.abort();
    }
    return this.#controller.signal;
  }

  /** Returns false if the request was no longer under way. */
  remove(open: Open): boolean {
    const index = this.open.indexOf(open);
    if (index !== -1) this.open.splice(index, 1);
    return index !== -1;
  }

  /** Checks the connection, and returns for how many intervals in a row nothing was read and no request was under way. */
  countIdle(bytesRead: number): number {
    this.#idleCount = bytesRead === this.#idleAtBytes ? this.#idleCount + 1 : 0;
    this.#idleAtBytes = this.open.length === 0 ? bytesRead : null;
    return this.#idleCount;
  }

  /** Marks the connection as closed, and returns the requests that were still in progress. */
  close(): readonly Open[] {
    this.#isClosed = true;
    this.#controller?.abort();
    return this.open.splice(0);
  }
}

/**
 * Sends only the latest progress note, because a command may write a thousand a second and only the last is shown. At most one
 * request is under way, with a gap between requests. Nothing is sent after `stop`.
 */
const GAP_MS = 1_000;

export interface LatestProgressOptions {
  readonly send: (value: unknown) => Promise<unknown>;
  /** This is called if a note could not be sent. The task's work continues. */
  readonly onError: (error: unknown) => void;
  readonly gapMs?: number;
}

export class LatestProgress {
  readonly #options: LatestProgressOptions;
  #waiting: { readonly value: unknown } | null = null;
  #isBusy = false;
  #isStopped = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: LatestProgressOptions) {
    this.#options = options;
  }

  offer(value: unknown): void {
    this.#waiting = { value };
    this.#sendNext();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #sendNext(): void {
    const next = this.#waiting;
    if (next === null || this.#isBusy || this.#isStopped) return;
    this.#waiting = null;
    this.#isBusy = true;
    const { send, onError, gapMs = GAP_MS } = this.#options;
    void send(next.value)
      .catch((error: unknown) => {
        if (!this.#isStopped) onError(error);
      })
      .then(() => {
        if (this.#isStopped) return;
        this.#timer = setTimeout(() => {
          this.#isBusy = false;
          this.#sendNext();
        }, gapMs);
      });
  }
}

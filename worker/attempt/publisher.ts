/**
 * Joins the values that one attempt publishes into few calls, and sends them in order.
 *
 * - The first value goes at once. Later ones wait until the pause after the last call is over, or until they fill a call.
 * - If a call fails, nothing more is sent. So followers never see a later value without the earlier ones.
 * - A handler need not await `publish`. A failure is logged, and never becomes an unhandled rejection.
 */
import { CallError, messageOf } from '../errors.ts';
import { sleep } from '../timing.ts';

export interface PublisherOptions {
  /** Sends the JSON of a list, and repeats the call as long as that may help. The calls are numbered from 1. */
  readonly send: (json: string, sequence: number) => Promise<void>;
  readonly stringify: (value: unknown) => string | undefined;
  readonly log: (line: string) => void;
}

/** The engine takes this much JSON in one call. */
const MAX_CALL_BYTES = 64 * 1024;
/** A handler that does not await `publish` may be this far ahead of the engine. */
const MAX_WAITING_BYTES = 16 * 1024 * 1024;
/** Five calls a second still look like typing. */
const PAUSE_MS = 200;

export class Publisher {
  readonly #options: PublisherOptions;
  /** Each list is the values of one call. Its size counts the brackets and commas. */
  readonly #waiting: { readonly values: string[]; bytes: number }[] = [];
  #sequence = 0;
  /** This is the call under way, with the pause after it. */
  #sending: Promise<void> | null = null;
  #pause = new AbortController();
  #failure: { readonly error: unknown } | null = null;
  #isClosed = false;
  #hasLogged = false;

  constructor(options: PublisherOptions) {
    this.#options = options;
  }

  /** `onFailed` is called before the handler can learn from this promise that the values do not reach the engine. */
  publish(value: unknown, onFailed: () => void): Promise<void> {
    // A handler may return before the promise is rejected.
    if (this.#failure !== null) onFailed();
    const added = this.#add(value);
    added.catch((error: unknown) => {
      if (this.#failure !== null) onFailed();
      this.#log(error);
    });
    return added;
  }

  /** Sends the waiting values at once, and takes no more. It never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#pause.abort();
    while (this.#sending !== null) await this.#sending;
  }

  async #add(value: unknown): Promise<void> {
    this.#throwIfFailed();
    if (this.#isClosed) throw new CallError('the run has ended', null, null);
    const json = this.#options.stringify(value);
    if (json === undefined) throw new TypeError('publish takes a JSON value');
    const bytes = new TextEncoder().encode(json).length + 1;
    if (bytes >= MAX_CALL_BYTES)
      throw new RangeError(
        `a published value has ${bytes - 1} bytes of JSON; at most ${MAX_CALL_BYTES - 2} are taken`,
      );
    let last = this.#waiting.at(-1);
    if (last === undefined || last.bytes + bytes > MAX_CALL_BYTES)
      this.#waiting.push((last = { values: [], bytes: 1 }));
    last.values.push(json);
    last.bytes += bytes;
    this.#sending ??= this.#sendNext();
    if (this.#waiting.length < 2) return;
    if (this.#waiting.length > MAX_WAITING_BYTES / MAX_CALL_BYTES)
      this.#fail(new RangeError('too many published values wait for the engine; await publish'));
    this.#pause.abort();
    while (this.#waiting.length > 1) await this.#sending;
    this.#throwIfFailed();
  }

  async #sendNext(): Promise<void> {
    // Values that the handler publishes in one go share the call.
    await Promise.resolve();
    const values = this.#waiting.shift()?.values ?? [];
    this.#sequence += 1;
    try {
      if (values.length > 0) await this.#options.send(`[${values.join()}]`, this.#sequence);
    } catch (error) {
      this.#fail(error);
    }
    this.#pause = new AbortController();
    if (!this.#isClosed && this.#waiting.length < 2) await sleep(PAUSE_MS, this.#pause.signal);
    this.#sending = this.#waiting.length > 0 ? this.#sendNext() : null;
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#waiting.length = 0;
    this.#log(error);
  }

  #throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure.error;
  }

  #log(error: unknown): void {
    if (!this.#hasLogged) this.#options.log(`a value was not published: ${messageOf(error)}`);
    this.#hasLogged = true;
  }
}

/**
 * Reads the events of an instance or a job, and connects again after the last one whenever the connection ends or stays silent.
 *
 * The first connection is tried for a limited time, so that a wrong address gives an error. After that, only the event `ended`,
 * a refusal or the caller ends the loop.
 */
import { Backoff, retryAfterMs } from '../backoff.ts';
import { monotonicNow, sleep, startTimer } from '../timing.ts';
import type { FollowOptions, StreamEvent } from './event-types.ts';
import { PASSING_STATUSES } from './send-batches.ts';

export interface EventOrigin {
  /** Makes the request. It rejects if nothing answers. */
  readonly open: (headers: Readonly<Record<string, string>>, signal: AbortSignal) => Promise<Response>;
  /** Returns the error for an answer that is no stream. */
  readonly refusalOf: (response: Response) => Promise<Error>;
  readonly parse: (text: string) => unknown;
  /** The first connection is tried for this long. */
  readonly retryForMs: number;
  /** The user has set that time, so it counts from the call and not from the first failure. */
  readonly isRetryForAsked?: boolean;
  /** After a 401, the next request may get another token. */
  readonly mayRenew: boolean;
}

/** The engine sends something every 15 s. */
const MAX_SILENCE_MS = 40_000;
const MAX_WAIT_MS = 5_000;
const DATA = 'data: ';

export async function* followEvents(
  origin: EventOrigin,
  { after, signal = new AbortController().signal }: FollowOptions,
): AsyncGenerator<StreamEvent, void, undefined> {
  const backoff = new Backoff({ maxMs: MAX_WAIT_MS, now: monotonicNow, random: Math.random });
  let [lastId, mayRenew] = [after, origin.mayRenew];
  let until = origin.isRetryForAsked === true ? monotonicNow() + origin.retryForMs : null;
  for (;;) {
    signal.throwIfAborted();
    const connection = new Connection(signal);
    let response: Response | undefined;
    try {
      const headers = { accept: 'text/event-stream', ...(lastId && { 'last-event-id': lastId }) };
      response = await connection.within(origin.open(headers, connection.signal));
      if (response.status === 204) return;
      if (!isStream(response)) throw await connection.within(origin.refusalOf(response));
      [until, mayRenew] = [Infinity, origin.mayRenew];
      for await (const line of connection.lines(response)) {
        if (!line.startsWith(DATA)) continue;
        const event = origin.parse(line.slice(DATA.length)) as StreamEvent;
        lastId = event.id;
        backoff.reset();
        yield event;
        if (event.type === 'ended') return;
        signal.throwIfAborted();
      }
    } catch (error) {
      signal.throwIfAborted();
      const status = response?.status;
      const mayPass =
        status === undefined || PASSING_STATUSES.includes(status) || (status === 401 && mayRenew);
      until ??= monotonicNow() + origin.retryForMs;
      if (!mayPass || monotonicNow() >= until) throw error;
      if (status === 401) mayRenew = false;
    } finally {
      connection.close();
    }
    await sleep(backoff.next(retryAfterMs(response?.headers.get('retry-after') ?? null, null)), signal);
  }
}

function isStream({ status, headers }: Response): boolean {
  return status === 200 && headers.get('content-type')?.startsWith('text/event-stream') === true;
}

/** One request, which is given up when the engine stays silent. The time that the caller takes for an event does not count. */
class Connection {
  readonly #controller = new AbortController();
  readonly #caller: AbortSignal;

  constructor(caller: AbortSignal) {
    this.#caller = caller;
    caller.addEventListener('abort', this.close);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  close = (): void => {
    this.#caller.removeEventListener('abort', this.close);
    this.#controller.abort();
  };

  within<Value>(step: Promise<Value>): Promise<Value> {
    return step.finally(startTimer(MAX_SILENCE_MS, this.close));
  }

  /** Yields the complete lines of the body, until it ends or breaks. */
  async *lines({ body }: Response): AsyncGenerator<string> {
    const reader = (body as ReadableStream<Uint8Array>).getReader();
    const decoder = new TextDecoder();
    for (let rest = ''; ;) {
      const chunk = await this.within(reader.read()).catch(() => null);
      if (chunk === null || chunk.done) return;
      const lines = (rest + decoder.decode(chunk.value, { stream: true })).split('\n');
      rest = lines.pop() ?? '';
      yield* lines;
    }
  }
}

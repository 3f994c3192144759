/** Registers a worker under a release before its first fetch, and ends the registration after its last task. */
import { callErrorOf } from './attempt/refusals.ts';
import type { EngineClient } from './http/engine-client.ts';
import type { Settings } from './options/worker-options.ts';
import type { PollOutcome } from './polling/poll-loop.ts';

export class Registration {
  readonly #settings: Settings;
  readonly #client: EngineClient;
  #id: string | null = null;

  constructor(settings: Settings, client: EngineClient) {
    this.#settings = settings;
    this.#client = client;
  }

  get isNeeded(): boolean {
    return this.#settings.release !== null && this.#id === null;
  }

  /** A refusal counts as a failed fetch and is tried again, because the release may be admitted later. */
  async register(signal: AbortSignal): Promise<PollOutcome> {
    const { release, channels, concurrency, workerId, pollMarginMs } = this.#settings;
    const body = { channels: [...channels.keys()], capacity: concurrency, name: workerId, ...release };
    const reply = await this.#client.send('POST', '/sutra/workers', body, {
      timeoutMs: pollMarginMs,
      signal,
    });
    if (reply.kind !== 'taken') {
      const retryAfterMs = reply.kind === 'unanswered' ? reply.retryAfterMs : null;
      return { kind: 'failed', error: callErrorOf(reply), retryAfterMs };
    }
    const { id } = reply.body;
    if (typeof id !== 'string') throw new Error('the answer to the registration has no id');
    this.#id = id;
    this.#client.workerId = id;
    return { kind: 'given-up' };
  }

  /** This is tried only once, because the engine removes a long-silent registration by itself. */
  async end(): Promise<void> {
    if (this.#id === null) return;
    const bounds = { timeoutMs: this.#settings.callTimeoutMs };
    await this.#client.send('DELETE', `/sutra/workers/${encodeURIComponent(this.#id)}`, undefined, bounds);
  }
}

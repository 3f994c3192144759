/** Logs that the deliveries of a channel keep failing: at most one line a minute for each channel, however many fail. */
import { performance } from 'node:perf_hooks';
import { SizedCache } from '../../base/sized-cache.ts';
import { channelKey, type Delivery } from '../ports/transport.ts';
import type { Log } from '../telemetry/observe.ts';

/** Earlier failures are mostly over within seconds. */
const FIRST_LOGGED_ATTEMPT = 3;
const INTERVAL_MS = 60_000;
const MAX_CHANNELS = 10_000;

export class FailureLog {
  readonly #transport: string;
  readonly #log: Log;
  readonly #lines = new SizedCache<{ readonly length: 1; readonly atMs: number }>(MAX_CHANNELS);

  constructor(transport: string, log: Log) {
    this.#transport = transport;
    this.#log = log;
  }

  /** @param error the error as readers get it */
  note(delivery: Delivery, error: string): void {
    const { id: deliveryId, tenant, module, channel, instanceId, elementId, attempt } = delivery;
    if (attempt < FIRST_LOGGED_ATTEMPT) return;
    const [key, atMs] = [channelKey(delivery), performance.now()];
    if (atMs - (this.#lines.get(key)?.atMs ?? -Infinity) < INTERVAL_MS) return;
    this.#lines.set(key, { length: 1, atMs });
    this.#log.warn('outbox.delivery-failing', {
      transport: this.#transport,
      tenant,
      module,
      channel,
      deliveryId,
      instanceId,
      elementId,
      attempt,
      cause: causeOf(error),
    });
  }
}

/**
 * An error begins with the engine's own words. The text after its first colon is a remote service's or a library's, and may quote
 * a payload. Of that, only a code of the system or the engine is kept, and never a response's body.
 */
function causeOf(error: string): string {
  const [own = '', quoted = ''] = error.split(': ', 2);
  const isCode = /^(?:E[A-Z_]+|SUTRA\.[A-Z_.]+)$/.test(quoted) && !/answered \d+$/.test(own);
  return isCode ? `${own}: ${quoted}` : own;
}

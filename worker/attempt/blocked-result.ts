/**
 * Tells a result that cannot get through, as past a proxy that drops large requests, from an outage. Between the tries, an extension
 * of the lock shows whether the engine answers, and that it still lacks the result.
 */
import type { Reply } from '../http/engine-client.ts';
import { monotonicNow } from '../timing.ts';

/** The engine must have answered every extension for this long. A load balancer needs less to drop a dead replica. A guess. */
const PATIENCE_MS = 20_000;
const PROBE_INTERVAL_MS = 2_000;

/** The try has got no answer from the engine, and nobody has asked the worker to wait or to sign in. */
function isLostOnTheWay(reply: Reply): boolean {
  if (reply.kind !== 'unanswered' || reply.status === 401 || reply.status === 429) return false;
  return reply.code === undefined || reply.status === 408;
}

export class BlockedResult {
  readonly #probe: () => Promise<Reply>;
  #probedAt = monotonicNow();
  #answeringSince = Infinity;

  constructor(probe: () => Promise<Reply>) {
    this.#probe = probe;
  }

  /** Takes the reply to each try that has failed. */
  async isBlocked(reply: Reply): Promise<boolean> {
    const failedAt = monotonicNow();
    if (isLostOnTheWay(reply) && failedAt - this.#probedAt < PROBE_INTERVAL_MS) return false;
    const isAnswering = isLostOnTheWay(reply) && (await this.#probe()).kind === 'taken';
    this.#probedAt = monotonicNow();
    this.#answeringSince = isAnswering ? Math.min(this.#answeringSince, this.#probedAt) : Infinity;
    return failedAt - this.#answeringSince >= PATIENCE_MS;
  }
}

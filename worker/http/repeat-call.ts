/**
 * Repeats a call until the engine has answered it.
 *
 * - It is made at least once, and never again after `until`: when a lock has ended there is nothing left to report under it.
 * - The bytes are the same each time, so that a call that was taken before its answer was lost is recognised.
 */
import { Backoff, type BackoffOptions } from '../backoff.ts';
import type { StopSignal } from '../stop-signal.ts';
import { sleep } from '../timing.ts';
import type { CallBounds, Reply } from './engine-client.ts';

export interface RepeatedCall {
  readonly make: (bounds: CallBounds) => Promise<Reply>;
  /** Says whether repeating the call may help. */
  readonly isRepeatable: (reply: Reply) => boolean;
  /** Returns the time at which repeating ends, in monotonic milliseconds. It moves while the lock is extended. */
  readonly until: () => number;
  readonly callTimeoutMs: number;
  readonly stallMs: number | undefined;
  /** This is asked before each repetition, and ends them if the call cannot get through. */
  readonly isBlocked?: ((reply: Reply) => Promise<boolean>) | undefined;
  readonly signal: StopSignal;
  readonly backoff: BackoffOptions;
}

export interface RepeatedReply {
  /** This is the reply to the last try. */
  readonly reply: Reply;
  /** An earlier try was not answered, so the engine may have taken it. */
  readonly mayHaveBeenTaken: boolean;
  readonly isBlocked?: true;
}

export async function repeatCall(call: RepeatedCall): Promise<RepeatedReply> {
  const { make, isRepeatable, until, callTimeoutMs: timeoutMs, stallMs, signal } = call;
  const { now } = call.backoff;
  const backoff = new Backoff(call.backoff);
  let mayHaveBeenTaken = false;
  for (;;) {
    const reply = await make({ timeoutMs, stallMs, until, signal });
    if (!isRepeatable(reply)) return { reply, mayHaveBeenTaken };
    const waitMs = backoff.next(reply.kind === 'unanswered' ? reply.retryAfterMs : null);
    if (now() + waitMs >= until()) return { reply, mayHaveBeenTaken };
    if (await call.isBlocked?.(reply)) return { reply, mayHaveBeenTaken, isBlocked: true };
    await sleep(waitMs, signal);
    if (signal.aborted) return { reply, mayHaveBeenTaken };
    mayHaveBeenTaken ||= reply.kind === 'unanswered';
  }
}

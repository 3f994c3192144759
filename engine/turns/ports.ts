/** The intake's interfaces for the relay and the scheduler: turns whose commit also deletes or updates their row. */
import type { Delivery, RemoteResponse } from '../ports/transport.ts';
import type { BufferCheck } from '../store/buffer/checks.ts';
import type { SentRow } from '../store/send-queue.ts';
import type { DueSignal } from '../store/triggers/signals.ts';
import type { DueStartTimer } from '../store/triggers/start-timers.ts';
import type { CallFailure } from './turn.ts';

/**
 * `done`: the turn is committed and the row is gone. `gone`: the row was settled by someone else.
 * `busy`: the row or its instance is locked elsewhere; leave the row for a later round.
 */
export type SettledTurn = 'done' | 'gone' | 'busy';

export interface TimerPort {
  fireTimer(timer: { readonly instanceId: string; readonly waitId: number }): Promise<SettledTurn>;
}

/** The timer has moved on without starting an instance, because of `overlap: skip`. */
export interface SkippedStart {
  readonly runningInstanceId: string;
}

export interface StartTimerPort {
  /** Starts an instance and moves the timer to its next time. @throws EngineError when the start is refused. */
  fireStartTimer(timer: DueStartTimer): Promise<SettledTurn | SkippedStart>;
}

/** A signal is `dropped` if its instance no longer waits for it, and `held` until the repair if its instance has failed. */
export type SettledSignal = SettledTurn | 'dropped' | 'held';

export interface SignalPort {
  /** @throws EngineError when a start is refused (the row is gone then), or no turn could be made (it stays). */
  deliverSignal(signal: DueSignal): Promise<SettledSignal>;
}

/** `more`: the sweep has not finished. `empty`: it has, and the buffer holds nothing. */
export type BufferSweep = 'more' | 'done' | 'empty';

export interface BufferPort {
  /** Tries the messages of the check. `busy`: the check stays open. @throws EngineError when no turn could be made. */
  check(check: BufferCheck): Promise<SettledTurn>;
  /** Removes some of the messages that have expired, and writes checks for those whose recheck is due. */
  sweep(): Promise<BufferSweep>;
}

export type SentOutcome = SettledTurn | { readonly error: unknown };

export interface SentPort {
  /** Takes one or more of the leading rows, which are of one module and in order. Returns an outcome for each of those. */
  take(rows: readonly SentRow[]): Promise<readonly SentOutcome[]>;
}

export interface LoopbackPort {
  /**
   * Gives up the delivery of a call's request. If the call has `q:retry`, the row is deleted, and the call gets another attempt
   * or its instance gets the failure.
   * @returns false if no call takes the failure, in which case the row is unchanged
   */
  failFromOutbox(delivery: Delivery, failure: CallFailure): Promise<boolean>;
  /**
   * Tells a call that its service has accepted the request with this status, and deletes the row.
   * @returns false if the call no longer waits, in which case the row is unchanged
   */
  acceptFromOutbox(delivery: Delivery, status: number): Promise<boolean>;
  /**
   * Takes an outbox row in as a message on the channel `delivery.channel` of the same tenant and module,
   * under the delivery's idempotency key, and deletes the row in the same commit. With `answer`, the
   * message is that answer to the delivery's call instead of the delivery's own body.
   * @throws EngineError when the inbound path refuses the message; the row is untouched then.
   */
  deliverFromOutbox(delivery: Delivery, answer: RemoteResponse | null): Promise<SettledTurn>;
}

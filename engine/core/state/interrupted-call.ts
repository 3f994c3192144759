/**
 * An interrupted call is one that compensation can undo, and whose request may have been under way when its token was removed.
 *
 *   awaited ──► succeeded, failed     A report has come.
 *      └──► unknown                   The lock has ended without a report.
 *              └──► incident          Compensation needs the outcome, and an operator must give it.
 *
 * The call stays in the snapshot for as long as a compensation record refers to it.
 */
import type { Context } from '../../../definitions/data/values/value.ts';

export const INTERRUPTED_CALL_STATES = ['awaited', 'succeeded', 'failed', 'unknown', 'incident'] as const;

export interface InterruptedCall {
  /** The call's wait had this id. Whatever has a smaller id existed before the call began. */
  readonly id: number;
  readonly state: (typeof INTERRUPTED_CALL_STATES)[number];
  /** This is the scope of the process that made the call, which may be a called process. */
  readonly scopeId: number;
  readonly elementId: string;
  readonly idempotencyKey: string;
  /** The answer may come on either of the two channels. */
  readonly channel: string;
  readonly requestChannel: string;
  readonly aliases: readonly { readonly name: string; readonly value: string }[];
  /** After a success this is the call's result. Until then it holds the local variables that are needed to evaluate a late result. */
  readonly variables: Context;
  /** While the call is awaited, this timer ends the wait. */
  readonly timer: { readonly id: number; readonly dueAtMs: number } | null;
}

/** Describes the task or outbox row of a call, as the turn's transaction has locked it. */
export interface RequestState {
  /** A worker holds the task, or the request is in flight, until this time at most. It is null if neither is so. */
  readonly busyUntilMs: number | null;
  /** An attempt has ended without telling whether it had an effect. */
  readonly isInDoubt: boolean;
  /** A task that is out of attempts has the message of its last failure, and the code if its worker gave one. */
  readonly failureMessage?: string | null;
  readonly failureCode?: string | null;
}

export const NOT_BEGUN: RequestState = { busyUntilMs: null, isInDoubt: false };

/** Tells whether a report or an operator can still give the call its outcome. */
export function lacksOutcome({ state }: InterruptedCall): boolean {
  return state !== 'succeeded' && state !== 'failed';
}

/** Tells whether compensation must wait for the call. */
export function isWaitedFor({ state }: InterruptedCall): boolean {
  return state === 'awaited' || state === 'incident';
}

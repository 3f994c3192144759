/**
 * An interrupted call is one that compensation can undo, and whose request may have been under way when its token was removed.
 *
 *   awaited ──► succeeded, failed     A report has come.
 *      └──► unknown                   The lock has ended without a report.
 *              └──► incident          Compensation needs the outcome, and an operator must give it.
 *
 * The call stays in the snapshot for as long as a compensation record refers to it. If it leaves with a result that was not undone,
 * it leaves an incident behind.
 */
import type { Context } from '../../../definitions/data/values/value.ts';
import type { HiddenSpans } from '../hiding/hidden-spans.ts';

export const INTERRUPTED_CALL_STATES = ['awaited', 'succeeded', 'failed', 'unknown', 'incident'] as const;

export interface ProcessReference {
  readonly deploymentId: string;
  readonly processId: string;
}

/** A call activity that would have finished with an interrupted call, and the variables that it saw. */
export interface InterruptedCaller {
  readonly process: ProcessReference;
  readonly elementId: string;
  readonly variables: Context;
  /** The caller has the flow's results already, and the call belongs to a handler that has outlived the flow. */
  readonly hasReturned?: boolean;
}

export interface InterruptedCall {
  /** The call's wait had this id. Whatever has a smaller id existed before the call began. */
  readonly id: number;
  readonly state: (typeof INTERRUPTED_CALL_STATES)[number];
  /** This is the scope of the process that made the call, which may be a called process. */
  readonly scopeId: number;
  /** This part holds the call's compensation record, and perhaps its scope. */
  readonly partId?: number;
  /** This flow made the call, and has left it to its caller. `scopeId` is then the caller's. */
  readonly called?: ProcessReference;
  /** The call is the last step of its flow, and the compensation handler is around the last of these callers. */
  readonly callers?: readonly InterruptedCaller[];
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
  /**
   * A result has come that does not prove the effect, so the call has an incident at once. Its state stays `unknown`.
   */
  readonly hasDoubtfulResult?: true;
  /**
   * Only releases before 0.9.0 stored this, for a worker that had extended its lock. With `reported`, the call has the incident
   * SUTRA.CORE.REPORT_OVERDUE, which the end of the wait closes.
   */
  readonly overdue?: 'noted' | 'reported';
}

/**
 * These are the reasons why a failed attempt may have had its effect. The worker has not said
 * what became of it, or its request got no answer, or it has returned a result although it was told to stop.
 */
export type Doubt = 'unstated' | 'unanswered' | 'result-after-stop';

/** Describes the task or outbox row of a call, as the turn's transaction has locked it. */
export interface RequestState {
  /** A worker holds the task, or the request is in flight, until this time at most. It is null if neither is so. */
  readonly busyUntilMs: number | null;
  /** An attempt has ended without telling whether it had an effect. */
  readonly isInDoubt: boolean;
  /** The request is a delivery that does more than read, and is in flight or in doubt. */
  readonly mayHaveArrived?: boolean;
  /** An attempt of the delivery has ended in doubt. For the latest one, see `delivery` too. */
  readonly hasFailedInDoubt?: boolean;
  /** This is null for a task. */
  readonly delivery?: DeliveryStanding | null;
  /** The task or delivery is out of attempts. */
  readonly isTerminal?: boolean;
  /** A task that is out of attempts has the message of its last failure, and the code if its worker gave one. */
  readonly failureMessage?: string | null;
  readonly failureCode?: string | null;
  /** That message quotes sensitive values at these positions. */
  readonly hiddenSpans?: HiddenSpans | null;
  /** This is the strongest doubt of any failed attempt. */
  readonly doubt?: Doubt | null;
}

/** With `not-done`, no attempt of the delivery can have had an effect. */
export type DeliveryStanding = 'in-flight' | 'in-doubt' | 'not-done';

export const NOT_BEGUN: RequestState = { busyUntilMs: null, isInDoubt: false };

/** Tells whether a report or an operator can still give the call its outcome. */
export function lacksOutcome({ state }: InterruptedCall): boolean {
  return state !== 'succeeded' && state !== 'failed';
}

export function hasIncident({ state, hasDoubtfulResult, overdue }: InterruptedCall): boolean {
  if (state === 'awaited') return overdue === 'reported';
  return state === 'incident' || (state === 'unknown' && hasDoubtfulResult === true);
}

/** Tells whether compensation must wait for the call. */
export function isWaitedFor(call: InterruptedCall): boolean {
  return call.state === 'awaited' || hasIncident(call);
}

/**
 * An interrupted call is a guarded one whose work was under way, or may have been done, when its token was removed.
 *
 *   awaited ──► failed                A report says that the work was not done, or a person lets the call go.
 *      ├──► succeeded ──► (gone)      Its undo steps run.
 *      └──► incident                  The outcome is unknown, or nothing can undo the success. A report or a person decides.
 *
 * Until the call has failed or has been undone, it is unsettled, and holds its flow (calls/holds.ts). A failed call stays in the
 * snapshot for as long as a compensation record refers to it.
 */
import type { Context } from '../../../definitions/data/values/value.ts';
import type { CoreCode } from './codes.ts';

export const OUTCOME_UNKNOWN = 'SUTRA.CALL.OUTCOME_UNKNOWN' satisfies CoreCode;

/** Only releases before 0.9.0 stored `unknown`, which had no incident until compensation needed the outcome. */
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
  /** The call holds this scope. Releases before 0.9.0 did not store it (calls/stored-doubts.ts). */
  readonly heldScopeId?: number;
  /** The call's undo steps are running in this scope. */
  readonly undoScopeId?: number;
  /** No undo steps can run for the call, so a person can only let it go. */
  readonly lacksUndo?: true;
  /**
   * An earlier release has left the call in doubt (calls/stored-doubts.ts). Its element may be in no model, so only a person
   * settles it. With `unnamed`, it stands for calls whose keys only the history has. With `race`, it stands for a step of
   * a stored package that would repeat a call which still waits (calls/racing-requests.ts).
   */
  readonly storedDoubt?: 'named' | 'unnamed' | 'race';
  /** The call has its incident because its work was done. */
  readonly hasSucceeded?: true;
  /** This part has the held scope, or else the call's compensation record. */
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
  /** The request has held this secret, so its answer is hidden. */
  readonly secret?: string;
  /** After a success this is the call's result. Until then it holds the local variables that are needed to evaluate a late result. */
  readonly variables: Context;
  /** While the call is awaited, this timer ends the wait. */
  readonly timer: { readonly id: number; readonly dueAtMs: number } | null;
  /** The call has its incident because a result has come that does not prove the effect. */
  readonly hasDoubtfulResult?: true;
  /**
   * Only releases before 0.9.0 stored this, for a worker that had extended its lock. With `reported`, the call has the incident
   * SUTRA.CORE.REPORT_OVERDUE, which the end of the wait closes.
   */
  readonly overdue?: 'noted' | 'reported';
}

/** Describes the task or outbox row of a call, as the turn's transaction has locked it. */
export interface RequestState {
  /** A worker holds the task, or the request is in flight, until this time at most. It is null if neither is so. */
  readonly busyUntilMs: number | null;
  /** An attempt that has ended may have had its effect. */
  readonly isInDoubt: boolean;
  /** A worker has returned a result although it was told to stop, so the work may be half done. */
  readonly hasResultAfterStop?: boolean;
  /** This is null for a task. */
  readonly delivery?: DeliveryStanding | null;
  /** The task or delivery is out of attempts. */
  readonly isTerminal?: boolean;
  /** A task that is out of attempts has the message of its last failure, and the code if its worker gave one. */
  readonly failureMessage?: string | null;
  readonly failureCode?: string | null;
}

/** With `not-done`, no attempt of the delivery can have had an effect. */
export type DeliveryStanding = 'in-flight' | 'in-doubt' | 'not-done';

export const NOT_BEGUN: RequestState = { busyUntilMs: null, isInDoubt: false };

type OfWait = 'id' | 'elementId' | 'idempotencyKey' | 'channel' | 'requestChannel' | 'aliases' | 'secret';

/** Describes a waiting call of the process that runs in the scope. */
export function callOfWait(scopeId: number, wait: Pick<InterruptedCall, OfWait>): InterruptedCall {
  const { id, elementId, idempotencyKey, channel, requestChannel, aliases, secret } = wait;
  return {
    id,
    state: 'awaited',
    scopeId,
    elementId,
    idempotencyKey,
    channel,
    requestChannel,
    aliases,
    ...(secret !== undefined && { secret }),
    variables: {},
    timer: null,
  };
}

export function isUnsettled({ state }: InterruptedCall): boolean {
  return state !== 'failed';
}

/** Tells whether a report can still give the call its outcome. */
export function lacksOutcome({ state, hasSucceeded, storedDoubt }: InterruptedCall): boolean {
  return state !== 'succeeded' && state !== 'failed' && hasSucceeded !== true && storedDoubt === undefined;
}

export function hasIncident({ state, hasDoubtfulResult, overdue }: InterruptedCall): boolean {
  if (state === 'awaited') return overdue === 'reported';
  return state === 'incident' || (state === 'unknown' && hasDoubtfulResult === true);
}

/** Tells whether the call waits for its report, or for a person. */
export function isWaitedFor(call: InterruptedCall): boolean {
  return call.state === 'awaited' || hasIncident(call);
}

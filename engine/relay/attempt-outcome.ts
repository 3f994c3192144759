/**
 * Decides what an attempt of a delivery has done at the remote service, and what follows. These functions are pure.
 *
 * A1 A failed attempt is repeated with backoff and jitter, until the call's `retry` or the operator's ceiling allows no more.
 * A2 An attempt that this replica could not make counts towards no limit, and neither does a free probe of a circuit.
 * A3 With `effect: once`, an attempt in doubt is the last one.
 * A4 A request in doubt is not sent after the lifetime of its key, or to another address.
 * A5 Over HTTP, a refusal in doubt goes to a person, because a handler would take it for work not done.
 */
import { backoffDelayMs } from '../../base/backoff.ts';
import { formatDuration } from '../../base/iso8601.ts';
import type { Settings } from '../../config/settings.ts';
import { backoffMs } from '../../definitions/model/backoff.ts';
import type { Address, Delivery, DeliveryFailure, DeliveryResult } from '../ports/transport.ts';

/**
 * - `completed`: the service has taken the request.
 * - `failed`: it has not done the work.
 * - `unknown`: it may have done the work.
 * - `untried`: this replica could not make the request.
 * - `lost`: an earlier attempt has no known outcome, and no further request is allowed.
 */
export type AttemptOutcome = 'completed' | 'failed' | 'unknown' | 'untried' | 'lost';

export function outcomeOf({ terms }: Delivery, result: DeliveryResult): AttemptOutcome {
  if (!('error' in result)) return 'completed';
  if (result.isUntried === true) return 'untried';
  if (result.isWithheld === true) return 'lost';
  return (result.mayHaveArrived ?? result.isAmbiguous) && terms?.isReadOnly !== true ? 'unknown' : 'failed';
}

/** Describes a failure of the engine itself. One with a `code` is permanent, and any other is retried. */
export function engineFailure(error: string, code?: string): DeliveryFailure {
  return code === undefined
    ? { kind: 'retry', error, retryAfterMs: null, isOfEngine: true }
    : { kind: 'refused', error, code };
}

export interface RetryRules {
  readonly retry: Settings['outbox']['retry'];
  readonly random: () => number;
  /** The source of jitter for a call's `retry`, where 0.5 means none. Default: `random`. */
  readonly callJitter?: () => number;
}

export interface NextAttempt {
  readonly kind: 'retry';
  readonly delayMs: number;
  /** The attempt that has ended counts towards no limit. */
  readonly isFree: boolean;
}

export interface GivingUp {
  readonly kind: 'give-up';
  readonly code: string;
  readonly error: string;
  /** The call's handler may take the failure in place of an incident. */
  readonly mayBeHandled: boolean;
  readonly isInDoubt: boolean;
}

export const OUTCOME_UNKNOWN = 'SUTRA.OUTBOX.OUTCOME_UNKNOWN';
const LOST = 'its outcome was lost, as when a replica is killed';
const UNJUDGED = 'an earlier attempt has failed in doubt, or its replica was lost';
const REDIRECTED =
  "an attempt may have had its effect, and the channel's bind may no longer lead to the service that knows its key, so a retry may do the work again";

/** Tells whether an attempt in doubt may have gone to another address than the next one would. */
function isRedirected({ terms, doubtMs = null }: Delivery, address: Address | undefined): boolean {
  if (doubtMs === null || address === undefined || terms?.address === null) return false;
  return terms?.address === undefined ? address.isVariable : terms.address !== address.digest;
}

/** Returns the result of a claim that must send no request, or null if it may send one. */
export function withheldResultOf(delivery: Delivery, address?: Address): DeliveryFailure | null {
  const { attempt, retry, terms, doubtMs = null } = delivery;
  const withheld = { kind: 'retry', retryAfterMs: null, isWithheld: true } as const;
  if (attempt > (retry?.maxAttempts ?? Infinity)) return { ...withheld, error: LOST, mayHaveArrived: true };
  if (terms?.isOnce === true && doubtMs !== null)
    return { ...withheld, error: UNJUDGED, mayHaveArrived: true };
  if (isRedirected(delivery, address))
    return { kind: 'refused', isWithheld: true, code: 'SUTRA.OUTBOX.ADDRESS_CHANGED', error: REDIRECTED };
  if (doubtMs === null || doubtMs < (terms?.keyLifetimeMs ?? Infinity)) return null;
  const lifetime = formatDuration(terms?.keyLifetimeMs ?? 0);
  const error = `an attempt may have had its effect, and the key-lifetime of ${lifetime} has passed since, so a retry may do the work again`;
  return { kind: 'refused', isWithheld: true, code: 'SUTRA.OUTBOX.KEY_EXPIRED', error };
}

/** Tells whether only a success or a conclusive refusal decides the delivery while an attempt is in doubt. That holds over HTTP. */
export function heedsDoubt({ terms = null }: Delivery): boolean {
  return terms !== null;
}

/** Tells whether this attempt or an earlier one may have had its effect. */
export function isLeftInDoubt(delivery: Delivery, failure: DeliveryFailure): boolean {
  if (failure.isConclusive === true) return false;
  return (delivery.doubtMs ?? null) !== null || outcomeOf(delivery, failure) === 'unknown';
}

/** Decides whether and when a delivery is tried again after an attempt without a usable response. */
export function afterFailure(
  delivery: Delivery,
  failure: DeliveryFailure,
  rules: RetryRules,
): NextAttempt | GivingUp {
  const { attempt, terms, retry: own = null, freeAttempts = 0 } = delivery;
  const isInDoubt = isLeftInDoubt(delivery, failure);
  const keepsKey = isInDoubt && heedsDoubt(delivery);
  const giveUp = (code: string, error: string, mayBeHandled = false): GivingUp => ({
    kind: 'give-up',
    code,
    error,
    mayBeHandled,
    isInDoubt,
  });
  const { error, code } = failure;
  if (isInDoubt && terms?.isOnce === true)
    return giveUp(OUTCOME_UNKNOWN, `the request may have had its effect, and has effect: once: ${error}`);
  if (failure.kind === 'refused') {
    if (code !== undefined) return giveUp(code, error);
    if (keepsKey)
      return giveUp(OUTCOME_UNKNOWN, `an attempt may have had its effect, and the last one failed: ${error}`);
    return giveUp('SUTRA.OUTBOX.REFUSED', error, failure.mayHaveArrived !== true);
  }
  const isOfService = (failure.isUntried ?? failure.isWithheld ?? failure.isOfEngine) === undefined;
  const probeDelayMs = isOfService ? (delivery.probe?.delayMs ?? null) : null;
  const isFree = failure.isUntried === true || probeDelayMs !== null;
  const maxAttempts = Math.min(
    rules.retry.maxAttempts ?? Infinity,
    (own?.maxAttempts ?? Infinity) - freeAttempts,
  );
  if (!isFree && attempt - freeAttempts >= maxAttempts) {
    const last = Math.min(attempt, own?.maxAttempts ?? Infinity) - freeAttempts;
    const doubt = keepsKey ? ', and the request may have had its effect' : '';
    const text = `attempt ${String(last)} of at most ${String(maxAttempts)} failed${doubt}: ${error}`;
    return giveUp('SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED', text, failure.isOfEngine !== true);
  }
  const delayMs =
    failure.isUntried === true
      ? backoffDelayMs(rules.retry, attempt, rules.random)
      : Math.max(delayOf(delivery, failure, rules), probeDelayMs ?? 0);
  // The claim after the end of the key's lifetime raises the incident, which must not wait for a long backoff.
  const keyLeftMs = isInDoubt ? (terms?.keyLifetimeMs ?? Infinity) - (delivery.doubtMs ?? 0) : Infinity;
  return { kind: 'retry', delayMs: Math.min(delayMs, Math.ceil(keyLeftMs)), isFree };
}

/** The delay that the service asks for counts only up to the longest backoff, so that it cannot postpone a delivery indefinitely. */
function delayOf(
  { attempt, freeAttempts = 0, retry: own = null }: Delivery,
  { retryAfterMs }: Extract<DeliveryFailure, { kind: 'retry' }>,
  { retry, random, callJitter = random }: RetryRules,
): number {
  const failures = Math.max(attempt - freeAttempts, 1);
  const scheduledMs =
    own === null ? backoffDelayMs(retry, failures, random) : backoffMs(own, failures, callJitter());
  const longestMs = Math.max(retry.maxDelayMs, own?.maxMs ?? 0);
  return Math.max(scheduledMs, Math.min(retryAfterMs ?? 0, longestMs));
}

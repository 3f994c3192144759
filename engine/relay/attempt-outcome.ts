/**
 * Translates an attempt of a delivery to and from `ports/next-attempt.ts`. These functions are pure.
 *
 * A1 A request in doubt is not sent after the lifetime of its key, or to another address.
 * A2 Over HTTP, a refusal in doubt goes to a person, because a handler would take it for work not done.
 */
import { backoffDelayMs } from '../../base/backoff.ts';
import { formatDuration } from '../../base/iso8601.ts';
import type { Settings } from '../../config/settings.ts';
import { backoffMs } from '../../definitions/model/backoff.ts';
import { nextAttempt, type EndedAttempt, type NextAttempt } from '../ports/next-attempt.ts';
import type { Address, Delivery, DeliveryFailure } from '../ports/transport.ts';

/** A withheld request has no outcome of its own. */
export function outcomeOf({ terms }: Delivery, failure: DeliveryFailure): EndedAttempt['outcome'] {
  if (failure.isUntried === true) return 'untried';
  const mayHaveArrived = failure.isWithheld !== true && (failure.mayHaveArrived ?? failure.isAmbiguous);
  return mayHaveArrived === true && terms?.isReadOnly !== true ? 'unknown' : 'not-done';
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

export interface GivingUp {
  readonly kind: 'give-up';
  readonly code: string;
  readonly error: string;
  /** The call's handler may take the failure in place of an incident. */
  readonly mayBeHandled: boolean;
  readonly isInDoubt: boolean;
}

const OUTCOME_UNKNOWN = 'SUTRA.OUTBOX.OUTCOME_UNKNOWN';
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

/** Decides whether and when a delivery is tried again after an attempt without a usable response. */
export function afterFailure(
  delivery: Delivery,
  failure: DeliveryFailure,
  rules: RetryRules,
): Extract<NextAttempt, { kind: 'retry' }> | GivingUp {
  const { attempt, terms = null, doubtMs = null, freeAttempts = 0 } = delivery;
  const { error, code, isConclusive = false } = failure;
  const ownAttempts = delivery.retry?.maxAttempts ?? Infinity;
  const maxAttempts = Math.min(rules.retry.maxAttempts ?? Infinity, ownAttempts - freeAttempts);
  const isOfService = (failure.isUntried ?? failure.isWithheld ?? failure.isOfEngine) === undefined;
  const outcome = isConclusive ? 'not-done' : outcomeOf(delivery, failure);
  const wasInDoubt = doubtMs !== null && !isConclusive;
  const next = nextAttempt({
    outcome,
    wasInDoubt,
    isOnce: terms?.isOnce === true,
    isRefused: failure.kind === 'refused',
    attemptsLeft: maxAttempts - (attempt - freeAttempts),
    delayMs: failure.kind === 'retry' ? delayOf(delivery, failure, rules) : 0,
    probeDelayMs: isOfService ? (delivery.probe?.delayMs ?? null) : null,
  });
  const isInDoubt = wasInDoubt || outcome === 'unknown';
  if (next.kind === 'retry') {
    // The claim after the end of the key's lifetime raises the incident, which must not wait for a long backoff.
    const keyLeftMs = isInDoubt ? (terms?.keyLifetimeMs ?? Infinity) - (doubtMs ?? 0) : Infinity;
    return { ...next, delayMs: Math.min(next.delayMs, Math.ceil(keyLeftMs)) };
  }
  const ending = { kind: 'give-up', code: OUTCOME_UNKNOWN, error, mayBeHandled: false, isInDoubt } as const;
  // Only a request over HTTP has terms.
  const keepsKey = isInDoubt && terms !== null;
  if (next.kind === 'unknown')
    return { ...ending, error: `the request may have had its effect, and has effect: once: ${error}` };
  if (next.kind === 'exhausted') {
    const doubt = keepsKey ? ', and the request may have had its effect' : '';
    const text = `attempt ${Math.min(attempt, ownAttempts) - freeAttempts} of at most ${maxAttempts} failed${doubt}: ${error}`;
    const mayBeHandled = failure.isOfEngine !== true;
    return { ...ending, code: 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED', error: text, mayBeHandled };
  }
  if (code !== undefined) return { ...ending, code };
  if (keepsKey)
    return { ...ending, error: `an attempt may have had its effect, and the last one failed: ${error}` };
  return { ...ending, code: 'SUTRA.OUTBOX.REFUSED', mayBeHandled: failure.mayHaveArrived !== true };
}

/** The delay that the service asks for counts only up to the longest backoff, so that it cannot postpone a delivery indefinitely. */
function delayOf(
  { attempt, freeAttempts = 0, retry: own = null }: Delivery,
  { retryAfterMs, isUntried }: Extract<DeliveryFailure, { kind: 'retry' }>,
  { retry, random, callJitter = random }: RetryRules,
): number {
  if (isUntried === true) return backoffDelayMs(retry, attempt, random);
  const failures = Math.max(attempt - freeAttempts, 1);
  const scheduledMs =
    own === null ? backoffDelayMs(retry, failures, random) : backoffMs(own, failures, callJitter());
  const longestMs = Math.max(retry.maxDelayMs, own?.maxMs ?? 0);
  return Math.max(scheduledMs, Math.min(retryAfterMs ?? 0, longestMs));
}

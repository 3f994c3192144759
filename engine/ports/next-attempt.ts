/** Decides what follows an attempt without a result, for tasks and deliveries alike. */

export interface EndedAttempt {
  /** With `untried`, the engine could not make the attempt. */
  readonly outcome: 'not-done' | 'unknown' | 'untried';
  /** An earlier attempt may have had its effect. */
  readonly wasInDoubt: boolean;
  /** The channel has `effect: once`. */
  readonly isOnce: boolean;
  /** The worker or the service has said that no retry can succeed. */
  readonly isRefused: boolean;
  /** So many attempts are left if this one counts. */
  readonly attemptsLeft: number;
  /** The backoff's delay, or the longer one that the worker or the service has asked for. */
  readonly delayMs: number;
  /** The least delay after a free probe of a circuit. It is null for any other attempt. */
  readonly probeDelayMs: number | null;
}

/** A free attempt counts towards no limit. */
export type NextAttempt =
  | { readonly kind: 'retry'; readonly delayMs: number; readonly isFree: boolean }
  | { readonly kind: 'unknown' | 'refused' | 'exhausted' };

export function nextAttempt(ended: EndedAttempt): NextAttempt {
  const { outcome, probeDelayMs } = ended;
  if (ended.isOnce && (ended.wasInDoubt || outcome === 'unknown')) return { kind: 'unknown' };
  if (ended.isRefused) return { kind: 'refused' };
  const isFree = outcome === 'untried' || probeDelayMs !== null;
  if (!isFree && ended.attemptsLeft <= 0) return { kind: 'exhausted' };
  return { kind: 'retry', delayMs: Math.max(ended.delayMs, probeDelayMs ?? 0), isFree };
}

/** The presets of retry policies, and the delays that a policy gives. */
import { growingDelayMs } from '../../base/backoff.ts';
import type { Backoff } from './task-contract.ts';

/** No delay between two attempts is longer. */
export const MAX_BACKOFF_MS = 86_400_000;
/** This bounds the key `backoff` and a job's `maxAttempts`. The key `retry` has only the operator's ceiling. */
export const MAX_BACKOFF_ATTEMPTS = 10;
export const MAX_MULTIPLIER = 10;

const preset = (maxAttempts: number, initialMs: number): Backoff => ({
  maxAttempts,
  initialMs,
  multiplier: 2,
  maxMs: 900_000,
  jitterPercent: 20,
});

export const PRESET_NAMES = ['standard', 'aggressive', 'relaxed'] as const;

export const BACKOFF_PRESETS = {
  standard: preset(5, 30_000),
  aggressive: preset(8, 5_000),
  relaxed: preset(3, 120_000),
} as const;

/**
 * The delay after a task's `failureCount`th failure.
 * @param random from 0 to 1; 0.5 gives the delay without jitter
 */
export function backoffMs(backoff: Backoff, failureCount: number, random: number): number {
  const { initialMs, multiplier, maxMs, jitterPercent } = backoff;
  const nominalMs = growingDelayMs(failureCount, initialMs, maxMs, multiplier);
  return Math.min(Math.round(nominalMs * (1 + ((2 * random - 1) * jitterPercent) / 100)), MAX_BACKOFF_MS);
}

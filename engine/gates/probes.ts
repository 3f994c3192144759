/**
 * The rules for a task or delivery whose failed probes use no attempt, as pure functions. Nothing tells an outage from a probe
 * that is itself the cause, so they must suit both.
 *
 * P1 After a failed probe it waits beyond the next one, and longer each time. So other work gets the probe, whatever its priority.
 * P2 Once other work has closed the circuit, its attempts count again.
 * P3 If no other work comes, its probes count again after a day, so that it reaches a person.
 */
import type { Probe } from '../ports/transport.ts';
import type { GateState } from '../store/services/gates.ts';

/** This covers a night, and is the default lifetime of an idempotency key. */
const FREE_FOR_MS = 24 * 3_600_000;

/** The delay grows no further than this, because it also holds the work back after the circuit has closed. It is a guess. */
const MAX_GROWN_DELAY_MS = 15 * 60_000;

/**
 * Describes the attempt that a claim at this gate has begun, or returns null if it is no probe.
 * @param state the gate before the claim
 */
export function probeOf(state: GateState, attempt: number, last: Probe | null = null): Probe | null {
  const { nowMs, openUntilMs, policy } = state;
  if (openUntilMs === null || policy.circuit === null) return null;
  const { openMs } = policy.circuit;
  const { count, sinceMs } = last?.attempt === attempt - 1 ? last : { count: 0, sinceMs: nowMs };
  const delayMs = 1.5 * openMs + Math.min(count * openMs, MAX_GROWN_DELAY_MS);
  return { attempt, count: count + 1, sinceMs, delayMs: nowMs - sinceMs < FREE_FOR_MS ? delayMs : null };
}

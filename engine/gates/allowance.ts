/**
 * The rules of a service's gate, as pure functions of its state.
 *
 * W1 No 60 seconds have more hand-outs than the rate. Those of one second count from the last of them, so the gate may
 *    open up to a second late, and never early.
 * W2 An open circuit lets one task through, the probe, each time it has been open for `openMs`. It never has two probes out.
 * W3 No second has more hand-outs than `perSecond`, and they are evenly spread.
 */
import { withLocks, type GateState, type Starts } from '../store/services/gates.ts';
import { EXPIRY_MARGIN_MS } from '../store/tasks/contract-rules.ts';

export const GATE_STATUSES = [
  'open',
  'paused',
  'circuit-open',
  'half-open',
  'at-capacity',
  'rate-limited',
] as const;
export type GateStatus = (typeof GATE_STATUSES)[number];

export interface Allowance {
  /** How many tasks may be handed out now; Infinity without a limit. */
  readonly count: number;
  readonly status: GateStatus;
  /** The time at which the gate opens by itself. It is null if the gate is open, or only an event can open it. */
  readonly opensAtMs: number | null;
}

const WINDOW_MS = 60_000;

/** Hand-outs are kept beyond the window, because a transaction's clock stands still and the next claim's may be earlier. */
const KEPT_MS = WINDOW_MS + 10_000;

/**
 * The hand-outs of one second are spread over this time. Requests take different times to reach the other system, which would
 * otherwise see too many in some seconds. The margin is a guess.
 */
const STRETCHED_SECOND_MS = 1_050;

/** A claim may be this late without delaying the next one. It must be shorter than the margin of the stretched second. */
const CATCH_UP_MS = 25;

export function allowanceOf(state: GateState): Allowance {
  const { nowMs, policy, openUntilMs } = state;
  if (state.isPaused) return { count: 0, status: 'paused', opensAtMs: null };
  if (state.isProbeLocked) return { count: 0, status: 'half-open', opensAtMs: null };
  if (openUntilMs !== null && openUntilMs > nowMs) {
    return {
      count: 0,
      status: state.probeId === null ? 'circuit-open' : 'half-open',
      opensAtMs: openUntilMs,
    };
  }
  const rateRoom = (policy.perMinute ?? Infinity) - startedCount(state);
  if (rateRoom <= 0) return { count: 0, status: 'rate-limited', opensAtMs: whenFewer(state, 1 - rateRoom) };
  const slots = (policy.maxConcurrent ?? Infinity) - state.taskIds.length;
  if (slots <= 0) {
    return { count: 0, status: 'at-capacity', opensAtMs: (state.firstExpiryMs ?? nowMs) + EXPIRY_MARGIN_MS };
  }
  const evenRoom = evenRoomOf(state);
  if (evenRoom <= 0) return { count: 0, status: 'rate-limited', opensAtMs: state.nextStartMs };
  if (openUntilMs !== null) return { count: 1, status: 'half-open', opensAtMs: null };
  return { count: Math.min(rateRoom, slots, evenRoom), status: 'open', opensAtMs: null };
}

/** Returns how many tasks may be handed out within a second. Unlike `allowanceOf`, it does not drop to 0 between two of them. */
export function allowanceOfSecond(state: GateState): Allowance {
  const { perSecond = Infinity, ...policy } = state.policy;
  const allowance = allowanceOf({ ...state, policy });
  return { ...allowance, count: Math.min(allowance.count, perSecond) };
}

/** Counts the hand-outs whose time has come under `perSecond` (W3). */
function evenRoomOf(state: GateState): number {
  const { perSecond } = state.policy;
  if (perSecond === undefined) return Infinity;
  return Math.floor(((state.nowMs - firstStartMs(state)) * perSecond) / STRETCHED_SECOND_MS) + 1;
}

/** A gate that was idle has saved nothing up. */
function firstStartMs({ nextStartMs, nowMs }: GateState): number {
  return Math.max(nextStartMs ?? -Infinity, nowMs - CATCH_UP_MS);
}

/** Counts the tasks that the gate has handed out in the last minute. */
export function startedCount(state: GateState): number {
  return inWindow(state).reduce((sum, [, count]) => sum + count, 0);
}

function inWindow({ starts, nowMs }: GateState): Starts {
  return starts.filter(([atMs]) => atMs + WINDOW_MS > nowMs);
}

/** When `surplus` of the hand-outs will have left the window. */
function whenFewer(state: GateState, surplus: number): number {
  let left = surplus;
  const [atMs = state.nowMs] = inWindow(state).find(([, count]) => (left -= count) <= 0) ?? [];
  return atMs + WINDOW_MS;
}

/** The state after a claim has locked these tasks or deliveries. */
export function afterClaim(
  state: GateState,
  tasks: readonly { readonly id: string; readonly lockMs: number }[],
): GateState {
  const { nowMs, policy } = state;
  const [first] = tasks;
  if (first === undefined) return state;
  const locks = tasks.map(({ id, lockMs }) => ({ id, expiryMs: nowMs + lockMs }));
  const isProbe = state.openUntilMs !== null && policy.circuit !== null;
  return {
    ...(policy.maxConcurrent === null ? state : withLocks(state, locks)),
    starts: policy.perMinute === null ? [] : withStarts(state, tasks.length),
    nextStartMs:
      policy.perSecond === undefined
        ? null
        : firstStartMs(state) + (tasks.length * STRETCHED_SECOND_MS) / policy.perSecond,
    ...(isProbe
      ? { probeId: first.id, isProbeLocked: true, openUntilMs: nowMs + policy.circuit.openMs }
      : {}),
  };
}

function withStarts({ starts, nowMs }: GateState, count: number): Starts {
  const kept = starts.filter(([atMs]) => atMs + KEPT_MS > nowMs);
  const [lastMs = -Infinity, lastCount = 0] = kept.at(-1) ?? [];
  const atMs = Math.ceil(nowMs);
  if (Math.floor(atMs / 1_000) > Math.floor(lastMs / 1_000)) return [...kept, [atMs, count]];
  return [...kept.slice(0, -1), [Math.max(lastMs, atMs), lastCount + count]];
}

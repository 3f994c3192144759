/** A service as operators see it: its policy, and why it does or does not hand out tasks. */
import { formatDuration } from '../../../base/iso8601.ts';
import type { Backoff } from '../../../definitions/model/task-contract.ts';
import { allowanceOf, startedCount, type Allowance } from '../../../engine/gates/allowance.ts';
import type { GateState } from '../../../engine/store/services/gates.ts';
import type { ServiceName, ServiceSettings } from '../../../engine/store/services/policies.ts';

export interface ServiceReading extends ServiceName {
  readonly channels: readonly string[];
  readonly httpChannels: readonly string[];
  readonly settings: ServiceSettings;
  /** A service that has never had a policy or a pause has no gate. */
  readonly gate: GateState | null;
}

const OPEN: Allowance = { count: Infinity, status: 'open', opensAtMs: null };

export function serviceView(reading: ServiceReading): object {
  const { tenant, module, name, channels, httpChannels, settings, gate } = reading;
  const allowance = gate === null ? OPEN : allowanceOf(gate);
  const { status, opensAtMs } = allowance;
  const { maxConcurrent, perMinute } = settings.policy;
  return {
    tenant,
    module,
    name,
    channels,
    ...(httpChannels.length > 0 && { httpChannels }),
    status,
    health: status === 'open' ? 'healthy' : status,
    reason: gate === null ? null : reasonOf(allowance, gate),
    // A service at capacity shows no opening time, because locks usually end long before they expire.
    opensAt: opensAtMs === null || status === 'at-capacity' ? null : new Date(Math.ceil(opensAtMs)),
    activeLocks: maxConcurrent === null ? null : (gate?.taskIds.length ?? 0),
    startedLastMinute: perMinute === null || gate === null ? null : startedCount(gate),
    consecutiveFailures: gate?.failures ?? 0,
    pausedAt: settings.pausedAt,
    pauseReason: settings.pauseReason,
    policy: settings.policyVersion === 0 ? null : policyView(settings),
  };
}

export interface ServiceHold {
  readonly service: string;
  readonly status: Allowance['status'];
  readonly explanation: string | null;
}

/** Says why a service lets nothing through, or returns null if it does. */
export function holdOf(service: string, gate: GateState): ServiceHold | null {
  const allowance = allowanceOf(gate);
  return allowance.count > 0
    ? null
    : { service, status: allowance.status, explanation: reasonOf(allowance, gate) };
}

function reasonOf({ status, count }: Allowance, gate: GateState): string | null {
  const { policy, failures } = gate;
  switch (status) {
    case 'open':
      return null;
    case 'paused':
      return 'An operator has paused it.';
    case 'circuit-open':
      return `Its circuit is open: the last ${failures === 1 ? 'attempt' : `${failures} attempts`} failed.`;
    case 'half-open':
      return count > 0
        ? 'The next task is a probe; its outcome decides.'
        : 'It waits for the outcome of a probe.';
    case 'at-capacity':
      return `It has reached its limit of ${String(policy.maxConcurrent)} locked at once.`;
    case 'rate-limited':
      return startedCount(gate) >= (policy.perMinute ?? Infinity)
        ? `It has reached its limit of ${String(policy.perMinute)} a minute.`
        : `It has reached its limit of ${String(policy.perSecond)} a second.`;
  }
}

export function backoffView({ maxAttempts, initialMs, multiplier, maxMs, jitterPercent }: Backoff): object {
  const [initialDelay, maxDelay] = [formatDuration(initialMs), formatDuration(maxMs)];
  return { maxAttempts, initialDelay, multiplier, maxDelay, jitterPercent };
}

export function policyView({ policyVersion, policy }: ServiceSettings): object {
  const { preset, backoff, timeoutMs, maxConcurrent, perMinute, perSecond, circuit } = policy;
  const custom = preset === 'CUSTOM' ? backoff : null;
  return {
    policyVersion,
    policyPreset: preset,
    retryPolicy: custom && backoffView(custom),
    defaultTimeout: timeoutMs === null ? null : formatDuration(timeoutMs),
    maxConcurrent,
    rateLimitPerMinute: perMinute,
    ...(perSecond !== undefined && { rateLimitPerSecond: perSecond }),
    circuit: circuit && { failures: circuit.failures, openFor: formatDuration(circuit.openMs) },
  };
}

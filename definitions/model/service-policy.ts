/** A service is the pull channels and outgoing HTTP channels of one module that share a policy. See docs/reference/task-options.md. */
import { BACKOFF_PRESETS } from './backoff.ts';
import type { Backoff } from './task-contract.ts';

export const POLICY_PRESETS = ['STANDARD', 'AGGRESSIVE', 'RELAXED', 'CUSTOM'] as const;

export const BACKOFF_OF_PRESET = {
  STANDARD: BACKOFF_PRESETS.standard,
  AGGRESSIVE: BACKOFF_PRESETS.aggressive,
  RELAXED: BACKOFF_PRESETS.relaxed,
};

/** Each claim looks up the service's locks one by one, so their number is bounded. */
export const MAX_CONCURRENT = 10_000;
export const MAX_PER_MINUTE = 1_000_000;
export const MAX_PER_SECOND = 10_000;
export const MAX_CIRCUIT_FAILURES = 10_000;
export const MAX_CIRCUIT_OPEN_MS = 86_400_000;
/** An HTTP request's timeout is limited, because a delivery waits this long after a crash. */
export const MAX_HTTP_TIMEOUT_MS = 600_000;

export interface Circuit {
  /** This many failures in a row open the circuit. */
  readonly failures: number;
  readonly openMs: number;
}

/** A field is null if the service has no such rule. */
export interface ServicePolicy {
  /** This names the preset from which `backoff` comes. */
  readonly preset: (typeof POLICY_PRESETS)[number] | null;
  readonly backoff: Backoff | null;
  readonly timeoutMs: number | null;
  readonly maxConcurrent: number | null;
  readonly perMinute: number | null;
  /** This is absent without the rule, as in the policies that earlier releases stored. */
  readonly perSecond?: number;
  readonly circuit: Circuit | null;
}

/** These limits apply to each concurrency key of a channel. At most one of the two is null. */
export interface KeyLimit {
  readonly maxConcurrent: number | null;
  readonly perMinute: number | null;
}

export const NO_POLICY: ServicePolicy = {
  preset: null,
  backoff: null,
  timeoutMs: null,
  maxConcurrent: null,
  perMinute: null,
  circuit: null,
};

/** Returns the channel's `service` or `task: service`, or else its name without the version. */
export function serviceOf(channel: {
  readonly name: string;
  readonly service?: string;
  readonly task: { readonly service?: string } | null;
}): string {
  return channel.service ?? channel.task?.service ?? withoutVersion(channel.name);
}

export function withoutVersion(channel: string): string {
  return /^(.+?)@./.exec(channel)?.[1] ?? channel;
}

/** Whether tasks must pass a gate to be handed out. */
export function isGated({ policy, pausedAt }: { policy: ServicePolicy; pausedAt: Date | null }): boolean {
  return (
    (pausedAt ?? policy.maxConcurrent ?? policy.perMinute ?? policy.perSecond ?? policy.circuit) !== null
  );
}

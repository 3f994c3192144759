/** `services:` of channels.yaml: the policy that each service begins with. */
import { formatDuration } from '../../../base/iso8601.ts';
import { nearest } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { BACKOFF_PRESETS } from '../../model/backoff.ts';
import type { ChannelDefinition, ServiceSeed } from '../../model/package-model.ts';
import { completed, type RetrySettings, RETRY_KEYS } from '../../model/retry.ts';
import {
  MAX_CIRCUIT_FAILURES,
  MAX_CIRCUIT_OPEN_MS,
  MAX_CONCURRENT,
  MAX_PER_MINUTE,
  serviceOf,
  type Circuit,
  type ServicePolicy,
} from '../../model/service-policy.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readDuration } from './read-duration.ts';
import { readRetry } from './read-retry.ts';
import { readBackoff } from './task-contract.ts';
import { transportKindOf } from './transports.ts';

export const SERVICE_KEYS = ['max-concurrent', 'per-minute', 'circuit', 'backoff', 'timeout'] as const;
const CIRCUIT_KEYS = ['failures', 'open-for'] as const;

/** @param channels null if some could not be read, so that a service may seem unused */
export function readServices(
  root: YamlEntry,
  channels: ReadonlyMap<string, ChannelDefinition> | null,
  maxRetries: number | undefined,
): readonly ServiceSeed[] {
  const services = root.entry('services', 'services');
  if (services === undefined) return [];
  const pulled = [...(channels?.values() ?? [])].filter((channel) => transportKindOf(channel)?.hasWorkers);
  const used = new Set(pulled.map(serviceOf));
  return services.keys().flatMap((name) => {
    if (channels !== null && !used.has(name)) {
      const meant = nearest(name, [...used]);
      const hint = meant === null ? '' : `; did you mean ${quoteText(meant)}?`;
      const message = `no pull channel of this file belongs to the service ${quoteText(name)}${hint}`;
      services.error('SUTRA.CHANNELS.VALUE_INVALID', message, name);
    }
    const entry = services.entry(name, `service ${quoteText(name)}`);
    entry?.refuseUnknownKeys(['retry', ...SERVICE_KEYS], {
      circuit: CIRCUIT_KEYS,
      retry: RETRY_KEYS,
    });
    return entry === undefined ? [] : [{ name, policy: readPolicy(entry, maxRetries), place: entry.place }];
  });
}

function readPolicy(entry: YamlEntry, maxRetries: number | undefined): ServicePolicy {
  const retry = readRetry(entry, maxRetries);
  const backoff = retry === null ? readBackoff(entry) : completed(retry);
  if (retry === null && backoff !== null && backoff.maxAttempts > (maxRetries ?? Infinity)) {
    const message = `backoff has ${backoff.maxAttempts} attempts; the operator's ceiling is ${String(maxRetries)}`;
    entry.error('SUTRA.CHANNELS.CEILING_EXCEEDED', message, 'backoff');
  }
  return {
    preset: backoff === null ? null : presetOf(retry ?? backoff),
    backoff,
    timeoutMs: readDuration(entry, 'timeout', ' of the service', 1, undefined),
    maxConcurrent: entry.integer('max-concurrent', 1, MAX_CONCURRENT) ?? null,
    perMinute: entry.integer('per-minute', 1, MAX_PER_MINUTE) ?? null,
    circuit: readCircuit(entry),
  };
}

function presetOf(backoff: RetrySettings): ServicePolicy['preset'] {
  if (backoff === BACKOFF_PRESETS.standard) return 'STANDARD';
  if (backoff === BACKOFF_PRESETS.aggressive) return 'AGGRESSIVE';
  return backoff === BACKOFF_PRESETS.relaxed ? 'RELAXED' : 'CUSTOM';
}

function readCircuit(service: YamlEntry): Circuit | null {
  const entry = service.entry('circuit', 'circuit');
  if (entry === undefined) return null;
  entry.refuseUnknownKeys(CIRCUIT_KEYS);
  for (const key of CIRCUIT_KEYS) if (!entry.has(key)) entry.missing(key);
  const failures = entry.integer('failures', 1, MAX_CIRCUIT_FAILURES);
  const openMs = readDuration(entry, 'open-for', ' of circuit', 1, undefined);
  if (openMs !== null && openMs > MAX_CIRCUIT_OPEN_MS) {
    const message = `open-for of circuit is ${formatDuration(openMs)}; the limit is ${formatDuration(MAX_CIRCUIT_OPEN_MS)}`;
    entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'open-for');
  }
  return failures === undefined || openMs === null ? null : { failures, openMs };
}

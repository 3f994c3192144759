/** `services:` of channels.yaml: the policy that the package gives each service. */
import { formatDuration } from '../../../base/iso8601.ts';
import { nearest } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { BACKOFF_PRESETS } from '../../model/backoff.ts';
import type { ChannelDefinition, ServiceSeed } from '../../model/package-model.ts';
import { completed, type RetrySettings } from '../../model/retry.ts';
import {
  MAX_CIRCUIT_FAILURES,
  MAX_CIRCUIT_OPEN_MS,
  MAX_CONCURRENT,
  MAX_PER_MINUTE,
  MAX_PER_SECOND,
  serviceOf,
  type ServicePolicy,
} from '../../model/service-policy.ts';
import { filledForm, form, optional, required } from '../yaml/forms.ts';
import { checked, mapped } from '../yaml/kinds.ts';
import type { YamlFile } from '../yaml/reader.ts';
import { integer } from '../yaml/scalars.ts';
import { checkAttempts, duration, INVALID, type ChannelContext } from './kinds.ts';
import { backoff, refuseOlderKeys, retry } from './read-retry.ts';
import { hasService } from './transports.ts';

const openTime = checked(duration(), (ms) =>
  ms <= MAX_CIRCUIT_OPEN_MS
    ? null
    : `open-for of circuit is ${formatDuration(ms)}; the limit is ${formatDuration(MAX_CIRCUIT_OPEN_MS)}`,
);

const circuit = form({
  failures: required(integer(1, MAX_CIRCUIT_FAILURES), 'This many failures in a row open the circuit.'),
  'open-for': required(openTime, 'How long an open circuit holds back the work.'),
});

const serviceForm = filledForm(
  {
    retry: optional(retry, "The default `retry` of the service's channels."),
    'max-concurrent': optional(integer(1, MAX_CONCURRENT), 'How many attempts may be under way at once.'),
    'per-minute': optional(integer(1, MAX_PER_MINUTE), 'How many attempts may begin in a minute.'),
    'per-second': optional(integer(1, MAX_PER_SECOND), 'How many may begin in a second, evenly spread.'),
    circuit: optional(circuit, 'Holds back the work of a service that keeps failing.'),
    backoff: optional(backoff, 'An older form of `retry`.'),
    timeout: optional(duration({ owner: ' of the service' }), 'The default `timeout` of its channels.'),
  },
  { describe: ({ key }) => `service ${quoteText(key)}` },
);

export const service = mapped(serviceForm, (entry, { key: name }, context: ChannelContext): ServiceSeed => {
  const { values } = entry;
  refuseOlderKeys(entry);
  const attempts = values.backoff?.maxAttempts ?? 0;
  checkAttempts(entry.get('backoff'), attempts, `backoff has ${attempts} attempts`, context);
  const written = values.retry ?? values.backoff;
  const policy: ServicePolicy = {
    preset: written && presetOf(written),
    backoff: values.retry === null ? values.backoff : completed(values.retry),
    timeoutMs: values.timeout,
    maxConcurrent: values['max-concurrent'],
    perMinute: values['per-minute'],
    ...(values['per-second'] !== null && { perSecond: values['per-second'] }),
    circuit: values.circuit && { failures: values.circuit.failures, openMs: values.circuit['open-for'] },
  };
  return { name, policy, place: entry.place() };
});

function presetOf(written: RetrySettings): ServicePolicy['preset'] {
  if (written === BACKOFF_PRESETS.standard) return 'STANDARD';
  if (written === BACKOFF_PRESETS.aggressive) return 'AGGRESSIVE';
  return written === BACKOFF_PRESETS.relaxed ? 'RELAXED' : 'CUSTOM';
}

export function refuseUnusedServices(
  file: YamlFile,
  services: readonly ServiceSeed[],
  channels: readonly ChannelDefinition[],
): void {
  const used = new Set(channels.filter(hasService).map(serviceOf));
  for (const { name, place } of services.filter((each) => !used.has(each.name))) {
    const meant = nearest(name, [...used]);
    const hint = meant === null ? '' : `; did you mean ${quoteText(meant)}?`;
    file.error(
      INVALID,
      `no pull channel or HTTP channel of this file belongs to the service ${quoteText(name)}${hint}`,
      place,
    );
  }
}

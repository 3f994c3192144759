/** JSON Schemas of the responses about services. */
import { POLICY_PRESETS } from '../../../../definitions/model/service-policy.ts';
import { GATE_STATUSES } from '../../../../engine/gates/allowance.ts';
import {
  backoffFields,
  count,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  schemaRef,
  text,
  type Schema,
} from './parts.ts';

const duration: Schema = { type: 'string', format: 'duration' };
const name = { tenant: text, module: text, name: text };

const policy = {
  policyVersion: count,
  policyPreset: orNull(oneOf(POLICY_PRESETS)),
  retryPolicy: orNull(object(backoffFields(duration), 'Only of the preset CUSTOM.')),
  defaultTimeout: orNull(duration),
  maxConcurrent: orNull(count),
  rateLimitPerMinute: orNull(count),
  'rateLimitPerSecond?': count,
  circuit: orNull(object({ failures: count, openFor: duration })),
};

export const serviceSchemas: Readonly<Record<string, Schema>> = {
  ServicePolicyAnswer: object({ ...name, ...policy }),
  Service: object({
    ...name,
    channels: { ...listOf(text), description: 'Its pull channels.' },
    'httpChannels?': { ...listOf(text), description: 'The HTTP channels that name it, if there are any.' },
    status: oneOf(GATE_STATUSES),
    health: {
      ...oneOf(['healthy', ...GATE_STATUSES.filter((status) => status !== 'open')]),
      description: 'As `status`, but `healthy` for `open`, which is easily taken for an open circuit.',
    },
    reason: orNull(text),
    opensAt: orNull(instant),
    activeLocks: { ...orNull(count), description: 'Null without `maxConcurrent`.' },
    startedLastMinute: { ...orNull(count), description: 'Null without `rateLimitPerMinute`.' },
    consecutiveFailures: count,
    pausedAt: orNull(instant),
    pauseReason: orNull(text),
    policy: orNull(object(policy)),
  }),
  ServiceHold: object(
    { service: text, status: oneOf(GATE_STATUSES), explanation: text },
    'The service at whose gate a due delivery waits, and why.',
  ),
  ServiceList: object({ services: listOf(schemaRef('Service')) }),
};

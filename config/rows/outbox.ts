/** These settings say how the outbox is delivered. */
import { SPAN_MAX_MS, TIMER_MAX_MS, type SettingRows } from './row.ts';

export const outboxRows = {
  'sutra.outbox.tick-interval': {
    field: 'outbox.tickIntervalMs',
    kind: 'duration',
    default: 'PT1S',
    minMs: 1,
    maxMs: TIMER_MAX_MS,
    meaning:
      'How often the relay polls the outbox for due rows. This is a backstop: every commit that writes to the ' +
      'outbox also wakes it.',
  },
  'sutra.outbox.retry.base-delay': {
    field: 'outbox.retry.baseDelayMs',
    kind: 'duration',
    default: 'PT1S',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning: 'The wait after the first failed delivery; it doubles with every further one.',
  },
  'sutra.outbox.retry.max-delay': {
    field: 'outbox.retry.maxDelayMs',
    kind: 'duration',
    default: 'PT5M',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning: 'The longest wait between two attempts of one delivery.',
  },
  'sutra.outbox.retry.jitter': {
    field: 'outbox.retry.jitter',
    kind: 'boolean',
    default: 'true',
    meaning:
      'Whether waits are spread at random, so that deliveries that failed together do not return together.',
  },
  'sutra.outbox.retry.max-attempts': {
    field: 'outbox.retry.maxAttempts',
    kind: 'integer',
    default: null,
    min: 1,
    max: 1_000_000,
    meaning:
      'After this many attempts, the engine gives up on an outgoing message and raises an incident. Unset: no limit.',
  },
} as const satisfies SettingRows;

/** The settings of workers' streams, and of the queries that they answer. */
import { type SettingRows } from './row.ts';

export const matchingRows = {
  'sutra.matching.dispatch-wait': {
    field: 'matching.dispatchWaitMs',
    kind: 'duration',
    default: 'PT10S',
    minMs: 1,
    maxMs: 60_000,
    meaning: 'How long a query waits for a worker with a free slot. Then it is answered with 503.',
  },
  'sutra.matching.query-timeout': {
    field: 'matching.queryTimeoutMs',
    kind: 'duration',
    default: 'PT10S',
    minMs: 1,
    maxMs: 60_000,
    meaning: 'How long a worker may take to answer a query. Then it is answered with 504.',
  },
  'sutra.matching.ping-interval': {
    field: 'matching.pingIntervalMs',
    kind: 'duration',
    default: 'PT20S',
    minMs: 100,
    // The HTTP server closes a connection that has been silent for 75 seconds.
    maxMs: 60_000,
    meaning:
      'How often a stream is pinged. A stream that misses two pings is broken. Keep it below the idle timeout of any proxy.',
  },
  'sutra.matching.max-slots-per-stream': {
    field: 'matching.maxSlotsPerStream',
    kind: 'integer',
    default: '256',
    min: 1,
    max: 10_000,
    meaning: 'The most slots that one stream may register.',
  },
  'sutra.matching.max-slots': {
    field: 'matching.maxSlots',
    kind: 'integer',
    default: '100000',
    min: 1,
    max: 10_000_000,
    meaning: 'The most slots that the streams of one replica may register together.',
  },
} as const satisfies SettingRows;

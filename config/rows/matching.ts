/** Streams of workers, and the queries that they answer. */
import { type SettingRows } from './row.ts';

export const MATCHING_DEFAULTS = {
  dispatchWaitMs: 10_000,
  queryTimeoutMs: 10_000,
  pingIntervalMs: 20_000,
  maxSlotsPerStream: 256,
  maxSlots: 100_000,
};

export const matchingRows = {
  'sutra.matching.dispatch-wait': {
    kind: 'duration',
    default: `PT${MATCHING_DEFAULTS.dispatchWaitMs / 1_000}S`,
    minMs: 1,
    maxMs: 60_000,
    meaning: 'How long a query waits for a worker with a free slot. Then it is answered with 503.',
  },
  'sutra.matching.query-timeout': {
    kind: 'duration',
    default: `PT${MATCHING_DEFAULTS.queryTimeoutMs / 1_000}S`,
    minMs: 1,
    maxMs: 60_000,
    meaning: 'How long a worker may take to answer a query. Then it is answered with 504.',
  },
  'sutra.matching.ping-interval': {
    kind: 'duration',
    default: `PT${MATCHING_DEFAULTS.pingIntervalMs / 1_000}S`,
    minMs: 100,
    // The HTTP server closes a connection that has been silent for 75 seconds.
    maxMs: 60_000,
    meaning:
      'How often a stream is pinged. A stream that misses two pings is broken. Keep it below the idle timeout of any proxy.',
  },
  'sutra.matching.max-slots-per-stream': {
    kind: 'integer',
    default: String(MATCHING_DEFAULTS.maxSlotsPerStream),
    min: 1,
    max: 10_000,
    meaning: 'The most slots that one stream may register.',
  },
  'sutra.matching.max-slots': {
    kind: 'integer',
    default: String(MATCHING_DEFAULTS.maxSlots),
    min: 1,
    max: 10_000_000,
    meaning: 'The most slots that the streams of one replica may register together.',
  },
} as const satisfies SettingRows;

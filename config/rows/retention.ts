/** These settings say how much the database keeps, and for how long. */
import { SPAN_MAX_MS, TIMER_MAX_MS, type SettingRows } from './row.ts';

export const retentionRows = {
  'sutra.inbox.retention': {
    field: 'inbox.retentionMs',
    kind: 'duration',
    default: 'P7D',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning:
      'How long the engine remembers the idempotency keys of messages and the receipts of completions. A message that is repeated later counts as new, unless an instance that it has started still runs.',
  },
  'sutra.instance.retention': {
    field: 'instance.retentionMs',
    kind: 'duration',
    default: null,
    minMs: 0,
    maxMs: SPAN_MAX_MS,
    meaning:
      'How long an ended instance is kept, unless its package says otherwise. PT0S deletes it at its end. Unset: [for ever](retention.md).',
  },
  'sutra.instance.max-retention': {
    field: 'instance.maxRetentionMs',
    kind: 'duration',
    default: null,
    minMs: 0,
    maxMs: SPAN_MAX_MS,
    meaning:
      'The longest [retention that a package may give a process](retention.md#for-each-process). Unset: any.',
  },
  'sutra.instance.retention-sweep-interval': {
    field: 'instance.retentionSweepIntervalMs',
    kind: 'duration',
    default: 'PT1H',
    minMs: 1,
    maxMs: TIMER_MAX_MS,
    meaning: 'How often the engine deletes data whose retention has ended.',
  },
  'sutra.instance.packed': {
    field: 'instance.isPacked',
    kind: 'boolean',
    default: 'false',
    meaning:
      'Instances and their histories are [stored in a shorter form](operate.md#packed-instances), which your own SQL cannot read as JSON.',
  },
  'sutra.run.retention': {
    field: 'run.retentionMs',
    kind: 'duration',
    default: 'P7D',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning:
      'How long a [run](jobs.md) that has succeeded is kept, with its results and its idempotency keys.',
  },
  'sutra.run.idle-retention': {
    field: 'run.idleRetentionMs',
    kind: 'duration',
    default: 'P30D',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning:
      'How long a run that was cancelled, or never finished, is kept after its last change. A run with an open incident, or with a ' +
      'job that workers can get, is kept regardless.',
  },
  'sutra.history.retention': {
    field: 'history.retentionMs',
    kind: 'duration',
    default: null,
    minMs: 0,
    maxMs: SPAN_MAX_MS,
    meaning:
      'How long the history of an ended instance is kept, also after `sutra.instance.retention` has deleted the instance. Unset: as long as the instance.',
  },
  'sutra.history.max-payload-bytes': {
    field: 'history.maxPayloadBytes',
    kind: 'integer',
    default: '16384',
    min: 0,
    max: 1_048_576,
    meaning:
      'The largest payload that `q:audit` writes into the history, in bytes of its JSON. For a larger payload, only the size is written.',
  },
  'sutra.dead-letter.max-count': {
    field: 'deadLetter.maxCount',
    kind: 'integer',
    default: '10000',
    min: 0,
    max: 1_000_000,
    meaning:
      'Once a tenant has so many dead letters, its buffers take no new message, and its other refused inputs wait or go back to their sender. Messages that were buffered before still become dead letters.',
  },
  'sutra.buffer.max-duration': {
    field: 'buffer.maxDurationMs',
    kind: 'duration',
    default: 'P30D',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning: 'The longest `buffer` of a channel, and the longest time to live of a Camunda 8 message.',
  },
  'sutra.buffer.max-count': {
    field: 'buffer.maxCount',
    kind: 'integer',
    default: '100000',
    min: 0,
    max: 10_000_000,
    meaning: 'The most messages that wait in the buffer for an instance. A further one is refused with 429.',
  },
  'sutra.buffer.max-per-key': {
    field: 'buffer.maxPerKey',
    kind: 'integer',
    default: '1000',
    min: 1,
    max: 100_000,
    meaning:
      'The most messages with the same channel, type and keys that wait for an instance. A further one is refused with 429.',
  },
  'sutra.buffer.max-per-instance': {
    field: 'buffer.maxPerInstance',
    kind: 'integer',
    default: '100000',
    min: 1,
    max: 10_000_000,
    meaning: 'The most messages in the mailbox of one instance. A further one is refused with 429.',
  },
} as const satisfies SettingRows;

/** Defaults and ceilings of external tasks. */
import { SPAN_MAX_MS, TIMER_MAX_MS, type SettingRows } from './row.ts';

export const taskRows = {
  'sutra.external-task.default-lock-duration': {
    field: 'externalTask.defaultLockDurationMs',
    kind: 'duration',
    default: 'PT30S',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning:
      'How long a task is locked when the worker names no duration, and how long it stays locked after a refused completion.',
  },
  'sutra.external-task.outage-grace': {
    field: 'externalTask.outageGraceMs',
    kind: 'duration',
    default: 'PT30S',
    minMs: 0,
    maxMs: 3_600_000,
    meaning:
      'After an outage of the database or of all replicas, the locks that workers held before it last at least this much longer, so that finished work is not repeated. Zero turns this off.',
  },
  'sutra.external-task.max-lock-duration': {
    field: 'externalTask.maxLockDurationMs',
    kind: 'duration',
    default: 'PT1H',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning:
      'The longest lock that a worker may ask for. A worker that dies delays its task by at most this time.',
  },
  'sutra.external-task.max-async-response-timeout': {
    field: 'externalTask.maxAsyncResponseTimeoutMs',
    kind: 'duration',
    default: 'PT30S',
    minMs: 1,
    maxMs: TIMER_MAX_MS,
    meaning: 'The longest wait for work that a worker may ask for, and the wait when it names none.',
  },
  'sutra.external-task.max-tasks': {
    field: 'externalTask.maxTasks',
    kind: 'integer',
    default: '100',
    min: 1,
    max: 1_000,
    meaning: 'The most tasks that one fetch may ask for, and the number when it names none.',
  },
  'sutra.external-task.retries': {
    field: 'externalTask.retries',
    kind: 'integer',
    default: '3',
    min: 1,
    max: 1_000_000,
    meaning:
      'The number of attempts, including the first, of a call that has no `retry`. Jobs have [other defaults](../failures.md#the-defaults).',
  },
  'sutra.external-task.max-retries': {
    field: 'externalTask.maxRetries',
    kind: 'integer',
    default: '1000',
    min: 1,
    max: 1_000_000,
    meaning: 'The largest number of attempts that a worker, an operator or a channel may set.',
  },
  'sutra.external-task.retry-timeout': {
    field: 'externalTask.retryTimeoutMs',
    kind: 'duration',
    default: 'PT10S',
    minMs: 0,
    maxMs: SPAN_MAX_MS,
    meaning: 'The delay between the attempts of a call that has no `retry`, unless the worker names another.',
  },
  'sutra.external-task.max-retry-timeout': {
    field: 'externalTask.maxRetryTimeoutMs',
    kind: 'duration',
    default: 'P1D',
    minMs: 0,
    maxMs: SPAN_MAX_MS,
    meaning: 'The longest wait after a failure or an unlock that a worker, a job or a package may ask for.',
  },
  'sutra.external-task.max-published-bytes': {
    field: 'externalTask.maxPublishedBytes',
    kind: 'integer',
    default: '16777216',
    min: 0,
    max: 1_073_741_824,
    meaning: 'The size of all values that one attempt may [publish](events.md#publishing), in bytes of JSON.',
  },
  'sutra.external-task.max-publish-rate': {
    field: 'externalTask.maxPublishRate',
    kind: 'integer',
    default: '20',
    min: 1,
    max: 10_000,
    meaning: 'The calls per second in which a task may publish, on each replica. The SDKs make about five.',
  },
  'sutra.external-task.require-lock-token': {
    field: 'externalTask.requiresLockToken',
    kind: 'boolean',
    default: 'false',
    meaning:
      'Every call on a lock must carry its token. Camunda 7 workers have no token and cannot fetch then; Camunda 8 ' +
      'workers must activate jobs `withLease`.',
  },
  'sutra.external-task.max-attempts': {
    field: 'externalTask.maxAttempts',
    kind: 'integer',
    // A guess. With locks of 30 s, workers may crash for ten minutes before their tasks need a person.
    default: '20',
    min: 1,
    max: 1_000_000,
    meaning:
      'After this many expired locks in a row that use no attempt, a task is out of attempts, because it seems to crash its workers. ' +
      'If its `retry` leaves it more attempts, it gets that many.',
  },
} as const satisfies SettingRows;

/**
 * Every ceiling against every way of asking. A row asks for the amount `n`, which is in milliseconds for a duration. Over the
 * ceiling, a way is `refused`, or is `lowered` with a line in the log.
 */
import { formatDuration as iso } from '../../../base/iso8601.ts';

const delayed = (n) => ({ retry: { attempts: 2, delay: iso(n) } });
const often = (n) => ({ retry: { attempts: n, delay: 'PT1S', multiplier: 1 } });
const backoff = (attempts, ms) => ({
  backoff: { 'max-attempts': attempts, initial: iso(ms), max: iso(ms), multiplier: 1, jitter: 0 },
});
const policy = (maxAttempts, ms) => ({
  maxAttempts,
  initialDelay: iso(ms),
  maxDelay: iso(ms),
  multiplier: 1,
  jitterPercent: 0,
});
const repeated = (attempts, ms) => ({
  timeout: 'P1D',
  retry: { 'max-attempts': attempts, 'initial-delay': iso(ms), 'max-delay': iso(ms) },
});
/** The rest of a request fits into the other half. */
const bytes = (n) => 'x'.repeat(n / 2 + 1);

const waysOfRetry = (keys) => ({
  "a channel's retry": (ask, n) => ask.channel(keys(n)),
  "a service's retry": (ask, n) => ask.service(keys(n)),
  "a call's retry": (ask, n) => ask.step(keys(n)),
  "a registered function's retry": (ask, n) => ask.step({ call: 'registered:fail', ...keys(n) }),
  ...waysOfJob(keys),
});
const waysOfJob = (keys) => ({
  'a job': (ask, n) => ask.job(keys(n)),
  'a job of a run': (ask, n) => ask.jobOfRun(keys(n)),
  'a job of a batch': (ask, n) => ask.jobOfBatch(keys(n)),
  'a job by SQL': (ask, n) => ask.jobBySql(keys(n)),
  'a schedule': (ask, n) => ask.schedule(keys(n)),
});
const waysOfPolicy = (terms) => ({
  "a channel's backoff": (ask, n) => ask.channel(backoff(...terms(n))),
  "a service's backoff": (ask, n) => ask.service(backoff(...terms(n))),
  "a service's policy": (ask, n) => ask.policy(policy(...terms(n))),
  'a published contract': (ask, n) => ask.contract(policy(...terms(n))),
});
const waysOfFailure = (field, write) => ({
  [`${field} of a failure`]: (ask, n) => ask.report('failure', { errorMessage: 'no', [field]: write(n) }),
  [`${field} in a batch`]: (ask, n) => ask.failInBatch({ errorMessage: 'no', [field]: write(n) }),
  [`${field} on a stream`]: (ask, n) => ask.stream('failure', { errorMessage: 'no', [field]: write(n) }),
});
const waysOfFetch = (field, write, camunda8Field) => ({
  'a fetch': (ask, n) => ask.fetch({ [field]: write(n) }),
  'a fetch on a stream': (ask, n) => ask.stream('fetch', { [field]: write(n) }),
  'a fetch of Camunda 7': (ask, n) => ask.camunda7Fetch({ [field]: n }),
  'a fetch of Camunda 8': (ask, n) => ask.camunda8Fetch({ [camunda8Field]: n }),
});

export const CEILINGS = {
  'sutra.external-task.max-lock-duration': {
    ceiling: 120_000,
    refused: {
      ...waysOfFetch('lockDuration', iso, 'timeout'),
      "a channel's lock-duration": (ask, n) => ask.channel({ 'lock-duration': iso(n) }),
      'a channel of a fetch': (ask, n) => ask.fetch({ channels: [{ name: ask.name, lockDuration: iso(n) }] }),
      'an extension': (ask, n) => ask.report('extend-lock', { lockDuration: iso(n) }),
      'an extension on a stream': (ask, n) => ask.stream('extend-lock', { lockDuration: iso(n) }),
      'an extension of Camunda 7': (ask, n) => ask.camunda7('extendLock', { newDuration: n }),
      'a lock of Camunda 7': (ask, n) => ask.camunda7('lock', { lockDuration: n }),
      'an update of Camunda 8': (ask, n) => ask.camunda8('PATCH', '', { changeset: { timeout: n } }),
    },
  },
  'sutra.external-task.max-async-response-timeout': {
    ceiling: 25_000,
    refused: {
      ...waysOfFetch('asyncResponseTimeout', iso, 'requestTimeout'),
      'a start of Camunda 8': (ask, n) => ask.camunda8Start({ requestTimeout: n }),
    },
  },
  'sutra.external-task.max-tasks': {
    ceiling: 5,
    refused: {
      ...waysOfFetch('maxTasks', Number, 'maxJobsToActivate'),
      'a channel of a fetch': (ask, n) => ask.fetch({ channels: [{ name: ask.name, maxTasks: n }] }),
      'a batch of completions': (ask, n) => ask.batchOf('complete', n),
      'a batch of failures': (ask, n) => ask.batchOf('failure', n),
      'a Weave claim': (ask, n) => ask.weaveClaim(n),
    },
  },
  'sutra.external-task.max-retries': {
    ceiling: 5,
    refused: {
      ...waysOfRetry(often),
      ...waysOfPolicy((n) => [n, 1_000]),
      ...waysOfFailure('retries', Number),
      "a channel's retries": (ask, n) => ask.channel({ retries: n }),
      "a job's maxAttempts": (ask, n) => ask.job({ maxAttempts: n }),
      'a model of Camunda 8': (ask, n) => ask.zeebeRetries(n),
      'an expression of Camunda 8': (ask, n) => ask.computedRetries(n),
      "an operator's retry": (ask, n) => ask.repair('retries', { retries: n }),
      "an operator's replay": (ask, n) =>
        ask.repair('replay', { maxAttempts: n, acknowledgeDuplicateRisk: true }),
      'a failure of Camunda 7': (ask, n) => ask.camunda7('failure', { retries: n }),
      'an update of Camunda 7': (ask, n) => ask.camunda7('retries', { retries: n }),
      'a failure of Camunda 8': (ask, n) => ask.camunda8('POST', '/failure', { retries: n }),
      'an update of Camunda 8': (ask, n) => ask.camunda8('PATCH', '', { changeset: { retries: n } }),
      'a repeated call': (ask, n) => ask.step(repeated(n, 1_000)),
    },
    lowered: { 'a registered function': (ask, n) => ask.registered({ retries: n }) },
  },
  'sutra.external-task.max-retry-timeout': {
    ceiling: 3_600_000,
    refused: {
      ...waysOfFailure('retryTimeout', iso),
      "a channel's retry-timeout": (ask, n) => ask.channel({ 'retry-timeout': iso(n) }),
      'an unlock': (ask, n) => ask.report('unlock', { delay: iso(n) }),
      'an unlock on a stream': (ask, n) => ask.stream('unlock', { delay: iso(n) }),
      'a failure of Camunda 7': (ask, n) => ask.camunda7('failure', { retries: 1, retryTimeout: n }),
      'a failure of Camunda 8': (ask, n) => ask.camunda8('POST', '/failure', { retries: 1, retryBackOff: n }),
      ...waysOfRetry(delayed),
      ...waysOfPolicy((n) => [2, n]),
      ...waysOfFailure('retryAfter', iso),
      'a delay that grows': (ask, n) =>
        ask.channel({ retry: { attempts: 4, delay: iso(n / 4), 'max-delay': 'P1D' } }),
      'a repeated call': (ask, n) => ask.step(repeated(2, n)),
    },
    lowered: {
      'a registered function': (ask, n) => ask.registered({ retryAfter: iso(n) }),
      'a registered function that waits': (ask, n) =>
        ask.registered({ retryAfter: iso(n), usesAttempt: false }),
      'a repeated registered function': (ask, n) =>
        ask.registered({ retryAfter: iso(n) }, { retry: repeated(2, 1_000).retry }),
    },
  },
  'sutra.buffer.max-duration': {
    ceiling: 60_000,
    refused: {
      "a channel's buffer": (ask, n) => ask.inbound({ buffer: iso(n) }),
      'a message of Camunda 8 that waits': (ask, n) => ask.zeebeWait().then(() => ask.camunda8Message(n)),
      'a message of Camunda 8 that is received': (ask, n) => ask.starter().then(() => ask.camunda8Message(n)),
    },
  },
  'sutra.instance.max-retention': {
    ceiling: 30 * 86_400_000,
    refused: { "a package's retention": (ask, n) => ask.step({}, { retention: { p: iso(n) } }) },
  },
  'sutra.matching.max-slots-per-stream': {
    ceiling: 20,
    refused: { 'a registration': (ask, n) => ask.stream('fetch', {}, n) },
  },
  'sutra.external-task.max-published-bytes': {
    ceiling: 1_000,
    refused: { 'a published value': (ask, n) => ask.report('publish', { values: [bytes(n)], sequence: 1 }) },
  },
  'sutra.codec.max-payload-bytes': {
    ceiling: 20_000,
    // A channel or a route may have a lower cap, so a refusal names the number.
    mark: '20000',
    refused: {
      ...waysOfJob((n) => ({ input: bytes(n) })),
      'a message': (ask, n) => ask.starter().then(() => ask.engine.post(`/channels/${ask.name}`, [bytes(n)])),
      'a message by SQL': (ask, n) =>
        ask.starter().then(() => ask.bySql('message', `sutra_send('${ask.name}', $1)`, [bytes(n)])),
      'a result': (ask, n) => ask.report('complete', { result: { a: bytes(n) } }),
      'a result of Camunda 7': (ask, n) =>
        ask.camunda7('complete', { variables: { a: { value: bytes(n) } } }),
      'a result of Camunda 8': (ask, n) =>
        ask.camunda8('POST', '/completion', { variables: { a: bytes(n) } }),
    },
    lowered: { "a channel's payload-cap-bytes": (ask, n) => ask.inbound({ 'payload-cap-bytes': n }) },
  },
};

/** No request or key names an amount for these settings. They bound a sum of many requests, or the engine's own work. */
export const NOT_ASKED_FOR = `
  broker.max-waiting buffer.max-count buffer.max-per-instance buffer.max-per-key dead-letter.max-count
  external-task.max-attempts external-task.max-publish-rate
  feel.max-cost feel.max-depth feel.max-iterations feel.max-list-size feel.max-turn-cost
  history.max-payload-bytes http.max-followers http.max-hold intake.max-in-flight intake.max-wait matching.max-slots
  outbox.retry.max-attempts outbox.retry.max-delay tenants.max-live-instances tenants.max-messages-per-minute
  tenants.max-waiting-fetches`
  .trim()
  .split(/\s+/);

/** No ceiling concerns these keys of a channel's `task`. */
export const UNBOUNDED_TASK_KEYS = `
  bad-result concurrency-key credentials effect errors fairness-key input lost-lock max-concurrent-per-key on-terminal
  per-minute-per-key priority release replay service sticky timeout`
  .trim()
  .split(/\s+/);

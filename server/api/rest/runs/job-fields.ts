/** The JSON that describes a job, and the idempotency key of a request that adds a run or a job. */
import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import { formatDuration, parseRequestDuration, parseRequestInstant } from '../../../../base/iso8601.ts';
import { isUuid } from '../../../../base/new-id.ts';
import { sha256 } from '../../../../base/sha256.ts';
import { countViolation, type TaskLimits, type Violation } from '../../../../channels/pull/task-limits.ts';
import { PRESET_NAMES } from '../../../../definitions/model/backoff.ts';
import { parseRetry, type RetrySettings } from '../../../../definitions/model/retry.ts';
import type { JobRequest } from '../../../../engine/runs/runs.ts';
import { AFTER_STATUSES } from '../../../../engine/store/runs/jobs.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { Call } from '../../http/route.ts';
import { nullish, nullishOr, object, refuse } from '../request-fields.ts';
import { jsonBody, type RestBody } from '../rest-route.ts';
import { count, duration, name } from '../tasks/task-requests.ts';
import { anyValue, attemptCount, attemptTimeout, jobModuleFields } from './run-fields.ts';

/** A job can be delayed by at most ten years. */
export const MAX_DELAY_MS = 3_660 * 86_400_000;

/** The default `maxWait` of a debounce, as a multiple of its delay, so that a job whose key keeps recurring still runs. */
const DELAYS_PER_MAX_WAIT = 10;

/** Both routes that add a job can answer with these codes. */
export const JOB_REFUSALS = [
  'SUTRA.RUN.FINISHED',
  'SUTRA.RUN.FULL',
  'SUTRA.RUN.BUSY',
  'SUTRA.RUN.OUTDATED',
  'SUTRA.INBOUND.KEY_REUSED',
  'SUTRA.RUN.INPUT_INVALID',
  'SUTRA.RUN.CHANNEL_INVALID',
  'SUTRA.RUN.CHANNEL_ELSEWHERE',
  'SUTRA.RUN.TOO_MANY_CHANNELS',
  'SUTRA.INTAKE.CAPACITY',
  'SUTRA.TENANT.RATE_EXCEEDED',
];

const wait = duration({ min: 0, max: MAX_DELAY_MS, maxKey: null });

const debounceSettings = object({
  key: name.describe('The job replaces the one of its channel that has this key and has not begun.'),
  maxWait: nullish(wait).describe(
    `It counts from the first job that was replaced. Default: ${DELAYS_PER_MAX_WAIT} times the delay.`,
  ),
});

const replaceSettings = object({
  key: name.describe('The job replaces the one of its channel that has this key and has not begun.'),
});

const stepId = z.string().refine(isUuid, 'must be the id of a step').toLowerCase();

const dependency = z.preprocess(
  (given) => (typeof given === 'string' ? { stepId: given } : given),
  object({ stepId, status: nullishOr(z.enum(AFTER_STATUSES), 'SUCCEEDED') }),
);

export const instant = z
  .string()
  .transform((written, context) => {
    const parsed = parseRequestInstant(written);
    return parsed.ok ? parsed.ms : refuse(context, { reason: `is invalid: ${parsed.message}` });
  })
  .meta({ format: 'date-time' });

export const timeFields = {
  delay: nullish(wait),
  runAt: nullish(instant).describe('No worker gets it before this time.'),
};

/** `parseRetry` also reads packages, so it rounds nothing. It gets any other string as written, and explains what is wrong. */
const retryDelay = z.string().transform((written) => {
  const parsed = parseRequestDuration(written);
  return parsed.ok && written.includes('.') ? formatDuration(parsed.ms) : written;
});

const retrySettings = object({
  preset: nullish(z.string()).describe(PRESET_NAMES.join(', ')),
  attempts: nullish(z.number()),
  delay: nullish(retryDelay),
  multiplier: nullish(z.number()),
  maxDelay: nullish(retryDelay),
  // A flow spells it so.
  'max-delay': nullish(retryDelay),
  jitter: nullish(z.number()),
});

function longForm(given: unknown, context: z.core.ParsePayload): unknown {
  if (typeof given === 'number') return { attempts: given };
  if (typeof given === 'string') return { preset: given };
  if (isJsonObject(given) && Object.values(given).some((value) => value !== null)) return given;
  const reason = 'must be a number of attempts, the name of a preset, or an object with settings';
  return refuse(context, { reason });
}

function retry({ retries }: TaskLimits): z.ZodType<RetrySettings> {
  return z.preprocess(longForm, retrySettings).transform(({ maxDelay, ...written }, context) => {
    if (maxDelay !== null && written['max-delay'] !== null)
      return refuse(context, { reason: 'has both maxDelay and max-delay' });
    const given = { ...written, 'max-delay': maxDelay ?? written['max-delay'] };
    const settings = parseRetry(
      (key) => given[key]?.toString() ?? null,
      (key, reason) =>
        refuse(context, { reason }, key === 'max-delay' && written[key] === null ? 'maxDelay' : key),
    );
    const violation = countViolation(settings?.maxAttempts ?? 1, {
      ...retries,
      max: Math.max(retries.max, 1),
    });
    return violation === null ? (settings ?? z.NEVER) : refuse(context, violation, 'attempts');
  });
}

/** The fields that describe a job, apart from the time at which it runs. */
export function jobFields(limits: TaskLimits) {
  return {
    channel: name,
    input: anyValue.describe('Any JSON value: the body of the task.'),
    retry: nullish(retry(limits)).describe(
      "A number of attempts or a preset's name can stand for the object.",
    ),
    timeout: nullish(attemptTimeout),
    priority: nullish(count(limits.priority)),
  };
}

/** The route that adds a job and `sutra_enqueue` both read their JSON with this, so they take the same fields. */
export function jobBody(limits: TaskLimits): RestBody<JobRequest> {
  const fields = object({
    ...requestFields(limits),
    idempotencyKey: nullish(name).describe(
      'Default: the header `Idempotency-Key`, which holds for each channel. Else it is derived from the channel, `after`, `delay`, `runAt` and the input.',
    ),
    after: nullish(dependency).describe("A step's id alone stands for its success."),
  });
  return jsonBody('EnqueueStepRequest', fields.check(checkTogether).transform(requestOf));
}

export interface PlacedJob {
  readonly tenant: string | null;
  readonly module: string | null;
  readonly job: JobRequest;
}

/** A job with a run of its own names its module, and has no other job to wait for. */
export function singleJobBody(limits: TaskLimits): RestBody<PlacedJob> {
  const fields = object({
    ...requestFields(limits),
    idempotencyKey: nullish(name).describe(
      'It holds for each channel. Default: the header `Idempotency-Key`. Without either, every request adds a job.',
    ),
    ...jobModuleFields,
  });
  const placed = fields
    .check(checkTogether)
    .transform((given) => ({ tenant: given.tenant, module: given.module, job: requestOf(given) }));
  return jsonBody('EnqueueJobRequest', placed);
}

function requestFields(limits: TaskLimits) {
  return {
    ...jobFields(limits),
    maxAttempts: nullish(attemptCount(limits)),
    delay: timeFields.delay,
    debounce: nullish(debounceSettings),
    runAt: timeFields.runAt,
    replace: nullish(replaceSettings).describe('A request over HTTP then needs an idempotency key.'),
  };
}

type Fields = z.output<z.ZodObject<ReturnType<typeof requestFields>>> &
  Pick<JobRequest, 'idempotencyKey'> &
  Partial<Pick<JobRequest, 'after'>>;

function checkTogether(context: z.core.ParsePayload<Fields>): void {
  const { delay, runAt, retry: retrying, maxAttempts, debounce, replace, after = null } = context.value;
  if (delay !== null && runAt !== null)
    refuse(context, { reason: 'cannot stand beside delay; give one of them' }, 'runAt');
  if (retrying !== null && maxAttempts !== null)
    refuse(context, { reason: 'cannot stand beside retry; set retry.attempts' }, 'maxAttempts');
  if (replace !== null && (debounce ?? after) !== null)
    refuse(context, { reason: `cannot stand beside ${debounce === null ? 'after' : 'debounce'}` }, 'replace');
  if (debounce === null) return;
  if (after !== null) refuse(context, { reason: 'cannot stand beside after' }, 'debounce');
  if (delay === null) refuse(context, { reason: 'needs a delay, such as PT10S' }, 'debounce');
  else if ((debounce.maxWait ?? Infinity) < delay)
    refuse(context, { reason: 'must not be shorter than the delay' }, 'debounce', 'maxWait');
}

function requestOf(fields: Fields): JobRequest {
  const { debounce, replace, delay, runAt } = fields;
  const debounced = debounce && {
    key: debounce.key,
    maxWaitMs: debounce.maxWait ?? (delay ?? 0) * DELAYS_PER_MAX_WAIT,
  };
  return {
    channel: fields.channel,
    input: fields.input,
    idempotencyKey: fields.idempotencyKey,
    after: fields.after ?? null,
    retry: fields.retry,
    maxAttempts: fields.maxAttempts,
    priority: fields.priority,
    timeoutMs: fields.timeout,
    // A job without a time may be handed to a worker in its own commit, which would not store its task for `replaceJob`.
    delayMs: replace !== null && runAt === null ? (delay ?? 0) : delay,
    runAtMs: runAt,
    debounce: replace === null ? debounced : { key: replace.key, maxWaitMs: null },
  };
}

/**
 * Returns the key of the header `Idempotency-Key`, or null if it is absent or empty. A header that cannot be stored as a
 * key is replaced by its hash, under which stored jobs have it too.
 */
export function headerKeyOf(
  headers: Call['headers'],
  violationOf: (key: string) => Violation | null,
): string | null {
  const header = headers['idempotency-key'];
  if (typeof header !== 'string' || header === '') return null;
  // A header arrives with one character for each byte, and must equal the same key in JSON.
  const bytes = Buffer.from(header, 'latin1');
  const key = isUtf8(bytes) ? bytes.toString() : header;
  return violationOf(key) === null ? key : sha256(key).toString('hex');
}

/** Reads `task:` of a pull channel, the policy for its tasks, and reports the keys that contradict each other. */
import { formatDuration } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { constantOf } from '../../model/constant-values.ts';
import { schemaNameOf } from '../../model/messaging.ts';
import type { TaskPolicy } from '../../model/package-model.ts';
import { DIGEST_FORM, isReleaseDigest } from '../../model/release-digest.ts';
import { completed, MAX_ATTEMPTS } from '../../model/retry.ts';
import { MAX_CONCURRENT, MAX_PER_MINUTE, type KeyLimit } from '../../model/service-policy.ts';
import { DEFAULT_TERMS, JOB_DEFAULTS, TASK_EFFECTS, type TaskContract } from '../../model/task-contract.ts';
import { MAX_TASK_PRIORITY, MIN_TASK_PRIORITY, priorityProblem } from '../../model/task-priority.ts';
import { channelNameProblem } from '../bpmn/q-values.ts';
import { filledForm, fillForm, optional, withoutNulls, type Filled } from '../yaml/forms.ts';
import { checked, mapOf, mapped, named, type Kind } from '../yaml/kinds.ts';
import { choice, expression, integer, text } from '../yaml/scalars.ts';
import type { YamlMapping } from '../yaml/value.ts';
import { checkAttempts, CONTRADICTS, duration, inRole, type ChannelContext } from './kinds.ts';
import { backoff, refuseOlderKeys, retry } from './read-retry.ts';

export const MAX_STICKY_MS = 60_000;
export const MAX_CREDENTIAL_SLOTS = 100;

/**
 * An invalid constant is refused now, and an invalid computed value fails the sending element later. A constant that yields null
 * without being the literal `null` is left to the expression check, which locates its error.
 */
const priority = checked(expression, (read) => {
  const value = constantOf(read);
  const isNullWithin = value === null && read.tree.kind !== 'null';
  const problem = value === undefined || isNullWithin ? null : priorityProblem(value);
  const range = `from ${MIN_TASK_PRIORITY} to ${MAX_TASK_PRIORITY}`;
  return problem && `priority of task ${problem}; it must be a whole number ${range}`;
});

/** @param key how the key is called in a finding */
export function serviceName(key: string): Kind<string> {
  return checked(
    text,
    (name) => channelNameProblem(name) && `${key} must be a name of 1 to 255 characters without spaces`,
  );
}

const sticky = checked(duration(), (ms) =>
  ms <= MAX_STICKY_MS
    ? null
    : `sticky of task is ${formatDuration(ms)}; it must be at most ${formatDuration(MAX_STICKY_MS)}`,
);

const errorCodes: Kind<readonly string[]> = {
  what: 'a list of codes, such as [DECLINED]; quote a code that is a number',
  schema: { type: 'array', items: text.schema },
  read: (value) => {
    const codes = value.items(() => 'a code')?.map(({ scalar }) => scalar);
    const isCode = (code: unknown): code is string => typeof code === 'string' && code.trim() !== '';
    return codes?.every(isCode) === true ? [...new Set(codes)] : value.mustBe(errorCodes.what);
  },
};

const retries = mapped(integer(1, MAX_ATTEMPTS), (count, value, context: ChannelContext) => {
  checkAttempts(value, count, `retries of task is ${count}`, context);
  return count;
});

const inputSchema = mapped(
  text,
  (urn, value) =>
    schemaNameOf(urn) ??
    value.invalid(
      `input of task is ${quoteText(urn)}; it must be urn: and the name of a folder under schemas/`,
    ),
);

const digest = checked(text, (read) =>
  isReleaseDigest(read) ? null : `release of task is ${quoteText(read)}; it must be ${DIGEST_FORM}`,
);

/** The name of a credential slot or handle has no colon, so that it cannot be mistaken for a reference to a secret. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/;
const NAME_FORM = 'at most 100 letters, digits, dots, hyphens and underscores';

const handle = checked(text, (read, { key: slot }) => {
  if (!NAME.test(slot)) return `the slot ${quoteText(slot)} must be a name of ${NAME_FORM}`;
  if (NAME.test(read)) return null;
  // The message does not quote the value, which may be the secret itself.
  return `the slot ${slot} must name a handle of sutra.credentials.handles (${NAME_FORM}), not a secret or a reference`;
});

const slots = checked(
  mapOf(handle, ({ what }) => what),
  ({ size }) =>
    size <= MAX_CREDENTIAL_SLOTS
      ? null
      : `credentials of task has ${size} slots; at most ${MAX_CREDENTIAL_SLOTS} are taken`,
);

const lockDuration = duration({ ceiling: 'maxLockDurationMs' });
const retryTimeout = duration({ mayBeZero: true, ceiling: 'maxRetryTimeoutMs' });

/** These keys change the default contract of a channel. */
const contractFields = {
  retry: optional(retry, 'The attempts, and the delays between them.'),
  timeout: optional(duration(), 'The longest that one attempt may take.'),
  effect: optional(
    choice([...TASK_EFFECTS, 'harmless']),
    'With `idempotent` or `once`, a flow never takes an unknown outcome for a failure, and `once` is never repeated. With `harmless`, the outcome does not matter. Default: `unknown`.',
  ),
  input: optional(inputSchema, "The schema of the task's body, as `urn:<folder under schemas/>`."),
  'lost-lock': optional(
    choice(['free', 'spends']),
    'With `spends`, an expired lock uses an attempt. Default: `free` for calls and sends, `spends` for jobs.',
  ),
  'bad-result': optional(
    choice(['refuse', 'terminal']),
    'With `refuse`, an invalid result gets 422. With `terminal`, it leaves the task out of attempts.',
  ),
  'on-terminal': optional(
    choice(['wait', 'suspend']),
    'With `suspend`, a call that is out of attempts stops its instance. Jobs ignore it, and sends cannot have it.',
  ),
  replay: optional(choice(['allowed', 'forbidden']), 'With `forbidden`, operators cannot retry the task.'),
  release: optional(digest, 'Only workers of the release with this digest get the tasks.'),
  credentials: optional(slots, 'The handles of the secrets that a worker may lease, by slot.'),
  backoff: optional(backoff, 'An older form of `retry`.'),
};

const taskFields = {
  'lock-duration': optional(
    lockDuration,
    'How long a lock lasts unless the worker names a duration. Work that heeds its signal starts again after an outage that outlasts its lock.',
  ),
  priority: optional(inRole('priority', priority), 'A 32-bit integer, computed from `payload` and `header`.'),
  service: optional(
    serviceName('service of task'),
    'The service whose options and limits the channel shares.',
  ),
  'fairness-key': optional(inRole('fairnessKey'), 'A value by which tasks take turns.'),
  'concurrency-key': optional(inRole('concurrencyKey'), 'The next two limits hold for each of its values.'),
  'max-concurrent-per-key': optional(integer(1, MAX_CONCURRENT), 'How many tasks may be locked at once.'),
  'per-minute-per-key': optional(integer(1, MAX_PER_MINUTE), 'How many tasks may begin in a minute.'),
  sticky: optional(sticky, "How long a task waits for its instance's last worker."),
  errors: optional(errorCodes, "The codes of the workers' BPMN errors. Default: any code."),
  ...contractFields,
  retries: optional(retries, 'An older key for the number of attempts.'),
  'retry-timeout': optional(retryTimeout, 'An older key for a fixed delay between attempts.'),
};

export const TASK_KEYS = Object.keys(taskFields);

type TaskEntry = Filled<typeof taskFields>;

export const task: Kind<TaskPolicy, ChannelContext> = named('task', {
  ...filledForm(taskFields),
  read: (value, context) => {
    const own = value.mapping();
    if (own === null) return value.mustBe('a mapping of keys');
    return readTask(context.withDefaults?.(own) ?? own, context);
  },
});

export function readTask(options: YamlMapping, context: ChannelContext): TaskPolicy {
  const entry = fillForm(options, { fields: taskFields, rules: {} }, context);
  const { values } = entry;
  refuseOlderKeys(entry);
  return {
    lockDurationMs: values['lock-duration'],
    retries: values.retry?.maxAttempts ?? values.retries,
    retryTimeoutMs: values['retry-timeout'],
    priority: values.priority,
    ...withoutNulls({
      retry: values.retry,
      service: values.service,
      fairnessKey: values['concurrency-key'] ?? values['fairness-key'],
      keyLimit: keyLimitOf(entry),
      stickyMs: values.sticky,
      errors: values.errors,
      release: values.release,
      credentials: values.credentials,
      isHarmless: values.effect === 'harmless' ? (true as const) : null,
      contract: hasContract(entry) ? contractOf(entry, context) : null,
    }),
  };
}

function keyLimitOf(entry: TaskEntry): KeyLimit | null {
  const { 'max-concurrent-per-key': maxConcurrent, 'per-minute-per-key': perMinute } = entry.values;
  const contradict = (key: keyof typeof taskFields, message: string) =>
    entry.get(key)?.error(CONTRADICTS, message);
  const limits = ['max-concurrent-per-key', 'per-minute-per-key'] as const;
  if (!entry.has('concurrency-key')) {
    for (const key of limits) contradict(key, `${key} needs a concurrency-key, such as payload.customerId`);
    return null;
  }
  if (!limits.some((key) => entry.has(key)))
    contradict('concurrency-key', `concurrency-key needs ${limits.join(' or ')}`);
  contradict(
    'fairness-key',
    'a channel has one key, and concurrency keys take turns too; remove fairness-key',
  );
  contradict('sticky', 'a task with a concurrency-key cannot prefer a worker; remove sticky');
  return { maxConcurrent, perMinute };
}

function hasContract(entry: TaskEntry): boolean {
  const { entries } = entry.values.effect === 'harmless' ? entry.without('effect') : entry;
  return entries.some(({ key }) => Object.hasOwn(contractFields, key.text));
}

function contractOf(entry: TaskEntry, context: ChannelContext): TaskContract {
  const { values } = entry;
  const isOnce = values.effect === 'once';
  const contradict = (key: keyof typeof taskFields, reason: string) => entry.refuse(key, reason, CONTRADICTS);
  if (isOnce)
    contradict('lost-lock', 'cannot be chosen with effect: once, where a lost lock makes the task terminal');
  if (entry.has('backoff')) contradict('retry-timeout', 'and backoff both set the delay between attempts');
  if (entry.get('backoff')?.isMapping === true)
    contradict('retries', 'and max-attempts of backoff both set the attempts');
  const attempts = entry.has('retries') || entry.has('retry') ? 0 : (values.backoff?.maxAttempts ?? 0);
  checkAttempts(entry.get('backoff'), attempts, `backoff of task has ${attempts} attempts`, context);
  return {
    terms: {
      effect: values.effect === 'harmless' ? null : values.effect,
      timeoutMs: values.timeout,
      lostLock: values['lost-lock'] ?? DEFAULT_TERMS.lostLock,
      badResult: values['bad-result'] ?? DEFAULT_TERMS.badResult,
      onTerminal: values['on-terminal'] ?? DEFAULT_TERMS.onTerminal,
      backoff: values.retry === null ? values.backoff : completed(values.retry),
      ...(values.replay === 'forbidden' && { isReplayForbidden: true as const }),
    },
    jobDefaults: {
      ...(entry.has('lost-lock') || isOnce ? {} : { lostLock: JOB_DEFAULTS.lostLock }),
      ...(entry.has('bad-result') ? {} : { badResult: JOB_DEFAULTS.badResult }),
    },
    inputSchemaName: values.input,
  };
}

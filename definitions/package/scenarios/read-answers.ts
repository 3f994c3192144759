/** Reads `workers:`, which gives each channel one answer for all requests, or a list of answers that are used in order. */
import { minutesHint, parseDuration } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import {
  filledForm,
  form,
  optional,
  required,
  withoutNulls,
  type Filled,
} from '../../notations/yaml/forms.ts';
import {
  checked,
  either,
  listOf,
  mapOf,
  mapped,
  placed,
  type Kind,
  type KindValue,
} from '../../notations/yaml/kinds.ts';
import { choice, durationText, expression, flag, integer, text } from '../../notations/yaml/scalars.ts';
import type { YamlMapping } from '../../notations/yaml/value.ts';
import type { Answer, AnswerOutcome, AnswerResult, AnswerStep, ChannelAnswers } from './scenario.ts';
import { context, headers, httpStatus, json, oneOrMore, refuseTogether } from './yaml-values.ts';

/** The expressions of an answer can read these names. */
export const answerNames = ['body', 'headers', 'attempt', 'element', 'method', 'url'] as const;

const OUTCOME_KEYS = [
  'result',
  'result-expression',
  'text',
  'failure',
  'bpmn-error',
  'left-open',
  'lost-lock',
];
const MAX_TIMES = 10_000;
const MAX_RETRIES = 1_000;
/** The workers' API has the same limits, in characters. */
const MAX_CODE_LENGTH = 255;
const MAX_MESSAGE_LENGTH = 4_000;

const overRequest = checked(expression, ({ names }, { what }) => {
  const unknown = names.find((name) => !answerNames.some((known) => known === name));
  return unknown === undefined
    ? null
    : `${what} names ${quoteText(unknown)}; it can only see ${answerNames.join(', ')}`;
});

const delay = mapped(durationText, (written, value) => {
  const parsed = parseDuration(written);
  if (parsed.ok) return parsed.ms;
  return value.invalid(
    `retry-after is ${quoteText(written)}; it must be an ISO-8601 duration such as PT10S${minutesHint(written)}`,
  );
});

function boundedText(min: number, max: number): Kind<string> {
  return checked(text, ({ length }, { what }) =>
    length >= min && length <= max ? null : `${what} has ${length} characters; it must have ${min} to ${max}`,
  );
}

const bpmnError = form(
  {
    code: required(placed(boundedText(1, MAX_CODE_LENGTH)), 'The code of the error.'),
    message: optional(boundedText(0, MAX_MESSAGE_LENGTH), 'The message of the error.'),
    variables: optional(context, 'The variables that come with the error.'),
  },
  { describe: ({ what }) => what },
);

const onlyTrue = checked(flag, (isTrue, { what }) => (isTrue ? null : `${what} must be true or left out`));
const outcome = choice(['not_started', 'failed', 'unknown']);
/** Only a result's status is checked, because releases have ignored it beside `left-open` and `lost-lock`. */
const uncheckedStatus: Kind<true> = { ...httpStatus, read: () => true };

const answerFields = {
  when: optional(overRequest, 'The answer fits only if this is true.'),
  result: optional(json, 'The result.'),
  'result-expression': optional(overRequest, 'The result, computed from the request.'),
  text: optional(text, 'The result, as plain text.'),
  status: optional(uncheckedStatus, "The status of an HTTP service's response. Default: 200."),
  headers: optional(headers, "The headers of an HTTP service's response."),
  failure: optional(text, 'The worker fails with this message, or the service cannot be reached.'),
  retries: optional(integer(0, MAX_RETRIES), "The retries that are left after a task's failure."),
  'retry-after': optional(delay, "The delay after a task's failure."),
  outcome: optional(outcome, "The effect of a task's failed attempt, as its worker reports it."),
  code: optional(text, 'The code of the error that a registered function throws.'),
  'bpmn-error': optional(bpmnError, 'A worker or a function throws this BPMN error.'),
  'lost-lock': optional(onlyTrue, 'The worker dies, and its lock expires at once.'),
};

const times = either(({ scalar }) => scalar === 'always', choice(['always']), integer(1, MAX_TIMES));

const workerAnswer = filledForm({
  ...answerFields,
  'left-open': optional(onlyTrue, "Nobody answers. Only the channel's `timeout` frees the task again."),
  times: optional(times, 'How often the answer is used. Default: once in a list, and otherwise always.'),
});

function answerOf(entry: KindValue<typeof workerAnswer>, defaultTimes: number | 'always'): Answer {
  const count = entry.values.times ?? defaultTimes;
  const { when } = entry.values;
  return { when, times: count === 'always' ? null : count, outcome: outcomeOf(entry), place: entry.place() };
}

const answers = oneOrMore(
  mapped(workerAnswer, (entry) => [answerOf(entry, 'always')]),
  listOf(
    mapped(workerAnswer, (entry) => answerOf(entry, 1)),
    (number, { key }) => `answer ${number} on ${quoteText(key)}`,
  ),
  ({ key }) => `the answer on ${quoteText(key)}`,
);

export const workers = mapOf(
  mapped(answers, (list, { file, keyOffset }): ChannelAnswers => ({
    answers: list,
    place: file.place(keyOffset),
  })),
);

export const answerStep = mapped(
  filledForm({ channel: required(text, 'The channel whose oldest fitting task ends.'), ...answerFields }),
  (entry): AnswerStep => {
    const { channel, when } = entry.values;
    return { kind: 'answer', channel, when, times: 1, outcome: outcomeOf(entry), place: entry.place() };
  },
);

type AnswerEntry = Filled<typeof answerFields> & YamlMapping;

function outcomeOf(entry: AnswerEntry): AnswerOutcome {
  const { values } = entry;
  const refuseWithout = (key: string, needed: string): void =>
    entry.refuse(key, `of ${entry.what} means nothing without ${needed}`);
  refuseTogether(entry, OUTCOME_KEYS);
  const kind = (['failure', 'bpmn-error', 'left-open', 'lost-lock'] as const).find((key) => entry.has(key));
  if (kind !== 'failure')
    for (const key of ['retries', 'retry-after', 'code', 'outcome']) refuseWithout(key, 'a failure');
  if (kind === undefined) {
    const status = entry.get('status');
    const response = {
      status: status && httpStatus.read(status, null),
      ...withoutNulls({ headers: values.headers }),
    };
    return { kind: 'result', result: resultOf(entry), ...response };
  }
  refuseWithout('headers', 'a result');
  if (kind === 'left-open' || kind === 'lost-lock') return { kind };
  refuseWithout('status', 'a result');
  if (kind === 'bpmn-error') {
    // An invalid error has been reported, so the scenario never runs with this stand-in.
    if (values[kind] === null) return { kind: 'left-open' };
    const { code, message, variables } = values[kind];
    return { kind, code: code.value, codePlace: code.place, message, variables };
  }
  const { failure, retries, code, 'retry-after': retryAfterMs } = values;
  return {
    kind,
    message: failure ?? '',
    retries,
    retryAfterMs,
    code,
    ...withoutNulls({ outcome: values.outcome }),
  };
}

function resultOf(entry: AnswerEntry): AnswerResult {
  const { 'result-expression': computed, text: written, result } = entry.values;
  if (computed !== null) return { kind: 'expression', expression: computed };
  if (written !== null) return { kind: 'text', text: written };
  if (result !== null) return { kind: 'value', value: result.value };
  if (![...OUTCOME_KEYS, 'status'].some((key) => entry.has(key)))
    entry.error(entry.file.format.keyMissing, `${entry.what} needs one of ${OUTCOME_KEYS.join(', ')}`);
  return { kind: 'nothing' };
}

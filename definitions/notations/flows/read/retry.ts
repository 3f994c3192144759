/** `retry` of a call. A mapping with `max-attempts` repeats the whole call; every other form retries its task or HTTP request. */
import type { Written } from '../../../data/xml/source-text.ts';
import { MAX_MULTIPLIER, PRESET_NAMES } from '../../../model/backoff.ts';
import { MAX_ATTEMPTS } from '../../../model/retry.ts';
import { form, optional, required } from '../../yaml/forms.ts';
import { mapped, named } from '../../yaml/kinds.ts';
import type { FlowRetry, FlowTaskRetry } from '../flow.ts';
import {
  choice,
  code,
  coefficient,
  duration,
  positiveInteger,
  type Kind,
  type StepsReader,
} from './kinds.ts';
import { list, spaced } from './lists.ts';

/** Creates the reader of a number. The range goes only into the JSON Schema, and is enforced later with the BPMN model. */
function number(what: string, type: 'integer' | 'number', minimum: number, maximum: number): Kind<Written> {
  return {
    what,
    schema: { type, minimum, maximum },
    read: (value) => (value.scalarKind === 'number' ? value.written : value.mustBe(what)),
  };
}

const attempts = number('a number of attempts', 'integer', 1, MAX_ATTEMPTS);
const preset = choice(...PRESET_NAMES);

const taskFields = {
  preset: optional(preset, 'The policy that gives the other keys their values.'),
  attempts: optional(attempts, 'How often the task or the HTTP request is tried in all.'),
  delay: optional(duration, 'The time between the first failure and the second attempt.'),
  multiplier: optional(
    number('a number', 'number', 1, MAX_MULTIPLIER),
    'By how much each delay is longer than the one before.',
  ),
  'max-delay': optional(duration, 'The longest delay.'),
  jitter: optional(number('a percentage', 'number', 0, 100), 'By how many percent a delay varies at random.'),
};

const taskForm = form(taskFields, {
  anyOf: Object.keys(taskFields),
  hints: {
    retries: 'write attempts, which includes the first',
    backoff: 'write preset, or delay and multiplier',
    'initial-delay': 'write delay',
    'backoff-coefficient': 'write multiplier',
    'non-retryable-codes':
      "a worker says itself that a failure is final, with retryable: false, and over HTTP the response's status decides",
  },
});

const codes: Kind<readonly Written[]> = list(
  mapped(code, (written, value) =>
    /\s/.test(written.text) ? value.invalid(`${value.what} must be a code without spaces`) : written,
  ),
  'code',
);

const NOT_WITH_MAX_ATTEMPTS = "to retry a worker's failures, write attempts in place of max-attempts";

const callForm = mapped(
  form(
    {
      'max-attempts': required(
        positiveInteger,
        'How often the whole call is made, each time with a new idempotency key. To retry a worker or an API that fails, use `attempts` instead.',
      ),
      'initial-delay': optional(duration, 'With max-attempts, the delay before the second call.'),
      'backoff-coefficient': optional(coefficient, 'By how much each delay is longer than the one before.'),
      'max-delay': optional(duration, 'The longest delay.'),
      'non-retryable-codes': optional(
        codes,
        'With max-attempts, the codes of failures after which the call is not repeated.',
      ),
    },
    { hints: Object.fromEntries(Object.keys(taskFields).map((key) => [key, NOT_WITH_MAX_ATTEMPTS])) },
  ),
  (values, value): FlowRetry => ({
    place: value.place,
    maxAttempts: values['max-attempts'],
    initialDelay: values['initial-delay'],
    backoffCoefficient: values['backoff-coefficient'],
    maxDelay: values['max-delay'],
    nonRetryableCodes: spaced(values['non-retryable-codes'] ?? []),
  }),
);

const what = `${attempts.what}, the name of a preset, or ${taskForm.what}`;
const UNSET = {
  preset: null,
  attempts: null,
  delay: null,
  multiplier: null,
  'max-delay': null,
  jitter: null,
};

export const retry: Kind<FlowRetry | FlowTaskRetry> = named<FlowRetry | FlowTaskRetry, StepsReader>('retry', {
  what,
  schema: { anyOf: [attempts.schema, preset.schema, taskForm.schema, callForm.schema] },
  read: (value, reader) => {
    const { place, scalarKind } = value;
    if (value.isMapping) {
      if (value.hasKey('max-attempts')) return callForm.read(value, reader);
      const settings = taskForm.read(value, reader);
      return settings && { place, settings };
    }
    if (scalarKind !== 'number' && scalarKind !== 'text') return value.mustBe(what);
    const key = scalarKind === 'number' ? 'attempts' : 'preset';
    const written = taskFields[key].kind.read(value, reader);
    return written && { place, settings: { ...UNSET, [key]: written } };
  },
});

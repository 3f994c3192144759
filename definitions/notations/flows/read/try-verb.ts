/** `try`: steps, and what is done when they fail, take too long, escalate or are undone. */
import { optional, readForm, required, type FieldValues, type Fields, type Form } from '../../yaml/forms.ts';
import { mapped } from '../../yaml/kinds.ts';
import { flag } from '../../yaml/scalars.ts';
import type { Handler, Step, TryStep } from '../flow.ts';
import { PendingId } from '../step-ids.ts';
import { channel, code, steps, stepsOrNone, variable, type Kind, type StepsReader } from './kinds.ts';
import { oneOrMore } from './lists.ts';
import { sourceFields, sourceOf, sourceRules } from './messages.ts';
import { timeFields, timeRules, timerOf, waitFields } from './triggers.ts';
import { BASE_KEYS, baseOf, verb, withBase, type StepBase } from './verb.ts';

const handlerSteps = optional(stepsOrNone, 'The steps of the handler.');
const codeField = optional(code, 'The code to catch. Default: any.');
const codeVariable = optional(variable, 'The variable that takes the code.');
const goesOn = optional(flag, 'Whether the steps of the try keep running.');

const errorForm = {
  fields: {
    code: codeField,
    'code-variable': codeVariable,
    'message-variable': optional(variable, 'The variable that takes the message.'),
    steps: handlerSteps,
  },
  rules: {},
} as const;

const timeoutForm = {
  fields: { ...timeFields, continue: goesOn, steps: handlerSteps },
  rules: timeRules,
} as const;

const escalationForm = {
  fields: { code: codeField, 'code-variable': codeVariable, continue: goesOn, steps: handlerSteps },
  rules: {},
} as const;

const messageForm = {
  fields: {
    channel: required(channel, 'The channel on which the message comes.'),
    ...sourceFields,
    alias: waitFields.alias,
    queue: waitFields.queue,
    continue: optional(
      flag,
      'Whether the steps of the block keep running. The handler then takes every message, one at a time.',
    ),
    steps: handlerSteps,
  },
  rules: { exclusive: sourceRules },
} as const;

/** One handler, or a list of them. */
function handlers<const Of extends Fields<StepsReader>>(
  handlerForm: Form<Of>,
  build: (base: StepBase, values: FieldValues<Of>) => Handler | null,
): Kind<readonly Handler[]> {
  const what = `a mapping of ${[...BASE_KEYS, ...Object.keys(handlerForm.fields)].join(', ')}`;
  return oneOrMore<Handler>(
    {
      what,
      schema: withBase(handlerForm),
      read: (value, reader) => {
        const mapping = value.mapping(value.what);
        if (mapping === null) return value.mustBe(what);
        const base = baseOf(mapping, reader);
        const values = readForm(mapping, handlerForm, reader, BASE_KEYS);
        return values === null ? null : build(base, values);
      },
    },
    'handler',
  );
}

const onError = handlers(errorForm, (base, values) => ({
  ...base,
  kind: 'error',
  code: values.code,
  codeVariable: values['code-variable'],
  messageVariable: values['message-variable'],
  steps: values.steps ?? [],
}));

const onTimeout = handlers(timeoutForm, (base, values) => {
  const timer = timerOf(values);
  if (timer === null) return null;
  return {
    ...base,
    kind: 'timeout',
    timer,
    isInterrupting: values.continue !== true,
    steps: values.steps ?? [],
  };
});

const onEscalation = handlers(escalationForm, (base, values) => ({
  ...base,
  kind: 'escalation',
  code: values.code,
  codeVariable: values['code-variable'],
  isInterrupting: values.continue !== true,
  steps: values.steps ?? [],
}));

export const onMessage = handlers(messageForm, (base, values) => ({
  ...base,
  kind: 'message',
  source: { ...sourceOf(values.channel, values), ...(values.queue !== null && { queue: values.queue }) },
  aliases: values.alias ?? [],
  isInterrupting: values.continue !== true,
  steps: values.steps ?? [],
}));

/** The option `compensate`, of a `try` and of single steps. */
export const undoField = optional(
  mapped(steps, (inside, value) => ({ place: value.place, steps: inside })),
  'The steps that undo this one after it has finished. A compensate step runs them.',
);

/** Wraps a step that has `compensate` in the `try` for which it is shorthand. */
export function undoable(step: Step, compensation: TryStep['compensation']): Step {
  if (compensation === null) return step;
  const { place } = step;
  const base = { id: new PendingId(place), isIdGiven: false, name: null, place };
  return { ...base, verb: 'try', isImplicit: true, steps: [step], handlers: [], compensation };
}

export const tryVerb = verb({
  verb: 'try',
  about: 'Runs its steps, with handlers for errors, messages, timeouts and escalations.',
  value: steps,
  options: {
    'on-error': optional(
      onError,
      'Handles the errors of `fail` and `throws`, the BPMN errors that workers report, and SUTRA.CALL.TIMEOUT. Only a handler that names SUTRA.CALL.OUTCOME_UNKNOWN takes that error.',
    ),
    'on-message': optional(onMessage, 'Handles the messages that come while the steps run.'),
    'on-timeout': optional(onTimeout, 'Runs if the steps have not finished in time.'),
    'on-escalation': optional(onEscalation, 'Handles an `escalate` among the steps.'),
    compensate: undoField,
  },
  build: (base, inside, options) => ({
    ...base,
    verb: 'try',
    steps: inside,
    handlers: [
      ...(options['on-error'] ?? []),
      ...(options['on-message'] ?? []),
      ...(options['on-timeout'] ?? []),
      ...(options['on-escalation'] ?? []),
    ],
    compensation: options.compensate,
  }),
});

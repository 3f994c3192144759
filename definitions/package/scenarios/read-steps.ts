/** This file reads a scenario's inputs and the passing of time: `start`, `signal` and `send` at the top, then `later` in order. */
import { isBase64 } from '../../../base/base64.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { parseTimerText } from '../../model/time/timer-text.ts';
import { filledForm, form, optional, required, withoutNulls } from '../../notations/yaml/forms.ts';
import { checked, listOf, mapped, type Kind, type KindValue } from '../../notations/yaml/kinds.ts';
import { durationText, flag, text } from '../../notations/yaml/scalars.ts';
import { answerStep } from './read-answers.ts';
import type { ScenarioStep, SendStep } from './scenario.ts';
import { context, headers, json, mappings, refuseTogether } from './yaml-values.ts';

const base64 = checked(text, (read, { what }) => (isBase64(read) ? null : `${what} is no base64`));

const sendForm = filledForm({
  channel: required(text, 'The channel. The message has its credentials.'),
  body: optional(json, 'The body, which is sent as JSON.'),
  text: optional(text, 'The body as plain text.'),
  base64: optional(base64, 'The body as bytes.'),
  'content-type': optional(text, 'The content type. Default: that of the kind of body.'),
  headers: optional(headers, 'Further headers.'),
  query: optional(text, 'The query of the request, such as `shop=acme&id=7`.'),
  type: optional(text, 'The type of a CloudEvent.'),
  refused: optional(text, 'The message must be refused with this code.'),
  duplicate: optional(flag, 'Whether the message must be a duplicate.'),
  buffered: optional(flag, 'Whether the message must be buffered.'),
});

type SendValues = KindValue<typeof sendForm>['values'];

const send = mapped(sendForm, (entry): ScenarioStep => {
  refuseTogether(entry, ['body', 'text', 'base64']);
  refuseTogether(entry, ['refused', 'duplicate', 'buffered']);
  const { values } = entry;
  const [contentType, body] = bodyOf(values);
  return {
    kind: 'send',
    channel: values.channel,
    contentType: values['content-type'] ?? contentType,
    body,
    headers: { ...values.headers, ...withoutNulls({ 'ce-type': values.type }) },
    ...withoutNulls({ query: values.query }),
    becomes: fateOf(values),
    place: entry.place(),
  };
});

function fateOf({ refused, buffered, duplicate }: SendValues): SendStep['becomes'] {
  if (refused !== null) return { refused };
  if (buffered === true) return 'buffered';
  return duplicate === true ? 'duplicate' : 'accepted';
}

function bodyOf(values: SendValues): readonly [contentType: string, body: Uint8Array] {
  const encoder = new TextEncoder();
  if (values.text !== null) return ['text/plain; charset=utf-8', encoder.encode(values.text)];
  if (values.base64 === null) return ['application/json', encoder.encode(values.body?.json ?? 'null')];
  return ['application/octet-stream', Uint8Array.from(atob(values.base64), (char) => char.charCodeAt(0))];
}

const start = mapped(
  form({
    process: required(text, 'The id of the process.'),
    variables: optional(context, 'The variables of the new instance.'),
    'business-key': optional(text, 'The business key of the new instance.'),
    user: optional(
      text,
      "The person who makes a request. `variables` are then the fields of the start's form.",
    ),
  }),
  ({ process, variables, user, 'business-key': businessKey }, { place }): ScenarioStep => ({
    kind: 'start',
    process,
    ...(user !== null && { user }),
    // The business key becomes a variable, as in POST /sutra/processes/{id}/start.
    variables: { ...variables, ...withoutNulls({ businessKey }) },
    place: place(),
  }),
);

const signal = mapped(
  form({ name: required(text, 'The name of the signal.'), payload: optional(json, 'Its payload.') }),
  ({ name, payload }, { place }): ScenarioStep => ({
    kind: 'signal',
    name,
    payload: payload?.value ?? null,
    place: place(),
  }),
);

const complete = mapped(
  form({
    element: required(text, 'The id of the user task.'),
    user: optional(text, 'The person who completes it.'),
    variables: optional(context, 'The variables that the person enters.'),
  }),
  ({ element, user, variables }, { place }): ScenarioStep => ({
    kind: 'complete',
    element,
    ...withoutNulls({ user }),
    variables: variables ?? {},
    place: place(),
  }),
);

const after = mapped(durationText, (written, value): ScenarioStep[] | null => {
  const duration = parseTimerText('duration', written);
  if (typeof duration !== 'string' && duration.kind === 'duration')
    return [{ ...duration, kind: 'after', place: value.place() }];
  return value.invalid(`after is ${quoteText(written)}; it must be an ISO-8601 duration such as PT5M`);
});

function steps(kind: Kind<ScenarioStep>): Kind<readonly ScenarioStep[]> {
  return mappings(kind, (number, { key }) => (number === 1 ? key : `${key} ${number}`));
}

/** These steps may stand at the top of a scenario too. */
export const inputFields = {
  send: optional(steps(send), 'Sends a message, which must be accepted unless the step says otherwise.'),
  start: optional(steps(start), 'Starts an instance.'),
  signal: optional(steps(signal), 'Sends a signal.'),
};

const laterFields = {
  after: optional(after, 'Lets time pass, and does the work of up to 5,000 due times.'),
  ...inputFields,
  complete: optional(steps(complete), 'Completes a user task.'),
  answer: optional(steps(answerStep), 'Ends a task that a worker holds.'),
};

const laterStep = mapped(filledForm(laterFields), (entry, value) => {
  const all = Object.keys(laterFields);
  const kinds = all.filter((key) => value.hasKey(key));
  if (kinds.length === 0)
    entry.error('SUTRA.SCENARIO.KEY_MISSING', `${entry.what} needs one of ${all.join(', ')}`);
  if (kinds.length > 1)
    entry.error(
      'SUTRA.SCENARIO.KEY_CONFLICT',
      `${entry.what} has ${kinds.join(' and ')}; write one step for each`,
    );
  return Object.values(entry.values).find((read) => read !== null) ?? null;
});

export const later = listOf(laterStep, (number) => `step ${number} of later`);
